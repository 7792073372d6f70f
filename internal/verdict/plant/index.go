package plant

import (
	"slices"

	"simulacrum/checker/history"
)

// Options say how the checks of a history interpret it.
type Options struct {
	// Keys are those that the checks judge; nil means all.
	Keys []string
	// Initial returns the value of a key before its first write; nil means absent.
	Initial func(key string) history.Value
	// Stored is set if the checks have the stored versions, whose timestamps order all writes.
	Stored bool
	// FailuresObserve is set if every failed compare-and-set found another value, whatever its error.
	FailuresObserve bool
	// Write is the action that changes a key without recorded writes; 0 means history.Write.
	Write history.F
	// Judged reports whether the checks look at the reads of an operation; nil means all.
	Judged func(*history.Op) bool
}

// Index holds the reads and writes of a history by key. Several checks can share one. It is built
// on first use, so a failed check does not pay for it.
type Index struct {
	history *history.History
	options Options

	byName       map[string]*key
	keys         []*key  // in order of appearance
	reads        []*read // in the order of the history
	acknowledged int     // writes
	covered      []*loss // nil until coveredLosses has run
}

// NewIndex returns the index of a history, which it never modifies.
func NewIndex(h *history.History, o Options) *Index { return &Index{history: h, options: o} }

type key struct {
	name    string
	initial history.Value
	ops     []int // indexes of the operations that have one of reads or writes
	reads   []*read
	writes  []*write // without failed ones
	// firstWrite is the acknowledged write that began first, or nil.
	firstWrite *write
}

// access is an action on one key, with the value that it found or its argument.
type access struct {
	key           *key
	op            *history.Op
	index, action int // of op in the history, and of the action in op
	f             history.F
	value         history.Value
}

type write struct{ access }

// read is an observation of a key. It includes conditions and the results of increments.
type read struct {
	access
	// afterOwnWrite is set if the operation had written the key before.
	afterOwnWrite bool
}

// isCurrent reports whether r is a plain read that must reflect all acknowledged writes. A
// condition does not count: after a loss it would have failed, which not all models check.
func (r *read) isCurrent() bool {
	return r.op.Outcome == history.OK && !r.op.Stale && (!r.f.Writes() || r.f == history.Dequeue)
}

// replaces reports whether an action overwrites the whole value.
func replaces(f history.F) bool { return f == history.Write || f == history.CAS || f == history.Delete }

func (x *Index) build() {
	if x.byName != nil {
		return
	}
	x.byName = map[string]*key{}
	x.collectKeys()
	for i := range x.history.Ops {
		op := &x.history.Ops[i]
		for j := range op.Actions {
			a := &op.Actions[j]
			at := access{key: x.byName[a.Key], op: op, index: i, action: j, f: a.F}
			if a.F == history.Scan {
				x.addScan(at, a)
			} else if at.key != nil {
				x.addAction(at, a)
			}
		}
	}
}

// collectKeys runs before the reads are indexed, because a scan also observes later keys as absent.
func (x *Index) collectKeys() {
	judged := make(map[string]bool, len(x.options.Keys))
	for _, name := range x.options.Keys {
		judged[name] = true
	}
	add := func(name string) {
		if x.byName[name] != nil || x.options.Keys != nil && !judged[name] {
			return
		}
		k := &key{name: name, initial: history.NoKey()}
		if x.options.Initial != nil {
			k.initial = x.options.Initial(name)
		}
		x.byName[name] = k
		x.keys = append(x.keys, k)
	}
	for i := range x.history.Ops {
		for _, a := range x.history.Ops[i].Actions {
			if a.F != history.Scan {
				add(a.Key)
				continue
			}
			for _, row := range a.Result.Rows() {
				add(row.Key)
			}
		}
	}
}

func (x *Index) addAction(at access, a *history.Action) {
	ok := at.op.Outcome == history.OK
	switch {
	case ok && a.F == history.CAS:
		x.addRead(at, a.Expect)
	case ok && (a.F == history.Read || a.F == history.Increment || a.F == history.Dequeue),
		at.op.Outcome == history.Fail && at.op.Err == history.ConditionFailed:
		x.addRead(at, a.Result)
	}
	if !a.F.Writes() || at.op.Outcome == history.Fail {
		return
	}
	k := at.key
	k.touch(at.index)
	if a.F == history.Dequeue {
		return
	}
	at.value = a.Arg
	if a.F == history.Delete {
		at.value = history.NoKey()
	}
	// Other operations can see only the last value that a transaction gives a register.
	if last := k.writeOf(at.op); last != nil && replaces(a.F) && replaces(last.f) {
		last.access = at
		return
	}
	w := &write{at}
	k.writes = append(k.writes, w)
	if ok {
		x.acknowledged++
		if k.firstWrite == nil || w.op.Call < k.firstWrite.op.Call {
			k.firstWrite = w
		}
	}
}

func (x *Index) addScan(at access, a *history.Action) {
	if at.op.Outcome != history.OK || a.Result.IsNone() {
		return
	}
	add := func(k *key, v history.Value) {
		if k == nil {
			return
		}
		if n := len(k.reads); n == 0 || k.reads[n-1].op != at.op || k.reads[n-1].action != at.action {
			at.key = k
			x.addRead(at, v)
		}
	}
	for _, row := range a.Result.Rows() {
		add(x.byName[row.Key], row.Value)
	}
	// The other keys that the scan covers were absent.
	for _, row := range a.Arg.Rows() {
		add(x.byName[row.Key], history.NoKey())
	}
	if a.Arg.Rows() == nil {
		for _, k := range x.keys {
			add(k, history.NoKey())
		}
	}
}

func (x *Index) addRead(at access, v history.Value) {
	if v.IsNone() || x.options.Judged != nil && !x.options.Judged(at.op) {
		return
	}
	at.value = v
	r := &read{at, at.key.writeOf(at.op) != nil}
	at.key.touch(at.index)
	at.key.reads = append(at.key.reads, r)
	x.reads = append(x.reads, r)
}

func (k *key) touch(op int) {
	if len(k.ops) == 0 || k.ops[len(k.ops)-1] != op {
		k.ops = append(k.ops, op)
	}
}

// writeOf returns the latest write of the operation that is being indexed, or nil.
func (k *key) writeOf(op *history.Op) *write {
	if n := len(k.writes); n > 0 && k.writes[n-1].op == op {
		return k.writes[n-1]
	}
	return nil
}

// readsByOp returns, for each acknowledged operation, its reads of what others wrote.
func (x *Index) readsByOp() [][]*read {
	reads := filter(x.reads, func(r *read) bool { return r.op.Outcome == history.OK && !r.afterOwnWrite })
	var groups [][]*read
	for from, to := 0, 1; to <= len(reads); to++ {
		if to == len(reads) || reads[to].op != reads[from].op {
			groups = append(groups, reads[from:to])
			from = to
		}
	}
	return groups
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

// elements returns the integers of a list or of a single value.
func elements(v history.Value) []int64 {
	if n, ok := v.Int(); ok {
		return []int64{n}
	}
	return v.List()
}
