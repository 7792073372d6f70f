package program

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

const (
	// minLeaked is how many goroutines of one go statement must be blocked for ever to be a violation.
	// Many programs block a few on purpose, as in select {}.
	minLeaked = 16
	// A go statement's goroutines keep growing if their number has risen at minRises censuses in a
	// row, over at least minGrowthTime and to at least minGrown, while the oldest has not ended.
	minRises      = 3
	minGrowthTime = 2 * time.Second
	minGrown      = 128
)

// goroutineReport collects what the leak detectors of a run find: for each go statement, the first
// leak and the first growth. cycles has the first deadlock that is likely but not confirmed.
type goroutineReport struct{ leaks, cycles, growths []goroutineFinding }

type goroutineFinding struct {
	key, summary, stack string
	event               uint64
}

// verdict returns the result of the check "goroutines". Growth alone is no violation: a run is too
// short to distinguish it from goroutines that end after a long time-out. An unconfirmed deadlock is unknown.
func (r *goroutineReport) verdict() checker.Verdict {
	v := checker.Verdict{Check: goroutinesCheck, Valid: checker.OK, Summary: "no leak of goroutines was found"}
	if len(r.leaks) > 0 {
		v.Valid, v.Summary, v.Event = checker.Violation, r.leaks[0].summary, r.leaks[0].event
	} else if len(r.cycles) > 0 {
		v.Valid, v.Summary = checker.Unknown, r.cycles[0].summary
	} else if len(r.growths) > 0 {
		v.Summary = r.growths[0].summary
	}
	for _, f := range slices.Concat(r.leaks, r.cycles, r.growths) {
		v.Details = append(v.Details, f.summary+"\n"+f.stack)
	}
	return v
}

// leakDetector looks at the censuses of one process.
type leakDetector struct {
	env     env.Env
	allowed *regexp.Regexp // nil: no leak is
	report  *goroutineReport
	trends  map[string]trend // by go statement; looked up only
}

func (p *process) leakDetector(e env.Env) *leakDetector {
	return &leakDetector{env: e, allowed: p.allowed.leaks, report: &monitorOf(e).goroutines}
}

// trend is the growth of one go statement's goroutines.
type trend struct {
	oldest              uint64
	since               time.Duration
	first, count, rises int
}

// census looks for leaks and for growth among the goroutines of each go statement.
func (d *leakDetector) census(all []guest.Goroutine) {
	sim, trends := world.Simulation(d.env), map[string]trend{}
	for _, group := range groupBy(all, func(g guest.Goroutine) string { return g.Creator }) {
		creator := group[0].Creator
		t := d.trends[creator]
		if t.oldest != group[0].ID || len(group) <= t.count {
			t = trend{oldest: group[0].ID, since: d.env.Mono(), first: len(group), rises: -1}
		}
		t.count, t.rises = len(group), t.rises+1
		trends[creator] = t
		if !d.checkLeaked(group) && t.rises >= minRises && t.count >= minGrown && d.env.Mono()-t.since >= minGrowthTime {
			d.found(&d.report.growths, group[0], fmt.Sprintf("the goroutines created by %s keep growing, from %d to %d; -stacks %v shows them",
				creator, t.first, t.count, time.Duration(sim.Now()).Truncate(time.Millisecond)))
		}
	}
	d.trends = trends
}

// finalCensus judges the goroutines of a process that ends, or whose run does. The program cannot
// run its collector then, so only the states of goroutines can prove further leaks.
func (d *leakDetector) finalCensus(all []guest.Goroutine) {
	for i, g := range all {
		all[i].Leaked = g.Leaked || g.State == "select (no cases)" || strings.HasSuffix(g.State, "(nil chan)")
	}
	for _, group := range groupBy(all, func(g guest.Goroutine) string { return g.Creator }) {
		if leaked := leakedOf(group); !d.checkLeaked(group) && len(leaked) > 0 {
			d.doubtLeak(leaked)
		}
	}
	if guest.FindDeadlock(all) == nil { // the runtime has reported any other
		d.checkRecentCycle(slices.DeleteFunc(all, d.allows))
	}
}

// checkRecentCycle reports a lock cycle that has not lasted long enough to be a violation.
func (d *leakDetector) checkRecentCycle(all []guest.Goroutine) {
	const tooSoon = "; the process or the run ended too soon to confirm it"
	if cycle := guest.FindLikelyDeadlock(all); cycle != nil {
		const remedy = " (let it run ten seconds longer; if another goroutine unlocks the mutex, set allow-leak)"
		d.record(&d.report.cycles, "deadlock", "likely "+cycle.Summary()+tooSoon+remedy, cycle.Stacks())
	} else if cycle := guest.FindLockCycle(all); cycle != nil {
		monitorOf(d.env).remark(checker.PossibleDeadlock, run.Doubt{Name: "possible deadlock", Text: "possible " + cycle.Summary() + tooSoon, Check: panicsCheck, Symptom: true})
	}
}

// doubtLeak records that goroutines of one go statement remain, although they are no violation. A leak
// that has only become smaller is not fixed.
func (d *leakDetector) doubtLeak(group []guest.Goroutine) {
	first := group[0]
	if first.Creator == "" || d.allows(first) {
		return
	}
	function, _, _ := strings.Cut(first.Creator, " ") // an edit moves the line
	doubt := run.Doubt{Name: "goroutines of " + function, Check: goroutinesCheck, Reason: "created by " + function + " ", Symptom: true,
		Text: fmt.Sprintf("%s created by %s did not end", checker.Plural(len(group), "goroutine"), first.Creator)}
	if first.Leaked && len(group) > 1 { // this is a leak, even if its code has moved to another function
		doubt.Name = "leak in " + function
		doubt.Reason = "created by "
	}
	monitorOf(d.env).addDoubt(doubt)
}

const allowLeakHint = " (if that is expected, set allow-leak)"

// checkLeaked reports whether too many goroutines of one go statement are leaked, and records that.
func (d *leakDetector) checkLeaked(group []guest.Goroutine) bool {
	leaked := leakedOf(group)
	if len(leaked) < minLeaked {
		return false
	}
	d.found(&d.report.leaks, leaked[0], fmt.Sprintf("%d goroutines created by %s are blocked for ever%s", len(leaked), leaked[0].Creator, allowLeakHint))
	return true
}

func leakedOf(all []guest.Goroutine) []guest.Goroutine {
	return slices.DeleteFunc(slices.Clone(all), func(g guest.Goroutine) bool { return !g.Leaked })
}

func (d *leakDetector) allows(g guest.Goroutine) bool {
	return d.allowed != nil && d.allowed.MatchString(stackOf(g))
}

// found records a finding about the go statement of a goroutine, unless its stack is allowed.
func (d *leakDetector) found(to *[]goroutineFinding, example guest.Goroutine, summary string) {
	if !d.allows(example) {
		d.record(to, example.Creator, summary, describeGoroutine(example))
	}
}

// record adds a finding unless there is one with the same key.
func (d *leakDetector) record(to *[]goroutineFinding, key, summary, stack string) {
	if !slices.ContainsFunc(*to, func(f goroutineFinding) bool { return f.key == key }) {
		sim := world.Simulation(d.env)
		*to = append(*to, goroutineFinding{key, fmt.Sprintf("%s %s: %s", sim.Now(), d.env.Name(), summary), stack, sim.Events()})
	}
}

func describeGoroutine(g guest.Goroutine) string {
	return fmt.Sprintf("goroutine %d %s", g.ID, stackOf(g))
}
