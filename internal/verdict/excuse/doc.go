// Package excuse is the one table of the errors and results that SQL oracles tolerate. Each entry
// has a reason and needs evidence. Without evidence, the error or result fails the run.
//
// An oracle that compares two results has its evidence at hand, and calls Ledger.Allows:
//
//	d := excuse.Difference{SQL: sql, Code: got.Code, Message: got.Message, OtherCode: want.Code}
//	if !ledger.Allows(d, excuse.EarlyEvaluation, excuse.RowOrder) {
//		// Report the difference.
//	}
//
// A client cannot know which faults have occurred, or who holds a lock. It calls Ledger.Claim and
// continues. After the run, Ledger.Judge looks for the evidence of each claim.
//
// The check "excuses" reports the uses of each entry in a run. Sweeps add them up in the space of
// the same name, whose empty cells are the entries that no run has needed.
//
// Evidence is a necessary condition, and no proof. Any node can hold a range that a transaction
// needs, so a fault counts wherever it is, unless it is confined to other clients. Error codes that
// a model predicts, or that users allow for their own scripts, are expectations and not excuses.
package excuse
