package explain

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/report"
	"simulacrum/sim/env"
	"simulacrum/simtest/explain/counters"
	"simulacrum/simtest/harness"
)

const (
	// maxFailingFutures is the number of failing futures that are profiled.
	maxFailingFutures = 4
	// maxSuspects limits the functions in the result, and shownSuspects those in the text.
	maxSuspects, shownSuspects = 50, 10
	shownProbes                = 5
)

// The ranking's assumptions: how often the faulty code runs among the events that are related to
// the violation, elsewhere in the window, and outside the window.
const inRelated, inWindow, inNeither = 0.6, 0.3, 0.1

// evidence is what the profiles say about one block or probe.
type evidence struct {
	// odds is how much likelier its executions are if it is the cause than if it runs by chance.
	odds      float64
	windows   int    // in which it ran
	elsewhere uint64 // executions outside the windows
}

// weigh returns the evidence about the block or probe whose executions count returns. Each window
// that contains it multiplies its odds by how surprising that is, given its rate elsewhere. Each
// window without it counts against it, which removes rare code that ran by coincidence.
func weigh(profiles []*profile, preferRelated bool, count func(*profile, phase) uint64) evidence {
	e, events := evidence{odds: 1}, uint64(1)
	for _, p := range profiles {
		e.elsewhere += count(p, outside)
		events += p.events[outside]
	}
	// surprise approximates the inverse of the chance of an execution in n events. It avoids
	// math.Exp, whose results differ between processors.
	surprise := func(n uint64) float64 { return 1 + float64(events)/float64(n*(e.elsewhere+1)) }
	for _, p := range profiles {
		width := p.events[unrelated] + p.events[related]
		if width == 0 {
			continue
		}
		odds := inNeither
		if count(p, unrelated)+count(p, related) > 0 {
			odds += float64(inWindow * surprise(width))
			e.windows++
		}
		if preferRelated && count(p, related) > 0 {
			odds += float64(inRelated * surprise(p.events[related]))
		}
		e.odds *= odds
	}
	return e
}

// rankFunctions returns the functions that ran in the window of the first profile, by the sum of
// their statements' odds: any statement may be the faulty one, or the place of a missing one.
func rankFunctions(profiles []*profile, preferRelated bool, blocks []counters.Block) []report.Suspect {
	type candidate struct {
		report.Suspect
		sum, best float64
	}
	var candidates []*candidate
	for i, b := range blocks {
		if profiles[0].blocks[unrelated][i]+profiles[0].blocks[related][i] == 0 || inSimulator(b.Package) || formatter.MatchString(b.Function) {
			continue
		}
		// The blocks of a function are adjacent.
		if n := len(candidates); n == 0 || candidates[n-1].Function != b.Function || candidates[n-1].File != b.File {
			candidates = append(candidates, &candidate{})
		}
		c, e := candidates[len(candidates)-1], weigh(profiles, preferRelated, func(p *profile, ph phase) uint64 { return p.blocks[ph][i] })
		if c.sum += float64(e.odds * float64(max(b.Statements, 1))); e.odds > c.best {
			c.best = e.odds
			c.Suspect = report.Suspect{Package: b.Package, Function: b.Function, File: b.File, Line: b.Line, Windows: e.windows, Elsewhere: e.elsewhere}
		}
	}
	slices.SortStableFunc(candidates, func(a, b *candidate) int { return cmp.Compare(b.sum, a.sum) })
	var suspects []report.Suspect
	for _, c := range candidates[:min(len(candidates), maxSuspects)] {
		suspects = append(suspects, c.Suspect)
	}
	return suspects
}

// interleave merges two rankings by taking from each in turn. One finds code that is rare in the
// whole original run, and ignores the chain of causes, which shows only one path to the violation.
// The other finds code that is new in the window, and prefers that chain. Neither suffices:
// everything is new in an early window, and a frequent bug is not rare after its first violation.
func interleave(a, b []report.Suspect) (merged []report.Suspect) {
	for i := range max(len(a), len(b)) {
		for _, list := range [][]report.Suspect{a, b} {
			if i < len(list) && !slices.ContainsFunc(merged, func(s report.Suspect) bool { return s.File == list[i].File && s.Function == list[i].Function }) {
				merged = append(merged, list[i])
			}
		}
	}
	return merged[:min(len(merged), maxSuspects)]
}

// formatter matches the conventional names of functions that only produce text. The check calls them
// for its message, which would make them the rarest code in every window.
var formatter = regexp.MustCompile(`\.(String|Error)$|(^|\.)[Ff]ormat`)

// inSimulator reports whether a package belongs to the simulator and not to a system under test.
func inSimulator(pkg string) bool {
	rest, ok := strings.CutPrefix(pkg, "simulacrum/")
	return ok && !strings.HasPrefix(rest, "db/") && !strings.HasPrefix(rest, "examples/")
}

