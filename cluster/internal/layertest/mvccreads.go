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

func (m *machine) options() (mvcc.ReadOptions, hlc.Timestamp) {
	o, ts := mvcc.ReadOptions{}, m.time("read")
	if n := m.draw(len(m.txns)+1, "reader"); n > 0 {
		o.Txn = m.txns[n-1].Clone()
		o.Txn.Sequence = int32(m.draw(int(m.seqs[n-1])+1, "sequence"))
		if m.draw(8, "old epoch") == 0 {
			o.Txn.Epoch = max(0, o.Txn.Epoch-1)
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
		o.Lock = kv.LockStrength(m.draw(3, "strength"))
	}
	o.SkipLocked = m.draw(5, "skip") == 0
	return o, ts
}

func describeOptions(o mvcc.ReadOptions) string {
	reader := "no transaction"
	if t := o.Txn; t != nil {
		reader = fmt.Sprintf("txn %d epoch %d seq %d", t.ID[0], t.Epoch, t.Sequence)
	}
	return fmt.Sprintf("%s, uncertainty %+v, lock %v, FailOnMoreRecent %t, SkipLocked %t", reader, o.Uncertainty, o.Lock, o.FailOnMoreRecent, o.SkipLocked)
}

func (m *machine) get() {
	o, ts := m.options()
	name := m.keyName()
	v, err := mvcc.GetWith(m.eng, keys.Key(name), ts, o)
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
	l := mvcc.Limit{Keys: int64(m.draw(4, "max keys"))}
	o.MaxLocks = m.draw(3, "max locks")
	names := slices.DeleteFunc(m.model.names(), func(name string) bool { return !s.ContainsKey(keys.Key(name)) })
	scan := mvcc.ScanWith
	if m.draw(2, "reverse") == 0 {
		scan = mvcc.ReverseScanWith
		slices.Reverse(names)
	}
	rows, resume, err := scan(m.eng, s, ts, l, o)
	var want []kv.KeyValue
	out, locked, next := outcome{what: "ok"}, 0, ""
	for _, name := range names {
		v, o1 := m.model[name].read(ts, o)
		if o1.what == "locked" && o.SkipLocked || o1.what == "ok" && !v.Exists {
			continue
		}
		if o1.what == "stale" {
			out = o1
			break
		}
		if l.Keys > 0 && int64(len(want)) == l.Keys {
			next = name
			break
		}
		if o1.what == "locked" {
			out = o1
			if locked += m.model[name].conflicts(idOf(o.Txn), o.Lock); locked >= o.MaxLocks && o.MaxLocks > 0 {
				break
			}
		} else if o1.what != "ok" {
			if out.what == "ok" {
				out = o1
			}
			break
		} else {
			want = append(want, kv.KeyValue{Key: keys.Key(name), Value: v.Bytes, Timestamp: v.Timestamp})
		}
	}
	got := outcomeOf(err)
	if got != out || err == nil && (!slices.EqualFunc(rows, want, sameRow) || (next != "") != (resume.Key != nil)) {
		m.fail("scan %v at %v limit %v with %s: %v %v resume %v, want %v %v then %q", s, ts, l, describeOptions(o), rows, got, resume, want, out, next)
	}
	if err == nil && next != "" && (!resume.ContainsKey(keys.Key(next)) || len(want) > 0 && resume.ContainsKey(want[len(want)-1].Key)) {
		m.fail("after the rows %v and before %q, the resume span is %v", want, next, resume)
	}
}

func sameRow(a, b kv.KeyValue) bool {
	return a.Key.Equal(b.Key) && slices.Equal(a.Value, b.Value) && a.Timestamp == b.Timestamp
}

func (m *machine) refresh() {
	from, to := m.time("from"), m.time("to")
	id := byte(m.draw(4, "who"))
	err := mvcc.Refresh(m.eng, allKeys(), from, to, kv.TxnID{id})
	want := outcome{what: "ok"}
	for _, name := range m.model.names() {
		if o := m.model[name].refresh(from, to, id); want.what == "ok" || o.what == "changed" {
			want = o
		}
	}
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
	var want mvcc.QueryIntentResult
	if in := m.model.key(name).intent; in != nil && in.id == meta.ID[0] && in.epoch == meta.Epoch && in.writes[len(in.writes)-1].seq >= meta.Sequence {
		want = mvcc.QueryIntentResult{Found: true, At: in.ts, Proven: in.ts.LessEq(meta.WriteTS)}
	}
	if err != nil || got != want {
		m.fail("query of %v at %q: %+v %v, want %+v", meta, name, got, err, want)
	}
}
