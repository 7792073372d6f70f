package guest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero/api"

	"simulacrum/simtest/internal/guest/internal/race"
)

// Race is a data race: two accesses to one address that no synchronization orders.
type Race struct {
	Address           uint64
	Current, Previous Access
}

// Access is one side of a race. Frames have the form "function file:line", innermost first.
type Access struct {
	// Kind is "read", "write", "atomic read" or "atomic write".
	Kind      string
	Goroutine uint64
	Frames    []string
	// Created is the stack of the go statement that started the goroutine.
	Created []string
}

// String returns the kind of the access and its line.
func (a Access) String() string {
	return a.Kind + " at " + position(slices.Concat(a.Frames, a.Created))
}

// Stacks returns the stacks of both accesses and of their go statements.
func (r Race) Stacks() string {
	var paragraphs []string
	add := func(title string, frames []string) {
		paragraphs = append(paragraphs, strings.Join(append([]string{title}, frames...), "\n  "))
	}
	add(fmt.Sprintf("%s at %#x by goroutine %d:", r.Current.Kind, r.Address, r.Current.Goroutine), r.Current.Frames)
	add(fmt.Sprintf("previous %s by goroutine %d:", r.Previous.Kind, r.Previous.Goroutine), r.Previous.Frames)
	for _, a := range []Access{r.Current, r.Previous} {
		if len(a.Created) > 0 {
			add(fmt.Sprintf("goroutine %d was created at:", a.Goroutine), a.Created)
		}
	}
	return strings.Join(paragraphs, "\n")
}

// RaceObserver receives the results of the race detector, for a program that was built with it.
type RaceObserver interface {
	// Attached is called when the program starts.
	Attached()
	// Found is called once for each pair of stacks that race. It reports whether the race counts
	// in runtime.RaceErrors, which fails the running test.
	Found(Race) bool
}

// raceLogEvents is the offset of the events in simRaceLog of overlay/race/runtime, which begins
// with their size in bytes.
const raceLogEvents = 8

// raceFlushCall is the host call that a program makes when its log is full.
const raceFlushCall = "race_flush"

// raceLog connects the event log in a program's memory to a detector.
type raceLog struct {
	detector *race.Detector
	at       uint64
	found    int
}

// raceAttach(*log) starts the race detector.
func raceAttach(g *guest, m api.Memory, a []uint64) errno {
	g.races = &raceLog{at: a[0], detector: race.NewDetector(func(r race.Race) { g.reportRace(m, r) })}
	if g.cfg.Races != nil {
		g.cfg.Races.Attached()
	}
	return 0
}

// raceFlush(*count) returns the number of races so far. Like any host call, it empties the log.
func raceFlush(g *guest, m api.Memory, a []uint64) errno {
	putUint32(m, a[0], uint32(g.races.found))
	return 0
}

// drain processes the log and empties it. It precedes each host call, so that a race is reported
// at its virtual time, and before a fault can kill the process.
func (l *raceLog) drain(m api.Memory) {
	if size := (controlBlock{memory: m}).uint32(l.at); size > 0 {
		putUint32(m, l.at, 0)
		l.detector.Process(view(m, l.at+raceLogEvents, size))
	}
}

func (g *guest) reportRace(m api.Memory, found race.Race) {
	if g.coverage.from <= found.Address && found.Address < g.coverage.to {
		return // the counters are not atomic
	}
	t, _ := g.lineTable(m)
	r := Race{found.Address, t.access(found.Current), t.access(found.Previous)}
	if r.Current.inSystemEmulation() && r.Previous.inSystemEmulation() {
		return
	}
	if g.cfg.Races == nil || g.cfg.Races.Found(r) {
		g.races.found++
		g.reportSwitches()
	}
}

// inSystemEmulation reports whether the access is in code that does the kernel's work, such as
// keeping the working directory. That code relies on having one thread, and does not run on Linux.
func (a Access) inSystemEmulation() bool { return strings.Contains(position(a.Frames), "_wasip1.go:") }

func (t lineTable) access(a race.Access) Access {
	kind := "read"
	if a.Write {
		kind = "write"
	}
	if a.Atomic {
		kind = "atomic " + kind
	}
	return Access{kind, a.Goroutine, t.symbolize(a.Stack), t.symbolize(a.Created)}
}

func (t lineTable) symbolize(stack race.Stack) (all []string) {
	for _, pc := range stack.PCs {
		frames, _, _ := t.frames(pc)
		all = append(all, slices.DeleteFunc(frames, isInternalFrame)...)
	}
	if stack.Truncated {
		all = append(all, "...")
	}
	return all
}
