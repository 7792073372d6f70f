package layertest

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
)

// outcomeOf returns the outcome that stands for an error in the model.
func outcomeOf(err error) outcome {
	var (
		locked    *mvcc.LockConflictError
		tooOld    *mvcc.WriteTooOldError
		uncertain *mvcc.UncertaintyError
		stale     *mvcc.StaleEpochError
		sequence  *mvcc.SequenceError
		condition *mvcc.ConditionFailedError
	)
	switch {
	case err == nil:
		return outcome{what: "ok"}
	case errors.As(err, &locked):
		return outcome{what: "locked"}
	case errors.As(err, &tooOld):
		return outcome{"too old", tooOld.Existing}
	case errors.As(err, &uncertain):
		return outcome{"uncertain", uncertain.ValueTS}
	case errors.As(err, &stale):
		return outcome{what: "stale"}
	case errors.As(err, &sequence):
		return outcome{what: "sequence"}
	case errors.As(err, &condition), errors.Is(err, mvcc.ErrNotInteger), errors.Is(err, mvcc.ErrOverflow):
		return outcome{what: "failed"}
	}
	return outcome{what: err.Error()}
}

// commit runs f with a writer, and commits what it wrote unless it failed.
func (m *machine) commit(w *mvcc.Writer, f func(w *mvcc.Writer) error) error {
	var b storage.Batch
	w.Reader, w.Batch = m.eng.NewOverlay(&b), &b
	noteInput(m.process, w)
	err := f(w)
	if err == nil {
		m.eng.Commit(&b, false, nil)
		m.stats.Add(w.Stats)
		if m.draw(30, "flush") == 0 {
			m.succeeded(m.eng.Flush(m.task))
		}
	}
	return err
}

func (m *machine) operation() operation {
	return operation{
		kind: oneOf(m, "kind", "put", "put", "delete", "endrow", "cput", "initput", "increment"),
		key:  m.keyName(), value: fmt.Appendf(nil, "v%d", m.draw(4, "value")), expected: fmt.Appendf(nil, "v%d", m.draw(4, "expected")),
		exists: m.draw(2, "exists") == 0, by: int64(m.draw(5, "by")),
		movedTo: oneOf(m, "moved to", "", "x", "y"), failOnTombstones: m.draw(2, "fail on tombstones") == 0,
	}
}

func do(w *mvcc.Writer, op *operation, ts hlc.Timestamp) (err error) {
	k := keys.Key(op.key)
	switch op.kind {
	case "put":
		return w.Put(k, ts, op.value)
	case "delete":
		_, err = w.Delete(k, ts)
	case "endrow":
		_, err = w.EndRow(k, ts, keys.Key(op.movedTo))
	case "cput":
		err = w.ConditionalPut(k, ts, op.value, op.expected, op.exists)
	case "initput":
		err = w.InitPut(k, ts, op.value, op.failOnTombstones)
	case "increment":
		_, err = w.Increment(k, ts, op.by)
	}
	return err
}

func (m *machine) local() (ts hlc.Timestamp) {
	if m.draw(2, "has local") == 0 {
		ts = m.time("local")
	}
	return ts
}

func (m *machine) plainWrite() {
	op, ts, local := m.operation(), m.time("ts"), m.local()
	got := outcomeOf(m.commit(&mvcc.Writer{Local: local}, func(w *mvcc.Writer) error { return do(w, &op, ts) }))
	want := m.model.key(op.key).write(nil, ts, local, &op)
	m.log("%s %q %q at %v: %v", op.kind, op.key, op.value, ts, got)
	if got != want {
		m.fail("%v, want %v", got, want)
	}
}

func (m *machine) txnWrite() {
	n := m.draw(len(m.txns), "txn")
	op := m.operation()
	m.seqs[n]++
	op.seq, op.epoch = m.seqs[n], m.txns[n].Epoch
	if m.execute(n, op).what == "ok" {
		m.done, m.by = append(m.done, op), append(m.by, n)
	}
}

// execute sends a write with the present timestamps of the nth transaction.
func (m *machine) execute(n int, op operation) outcome {
	t := m.txns[n].Clone()
	t.Sequence, t.Epoch = op.seq, op.epoch
	if op.late {
		t.IgnoredSeqs = nil
	}
	m.copies = append(m.copies, func() { m.writeAs(t, op) })
	return m.writeAs(t, op)
}

