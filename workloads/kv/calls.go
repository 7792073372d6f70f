package kv

import (
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/sim/env"
	"simulacrum/sim/space"
	"simulacrum/workloads/driver"
)

// calls is the workload in which clients draw each call from all that the API has, whatever the
// outcome of the previous one. It has the keys and the checks of the workload "registers".
type calls struct {
	*ledger
	// byCall counts (last outcome, call), and byBatch (last outcome, call, two kinds of request).
	byCall, byBatch *space.Counter
}

func newCallsWorkload(b *driver.Base) (driver.Workload, error) {
	b.Txn.Increment = max(b.Txn.Increment, 1) // every kind of request is drawn, so the counters need their check
	return driver.Scripted(func(b *driver.Base) *calls { return &calls{ledger: newRegisterTxns(b)} })(b)
}

func (w *calls) Wants() []string { return []string{driver.KindReadWrite} }

// caller draws the calls of one transaction.
type caller struct {
	*calls
	*driver.Conversation
	t env.Task
	c *driver.Client
	// focus is the register that most requests of the transaction go to.
	focus int
}

// callKind is one method of the API. Its weight is for a transaction that is open.
type callKind struct {
	name   string
	weight int
	run    func(*caller)
}

const (
	callBatch        = "batch"
	callCommit       = "commit"
	callRollbackTo   = "rollback to savepoint"
	callRollbackToNo = "rollback to invalid savepoint"
	callRestart      = "restart"
	noRequest        = "none"
)

var callKinds = []callKind{
	{callBatch, 44, func(d *caller) { d.Send(d.t, false, d.batch(callBatch)...) }},
	{callCommit, 12, (*caller).commit},
	{"savepoint", 16, func(d *caller) { d.Savepoint(d.t) }},
	{callRollbackTo, 10, func(d *caller) { d.rollbackTo(true) }},
	{callRollbackToNo, 3, func(d *caller) { d.rollbackTo(false) }},
	{callRestart, 1, func(d *caller) { d.Restart(d.t) }},
	{"rollback", 1, func(d *caller) { d.Rollback(d.t) }},
	{"fix timestamp", 1, func(d *caller) { d.Fix(d.t) }},
	{"invalid request", 1, func(d *caller) { d.SendInvalid(d.t) }},
	setter(driver.OptionPriority, 1), setter(driver.OptionNoWait, 2), setter(driver.OptionLockTimeout, 1),
	setter(driver.OptionTimeout, 5), setter(driver.OptionDeadline, 1), setter(driver.OptionStatement, 1),
}

// notInSQL are the calls that only the key-value API has.
var notInSQL = []string{string(driver.OptionDeadline), string(driver.OptionStatement)}

// setter returns the call that sets an option to between 1 ms and 1 s.
func setter(o driver.Option, weight int) callKind {
	return callKind{string(o), weight, func(d *caller) {
		scale := time.Millisecond << d.c.Rand.IntN(10)
		d.Set(d.t, o, scale+time.Duration(d.c.Rand.Int64N(int64(scale))))
	}}
}

// requestKind generates one kind of request on the register with index i.
type requestKind struct {
	name string
	step func(d *caller, i int) driver.Step
}

const limitedScan = "limited scan"

var requestKinds = []requestKind{
	{"Get", func(d *caller, i int) driver.Step { return driver.GetStep(d.keys[i]) }},
	{"locking Get", func(d *caller, i int) driver.Step { return d.locking(driver.GetStep(d.keys[i])) }},
	{"Put", func(d *caller, i int) driver.Step { return driver.PutStep(d.keys[i], d.NextValue()) }},
	{"ConditionalPut", func(d *caller, i int) driver.Step {
		expect, _ := d.Known(d.keys[i])
		return casStep(d.keys[i], expect, d.NextValue())
	}},
	{"InitPut", func(d *caller, i int) driver.Step {
		s := casStep(d.keys[i], history.NoKey(), d.NextValue())
		s.Op.Kind = driver.InitPut
		return s
	}},
	{"Delete", func(d *caller, i int) driver.Step {
		if d.c.SpeaksSQL() && !d.learn(d.keys[i:i+1]) {
			return driver.GetStep(d.keys[i])
		}
		return driver.DeleteStep(d.keys[i])
	}},
	{"DeleteRange", (*caller).deleteRange},
	{"Increment", func(d *caller, i int) driver.Step {
		return incrementStep(d.counters.keys[i%d.Counters], 1+d.c.Rand.Int64N(9))
	}},
	{"Scan", func(d *caller, i int) driver.Step { return d.scan(i, false) }},
	{"ReverseScan", func(d *caller, i int) driver.Step { return d.scan(i, true) }},
	{"locking scan", func(d *caller, i int) driver.Step { return d.locking(d.scan(i, d.c.Rand.IntN(2) == 0)) }},
	{limitedScan, func(d *caller, i int) driver.Step {
		s := d.scan(i, d.c.Rand.IntN(2) == 0)
		s.Op.Limit = 1 + d.c.Rand.Int64N(3)
		return s
	}},
}

