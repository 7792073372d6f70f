package sim

import (
	"testing"
	"time"

	"simulacrum/sim/env"
)

func TestEveryClassHasAMeasuredPrice(t *testing.T) {
	for c := range env.Classes() {
		if c >= maxClasses {
			t.Fatalf("class %d does not fit: raise maxClasses", c)
		}
		if MeasuredPriceTable().Price(c) == 0 {
			t.Errorf("class %d has no measured price", c)
		}
	}
}

func TestWorkIsChargedAtTheMachinesPrices(t *testing.T) {
	table := new(PriceTable)
	table.SetPrice(env.ClassRow, 5000)
	for prices, want := range map[*PriceTable]time.Duration{nil: 1000, table: 50} {
		s := New(Config{})
		m := s.Machine("m", MachineConfig{Cores: 1, PriceTable: prices})
		m.charge(env.ClassRow, 10)
		if m.BusyTotal() != want || m.CPUTime(env.ClassRow) != want || m.Charged(env.ClassRow) != 10 {
			t.Errorf("%d rows: busy for %v, CPU time %v; want 10 rows in %v", m.Charged(env.ClassRow), m.BusyTotal(), m.CPUTime(env.ClassRow), want)
		}
		s.Close()
	}
}
