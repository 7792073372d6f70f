package invariants

import (
	"bytes"
	"maps"
	"math"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// bereft are transactions that were aborted by others, and of whose values some were
// removed. They may not know, and were they served where that was they would miss what they
// wrote. A note in the abort span keeps them from it: whichever range holds such a key has
// one, until the transaction knows or is long gone.
type bereft struct {
	of    map[kv.TxnID][]lost // what they wrote, and is no more
	notes map[note]bool       // looked up only
}

// lost is a key from which a value was removed, by a command of a range.
type lost struct {
	key   keys.Key
	in    kv.RangeID
	index uint64 // lease index of the command
	age   int64  // generation of the range then
}

// note is one in the abort span of a range.
type note struct {
	in   kv.RangeID
	txn  kv.TxnID
	gone bool // it is being removed
}

func newBereft() bereft { return bereft{of: map[kv.TxnID][]lost{}, notes: map[note]bool{}} }

// apply takes in what a command of a range did, as the ledger has it.
func (b *bereft) apply(d *kv.RangeDescriptor, index uint64, l *ledger) {
	for _, n := range l.notes {
		if n.gone {
			delete(b.notes, note{in: n.in, txn: n.txn})
			delete(b.of, n.txn)
		} else {
			b.notes[n] = true
		}
	}
	for _, s := range l.taken {
		if b.notes[note{in: d.RangeID, txn: s.by}] {
			b.of[s.by] = append(b.of[s.by], lost{s.key.Clone(), d.RangeID, index, d.Generation})
		}
	}
}

// in is a key of a range from which a value of the transaction was removed, as far as a replica
// that has applied up to a lease index knows; nil if there is none. A leaseholder may be the
// last to apply a command. What happened to a key in another range, which it was in before or
// after, a replica knows if its descriptor is as new.
func (b *bereft) in(d *kv.RangeDescriptor, applied uint64, id kv.TxnID) keys.Key {
	for _, l := range b.of[id] {
		if d.ContainsKey(l.key) && (l.in == d.RangeID && l.index <= applied || l.in != d.RangeID && l.age <= d.Generation) {
			return l.key
		}
	}
	return nil
}

// warned looks whether a range that has come to hold other keys would serve a transaction
// although what that wrote there is gone.
func (w *Watcher) warned(d *kv.RangeDescriptor) {
	b := &w.bereft
	for _, id := range slices.SortedFunc(maps.Keys(b.of), func(a, b kv.TxnID) int { return bytes.Compare(a[:], b[:]) }) {
		if k := b.in(d, math.MaxUint64, id); k != nil && !b.notes[note{in: d.RangeID, txn: id}] {
			w.problem("%s has no abort-span entry for the aborted %s, whose value of %s was removed", d, kv.FormatTxnID(id), k)
		}
	}
}
