package weak

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker/history"
)

// txn is a committed transaction.
type txn struct {
	op     *history.Op
	reads  []read // of other transactions' writes, in program order
	writes []*write
	// session holds the acknowledged transactions of its session; the first sessionIndex of them
	// precede it. A transaction of unknown outcome has no end, so it precedes none.
	session      *session
	sessionIndex int
	// rank orders transactions where no constraint does, and pos is the place in the candidate order.
	rank, pos int
	after     []*constraint // those that lead from this transaction to later ones
	visit     int           // the last search that reached it
}

// write is the version of a key that one transaction installs.
type write struct {
	txn     *txn
	key     *key
	step    int // of the transaction's first write to the key
	index   int // among the key's versions in the candidate order
	readers []*txn
}

// read is a read of a version that the reader did not write.
type read struct {
	key  *key
	step int
	from *write // nil is the initial version
	// shown is how many of the key's shown versions a read of a list contained.
	shown int
	// sawOwn: the list also contained appends of the reader.
	sawOwn bool
}

type key struct {
	name     string
	versions []*write // in the candidate order
	// shown are the versions in the longest list that was read, in their order.
	shown          []*write
	initialReaders []*txn
	byValue        map[int64]*write
}

type session struct {
	all, acknowledged []*txn
}

// transactions is a history prepared for the search.
type transactions struct {
	txns     []*txn
	keys     []*key
	byName   map[string]*key
	sessions []*session
	// ownWriteMissed is the first read that did not return its own transaction's write.
	ownWriteMissed *violation
}

func load(h *history.History, o *Options) (*transactions, error) {
	ts := &transactions{byName: map[string]*key{}}
	committed := map[int]bool{}
	for _, id := range o.Committed {
		committed[id] = true
	}
	for i := range h.Ops {
		if op := &h.Ops[i]; committed[op.ID] {
			ts.txns = append(ts.txns, &txn{op: op})
		}
	}
	for _, t := range ts.txns {
		ts.loadWrites(t)
	}
	for _, t := range ts.txns {
		if err := ts.loadReads(t, o); err != nil {
			return nil, err
		}
	}
	ts.loadSessions(o)
	// Most systems commit in about the order in which they answer, which makes a good first guess.
	byEnd := slices.Clone(ts.txns)
	slices.SortStableFunc(byEnd, func(a, b *txn) int { return cmp.Compare(a.likelyCommit(), b.likelyCommit()) })
	for i, t := range byEnd {
		t.rank = i
	}
	return ts, nil
}

func (t *txn) likelyCommit() int64 {
	if t.acknowledged() {
		return t.op.Return
	}
	return t.op.Call
}

func (ts *transactions) key(name string) *key {
	k := ts.byName[name]
	if k == nil {
		k = &key{name: name, byValue: map[int64]*write{}}
		ts.byName[name], ts.keys = k, append(ts.keys, k)
	}
	return k
}

// writeOf returns the transaction's version of a key, or nil.
func (t *txn) writeOf(k *key) *write {
	for _, w := range t.writes {
		if w.key == k {
			return w
		}
	}
	return nil
}

func elements(v history.Value) []int64 {
	if n, ok := v.Int(); ok {
		return []int64{n}
	}
	return v.List()
}

func (ts *transactions) loadWrites(t *txn) {
	for step, a := range t.op.Actions {
		if !a.F.Writes() {
			continue
		}
		k := ts.key(a.Key)
		w := t.writeOf(k)
		if w == nil {
			w = &write{txn: t, key: k, step: step}
			t.writes, k.versions = append(t.writes, w), append(k.versions, w)
		}
		for _, n := range elements(a.Arg) {
			k.byValue[n] = w
		}
	}
}

// observations returns the keys and values that an action found.
func (ts *transactions) observations(a *history.Action) []history.Row {
	switch {
	case a.F == history.CAS:
		return []history.Row{{Key: a.Key, Value: a.Expect}}
	case a.Result.IsNone():
		return nil
	case a.F != history.Scan:
		return []history.Row{{Key: a.Key, Value: a.Result}}
	}
	rows := slices.Clone(a.Result.Rows())
	found := map[string]bool{}
	for _, row := range rows {
		found[row.Key] = true
	}
	covered := a.Arg.Rows()
	if covered == nil {
		for _, k := range ts.keys {
			covered = append(covered, history.Row{Key: k.name})
		}
	}
	for _, row := range covered {
		if !found[row.Key] {
			rows = append(rows, history.Row{Key: row.Key, Value: history.NoKey()})
		}
	}
	return rows
}

func (ts *transactions) loadReads(t *txn, o *Options) error {
	for step := range t.op.Actions {
		for _, row := range ts.observations(&t.op.Actions[step]) {
			r := read{key: ts.key(row.Key), step: step}
			if err := r.resolve(t, row.Value, o); err != nil {
				return err
			}
			if own := t.writeOf(r.key); own != nil && own.step < step && !r.sawOwn && ts.ownWriteMissed == nil {
				ts.ownWriteMissed = &violation{name: "internal", cycle: []dependency{{from: t, to: t, kind: ownWrite, key: r.key}}}
			}
			if r.sawOwn && !o.Lists {
				continue
			}
			t.reads = append(t.reads, r)
			if r.from == nil {
				r.key.initialReaders = append(r.key.initialReaders, t)
			} else {
				r.from.readers = append(r.from.readers, t)
			}
		}
	}
	return nil
}

// resolve finds the version that a read returned.
func (r *read) resolve(reader *txn, v history.Value, o *Options) error {
	if !o.Lists && o.Initial != nil && o.Initial(r.key.name).Equal(v) {
		return nil
	}
	for _, n := range elements(v) {
		switch w := r.key.byValue[n]; {
		case w == nil:
			return fmt.Errorf("transaction T%d read %d from key %s, and its writer is unknown", reader.op.ID, n, r.key.name)
		case w.txn == reader:
			r.sawOwn = true
		case w != r.from:
			r.from = w
			if !o.Lists {
				break
			}
			if r.shown++; r.shown > len(r.key.shown) {
				r.key.shown = append(r.key.shown, w)
			}
		}
	}
	return nil
}

// sources returns the versions whose writes a read observed, oldest first.
func (r *read) sources() []*write {
	if r.shown > 0 || r.from == nil {
		return r.key.shown[:r.shown]
	}
	return []*write{r.from}
}

func (ts *transactions) loadSessions(o *Options) {
	byCall := slices.Clone(ts.txns)
	slices.SortStableFunc(byCall, func(a, b *txn) int { return cmp.Compare(a.op.Call, b.op.Call) })
	current := map[string]*session{}
	for _, t := range byCall {
		name := t.op.Client + "@" + t.op.Gateway
		if o.Session != nil {
			name = o.Session(t.op)
		}
		s := current[name]
		alone := name == "" || t.op.Stale
		if s == nil || alone || len(s.acknowledged) > 0 && s.acknowledged[len(s.acknowledged)-1].op.Return >= t.op.Call {
			s = &session{}
			ts.sessions = append(ts.sessions, s)
			if !alone {
				current[name] = s
			}
		}
		t.session, t.sessionIndex = s, len(s.acknowledged)
		if s.all = append(s.all, t); t.acknowledged() {
			s.acknowledged = append(s.acknowledged, t)
		}
	}
}

// previous returns the transaction that precedes t in its session, or nil.
func (t *txn) previous() *txn {
	if t.sessionIndex == 0 {
		return nil
	}
	return t.session.acknowledged[t.sessionIndex-1]
}

func (t *txn) acknowledged() bool { return t.op.Outcome == history.OK }
