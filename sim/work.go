package sim

import (
	"time"

	"simulacrum/sim/env"
)

// MeasuredPrices returns the prices that "go run ./cmd/prices" measured from the database's
// own code, on a shared two-core amd64 machine. Unlike DefaultPrices, they cover every class.
func MeasuredPrices() Prices {
	return Prices{
		env.ClassRequest:   28_800_000, // 28.8 µs
		env.ClassKey:       1_640_000,
		env.ClassByte:      273,
		env.ClassMessage:   1_300_000,
		env.ClassRaft:      3_660_000,
		env.ClassDiskRead:  273,
		env.ClassRow:       4_300_000,
		env.ClassPlan:      23_300_000,
		env.ClassParse:     336_000,
		env.ClassStatement: 26_200_000,
		env.ClassWire:      19_900,
		env.ClassBatch:     21_200_000,
	}
}

// Work returns the units of each class that have been charged to the machine.
func (m *Machine) Work() [env.NumClasses]int64 { return m.work }

// CPUTime returns the processor time that some classes of work have used, summed over all cores.
// It does not include the effect of SetSpeed.
func (m *Machine) CPUTime(classes ...env.Class) time.Duration {
	var ns int64
	for _, c := range classes {
		ns += m.work[c]*(m.prices[c]/1000) + m.work[c]*(m.prices[c]%1000)/1000
	}
	return time.Duration(ns)
}

var _ env.Scheduler = (*Proc)(nil)

// Runnable implements env.Scheduler.
func (p *Proc) Runnable() int { return len(p.machine.line) - p.machine.lineHead }
