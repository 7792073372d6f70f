package lease

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// Config is what a Manager needs.
type Config[S any] struct {
	Env   env.Process
	DB    *kv.DB
	Clock *hlc.Clock
	Name  string // of this incarnation of the node
	// VersionKey is written by each schema change, shortly before its commit.
	VersionKey keys.Key
	// Load reads the descriptors that the transaction sees, and when they were committed.
	Load func(t env.Task, tx *kv.TxnHandle) (descriptors S, version int64, at hlc.Timestamp, err error)
	// Looked is called whenever the node has looked for claims and a newer version, whether it has got a lease or not; nil: never.
	Looked func()
	// Epochs may be nil. Leases then end only when they are released or expire.
	Epochs Epochs
}

// Manager holds the leases of one node. A node without transactions has no lease, no task and no timer.
type Manager[S any] struct {
	cfg  Config[S]
	rand *rand.Rand
	held []*Lease[S] // by version; the last one is for new transactions
	task env.Task    // that takes, renews and gives back; nil: none
	// news says that the catalog or the claims may have changed.
	news bool
	// missed says that a transaction has begun without a lease since the last renewal began. It reads the version itself, at a later
	// timestamp than that renewal, and may wait for an intent until another renewal pushes it.
	missed bool
	used   bool          // a transaction has asked since the last renewal
	next   time.Duration // by the monotonic clock: when to try again without a lease
	rows   int64         // that were ever written
	// stalled is set if the last renewal was blocked by an intent on the version.
	stalled bool
}

// NewManager returns a manager without leases.
func NewManager[S any](cfg Config[S]) *Manager[S] { return &Manager[S]{cfg: cfg} }

// owner is the Manager of a lease. With a *Manager[S] in Lease, every package that can reach a lease
// would compile all methods of Manager again.
type owner[S any] interface {
	config() *Config[S]
	idle(*Lease[S])
}

func (m *Manager[S]) config() *Config[S] { return &m.cfg }

// Lease is a node's right to use the descriptors of one version.
type Lease[S any] struct {
	Descriptors S
	Version     int64
	m           owner[S]
	row         int64         // its number among those of the node
	at          hlc.Timestamp // of the commit that made the version
	expires     hlc.Timestamp
	epoch       int64 // of the node when it took the lease, or 0
	users       int   // transactions that are open
	commits     int   // commits under way that rest on the lease
	over        bool  // it is given back: open transactions must look for themselves
	// kept is the deadline of a commit that may still take effect.
	kept hlc.Timestamp
	// issued is the latest deadline that Commit has returned.
	issued hlc.Timestamp
	// replaced is when the node took a lease on a newer version, by the monotonic clock; 0: it has not.
	replaced time.Duration
}

// grace is how long open transactions keep a lease after the node has taken a newer one. A client that leaves a transaction open holds up
// a change of the schema for so long; after that the transaction must see at its commit that the schema has not changed for it.
const grace = 5 * time.Second

// retryAfter is how long a node without a lease leaves transactions to read the version before it tries again.
const retryAfter = time.Second

// Get has a transaction that reads at a timestamp use the newest descriptors that the node has a lease on. It returns nil if there are
// none: the transaction must read the version itself, and the manager tries to get a lease for later ones. End ends the use.
func (m *Manager[S]) Get(at hlc.Timestamp) *Lease[S] {
	m.used = true
	if n := len(m.held); n > 0 {
		l := m.held[n-1]
		deadline := l.deadline()
		if !l.over && l.at.LessEq(at) && m.cfg.Clock.Present().Less(deadline) && at.Less(deadline) {
			l.users++
			return l
		}
		if !l.over && deadline.IsEmpty() {
			m.end()
			m.News()
		}
	}
	m.missed = true
	if m.task == nil {
		m.task = m.cfg.Env.Go("sql: leases on descriptors", m.run)
	}
	return nil
}

// Valid reports whether Commit would succeed now.
func (l *Lease[S]) Valid() bool { return !l.over && l.m.config().Clock.Present().Less(l.deadline()) }

// Covers reports whether the lease's descriptors are valid for a read that has completed at ts.
func (l *Lease[S]) Covers(ts hlc.Timestamp) bool {
	return !l.over && l.at.LessEq(ts) && ts.Less(l.deadline())
}

// Commit begins a commit that rests on the lease, and returns the timestamp that it must stay below. ok is false if the lease is over: the
// transaction may commit only if it reads that the version is still the newest.
func (l *Lease[S]) Commit() (deadline hlc.Timestamp, ok bool) {
	deadline = l.deadline()
	if l.over || !l.m.config().Clock.Present().Less(deadline) {
		return hlc.Timestamp{}, false
	}
	l.commits++
	l.issued = l.issued.Forward(deadline)
	return deadline, true
}

