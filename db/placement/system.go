package placement

import (
	"slices"

	"simulacrum/db/keys"
)

// systemEnd is the end of the keys that every request may need: the meta ranges, the liveness
// records and the SQL catalog.
var systemEnd = keys.TablePrefix(keys.FirstUserTable)

// Effective returns the layout by which stores place ranges. In it, the system ranges survive what
// the most demanding part survives, unless an operator has given them a part. The result is never
// stored, so the system ranges return to the default when that demand ends.
func (l *Layout) Effective() *Layout {
	system := l.systemConfig()
	needsParts := system.String() != l.Default.String()
	out := &Layout{Default: l.Default}
	gapStart := keys.Min
	fillGap := func(end keys.Key) {
		if systemEnd.Less(end) {
			end = systemEnd
		}
		if needsParts && gapStart.Less(end) {
			out.Parts = append(out.Parts, Part{keys.Span{Key: gapStart, EndKey: end}, system})
		}
	}
	for _, p := range l.Parts {
		fillGap(p.Span.Key)
		gapStart = p.Span.EndKey
		// A part within the catalog comes from the schema, not from an operator. It already has a
		// replica in each region, so it can only lack voters. Its home may have too few nodes for them.
		inCatalog := !p.Span.Key.Less(keys.SystemEnd) && !systemEnd.Less(p.Span.EndKey)
		if inCatalog && p.Config.tolerance() < system.tolerance() {
			p.Config.raiseTolerance(system.tolerance())
			p.Config.VoterConstraints = nil
		}
		out.Parts = append(out.Parts, p)
	}
	fillGap(systemEnd)
	return out
}

// systemConfig returns the default config, changed to survive what each part with user data survives.
func (l *Layout) systemConfig() Config {
	system := l.Default
	for i := range l.Parts {
		c := &l.Parts[i].Config
		if !systemEnd.Less(l.Parts[i].Span.EndKey) || !c.survivesMore(&l.Default) {
			continue
		}
		system.raiseTolerance(c.tolerance())
		// With a subset of the part's constraints, diversity spreads the voters at least as widely.
		system.Constraints = commonConjunctions(system.Constraints, c.Constraints)
		system.VoterConstraints = commonConjunctions(system.VoterConstraints, c.VoterConstraints)
	}
	return system
}

func commonConjunctions(a, b []Conjunction) (common []Conjunction) {
	for _, j := range a {
		equal := func(o Conjunction) bool {
			return o.Replicas == j.Replicas && slices.Equal(o.Constraints, j.Constraints)
		}
		if slices.ContainsFunc(b, equal) {
			common = append(common, j)
		}
	}
	return common
}

// tolerance returns the number of voters that a range may lose.
func (c *Config) tolerance() int { return (c.NumVoters() - 1) / 2 }

// raiseTolerance adds voters until a range may lose n of them.
func (c *Config) raiseTolerance(n int) {
	if c.tolerance() < n {
		c.Voters = 2*n + 1
		c.Replicas = max(c.Replicas, c.Voters)
	}
}

// survivesMore reports whether c tolerates the loss of more nodes than other, or of a larger domain.
func (c *Config) survivesMore(other *Config) bool {
	return c.tolerance() > other.tolerance() || c.tolerance() > 0 && c.confinement() < other.confinement()
}

// confinement is the smallest failure domain in which constraints keep so many voters that its loss
// stops a range.
type confinement int

const (
	unconfined    confinement = iota
	maybeConfined             // it depends on the cluster, as with -region=a or +ssd
	confinedToRegion
	confinedToZone
	confinedToRack
)

func (c *Config) confinement() confinement {
	return max(c.confinementBy(c.VoterConstraints, 0), c.confinementBy(c.Constraints, c.NumNonVoters()))
}

// confinementBy returns the confinement by conjunctions that some non-voters can help to satisfy.
func (c *Config) confinementBy(conjunctions []Conjunction, nonVoters int) confinement {
	result := unconfined
	replicas := map[Constraint]int{}
	for _, j := range conjunctions {
		for _, k := range j.Constraints {
			replicas[k] += j.Replicas
			lossStopsRange := j.Replicas == 0 || replicas[k]-nonVoters > c.tolerance()
			tier := slices.Index([]string{RegionKey, ZoneKey, RackKey}, k.Key)
			switch {
			case lossStopsRange && !k.Prohibited && tier >= 0:
				result = max(result, confinedToRegion+confinement(tier))
			case k.Prohibited || k.Key != RegionKey:
				result = max(result, maybeConfined)
			}
		}
	}
	return result
}
