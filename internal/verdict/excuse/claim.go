package excuse

import (
	"regexp"
	"slices"
	"sort"
	"strings"
	"time"

	"simulacrum/checker/history"
)

// These take the place of the SQLSTATE in claims that have none, or an ambiguous one.
const (
	CodeLocked     = "locked" // a row was skipped or refused
	CodeNoResponse = "no response"
	CodeFuture     = "future"  // a node's clock is too far behind a timestamp
	CodeExpired    = "expired" // garbage collection has passed the snapshot
)

// ClaimCode returns the code under which an error is claimed. The database reports a snapshot that it
// cannot serve as an invalid parameter.
func ClaimCode(sqlstate, message string) string {
	const invalidParameter = "22023"
	switch {
	case sqlstate == invalidParameter && strings.Contains(message, "timestamp is in the future"):
		return CodeFuture
	case sqlstate == invalidParameter && strings.Contains(message, "may have been removed"):
		return CodeExpired
	}
	return sqlstate
}

// Claim is an error or a skipped row that a client has attributed to faults or to other sessions.
type Claim struct {
	Code, Message string
	Client        string
	Ops           []int // of the history, for the report
	// From and To are the true times at which the transaction or the wait began and failed.
	From, To int64
	// Idle is how long the connection was unused before From. It may have broken in that time.
	Idle          time.Duration
	ReadCommitted bool
	// NoWait and LockTimeout are the statement's limits on waits for locks.
	NoWait      bool
	LockTimeout time.Duration
	// Signaled, BesideSchemaChange and BesideUpdate are set if another session of the database has sent
	// such a statement, and had not finished it or its transaction before From.
	Signaled, BesideSchemaChange, BesideUpdate bool
	// A claim with CodeLocked has either the transaction whose request was refused, or the row that
	// is missing from a result, in the form of Lock.Row.
	Txn *Txn
	Row string

	afterCancel bool
}

// lasted reports whether a time limit is set and has passed. The clock that measures it may drift.
func (c Claim) lasted(limit time.Duration) bool {
	return limit > 0 && time.Duration(c.To-c.From) >= limit*9/10
}

// Event is a fault, or a routine event that can interrupt requests.
type Event struct {
	From, To int64
	// Clients are the only machines that it has touched. If there are none, it has touched a node.
	Clients []string
	// Routine is set for what also happens to a healthy cluster, such as a lease transfer.
	Routine bool
	// Disk is set if it can make the operations of a disk fail.
	Disk bool
	// ForcesRetries is set if it makes requests fail as if they had conflicts.
	ForcesRetries bool
}

// Run is what only the simulator knows about a run.
type Run struct {
	Events []Event
	Ops    []history.Op
	// ClientTimeout limits a client's wait for its gateway, and RequestTimeout the gateway's for a range.
	ClientTimeout, RequestTimeout time.Duration
	// Failover is how long leases and records can still expire after a fault. Recovery is how long
	// requests may still fail.
	Failover, Recovery time.Duration
	DescriptorLease    time.Duration
	// LivenessExpiry is how long a node's liveness record lasts after a heartbeat, or 0 if none can be contested.
	LivenessExpiry time.Duration
	// Cleanup is how long background work, such as the release of locks, takes without faults.
	Cleanup time.Duration
	// Expiration is the age at which others may abort a running transaction, because the knobs make its
	// heartbeats too rare. It is 0 if they keep it alive.
	Expiration time.Duration
	// GCTTL is how long old versions are kept, unless Skewed is set: clocks were beyond their bounds.
	GCTTL  time.Duration
	Skewed bool
	// FillsGateway is set if the clients together can use all connections that one gateway accepts.
	FillsGateway bool
}

// evidence is all that can explain the claims of a run.
type evidence struct {
	Run
	txns        []*Txn
	remoteReads []Event
}

// touches reports whether the event, or the given time after it, can have affected a claim.
func (v Event) touches(c Claim, after time.Duration) bool {
	return v.From <= c.To && c.From-int64(after) <= v.To && (len(v.Clients) == 0 || slices.Contains(v.Clients, c.Client))
}

