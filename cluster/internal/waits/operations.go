package waits

import (
	"cmp"
	"fmt"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// operation is a SQL statement or a key-value request, with what the model must know about it.
type operation struct {
	sql     string
	request kv.Request
	name    string // if it is neither
	claims  []claim
	// awaits are further claims whose holders it may wait for, but which block no other call.
	awaits []claim
	// keepsNoLock is set if its claims end when it returns.
	keepsNoLock bool
	// changesSchema is set if it writes to the catalog.
	changesSchema bool
	// renewsSnapshot is set if its transaction may afterwards read the newest catalog, in order to see
	// what the previous holder of the lock has committed.
	renewsSnapshot bool
	// mayGiveUp is set if it may fail instead of waiting, to avoid a deadlock.
	mayGiveUp bool
	// extraTime is the time that it may take beyond bounds.prompt while nothing blocks it.
	extraTime time.Duration
	// timed is set if the session's time-outs apply.
	timed bool
	// noWait is set if it does not wait for the lock of its first claim.
	noWait bool
	// needsBlock is set if it is allowed only in a transaction block.
	needsBlock bool
	// blocksWhileWaiting is set if it can keep others from one lock while they still need another.
	blocksWhileWaiting bool
	// queue names the exclusive lock that it gets in the order of arrival, if any.
	queue string
}

func (o operation) String() string {
	if o.request != nil {
		return fmt.Sprintf("%s %s", o.request.Method(), o.request.Span())
	}
	return cmp.Or(o.sql, o.name)
}

// catalog is the resource that each SQL transaction shares, and that some schema changes need for themselves.
const catalog = "the catalog"

// generator draws an operation of a session on the object number n of its kind.
type generator func(x *Test, s *session, n int) operation

func statement(sql string, claims ...claim) operation {
	return operation{sql: sql, claims: append(claims, claim{resource: catalog}), timed: true}
}

// rowOperation draws a statement on the rows of t0.
func (x *Test) rowOperation(s *session, n int) operation {
	reads, locks, writes := claim{"t0", accessShare}, claim{"t0", rowShare}, claim{"t0", rowExclusive}
	row, read := fmt.Sprint("row ", n), fmt.Sprintf("SELECT v FROM t0 WHERE k = %d", n)
	keyShare, update := accessShare, exclusive
	if s.level == serializable { // it may have only two strengths of row locks
		keyShare, update = share, accessExclusive
	}
	var op operation
	switch x.rng.IntN(14) {
	case 0:
		if s.level != serializable {
			return statement(read, reads) // a weak reader passes all writers
		}
		return statement(read, reads, claim{row, share})
	case 1:
		return statement(read+" FOR SHARE", locks, claim{row, share})
	case 2:
		op = statement(read+" FOR UPDATE "+oneOf(x, "NOWAIT", "SKIP LOCKED"), claim{row, accessExclusive}, locks)
		op.noWait = true
		if x.WeakLevels && s.level == serializable {
			// The row is read before it is locked, and that read waits for writers. docs/sql.md lists this difference.
			op.claims = append(op.claims, claim{row, share})
		}
		return op
	case 3:
		return statement(fmt.Sprintf("INSERT INTO t0 VALUES (%d, 0) ON CONFLICT (k) DO UPDATE SET v = t0.v + 1", n), writes, claim{row, accessExclusive})
	case 4:
		op = statement("UPDATE t0 SET v = v + 1 WHERE k < 2", writes, claim{"row 0", update}, claim{"row 1", update})
		op.blocksWhileWaiting = true
		return op
	case 5, 6:
		return x.insert("t0")
	case 7:
		return statement(read+" FOR KEY SHARE", locks, claim{row, keyShare})
	case 8, 9:
		op = statement(read+" FOR UPDATE", locks, claim{row, accessExclusive})
	default:
		op = statement(fmt.Sprintf("UPDATE t0 SET v = v + 1 WHERE k = %d", n), writes, claim{row, update})
	}
	if s.level == readCommitted { // the other levels restart after a wait, and queue again
		op.queue = row
	}
	return op
}

// insert returns a statement that adds two new rows to a table.
func (x *Test) insert(table string) operation {
	x.inserted += 2
	return statement(fmt.Sprintf("INSERT INTO %s (k, v) VALUES (%d, 0), (%d, 0)", table, x.inserted, x.inserted+1), claim{table, rowExclusive})
}

// tableOperation draws a LOCK TABLE. It prefers the strong modes, which cause more waits.
func (x *Test) tableOperation(_ *session, n int) operation {
	return lockTable(n, max(x.drawMode(), x.drawMode()))
}

func (x *Test) drawMode() mode { return mode(x.rng.IntN(len(modes))) }

func lockTable(n int, m mode) operation {
	table := tableName(n)
	op := statement(fmt.Sprintf("LOCK %s IN %s MODE", table, modes[m].name), claim{table, m})
	op.needsBlock, op.blocksWhileWaiting, op.renewsSnapshot = true, true, true
	if m == accessExclusive {
		op.queue = table
	}
	return op
}

// advisoryOperation draws a request for an advisory lock of the transaction or the session.
func (x *Test) advisoryOperation(_ *session, n int) operation {
	return lockAdvisory(oneOf(x, "pg_advisory_xact_lock", "pg_advisory_lock"), n, x.chance(25))
}

func lockAdvisory(function string, n int, isShared bool) operation {
	resource := fmt.Sprint("advisory lock ", n)
	m, queue := exclusive, resource
	if isShared {
		function, m, queue = function+"_shared", share, ""
	}
	op := statement(fmt.Sprintf("SELECT %s(%d)", function, n), claim{resource, m})
	op.queue, op.renewsSnapshot = queue, true
	return op
}

// crowdSize is well above the lowest value of the knob rpc.max_calls.
const crowdSize = 36

// numKeys is the number of keys: two that all sessions use, and one for each member of a crowd.
const numKeys = 2 + crowdSize

func key(n int) keys.Key { return fmt.Appendf(keys.ClientStart.Clone(), "w%02d", n) }

// keyClaim returns a claim on the nth key.
func keyClaim(n int, isExclusive bool) claim {
	if isExclusive {
		return claim{fmt.Sprint("key ", n), exclusive}
	}
	return claim{fmt.Sprint("key ", n), share}
}

func put(n int) operation {
	return operation{request: &kv.PutRequest{Key: key(n), Value: []byte("v")}, claims: []claim{keyClaim(n, true)}, timed: true}
}

// scan reads all keys, each of which may have the lock of a finished transaction.
func scan() operation {
	op := operation{request: &kv.ScanRequest{Key: key(0), EndKey: key(numKeys)}, extraTime: leftoverDelay + numKeys*resolveTime, timed: true}
	for n := range numKeys {
		op.claims = append(op.claims, keyClaim(n, false))
	}
	return op
}

func (x *Test) keyOperation(_ *session, n int) operation {
	var lock kv.Locking
	switch x.rng.IntN(8) {
	case 0:
		return scan()
	case 1: // a read without a lock
	case 2, 3:
		lock = kv.Locking{Lock: oneOf(x, kv.LockShared, kv.LockExclusive), Durability: oneOf(x, kv.Unreplicated, kv.Replicated)}
	default:
		return put(n)
	}
	return operation{request: &kv.GetRequest{Key: key(n), Locking: lock}, claims: []claim{keyClaim(n, lock.Lock == kv.LockExclusive)}, timed: true}
}
