package world

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// maxOutput is how much of what an endpoint's programs write is kept, in bytes. Beyond it the oldest half is dropped.
const maxOutput = 4 << 20

// output is what the programs of one endpoint wrote, a line for each of theirs, with the virtual time at which it began.
type output struct {
	text    []byte
	partial bool // the last line has no end yet
	dropped bool
}

func (o *output) write(at sim.Time, p []byte) {
	for len(p) > 0 {
		if !o.partial {
			o.text = fmt.Appendf(o.text, "%s  ", at)
		}
		end := bytes.IndexByte(p, '\n') + 1
		if o.partial = end == 0; o.partial {
			end = len(p)
		}
		o.text = append(o.text, p[:end]...)
		p = p[end:]
	}
	if len(o.text) > maxOutput {
		half := o.text[len(o.text)/2:]
		half = half[bytes.IndexByte(half, '\n')+1:]
		o.text, o.dropped = append([]byte(nil), half...), true
	}
}

// Write keeps what a program says, for the report and the log. e is the env.Env that a World gave it, or a wrapper with a method Unwrap.
func Write(e env.Env, text []byte) {
	x := of(e)
	x.world.sim.Note("output", uint64(crc32.ChecksumIEEE(text)), uint64(len(text)))
	x.endpoint.output.write(x.world.sim.Now(), text)
	x.Log("%s", bytes.TrimRight(text, "\n"))
}

// Output is what the programs of an endpoint have written, each line with its virtual time.
func (w *World) Output(name string) []byte {
	o := &w.endpoint(name).output
	if o.dropped {
		return append([]byte("... older lines are left out\n"), o.text...)
	}
	return o.text
}

// of is the environment that a World made, whatever was wrapped around it.
func of(e env.Env) *procEnv {
	for {
		if x, ok := e.(*procEnv); ok {
			return x
		}
		e = e.(interface{ Unwrap() env.Env }).Unwrap()
	}
}

// Topology is who stands where in the world of a program.
func Topology(e env.Env) nemesis.Topology { return of(e).world.cfg.Topology }

// Shared is a value that all programs of one world have in common. It is made when the first asks for it.
func Shared[T any](e env.Env, name string, make func() T) T { return SharedIn(of(e).world, name, make) }

// SharedIn is Shared for callers outside of the world's programs.
func SharedIn[T any](w *World, name string, make func() T) T {
	v, ok := w.shared[name].(T)
	if !ok {
		v = make()
		w.shared[name] = v
	}
	return v
}

// FaultInjected reports whether any fault has begun in the world of a program.
func FaultInjected(e env.Env) bool {
	injected := of(e).world.cfg.FaultInjected
	return injected != nil && injected()
}

// ReportGuestFailure records a failure of the guest program that runs in e.
func ReportGuestFailure(e env.Env, summary, stack string) { of(e).ReportGuestFailure(summary, stack) }

// Simulation returns the simulation in which a program runs.
func Simulation(e env.Env) *sim.Sim { return of(e).world.sim }

// Patterns returns the log lines and syncs that the plan of a program's world waits for.
func Patterns(e env.Env) nemesis.Patterns { return of(e).world.cfg.Patterns }

// PatternReporter returns a function that notifies the nemesis of a log line, a sync or a function call.
// A run may have millions, so they bypass the simulation's probes. A hold at the probe calls hold,
// or delays the running task if that is nil. The function does not return if a fault kills the process.
func PatternReporter(e env.Env) func(p env.Probe, hold func() nemesis.Effect) {
	x := of(e)
	ms, name := x.world.Machines, x.Name()
	return func(p env.Probe, hold func() nemesis.Effect) {
		x.Observe(func() {
			if ms.onProbe == nil {
				return
			}
			ms.holdGoroutine = hold
			defer func() { ms.holdGoroutine = nil }()
			ms.onProbe(name, p)
		})
	}
}

// Role returns where a process runs, and the index of the version that it is to run.
func Role(e env.Env) (place nemesis.Place, version int) {
	return of(e).endpoint.machine.Place, of(e).version
}

// SetClockOffset sets the wall clock of a process's machine to true time plus an offset.
func SetClockOffset(e env.Env, offset time.Duration) {
	of(e).endpoint.machine.Clock().SetOffset(offset)
}

// DiskWasLost reports whether a process is the first on its node since the loss of the disks.
func DiskWasLost(e env.Env) bool { return of(e).diskLost }
