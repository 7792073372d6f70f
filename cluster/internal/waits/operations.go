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

// schema has two tables of two rows, which is the least that can deadlock.
const schema = `CREATE TABLE t0 (k INT PRIMARY KEY, v INT); CREATE TABLE t1 (k INT PRIMARY KEY, v INT);
INSERT INTO t0 VALUES (0, 0), (1, 0); INSERT INTO t1 VALUES (0, 0), (1, 0)`

// catalog is the resource that each SQL transaction shares, and that a schema change needs for itself.
const catalog = "the catalog"

// generator draws an operation of a session on the object number n of its kind.
type generator func(x *Test, s *session, n int) operation

func statement(sql string, claims ...claim) operation {
	return operation{sql: sql, claims: append(claims, claim{resource: catalog}), timed: true}
}

func (x *Test) rowOperation(s *session, n int) operation {
	table, row := claim{resource: "t0"}, claim{fmt.Sprint("row ", n), true}
	read := fmt.Sprintf("SELECT v FROM t0 WHERE k = %d", n)
	var op operation
	switch x.rng.IntN(13) {
	case 0:
		if s.level != serializable {
			return statement(read, table) // a weak reader passes all writers
		}
		return statement(read, table, claim{resource: row.resource})
	case 1:
		return statement(read+" FOR SHARE", table, claim{resource: row.resource})
	case 2:
		op = statement(read+" FOR UPDATE "+oneOf(x, "NOWAIT", "SKIP LOCKED"), row, table)
		op.noWait = true
		if x.WeakLevels && s.level == serializable {
			// The row is read before it is locked, and that read waits for writers. docs/sql.md lists this difference.
			op.claims = append(op.claims, claim{resource: row.resource})
		}
		return op
	case 3:
		return statement(fmt.Sprintf("INSERT INTO t0 VALUES (%d, 0) ON CONFLICT (k) DO UPDATE SET v = t0.v + 1", n), table, row)
	case 4:
		op = statement("UPDATE t0 SET v = v + 1 WHERE k < 2", table, claim{"row 0", true}, claim{"row 1", true})
		op.blocksWhileWaiting = true
		return op
	case 5, 6:
		x.inserted += 2
		return statement(fmt.Sprintf("INSERT INTO t0 VALUES (%d, 0), (%d, 0)", x.inserted, x.inserted+1), table)
	case 7, 8:
		op = statement(read+" FOR UPDATE", table, row)
	default:
		op = statement(fmt.Sprintf("UPDATE t0 SET v = v + 1 WHERE k = %d", n), table, row)
	}
	if s.level == readCommitted { // the other levels restart after a wait, and queue again
		op.queue = row.resource
	}
	return op
}

func (x *Test) tableOperation(_ *session, n int) operation {
	table := fmt.Sprint("t", n)
	mode, isStrong := oneOf(x, "ACCESS SHARE", "ROW EXCLUSIVE"), x.chance(70)
	if isStrong {
		mode = oneOf(x, "SHARE", "EXCLUSIVE", "ACCESS EXCLUSIVE")
	}
	op := statement(fmt.Sprintf("LOCK %s IN %s MODE", table, mode), claim{table, isStrong})
	op.needsBlock, op.blocksWhileWaiting = true, true
	if mode == "ACCESS EXCLUSIVE" {
		op.queue = table
	}
	return op
}

func (x *Test) advisoryOperation(_ *session, n int) operation {
	resource := fmt.Sprint("advisory lock ", n)
	function := oneOf(x, "pg_advisory_xact_lock", "pg_advisory_lock")
	if x.chance(25) {
		return statement(fmt.Sprintf("SELECT %s_shared(%d)", function, n), claim{resource: resource})
	}
	op := statement(fmt.Sprintf("SELECT %s(%d)", function, n), claim{resource, true})
	op.queue = resource
	return op
}

// schemaChange draws a statement that runs outside of a transaction block.
func (x *Test) schemaChange() operation {
	sql := oneOf(x, "ALTER TABLE t0 ALTER v SET DEFAULT 1", "ALTER TABLE t1 ADD IF NOT EXISTS w INT DEFAULT 1",
		"ALTER TABLE t1 DROP IF EXISTS w", "CREATE INDEX IF NOT EXISTS by_v ON t1 (v)", "DROP INDEX IF EXISTS by_v")
	step := leasePoll + 2*x.commitWait // it may commit a backfill and a descriptor
	if !x.WeakLevels {
		step += announceAgain
	}
	return operation{sql: sql, claims: []claim{{catalog, true}}, extraTime: schemaChangeSteps * step, blocksWhileWaiting: true}
}

// crowdSize is well above the lowest value of the knob rpc.max_calls.
const crowdSize = 36

// numKeys is the number of keys: two that all sessions use, and one for each member of a crowd.
const numKeys = 2 + crowdSize

func key(n int) keys.Key { return fmt.Appendf(keys.ClientStart.Clone(), "w%02d", n) }

func keyClaim(n int, exclusive bool) claim { return claim{fmt.Sprint("key ", n), exclusive} }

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
