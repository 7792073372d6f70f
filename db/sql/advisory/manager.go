package advisory

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Probes of the package.
const (
	// ProbeGranted marks that a session has been granted a lock, before the response to its client.
	ProbeGranted env.Probe = "sql: advisory lock granted"
	// ProbeOrphan marks that a node has found a request whose gateway has lost its liveness epoch.
	ProbeOrphan env.Probe = "sql: advisory lock of a dead gateway"
)

// Probes lists the probes of the package.
func Probes() []env.Probe { return []env.Probe{ProbeGranted, ProbeOrphan} }

// Config is what a Manager needs.
type Config struct {
	Env   env.Process
	DB    *kv.DB
	Clock *hlc.Clock
	Name  string // of this incarnation of the node
	// Epochs may be nil if the node is alone and never restarts. Locks then end only by release.
	Epochs lease.Epochs
}

// Manager reads and writes the lock queues for the sessions of one node. It has no task or timer
// while they use no locks.
type Manager struct {
	cfg      Config
	waiters  []waiter
	sessions uint64 // number of sessions so far
}

// waiter is a local task that is woken when this node changes a queue, which saves it a polling interval.
type waiter struct {
	key  Key
	task env.Task
}

// NewManager returns the manager of a node.
func NewManager(cfg Config) *Manager { return &Manager{cfg: cfg} }

// prefix returns the start of all lock keys. They follow descriptor leases and claims in system table 0.
func prefix() keys.Key { return keys.IndexPrefix(0, 3) }

func (k Key) encode() keys.Key {
	out := prefix()
	for _, d := range []types.Datum{types.String(k.Database), types.Bool(k.Pair), types.Int(k.ID)} {
		out, _ = row.EncodeKey(out, nil, d, false) // cannot fail for these types
	}
	return out
}

func decodeQueue(key keys.Key, value []byte) (*queue, error) {
	q := &queue{}
	if err := json.Unmarshal(value, q); err != nil {
		return nil, fmt.Errorf("cannot decode the advisory lock at %s: %w", key, err)
	}
	return q, nil
}

// read returns the current queue of a lock.
func (m *Manager) read(t env.Task, key Key) (*queue, error) {
	v, err := m.cfg.DB.Get(t, key.encode())
	if err != nil || !v.Exists {
		return &queue{Key: key}, err
	}
	return decodeQueue(key.encode(), v.Bytes)
}

// readAll returns a snapshot of all queues.
func (m *Manager) readAll(t env.Task) (all []*queue, err error) {
	var rows []kv.KeyValue
	err = m.cfg.DB.Txn(t, func(tx *kv.TxnHandle) (err error) {
		rows, err = tx.Scan(t, prefix(), prefix().PrefixEnd(), 0)
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, r := range rows {
		q, err := decodeQueue(r.Key, r.Value)
		if err != nil {
			return nil, err
		}
		all = append(all, q)
	}
	return all, nil
}

// update applies change to the queue of a lock and returns the result. change must be idempotent,
// because it is repeated if the outcome is unknown.
//
// A conditional put would save a round trip, but one that was delayed in the network could recreate
// a request after its release. A transaction cannot, because the release has read the key.
func (m *Manager) update(t env.Task, key Key, change func(*queue)) (q *queue, err error) {
	at, changed := key.encode(), false
	attempt := func(tx *kv.TxnHandle) error {
		old, err := tx.Get(t, at)
		if q = (&queue{Key: key}); err == nil && old.Exists {
			q, err = decodeQueue(at, old.Bytes)
		}
		if err != nil {
			return err
		}
		m.expireOrphans(t, q)
		q.advance(tx.ReadTimestamp())
		change(q)
		q.advance(tx.ReadTimestamp())
		value, err := json.Marshal(q)
		switch {
		case err != nil:
		case len(q.Requests) == 0 && old.Exists:
			changed = true
			_, err = tx.CommitWith(t, kv.Header{}, &kv.DeleteRequest{Key: at})
		case len(q.Requests) > 0 && !bytes.Equal(value, old.Bytes):
			changed = true
			_, err = tx.CommitWith(t, kv.Header{}, &kv.PutRequest{Key: at, Value: value})
		}
		return err
	}
	for {
		if err = m.cfg.DB.Txn(t, attempt); err == nil {
			break
		}
		var e *kv.Error
		if !errors.As(err, &e) || !e.Ambiguous() || t.Sleep(minPoll) != nil {
			return nil, err
		}
	}
	// Waiters call update while a request is about to expire. If that woke the others, they would
	// wake each other without a pause.
	for _, w := range m.waiters {
		if changed && w.key == key && w.task != t {
			w.task.Wake()
		}
	}
	return q, nil
}

// expireOrphans sets Expires in the requests whose epochs have ended. It reports whether the queue
// has any request that expires.
func (m *Manager) expireOrphans(t env.Task, q *queue) bool {
	for _, r := range q.Requests {
		if m.cfg.Epochs == nil || !r.Expires.IsEmpty() {
			continue
		}
		if expiration, ended := m.cfg.Epochs.End(t, r.Node, r.Epoch); ended {
			m.cfg.Env.Probe(ProbeOrphan)
			r.Expires = expiration
		}
	}
	return slices.ContainsFunc(q.Requests, func(r *request) bool { return !r.Expires.IsEmpty() })
}

// livenessWait limits how long a session waits for a heartbeat of its node.
const livenessWait = 10 * time.Second

// Status describes a granted or waiting request.
type Status struct {
	Key     Key
	Mode    Mode
	PID     uint32
	Granted bool
	// BlockedBy lists the process IDs of the sessions that a waiting request waits for.
	BlockedBy []uint32
}

// List returns the requests of all sessions in the cluster.
func (m *Manager) List(t env.Task) (out []Status, err error) {
	all, err := m.readAll(t)
	for _, q := range all {
		if m.expireOrphans(t, q) {
			if q, err = m.update(t, q.Key, func(*queue) {}); err != nil {
				return nil, err
			}
		}
		for _, r := range q.Requests {
			s := Status{Key: q.Key, Mode: r.Mode, PID: r.PID, Granted: r.Granted}
			if !r.Granted {
				for _, b := range q.blockers(r, false) {
					s.BlockedBy = append(s.BlockedBy, b.PID)
				}
			}
			out = append(out, s)
		}
	}
	return out, err
}
