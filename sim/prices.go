package sim

import "simulacrum/sim/env"

// maxClasses is the capacity of the tables that are indexed by class. It can be raised at any time,
// since no exported type shows it.
const maxClasses = 16

// PriceTable holds the CPU time of one unit of each class of work, in picoseconds. In the zero
// PriceTable all work is free.
type PriceTable struct {
	picoseconds [maxClasses]int64
}

// Price returns the price of one unit of a class.
func (t *PriceTable) Price(c env.Class) int64 { return t.picoseconds[c] }

// SetPrice sets the price of one unit of a class.
func (t *PriceTable) SetPrice(c env.Class, picoseconds int64) { t.picoseconds[c] = picoseconds }

// DefaultPriceTable returns prices of the order of what a tuned server spends on one core. The
// classes of the gateway are free, so that stored runs keep their timing: see MeasuredPriceTable.
func DefaultPriceTable() *PriceTable {
	return &PriceTable{[maxClasses]int64{
		env.ClassRequest:  20_000_000, // 20 µs
		env.ClassKey:      1_000_000,
		env.ClassByte:     1_000,
		env.ClassMessage:  5_000_000,
		env.ClassRaft:     5_000_000,
		env.ClassDiskRead: 200,
		env.ClassRow:      100_000,
	}}
}

// MeasuredPriceTable returns the prices that "go run ./cmd/prices" measured from the database's own
// code, for one core of a shared amd64 machine. Unlike DefaultPriceTable, it covers every class.
func MeasuredPriceTable() *PriceTable {
	return &PriceTable{[maxClasses]int64{
		env.ClassRequest:   29_200_000,
		env.ClassKey:       1_760_000,
		env.ClassByte:      477,
		env.ClassMessage:   1_490_000,
		env.ClassRaft:      4_880_000,
		env.ClassDiskRead:  477,
		env.ClassRow:       4_250_000,
		env.ClassPlan:      24_200_000,
		env.ClassParse:     902_000,
		env.ClassStatement: 24_100_000,
		env.ClassWire:      16_100,
		env.ClassBatch:     21_300_000,
		env.ClassSocket:    11_600_000,
		env.ClassSync:      110_000_000,
		env.ClassSwitch:    20_000_000,
	}}
}
