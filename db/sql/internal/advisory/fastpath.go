package advisory

import (
	"errors"
	"maps"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/sql/internal/gateways"
	"simulacrum/sim/env"
)

// weakSlack is how far the commit of a transaction with weak table locks may lie beyond the
// expiration of its node's liveness record. Descriptor leases allow the same.
const weakSlack = 5 * time.Second

// fastPath is a node's knowledge of the tables on which it may grant weak locks by itself.
type fastPath struct {
	// contended has the tables that may have strong requests, with the generation that added each.
	contended  map[int64]uint64
	generation uint64
	// loaded is set once contended has been read from the queues, which happened in the liveness
	// epoch loadedIn. A strong request ends the epoch of a node that it cannot reach.
	loaded   bool
	loadedIn int64
	loading  env.Semaphore
	// reloadAt is the size of contended at which it is read again, to forget dropped tables.
	reloadAt int
	// inFlight has, by table, the latest deadline of a commit whose outcome is unknown.
	inFlight map[int64]hlc.Timestamp
}

func (f *fastPath) markContended(table int64) {
	f.generation++
	f.contended[table] = f.generation
}

func (m *Manager) epoch() (epoch int64) {
	if m.cfg.Epochs != nil {
		_, epoch, _ = m.cfg.Epochs.Self()
	}
	return epoch
}

func (m *Manager) isLoaded() bool {
	return m.fast.loaded && m.fast.loadedIn == m.epoch() && len(m.fast.contended) < m.fast.reloadAt
}

// Uncontended reports whether the node knows that a table has no strong lock.
func (m *Manager) Uncontended(table int64) bool {
	return m.isLoaded() && m.fast.contended[table] == 0
}

// Generation returns a number that differs before and after the acquisition of a table lock if
// another session may have held a conflicting lock in between.
func (m *Manager) Generation() uint64 { return m.fast.generation }

// load reads which tables have strong requests.
func (m *Manager) load(t env.Task) error {
	f := &m.fast
	if err := f.loading.Acquire(t, "sql: table locks", -1); err != nil {
		return err
	}
	defer f.loading.Release()
	if m.isLoaded() {
		return nil
	}
	epoch, before := m.epoch(), f.generation
	all, err := m.readQueues(t, Relation.prefix())
	if err != nil {
		return err
	}
	maps.DeleteFunc(f.contended, func(_ int64, added uint64) bool { return added <= before })
	for _, q := range all {
		f.markContended(q.Key.ID)
	}
	f.generation++
	f.loaded, f.loadedIn, f.reloadAt = true, epoch, 2*len(f.contended)+64
	return nil
}

// mayGrantLocally reports whether a weak lock on a table needs no request in the queue. The caller
// must record the lock before it waits for anything.
func (m *Manager) mayGrantLocally(t env.Task, key Key) (bool, error) {
	for !m.Uncontended(key.ID) {
		if !m.isLoaded() {
			if err := m.load(t); err != nil {
				return false, err
			}
			continue
		}
		added := m.fast.contended[key.ID]
		q, err := m.read(t, key)
		if err != nil || slices.ContainsFunc(q.Requests, func(r *request) bool { return r.Mode.strong() }) {
			return false, err
		}
		if m.fast.contended[key.ID] == added { // otherwise a request has arrived after the read
			m.fast.generation++
			delete(m.fast.contended, key.ID)
		}
	}
	return true, nil
}

// transfer asks a node to store its sessions' locks on Key, which has a strong request.
type transfer struct {
	Key Key
	// For a VirtualTransaction key, the node first gives the lock to the sessions that Of selects.
	Of     Transactions
	Except owner
}

// transferMethod returns the timestamp from which earlier holders on the node cannot commit.
const transferMethod gateways.Method[transfer, hlc.Timestamp] = "transfer locks"

// transferAll returns once every conflicting lock in the cluster is in the queue or has expired.
func (m *Manager) transferAll(t env.Task, request transfer) error {
	members, err := m.cfg.Peers.Members(t)
	if err != nil {
		return err
	}
	var settled hlc.Timestamp
	err = m.cfg.Peers.Each(t, members, func(t env.Task, i int) {
		at := m.transferFrom(t, members[i], request)
		settled = settled.Forward(at)
	})
	if err != nil || settled.IsEmpty() {
		return err
	}
	return m.cfg.Clock.WaitUntil(t, settled)
}

