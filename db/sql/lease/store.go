package lease

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// table is the ID of the system table that holds leases and claims. All nodes write it after each change of the schema, so it lies before all
// that such changes read: where a transaction can only tell roughly what it has read, that takes in what lies between.
const table = 0

const (
	leases = 1 + iota
	claims
)

// bookkeeping returns the options of transactions on leases and claims. They skip the commit wait,
// since a schema change runs many of them in a row and no client sees their order.
func bookkeeping() kv.TxnOptions { return kv.TxnOptions{Bookkeeping: true} }

func key(index uint64, cols ...types.Datum) keys.Key {
	k := keys.IndexPrefix(table, index)
	for _, d := range cols {
		k, _ = row.EncodeKey(k, nil, d, false)
	}
	return k
}

func leaseKey(node string, row int64) keys.Key {
	return key(leases, types.String(node), types.Int(row))
}

// record is the value of a row.
type record struct {
	Holder  string
	Version int64 `json:",omitempty"` // of leases
	Expires hlc.Timestamp
	// Alive is until when the holder of a claim is taken to be alive.
	Alive hlc.Timestamp `json:",omitzero"`
	// Node and Epoch name the liveness epoch to which a lease is tied. Epoch is 0 if there is none.
	Node  kv.NodeID `json:",omitempty"`
	Epoch int64     `json:",omitempty"`

	key keys.Key
}

func (r *record) encode() []byte {
	b, err := json.Marshal(r)
	if err != nil {
		panic(err) // a struct of numbers and a text
	}
	return b
}

// read returns the rows of one kind that have not expired for the transaction.
func read(t env.Task, tx *kv.TxnHandle, index uint64) ([]record, error) {
	prefix := key(index)
	rows, err := tx.Scan(t, prefix, prefix.PrefixEnd(), 0)
	if err != nil {
		return nil, err
	}
	return unexpired(rows, tx.ReadTimestamp())
}

// unexpired decodes the rows that are valid at a timestamp.
func unexpired(rows []kv.KeyValue, at hlc.Timestamp) ([]record, error) {
	var out []record
	for _, kv := range rows {
		r := record{key: kv.Key}
		if err := json.Unmarshal(kv.Value, &r); err != nil {
			return nil, fmt.Errorf("a schema lease at %s cannot be read: %w", kv.Key, err)
		}
		if at.Less(r.Expires) {
			out = append(out, r)
		}
	}
	return out, nil
}

// Older tells who holds a lease on a version below the given one, as the transaction sees it; "" if there is none. What a transaction
// publishes after that is safe from those who use older descriptors.
func Older(t env.Task, tx *kv.TxnHandle, version int64) (holder string, err error) {
	held, err := olderLeases(t, tx, version)
	if len(held) == 0 {
		return "", err
	}
	return held[0].Holder, nil
}

func olderLeases(t env.Task, tx *kv.TxnHandle, version int64) ([]record, error) {
	all, err := read(t, tx, leases)
	return slices.DeleteFunc(all, func(r record) bool { return r.Version >= version }), err
}

// waiter waits for the leases of all nodes. epochs may be nil.
type waiter struct {
	p      env.Process
	db     *kv.DB
	epochs Epochs
}

// ErrBusy says that leases were not given back in time.
var ErrBusy = errors.New("older descriptors are still in use")

// Bounds of the pauses between two looks at the leases.
const (
	firstLook = 20 * time.Millisecond
	lastLook  = time.Second
	askEvery  = 3 * time.Second
)

func (w waiter) wait(t env.Task, version int64, limit time.Duration, ask func() error) (at hlc.Timestamp, err error) {
	p, db := w.p, w.db
	asked := p.Mono()
	end := asked + limit
	if err := ask(); err != nil {
		return at, err
	}
	for pause := firstLook; ; pause = min(2*pause, lastLook) {
		if p.Mono()-asked >= askEvery {
			asked = p.Mono()
			if err := ask(); err != nil {
				return at, err
			}
		}
		var held []record
		err := db.TxnWith(t, bookkeeping(), func(tx *kv.TxnHandle) (err error) {
			held, err = olderLeases(t, tx, version)
			at = tx.ReadTimestamp()
			return err
		})
		if err == nil {
			err = w.expireOrphans(t, held)
		}
		switch {
		case err != nil:
			return at, err
		case len(held) == 0:
			return at, nil
		case limit > 0 && p.Mono() >= end:
			return at, fmt.Errorf("%w by %s", ErrBusy, held[0].Holder)
		}
		if err := t.Sleep(pause); err != nil {
			return at, err
		}
	}
}

