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
	"simulacrum/db/sql/internal/gateways"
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
	// ProbeTransferred marks that a node is about to store weak table locks for a strong request.
	ProbeTransferred env.Probe = "sql: table locks transferred"
	// ProbeBypassed marks that a strong request has ended the epoch of a node that does not answer.
	ProbeBypassed env.Probe = "sql: table lock bypasses a dead gateway"
)

// Probes lists the probes of the package.
func Probes() []env.Probe {
	return []env.Probe{ProbeGranted, ProbeOrphan, ProbeTransferred, ProbeBypassed}
}

// Config is what a Manager needs.
type Config struct {
	Env   env.Process
	DB    *kv.DB
	Clock *hlc.Clock
	Name  string // of this incarnation of the node
	// Epochs may be nil if the node is alone and never restarts. Locks then end only by release.
	Epochs lease.Epochs
	// Peers may be nil if the node is alone.
	Peers *gateways.Peers
}

// Manager reads and writes the lock queues for the sessions of one node. It has no task or timer
// while they use no locks.
type Manager struct {
	cfg      Config
	waiters  []waiter
	sessions uint64     // number of sessions so far
	open     []*Session // see Session.Open
	fast     fastPath
}

// waiter is a local task that is woken when this node changes a queue, which saves it a polling interval.
type waiter struct {
	key  Key
	task env.Task
}

// NewManager returns the manager of a node.
func NewManager(cfg Config) *Manager {
	if cfg.Peers == nil {
		cfg.Peers = &gateways.Peers{Env: cfg.Env}
	}
	m := &Manager{cfg: cfg, fast: fastPath{contended: map[int64]uint64{}, inFlight: map[int64]hlc.Timestamp{}}}
	m.fast.loading.Free = 1
	transferMethod.Handle(cfg.Peers, m.serveTransfer)
	return m
}

// prefix returns the start of all lock keys. They follow descriptor leases and claims in system table 0.
func prefix() keys.Key { return keys.IndexPrefix(0, 3) }

// prefix returns the start of the keys of a kind other than Advisory.
func (k Kind) prefix() keys.Key { return appendKey(prefix(), types.Int(k)) }

func (k Key) encode() keys.Key {
	if k.Kind != Advisory {
		return appendKey(k.Kind.prefix(), types.Int(k.ID))
	}
	return appendKey(prefix(), types.String(k.Database), types.Bool(k.Pair), types.Int(k.ID))
}

func appendKey(key keys.Key, parts ...types.Datum) keys.Key {
	for _, d := range parts {
		key, _ = row.EncodeKey(key, nil, d, false) // cannot fail for these types
	}
	return key
}

func decodeQueue(key keys.Key, value []byte) (*queue, error) {
	q := &queue{}
	if err := json.Unmarshal(value, q); err != nil {
		return nil, fmt.Errorf("cannot decode the lock at %s: %w", key, err)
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

// readQueues returns a snapshot of the queues whose keys have a prefix.
func (m *Manager) readQueues(t env.Task, prefix keys.Key) (all []*queue, err error) {
	err = m.cfg.DB.TxnWith(t, kv.TxnOptions{Bookkeeping: true}, func(tx *kv.TxnHandle) (err error) {
		all, err = scanQueues(t, tx, prefix)
		return err
	})
	return all, err
}

func scanQueues(t env.Task, tx *kv.TxnHandle, prefix keys.Key) (all []*queue, err error) {
	rows, err := tx.Scan(t, prefix, prefix.PrefixEnd(), 0)
	for _, r := range rows {
		q, err := decodeQueue(r.Key, r.Value)
		if err != nil {
			return nil, err
		}
		all = append(all, q)
	}
	return all, err
}

// update applies change to the queue of a lock and returns the result. change must be idempotent,
// because it is repeated if the outcome is unknown.
//
// A conditional put would save a round trip, but one that was delayed in the network could recreate
// a request after its release. A transaction cannot, because the release has read the key.
//
// Only a retry locks the queue. Without the lock, one of many concurrent updates would starve, move
// to a future timestamp, and make all later ones wait for that time.
func (m *Manager) update(t env.Task, key Key, change func(*queue)) (q *queue, err error) {
	at, changed := key.encode(), false
	var locking kv.Locking
	attempt := func(tx *kv.TxnHandle) error {
		old, err := tx.GetLocked(t, at, locking)
		locking.Lock = kv.LockExclusive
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
	if err := m.retryAmbiguous(t, attempt); err != nil {
		return nil, err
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

// retryAmbiguous runs a transaction until its outcome is known.
func (m *Manager) retryAmbiguous(t env.Task, fn func(*kv.TxnHandle) error) error {
	for {
		var e *kv.Error
		if err := m.cfg.DB.TxnWith(t, kv.TxnOptions{Bookkeeping: true}, fn); !errors.As(err, &e) || !e.Ambiguous() || t.Sleep(minPoll) != nil {
			return err
		}
	}
}

// expireOrphans sets Expires in the requests whose epochs have ended, or lowers it if the node has
// learned a better bound. It reports whether the queue has any request that expires.
func (m *Manager) expireOrphans(t env.Task, q *queue) bool {
	for _, r := range q.Requests {
		if m.cfg.Epochs == nil {
			continue
		}
		expires, ended := m.cfg.Epochs.End(t, r.Node, r.Epoch)
		if r.Mode.weak() {
			expires = expires.Add(weakSlack)
		}
		if ended && (r.Expires.IsEmpty() || expires.Less(r.Expires)) {
			m.cfg.Env.Probe(ProbeOrphan)
			r.Expires = expires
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
	// Since is when a waiting request was made.
	Since hlc.Timestamp
	// FastPath is set for a lock that only its gateway knows.
	FastPath bool
}

// List returns the stored requests of all sessions in the cluster. See also Local.
func (m *Manager) List(t env.Task) (out []Status, err error) {
	all, err := m.readQueues(t, prefix())
	for _, q := range all {
		if m.expireOrphans(t, q) {
			if q, err = m.update(t, q.Key, func(*queue) {}); err != nil {
				return nil, err
			}
		}
		for _, r := range q.Requests {
			if r.Pending {
				continue
			}
			s := Status{Key: q.Key, Mode: r.Mode, PID: r.PID, Granted: r.Granted}
			if !r.Granted {
				s.Since = r.Created
				for _, b := range q.blockers(r, false) {
					s.BlockedBy = append(s.BlockedBy, b.PID)
				}
			}
			out = append(out, s)
		}
	}
	return out, err
}