// explainSuspects adds the probes and functions that are typical of the windows of failing runs.
func (f *forker) explainSuspects(x *report.Explanation, w window, deadline time.Time) error {
	if !f.hasTime(deadline) {
		x.Blocks = append(x.Blocks, report.TextBlock{Title: suspectsTitle, Text: "No time was left to rank suspects; raise -budget."})
		return nil
	}
	cover, unavailable := counters.Open()
	if unavailable != nil {
		cover = nil
	}
	profiles, failing, err := f.profileRuns(w, cover, deadline)
	if err != nil {
		return err
	}
	block := report.TextBlock{Title: suspectsTitle, Text: fmt.Sprintf(
		"What ran in the windows of %s and rarely elsewhere, the most unusual first. Faulty code that runs all the time is not found this way.",
		checker.Plural(failing, "failing run"))}
	var table strings.Builder
	t := tabwriter.NewWriter(&table, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "windows\telsewhere\tcode")
	if cover != nil {
		x.Suspects = rankFunctions(profiles, true, cover.Blocks)
		if f.hasTime(deadline) {
			whole, err := runProfile(f.originalTrial.outcome.Setup, harness.Options{}, cover, func(uint64) phase { return outside })
			if err != nil {
				return err
			}
			x.Suspects = interleave(rankFunctions(append(profiles, whole), len(f.anomaly.ops) > 0, cover.Blocks), x.Suspects)
		}
	} else if errors.Is(unavailable, counters.ErrNotInstrumented) {
		block.Text += " To rank functions too, build the command with -covermode=atomic."
	} else {
		block.Text += fmt.Sprintf(" Functions are not ranked: %v.", unavailable)
	}
	for _, s := range x.Suspects[:min(len(x.Suspects), shownSuspects)] {
		fmt.Fprintf(t, "%d\t%d\t%s.%s %s:%d\n", s.Windows, s.Elsewhere, path.Base(s.Package), s.Function, path.Base(s.File), s.Line)
	}
	probes, weights := rankProbes(profiles, len(f.anomaly.ops) > 0)
	for _, probe := range probes {
		fmt.Fprintf(t, "%d\t%d\tprobe %q\n", weights[probe].windows, weights[probe].elsewhere, probe)
	}
	if t.Flush(); len(x.Suspects)+len(probes) > 0 {
		block.Code = table.String()
	} else {
		block.Text += " The window has no probe."
	}
	x.Blocks = append(x.Blocks, block)
	return nil
}

const suspectsTitle = "Suspects"

// rankProbes returns the most unusual probes in the window of the first profile.
func rankProbes(profiles []*profile, preferRelated bool) ([]env.Probe, map[env.Probe]evidence) {
	reached := maps.Clone(profiles[0].probes[unrelated])
	maps.Copy(reached, profiles[0].probes[related])
	probes, weights := slices.Sorted(maps.Keys(reached)), map[env.Probe]evidence{}
	for _, probe := range probes {
		weights[probe] = weigh(profiles, preferRelated, func(p *profile, ph phase) uint64 { return p.probes[ph][probe] })
	}
	slices.SortStableFunc(probes, func(a, b env.Probe) int { return cmp.Compare(weights[b].odds, weights[a].odds) })
	return probes[:min(len(probes), shownProbes)], weights
}

// profileRuns returns the profiles of the reduced run, the original run and failing futures, which
// failing counts, and that of a future that passes from the start of the window.
func (f *forker) profileRuns(w window, cover *counters.Reader, deadline time.Time) (profiles []*profile, failing int, err error) {
	p, err := profileFailure(f.subject, f.anomaly, w, cover)
	if err != nil {
		return nil, 0, err
	}
	profiles = append(profiles, p)
	width := f.subject.log.timeOf(w.to).Sub(f.subject.log.timeOf(w.from))
	for _, t := range append([]trial{f.originalTrial}, f.failing...) {
		a := f.anomalyOf(t)
		if !a.located || !f.hasTime(deadline) {
			continue
		}
		if f.latent {
			a, _ = a.withEarlierWrites(t.outcome.History)
		}
		// A search for each run's window would cost too much, so it is estimated generously.
		own := window{from: a.firstCall(t.outcome), to: cmp.Or(originOf(t, a), a.event)}
		if earlier := t.log.lastEventBy(t.log.timeOf(own.to).Add(-2*width)) + 1; own.from == 0 || earlier < own.from && !f.latent {
			own.from = min(earlier, own.to)
		}
		if len(a.ops) == 0 && len(f.subject.outcome.Faults) == 0 {
			causes, err := t.sinceLastTimer(own.to)
			if err != nil {
				return nil, 0, err
			}
			own.from = min(own.from, causes.from)
		}
		if p, err = profileFailure(t, a, own, cover); err != nil {
			return nil, 0, err
		}
		f.progress.countRun()
		profiles = append(profiles, p)
	}
	failing = len(profiles)
	if opt, ok := f.passing[w.from]; ok && f.hasTime(deadline) {
		if p, err = runProfile(f.subject.outcome.Setup, opt, cover, func(uint64) phase { return outside }); err != nil {
			return nil, 0, err
		}
		profiles = append(profiles, p)
	}
	return profiles, failing, nil
}
