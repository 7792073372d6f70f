package realenv_test

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"simulacrum/internal/node/realenv"
	"simulacrum/sim/env"
)

// A long query calls Sleep(0) so that heartbeats continue.
func TestSleepOfZeroLetsOthersRun(t *testing.T) {
	w := realenv.NewWorld(realenv.Config{Dir: t.TempDir()})
	defer w.Close()
	result := make(chan bool)
	w.Start("p", func(e env.Env) {
		e.Go("busy", func(task env.Task) {
			fired := false
			e.After(time.Millisecond, "timer", func() { fired = true })
			for end := e.Mono() + 5*time.Second; !fired && e.Mono() < end; {
				_ = task.Sleep(0)
			}
			result <- fired
		})
	})
	if !<-result {
		t.Error("the timer did not fire while the task was yielding")
	}
}

func TestStaleTimerStopsNothing(t *testing.T) {
	w := realenv.NewWorld(realenv.Config{Dir: t.TempDir()})
	defer w.Close()
	result := make(chan bool)
	w.Start("p", func(e env.Env) {
		stale := e.After(time.Hour, "first", func() {})
		e.Stop(stale)
		reused := e.After(time.Hour, "second", func() {})
		result <- !e.Stop(stale) && e.Stop(reused)
	})
	if !<-result {
		t.Error("an old ID stopped the timer that reuses its slot")
	}
}

func TestStreamWaitsForASlowReader(t *testing.T) {
	w := realenv.NewWorld(realenv.Config{Dir: t.TempDir()})
	defer w.Close()
	const chunks, size = 200, 64 << 10
	var written atomic.Int64
	ours, theirs := net.Pipe()
	go w.Start("p", func(env.Env) {}).ServeStream(ours, func(task env.Task, s *realenv.Stream) {
		for range chunks {
			_ = s.Write(task, make([]byte, size))
			written.Add(1)
		}
	})
	for read := range int64(chunks) {
		if _, err := io.CopyN(io.Discard, theirs, size); err != nil {
			t.Fatal(err)
		}
		if ahead := written.Load() - read; ahead > 16 {
			t.Fatalf("the writer is %d chunks ahead", ahead)
		}
	}
}
