package layertest

import (
	"bytes"
	"cmp"
	"maps"
	"math"
	"reflect"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// txnModel implements the documented rules of package mvcc on plain structs. It keeps every write of
// an intent's epoch, and encodes nothing.
type txnModel map[string]*modelKey

type modelKey struct {
	versions []mvcc.Value // committed, newest first
	rowNotes []rowNotes   // for each of versions; may be longer
	intent   *modelIntent
	locks    []modelLock
}

type modelIntent struct {
	id     byte
	epoch  int32
	ts     hlc.Timestamp
	local  hlc.Timestamp
	writes []modelWrite // ascending by seq
	ends   []rowEnd
}

type modelWrite struct {
	seq    int32
	exists bool
	bytes  []byte
}

type modelLock struct {
	id          byte
	epoch, seq  int32
	strength    kv.LockStrength
	mixedLevels bool
}

// outcome is how an operation ended: "ok", or the kind of its error.
type outcome struct {
	what string
	ts   hlc.Timestamp // tooOld: of the newest version; uncertain: of the value
}

func (m txnModel) key(k string) *modelKey {
	if m[k] == nil {
		m[k] = &modelKey{}
	}
	return m[k]
}

func (m txnModel) names() []string { return slices.Sorted(maps.Keys(m)) }

// stored returns the versions that the engine must have, the provisional one first.
func (k *modelKey) stored() []mvcc.Value {
	in := k.intent
	if in == nil {
		return k.versions
	}
	w := in.writes[len(in.writes)-1]
	return append([]mvcc.Value{{Bytes: w.bytes, Exists: w.exists, Timestamp: in.ts, Local: in.local}}, k.versions...)
}

func (k *modelKey) newest() mvcc.Value {
	if len(k.versions) > 0 {
		return k.versions[0]
	}
	return mvcc.Value{}
}

// last returns the last write at or below seq that was not rolled back.
func (in *modelIntent) last(seq int32, ignored []kv.SeqRange) (modelWrite, bool) {
	for _, w := range slices.Backward(in.writes) {
		rolledBack := slices.ContainsFunc(ignored, func(r kv.SeqRange) bool { return r.Start <= w.seq && w.seq <= r.End })
		if w.seq <= seq && !rolledBack {
			return w, true
		}
	}
	return modelWrite{}, false
}

func idOf(t *kv.Txn) byte {
	if t == nil {
		return 0
	}
	return t.ID[0]
}

// rowLockRank returns the position of a strength in PostgreSQL's table of row locks, from 1 for
// FOR KEY SHARE to 4 for FOR UPDATE. It returns 0 for a read that leaves no lock.
func rowLockRank(s kv.LockStrength) int {
	return 1 + slices.Index(rowLocks(), s)
}

func rowLocks() []kv.LockStrength {
	return []kv.LockStrength{kv.LockKeyShare, kv.LockShared, kv.LockExclusive, kv.LockForUpdate}
}

// blocks reports whether l conflicts with an access of transaction id. The conflicts in PostgreSQL's
// table form a triangle. The model does not use kv.LockStrength.Conflicts, which is under test.
func (l modelLock) blocks(id byte, s kv.LockStrength) bool {
	return l.id != id && rowLockRank(l.strength)+rowLockRank(s) > rowLockRank(kv.LockForUpdate)
}

// blocked reports whether other transactions prevent an access of strength s. Their intents prevent
// a plain read or a key share lock only if they are at or below limit.
func (k *modelKey) blocked(id byte, s kv.LockStrength, limit hlc.Timestamp) bool {
	if in := k.intent; in != nil && in.id != id {
		toleratesIntents := s == kv.LockNone || s == kv.LockKeyShare
		if !toleratesIntents || in.ts.LessEq(limit) {
			return true
		}
	}
	return slices.ContainsFunc(k.locks, func(l modelLock) bool { return l.blocks(id, s) })
}

// intentLimit returns the highest timestamp at which another transaction's intent hides the value from a read.
func (k *modelKey) intentLimit(ts hlc.Timestamp, o mvcc.ReadOptions) hlc.Timestamp {
	switch {
	case k.intentPushedAbove(o.Pushed, ts):
		return hlc.Timestamp{}
	case o.FailOnMoreRecent && o.Lock != kv.LockKeyShare:
		return hlc.Max
	}
	return ts.Forward(o.Uncertainty.GlobalLimit)
}

func (k *modelKey) intentPushedAbove(pushed *kv.PushedTxns, ts hlc.Timestamp) bool {
	return k.intent != nil && pushed.Above(kv.TxnID{k.intent.id}, ts)
}

// conflicts counts the locks that a blocked read of strength s reports: those in its way, and all
// row locks of transactions with MixedLevels.
func (k *modelKey) conflicts(id byte, s kv.LockStrength) (n int) {
	onlyRowLockBlocks := s == kv.LockKeyShare && k.blocked(id, s, hlc.Timestamp{})
	if k.intent != nil && k.intent.id != id && !onlyRowLockBlocks {
		n++
	}
	for _, l := range k.locks {
		if l.blocks(id, s) || l.mixedLevels {
			n++
		}
	}
	return n
}

// read returns what a read at ts sees, or why it fails.
func (k *modelKey) read(ts hlc.Timestamp, o mvcc.ReadOptions) (mvcc.Value, outcome) {
	if o.Provisional && k.intent != nil {
		return k.stored()[0], outcome{what: "ok"}
	}
	if o.Committed {
		k = &modelKey{versions: k.versions}
	}
	if k.blocked(idOf(o.Txn), o.Lock, k.intentLimit(ts, o)) {
		return mvcc.Value{}, outcome{what: "locked"}
	}
	if in := k.intent; in != nil && in.id == idOf(o.Txn) {
		if in.epoch > o.Txn.Epoch {
			return mvcc.Value{}, outcome{what: "stale"}
		}
		if w, ok := in.last(o.Txn.Sequence, o.Txn.IgnoredSeqs); ok && in.epoch == o.Txn.Epoch {
			return mvcc.Value{Bytes: w.bytes, Exists: w.exists, Timestamp: in.ts, Local: in.local}, outcome{what: "ok"}
		}
	}
	for _, v := range k.versions {
		if v.Timestamp.LessEq(ts) {
			return v, outcome{what: "ok"}
		}
		if o.FailOnMoreRecent {
			return mvcc.Value{}, outcome{"too old", v.Timestamp}
		}
		u := o.Uncertainty
		local := u.LocalLimit
		if local.IsEmpty() {
			local = hlc.Max
		}
		if v.Timestamp.LessEq(u.GlobalLimit) && v.Local.LessEq(local) {
			return mvcc.Value{}, outcome{"uncertain", v.Timestamp}
		}
	}
	return mvcc.Value{}, outcome{what: "ok"}
}

// operation is a write of any kind.
type operation struct {
	kind     string // put, delete, endrow, cput, initput, increment
	key      string
	value    []byte
	expected []byte
	exists   bool // cput: the key must have the expected value
	by       int64
	seq      int32 // of a transaction's write
	epoch    int32
	late     bool // sent before its transaction rolled anything back

	movedTo          string // endrow: the new key of the row, if it has one
	failOnTombstones bool   // of initput
}

func (op *operation) reads() bool { return op.kind != "put" }

// after returns the value that the operation leaves; ok is false if it fails.
func (op *operation) after(prior mvcc.Value) (exists bool, b []byte, ok bool) {
	switch op.kind {
	case "delete", "endrow":
		return false, nil, true
	case "cput":
		ok = prior.Exists == op.exists && (!op.exists || bytes.Equal(prior.Bytes, op.expected))
		return true, op.value, ok
	case "initput":
		if !prior.Exists {
			return true, op.value, prior.Timestamp.IsEmpty() || !op.failOnTombstones
		}
		return true, op.value, bytes.Equal(prior.Bytes, op.value)
	case "increment":
		var n int64
		if prior.Exists {
			if len(prior.Bytes) != 8 {
				return false, nil, false
			}
			for _, c := range prior.Bytes {
				n = n<<8 | int64(c)
			}
		}
		return true, mvcc.EncodeInt(n + op.by), true
	}
	return true, op.value, true
}

// write applies op at ts. t is nil outside of a transaction, and local is the leaseholder's clock.
func (k *modelKey) write(t *kv.Txn, ts, local hlc.Timestamp, op *operation) outcome {
	id := idOf(t)
	if k.blocked(id, kv.LockExclusive, hlc.Max) {
		return outcome{what: "locked"}
	}
	if t == nil {
		if local.IsEmpty() {
			local = ts
		}
		if n := k.newest(); !n.Timestamp.IsEmpty() && ts.LessEq(n.Timestamp) {
			return outcome{"too old", n.Timestamp}
		}
		exists, b, ok := op.after(k.newest())
		if !ok {
			return outcome{what: "failed"}
		}
		k.addVersion(mvcc.Value{Bytes: b, Exists: exists, Timestamp: ts, Local: local}, rowNotes{ends: op.rowEnds(0)})
		return outcome{what: "ok"}
	}
	if k.highest(id) > t.Epoch {
		return outcome{what: "stale"}
	}
	in := k.intent
	prior, own := k.newest(), false
	at := t.WriteTS
	if in != nil {
		at = at.Forward(in.ts)
		if in.epoch < t.Epoch {
			in = nil
		}
	}
	if in != nil {
		if w, ok := in.last(t.Sequence-1, t.IgnoredSeqs); ok {
			prior, own = mvcc.Value{Bytes: w.bytes, Exists: w.exists, Timestamp: in.ts}, true
		}
		if t.Sequence <= in.writes[len(in.writes)-1].seq {
			w, ok := in.last(t.Sequence, t.IgnoredSeqs)
			exists, b, fits := op.after(prior)
			if !ok || w.seq != t.Sequence || !fits || w.exists != exists || !bytes.Equal(w.bytes, b) {
				return outcome{what: "sequence"}
			}
			return outcome{what: "ok"}
		}
	}
	if n := k.newest().Timestamp; !own && !n.IsEmpty() && (at.LessEq(n) || (op.reads() || t.Isolation.Weak()) && ts.Less(n)) {
		return outcome{"too old", n}
	}
	exists, b, ok := op.after(prior)
	if !ok {
		return outcome{what: "failed"}
	}
	if in == nil {
		if local.IsEmpty() {
			local = at
		}
		in = &modelIntent{id: id, epoch: t.Epoch, local: local}
	}
	in.ts = at
	// The next write discards those that were rolled back, so that a late copy of one cannot restore it.
	in.writes = slices.DeleteFunc(in.writes, func(w modelWrite) bool { return t.SeqIgnored(w.seq) })
	in.writes = append(in.writes, modelWrite{t.Sequence, exists, b})
	in.ends = slices.Concat(in.ends, op.rowEnds(t.Sequence))
	k.intent = in
	k.locks = slices.DeleteFunc(k.locks, func(l modelLock) bool { return l.id == id && l.epoch < t.Epoch })
	return outcome{what: "ok"}
}

// highest returns the highest epoch of the transaction's intent and locks, or -1.
func (k *modelKey) highest(id byte) int32 {
	epoch := int32(-1)
	if k.intent != nil && k.intent.id == id {
		epoch = k.intent.epoch
	}
	for _, l := range k.locks {
		if l.id == id {
			epoch = max(epoch, l.epoch)
		}
	}
	return epoch
}

// lock takes a replicated row lock, unless the transaction holds one that is as strong.
func (k *modelKey) lock(t *kv.Txn, s kv.LockStrength) outcome {
	id := idOf(t)
	if k.blocked(id, s, hlc.Timestamp{}) {
		return outcome{what: "locked"}
	}
	if k.highest(id) > t.Epoch {
		return outcome{what: "stale"}
	}
	for _, l := range k.locks {
		if l.id == id && l.epoch == t.Epoch && rowLockRank(l.strength) >= rowLockRank(s) && !t.SeqIgnored(l.seq) {
			return outcome{what: "ok"}
		}
	}
	k.locks = slices.DeleteFunc(k.locks, func(l modelLock) bool { return l.id == id && (l.epoch < t.Epoch || l.strength == s) })
	k.locks = append(k.locks, modelLock{id, t.Epoch, t.Sequence, s, t.MixedLevels})
	if k.intent != nil && k.intent.id == id && k.intent.epoch < t.Epoch {
		k.intent = nil // it is obsolete, and would block others
	}
	slices.SortFunc(k.locks, func(a, b modelLock) int {
		return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.strength, b.strength))
	})
	return outcome{what: "ok"}
}