// aftermath returns how long after its end an event can still disturb requests.
func (e *evidence) aftermath(v Event) time.Duration {
	if v.Routine {
		return e.Cleanup
	}
	return e.Recovery
}

// disturbed reports whether an event can have interrupted the operation or connection of a claim.
func (e *evidence) disturbed(c Claim) bool {
	c.From -= int64(c.Idle)
	return slices.ContainsFunc(e.Events, func(v Event) bool { return v.touches(c, e.aftermath(v)) })
}

// conflict matches the messages of serialization failures that are due to another transaction's writes.
var conflict = regexp.MustCompile(`could not serialize access|; serializable|write too old`)

// changedSchema matches the messages of serialization failures that are due to a schema change.
var changedSchema = regexp.MustCompile(`the definition of .* was changed concurrently`)

// explainsRestart reports whether a fault or the lack of heartbeats can have aborted the transaction of a claim.
func (e *evidence) explainsRestart(c Claim) bool {
	after := e.Failover
	switch {
	case conflict.MatchString(c.Message): // at this level, the gateway resolves real conflicts itself
		return slices.ContainsFunc(e.Events, func(v Event) bool { return v.ForcesRetries && v.touches(c, 0) })
	case strings.Contains(c.Message, "transaction aborted") && c.lasted(e.Expiration):
		return true
	case strings.Contains(c.Message, "liveness"):
		// The node must reconnect before it can renew its record. If a leader has contested its epoch
		// during the fault, the epoch ends only when the record expires.
		after = max(e.Recovery, e.Failover+e.LivenessExpiry)
	case strings.Contains(c.Message, "older descriptors"): // a crashed node's lease must expire
		after = e.Recovery + e.DescriptorLease
	}
	return slices.ContainsFunc(e.Events, func(v Event) bool { return !v.Routine && v.touches(c, after) })
}

// explainsDiskError reports whether a fault of a disk can have caused a claim. A leaseholder learns
// by gossip that another replica has space again, so its refusals can outlast the fault.
func (e *evidence) explainsDiskError(c Claim) bool {
	var after time.Duration
	if strings.Contains(c.Message, "too few replicas") {
		after = e.Failover
	}
	return slices.ContainsFunc(e.Events, func(v Event) bool { return v.Disk && v.touches(c, after) })
}

// ttlMargin covers the clock offsets between a transaction's gateway and the node that collects garbage.
const ttlMargin = 2 * time.Second

func (e *evidence) explainsExpiredSnapshot(c Claim) bool {
	return e.Skewed || time.Duration(c.To-c.From)+ttlMargin >= e.GCTTL
}

func (e *evidence) explainsCanceledJob(c Claim) bool {
	return c.afterCancel && strings.Contains(c.Message, "job canceled")
}

func (e *evidence) explainsTimeout(c Claim) bool {
	fromGateway := !hasPrefix(c.Code, CodeNoResponse, "08")
	return c.lasted(e.ClientTimeout) || fromGateway && c.lasted(e.RequestTimeout)
}

func (e *evidence) explainsLockTimeout(c Claim) bool {
	return c.NoWait || c.lasted(c.LockTimeout) && e.contended(c)
}

// contended reports whether there can have been other transactions, also abandoned ones.
func (e *evidence) contended(c Claim) bool {
	c.From -= int64(e.Cleanup) // locks outlast their transactions
	return e.concurrent(c) || e.disturbed(c)
}

// concurrent reports whether another client had an operation open during a claim.
func (e *evidence) concurrent(c Claim) bool {
	// A search backwards from the claim ends after a few steps, however long the history is.
	called := sort.Search(len(e.Ops), func(i int) bool { return e.Ops[i].Call > c.To })
	for _, op := range slices.Backward(e.Ops[:called]) {
		if op.Client != c.Client && (c.From <= op.Return || op.Outcome == history.Info) {
			return true
		}
	}
	return false
}
