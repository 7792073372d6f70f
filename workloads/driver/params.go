package driver

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/internal/sqlgen/repro"
	"simulacrum/workloads/sysbench"
	"simulacrum/workloads/tpcc"
	"simulacrum/workloads/ycsb"
)

// Params are the size and the mixture of a workload. The zero Params are
// replaced, field by field, by those of Defaults.
type Params struct {
	// Slots is the number of parts of the key space: one for each range.
	Slots int
	// Keys is how many registers there are, and Counters how many counters, both
	// spread over all slots.
	Keys, Counters int
	// Hot is how many registers, and counters, draw HotPercent of the operations.
	// Below 0: none.
	Hot, HotPercent int
	// Think is the mean time from an answer to the next request, exponentially
	// spread. Negative: none, a closed loop.
	Think time.Duration
	// OpenLoop replaces Think if its rate is not 0.
	OpenLoop OpenLoop
	// Benchmark is set if the run measures capacity. Liveness probes are then rate-limited, and the
	// run is not vacuous without conflicts, which a read-only benchmark has only among those probes.
	Benchmark bool
	// Mix weighs the operations on registers.
	Mix Mix
	// Registers, Increments and Sets weigh the parts of the mixed workload.
	Registers, Increments, Sets int
	// Txn says what transactions consist of, in the workloads that have them.
	Txn Txn
	// TPCC are the size and pace of "tpcc".
	TPCC tpcc.Options
	// YCSB are the size and the mixture of "ycsb".
	YCSB ycsb.Options
	// Sysbench are the size and the scripts of "sysbench".
	Sysbench sysbench.Options
	// Preloaded is set if the cluster starts with the Fixture of the workload.
	Preloaded bool
	// SurviveRegion is set if the tables of "regional-by-row" and "global-tables" must survive the
	// loss of a region.
	SurviveRegion bool
	// Replay is the mixture of "replay".
	Replay Replay
	// Pgbench holds the scripts of "pgbench". It is nil for other workloads.
	Pgbench *Pgbench
	// Comparison, if set, replaces the comparisons that a workload generates.
	Comparison *repro.Stored
	// Recording, if set, replaces the statements that a Recordable workload generates.
	Recording string
}

// Txn is what transactions consist of. Percentages are of 100 transactions, unless
// they say otherwise, and weights are relative to each other.
type Txn struct {
	// Ops is the most operations that a transaction has; it has at least one.
	Ops int
	// Weights of operations.
	Read, Write, CAS, InitPut, Delete, DeleteRange, Scan, Reverse, Limited, Add, Increment int
	// Shared and Exclusive are how many of 100 reads lock what they read.
	Shared, Exclusive int
	// ReadOnly transactions read only; those of the Past at an earlier timestamp.
	ReadOnly, Past int
	// Nested transactions have savepoints, within each other, half of which are
	// rolled back to.
	Nested int
	// Alone is how many are single operations outside of any transaction.
	Alone int
	// Long transactions pause between operations, for Pause on average.
	Long  int
	Pause time.Duration
	// Vanish is in how many of 1,000 transactions the client stops talking in the
	// middle, for Away, after which it may go on or not.
	Vanish int
	Away   time.Duration
	// Low and High are how many have a priority other than the usual one.
	Low, High int
	// Again is how many of 100 operations on one key come back to a key that their
	// transaction has asked for before, as programs do that read what they wrote, or
	// write it once more.
	Again int
	// Fixed is how many that write commit at the timestamp at which they have read in
	// the middle, or not at all.
	Fixed int
	// Patient is how many have no client time-out, so that they can starve, or outlast a long fault.
	Patient int
	// PerKey is after how many appends a list gives way to a new one.
	PerKey int
	// CommitWait has every commit waited out, and the run judged for order in real
	// time across keys.
	CommitWait bool
}

// Mix weighs operations on registers against each other.
type Mix struct {
	Read, Write, CAS, Delete, Scan, Reverse, Batch, Past int
}

// Defaults is a mixture in which clients of all regions meet on few keys.
func Defaults() Params {
	return Params{
		Slots: 12, Keys: 36, Counters: 12, Hot: 3, HotPercent: 50, Think: 100 * time.Millisecond,
		Mix:       Mix{Read: 30, Write: 25, CAS: 15, Delete: 5, Scan: 6, Reverse: 4, Batch: 10, Past: 5},
		Registers: 60, Increments: 20, Sets: 20,
		Txn: Txn{Ops: 6, Read: 35, Write: 30, CAS: 4, InitPut: 3, Delete: 5, DeleteRange: 2, Scan: 6, Reverse: 3, Limited: 4,
			Shared: 6, Exclusive: 12, ReadOnly: 15, Past: 6, Nested: 10, Alone: 6, Long: 6, Pause: 200 * time.Millisecond,
			Vanish: 4, Away: 8 * time.Second, Low: 8, High: 8, Again: 35, PerKey: 48},
	}
}

