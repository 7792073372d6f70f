package program

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/world"
)

const (
	// maxRaces limits the races in a verdict.
	maxRaces = 100
	// maxPrintedRaces limits the races in the output of one process.
	maxPrintedRaces = 1000
)

// raceReport collects the data races of a run, one for each pair of lines.
type raceReport struct {
	checked   []string // the machines whose programs have the detector
	allowed   int
	pairs     [][2]string
	violation checker.Verdict
}

// verdicts returns the result of the check "data-races", if any program has the detector.
func (r *raceReport) verdicts() []checker.Verdict {
	if len(r.pairs) > 0 {
		return []checker.Verdict{r.violation}
	}
	if len(r.checked) == 0 {
		return nil
	}
	summary := "no data race on " + strings.Join(slices.Sorted(slices.Values(r.checked)), ", ")
	if r.allowed > 0 {
		summary += fmt.Sprintf(", apart from %d that allow-race matches", r.allowed)
	}
	return []checker.Verdict{{Check: "data-races", Valid: checker.OK, Summary: summary}}
}

// raceObserver reports the races of one process. It implements guest.RaceObserver.
type raceObserver struct {
	env     env.Env
	allowed *regexp.Regexp // nil: no race is
	report  *raceReport
	output  func(fd int, text []byte)
	printed int
}

// Attached implements guest.RaceObserver.
func (o *raceObserver) Attached() {
	if !slices.Contains(o.report.checked, o.env.Name()) {
		o.report.checked = append(o.report.checked, o.env.Name())
	}
}

// Found implements guest.RaceObserver.
func (o *raceObserver) Found(race guest.Race) bool {
	r, stacks := o.report, race.Stacks()
	if o.allowed != nil && slices.ContainsFunc(slices.Concat(race.Current.Frames, race.Previous.Frames), o.allowed.MatchString) {
		r.allowed++
		return false
	}
	if o.printed++; o.printed <= maxPrintedRaces {
		o.output(2, []byte("==================\nWARNING: DATA RACE\n"+stacks+"\n==================\n"))
	}
	current, previous := race.Current.String(), race.Previous.String()
	pair := [2]string{min(current, previous), max(current, previous)}
	if len(r.pairs) == maxRaces || slices.Contains(r.pairs, pair) {
		return true
	}
	sim := world.Simulation(o.env)
	summary := fmt.Sprintf("%s %s: data race: %s, previous %s", sim.Now(), o.env.Name(), current, previous)
	if r.pairs = append(r.pairs, pair); len(r.pairs) == 1 {
		r.violation = checker.Verdict{Check: "data-races", Valid: checker.Violation, Summary: summary, Event: sim.Events()}
	}
	r.violation.Details = append(r.violation.Details, summary+"\n"+stacks)
	return true
}
