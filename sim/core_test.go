package sim

import (
	"testing"
	"time"

	"simulacrum/sim/env"
)

// Two machines that always have work get half of a shared core each, in time slices.
func TestSharedCore(t *testing.T) {
	s := New(Config{})
	defer s.Close()
	cfg := MachineConfig{Cores: 1, PriceTable: &PriceTable{}, Shared: &SharedCore{}}
	cfg.PriceTable.SetPrice(env.ClassRow, 1000*int64(100*time.Microsecond))
	machines := []*Machine{s.Machine("a", cfg), s.Machine("b", cfg)}
	for _, m := range machines {
		p := m.Start("busy")
		p.Go("work", func(task env.Task) {
			for task.Sleep(0) == nil {
				p.Charge(env.ClassRow, 1)
			}
		})
	}
	s.RunUntil(Time(time.Second))
	for _, m := range machines {
		if busy := m.BusyTotal(); busy < 480*time.Millisecond || busy > 520*time.Millisecond {
			t.Errorf("%s ran for %v of a second", m.Name(), busy)
		}
		if n, slices := m.Charged(env.ClassSwitch), int64(m.BusyTotal()/timeSlice); n < slices*3/4 || n > slices+5 {
			t.Errorf("%s had %d switches in %d time slices", m.Name(), n, slices)
		}
	}
}
