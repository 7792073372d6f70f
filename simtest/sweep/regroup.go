package sweep

import (
	"maps"
	"slices"
	"strings"

	"simulacrum/nemesis"
	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/internal/fisher"
	"simulacrum/simtest/run"
)

// A group depends on a kind of fault if its runs have that kind at least minEnrichment times as often
// as the other runs, and chance explains that with a probability of at most maxChance. The limit is
// strict, because each group is tested for several kinds.
const (
	minEnrichment = 2
	maxChance     = 0.001
)

// splitSuffix comes between the signature of a finding and the kind of fault, in the signature of those
// runs that had that kind. The other runs keep the finding's signature.
const splitSuffix = "; after "

// groupedSummary returns the summary of all runs so far, with its final groups. One run cannot show that a
// name has two causes, or that a cause has two names, but many runs can.
func (s *sweeping) groupedSummary() *summary {
	sum := s.results.summary()
	for i := range sum.Scenarios {
		sum.Scenarios[i].splitGroups()
	}
	s.excuseKnown(sum)
	sum.joinAliases()
	return sum
}

// lastingKinds returns those kinds of faults whose effect outlasts them: they lose data or change the
// members. Only these split groups, which keeps the number of a group's parts small.
func lastingKinds(kinds []string) (lasting []string) {
	for _, k := range nemesis.AllKinds() {
		lasts := k.LosesData() || k == nemesis.PowerLoss || k == nemesis.AddNode || k == nemesis.Decommission
		if lasts && slices.Contains(kinds, k.String()) {
			lasting = append(lasting, k.String())
		}
	}
	return lasting
}

// splitGroups divides each group that depends on a kind of fault, if some of its runs lack that kind.
// Those probably have another cause.
func (t *tally) splitGroups() {
	for _, signature := range slices.Sorted(maps.Keys(t.Groups)) {
		g := t.Groups[signature]
		with, without := t.split(g)
		if with.Runs == 0 {
			g.Parts = nil
			t.Groups[signature] = g
			continue
		}
		t.Groups[signature] = without
		t.Groups[signature+splitSuffix+with.After] = with
	}
}

// split divides a group by the kind of fault on which it depends most clearly. It returns empty groups
// if there is none, or if all runs have that kind.
func (t *tally) split(g failureGroup) (with, without failureGroup) {
	best := maxChance
	for _, kind := range lastingKinds(slices.Collect(maps.Keys(t.Evidence.FaultRuns))) {
		after, others := g.divide(kind)
		// The group's own runs may also have had the kind after their failure, which errs towards no split.
		inAllRuns := int(t.Evidence.FaultRuns[kind])
		isEnriched := after.Runs*(t.Runs-g.Runs) >= minEnrichment*(inAllRuns-after.Runs)*g.Runs
		if chance := fisher.AtLeast(after.Runs, g.Runs, inAllRuns, t.Runs); isEnriched && chance < best {
			best, with, without = chance, after, others
		}
	}
	if without.Runs == 0 {
		return failureGroup{}, failureGroup{}
	}
	return with, without
}

// divide returns the group's runs in which a kind of fault came before the failure, and the others.
func (g failureGroup) divide(kind string) (with, without failureGroup) {
	for kinds, part := range g.Parts {
		if part.Smallest.Seed == g.Smallest.Seed {
			part.Smallest.Details = g.Smallest.Details
		}
		if slices.Contains(strings.Fields(kinds), kind) {
			with = with.plus(part)
		} else {
			without = without.plus(part)
		}
	}
	with.After, without.Without = kind, kind
	return with, without
}

// admits reports whether a finding of a run belongs to this side of a split group.
func (g failureGroup) admits(r *run.Result, f *run.Finding) bool {
	kinds := analysis.EffectiveKinds(analysis.SuspectFaults(r, f))
	return (g.After == "" || slices.Contains(kinds, g.After)) && !slices.Contains(kinds, g.Without)
}

// joinAliases makes a finding a part of a more frequent one, if the two were one incident in at least
// as many runs as the rarer one has. Which of two such anomalies comes first is a matter of chance.
func (sum *summary) joinAliases() {
	var joined [][]*finding // each begins with its most frequent finding
	for _, f := range sum.findings() {
		i := slices.IndexFunc(joined, func(members []*finding) bool { return slices.ContainsFunc(members, f.isAliasOf) })
		if i < 0 {
			joined = append(joined, []*finding{f})
			continue
		}
		joined[i] = append(joined[i], f)
		for _, t := range sum.Scenarios {
			if g, has := t.Groups[f.signature]; has && g.Known == f.Known {
				g.PartOf = joined[i][0].signature
				t.Groups[f.signature] = g
			}
		}
	}
}

// isAliasOf reports whether f is probably another name of a more frequent finding. A known finding
// must not hide a new one.
func (f *finding) isAliasOf(other *finding) bool {
	together := f.group.Aliases[other.Name] + other.group.Aliases[f.Name]
	return together >= f.Failed && f.Known == other.Known
}
