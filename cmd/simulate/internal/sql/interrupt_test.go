package sql

import (
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/simtest/watchdog"
)

func busyLoop(release *atomic.Bool) {
	for !release.Load() {
	}
}

// Ctrl-C cancels a statement, ends .sleep, and has the watchdog report a task that never yields.
func TestInterrupt(t *testing.T) {
	soak.Slow(t)
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot send os.Interrupt to a process")
	}
	r, err := resolve("calm", 1, 1)
	if err != nil {
		t.Fatal(err)
	}
	var release atomic.Bool
	var stack atomic.Value
	w, err := newWorld(r, &watchdog.Watchdog{Limit: time.Hour, Stuck: func(r watchdog.Report) { stack.Store(r.Stack); release.Store(true) }})
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	var term tty
	defer term.catchInterrupts()()
	w.interrupted = func() bool { return term.interrupted.CompareAndSwap(true, false) }
	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	interruptAfter := func(d time.Duration) {
		w.stage.Sim.Schedule(d, "interrupt", func() {
			if err := self.Signal(os.Interrupt); err != nil {
				t.Errorf("cannot send a signal: %v", err)
			}
			for !term.interrupted.Load() {
				time.Sleep(time.Millisecond)
			}
		})
	}

	interruptAfter(time.Second)
	if err := w.exec("SELECT pg_sleep(300)", sink{done: func(*result) {}}); sqlstate.CodeOf(err) != sqlstate.QueryCanceled {
		t.Errorf("the statement ended with %v", err)
	}
	interruptAfter(time.Second)
	if err := w.sleep(time.Hour); err != nil || w.now() > time.Minute {
		t.Errorf("the sleep ended at %v with %v", w.now(), err)
	}

	go func() {
		for range 30 {
			if time.Sleep(time.Second); release.Load() {
				return
			}
			_ = self.Signal(os.Interrupt) // it worked above
		}
		release.Store(true)
	}()
	_ = w.task(func(env.Task) error { busyLoop(&release); return nil })
	if got, _ := stack.Load().(string); !strings.Contains(got, "busyLoop") {
		t.Errorf("the watchdog reported %q", got)
	}
}
