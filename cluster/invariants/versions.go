package invariants

import (
	"fmt"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/workloads/driver"
)

// ledger collects the committed versions of clients' keys from the batches of the
// commands that were applied, each batch once and in the order of its range's log.
//
// A version that is written beside an intent, which the record at the bare key tells of,
// is provisional. It is committed when the intent goes and the version stays, perhaps at
// another timestamp or with another value that the same batch gives it. It comes to
// nothing when it goes with its intent. A committed version that is removed was garbage:
// it stays in the ledger, because reads have seen it.
type ledger struct {
	// provisional has the value of each intent. Keys are those of clients, whichever
	// range they are in. Looked up only.
	provisional map[string]provisional
	// newest has the timestamp of each key's newest committed version. Looked up only.
	newest map[string]history.Timestamp
	// records has the transaction records that exist. Looked up only.
	records map[keys.TxnID]*kv.Txn
	// items, if not nil, has clients' keys and values out of the rows of a table.
	items *cluster.Items

	// Of the batch at hand:
	bounds     *kv.RangeDescriptor // that must contain its keys; nil: any
	touched    []touch             // in order
	local      hlc.Timestamp       // when the latest of the versions was written, by the leaseholder's clock
	index      map[string]int      // of a key in touched
	stands     []stand             // values that have come to stand where they are
	committed  []stand             // those of them that are not provisional
	taken      []stand             // provisional ones that came to nothing
	notes      []note              // that came or went
	brokenRule string              // by a transaction record
}

// provisional is the value of an intent, and whose it is.
type provisional struct {
	checker.Version
	by keys.TxnID
}

// stand is where a value stands or stood. It is of nobody if it was committed at once.
type stand struct {
	key keys.Key
	ts  hlc.Timestamp
	by  keys.TxnID
	// fresh is set if the key had no intent before.
	fresh bool
}

// touch is what a batch does to one key.
type touch struct {
	key    string
	at     keys.Key          // the same, as the database knows it
	puts   []checker.Version // versions that the batch wrote, and leaves
	gone   bool              // the provisional value from before is removed or overwritten
	record bool              // the record is written or removed
	intent history.Timestamp // of the record that is written; zero: it has no intent, or there is none
	by     keys.TxnID        // whose intent it is
	mixed  bool              // that transaction has kv.TxnMeta.MixedLevels
}

func newLedger() *ledger {
	return &ledger{provisional: map[string]provisional{}, newest: map[string]history.Timestamp{}, index: map[string]int{}, records: map[keys.TxnID]*kv.Txn{}}
}

// apply appends the versions that a batch commits to out.
func (l *ledger) apply(repr []byte, out []checker.Version) ([]checker.Version, error) {
	ops, err := storage.ReadOps(repr)
	if err != nil {
		return out, err
	}
	l.touched, l.local, l.brokenRule = l.touched[:0], hlc.Timestamp{}, ""
	l.stands, l.committed, l.taken, l.notes = l.stands[:0], l.committed[:0], l.taken[:0], l.notes[:0]
	clear(l.index)
	for op := range ops {
		if err := l.operation(op); err != nil {
			return out, err
		}
	}
	for i := range l.touched {
		var err error
		if out, err = l.settle(&l.touched[i], out); err != nil {
			return out, err
		}
	}
	return out, nil
}

// operation notes one operation of the batch.
func (l *ledger) operation(op storage.Op) error {
	if op.Kind == "delete-range" {
		if lo, hi := mvcc.EncodeSpan(keys.Span{Key: keys.ClientStart, EndKey: keys.Max}); string(op.Key) < string(hi) && string(op.Value) > string(lo) {
			return fmt.Errorf("a command removes all versions from %q to %q unconditionally", op.Key, op.Value)
		}
		return nil
	}
	if keys.Key(op.Key).Less(keys.LocalEnd) { // of the range, or the record of a transaction: nothing with versions
		if in, txn, ok := keys.DecodeAbortSpanKey(op.Key); ok {
			l.notes = append(l.notes, note{in, txn, op.Kind != "put"})
		}
		if k, _, err := mvcc.DecodeKey(op.Key); err == nil {
			if _, id, ok := keys.DecodeTxnRecordKey(k); ok {
				return l.noteTxnRecord(id, op)
			}
		}
		return nil
	}
	k, at, err := mvcc.DecodeKey(op.Key)
	if err != nil {
		return err
	}
	if l.bounds != nil && !l.bounds.ContainsKey(k) {
		return fmt.Errorf("it changes %s, which is outside of %s", k, l.bounds)
	}
	user := cluster.UserKey(k)
	if l.items != nil {
		user = l.items.Key(k)
	}
	if user == nil {
		return nil
	}
	t := l.touch(k, user)
	if at.IsEmpty() {
		t.record, t.intent, t.by = true, history.Timestamp{}, keys.TxnID{}
		if op.Kind == "put" {
			rec, err := mvcc.DecodeRecord(op.Key, op.Value)
			if err != nil {
				return err
			}
			if rec.Intent != nil {
				t.intent, t.by, t.mixed = timestampOf(rec.Intent.Txn.WriteTS), rec.Intent.Txn.ID, rec.Intent.Txn.MixedLevels
			}
		}
		return nil
	}
	ts := timestampOf(at)
	t.remove(ts)
	if before, ok := l.provisional[t.key]; ok && before.TS == ts {
		t.gone = true
	}
	if op.Kind != "put" {
		return nil
	}
	v, local, err := l.versionOf(k, t.key, op)
	if err == nil {
		t.puts, l.local = append(t.puts, v), l.local.Forward(local)
	}
	return err
}

