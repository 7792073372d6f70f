package crash

import (
	"os"
	"sync"
	"testing"

	"simulacrum/simtest/internal/crashwire"
)

// Check tests a store with your own workload.
//
// work opens the store in p.Dir, changes it, and calls p.Ack for each change that is durable. It
// runs again after each crash, so it must continue from whatever the folder holds.
//
// verify opens the store, compares it with p.Acked, and closes it. It must accept changes that were
// begun and not acknowledged.
func Check(t testing.TB, o Options, work, verify func(p *Process) error) {
	t.Helper()
	if work == nil || verify == nil {
		t.Fatal("crash: Check needs both work and verify")
	}
	if o.Operations != 0 || o.MaxValueSize != 0 || o.Errors == RestartAfterError {
		t.Fatal("crash: Operations, MaxValueSize and RestartAfterError configure the built-in workloads: leave them out for Check")
	}
	check(t, o, 0, func(p *Process) error {
		if p.request.Role != crashwire.Work {
			if err := verify(p); err != nil || p.request.Role == crashwire.Verify || t.Failed() {
				return err
			}
			p.emit(crashwire.Recovered, "")
		}
		return work(p)
	})
}

// check runs a crash test, or plays a role in it if the host has started this process. operations
// is the length of the built-in workload, or 0.
func check(t testing.TB, o Options, operations int, play func(*Process) error) {
	t.Helper()
	if err := o.validate(); err != nil {
		t.Fatal("crash: ", err)
	}
	call := crashwire.Call{
		Test: t.Name(), Index: nextIndex(t), PowerLoss: o.Survives == PowerLoss, OnlyExt4: o.FileSystem == Ext4,
		Errors: o.Errors != NoErrors, Operations: operations, Schedules: o.Schedules, States: o.States, Seed: o.Seed,
		Reboots: o.Errors == RebootAfterError, Grows: operations > 0 && o.Operations == 0, MaxValueSize: o.MaxValueSize,
	}
	file := os.Getenv(crashwire.RequestVariable)
	if file == "" {
		start(t, call, play)
		return
	}
	request := readRequest(t, file)
	if request.Call != call.Key() {
		return
	}
	serve(t, request, func(p *Process) error {
		if request.Role != crashwire.Setup {
			return play(p)
		}
		return o.setUp(p.Dir)
	})
}

func (o Options) setUp(dir string) error {
	if o.Setup == nil {
		return nil
	}
	return o.Setup(dir)
}

// calls counts the crash tests in each running Go test.
var calls = struct {
	sync.Mutex
	byTest map[string]int
}{byTest: map[string]int{}}

// nextIndex returns the number of earlier crash tests in t.
func nextIndex(t testing.TB) int {
	calls.Lock()
	defer calls.Unlock()
	t.Cleanup(func() { // -count repeats the name
		calls.Lock()
		defer calls.Unlock()
		delete(calls.byTest, t.Name())
	})
	calls.byTest[t.Name()]++
	return calls.byTest[t.Name()] - 1
}

// testOutDir, if not nil, returns the folder that gets simulate-out in place of the package's. Only
// this package's own tests set it.
var testOutDir func(testing.TB) string
