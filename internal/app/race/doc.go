// Package race arranges and finds the races of a SQL application: interleavings that the database
// permits, but that the application may not expect.
//
//	gateways --> Connection (statements, with the keys that they read and wrote)
//	               |--> Scheduler: holds one connection at a Place until another commits on its rows
//	               `--> Find: lost updates, write skews and stale reads, grouped by statement text
//
// The unit of both is the request: a transaction, together with the autocommit statements that
// precede it on its connection. Many races come from a missing BEGIN, and no level prevents those.
//
// Keys overstate what a query depends on, since a scan reads rows that its filter rejects. Find
// therefore uses keys only to select candidates. It then has each query evaluated on its snapshot,
// with and without the other transaction's writes, and drops the candidate if the results are equal.
//
// A guess may warn, but only evidence may fail a run. These rules decide:
//
//   - A write skew needs two queries whose results each change with the other side's commit: see race.confirm.
//   - A lost update within one statement needs a stored value that only its outdated snapshot gives: see
//     sharedRow.judgeQuery.
//   - Any other lost update needs values which show that the write derives from the outdated read: see
//     overwrite.isLost. Without them, an overwrite has the kind Unjudged.
//
// A connection is held before these statements, to find these races:
//
//   - a write or a locking read that is not the first statement of its request: lost updates,
//     check-then-act races, deadlocks.
//   - a later query in a transaction, or one on a table that the request has written: inconsistent
//     reads.
//   - the commit of a transaction that writes or locks: INSERT ... WHERE NOT EXISTS, commits out of
//     sequence order.
//
// A fault may also name any other statement, commit or response, let only time end the hold, add a
// second hold, or let no request overtake: see outside.HoldSpec. Remote feeds the same Scheduler and Find
// from a proxy in front of a real PostgreSQL.
//
// One connection is held at a time, and never in a transaction with DDL. After a hold expires,
// twice as many arrivals pass before the next. Find examines the first 500 overlaps of each group.
package race
