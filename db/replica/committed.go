package replica

import (
	"simulacrum/db/batcheval"
	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// Commit is a transaction that a command commits.
type Commit struct {
	ID keys.TxnID
	// MinTS is below all that the transaction did, and At its commit timestamp.
	MinTS, At hlc.Timestamp
}

// commitsOf are the transactions that a command commits which has these effects.
func commitsOf(fx *batcheval.Effects) []Commit {
	var all []Commit
	for _, txn := range fx.Heard {
		if txn.Status == kv.Committed {
			all = append(all, Commit{txn.ID, txn.MinTS, txn.WriteTS})
		}
	}
	return all
}

// maxCommits is far more than a batch ends or recovers.
const maxCommits = 1 << 20

func encodeCommits(b []byte, all []Commit) []byte {
	b = codec.AppendUvarint(b, uint64(len(all)))
	for i := range all {
		b = all[i].At.Encode(all[i].MinTS.Encode(append(b, all[i].ID[:]...)))
	}
	return b
}

func decodeCommits(r *codec.Reader) []Commit {
	n := r.Count(maxCommits, len(keys.TxnID{}))
	if n == 0 {
		return nil
	}
	all := make([]Commit, n)
	for i := range all {
		copy(all[i].ID[:], r.Take(uint64(len(all[i].ID))))
		all[i].MinTS, all[i].At = hlc.Decode(r), hlc.Decode(r)
	}
	return all
}

// commits remembers which transactions the logs of a store's ranges have committed. The record of a transaction, if it had one, goes when its
// locks are resolved, and what the leaseholder knew besides dies with it. Then the next leaseholder tells a coordinator what became of a commit
// to which there was no answer. It has applied all that was committed before its lease, and what was proposed earlier and comes later is
// refused: a transaction that is not remembered, and began late enough to be, has not committed and never will, once it is rolled back.
//
// There are two generations. When the younger is full the older goes.
type commits struct {
	young, old map[keys.TxnID]hlc.Timestamp
	// highest are the highest MinTS of each generation, and forgotten that of all that went.
	youngHighest, oldHighest, forgotten hlc.Timestamp
}

// commitsKept is how many commits a generation holds: those of some seconds of a busy store, in 2 MB.
const commitsKept = 1 << 15

func (m *commits) add(all []Commit) {
	for i := range all {
		c := &all[i]
		if len(m.young) >= commitsKept {
			m.dropOldGeneration()
		}
		if m.young == nil {
			m.young = make(map[keys.TxnID]hlc.Timestamp)
		}
		m.young[c.ID] = c.At
		m.youngHighest = m.youngHighest.Forward(c.MinTS)
	}
}

// dropOldGeneration forgets the older commits, and starts an empty generation.
func (m *commits) dropOldGeneration() {
	m.forgotten = m.forgotten.Forward(m.oldHighest)
	m.oldHighest, m.youngHighest = m.youngHighest, hlc.Timestamp{}
	m.young, m.old = m.old, m.young
	clear(m.young)
}

// find is the timestamp at which a transaction was committed. If that is empty it was not, or, unless known, it may have been forgotten, or have
// come before since, from when on the store has applied each command that may have committed it.
func (m *commits) find(txn *kv.TxnMeta, since hlc.Timestamp) (at hlc.Timestamp, known bool) {
	at, known = m.young[txn.ID]
	if !known {
		at, known = m.old[txn.ID]
	}
	return at, known || since.Forward(m.forgotten).Less(txn.MinTS)
}

// commitsSkipped notes that the state may hold the commits of all transactions that have begun by this moment: by a clock that is ahead by the
// maximum offset, and has taken in a reading that was ahead of it by as much.
func (r *Replica) commitsSkipped() {
	r.allSince = r.cfg.Clock.Present().Add(2 * r.cfg.Clock.MaxOffset())
}
