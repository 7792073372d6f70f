package sim_test

import (
	"strings"
	"testing"
	"time"

	"simulacrum/sim"
	"simulacrum/sim/env"
)

func awaitLock(t env.Task) error { return t.Park("lock", 5*time.Second) }

func TestWaitingTasks(t *testing.T) {
	run := func(look bool) uint64 {
		s := sim.New(sim.Config{Seed: 1})
		defer s.Close()
		var result error
		s.Machine("n1", sim.MachineConfig{}).Start("server").Go("request", func(t env.Task) {
			_ = t.Sleep(time.Second)
			result = awaitLock(t)
		})
		s.RunUntil(sim.Time(2 * time.Second))
		if look {
			all := s.WaitingTasks()
			if len(all) != 1 || all[0].Machine != "n1" || all[0].Task != "request" || all[0].For != "lock" || all[0].Since != sim.Time(time.Second) ||
				!strings.HasPrefix(all[0].Stack[0], "sim_test.awaitLock waiting_test.go:") {
				t.Errorf("got %+v", all)
			}
		}
		if s.RunUntil(sim.Time(10 * time.Second)); result != env.ErrTimeout {
			t.Errorf("the wait ended with %v, want a time-out", result)
		}
		return s.Hash()
	}
	if run(true) != run(false) {
		t.Error("WaitingTasks changed the run")
	}
}