// CallSpaces returns the spaces of the workload "calls", over the key-value API or over SQL.
func CallSpaces(sql bool) (byCall, byBatch *space.Space) {
	type where = map[string][]string
	var names, requests []string
	for _, k := range callKinds {
		names = append(names, k.name)
	}
	for _, k := range requestKinds {
		requests = append(requests, k.name)
	}
	last := space.Axis{Name: "last outcome", Values: driver.LastOutcomes()}
	byCall = &space.Space{Name: "key-value calls", Axes: []space.Axis{last, {Name: "call", Values: names}}, Impossible: []space.Exclusion{
		{Where: where{last.Name: {driver.LastBegun}, "call": {callRollbackTo, callRollbackToNo}}, Reason: "there is no savepoint yet"},
		{Where: where{last.Name: {driver.LastRestarted}, "call": {callRollbackTo}}, Reason: "the new attempt has no savepoint yet"},
	}}
	byBatch = &space.Space{Name: "key-value batches", Axes: []space.Axis{last, {Name: "call", Values: []string{callBatch, callCommit}},
		{Name: "first request", Values: requests}, {Name: "second request", Values: append(slices.Clone(requests), noRequest)}},
		Impossible: []space.Exclusion{
			{Where: where{"first request": {limitedScan}, "second request": requests}, Reason: "driver.Op allows a limit only for a single request"},
			{Where: where{"second request": {limitedScan}}, Reason: "driver.Op allows a limit only for a single request"},
		}}
	definite := space.Exclusion{Where: where{last.Name: {string(driver.ErrorAmbiguous)}},
		Reason: "only a commit can be ambiguous: other calls are sent again until they succeed, time out or abort the transaction"}
	byCall.Impossible, byBatch.Impossible = append(byCall.Impossible, definite), append(byBatch.Impossible, definite)
	if sql {
		byCall.Name, byBatch.Name, byBatch.Axes[1].Values = "SQL calls", "SQL batches", []string{callBatch}
		ended := []space.Exclusion{
			{Where: where{last.Name: {driver.LastRolledBack}}, Reason: "ROLLBACK ends the transaction block"},
			{Where: where{last.Name: {string(driver.ErrorAborted), driver.LastCommitFailed}}, Reason: "SQL reports this as another kind of error"},
		}
		byCall.Impossible = slices.Concat(byCall.Impossible, ended, []space.Exclusion{{Where: where{"call": notInSQL}, Reason: "SQL has no such call"}})
		byBatch.Impossible = append(byBatch.Impossible, ended...)
	}
	return byCall, byBatch
}

// Once runs one transaction. It continues for a few calls after the transaction has ended.
func (w *calls) Once(t env.Task, c *driver.Client) driver.Outcome {
	if w.byCall == nil {
		byCall, byBatch := CallSpaces(c.SpeaksSQL())
		w.byCall, w.byBatch = c.Spaces.Counter(byCall), c.Spaces.Counter(byBatch)
	}
	d := &caller{calls: w, t: t, c: c, focus: driver.HotOr(c.Rand, len(w.keys), w.Hot, w.HotPercent)}
	left, afterEnd := 4*w.Txn.Ops, c.Rand.IntN(4)
	return w.Converse(t, c, func(v *driver.Conversation) bool {
		if d.Conversation = v; v.Ended() {
			left = min(left, afterEnd)
		}
		if left--; left < 0 || c.Done() {
			return false
		}
		if c.Rand.IntN(100) < w.Txn.Long && t.Sleep(driver.Exponential(c.Rand, w.Txn.Pause)) != nil {
			return false
		}
		call := d.drawCall()
		w.byCall.Fill(v.Last, call.name)
		call.run(d)
		return true
	})
}

// drawCall returns the next call. One that this run has not made after the last outcome comes first.
// After an error all calls are equally likely, except that a restart is frequent.
func (d *caller) drawCall() callKind {
	weights := make([]int, len(callKinds))
	for i, k := range callKinds {
		switch {
		case k.name == callRollbackTo && len(d.Savepoints(true)) == 0, k.name == callRollbackToNo && len(d.Savepoints(false)) == 0:
		case slices.Contains(notInSQL, k.name) && d.c.SpeaksSQL():
		case d.byCall != nil && d.byCall.Visits(d.Last, k.name) == 0:
			weights[i] = 200
		case d.Open():
			weights[i] = k.weight
		case k.name == callRestart && !d.Ended():
			weights[i] = 30
		default:
			weights[i] = max(k.weight, 5)
		}
	}
	return callKinds[sampling.Weighted(d.c.Rand, weights...)]
}

