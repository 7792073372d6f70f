package txnwatch

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/observed"
	"simulacrum/sim"
)

// historyBytes is about how much memory a live session uses for transactions, beside the last write
// of each key. When they reach it, they are checked, and the oldest three quarters are discarded.
const historyBytes = 256 << 20

// historyWindow bounds the history of a session that may last for days.
type historyWindow struct {
	limit int64 // historyBytes, except in tests
	bytes int64 // of Recorder.ended
	kept  int64 // bytes that the last truncation left of older transactions
	// horizon is the timestamp up to which only the last write of each key is kept.
	horizon   history.Timestamp
	at        sim.Time // of the last truncation
	discarded int64    // committed transactions that were checked and removed
	unchecked int64    // transactions that ended later, but read at or below the horizon
}

// bytes estimates the memory of a transaction that has ended.
func (x *Txn) bytes() int64 {
	const perTxn, perStatement, perRead, perRow = 384, 192, 112, 48
	statements := x.Statements()
	n := perTxn + perStatement*len(statements) + perRead*len(x.Reads) + perRow*len(x.Writes)
	for i := range x.Reads {
		n += perRow * len(x.Reads[i].Rows)
	}
	return int64(n)
}

// covers reports whether the versions that x has read may have been discarded.
func (w *historyWindow) covers(x *Txn) bool {
	return !x.TS.IsZero() && x.TS.Compare(w.horizon) <= 0
}

// coversSnapshot is like covers, for one read of a weak transaction.
func (w *historyWindow) coversSnapshot(r observed.Read) bool {
	return r.Lock == observed.Unlocked && !r.TS.IsZero() && r.TS.Compare(w.horizon) <= 0
}

// add accounts for a transaction that has ended.
func (w *historyWindow) add(x *Txn) {
	ambiguous := x.TS.IsZero() && x.Begin < int64(w.at) // it may turn out to lie below the horizon
	if x.Level != observed.Serializable && w.at > 0 {   // its snapshots may be older than its commit
		ambiguous = ambiguous || slices.ContainsFunc(x.Reads, w.coversSnapshot)
	}
	if (w.covers(x) || ambiguous) && len(x.Reads) > 0 {
		x.Reads = nil
		w.unchecked++
	}
	w.bytes += x.bytes()
}

// Full reports whether the history has reached its limit, so that CheckAndTruncate is due.
func (p *Recorder) Full() bool {
	// A check takes time in proportion to the keys, so many keys make checks rarer.
	w := &p.window
	return p.until == 0 && w.bytes-w.kept >= max(w.limit, w.kept)
}

// CheckAndTruncate checks the history, and discards its oldest part. After a violation it stops
// recording instead, so that the final verdict shows the violation.
func (p *Recorder) CheckAndTruncate(skewed bool) {
	valid := p.checkSoFar(skewed)
	if !valid {
		p.until = p.Sim.Now()
		p.finish()
		return
	}
	p.window.at = p.Sim.Now()
	p.truncate()
}

// checkSoFar reports whether the transactions up to now are free of violations. It records the
// timestamps that it learns of ambiguous commits, because the reads that show them will be discarded.
func (p *Recorder) checkSoFar(skewed bool) bool {
	all := slices.Clone(p.ended)
	for _, x := range p.committing() { // others may have seen their writes already
		c := &Txn{recorder: p, Txn: x.Txn}
		c.Reads = nil
		c.Writes = slices.Clone(x.Writes)
		if x.committing && x.sent != nil {
			for _, r := range x.sent.Requests {
				if w, ok := p.writeOf(r); ok {
					c.Writes = append(c.Writes, w)
				}
			}
		}
		all = append(all, c)
	}
	v, h, all := p.check(all, skewed)
	for i, x := range all {
		if x.TS.IsZero() && !h.Ops[i].TS.IsZero() {
			x.TS, x.End = h.Ops[i].TS, history.Never // its client never learned of the commit
		}
	}
	return v.Valid != checker.Violation
}

// truncate moves the horizon so that about a quarter of the limit lies above it. Later reads can
// only see the last version of each key below it, so everything else there is removed.
func (p *Recorder) truncate() {
	w := &p.window
	newestFirst := slices.Clone(p.ended)
	slices.SortStableFunc(newestFirst, func(a, b *Txn) int { return b.TS.Compare(a.TS) })
	var recent int64
	for _, x := range newestFirst {
		recent += x.bytes()
		if recent > w.limit/4 {
			if x.TS.Compare(w.horizon) > 0 {
				w.horizon = x.TS
			}
			break
		}
	}
	superseded := map[string]bool{}
	w.kept = 0
	for _, x := range newestFirst {
		switch {
		case w.covers(x):
			x.Writes = lastWrites(x.Writes, superseded)
		case !x.TS.IsZero():
			if slices.ContainsFunc(x.Reads, w.coversSnapshot) {
				x.Reads = nil
			}
			continue
		}
		// An ambiguous commit keeps its writes, since a later read may still show them.
		x.Reads, x.Text = nil, nil
		if len(x.Writes) > 0 {
			w.kept += x.bytes()
		}
	}
	w.bytes, p.size, p.names = 0, 0, map[string]string{}
	var kept []*Txn
	for _, x := range p.ended {
		if len(x.Writes) == 0 && (x.TS.IsZero() || w.covers(x)) {
			if !x.Failed {
				w.discarded++
			}
			continue
		}
		w.bytes += x.bytes()
		p.size += 1 + int64(len(x.Writes))
		kept = append(kept, x)
	}
	p.ended = kept
}

// lastWrites returns the writes that took effect and whose keys are not superseded, and adds those keys.
func lastWrites(writes []observed.Write, superseded map[string]bool) (last []observed.Write) {
	for _, w := range slices.Backward(writes) {
		if !w.Undone && !superseded[w.Key] {
			last = append(last, w)
			superseded[w.Key] = true
		}
	}
	return last
}
