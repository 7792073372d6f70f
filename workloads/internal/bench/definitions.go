package bench

import "simulacrum/workloads/driver"

// Definitions returns the benchmark workloads.
func Definitions() []driver.Definition {
	return []driver.Definition{
		{Name: "tpcc", Transactional: true, SQL: true, New: driver.Scripted(newTPCC),
			Reads: driver.ReadsPriority + "txn.commit-wait tpcc",
			Doc:   "SQL: TPC-C, the order-entry benchmark: five transactions on nine tables, checked by its consistency conditions"},
		{Name: "ycsb", Transactional: true, SQL: true, New: driver.Scripted(newYCSB),
			Reads: driver.ReadsTxn + driver.ReadsPriority + "ycsb",
			Doc:   "SQL: YCSB workloads A to F; each field of each record is checked as a register"},
		{Name: "sysbench", Transactional: true, SQL: true, New: driver.Scripted(newSysbench),
			Reads: driver.ReadsTxn + driver.ReadsPriority + "sysbench",
			Doc:   "SQL: sysbench's OLTP scripts; each statement must return the expected number of rows"},
		{Name: "social-graph", Transactional: true, SQL: true, New: driver.RequireKeys(3, "people", driver.Scripted(newSocialGraph)),
			Reads: driver.ReadsHotKeys + driver.ReadsTxn + driver.ReadsPriority,
			Doc:   "SQL: friendships and followers, stored in both directions with counts; no commit contains half an edge"},
	}
}