func (d *caller) rollbackTo(valid bool) {
	numbers := d.Savepoints(valid)
	d.RollbackTo(d.t, numbers[d.c.Rand.IntN(len(numbers))])
}

// batch returns one to four requests. The kinds of the first two are the rarest of several draws.
func (d *caller) batch(call string) []driver.Step {
	r := d.c.Rand
	var kinds []requestKind
	var cell []string
	for range 3 {
		drawn := []requestKind{requestKinds[r.IntN(len(requestKinds))]}
		for drawn[0].name != limitedScan && len(drawn) < 4 && r.IntN(len(drawn)*len(drawn)+1) < 1+r.IntN(2) {
			drawn = append(drawn, requestKinds[r.IntN(len(requestKinds)-1)]) // the last kind is limitedScan
		}
		c := []string{d.Last, call, drawn[0].name, noRequest}
		if len(drawn) > 1 {
			c[3] = drawn[1].name
		}
		if cell == nil || d.byBatch.Visits(c...) < d.byBatch.Visits(cell...) {
			kinds, cell = drawn, c
		}
	}
	var steps []driver.Step
	for _, k := range kinds {
		i := d.focus
		if r.IntN(2) == 0 {
			i = driver.HotOr(r, len(d.keys), d.Hot, d.HotPercent)
		}
		steps = append(steps, k.step(d, i))
	}
	cell[0] = d.Last // learn may have made a call
	d.byBatch.Fill(cell...)
	return steps
}

// commit commits, usually together with a batch. The checkers learn the outcome of a lost commit
// from the values that it has written, so a transaction that deletes commits only if it also writes one.
func (d *caller) commit() {
	var steps []driver.Step
	if !d.c.SpeaksSQL() && d.c.Rand.IntN(4) > 0 {
		steps = d.batch(callCommit)
	}
	deletes := slices.ContainsFunc(d.Actions(), func(a history.Action) bool { return a.F == history.Delete }) ||
		slices.ContainsFunc(steps, func(s driver.Step) bool { return s.Op.Kind == driver.Delete || s.Op.Kind == driver.DeleteRange })
	if deletes && d.Open() {
		mark := driver.PutStep(d.keys[d.c.Rand.IntN(len(d.keys))], d.NextValue())
		if d.c.SpeaksSQL() || len(steps) == 1 && steps[0].Op.Limit > 0 {
			before := len(d.Actions())
			d.Send(d.t, false, mark)
			if d.Open() && len(d.Actions()) == before { // a lock timeout, for example, leaves the transaction open
				return
			}
		} else {
			steps = append(steps, mark)
		}
	}
	d.Send(d.t, true, steps...)
}

func (d *caller) locking(s driver.Step) driver.Step {
	lock := []driver.Lock{driver.SharedLock, driver.ExclusiveLock}[d.c.Rand.IntN(2)]
	return driver.Move{Lock: lock, Replicated: d.c.Rand.IntN(2) == 0}.Locked(s)
}

// scan returns a scan of a few registers around the one with index i, often in several ranges.
func (d *caller) scan(i int, reverse bool) driver.Step {
	sorted := d.sorted()
	at := slices.Index(sorted, d.keys[i])
	return driver.ScanStep(sorted[max(0, at-d.c.Rand.IntN(4)):min(len(sorted), at+1+d.c.Rand.IntN(4))], reverse)
}

// deleteRange returns the deletion of some adjacent registers, or a scan if their values are unknown.
func (d *caller) deleteRange(i int) driver.Step {
	keys := d.neighbours(i, 1+d.c.Rand.IntN(3))
	s := driver.ScanStep(keys, false)
	if d.learn(keys) {
		s.Op.Kind = driver.DeleteRange
	}
	return s
}

// learn scans adjacent registers unless the transaction knows their values, because the history
// needs the keys that a deletion removes. It reports whether they may be deleted now.
func (d *caller) learn(keys []string) bool {
	unknown := func() bool {
		return d.Open() && slices.ContainsFunc(keys, func(key string) bool { _, ok := d.Known(key); return !ok })
	}
	if unknown() {
		d.Send(d.t, false, driver.ScanStep(keys, false))
	}
	return !unknown()
}