// transferFrom calls a node until it answers, its epoch ends, or t is canceled.
func (m *Manager) transferFrom(t env.Task, n gateways.Member, request transfer) hlc.Timestamp {
	for {
		if m.cfg.Epochs != nil && n.Node != m.cfg.Peers.Self && n.Expiration.Less(m.cfg.Clock.Present()) {
			if expiration, ended := m.cfg.Epochs.End(t, n.Node, n.Epoch); ended {
				m.cfg.Env.Probe(ProbeBypassed)
				return expiration.Add(weakSlack)
			}
		}
		settled, err := transferMethod.Call(t, m.cfg.Peers, n.Node, request)
		if err == nil || t.Sleep(maxPoll) != nil {
			return settled
		}
	}
}

// heldLock is a lock with its session.
type heldLock struct {
	*lock
	session *Session
}

var errNoHeartbeat = errors.New("the node has had no heartbeat since it started")

// serveTransfer handles transferMethod. It fails until the node knows how long its earlier incarnations were live.
func (m *Manager) serveTransfer(t env.Task, request transfer) (hlc.Timestamp, error) {
	if request.Key.Kind == Relation {
		m.fast.markContended(request.Key.ID)
	}
	var moving []heldLock
	for _, s := range m.open {
		if request.Key.Kind == VirtualTransaction && s.owner != request.Except && request.Of.selects(s) {
			s.holdUntilEnd(request.Key)
		}
		for _, l := range s.locks {
			if l.key == request.Key && l.place != stored {
				l.place, moving = storing, append(moving, heldLock{l, s})
				s.watch()
			}
		}
	}
	if len(moving) > 0 {
		m.cfg.Env.Probe(ProbeTransferred)
		// A task of its own, because it must finish even if the call times out.
		var done env.Promise[struct{}]
		m.cfg.Env.Go("sql: store table locks", func(t env.Task) { done.Resolve(struct{}{}, m.store(t, request.Key, moving)) })
		if _, err := done.Wait(t, "sql: store table locks", -1); err != nil {
			return hlc.Timestamp{}, err
		}
	}
	settled := m.fast.inFlight[request.Key.ID]
	if d := m.cfg.Peers.Directory; d != nil {
		switch expiration, known := d.InheritedExpiration(); {
		case !known:
			return hlc.Timestamp{}, errNoHeartbeat
		case !expiration.IsEmpty(): // an earlier incarnation may have left a commit in flight
			settled = settled.Forward(expiration.Add(weakSlack))
		}
	}
	return settled, nil
}

// store adds granted locks to their queue. A release can overtake the write and find nothing to
// remove, so store repeats until no lock was released meanwhile.
func (m *Manager) store(t env.Task, key Key, locks []heldLock) error {
	for {
		var written []heldLock
		_, err := m.update(t, key, func(q *queue) {
			written = nil
			for _, l := range locks {
				r := q.find(l.session.owner, l.sequence)
				if !l.released {
					written = append(written, l)
				}
				if r == nil && !l.released {
					r = l.session.newRequest(l.lock)
					r.Granted, q.Requests = true, slices.Insert(q.Requests, 0, r)
				} else if r != nil && l.released && r.Expires.IsEmpty() {
					q.remove(r)
				}
			}
		})
		if err == nil && !slices.ContainsFunc(written, func(l heldLock) bool { return l.released }) {
			for _, l := range written {
				l.place = stored
			}
			return nil
		}
		if err := t.Sleep(minPoll); err != nil {
			return err
		}
	}
}

// noteInFlight records that a commit under a weak lock on a table may take effect until a deadline.
func (m *Manager) noteInFlight(table int64, deadline hlc.Timestamp) {
	past := m.cfg.Clock.Present().Add(-m.cfg.Clock.MaxOffset())
	maps.DeleteFunc(m.fast.inFlight, func(_ int64, at hlc.Timestamp) bool { return at.Less(past) })
	m.fast.inFlight[table] = m.fast.inFlight[table].Forward(deadline)
}

// Local returns the locks of this node's sessions that are not in any queue.
func (m *Manager) Local() (out []Status) {
	for _, s := range m.open {
		for _, l := range s.locks {
			if l.place == local && l.inUse() {
				out = append(out, Status{Key: l.key, Mode: l.mode, PID: s.pid, Granted: true, FastPath: true})
			}
		}
	}
	return out
}
