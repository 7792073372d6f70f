package program

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// monitorKey is the name under which the programs of a world share their monitor.
const monitorKey = "monitor"

// monitor observes all programs of one run. It implements simtest.Monitor.
type monitor struct {
	incarnations     map[string]*incarnation // the latest of each machine
	assertions       assertions
	goroutines       goroutineReport
	races            raceReport
	limits           limitReport
	remarks          checker.Remarks
	unknownReply     string
	doubts           []run.Doubt
	unexplainedPanic string                      // the first that a disk error may or may not have caused
	programs         map[string]*programEvidence // by name
	starts           map[string]*nodeStart       // by node
	coverage         guest.Coverage
	watched          nemesis.Patterns    // those of [require]
	matches          map[env.Probe]int64 // by watched pattern; looked up only
}

// incarnation is one process of a program.
type incarnation struct {
	control  guest.Control
	stopping bool                    // it has been sent SIGTERM
	exited   env.Promise[struct{}]   // resolved only if stopping
	ending   func([]guest.Goroutine) // see guest.Config.Ending
}

func newMonitor() *monitor {
	return &monitor{
		incarnations: map[string]*incarnation{},
		programs:     map[string]*programEvidence{},
		starts:       map[string]*nodeStart{},
		assertions:   assertions{byMessage: map[string]*assertion{}},
	}
}

func monitorOf(e env.Env) *monitor { return world.Shared(e, monitorKey, newMonitor) }

func monitorIn(w *world.World) simtest.Monitor { return world.SharedIn(w, monitorKey, newMonitor) }

// started registers a new process on a machine.
func (m *monitor) started(machine string) *incarnation {
	m.incarnations[machine] = &incarnation{}
	return m.incarnations[machine]
}

// Verdicts implements simtest.Monitor.
func (m *monitor) Verdicts() []checker.Verdict {
	return append(slices.Concat(m.assertions.verdicts(), m.races.verdicts(), m.limits.verdicts()), m.goroutines.verdict())
}

// Goals implements simtest.Monitor.
func (m *monitor) Goals() []run.EventCount { return m.assertions.goals() }

// Watch implements simtest.Monitor.
func (m *monitor) Watch(p nemesis.Patterns) { m.watched, m.matches = p, map[env.Probe]int64{} }

// Matches implements simtest.Monitor.
func (m *monitor) Matches(p env.Probe) int64 { return m.matches[p] }

// countMatches records that a log line or a sync has matched some watched patterns. The nemesis is
// not notified, so that requiring a pattern does not change the run.
func (m *monitor) countMatches(probes []env.Probe) {
	for _, p := range probes {
		m.matches[p]++
	}
}

// Coverage implements simtest.Monitor.
func (m *monitor) Coverage() (all run.Coverage) {
	for _, p := range m.coverage.Packages() {
		all = append(all, run.PackageCoverage{Hash: p.Hash, Executed: slices.Clone(p.Executed), Blocks: p.Blocks})
	}
	return all
}

// Stacks implements simtest.Monitor. Goroutines with the same state and stack are listed together.
func (m *monitor) Stacks() string {
	var paragraphs []string
	byNumber := func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }
	for _, machine := range slices.SortedFunc(maps.Keys(m.incarnations), byNumber) {
		all := m.incarnations[machine].control.Goroutines()
		if all == nil {
			paragraphs = append(paragraphs, machine+": no program is running")
		}
		for _, group := range groupBy(all, stackOf) {
			paragraphs = append(paragraphs, fmt.Sprintf("%s: %s %s", machine, listIDs(group), stackOf(group[0])))
		}
	}
	return strings.Join(paragraphs, "\n")
}

// groupBy returns the goroutines with equal keys, in the order of their first members.
func groupBy(all []guest.Goroutine, key func(guest.Goroutine) string) (groups [][]guest.Goroutine) {
	index := map[string]int{} // looked up only
	for _, g := range all {
		k := key(g)
		i, ok := index[k]
		if !ok {
			i, index[k], groups = len(groups), len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], g)
	}
	return groups
}

// stackOf returns the state of a goroutine, followed by one indented line for each frame.
func stackOf(g guest.Goroutine) string {
	lines := append([]string{"[" + g.State + "]"}, g.Frames...)
	if g.Leaked {
		lines[0] = "[" + g.State + ", for ever]"
	}
	if g.Creator != "" {
		lines = append(lines, "created by "+g.Creator)
	}
	return strings.Join(lines, "\n  ")
}

func listIDs(group []guest.Goroutine) string {
	if len(group) == 1 {
		return fmt.Sprint("goroutine ", group[0].ID)
	}
	return fmt.Sprintf("goroutine %d and %d more", group[0].ID, len(group)-1)
}
