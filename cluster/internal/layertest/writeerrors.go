package layertest

import (
	"path"
	"slices"
	"strings"
	"syscall"

	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// Host is the machine on which a test runs.
type Host interface {
	Disk() *disk.Disk
	// Restart kills the process, with or without a power loss, and starts another.
	Restart(losePower bool)
}

// errorRounds is the number of rounds after a restart in which a write or a sync may fail. Each error
// causes another restart, and these must end soon after the faults of the scenario.
const errorRounds = 4

// writeErrors is the state of the write and sync errors that Engine injects. The engine may exit at
// such an error, but must then recover all that it has acknowledged.
type writeErrors struct {
	roundsLeft   int
	incarnations int               // that could get an error
	visits       map[env.Probe]int // looked up only
	armed        []*disk.Effect
}

// disarm ends the errors of this incarnation. Those that have happened still explain an exit.
func (w *writeErrors) disarm() {
	w.roundsLeft = 0
	for _, e := range w.armed {
		e.Heal()
	}
}

// explains reports whether err results from an injected error.
func (w *writeErrors) explains(err error) bool {
	hasFired := slices.ContainsFunc(w.armed, func(e *disk.Effect) bool { return e.Count() > 0 })
	return hasFired && strings.Contains(err.Error(), syscall.EIO.Error())
}

// endRound counts a round of the incarnation.
func (w *writeErrors) endRound() {
	w.roundsLeft--
	if w.roundsLeft <= 0 {
		w.disarm()
	}
}

// drawWriteErrors decides whether a new incarnation gets an error.
func (x *Engine) drawWriteErrors() {
	w := &x.writeErrors
	w.disarm()
	w.armed = nil
	if w.visits == nil { // the first start is no restart
		w.visits = map[env.Probe]int{}
	} else if x.Host != nil && x.rng.IntN(2) == 0 {
		w.roundsLeft = errorRounds
		w.incarnations++
	}
}

// maybeFailWrite is called at each probe of the store, and may let its next write or sync fail. The
// chance is inversely proportional to the probe's frequency, so that rare steps get their share.
func (x *Engine) maybeFailWrite(probe env.Probe) {
	w := &x.writeErrors
	if _, isKnown := w.visits[probe]; !isKnown {
		w.visits[probe] = 0 // or the first probe of a recovery would get all errors, and hide the others
	}
	if w.roundsLeft == 0 || len(w.armed) > 0 {
		return
	}
	w.visits[probe]++
	if x.rng.IntN(len(w.visits)*w.visits[probe]) >= w.incarnations {
		return
	}
	operation, inject := "sync", x.Host.Disk().SyncError
	if x.rng.IntN(3) == 0 {
		operation, inject = "write", x.Host.Disk().WriteError
	}
	x.log("a %s fails after %q", operation, probe)
	// The patterns spare the node's own store. An encrypted store has a subdirectory.
	for _, below := range []string{"", "*", "*/*"} {
		w.armed = append(w.armed, inject(disk.Trigger{Pattern: path.Join("/", x.store.root, below), Next: 1}))
	}
}

// restartIfInjected restarts the process and does not return, if err results from an injected error.
func (x *Engine) restartIfInjected(err error) {
	if err == nil || !x.writeErrors.explains(err) {
		return
	}
	losePower := x.rng.IntN(2) == 0
	x.log("exit (power loss: %t) after %v", losePower, err)
	x.Host.Restart(losePower)
	x.env.Fatal(err) // the process is dead, so this only ends the running task
}

// succeeded is callLog.succeeded, except that an injected error ends the process, as it would end a node.
func (x *Engine) succeeded(err error) bool {
	x.restartIfInjected(err)
	return x.callLog.succeeded(err)
}