// Committed ends what Commit began. unknown says that the commit may still take effect.
func (l *Lease[S]) Committed(unknown bool) {
	if l.commits--; unknown {
		l.kept = l.issued
	}
	l.m.idle(l)
}

// End ends the use by a transaction.
func (l *Lease[S]) End() {
	l.users--
	l.m.idle(l)
}

// idle wakes the task if a lease can be given back.
func (m *Manager[S]) idle(l *Lease[S]) {
	if m.task != nil && m.returns(l) {
		m.task.Wake()
	}
}

// News has the node look for a newer version, or a claim, if it holds a lease.
func (m *Manager[S]) News() {
	if m.news = true; m.task != nil {
		m.task.Wake()
	}
}

// returns reports whether a lease is of no use any more. Of older versions it is when no transaction has it; under a claim open ones do
// without it.
func (m *Manager[S]) returns(l *Lease[S]) bool {
	return l.commits == 0 && !m.cfg.Clock.Present().Less(l.kept) && m.useless(l)
}

func (m *Manager[S]) useless(l *Lease[S]) bool {
	return l.over || l != m.held[len(m.held)-1] && l.users == 0
}

// run takes a lease and keeps it for as long as transactions ask for one.
func (m *Manager[S]) run(t env.Task) {
	defer func() { m.task = nil }()
	for m.news = true; ; {
		if wait := m.next - m.cfg.Env.Mono(); wait > 0 && t.Sleep(wait) != nil {
			return
		}
		m.forget()
		if m.news || m.due() <= 0 {
			if !m.news && m.unused() {
				m.end()
			} else if err := m.renew(t); err != nil {
				m.cfg.Env.Log("sql: no lease on descriptors: %v", err)
			}
		}
		err := m.giveBack(t)
		if err != nil {
			m.cfg.Env.Log("sql: a lease on descriptors is not given back yet: %v", err)
		}
		if m.news {
			continue
		}
		if len(m.held) == 0 {
			m.next = m.cfg.Env.Mono() + retryAfter
			if !m.missed {
				return
			}
			m.news = true
			continue
		}
		pause := m.due()
		if err != nil || pause <= 0 || len(m.held) > 1 || m.useless(m.held[0]) {
			pause = retryAfter
		}
		if t.Park("sql: leases on descriptors", pause); t.Err() != nil {
			return
		}
	}
}

// unused reports that no transaction has a lease, or has asked for one lately.
func (m *Manager[S]) unused() bool {
	return !m.used && !slices.ContainsFunc(m.held, func(l *Lease[S]) bool { return l.users > 0 })
}

// end has no transaction begin to rest on a lease any more.
func (m *Manager[S]) end() {
	for _, l := range m.held {
		l.over = true
	}
}

// due is the time until the newest lease is to be renewed: when a third of it is left. It is 0 without a lease.
func (m *Manager[S]) due() time.Duration {
	if len(m.held) == 0 || m.held[len(m.held)-1].over {
		return 0
	}
	left := time.Duration(m.held[len(m.held)-1].expires.Wall - m.cfg.Clock.Present().Wall)
	return left - env.Duration(m.cfg.Env, knobLease)/3
}

// forget drops leases that have expired, and ends those whose grace is over.
func (m *Manager[S]) forget() {
	now := m.cfg.Clock.Now()
	m.held = slices.DeleteFunc(m.held, func(l *Lease[S]) bool {
		gone := !now.Less(l.expires)
		l.over = l.over || gone || l.deadline().IsEmpty()
		if !l.over && l.replaced != 0 && m.cfg.Env.Mono()-l.replaced >= grace {
			l.over = true
			m.cfg.Env.Probe(rules.LeaseGraceEnded)
		}
		return gone
	})
}

var errNotLive = errors.New("the node has no liveness epoch yet")

