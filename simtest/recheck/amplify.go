package recheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/spec"
)

// A rare failure usually needs something to happen within a short window. The steps in this file widen
// such windows, or cause such events, throughout the run. Most of them miss, and do little harm. A
// rewrite therefore takes several at once, and later rewrites drop the useless ones.

const (
	// maxAmplifiers limits the steps of one rewrite.
	maxAmplifiers = 6
	// raceLead is how long before a violation its race is assumed to have happened, if its cause is unknown.
	raceLead = 3 * time.Second
	// addedPathsOneIn is the number of buggified paths of which a step forces one.
	addedPathsOneIn = 6
	// maxStormRepeats is how often an amplifier recurs at most.
	maxStormRepeats = 1000
)

// holdLengths are long enough for a local round trip, a remote one, and a time-out.
var holdLengths = []time.Duration{20 * time.Millisecond, 200 * time.Millisecond, 1500 * time.Millisecond}

// amplify takes several random steps that add faults or make them more frequent. A good step causes a
// failure soon, so it often shortens the run, which lets a budget try more of them.
func (w *rewriter) amplify() {
	steps := []func(*rewriter){(*rewriter).holdAtWait, (*rewriter).holdAtWait, (*rewriter).addPaths, (*rewriter).quicken,
		(*rewriter).aimThroughout, (*rewriter).reactThroughout}
	for range 2 + w.rng.IntN(maxAmplifiers-1) {
		steps[w.rng.IntN(len(steps))](w)
	}
	for w.faultTime() > minWindow+2*w.causeLead && w.rng.IntN(4) > 0 {
		before := w.faultTime()
		if w.halve(); w.faultTime() == before {
			break
		}
	}
}

// faultTime returns the time from the start of the fault window to the end of the clients' work.
func (w *rewriter) faultTime() time.Duration {
	return min(time.Duration(w.spec.Duration), cmp.Or(w.until, math.MaxInt64)) - time.Duration(w.spec.Faults.From)
}

// mayDelayTasks reports whether holds and forced paths are among the faults that the system must
// survive. A stored run does not record which kinds its seed could draw, so it must have drawn a similar one.
func (w *rewriter) mayDelayTasks() bool {
	if !w.isSafety || w.stored.Bounds == nil || !w.stored.CompleteBounds(w.stored.Bounds()).Hooks {
		return false
	}
	return slices.ContainsFunc(w.stored.Plan.Faults, func(f nemesis.Fault) bool {
		delaysTasks := f.Kind == nemesis.Pause || f.Kind == nemesis.HoldTask || f.Kind == nemesis.Buggify
		return f.Drawn && delaysTasks
	})
}

// holdAtWait holds one task after another at a wait that was passed shortly before the example's
// violation. A race may need a round trip or a time-out to pass, so it mixes holds of several lengths.
func (w *rewriter) holdAtWait() {
	waits := w.example.waits.Between(w.drawRaceWindow())
	if !w.mayDelayTasks() || len(waits) == 0 {
		return
	}
	// Most waits elsewhere belong to background tasks.
	onRanges := slices.DeleteFunc(slices.Clone(waits), func(wait aim.Wait) bool { return !wait.OnRange })
	if len(onRanges) > 0 && w.rng.IntN(5) > 0 {
		waits = onRanges
	}
	wait, where := waits[w.rng.IntN(len(waits))], ""
	if wait.OnRange {
		where = "on any"
	}
	for _, typical := range holdLengths {
		if length := w.scaled(typical); w.rng.IntN(3) > 0 {
			w.addFault("at wait %q any #1 %s after T+%v hold for %v times=%d every=%v drawn",
				wait.Name, where, w.spec.Faults.From, length, maxStormRepeats, length+length/4)
		}
	}
}

// addPaths forces some buggified paths that the plan lacks, each at a random share of its visits.
func (w *rewriter) addPaths() {
	if !w.mayDelayTasks() {
		return
	}
	window := w.spec.Faults
	for _, probe := range w.stored.Probes {
		path, isPath := strings.CutPrefix(string(probe), env.BuggifyPrefix)
		if isPath && w.rng.IntN(addedPathsOneIn) == 0 && !slices.ContainsFunc(w.plan.Faults, func(f nemesis.Fault) bool { return f.Path == path }) {
			w.addFault("at T+%v buggify all for %v rate=%d%% path=%s drawn", window.From, window.To-window.From, 2<<w.rng.IntN(5), path)
		}
	}
}

// addFault adds the fault of a line, if that is valid.
func (w *rewriter) addFault(format string, args ...any) {
	if added, err := nemesis.ParsePlan(fmt.Sprintf(format, args...)); err == nil {
		w.plan.Faults = append(w.plan.Faults, added.Faults...)
	}
}

// shortenRaces removes about half of the events of each race, so that it can recur sooner.
func (w *rewriter) shortenRaces() {
	w.changeAll(func(f *nemesis.Fault) {
		events := slices.DeleteFunc(strings.Split(f.Event, "+"), func(string) bool { return w.rng.IntN(2) == 0 })
		if f.Kind == nemesis.Race && len(events) > 0 {
			f.Event = strings.Join(events, "+")
		}
	})
}

// quicken applies recurThroughout to one fault.
func (w *rewriter) quicken() { w.changeOne(w.recurThroughout) }

// aimThroughout makes one of the faults that preceded the example's violation recur at a probe that
// preceded the fault. It may have interrupted an operation, which it then does each time.
func (w *rewriter) aimThroughout() {
	lead := w.drawLead()
	last := min(w.example.violatedAt, time.Duration(w.spec.Faults.To))
	for _, i := range w.rng.Perm(len(w.plan.Faults)) {
		hit, ok := w.example.hitBetween(w.plan.Faults[i], last-lead, last)
		if ok && w.plan.Faults[i].Kind != nemesis.Buggify && aim.CanVary(w.plan.Faults[i]) {
			w.change(i, func(f *nemesis.Fault) {
				*f = w.example.trail.AtProbe(*f, hit.At, w.rng)
				f.Times = 1 // or its new trigger would keep the late start of the hit
				w.recurThroughout(f)
			})
			return
		}
	}
}

// reactThroughout adds a fault that recurs at a probe which came shortly before the example's violation.
// Unlike react, it ignores the size of the plan, since later rewrites remove what a failure has not used.
func (w *rewriter) reactThroughout() {
	known := spec.PlanLines(w.plan)
	w.reactAtOneOf(w.example.trail.Rare(w.drawRaceWindow()))
	w.changeAll(func(f *nemesis.Fault) {
		if !slices.Contains(known, f.String()) {
			w.recurThroughout(f)
		}
	})
}

// recurThroughout makes a fault recur from the start of the fault window on, with short pauses.
func (w *rewriter) recurThroughout(f *nemesis.Fault) {
	if f.Kind == nemesis.Buggify || f.Times > 1 && f.Every <= 2*f.For {
		return
	}
	if f.Kind == nemesis.Race { // it may wait for seconds, but most events take milliseconds
		f.For = min(f.For, f.Linger+w.scaled(time.Second/2))
	}
	from := time.Duration(w.spec.Faults.From)
	if f.At.Probe == "" {
		f.At.T = from + w.scaled(time.Second/4)
	} else {
		f.At.Nth, f.At.After = 1, from
	}
	f.Every = f.For + w.scaled(max(f.For, time.Second/4))
	f.Times = min(maxStormRepeats, 1+int((time.Duration(w.spec.Faults.To)-from)/f.Every))
}
