package program

import (
	"bytes"
	"hash/crc32"
	"slices"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/world"
)

// probeRareLine lets seeds aim faults at a program that they know nothing about. Programs log when
// their state changes, and the rare changes are the least tested.
const probeRareLine env.Probe = "guest: rare log line written, before the call returns"

const (
	// maxRareRepeats is how often a machine can write a kind of line before it stops being rare.
	maxRareRepeats = 2
	// maxMatchedLine is how much of a line is matched, in bytes.
	maxMatchedLine = 64 << 10
)

// triggers reaches the probes for the output, the syncs and the functions of one process. Its
// methods do not return if a fault kills the process.
type triggers struct {
	env         env.Env
	control     *guest.Control
	calls       int // see muteCheckPeriod
	monitor     *monitor
	patterns    nemesis.Patterns
	reach       func(p env.Probe, hold func() nemesis.Effect)
	hold        func() nemesis.Effect // holds the goroutine that is in a host call
	breakpoints *breakpoints
	roles       []loggedRole
	wroteLine   func([]byte)   // may be nil
	initialized bool           // main.main has been called
	line        []byte         // the unfinished line of output
	repeats     map[uint32]int // by kind of line, over all processes of the machine; looked up only
}

func newTriggers(e env.Env, control *guest.Control, b *breakpoints) *triggers {
	hold := func() nemesis.Effect { return control.HoldGoroutine() }
	repeats := world.Shared(e, "lines of "+e.Name(), func() map[uint32]int { return map[uint32]int{} })
	roles := world.Shared(e, loggedRolesKey, func() []loggedRole { return nil })
	return &triggers{env: e, control: control, roles: roles, monitor: monitorOf(e), repeats: repeats, patterns: world.Patterns(e), reach: world.PatternReporter(e), hold: hold, breakpoints: b}
}

// output reaches the probes of each line that a write completes.
func (t *triggers) output(text []byte) {
	for part := range bytes.Lines(text) {
		t.line = append(t.line, part[:min(len(part), maxMatchedLine-len(t.line))]...)
		if part[len(part)-1] != '\n' {
			return
		}
		line := bytes.TrimRight(t.line, "\r\n")
		t.line = t.line[:0]
		if t.wroteLine != nil {
			t.wroteLine(line)
		}
		t.monitor.countMatches(t.monitor.watched.Line(line))
		for _, role := range t.roles {
			if role.line.Match(line) {
				t.env.Probe(role.probe)
			}
		}
		for _, p := range t.patterns.Line(line) {
			t.reach(p, t.hold)
		}
		if kind := kindOfLine(line); t.repeats[kind] < maxRareRepeats {
			t.repeats[kind]++
			t.env.Probe(probeRareLine)
		}
	}
}

// syncing reaches the probes of a file's sync. It runs in the task of the sync, which a hold delays
// like any other task.
func (t *triggers) syncing(name string) {
	selector := t.breakpoints.selector
	selector.sample(t.env, &selector.nextAtSync)
	t.monitor.countMatches(t.monitor.watched.Sync(name))
	for _, p := range t.patterns.Sync(name) {
		t.reach(p, nil)
	}
}

// entering reaches the probes of a call. It mutes the initialization of packages, whose thousands
// of calls after each restart would attract most wildcards, and seldom have state to lose.
func (t *triggers) entering(breakpoint int) {
	if !t.initialized {
		if breakpoint != t.breakpoints.main {
			t.control.MuteBreakpoint(breakpoint)
			return
		}
		t.initialized = true
		t.control.UnmuteAll()
	}
	switch b := t.breakpoints; {
	case b.unselected == nil:
	case b.selector.isLearning():
		b.selector.sample(t.env, &b.selector.nextAtCall)
	default:
		b.selectFunctions(t.patterns)
	}
	for _, p := range t.breakpoints.probes[breakpoint] {
		t.reach(p, t.hold)
	}
	t.muteIfUnused(breakpoint)
}

// muteCheckPeriod is one in how many calls asks the nemesis, which costs as much as reaching a probe.
const muteCheckPeriod = 61

// muteIfUnused saves the host calls of a function that no fault waits for.
func (t *triggers) muteIfUnused(breakpoint int) {
	probes := t.breakpoints.probes[breakpoint]
	t.calls++
	if len(probes) > 0 && t.calls%muteCheckPeriod != 0 {
		return
	}
	if slices.ContainsFunc(probes, func(p env.Probe) bool { return world.AwaitsProbe(t.env, p) }) {
		return
	}
	t.breakpoints.probes[breakpoint] = nil // other processes then mute it at its first call
	t.control.MuteBreakpoint(breakpoint)
	if s := t.breakpoints.selector; t.breakpoints.unselected != nil {
		// The next sample needs a call, and afterwards the function may be selected.
		next := min(s.nextAtCall, s.deadline)
		t.control.UnmuteWhen(func() bool { return s.sim.Now() >= next })
	}
}

// kindOfLine hashes the words of a line that have no digits, which leaves out times, IDs and counts.
func kindOfLine(line []byte) (sum uint32) {
	isSeparator := func(r rune) bool { return r == ' ' || r == '\t' || r == '"' || r == '=' || r == ',' }
	for word := range bytes.FieldsFuncSeq(line, isSeparator) {
		if !bytes.ContainsAny(word, "0123456789") {
			sum = crc32.Update(sum, crc32.IEEETable, word)
		}
	}
	return sum
}
