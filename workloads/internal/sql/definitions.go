package sql

import "simulacrum/workloads/driver"

// Definitions returns the workloads that test SQL features.
func Definitions() []driver.Definition {
	const readsRows = driver.ReadsHotKeys + driver.ReadsTxn + driver.ReadsPriority
	return []driver.Definition{
		{Name: "emails", Transactional: true, SQL: true, New: driver.Scripted(newEmails),
			Reads: readsRows,
			Doc:   "SQL: rows claim, change and release unique e-mail addresses; each address has one owner, with or without a unique index"},
		{Name: "foreign-keys", Transactional: true, SQL: true, New: driver.RequireKeys(2, "parents", driver.Scripted(newForeignKeys)),
			Reads: readsRows,
			Doc:   "SQL: parents are deleted while children reference them with CASCADE, RESTRICT and SET NULL; no child is orphaned"},
		{Name: "queries", Transactional: true, SQL: true, New: unlessStored(driver.Scripted(newQueries)),
			Reads: driver.ReadsTxn + "comparison",
			Doc:   "SQL: generated queries and writes run in several equivalent forms and must agree, while other clients write"},
		{Name: "optimizer", Transactional: true, SQL: true, ChangesSchema: true, New: newSolo(newOptimizer),
			Reads: driver.ReadsTxn + "comparison",
			Doc:   "SQL: the oracles of \"queries\" on many generated schemas, over tables in a client's memory"},
		{Name: "alternatives", Transactional: true, SQL: true, ChangesSchema: true, New: newSolo(newAlternatives),
			Reads: driver.ReadsTxn + "comparison",
			Doc:   "SQL: every alternative plan of generated statements runs over small tables in a client's memory, and all must agree"},
		{Name: "query-model", Transactional: true, SQL: true, ChangesSchema: true, New: newSolo(newQueryModel),
			Reads: driver.ReadsTxn + "comparison",
			Doc:   "SQL: small queries and writes over tables in a client's memory, compared with an independent evaluator"},
		{Name: "schema-model", Transactional: true, SQL: true, ChangesSchema: true, New: newSolo(newSchemaModel),
			Reads: driver.ReadsTxn + "comparison",
			Doc:   "SQL: schema changes, writes and queries of one client, compared with an independent evaluator"},
		{Name: "bulk", Transactional: true, SQL: true, ChangesSchema: true, New: newSolo(newBulk),
			Reads: driver.ReadsTxn + "comparison",
			Doc:   "SQL: statements that write and read up to 25,000 rows, compared with a model"},
		{Name: "distributed", Transactional: true, SQL: true, New: unlessStored(driver.Scripted(newDistributed)),
			Reads: driver.ReadsTxn + driver.ReadsPriority + "comparison",
			Doc:   "SQL: distributed queries, both random and with known results, while other clients write"},
		{Name: "changes", SQL: true, ChangesSchema: true, New: func(b *driver.Base) (driver.Workload, error) { return newChanges(b), nil },
			Reads: "think keys",
			Doc:   "SQL: some clients change the schema while others use the tables; the outcome of each statement is predicted"},
		{Name: byRow, Transactional: true, SQL: true, New: driver.Scripted(newRegional),
			Reads: readsRows,
			Doc:   "SQL: the emails workload on REGIONAL BY ROW tables"},
		{Name: global, Transactional: true, SQL: true, New: driver.Scripted(newRegional),
			Reads: readsRows,
			Doc:   "SQL: the emails workload on GLOBAL tables"},
		{Name: domiciling, Transactional: true, SQL: true, New: driver.Scripted(newRegional),
			Reads: readsRows,
			Doc:   "SQL: the emails workload on tables whose rows must not leave their regions"},
		{Name: localities, Transactional: true, SQL: true, New: driver.Scripted(newLocalities),
			Reads: readsRows,
			Doc:   "SQL: the emails workload on tables that change to and from REGIONAL BY ROW"},
	}
}