// resolve applies the state of a transaction to its locks and its intent.
func (k *modelKey) resolve(u kv.LockUpdate) {
	id := u.Txn.ID[0]
	// Only a transaction with MixedLevels releases what it has rolled back before it ends.
	released := func(epoch int32, rolledBack bool) bool {
		early := u.Txn.MixedLevels && epoch == u.Txn.Epoch && rolledBack
		return u.Status.Finalized() || epoch < u.Txn.Epoch || early
	}
	if in := k.intent; in != nil && in.id == id {
		w, hasWrite := in.last(math.MaxInt32, u.IgnoredSeqs)
		committed := u.Status == kv.Committed && in.epoch == u.Txn.Epoch && in.ts.LessEq(u.Txn.WriteTS)
		if committed && hasWrite {
			k.addVersion(mvcc.Value{Bytes: w.bytes, Exists: w.exists, Timestamp: u.Txn.WriteTS, Local: in.local}, k.notesAtCommit(u.IgnoredSeqs))
		}
		if released(in.epoch, !hasWrite) {
			k.intent = nil
		} else if u.Status == kv.Pending {
			in.ts = in.ts.Forward(u.Txn.WriteTS)
		}
	}
	k.locks = slices.DeleteFunc(k.locks, func(l modelLock) bool {
		return l.id == id && released(l.epoch, kv.SeqIgnored(u.IgnoredSeqs, l.seq))
	})
}