// Claim keeps nodes from taking leases, for a change of the schema that is one transaction.
type Claim struct {
	db  *kv.DB
	key keys.Key
	r   record
}

// A claim holds for claimFor at most, which is longer than any lease. Its holder says with each look at the leases that it is alive. When it
// has not for aliveFor another node takes the claim away: a transaction that uses it would notice.
const (
	claimFor = 15 * time.Minute
	aliveFor = 10 * time.Second
)

// ErrLost says that a claim is over, because its holder was taken to be dead.
var ErrLost = errors.New("the claim on the schema is over")

// NewClaim makes a claim and waits until no node holds a lease. The name must be unique among those that are held. ask has the nodes
// look for claims.
func NewClaim(t env.Task, p env.Process, db *kv.DB, clock *hlc.Clock, name string, limit time.Duration, ask func() error) (*Claim, error) {
	return waiter{p: p, db: db}.claim(t, clock, name, limit, ask)
}

func (w waiter) claim(t env.Task, clock *hlc.Clock, name string, limit time.Duration, ask func() error) (*Claim, error) {
	p, db := w.p, w.db
	c := &Claim{db: db, key: key(claims, types.String(name)), r: record{Holder: name, Expires: clock.Now().Add(claimFor)}}
	write := func(put func(t env.Task, k keys.Key, v []byte) error) error {
		c.r.Alive = clock.Now().Add(aliveFor)
		return put(t, c.key, c.r.encode())
	}
	again := func() error {
		err := write(func(t env.Task, k keys.Key, v []byte) error { _, err := db.Put(t, k, v); return err })
		if err == nil {
			err = ask()
		}
		return err
	}
	end := p.Mono() + limit
	for first, holder := true, "-"; holder != ""; first = false {
		var err error
		if first { // often no node has a lease, or all give theirs back at once
			err = again()
		} else {
			_, err = w.wait(t, 1<<62, limit, again)
		}
		if err == nil {
			// Above all that was committed with leases: see Use. Had the claim been taken away meanwhile there could be a lease.
			err = db.TxnWith(t, bookkeeping(), func(tx *kv.TxnHandle) (err error) {
				if holder, err = Older(t, tx, 1<<62); err != nil || holder != "" {
					return err
				}
				return write(tx.Put)
			})
		}
		if err == nil && (holder != "" && limit > 0 && p.Mono() >= end || c.r.Expires.Less(clock.Now().Add(claimFor/10))) {
			err = fmt.Errorf("%w: the claim has run out", ErrBusy)
		}
		if err != nil {
			c.Release(t)
			return nil, err
		}
	}
	return c, nil
}

// Use makes a transaction's change under the claim, which ends with its commit. The transaction overwrites
// the claim, so it commits above everything that was committed with leases, or restarts.
//
// If the claim is gone, Use returns ErrLost and leaves no intent. The caller then makes a new claim in
// other transactions, which can wait for a node that is reading the claims.
func (c *Claim) Use(t env.Task, tx *kv.TxnHandle) error {
	tx.SetDeadline(c.r.Expires)
	stored := c.r.encode()
	_, err := tx.Batch(t, kv.Header{}, &kv.ConditionalPutRequest{Key: c.key, Value: stored, Expected: stored, ExpectedExists: true}, &kv.DeleteRequest{Key: c.key})
	if err != nil && kv.AsError(err).Kind == kv.ConditionFailed {
		return ErrLost
	}
	return err
}

// Release gives the claim up, if the transaction that used it was not committed. If that fails it ends by itself.
func (c *Claim) Release(t env.Task) { c.db.Del(t, c.key) }

// claimed reports whether any of the claims is alive, and deletes those of dead holders.
func claimed(t env.Task, tx *kv.TxnHandle, all []record) (bool, error) {
	for _, r := range all {
		if tx.ReadTimestamp().Less(r.Alive) {
			return true, nil
		}
		if _, err := tx.Del(t, key(claims, types.String(r.Holder))); err != nil {
			return false, err
		}
	}
	return false, nil
}