// touch finds or makes the note of a key. A batch mostly does one key after the other.
func (l *ledger) touch(k keys.Key, user []byte) *touch {
	if n := len(l.touched); n > 0 && l.touched[n-1].key == string(user) {
		return &l.touched[n-1]
	}
	if i, ok := l.index[string(user)]; ok {
		return &l.touched[i]
	}
	key := string(user)
	l.index[key] = len(l.touched)
	l.touched = append(l.touched, touch{key: key, at: k})
	return &l.touched[len(l.touched)-1]
}

// remove forgets a version that the batch wrote before.
func (t *touch) remove(ts history.Timestamp) {
	for i := range t.puts {
		if t.puts[i].TS == ts {
			t.puts = append(t.puts[:i], t.puts[i+1:]...)
			return
		}
	}
}

// settle tells what is provisional after the batch from what it commits.
func (l *ledger) settle(t *touch, out []checker.Version) ([]checker.Version, error) {
	before, had := l.provisional[t.key]
	intent, by := t.intent, t.by
	if !t.record && had {
		intent, by = before.TS, before.by
	}
	delete(l.provisional, t.key)
	stands := t.puts
	if had && !t.gone {
		stands = append(stands, before.Version)
	}
	found, committed := false, false
	var latest history.Timestamp
	for i, v := range stands {
		whose := before.by
		if v.TS == intent {
			l.provisional[t.key] = provisional{v, by}
			if found, whose = true, by; i == len(t.puts) {
				continue // where it stood
			}
			if t.mixed && had && before.by == by {
				continue // readers may have passed the intent, so only its commit must be above them
			}
		} else {
			// Clients seldom notice such a version, because the newer one hides it.
			if newest, ok := l.newest[t.key]; ok && v.TS.Compare(newest) <= 0 {
				return out, fmt.Errorf("the key %q gets a version at %v, which is not above its version at %v", t.key, v.TS, newest)
			}
			out, committed = append(out, v), true
			if latest.Compare(v.TS) < 0 {
				latest = v.TS
			}
		}
		l.stands = append(l.stands, stand{t.at, hlc.Timestamp{Wall: v.TS.Wall, Logical: v.TS.Logical}, whose, !had})
		if v.TS != intent {
			l.committed = append(l.committed, l.stands[len(l.stands)-1])
		}
	}
	if committed {
		l.newest[t.key] = latest
	}
	if had && !committed && by != before.by {
		l.taken = append(l.taken, stand{key: t.at, by: before.by})
	}
	if !found && intent != (history.Timestamp{}) {
		return out, fmt.Errorf("the key %q has an intent at %v without a value", t.key, intent)
	}
	return out, nil
}

func timestampOf(ts hlc.Timestamp) history.Timestamp {
	return history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
}

// versionOf is a stored version as checkers know it.
func (l *ledger) versionOf(k keys.Key, key string, op storage.Op) (version checker.Version, local hlc.Timestamp, err error) {
	_, v, _, err := mvcc.DecodeVersion(op.Key, op.Value)
	if err != nil {
		return checker.Version{}, hlc.Timestamp{}, err
	}
	value := history.NoKey()
	if v.Exists {
		if l.items != nil {
			if v.Bytes, err = l.items.Value(k, v.Bytes); err != nil {
				return checker.Version{}, hlc.Timestamp{}, err
			}
		}
		if value, err = driver.Decode(v.Bytes); err != nil {
			return checker.Version{}, hlc.Timestamp{}, err
		}
	}
	return checker.Version{Key: key, TS: timestampOf(v.Timestamp), Value: value}, v.Local, nil
}