// writeAs makes a write of t, and compares its outcome with the model.
func (m *machine) writeAs(t *kv.Txn, op operation) outcome {
	local := m.local()
	w := &mvcc.Writer{Local: local, Txn: t, Settled: m.settled[txnEpochOf(t)]}
	got := outcomeOf(m.commit(w, func(w *mvcc.Writer) error { return do(w, &op, t.ReadTS) }))
	k := m.model.key(op.key)
	want := k.write(t, t.ReadTS, local, &op)
	m.log("txn %d epoch %d seq %d reads at %v writes at %v: %s %q %q: %v", t.ID[0], op.epoch, op.seq, t.ReadTS, t.WriteTS, op.kind, op.key, op.value, got)
	if got != want {
		m.fail("%v, want %v", got, want)
	} else if got.what == "ok" && w.Written != k.intent.ts {
		m.fail("written at %v, want %v", w.Written, k.intent.ts)
	}
	return got
}

// deliver makes a request now, and keeps it so that a copy can arrive at any later time.
func (m *machine) deliver(request func()) {
	m.copies = append(m.copies, request)
	request()
}

// nextRequest returns a drawn transaction as its next request carries it.
func (m *machine) nextRequest() *kv.Txn {
	n := m.draw(len(m.txns), "txn")
	m.seqs[n]++
	t := m.txns[n].Clone()
	t.Sequence = m.seqs[n]
	return t
}

// replay delivers a late copy of any request. Or it retries a write of any epoch with the present
// timestamps, sometimes with another value.
func (m *machine) replay() {
	if len(m.copies) > 0 && m.draw(2, "exact copy") == 0 {
		m.log("a late copy arrives")
		oneOf(m, "copy", m.copies...)()
		return
	}
	if len(m.done) == 0 {
		return
	}
	i := m.draw(len(m.done), "again")
	op := m.done[i]
	if m.draw(4, "other") == 0 {
		op.value = []byte("other")
	}
	op.late = m.draw(3, "late") == 0
	m.execute(m.by[i], op)
}

func (m *machine) deleteRange() {
	t := m.nextRequest()
	limit := int64(m.draw(3, "limit"))
	m.deliver(func() { m.deleteRangeAs(t, limit) })
}

// deleteRangeAs deletes up to limit keys for t, and compares the outcome with the model.
func (m *machine) deleteRangeAs(t *kv.Txn, limit int64) {
	local := m.local()
	var deleted []keys.Key
	err := m.commit(&mvcc.Writer{Local: local, Txn: t}, func(w *mvcc.Writer) (err error) {
		deleted, _, err = w.DeleteRange(allKeys(), t.ReadTS, limit)
		return err
	})
	after := m.model.clone()
	rows, _, want := after.deleteRange(t, allKeys(), t.ReadTS, local, limit)
	got := outcomeOf(err)
	m.log("txn %d seq %d deletes %d keys: %v, %v", t.ID[0], t.Sequence, limit, deleted, got)
	if got != want || err == nil && len(deleted) != len(rows) {
		m.fail("%v, want %v, %d keys", got, want, len(rows))
	}
	if err == nil {
		m.model = after
	}
}

func (m *machine) acquire() {
	t := m.nextRequest()
	name, strength := m.keyName(), oneOf(m, "strength", rowLocks()...)
	m.deliver(func() { m.acquireAs(t, name, strength) })
}

// acquireAs takes a row lock for t, and compares the outcome with the model.
func (m *machine) acquireAs(t *kv.Txn, name string, s kv.LockStrength) {
	got := outcomeOf(m.commit(&mvcc.Writer{Txn: t}, func(w *mvcc.Writer) error { return w.AcquireLock(keys.Key(name), s) }))
	want := m.model.key(name).lock(t, s)
	m.log("txn %d locks %q %v: %v", t.ID[0], name, s, got)
	if got != want {
		m.fail("%v, want %v", got, want)
	}
}

func (m *machine) rollback() {
	n := m.draw(len(m.txns), "txn")
	from := m.drawUnsettled(m.settled[txnEpochOf(m.txns[n])], m.seqs[n], "savepoint") + 1
	if from > m.seqs[n] {
		return
	}
	m.txns[n].IgnoredSeqs = kv.AddIgnored(m.txns[n].IgnoredSeqs, kv.SeqRange{Start: from, End: m.seqs[n]})
	m.seqs[n]++
	m.log("txn %d rolls back %v", n+1, m.txns[n].IgnoredSeqs)
}

func (m *machine) restart() { m.restartTxn(m.draw(len(m.txns), "txn")) }

// restartTxn starts the next epoch of the nth transaction.
func (m *machine) restartTxn(n int) {
	m.records = append(m.records, kv.UpdateOf(m.txns[n].Clone(), allKeys()))
	m.txns[n].Restart(1, m.time("restart"))
	m.seqs[n] = 0
	m.log("txn %d restarts at %v", n+1, m.txns[n].ReadTS)
}

