package invariants

import (
	"fmt"
	"slices"

	"simulacrum/cluster"
	"simulacrum/db/codec"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// reads is up to when each key of clients has been read, and by whom. It knows of neither
// ranges nor leases: whatever moves, divides or merges, nobody writes at or below a
// timestamp at which somebody else was told what the key holds. Timestamp caches, their
// summaries and low-water marks are there for that alone, and forget upwards; this forgets
// nothing.
//
//	pieces   "" -         a 12 by T1, 9    b -        d 20    e -
//	means    [a, b) was read at 12 by T1 and at 9 by another, [d, e) at 20 by somebody
//
// There are as many pieces as keys and ends of spans that anybody has read.
type reads struct {
	pieces []piece // ascending, the first from keys.Min on
}

// piece is what is known of all keys from its start until that of the next piece: the highest
// read, and the highest one of anybody else, since what a transaction has read itself stands
// in nobody's way.
type piece struct {
	start     keys.Key
	top, rest readMark
}

// readMark is a read that was answered.
type readMark struct {
	ts    hlc.Timestamp
	by    keys.TxnID // zero: no transaction, and never the same reader twice
	event uint64
}

func newReads() reads { return reads{pieces: []piece{{}}} }

// add notes that s was read.
func (r *reads) add(s keys.Span, m readMark) {
	i := r.cut(s.Key)
	for j := r.cut(s.End()); i < j; i++ {
		switch p := &r.pieces[i]; {
		case p.top.by == m.by && m.by != keys.TxnID{}:
			if p.top.ts.Less(m.ts) {
				p.top = m
			}
		case p.top.ts.Less(m.ts):
			p.top, p.rest = m, p.top
		case p.rest.ts.Less(m.ts):
			p.rest = m
		}
	}
}

// find is the piece that k is in, and whether it begins there.
func (r *reads) find(k keys.Key) (i int, begins bool) {
	i, begins = slices.BinarySearchFunc(r.pieces, k, func(p piece, k keys.Key) int { return p.start.Compare(k) })
	if !begins {
		i--
	}
	return i, begins
}

// cut has a piece begin at k, and says which.
func (r *reads) cut(k keys.Key) int {
	i, begins := r.find(k)
	if !begins {
		p := r.pieces[i]
		p.start = k.Clone()
		i++
		r.pieces = slices.Insert(r.pieces, i, p)
	}
	return i
}

// above is a read of k that a value of a transaction at ts lies beneath; ok is false if there
// is none. A value of no transaction may be one that was committed in one phase, by who has
// read at that very timestamp.
func (r *reads) above(k keys.Key, ts hlc.Timestamp, by keys.TxnID) (m readMark, ok bool) {
	i, _ := r.find(k)
	switch p := &r.pieces[i]; {
	case by == keys.TxnID{}:
		return p.top, ts.Less(p.top.ts)
	case by == p.top.by:
		return p.rest, ts.LessEq(p.rest.ts)
	default:
		return p.top, ts.LessEq(p.top.ts)
	}
}

// untold says what was read in a span above everything that a summary tells of that place; ""
// if nothing was.
func (r *reads) untold(s keys.Span, told *concurrency.ReadSummary) string {
	if at, m, missing := r.missingFrom(s, told); missing {
		return fmt.Sprintf("%s was read at %s (event %d)", at, m.ts, m.event)
	}
	return ""
}

// missingFrom returns the first mark in a span that is above all that a summary has for its keys.
func (r *reads) missingFrom(s keys.Span, told *concurrency.ReadSummary) (keys.Span, readMark, bool) {
	for i, _ := r.find(s.Key); i < len(r.pieces) && r.pieces[i].start.Less(s.End()); i++ {
		p := &r.pieces[i]
		if p.top.ts.LessEq(told.Low) {
			continue
		}
		at := keys.Span{Key: p.start, EndKey: keys.Max}
		if i+1 < len(r.pieces) {
			at.EndKey = r.pieces[i+1].start
		}
		at, _ = at.Intersect(s)
		tells := func(m concurrency.SpanRead) bool { return p.top.ts.LessEq(m.TS) && m.Span.Overlaps(at) }
		if !slices.ContainsFunc(told.Marks, tells) {
			return at, p.top, true
		}
	}
	return keys.Span{}, readMark{}, false
}

var clientKeys = keys.Span{Key: keys.ClientStart, EndKey: keys.Max}

// Read implements replica.Observer: what was read stays as it was, and who has lost what it
// wrote reads nothing there.
func (w *Watcher) Read(r *replica.Replica, s keys.Span, ts hlc.Timestamp, txn *kv.Txn) {
	if s.IsPoint() && !clientKeys.ContainsKey(s.Key) {
		return
	}
	if !s.IsPoint() {
		var ok bool
		if s, ok = s.Intersect(clientKeys); !ok {
			return
		}
	}
	w.read++
	if w.cluster != nil {
		w.checkOwner(r, s, ts)
		w.checkRetained(r.RangeID(), s, ts, r.State().GCThreshold)
		w.checkFollowerRead(r, s, ts, txn)
	}
	event := w.presentEvent()
	if txn == nil {
		w.reads.add(s, readMark{ts, keys.TxnID{}, event})
		return
	}
	by := txn.ID
	w.reads.add(s, readMark{ts, by, event})
	if txn.MixedLevels && len(txn.IgnoredSeqs) > 0 {
		return // it removes its own writes when it rolls back to a savepoint
	}
	// A read from before it wrote anything may come so late that all is over: the transaction
	// has asked again since, and hears of no answer to this one.
	if k := w.bereft.in(r.Desc(), r.State().LeaseAppliedIndex, by); k != nil && len(txn.Key) > 0 {
		w.problem("r%d: %s served %s a read of %s after removing that transaction's write to %s", r.RangeID(), r.Self(), kv.FormatTxnID(by), s, k)
	}
}

// wrote holds what a command wrote, which the ledger has taken in, against what was read.
func (w *Watcher) wrote(r cluster.Replica, c *replica.Command) {
	for _, s := range w.ledger.stands {
		if m, ok := w.reads.above(s.key, s.ts, s.by); ok {
			w.problem("r%d: %s has a value of %s at %s, and was read at %s (event %d)", r.RangeID(), s.key, kv.FormatTxnID(s.by), s.ts, m.ts, m.event)
		}
	}
	w.bereft.apply(r.Desc(), c.MaxLeaseIndex, w.ledger)
}

// handedOver holds what the holder of a lease says of reads, when he hands it over, against what
// was served: key by key, since one late read that he tells of says nothing of the others.
func (w *Watcher) handedOver(l *rangeLog, c *replica.Command) {
	i := w.space.find(l.id)
	if i < 0 {
		return
	}
	next, said := c.Lease.Next, c.Lease.Reads
	said.Low = said.Low.Forward(next.Start).Forward(c.Closed) // whoever has the next lease writes nothing below these
	if read := w.reads.untold(w.space.ranges[i].Span(), &said); read != "" {
		w.problem("r%d: %s, which is missing from the read summary of lease %s", l.id, read, next)
	}
}

// checkFreeze checks that the read summary of a merge's right side covers all reads that it served, and
// that no write followed its freeze. It returns the summary.
func (w *Watcher) checkFreeze(right *rangeLog, m *replica.Merge) concurrency.ReadSummary {
	in := codec.MakeReader(m.Subsumed.Reads)
	told := concurrency.DecodeReadSummary(&in)
	if err := in.Done(); err != nil {
		w.problem("r%d: the read summary before its merge: %v", right.id, err)
	} else if read := w.reads.untold(m.Right.Span(), &told); read != "" {
		w.problem("r%d: %s, which is missing from the read summary of its freeze for a merge at %s", right.id, read, m.Subsumed.FreezeStart)
	} else {
		w.checkClosedTold(&m.Right, &told)
	}
	if right.lastWrite > m.Subsumed.LeaseIndex {
		w.problem("r%d: a write with lease index %d applied after the range was frozen for a merge at index %d", right.id, right.lastWrite, m.Subsumed.LeaseIndex)
	}
	return told
}
