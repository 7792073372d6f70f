package layertest

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// options draws the options and the timestamp of a read.
func (m *machine) options() (mvcc.ReadOptions, hlc.Timestamp) {
	o, ts := mvcc.ReadOptions{}, m.time("read")
	if n := m.draw(len(m.txns)+1, "reader"); n > 0 {
		o.Txn = m.txns[n-1].Clone()
		o.Txn.Sequence = m.drawUnsettled(m.settled[txnEpochOf(o.Txn)], m.seqs[n-1], "sequence")
		if old := (txnEpoch{o.Txn.ID, max(0, o.Txn.Epoch-1)}); m.draw(8, "old epoch") == 0 && m.settled[old].Below == 0 {
			o.Txn.Epoch = old.epoch
		}
	}
	if m.draw(2, "uncertain") == 0 {
		o.Uncertainty.GlobalLimit = ts.Add(10)
		if m.draw(2, "leaseholder") == 0 {
			o.Uncertainty.LocalLimit = m.time("local limit")
		}
	}
	if m.draw(4, "locking") == 0 {
		o.FailOnMoreRecent = true
		o.Lock = oneOf(m, "lock", kv.LockNone, m.readStrength(), m.readStrength())
	}
	o.SkipLocked = m.draw(5, "skip") == 0
	if o.SkipLocked && m.draw(2, "lock in memory") == 0 {
		o.Skips = memoryLock(m.keyName())
	}
	if o.Lock == kv.LockNone && m.draw(8, "ignore locks") == 0 {
		o.Committed = true
		o.Provisional = m.draw(2, "provisional") == 0
	}
	o.Pushed = m.pushedTxns()
	o.MaxLocks = m.draw(3, "max locks")
	noteInput(m.process, o)
	return o, ts
}

// pushedTxns returns nil, or a transaction that a reader has pushed without moving its intents.
func (m *machine) pushedTxns() *kv.PushedTxns {
	if m.draw(4, "has pushed") > 0 {
		return nil
	}
	pushee := oneOf(m, "pushee", m.txns...).TxnMeta
	pushee.WriteTS = m.time("push")
	pushed := &kv.PushedTxns{}
	pushed.Add(pushee)
	return pushed
}

// describeOptions formats each option by itself, because a nested pointer would print as an address.
func describeOptions(o mvcc.ReadOptions) string {
	reader := "no transaction"
	if t := o.Txn; t != nil {
		reader = fmt.Sprintf("txn %d epoch %d seq %d", t.ID[0], t.Epoch, t.Sequence)
	}
	locks := fmt.Sprintf("lock %v, skip locked %t, locked in memory %v, max locks %d", o.Lock, o.SkipLocked, o.Skips, o.MaxLocks)
	versions := fmt.Sprintf("uncertainty %v, fail on more recent %t, committed %t, provisional %t", o.Uncertainty, o.FailOnMoreRecent, o.Committed, o.Provisional)
	return fmt.Sprintf("%s, pushed %v, %s, %s", reader, o.Pushed, locks, versions)
}

// get checks a point read, and for a transaction also the history of the row.
func (m *machine) get() {
	o, ts := m.options()
	name := m.keyName()
	if o.Txn != nil {
		m.checkRowChange(name, o.Txn)
	}
	v, err := mvcc.Get(m.eng, keys.Key(name), ts, o)
	if errors.Is(err, errInjected) {
		return
	}
	want, out := m.model.key(name).read(ts, o)
	if out.what == "locked" && o.SkipLocked {
		want, out = mvcc.Value{}, outcome{what: "ok"}
	}
	got := outcomeOf(err)
	if got != out || err == nil && (v.String() != want.String() || v.Timestamp != want.Timestamp || v.Exists && v.Local != want.Local) {
		m.fail("get %q at %v with %s: %v %v, want %v %v", name, ts, describeOptions(o), v, got, want, out)
	}
}

func (m *machine) scan() {
	o, ts := m.options()
	s := keys.Span{Key: keys.Key(m.keyName()), EndKey: keys.Key(m.keyName())}
	if s.EndKey.Less(s.Key) {
		s.Key, s.EndKey = s.EndKey, s.Key
	}
	if s.Key.Equal(s.EndKey) {
		s = allKeys()
	}
	l := mvcc.Limit{Keys: int64(m.draw(4, "max keys")), Bytes: oneOf[int64](m, "max bytes", 0, 0, 0, 1, 3, 6)}
	noteInput(m.process, l)
	scan, reverse := mvcc.Scan, m.draw(2, "reverse") == 0
	if reverse {
		scan = mvcc.ReverseScan
	}
	rows, resume, err := scan(m.eng, s, ts, l, o)
	if errors.Is(err, errInjected) {
		return
	}
	want, rest, out := m.model.scan(s, reverse, ts, l, o)
	if got := outcomeOf(err); got != out || err == nil && (!slices.EqualFunc(rows, want, sameRow) || !resume.Equal(rest)) {
		m.fail("scan %v at %v limit %v with %s: %v %v resume %v, want %v %v resume %v", s, ts, l, describeOptions(o), rows, got, resume, want, out, rest)
	}
}

func sameRow(a, b kv.KeyValue) bool {
	return a.Key.Equal(b.Key) && slices.Equal(a.Value, b.Value) && a.Timestamp == b.Timestamp
}

func (m *machine) refresh() {
	from, to := m.time("from"), m.time("to")
	id := byte(m.draw(4, "who"))
	pushed := m.pushedTxns()
	err := mvcc.Refresh(m.eng, allKeys(), from, to, kv.TxnID{id}, pushed)
	if errors.Is(err, errInjected) {
		return
	}
	want := m.model.refresh(allKeys(), from, to, id, pushed)
	got := outcome{what: "ok"}
	var failed *mvcc.RefreshError
	var locked *mvcc.LockConflictError
	switch {
	case errors.As(err, &failed):
		got.what = "changed"
	case errors.As(err, &locked):
		got.what = "locked"
	case err != nil:
		m.fail("refresh of %d from %v to %v: %v", id, from, to, err)
	}
	if got != want {
		m.fail("refresh of %d from %v to %v: %v, want %v", id, from, to, err, want)
	}
}

func (m *machine) query() {
	n, name := m.draw(len(m.txns), "txn"), m.keyName()
	meta := m.txns[n].TxnMeta
	meta.Sequence = int32(m.draw(int(m.seqs[n])+1, "sequence"))
	got, err := mvcc.QueryIntent(m.eng, keys.Key(name), &meta)
	if errors.Is(err, errInjected) {
		return
	}
	if want := m.model.key(name).query(&meta); err != nil || got != want {
		m.fail("query of %v at %q: %+v %v, want %+v", meta, name, got, err, want)
	}
}
