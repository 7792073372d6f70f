package timeline

import (
	"cmp"
	"fmt"
	"math/bits"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/base/modpath"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

const (
	noOp = -1
	// maxCallers is how many frames are searched for the code that has reached a probe.
	maxCallers = 8
	// maxVisits limits the distinct visits that are remembered.
	maxVisits = 100_000
	// proofWeight and rangeWeight count like that many halvings of a probe's frequency.
	proofWeight, rangeWeight = 8, 4
)

type visitKey struct {
	probe   env.Probe
	machine string
	rangeID int64
	op      int // of the proof, or noOp
}

// visit is the last time that a probe was reached in some place.
type visit struct {
	visitKey
	at      sim.Time
	event   uint64
	order   int // among all visits
	times   int
	callers [maxCallers]uintptr
}

// operationOf returns the operation of the proof that a client is waiting for, or noOp. Work is attributed
// by its client, because the task of a connection also serves the client's later operations.
func (r *Recorder) operationOf(client string) int {
	now := int64(r.sim.Now())
	for _, op := range r.Ops {
		if op.Client == client && op.Call <= now && now <= op.Return {
			return op.ID
		}
	}
	return noOp
}

func (r *Recorder) noteProbe(probe env.Probe, machine string, op int) {
	key := visitKey{probe, machine, r.sim.Range(), op}
	v := r.visitsBy[key]
	if v == nil {
		if len(r.visits) == maxVisits {
			return
		}
		v = &visit{visitKey: key}
		r.visitsBy[key] = v
		r.visits = append(r.visits, v)
	}
	r.visited++
	v.at, v.event, v.order = r.sim.Now(), r.sim.Events(), r.visited
	v.times++
	const ownFrames = 3 // runtime.Callers, this function, and the observer
	clear(v.callers[:])
	runtime.Callers(ownFrames, v.callers[:])
}

// source returns the function, the file and the line that reached the probe. It skips the simulator
// and helpers that only pass a probe on.
func (v *visit) source() string {
	frames := runtime.CallersFrames(v.callers[:])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		isHelper := strings.HasSuffix(strings.ToLower(f.Function), ".probe")
		if f.Function == "" || isHelper || sim.IsSimulatorFrame(f) {
			continue
		}
		return sourceOf(f)
	}
	return ""
}

func sourceOf(f runtime.Frame) string {
	file := path.Base(f.File)
	if function, ours := modpath.Cut(f.Function); ours {
		pkg, _, _ := strings.Cut(function, ".")
		file = path.Join(pkg, file)
	}
	_, function, _ := strings.Cut(path.Base(f.Function), ".")
	return fmt.Sprintf("%s, %s:%d", function, file, f.Line)
}

// probeEntries returns the probes of the proof's operations, of their ranges, and of the nodes. A rare
// probe ranks above a frequent one, and a recent one above an old one.
func (r *Recorder) probeEntries(nodes []string, ranges []int64) []entry {
	visits := slices.DeleteFunc(slices.Clone(r.visits), func(v *visit) bool { return v.op == noOp && !slices.Contains(nodes, v.machine) })
	slices.SortFunc(visits, func(a, b *visit) int { return cmp.Compare(a.order, b.order) })
	entries := make([]entry, len(visits))
	later := map[visitKey]int{} // by probe and operation; looked up only
	for i, v := range slices.Backward(visits) {
		text := string(v.probe)
		if v.op != noOp {
			text = fmt.Sprintf("op %d: %s", v.op, text)
		}
		if v.times > 1 {
			text = fmt.Sprintf("(%d times) %s", v.times, text)
		}
		e := newEntry(v.at, v.event, where(v.machine, v.rangeID), kindProbe, text)
		e.Source = v.source()
		e.weight = -bits.Len64(uint64(r.sim.ProbeCount(v.probe)))
		if v.op == noOp {
			e.weight -= bits.Len64(uint64(max(r.At.Sub(v.at), 0) / r.ageUnit()))
		}
		switch {
		case v.op != noOp, v.event == r.Event:
			e.weight += proofWeight
		case slices.Contains(ranges, v.rangeID):
			e.weight += rangeWeight
		}
		// Each replica reaches the probes of a command, which need not be read three times.
		alike := visitKey{probe: v.probe, op: v.op}
		e.weight -= rangeWeight * later[alike]
		later[alike]++
		entries[i] = e
	}
	return entries
}

// ageUnit returns the age from which a probe loses weight, by one for each doubling.
func (r *Recorder) ageUnit() time.Duration {
	if r.Stalled {
		return stallWindow / 4
	}
	return probeWindow / 4
}

func where(machine string, rangeID int64) string {
	if rangeID == 0 {
		return machine
	}
	return fmt.Sprintf("%s r%d", machine, rangeID)
}

// role is a role of the whole system, or of one range.
type role struct {
	name    string
	rangeID int64
}

type roleChange struct {
	role
	entry
}

// noteRole records that a machine has a role, unless it had that role before.
func (r *Recorder) noteRole(held role, machine string) {
	// Any number of nodes can be gateways or learners at one time.
	if r.holders[held] == machine || held.name == "gateway" || held.name == "learner" {
		return
	}
	r.holders[held] = machine
	r.roles = append(r.roles, roleChange{held, newEntry(r.sim.Now(), r.sim.Events(), where(machine, held.rangeID), kindRole, "becomes "+held.name)})
}

// roleEntries returns the changes of the system's roles, and of those of the ranges.
func (r *Recorder) roleEntries(ranges []int64) (entries []entry) {
	for _, change := range r.roles {
		if change.rangeID == 0 || len(ranges) == 0 || slices.Contains(ranges, change.rangeID) {
			entries = append(entries, change.entry)
		}
	}
	return entries
}