// collect removes the versions that no read above the threshold sees.
func (k *modelKey) collect(threshold hlc.Timestamp) {
	var kept []mvcc.Value
	below := false
	for _, v := range k.versions {
		if threshold.Less(v.Timestamp) {
			kept = append(kept, v)
		} else if !below {
			below = true
			if v.Exists {
				kept = append(kept, v)
			}
		}
	}
	k.versions = kept
}

// refresh returns whether a read of transaction id at from is still valid at to.
func (k *modelKey) refresh(from, to hlc.Timestamp, id byte, pushed *kv.PushedTxns) outcome {
	if slices.ContainsFunc(k.versions, func(v mvcc.Value) bool { return from.Less(v.Timestamp) && v.Timestamp.LessEq(to) }) {
		return outcome{what: "changed"}
	}
	if k.blocked(id, kv.LockNone, to) && !k.intentPushedAbove(pushed, to) {
		return outcome{what: "locked"}
	}
	return outcome{what: "ok"}
}

// query looks for the write that meta describes.
func (k *modelKey) query(meta *kv.TxnMeta) mvcc.QueryIntentResult {
	in := k.intent
	if in == nil || in.id != meta.ID[0] || in.epoch != meta.Epoch || in.writes[len(in.writes)-1].seq < meta.Sequence {
		return mvcc.QueryIntentResult{}
	}
	return mvcc.QueryIntentResult{Found: true, At: in.ts, Proven: in.ts.LessEq(meta.WriteTS)}
}

// clone returns a deep copy.
func (k modelKey) clone() *modelKey {
	k.versions, k.locks = slices.Clone(k.versions), slices.Clone(k.locks)
	if k.intent != nil {
		in := *k.intent
		in.writes = slices.Clone(in.writes)
		k.intent = &in
	}
	return &k
}

// equal reports whether two states of a key are the same.
func (k *modelKey) equal(o *modelKey) bool {
	return slices.EqualFunc(k.versions, o.versions, sameVersion) && slices.Equal(k.locks, o.locks) && reflect.DeepEqual(k.intent, o.intent)
}
