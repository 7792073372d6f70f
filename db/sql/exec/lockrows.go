package exec

import (
	"cmp"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

var lockStrengths = [...]kv.LockStrength{
	plan.WaitForWriters: kv.LockProbe,
	plan.ForKeyShare:    kv.LockKeyShare,
	plan.ForShare:       kv.LockShared,
	plan.ForNoKeyUpdate: kv.LockExclusive,
	plan.ForUpdate:      kv.LockForUpdate,
}

// maxLocksPerBatch and bytesPerLock keep a batch of locks within the size of a command.
const maxLocksPerBatch, bytesPerLock = 1000, 1024

// lockRows implements plan.LockRows. It locks many rows with one batch as long as it need not wait;
// see fetch.BlockedAt.
type lockRows struct {
	c       *Context
	n       *plan.LockRows
	in      Operator
	targets []lockTarget
	probed  bool // the input has the newest rows, not those of the snapshot

	batch     *types.Batch // of the input
	next      int          // its first row that is not locked
	window    int          // how many rows to try at once
	maxWindow int
}

type lockTarget struct {
	*plan.LockTarget
	primary  *row.Index
	key      []int // positions in the input
	tableOID int   // position in the input, or -1
}

// rowLock is the request for one target of an input row, and its response.
type rowLock struct {
	target   *lockTarget
	request  *kv.GetRequest
	response *kv.GetResponse // nil until the request has succeeded
}

func newLockRows(c *Context, n *plan.LockRows) (Operator, error) {
	most := int64(maxLocksPerBatch)
	if room := c.Txn.Room(); room > 0 {
		most = min(most, room/bytesPerLock)
	}
	l := &lockRows{c: c, n: n, maxWindow: max(int(most)/len(n.Targets), 1)}
	l.window = l.maxWindow
	var err error
	for i := range n.Targets {
		t := lockTarget{LockTarget: &n.Targets[i]}
		t.tableOID = slices.IndexFunc(n.B.Cols, func(c plan.Col) bool { return c.ID == t.TableOID })
		if t.primary, err = row.IndexOf(t.Table, t.Table.Primary()); err != nil {
			return nil, err
		}
		if t.key, err = positions(n.B.Cols, t.Key); err != nil {
			return nil, err
		}
		l.targets = append(l.targets, t)
	}
	if n.Conflict && !c.noWait && c.isolation().Weak() {
		// As in PostgreSQL, ON CONFLICT waits for uncommitted duplicates before it writes anything.
		defer func(outer bool) { c.probeArbiters = outer }(c.probeArbiters)
		c.probeArbiters, l.probed = true, looksUpUniqueKey(n.Input)
	}
	l.in, err = c.Build(n.Input)
	return l, err
}

// looksUpUniqueKey reports whether the rows of n come from a lookup join on a unique index,
// through any projections and filters.
func looksUpUniqueKey(n plan.Node) bool {
	switch n := n.(type) {
	case *plan.Project:
		return looksUpUniqueKey(n.Input)
	case *plan.Filter:
		return looksUpUniqueKey(n.Input)
	case *plan.LookupJoin:
		return n.Index.Unique
	}
	return false
}

func (l *lockRows) Next() (*types.Batch, error) {
	for {
		if l.batch == nil || l.next == l.batch.N {
			var err error
			if l.batch, err = l.in.Next(); err != nil || l.batch == nil {
				return nil, err
			}
			l.next = 0
		}
		n := min(l.window, l.batch.N-l.next)
		if l.c.Demand > 0 {
			n = int(min(int64(n), l.c.Demand))
		}
		rows, err := l.tryRows(n)
		if err != nil {
			return nil, err
		}
		l.window = min(2*len(rows), l.maxWindow)
		out := newBatch(l.n.B.Cols, len(rows))
		for _, locks := range rows {
			if err := l.finishRow(locks, out); err != nil {
				return nil, err
			}
			l.next++
		}
		if out.N > 0 {
			return out, nil
		}
	}
}

// tryRows locks as many of the next n rows as it can without waiting, and returns their locks. If
// that leaves only one row, its requests are not sent.
func (l *lockRows) tryRows(n int) (rows [][]rowLock, err error) {
	var requests []kv.Request
	var rowOf []int
	for i := range n {
		locks, err := l.locksOf(l.next + i)
		if err != nil {
			return nil, err
		}
		rows = append(rows, locks)
		for _, lock := range locks {
			requests, rowOf = append(requests, lock.request), append(rowOf, i)
		}
	}
	for len(rows) > 1 && len(requests) > 0 {
		br, err := l.c.Txn.Batch(l.c.Task, kv.Header{WaitPolicy: kv.WaitError}, requests...)
		if blocked := fetch.BlockedAt(err); blocked != nil {
			n = rowOf[fetch.IndexOfKey(requests, blocked.Key)]
			rows, requests = rows[:max(n, 1)], requests[:slices.Index(rowOf, n)]
			continue
		}
		if err != nil {
			return nil, err
		}
		responses := br.Responses
		for _, locks := range rows {
			for i := range locks {
				locks[i].response, responses = responses[0].(*kv.GetResponse), responses[1:]
			}
		}
		return rows, nil
	}
	return rows, nil
}

// locksOf returns the requests for a row of the input.
func (l *lockRows) locksOf(at int) (locks []rowLock, err error) {
	var changesKey types.Datum
	if l.n.ChangesKey != nil {
		defer l.c.bind(l.n.B.Cols, l.batch, at)()
		if changesKey, err = scalar.Eval(l.c.Eval, l.n.ChangesKey, nil); err != nil {
			return nil, err
		}
	}
	for i := range l.targets {
		t := &l.targets[i]
		values := load(l.batch, at, t.key, make([]types.Datum, len(t.key)))
		if values[0] == nil || t.tableOID >= 0 && l.batch.Cols[t.tableOID].Get(at).(types.OID).ID != uint32(t.Table.ID) {
			continue
		}
		strength := lockStrengths[t.Strength]
		get := &kv.GetRequest{Locking: kv.Locking{Lock: strength, Durability: kv.Replicated}, Row: l.c.rowRef(strength)}
		if changesKey == types.Bool(true) {
			get.Lock = kv.LockForUpdate
		}
		if get.Key, err = t.primary.AppendPrefix(nil, values); err != nil {
			return nil, err
		}
		locks = append(locks, rowLock{target: t, request: get})
	}
	return locks, nil
}

// finishRow completes the locks of the next row, and adds it to out if it still qualifies.
func (l *lockRows) finishRow(locks []rowLock, out *types.Batch) error {
	var changed []rowLock
	for _, lock := range locks {
		isNewer, err := l.acquire(&lock)
		if err != nil || lock.response == nil || !lock.response.Exists {
			return err
		}
		if skip, err := l.writtenByStatement(&lock); skip || err != nil {
			return err
		}
		if isNewer {
			changed = append(changed, lock)
		}
	}
	if changed != nil {
		return l.recheck(changed, out)
	}
	for i, v := range l.batch.Cols {
		out.Cols[i].AppendFrom(v, l.next)
	}
	out.N++
	return nil
}

// writtenByStatement reports whether a WITH query of the statement has changed the row. PostgreSQL
// changes a row only once, and the second change would start from stale values.
func (l *lockRows) writtenByStatement(lock *rowLock) (bool, error) {
	if l.c.writtenInWith == nil || l.n.Conflict {
		return false, nil
	}
	t := lock.target
	var key []byte
	for i, part := range t.Table.Primary().Columns {
		var err error
		if key, err = row.EncodeKey(key, t.Table.Column(part.Column).Type, l.batch.Cols[t.key[i]].Get(l.next), false); err != nil {
			return false, err
		}
	}
	id := rowKey{t.Table.ID, string(key)}
	return l.c.writtenInWith[id] && !l.c.modified[id], nil // checkUnmodified reports the latter
}

// acquire locks a row, following changes of its primary key, and reports whether the statement must
// use its newest version. It leaves no response if the row is skipped.
func (l *lockRows) acquire(lock *rowLock) (isNewer bool, err error) {
	keyShare := lock.request.Lock == kv.LockKeyShare
	if keyShare {
		l.c.probe(rules.KeyShareLocked)
	}
	for moved := false; ; moved = true {
		if lock.response == nil {
			if err := l.send(lock); err != nil || lock.response == nil {
				return false, err
			}
		}
		switch change := lock.response.Change; {
		case change == nil, keyShare && change.Kind == kv.RowUpdated:
			return moved, nil
		case l.probed && lock.request.Row.IfUnchanged:
			// The conflicting row is too new. PostgreSQL locks it before it says so.
			lock.request = &kv.GetRequest{Key: lock.request.Key, Locking: lock.request.Locking}
			return false, cmp.Or(l.send(lock), l.c.concurrentChange("update"))
		case l.n.Conflict && lock.target.Strength == plan.WaitForWriters && !lock.request.Refuses(change):
			// DO NOTHING is done if the new version conflicts too. A new search could wait for a key
			// that was free when this row was found, which PostgreSQL does not look at again.
			return true, nil
		case l.n.Conflict:
			return false, plan.ErrConflictChanged
		case lock.request.Row.IfUnchanged && change.Kind == kv.RowDeleted && l.c.writing:
			return false, l.c.concurrentChange("delete")
		case lock.request.Row.IfUnchanged:
			return false, l.c.concurrentChange("update")
		case change.Kind != kv.RowMoved:
			return true, nil
		case change.To.Equal(fetch.OtherPartition()):
			return false, sqlstate.New(sqlstate.SerializationFailure, "tuple to be locked was already moved to another partition due to concurrent update")
		default:
			l.c.probe(rules.RowFollowed)
			lock.request, lock.response = &kv.GetRequest{Key: change.To, Locking: lock.request.Locking, Row: &change.Ref}, nil
		}
	}
}

// send sends one request under its target's wait policy.
func (l *lockRows) send(lock *rowLock) error {
	c, t := l.c, lock.target
	h := kv.Header{LockTimeout: c.LockTimeout}
	if t.NoWait || t.SkipLocked || c.noWait {
		h.WaitPolicy = kv.WaitError
	} else if err := c.flushWrites(); err != nil { // the earlier rows are written before this one waits
		return err
	}
	br, err := c.Txn.Batch(c.Task, h, lock.request)
	switch blocked := fetch.BlockedAt(err) != nil; {
	case err == nil:
		lock.response = br.Responses[0].(*kv.GetResponse)
	case blocked && t.SkipLocked:
		c.probe(rules.LockedRowSkipped)
		return nil
	case blocked && t.NoWait:
		return sqlstate.New(sqlstate.LockNotAvailable, "could not obtain lock on row in relation %q", t.Table.Name)
	}
	return err
}

// recheck evaluates the next row again with the newest versions, and adds it to out if it qualifies.
// Other tables, and subqueries, keep the statement's snapshot. If a row of ON CONFLICT does not
// qualify, it returns plan.ErrConflictChanged.
func (l *lockRows) recheck(changed []rowLock, out *types.Batch) error {
	c := l.c
	c.probe(rules.RowRechecked)
	defer c.bind(l.n.B.Cols, l.batch, l.next)()
	values := c.Eval.Outer
	for _, lock := range changed {
		if err := lock.decode(values); err != nil {
			return err
		}
	}
	for _, step := range l.n.Recheck {
		switch v, err := scalar.Eval(c.Eval, step.X, nil); {
		case err != nil:
			return err
		case step.Col != 0:
			values[step.Col] = v
		case v == types.Bool(true):
		case l.n.Conflict:
			return plan.ErrConflictChanged
		case len(step.Padded) == 0:
			return nil
		default:
			for _, col := range step.Padded {
				values[col] = nil
			}
		}
	}
	for i, col := range l.n.B.Cols {
		out.Cols[i].Append(values[col.ID])
	}
	out.N++
	return nil
}

// decode stores the columns of the locked version in values.
func (lock *rowLock) decode(values map[scalar.Col]types.Datum) error {
	t := lock.target
	dec, err := t.primary.DecoderOf(columnIDs(t.Fetch))
	if err != nil {
		return err
	}
	vecs := make([]*types.Vec, len(t.Fetch))
	for i, f := range t.Fetch {
		vecs[i] = types.NewVec(t.Table.Column(f.Column).Type, 1)
	}
	if err := dec.Row(lock.request.Key, lock.response.Value, vecs); err != nil {
		return err
	}
	for i, f := range t.Fetch {
		values[f.Col] = vecs[i].Get(0)
	}
	return nil
}

func (l *lockRows) Close() { l.in.Close() }
