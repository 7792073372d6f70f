package layertest

import (
	"errors"

	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// injectedExit is the value of the panic with which exitingProcess ends a call.
type injectedExit struct{}

// exitingProcess ends only the running call, if the log exits because of an injected error.
type exitingProcess struct{ env.Process }

func (p exitingProcess) Fatal(reason error) {
	if errors.Is(reason, errInjected) {
		panic(injectedExit{})
	}
	p.Process.Fatal(reason)
}

// readFromFailingDisk loads or reads the log while the disk fails once. Loading may return the error.
// A read must exit or be correct, because Raft panics at any error that it does not know.
func (x *RaftLog) readFromFailingDisk(t env.Task) {
	if !x.succeeded(x.engine.Flush(t)) { // the blocks of a new table are not cached
		return
	}
	x.fs.countdown = 1 + x.rng.IntN(3)
	x.log("disk read %d fails", x.fs.countdown)
	defer func() {
		x.fs.countdown = 0
		if p := recover(); p != nil && p != (injectedExit{}) { //determinism:ok any other panic still reaches the kernel
			panic(p)
		}
	}()
	reads := []func(){x.checkTerms, x.checkEntries, x.checkReload}
	reads[x.rng.IntN(len(reads))]()
}

// checkReload checks that a second copy of the log has the right bounds, unless it reports the injected error.
func (x *RaftLog) checkReload() {
	loaded, err := replica.OpenStandaloneLog(exitingProcess{x.env}, x.engine, 1, 0)
	if errors.Is(err, errInjected) || !x.succeeded(err) {
		return
	}
	defer loaded.Close()
	x.checkBounds(loaded)
}
