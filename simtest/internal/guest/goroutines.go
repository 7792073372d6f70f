package guest

import (
	"cmp"
	"slices"
	"strings"
)

// Goroutine describes a goroutine of a program. Frames have the form "function file:line".
type Goroutine struct {
	ID uint64
	// State is its wait reason as Go's tracebacks print it, such as "chan send".
	State string
	// Leaked is set if the last census found that nothing can wake it.
	Leaked bool
	// Frames is its stack, innermost first and without the runtime's own frames. It is empty for a
	// goroutine that is in a system call.
	Frames []string
	// Creator is the go statement that started it; "" for the main goroutine.
	Creator string

	locks lockState
}

// Values of runtime.g.atomicstatus.
const (
	statusRunnable  = 1
	statusRunning   = 2
	statusWaiting   = 4
	statusDead      = 6
	statusPreempted = 9
	statusLeaked    = 10
	statusScanned   = 0x1000
)

// maxGoroutines bounds the listing, since the program may have overwritten anything.
const maxGoroutines = 1 << 22

// goroutines lists the goroutines of a program that has attached, by ID and without the runtime's.
func (g *guest) goroutines() []Goroutine {
	t, ok := g.lineTable(g.control.memory)
	if !ok {
		return nil
	}
	field := g.control.field
	slice := field(controlGoroutines)
	var all []Goroutine
	for i := range min(t.uint64(slice+8), maxGoroutines) {
		at := t.uint64(t.uint64(slice) + 8*i)
		r := Goroutine{ID: t.uint64(at + field(controlID))}
		status := t.uint32(at+field(controlStatus)) &^ statusScanned
		switch status {
		case statusRunning:
			r.State = "running"
		case statusRunnable, statusPreempted:
			r.State = "runnable"
		case statusWaiting, statusLeaked:
			r.State, r.Leaked = g.waitReason(t, t.uint32(at+field(controlWaitReason))), status == statusLeaked
		default:
			continue
		}
		if r.ID != 1 {
			if f := t.frameAt(t.uint64(at + field(controlCreator))); f.ok {
				r.Creator = f.calls[0]
			}
			if strings.HasPrefix(r.Creator, "runtime.") {
				continue
			}
		}
		if g.control.locks != 0 {
			r.locks = t.lockState(at+g.control.locks, r.State)
		}
		if status != statusRunning {
			r.Frames, _ = t.unwind(t.uint64(at+field(controlPC)), t.uint64(at+field(controlSP)))
			if i := slices.IndexFunc(r.Frames, func(f string) bool { return strings.HasPrefix(f, "runtime.simPause ") }); i >= 0 {
				r.State, r.Frames = "paused by the scheduler", r.Frames[i+1:]
			}
			if i := slices.IndexFunc(r.Frames, func(f string) bool { return strings.HasPrefix(f, "runtime.simStayHeld ") }); i >= 0 {
				r.State, r.Frames = "held by a fault", r.Frames[i+1:]
			}
			r.Frames = slices.DeleteFunc(r.Frames, isInternalFrame)
		}
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b Goroutine) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// waitReason returns the text of the runtime.waitReason in the lowest byte of reason.
func (g *guest) waitReason(t lineTable, reason uint64) string {
	header := g.control.field(controlWaitReasons) + 16*(reason&0xff)
	text := t.from(t.uint64(header))
	return string(text[:min(t.uint64(header+8), uint64(len(text)), 100)])
}

// reportEnding calls Config.Ending, and settles Exit.Substitute. An engine must call it before it releases
// the program's memory.
func (g *guest) reportEnding() {
	g.substitute = g.recentSubstitute()
	if g.cfg.Ending != nil && g.control.memory != nil {
		g.cfg.Ending(g.goroutines())
	}
}
