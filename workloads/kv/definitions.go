package kv

import "simulacrum/workloads/driver"

// Definitions returns the key-value workloads.
func Definitions() []driver.Definition {
	return []driver.Definition{
		{Name: "register", New: singlePart(newRegisters),
			Reads: driver.ReadsHotKeys + "think mix",
			Doc:   "registers without transactions: reads, writes, compare-and-set, deletes, scans, batches, historical and bounded-staleness reads"},
		{Name: "increments", New: singlePart(newCounters),
			Reads: "think counters hot hot-percent",
			Doc:   "counters: every increment is applied exactly once"},
		{Name: "set", New: singlePart(newSets),
			Reads: "think",
			Doc:   "sets: no acknowledged element is lost"},
		{Name: "mixed", New: allParts,
			Reads: driver.ReadsHotKeys + "think mix counters registers increments sets",
			Doc:   "registers, counters and sets together"},
		{Name: "append", Transactional: true, New: driver.Scripted(newLists),
			Reads: driver.ReadsHotKeys + driver.ReadsPlan + driver.ReadsLocks + "txn.read txn.write txn.again txn.per-key",
			Doc:   "transactions that read lists and append to them; a list is one value, or one row per element"},
		{Name: "registers", Transactional: true, New: driver.Scripted(newRegisterTxns),
			Reads: driver.ReadsHotKeys + driver.ReadsPlan + driver.ReadsLocks + "counters txn.alone txn.again txn.read txn.write txn.cas txn.init-put " +
				"txn.delete txn.delete-range txn.scan txn.reverse-scan txn.limited-scan txn.add txn.increment",
			Doc: "transactions with every kind of operation on registers, and optionally on counters and sets"},
		{Name: "calls", Transactional: true, New: newCallsWorkload,
			Reads: driver.ReadsHotKeys + "think counters txn",
			Doc:   "transactions that draw any call of the API after any outcome, including errors and the commit; a model says which calls must fail"},
		{Name: "bank", Transactional: true, New: driver.RequireKeys(2, "accounts", driver.Scripted(newBank)),
			Reads: driver.ReadsHotKeys + driver.ReadsPlan + driver.ReadsLocks,
			Doc:   "transfers between accounts, which are closed when empty; the total is constant, also in historical reads"},
		{Name: "long-fork", Transactional: true, New: driver.Scripted(newLongFork),
			Reads: driver.ReadsPlan + "txn.read txn.write",
			Doc:   "blind writes of single keys and reads of several keys: all readers see the same order"},
		{Name: "g2", Transactional: true, New: driver.Scripted(newG2),
			Reads: driver.ReadsPlan + driver.ReadsLocks,
			Doc:   "conditional inserts that first scan two ranges: at most one of each group succeeds"},
		{Name: "monotonic", Transactional: true, New: driver.Scripted(newMonotonic),
			Reads: driver.ReadsPlan,
			Doc:   "each transaction writes a value above the current maximum: timestamps increase with values"},
		{Name: "sequential", Transactional: true, New: driver.Scripted(newSequential),
			Reads: driver.ReadsTxn + "txn.read txn.write txn.long txn.pause",
			Doc:   "keys written in sequence: a reader that sees a later key also sees the earlier ones"},
	}
}

func singlePart[P part](newPart func(*driver.Base) P) func(*driver.Base) (driver.Workload, error) {
	return func(b *driver.Base) (driver.Workload, error) { return newMixed(b, newPart(b)), nil }
}

func allParts(b *driver.Base) (driver.Workload, error) {
	w := newMixed(b, newRegisters(b), newCounters(b), newSets(b))
	w.weights = []int{b.Registers, b.Increments, b.Sets}
	return w, nil
}