// move pushes or refreshes a transaction at its coordinator.
func (m *machine) move() {
	t := m.txns[m.draw(len(m.txns), "txn")]
	t.WriteTS = t.WriteTS.Forward(m.time("push"))
	if m.draw(2, "refresh") == 0 {
		t.Refreshed(t.WriteTS)
	}
	m.log("txn %d reads at %v writes at %v", t.ID[0], t.ReadTS, t.WriteTS)
}

// resolve resolves the locks of a transaction on one key or on all. If the transaction has ended, a
// new one replaces it.
func (m *machine) resolve() {
	n := m.draw(len(m.txns), "txn")
	t := m.txns[n]
	u := kv.UpdateOf(t.Clone(), allKeys())
	m.records = append(m.records, u)
	u.Status = oneOf(m, "status", kv.Pending, kv.Pending, kv.Staging, kv.Committed, kv.Committed, kv.Aborted)
	if u.Status == kv.Pending || m.draw(4, "other timestamp") == 0 {
		u.Txn.WriteTS = m.time("resolve")
	}
	noteInput(m.process, u)
	point := !u.Status.Finalized() && m.draw(2, "point") == 0
	m.deliver(func() {
		m.log("txn %d is %v at %v epoch %d without %v", n+1, u.Status, u.Txn.WriteTS, u.Txn.Epoch, u.IgnoredSeqs)
		if point {
			m.resolveKey(u)
		} else {
			m.resolveAll(u)
		}
	})
	if u.Status.Finalized() {
		// The ID is reused with a higher epoch, so that replays are not taken for new writes.
		m.txns[n] = m.beginTxn(t.ID)
		m.txns[n].Epoch = t.Epoch + 1
		m.seqs[n] = 0
	}
}

// resolveAll resolves a transaction's locks in one or more batches. It may stop between any two.
// That is the state after a power loss, because the engine recovers a prefix of its commits.
func (m *machine) resolveAll(u kv.LockUpdate) {
	limit := int64(m.draw(3, "limit"))
	for rest := allKeys(); rest.Key != nil && m.err == nil; {
		span := rest
		var changed int64
		m.succeeded(m.commit(&mvcc.Writer{}, func(w *mvcc.Writer) (err error) {
			changed, rest, err = w.ResolveIntentRange(span, u, limit)
			return err
		}))
		hasRest := rest.Key != nil
		if hasRest {
			span.EndKey = rest.Key
		}
		exceedsLimit := limit > 0 && changed > limit
		stopsEarly := hasRest && (limit == 0 || changed < limit)
		if exceedsLimit || stopsEarly {
			m.fail("%d of %d intents, and the rest is %v", changed, limit, rest)
		}
		for _, name := range m.model.within(span) {
			m.model[name].resolve(u)
		}
		if hasRest && m.draw(4, "interrupted") == 0 {
			m.log("the resolution stops before %s", rest.Key)
			return
		}
	}
}

func (m *machine) resolveKey(u kv.LockUpdate) {
	name := m.keyName()
	m.log("resolve %q", name)
	m.succeeded(m.commit(&mvcc.Writer{}, func(w *mvcc.Writer) error { _, err := w.ResolveIntent(keys.Key(name), u); return err }))
	m.model.key(name).resolve(u)
}

// resolveLate pushes a transaction with an earlier state of its record. Like a write, a resolution
// can arrive at any later time.
func (m *machine) resolveLate() {
	if len(m.records) > 0 {
		u := oneOf(m, "record", m.records...)
		u.Txn.WriteTS = u.Txn.WriteTS.Forward(m.time("push"))
		m.log("txn %d was pushed to %v in epoch %d without %v", u.Txn.ID[0], u.Txn.WriteTS, u.Txn.Epoch, u.IgnoredSeqs)
		m.resolveKey(u)
	}
}

func (m *machine) collect() {
	m.floor = m.time("threshold")
	var ks []keys.Key
	garbage, _, err := mvcc.FindGarbage(m.eng, allKeys(), m.floor, 0)
	for _, name := range m.model.names() {
		k, has := m.model[name], len(m.model[name].versions)
		k.collect(m.floor)
		if len(k.versions) < has {
			ks = append(ks, keys.Key(name))
		}
	}
	m.log("collect to %v: %v", m.floor, ks)
	if err != nil || !slices.EqualFunc(ks, garbage, keys.Key.Equal) {
		m.fail("garbage at %v (%v), want %v", garbage, err, ks)
	}
	if m.draw(2, "all") == 0 {
		ks = nil
		for _, name := range m.model.names() {
			ks = append(ks, keys.Key(name))
		}
	}
	m.succeeded(m.commit(&mvcc.Writer{}, func(w *mvcc.Writer) error { return w.GC(m.floor, ks) }))
	for _, t := range m.txns {
		if t.ReadTS.LessEq(m.floor) { // replicas refuse reads below the threshold
			t.Refreshed(m.floor.Next())
		}
	}
}
