// Package serial checks concurrent SQL transactions by replaying them one at a time, in commit
// timestamp order, on a reference database.
//
//	Log --> schedule --> for each committed transaction: run it on the Reference, compare
//	          |
//	          '--------> for each failure without a timestamp: find a state in its real-time
//	                     window in which the reference fails in the same way
//
// Transactions with equal timestamps are ordered by the time at which they sent their commits,
// and read-only ones come last: a read at a timestamp sees the writes at that timestamp.
//
// An online schema change is a job of many transactions, and nodes use two versions of a table
// at once. The reference applies the change at the step that makes it visible (Job.Visible). A
// Change lists what other statements may observe meanwhile, such as the errors of a constraint
// that writers already enforce. A comparison that such a rule excuses is counted as
// inconclusive, never as a match.
//
// Fault model: clients may lose any answer. The caller resolves those outcomes before the replay;
// the package never guesses whether a transaction committed.
package serial