// fill replaces zero fields by the defaults.
func (p Params) fill() Params {
	d := Defaults()
	p.Slots = cmp.Or(p.Slots, d.Slots)
	p.Keys = cmp.Or(p.Keys, d.Keys)
	p.Counters = cmp.Or(p.Counters, d.Counters)
	p.Hot = cmp.Or(p.Hot, d.Hot)
	p.HotPercent = cmp.Or(p.HotPercent, d.HotPercent)
	p.Think = cmp.Or(p.Think, d.Think)
	p.Mix = cmp.Or(p.Mix, d.Mix)
	p.Txn = cmp.Or(p.Txn, d.Txn)
	if p.Registers == 0 && p.Increments == 0 && p.Sets == 0 {
		p.Registers, p.Increments, p.Sets = d.Registers, d.Increments, d.Sets
	}
	p.Replay.fill()
	return p
}

// Validate says what is wrong with parameters, and what would be right.
func (p Params) Validate() error {
	p = p.fill()
	switch m := p.Mix; {
	case p.Slots < 1 || p.Slots > 99:
		return fmt.Errorf("slots = %d: use 1 to 99, one for each range", p.Slots)
	case p.Keys < 1 || p.Keys > 999 || p.Counters < 1 || p.Counters > 999:
		return fmt.Errorf("keys = %d and counters = %d: use 1 to 999 of each", p.Keys, p.Counters)
	case p.Hot > p.Keys || p.HotPercent < 0 || p.HotPercent > 100:
		return fmt.Errorf("hot = %d with %d percent: use at most %d keys, and 0 to 100", p.Hot, p.HotPercent, p.Keys)
	case min(m.Read, m.Write, m.CAS, m.Delete, m.Scan, m.Reverse, m.Batch, m.Past) < 0,
		min(p.Registers, p.Increments, p.Sets) < 0:
		return fmt.Errorf("a weight is below 0: leave an operation out with 0")
	}
	return errors.Join(p.TPCC.Validate(), p.YCSB.Validate(), p.Sysbench.Validate(), p.Replay.validate(), p.Txn.validate())
}

func (x Txn) validate() error {
	weights := []int{x.Read, x.Write, x.CAS, x.InitPut, x.Delete, x.DeleteRange, x.Scan, x.Reverse, x.Limited, x.Add, x.Increment}
	shares := []int{x.Shared + x.Exclusive, x.ReadOnly + x.Past + x.Alone, x.Nested, x.Long, x.Low + x.High, x.Again, x.Fixed, x.Patient}
	switch {
	case x.Ops < 1 || x.Ops > 64:
		return fmt.Errorf("txn.ops = %d: use 1 to 64 operations per transaction", x.Ops)
	case slices.Min(weights) < 0:
		return fmt.Errorf("a weight of txn is below 0: leave an operation out with 0")
	case x.Read == 0 || x.Write == 0:
		return fmt.Errorf("txn.read = %d and txn.write = %d: use at least 1, or there is nothing to check", x.Read, x.Write)
	case min(x.Shared, x.Exclusive, x.ReadOnly, x.Past, x.Nested, x.Alone, x.Long, x.Low, x.High, x.Again, x.Fixed, x.Patient) < 0 || slices.Max(shares) > 100:
		return fmt.Errorf("a percentage in txn is out of range: use 0 to 100 for each, and for each of the sums shared + exclusive, read-only + past + alone, and low + high")
	case x.Vanish < 0 || x.Vanish > 1000:
		return fmt.Errorf("txn.vanish = %d: use 0 to 1000, per 1,000 transactions", x.Vanish)
	case x.Pause < 0 || x.Long > 0 && x.Pause == 0 || x.Away < 0 || x.Vanish > 0 && x.Away == 0:
		return fmt.Errorf("txn.pause = %v and txn.away = %v: give their mean durations", x.Pause, x.Away)
	case x.PerKey < 2 || x.PerKey > 10_000:
		return fmt.Errorf("txn.per-key = %d: use 2 to 10000, the appends after which a new list is started", x.PerKey)
	}
	return nil
}
