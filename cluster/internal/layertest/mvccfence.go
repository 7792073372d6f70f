package layertest

import (
	"math"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// abandonWrite rolls back a write that has not arrived. It may arrive at any later time.
func (m *machine) abandonWrite() {
	t, op := m.nextRequest(), m.operation()
	op.seq, op.epoch = t.Sequence, t.Epoch
	m.copies = append(m.copies, func() { m.writeAs(t, op) })
	owner := m.txns[slices.IndexFunc(m.txns, func(o *kv.Txn) bool { return o.ID == t.ID })]
	owner.IgnoredSeqs = kv.AddIgnored(owner.IgnoredSeqs, kv.SeqRange{Start: op.seq, End: op.seq})
	m.log("txn %d abandons write %d of %q", t.ID[0], op.seq, op.key)
}

// fence lets a transaction protect all its intents from the writes that it has rolled back.
func (m *machine) fence() {
	t := m.nextRequest()
	u := kv.LockUpdate{Txn: t.TxnMeta, Status: kv.Pending}
	u.Txn.WriteTS = hlc.Timestamp{}
	m.deliver(func() {
		m.log("txn %d fences %v in epoch %d", t.ID[0], t.IgnoredSeqs, t.Epoch)
		w := &mvcc.Writer{Txn: t}
		m.succeeded(m.commit(w, func(w *mvcc.Writer) error {
			_, _, err := w.ResolveIntentRange(allKeys(), u, 0)
			return err
		}))
		var want hlc.Timestamp
		for _, name := range m.model.names() {
			m.model[name].resolve(u)
			want = want.Forward(m.model[name].fence(t))
		}
		if w.Written != want {
			m.fail("the fenced intents are at %v, want %v", w.Written, want)
		}
	})
}

// fence acts as if the last write that t has rolled back had repeated the provisional value. It returns
// the timestamp of the intent, if the commit needs that intent.
func (k *modelKey) fence(t *kv.Txn) hlc.Timestamp {
	in := k.intent
	if in == nil || in.id != idOf(t) || in.epoch != t.Epoch || len(t.IgnoredSeqs) == 0 {
		return hlc.Timestamp{}
	}
	if _, needed := in.last(math.MaxInt32, t.IgnoredSeqs); !needed {
		return hlc.Timestamp{}
	}
	newest := in.writes[len(in.writes)-1]
	if last := t.IgnoredSeqs[len(t.IgnoredSeqs)-1].End; last > newest.seq {
		in.writes = slices.DeleteFunc(in.writes, func(w modelWrite) bool { return t.SeqIgnored(w.seq) })
		in.writes = append(in.writes, modelWrite{last, newest.exists, newest.bytes})
	}
	return in.ts
}
