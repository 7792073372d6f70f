// Package txnlog names the statements and commits of an outside program, and compares two of its runs.
//
// The position of a commit shifts between runs of a concurrent program, so a Namer identifies it by
// its statements. A Log of a run with faults, compared with that of a run without, shows which
// transactions the program retried, and which it applied twice after a lost response.
//
// The package only observes. It cannot see the program's intent: an equal transaction counts as a
// retry only if the run without faults does not account for it. Whether a retry was harmful follows
// from the old and new values of the rows that both commits wrote.
//
// A name lists the first four kinds of writes, or the queries if there are no writes. Printed names
// end with a digest such as #82608f, which distinguishes different statements on the same tables,
// and a poll that found rows from one that did not. Names ignore values, schemas, and the numbered
// parts of identifiers with four or more digits.
package txnlog
