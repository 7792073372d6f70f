package excuse

import (
	"slices"
	"strings"
)

// Excuse identifies an entry of the table.
type Excuse uint8

// The excuses for a Difference.
const (
	AsWritten Excuse = iota
	EarlyEvaluation
	RowOrder
	MemoryLimit
	SlowReference
	ReferenceDiffers
	ConcurrentChange
	OutdatedStatement
	RejectedRows
	ListedDifference
	UserScript
	firstForClaims
)

// The excuses for a Claim.
const (
	Conflict Excuse = firstForClaims + iota
	Restart
	SchemaConflict
	MovedRow
	Deadlock
	LockedRow
	LockTimeout
	CanceledJob
	Signal
	Unavailable
	Timeout
	DiskError
	ExpiredSnapshot
	ConnectionLimit
	numExcuses
)

// entry is a row of the table. It has one of the two functions, which look for its evidence.
type entry struct {
	name   string
	codes  []string // the SQLSTATEs of the claims that it covers
	reason string   // why a correct database may behave so
	needs  string   // the evidence, in words

	allows   func(Difference) bool
	explains func(*evidence, Claim) bool
}

var table = [numExcuses]entry{
	AsWritten: {
		name:   "error as written",
		reason: "another plan or formulation may skip the evaluation that fails",
		needs:  "the statement fails without the optimizer too",
		allows: func(d Difference) bool { return d.Unoptimized && d.Code != "" },
	},
	EarlyEvaluation: {
		name:   "early evaluation",
		reason: "a plan may evaluate an expression for a row that it discards later",
		needs:  "an operation that can raise the error, and a clause other than CASE and COALESCE that discards rows",
		allows: Difference.mayEvaluateEarly,
	},
	RowOrder: {
		name:   "order of rows",
		reason: "the first invalid row decides the error",
		needs:  "both sides fail because of a row",
		allows: func(d Difference) bool { return RowError(d.Code, d.Message) && RowError(d.OtherCode, d.OtherMessage) },
	},
	MemoryLimit: {
		name:   "memory limit",
		reason: "plans differ in the memory that they need",
		needs:  "the error names the limit that was exceeded",
		allows: func(d Difference) bool { return d.Code == codeMemory && strings.Contains(d.Message, " MiB") },
	},
	SlowReference: {
		name:   "slow reference",
		reason: "a plan without the optimizer can take very long",
		needs:  "it is the reference that has timed out",
		allows: func(d Difference) bool { return d.Code == codeCanceled && d.Unoptimized },
	},
	ReferenceDiffers: {
		name:   "reference differs",
		reason: "the reference has no historical reads, online changes or collations of anonymous rows",
		needs:  "the statement uses such a feature, and has the SQLSTATE that was declared for it",
		allows: func(d Difference) bool { return hasPrefix(d.Code, d.Declared...) },
	},
	ConcurrentChange: {
		name:   "concurrent schema change",
		reason: "writers enforce a constraint before it is visible, and a half-built element blocks other changes",
		needs:  "a job that can cause the error was running during the transaction",
		allows: func(d Difference) bool { return d.DuringChange && d.Code != "" },
	},
	OutdatedStatement: {
		name:   "outdated statement",
		reason: "a statement may have no single result under another schema",
		needs:  "an object that it names was changed between its generation and its snapshot",
		allows: func(d Difference) bool { return d.Outdated },
	},
	RejectedRows: {
		name:   "rejected rows",
		reason: "generated rows and constants may be invalid, and the oracles work without them",
		needs:  "a value or a constraint fails an INSERT, a view or a split of the set-up",
		allows: Difference.rejectsRows,
	},
	ListedDifference: {
		name:   "listed difference",
		reason: "SQL leaves some results open, and the manual lists the differences from PostgreSQL",
		needs:  "an entry of differences.toml in package differential matches the statement and both results",
		allows: func(d Difference) bool { return d.Listed },
	},
	UserScript: {
		name:   "interrupted script",
		reason: "a user's script can set its own timeouts and limits, end sessions, and raise any error",
		needs:  "a SQLSTATE of connections, rollbacks, cancellations, locks or resources",
		allows: func(d Difference) bool { return hasPrefix(d.Code, "08", "40", "57", "58", "53100", "53300", "55P03") },
	},

	Conflict: {
		name: "serialization failure", codes: []string{"40001"},
		reason:   "clients must retry at REPEATABLE READ and SERIALIZABLE",
		needs:    "one of these levels",
		explains: func(_ *evidence, c Claim) bool { return !c.ReadCommitted },
	},
	Restart: {
		name: "restart at READ COMMITTED", codes: []string{"40001"},
		reason:   "a transaction that has lost its record, locks or leases cannot continue",
		needs:    "a fault other than a split or a lease transfer, during the transaction or one failover before it; for a conflict, one that forces retries; or knobs that let the transaction expire between two heartbeats",
		explains: (*evidence).explainsRestart,
	},
	SchemaConflict: {
		name: "schema conflict", codes: []string{"40001"},
		reason:   "at any level, a transaction cannot continue once a definition that it needs has changed",
		needs:    "an error that names a definition, and another session's schema change in the same database during the transaction",
		explains: func(_ *evidence, c Claim) bool { return c.BesideSchemaChange && changedSchema.MatchString(c.Message) },
	},
	MovedRow: {
		name: "moved row", codes: []string{"40001"},
		reason: "as in PostgreSQL, a statement at READ COMMITTED cannot follow a row to another partition",
		needs:  "an error that says so, and another session's write or routine in the same database during the transaction",
		explains: func(_ *evidence, c Claim) bool {
			return c.BesideUpdate && strings.Contains(c.Message, "moved to another partition")
		},
	},
	Deadlock: {
		name: "deadlock", codes: []string{"40P01"},
		reason:   "one member of a cycle must give up",
		needs:    "a cycle of transactions, each of which waited for a lock that the next had requested; where locks are not recorded, a concurrent operation",
		explains: (*evidence).explainsDeadlock,
	},
	LockedRow: {
		name: "locked row", codes: []string{CodeLocked},
		reason:   "SKIP LOCKED, NOWAIT and lock_timeout do not wait for a lock",
		needs:    "another open transaction had requested a conflicting lock on that row",
		explains: (*evidence).explainsLockedRow,
	},
	LockTimeout: {
		name: "lock timeout", codes: []string{"55P03"},
		reason:   "the client has limited its wait",
		needs:    "NOWAIT, or another transaction and a statement that took as long as its lock_timeout",
		explains: (*evidence).explainsLockTimeout,
	},
	CanceledJob: {
		name: "canceled job", codes: []string{codeCanceled},
		reason:   "a statement fails when its job is canceled",
		needs:    "an earlier CANCEL JOBS",
		explains: (*evidence).explainsCanceledJob,
	},
	Signal: {
		name: "signal", codes: []string{codeCanceled, "57P01", "08006", "40003"},
		reason:   "pg_cancel_backend and pg_terminate_backend interrupt another session",
		needs:    "such a call for the sessions of its database during the transaction",
		explains: func(_ *evidence, c Claim) bool { return c.Signaled },
	},
	Unavailable: {
		name: "unavailable", codes: []string{CodeNoResponse, CodeFuture, "08001", "08003", "08006", "08007", "40003", codeCanceled, "57P01", "57P03", "58C00"},
		reason:   "requests and responses are lost when nodes fail, start, or hand over ranges",
		needs:    "such an event during the operation, or within the time that recovery may take before it",
		explains: (*evidence).disturbed,
	},
	Timeout: {
		name: "timeout", codes: []string{CodeNoResponse, "08001", "08003", "08006", "08007", "40003", codeCanceled, "58C00"},
		reason:   "the client gives up, and the checks of liveness judge the delay",
		needs:    "an operation that took as long as the client's timeout, or as kvclient.timeout if the gateway gave up",
		explains: (*evidence).explainsTimeout,
	},
	DiskError: {
		name: "disk error", codes: []string{"53100"},
		reason:   "a query cannot continue without its temporary file, nor a write without space on a quorum",
		needs:    "a failing or full disk during the operation, or at most a failover before a range refused it",
		explains: (*evidence).explainsDiskError,
	},
	ExpiredSnapshot: {
		name: "expired snapshot", codes: []string{CodeExpired},
		reason:   "garbage collection removes old versions",
		needs:    "a snapshot that is as old as the GC TTL, or clocks beyond their bounds",
		explains: (*evidence).explainsExpiredSnapshot,
	},
	ConnectionLimit: {
		name: "connection limit", codes: []string{"08001"},
		reason: "like PostgreSQL at max_connections, a gateway refuses connections beyond rpc.max_calls",
		needs:  "an error that says so, and enough clients to reach that limit",
		explains: func(e *evidence, c Claim) bool {
			return e.FillsGateway && strings.Contains(c.Message, "peer is overloaded")
		},
	},
}

// String returns the name of the entry.
func (e Excuse) String() string { return table[e].name }

// Allows reports whether a difference has the evidence for the entry. Unlike Ledger.Allows, it
// counts no use.
func (e Excuse) Allows(d Difference) bool { return table[e].allows != nil && table[e].allows(d) }

// Covers reports whether a claim with this SQLSTATE can use the entry.
func (e Excuse) Covers(code string) bool { return slices.Contains(table[e].codes, code) }

// Claimable reports whether faults or other sessions can cause an error with this SQLSTATE. Such an
// error is independent of its statement, and a client that tolerates it must file a Claim.
func Claimable(code string) bool {
	for e := firstForClaims; e < numExcuses; e++ {
		if e.Covers(code) {
			return true
		}
	}
	return false
}
