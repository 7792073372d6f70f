package advisory

import (
	"encoding/json"
	"slices"
	"strconv"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Transactions selects open transactions in the cluster.
type Transactions struct {
	// Writing selects those that have written to the table with this ID.
	Writing int64
	// SnapshotIn selects those that hold a snapshot in this database. See Client.HoldsSnapshot.
	SnapshotIn string
}

func (which Transactions) selects(s *Session) bool {
	if l := s.find(Key{Kind: Relation, ID: which.Writing}, RowExclusive); l != nil && l.inUse() {
		return true
	}
	return which.SnapshotIn != "" && s.client.HoldsSnapshot(which.SnapshotIn)
}

// holdUntilEnd grants the session a lock on a VirtualTransaction key.
func (s *Session) holdUntilEnd(key Key) {
	if s.find(key, AccessShare) == nil {
		s.grantLocally(key, AccessShare).untilEnd = true
	}
}

// Await waits until the selected transactions have ended, without blocking later ones. id must be
// unique in the cluster. Only the timeouts of o apply.
func (s *Session) Await(t env.Task, id int64, which Transactions, o Options) error {
	o.Mode, o.Try, o.awaited = AccessExclusive, false, which
	_, err := s.acquire(t, Key{Kind: VirtualTransaction, ID: id}, o)
	s.Flush(t)
	return err
}

// EndTransaction undoes all acquisitions of the transaction.
func (s *Session) EndTransaction() {
	s.RollbackTo(0)
	for _, l := range s.locks {
		l.untilEnd = false
	}
}

// lastIDKey holds the highest transaction ID that has been assigned.
func lastIDKey() keys.Key { return keys.IndexPrefix(0, 10) }

func decodeID(v kv.Value, err error) (int64, error) {
	if err != nil || !v.Exists {
		return 0, err
	}
	return strconv.ParseInt(string(v.Bytes), 10, 64)
}

// AssignID returns a transaction ID that is at least floor and exceeds all earlier ones. The session
// holds a lock on it until EndTransaction or the next AssignID.
//
// The caller must write the key marker(id) in its transaction. AssignID has read that key, which
// orders the commit after the assignment.
func (s *Session) AssignID(t env.Task, floor int64, marker func(id int64) keys.Key) (id int64, err error) {
	if _, err := s.awaitLiveness(t, 0); err != nil {
		return 0, err
	}
	for _, l := range s.locks {
		l.untilEnd = l.untilEnd && l.key.Kind != TransactionID
	}
	var l *lock
	err = s.m.retryAmbiguous(t, func(tx *kv.TxnHandle) error {
		last, err := decodeID(tx.GetLocked(t, lastIDKey(), kv.Locking{Lock: kv.LockExclusive}))
		if err != nil {
			return err
		}
		id = max(floor, last+1)
		l = s.newLock(Key{Kind: TransactionID, ID: id}, Exclusive)
		s.locks = append(s.locks, l) // Flush removes the request of a failed attempt
		r := s.newRequest(l)
		r.Granted = true
		value, err := json.Marshal(&queue{Key: l.key, Requests: []*request{r}})
		if err != nil {
			return err
		}
		_, err = tx.CommitWith(t, kv.Header{}, &kv.GetRequest{Key: marker(id)}, &kv.PutRequest{Key: l.key.encode(), Value: value},
			&kv.PutRequest{Key: lastIDKey(), Value: strconv.AppendInt(nil, id, 10)})
		return err
	})
	if err != nil {
		return 0, err
	}
	l.granted, l.untilEnd = true, true
	return id, nil
}

// LockedIDs returns the transaction IDs that are locked at the timestamp of tx, in ascending order,
// and the highest ID that has been assigned by then. No other ID up to last can commit later.
func (m *Manager) LockedIDs(t env.Task, tx *kv.TxnHandle) (locked []int64, last int64, err error) {
	if last, err = decodeID(tx.Get(t, lastIDKey())); err != nil {
		return nil, 0, err
	}
	all, err := scanQueues(t, tx, TransactionID.prefix())
	for _, q := range all {
		if m.expireOrphans(t, q) {
			if _, err := m.update(t, q.Key, func(*queue) {}); err != nil {
				return nil, 0, err
			}
		}
		if q.advance(tx.ReadTimestamp()); len(q.Requests) > 0 {
			locked = append(locked, q.Key.ID)
		}
	}
	slices.Sort(locked)
	return locked, last, err
}
