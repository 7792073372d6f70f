package watchdog

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

func busyLoop(release *atomic.Bool) {
	for !release.Load() {
	}
}

// stuckReport runs a simulation in which start schedules a busy loop, and returns the report.
func stuckReport(limit time.Duration, start func(s *sim.Sim, loop func())) Report {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	var release atomic.Bool
	var report Report
	w := &Watchdog{Limit: limit, Stuck: func(r Report) { report = r; release.Store(true) }}
	defer w.Watch(s)()
	giveUp := time.AfterFunc(30*time.Second, func() { release.Store(true) })
	defer giveUp.Stop()
	s.Go("parked", func(t env.Task) { _ = t.Sleep(time.Hour) })
	start(s, func() { busyLoop(&release) })
	s.RunUntil(sim.Time(time.Minute))
	return report
}

func inTask(s *sim.Sim, loop func()) {
	s.Go("spin", func(t env.Task) { _ = t.Sleep(time.Second); loop() })
}

func TestReportsStackOfBusyLoop(t *testing.T) {
	inCallback := func(s *sim.Sim, loop func()) { s.Schedule(time.Second, "spin", loop) }
	for _, start := range []func(*sim.Sim, func()){inTask, inCallback} {
		if r := stuckReport(100*time.Millisecond, start); !strings.Contains(r.Stack, "watchdog.busyLoop") {
			t.Errorf("%s\n%s", r.Summary(), r.Stack)
		}
	}
}

func TestInterruptShortensLimit(t *testing.T) {
	soak.Slow(t)
	// Interrupt affects only an event that the watchdog has already seen, so it is repeated.
	ctx := t.Context()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			Interrupt()
		}
	}()
	if r := stuckReport(time.Hour, inTask); r.Stack == "" {
		t.Error("no report after Interrupt")
	}
}

// Neither a simulation that advances nor one that its driver leaves alone is stuck.
func TestNoReportWithoutBusyLoop(t *testing.T) {
	soak.Slow(t)
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	w := &Watchdog{Limit: 200 * time.Millisecond, Stuck: func(r Report) { t.Error(r.Stack) }}
	defer w.Watch(s)()
	end := time.Now().Add(500 * time.Millisecond)
	s.Go("busy", func(task env.Task) {
		for time.Now().Before(end) {
			_ = task.Sleep(time.Microsecond)
		}
	})
	s.RunUntil(sim.Time(time.Hour))
	time.Sleep(500 * time.Millisecond)
}