// renew takes a lease on the newest version, or extends it if that is due. If there is a claim, it ends
// all leases instead.
func (m *Manager[S]) renew(t env.Task) error {
	due := m.due() <= 0
	if m.news, m.missed = false, false; due {
		m.used = false
	}
	var l, current *Lease[S]
	if n := len(m.held); n > 0 && !m.held[n-1].over {
		current = m.held[n-1]
	}
	stop, row := false, record{Holder: m.cfg.Name}
	if m.cfg.Epochs != nil {
		if row.Node, row.Epoch, _ = m.cfg.Epochs.Self(); row.Epoch == 0 {
			m.missed = true // the first heartbeat follows soon
			return errNotLive
		}
	}
	err := m.cfg.DB.TxnWith(t, bookkeeping(), func(tx *kv.TxnHandle) (err error) {
		all, err := m.readClaims(t, tx)
		if err != nil {
			return err
		}
		if stop, err = claimed(t, tx, all); err != nil {
			return err
		}
		// Under a claim, too: statements without a lease may be waiting for an intent that load pushes.
		if l, err = m.load(t, tx); err != nil || stop {
			return err
		}
		if current != nil && current.Version == l.Version {
			if l.row, l.expires = current.row, current.expires; !due {
				return nil
			}
		} else {
			m.rows++
			l.row = m.rows
		}
		l.expires = m.cfg.Clock.Now().Add(m.length())
		l.epoch, row.Version, row.Expires = row.Epoch, l.Version, l.expires
		return tx.Put(t, leaseKey(m.cfg.Name, l.row), row.encode())
	})
	if err == nil && m.cfg.Looked != nil {
		m.cfg.Looked()
	}
	switch {
	case err != nil:
		if kv.AsError(err).Ambiguous() && l != nil && l.row != 0 && (current == nil || current.row != l.row) {
			// The row may exist. Unless giveBack deletes it, it blocks schema changes until it expires.
			l.over = true
			m.held = slices.Insert(m.held, 0, l)
		}
		return err
	case stop:
		m.cfg.Env.Probe(ProbeClaimed)
		m.end()
	case current != nil && current.row == l.row:
		current.expires = l.expires
	default:
		if current != nil {
			current.replaced = m.cfg.Env.Mono()
		}
		m.held = append(m.held, l)
		m.news = m.news || m.missed
	}
	return nil
}

// commitPatience is how long a renewal waits for a schema change to commit before it pushes that change.
// Each push costs the change two round trips, during which the next node could push it again.
const commitPatience = time.Second

// readClaims returns the claims. The same batch waits for an intent on the catalog's version, unless
// the previous renewal was blocked there too.
func (m *Manager[S]) readClaims(t env.Task, tx *kv.TxnHandle) ([]record, error) {
	h, prefix := kv.Header{LockTimeout: commitPatience}, key(claims)
	if m.stalled {
		h = kv.Header{WaitPolicy: kv.WaitError}
	}
	br, err := tx.Batch(t, h, &kv.ScanRequest{Key: prefix, EndKey: prefix.PrefixEnd()}, &kv.GetRequest{Key: m.cfg.VersionKey})
	if err == nil {
		m.stalled = false
		return unexpired(br.Responses[0].(*kv.ScanResponse).Rows, tx.ReadTimestamp())
	}
	conflict := kv.AsError(err)
	if conflict.Kind != kv.LockConflict {
		return nil, err
	}
	m.stalled = conflict.Detail != nil && len(conflict.Detail.Locks) > 0 && conflict.Detail.Locks[0].Key.Equal(m.cfg.VersionKey)
	return read(t, tx, claims)
}

// load reads the newest descriptors. It pushes a schema change that has not committed within commitPatience: otherwise a gateway that
// dies with an intent on the catalog's version stops the statements of all nodes until its transaction expires. Only this read has high
// priority. A change that uses a claim must not be pushed or aborted, so the caller waits for it first, in readClaims.
func (m *Manager[S]) load(t env.Task, tx *kv.TxnHandle) (l *Lease[S], err error) {
	defer tx.SetPriority(tx.Txn().Priority)
	tx.SetPriority(kv.MaxPriority)
	l = &Lease[S]{m: m}
	l.Descriptors, l.Version, l.at, err = m.cfg.Load(t, tx)
	return l, err
}

// length is how long a lease lasts, up to a twentieth more or less, so that nodes do not renew theirs together.
func (m *Manager[S]) length() time.Duration {
	if m.rand == nil {
		m.rand = m.cfg.Env.Rand("sql/lease")
	}
	d := env.Duration(m.cfg.Env, knobLease)
	return d - d/20 + time.Duration(m.rand.Int64N(int64(d/10)+1))
}

// giveBack deletes the rows of leases that are of no use.
func (m *Manager[S]) giveBack(t env.Task) error {
	var back []*Lease[S]
	for _, l := range m.held {
		if m.returns(l) {
			l.over = true // no commit begins with it from here on
			back = append(back, l)
		}
	}
	if len(back) == 0 {
		return nil
	}
	err := m.cfg.DB.TxnWith(t, bookkeeping(), func(tx *kv.TxnHandle) error {
		for _, l := range back {
			if _, err := tx.Del(t, leaseKey(m.cfg.Name, l.row)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	m.held = slices.DeleteFunc(m.held, func(l *Lease[S]) bool { return slices.Contains(back, l) })
	return nil
}
