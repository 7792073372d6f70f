package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/observed"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/schema"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
)

// programs observes the transactions of SQL clients at their gateways, and keeps what they read and wrote until the run is judged. It
// changes nothing in the run.
type programs struct {
	x     *run
	ended []*program
	open  map[*program]bool // looked up only, but for finish
	names map[string]string // one copy of each key
	size  int64             // rows, writes and transactions that are kept
	// until is when there was no room for more; 0: there is.
	until  sim.Time
	window historyWindow
	over   bool // the session is: what follows are the run's own questions
}

// mostObserved bounds what is kept: some gigabytes.
const mostObserved = 30_000_000

// firstKey is where users' tables begin.
var firstKey = keys.TablePrefix(uint64(schema.FirstID))

func newPrograms(x *run) *programs {
	return &programs{x: x, open: map[*program]bool{}, names: map[string]string{}, window: historyWindow{limit: historyBytes}}
}

// Connected implements conn.Observer.
func (p *programs) Connected(node, client string) conn.Follower {
	f := &follower{all: p, gateway: node, client: client}
	if p.x.app.owns(client) {
		return applicationFollower{f}
	}
	if v := p.x.visitors; v != nil {
		if f.visitor = v.streams[client]; f.visitor != nil {
			f.client = f.visitor.name()
			f.visitor.follower = f
			return injector{f}
		}
	}
	return f
}

// follower follows one connection. It implements conn.Follower.
type follower struct {
	all             *programs
	client, gateway string
	visitor         *visitor // nil: a simulated client, which is told of everything at once
	txn             *program // the open one
	told            []*program
	answers         []answer
	commitErr       error    // forced on the commit that was reported last
	retries         int      // automatic retries by the gateway
	readAt          sim.Time // when the last read without a transaction began
	readEvent       uint64
}

// answer is a message on its way to the client, and what it tells of.
type answer struct {
	message int64
	txns    []*program
}

// Begin implements conn.Follower.
func (f *follower) Begin() kv.TxnObserver { return f.beginAt(f.all.x.sim.Now(), f.all.x.sim.Events()) }

// beginAt opens a transaction that its gateway began at the given time and event.
func (f *follower) beginAt(begin sim.Time, event uint64) kv.TxnObserver {
	p := f.all
	if p.until > 0 || p.over {
		return nil
	}
	if f.visitor != nil {
		begin = f.visitor.asked()
	}
	f.txn = &program{all: p, call: event}
	f.txn.Txn = observed.Txn{Client: f.client, Gateway: f.gateway, Begin: int64(begin), End: history.Never}
	p.open[f.txn] = true
	return f.txn
}

// BeforeRead implements conn.ReadTimer. A read may return any value that was current after this
// moment, so the time of its response must not count as its beginning.
func (f *follower) BeforeRead() { f.readAt, f.readEvent = f.all.x.sim.Now(), f.all.x.sim.Events() }

// Read implements conn.Follower. It records a whole transaction.
func (f *follower) Read(key keys.Key, r *kv.GetResponse, at hlc.Timestamp, statements []conn.Statement) {
	if f.beginAt(f.readAt, f.readEvent) == nil {
		return
	}
	f.txn.TS = history.Timestamp{Wall: at.Wall, Logical: at.Logical}
	f.txn.read(&kv.BatchRequest{}, &kv.GetRequest{Key: key}, r)
	f.End(statements)
}

// Commit implements conn.Follower.
func (f *follower) Commit(done bool, statements []conn.Statement) (cut bool) {
	if x := f.txn; x != nil && !done {
		x.committing, x.Text = true, spoken(statements)
	}
	if f.visitor != nil {
		cut, f.commitErr = f.all.x.visitors.commit(f.visitor, done, statements)
	}
	if (cut || f.commitErr != nil) && !done && f.txn != nil {
		f.txn.committing = false
	}
	return cut
}

// End implements conn.Follower.
func (f *follower) End(statements []conn.Statement) {
	x := f.txn
	if f.txn = nil; x == nil || !f.all.open[x] {
		return
	}
	x.Text = spoken(statements)
	f.all.end(x)
	if f.visitor == nil {
		x.answered(f.all.x)
		return
	}
	f.told = append(f.told, x)
}

// Answer implements conn.Follower.
func (f *follower) Answer(n int64) {
	f.answers = append(f.answers, answer{n, f.told})
	f.told = nil
}

// received is called when a program has been sent its n-th message. It reports whether all its requests are answered.
func (f *follower) received(n int64) (all bool) {
	for len(f.answers) > 0 && f.answers[0].message <= n {
		for _, x := range f.answers[0].txns {
			x.answered(f.all.x)
		}
		f.answers, all = f.answers[1:], true
	}
	return all
}

// spoken are statements that are printed when they are needed.
type spoken []conn.Statement

// String implements fmt.Stringer.
func (s spoken) String() string {
	all := make([]string, len(s))
	for i := range s {
		all[i] = s[i].String()
	}
	return strings.Join(all, "; ")
}

// program is a transaction that is observed. It implements kv.TxnObserver.
type program struct {
	observed.Txn
	all          *programs
	call, answer uint64 // events
	sent         *kv.BatchRequest
	seqs         []int32         // of Writes
	own          map[string]bool // keys that it has written; nil while Writes ascend, as in a bulk load
	committing   bool
}

// answered notes that the client knows.
func (x *program) answered(r *run) { x.End, x.answer = int64(r.sim.Now()), r.sim.Events() }

// forget begins another attempt.
func (x *program) forget() {
	x.Reads, x.Writes, x.seqs, x.own, x.committing = nil, nil, nil, nil, false
}

// leaves reports that the batch is the rollback with which a gateway that ends leaves a transaction whose commit is under way. It says nothing of how
// that ends.
func (x *program) leaves(ba *kv.BatchRequest) bool {
	end := ba.EndTxn()
	return x.committing && end != nil && !end.Commit
}

// Sends implements kv.TxnObserver.
func (x *program) Sends(ba *kv.BatchRequest, txn *kv.Txn) {
	if x.leaves(ba) {
		return
	}
	if x.sent = ba; ba.EndTxn() != nil {
		x.undo(txn) // its gateway may die before the answer comes
	}
}

// Answered implements kv.TxnObserver.
func (x *program) Answered(ba *kv.BatchRequest, br *kv.BatchResponse, txn *kv.Txn, last int32) {
	if x.leaves(ba) {
		return
	}
	x.sent = nil
	end := ba.EndTxn()
	if err := br.Err; err != nil {
		if x.Err = err.Kind.String(); err.Retryable() {
			x.forget()
		} else if end != nil && end.Commit && err.Ambiguous() {
			x.writes(ba, 0)
			return
		}
		x.committing = false
		return
	}
	x.Err = ""
	for _, r := range ba.Requests {
		if r.Method().Intents() || r == kv.Request(end) {
			last--
		}
	}
	var absent []observed.Row
	for i, r := range ba.Requests {
		if r == kv.Request(end) {
			continue
		}
		if r.Method().Intents() {
			last++
		}
		if put, ok := r.(*kv.ConditionalPutRequest); ok && !put.ExpectedExists && !put.Key.Less(firstKey) {
			// The key is new, so interning it would save nothing.
			if name := string(put.Key); x.wrote(observed.Write{Key: name}, last) {
				absent = append(slices.Grow(absent, len(ba.Requests)-i), observed.Row{Key: name, Absent: true})
			}
			continue
		}
		x.read(ba, r, br.Responses[i])
		x.write(r, last)
	}
	if len(absent) > 0 { // one read for all inserts of the batch
		x.Reads = append(x.Reads, observed.Read{Key: absent[0].Key, Rows: absent, After: int32(len(x.Writes))})
		x.all.size += int64(len(absent)) + 1
	}
	if end == nil || !end.Commit {
		return
	}
	x.committing = false
	ts := txn.ReadTS
	if txn.IsLocking() {
		ts = txn.WriteTS
	}
	x.TS = history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
	x.Stale = txn.ReadTSFixed && txn.GlobalLimit == txn.ReadTS
}

// undo marks the writes that were rolled back to a savepoint. A commit leaves them out whatever its outcome.
func (x *program) undo(txn *kv.Txn) {
	for i := range x.Writes {
		x.Writes[i].Undone = txn.SeqIgnored(x.seqs[i])
	}
}

// read notes what a request has read of users' tables, but for what the transaction had written itself.
func (x *program) read(ba *kv.BatchRequest, q kv.Request, r kv.Response) {
	if q.Span().Key.Less(firstKey) || ba.WaitPolicy > kv.WaitSkip {
		return
	}
	out := observed.Read{After: int32(len(x.Writes)), Some: ba.WaitPolicy == kv.WaitSkip}
	name := x.all.name
	row := func(k keys.Key, absent bool, wall int64, logical int32) {
		if !x.hasWritten(k) {
			out.Rows = append(out.Rows, observed.Row{Key: name(k), Absent: absent, TS: history.Timestamp{Wall: wall, Logical: logical}})
		}
	}
	switch r := r.(type) {
	case *kv.GetResponse:
		if r.Exists || !out.Some {
			row(q.Span().Key, !r.Exists, r.Timestamp.Wall, r.Timestamp.Logical)
		}
	case *kv.ScanResponse, *kv.ReverseScanResponse:
		span := kv.Covered(q, r)
		if !span.Valid() {
			return
		}
		rows, _ := kv.ScanResult(r)
		out.End = x.all.name(span.End())
		out.Rows = make([]observed.Row, 0, len(rows))
		if len(rows) > maxInternedRows {
			name = func(k keys.Key) string { return string(k) }
		}
		for i := range rows {
			row(rows[i].Key, false, rows[i].Timestamp.Wall, rows[i].Timestamp.Logical)
		}
		out.Key = x.all.name(span.Key)
		x.Reads = append(x.Reads, out)
		x.all.size += int64(len(out.Rows)) + 1
		return
	}
	if len(out.Rows) > 0 {
		out.Key = out.Rows[0].Key
		x.Reads = append(x.Reads, out)
		x.all.size += 2
	}
}

// write notes what a request has written there.
func (x *program) write(q kv.Request, seq int32) {
	if w, ok := x.all.writeOf(q); ok {
		x.wrote(w, seq)
	}
}

// writeOf returns the write of a request, if it writes a key of a user's table.
func (p *programs) writeOf(q kv.Request) (w observed.Write, ok bool) {
	k := q.Span().Key
	if !q.Method().Intents() || q.Method().Ranged() || k.Less(firstKey) {
		return w, false
	}
	return observed.Write{Key: p.name(k), Delete: q.Method() == kv.Delete}, true
}

// wrote records a write, and reports whether it is the transaction's first of that key.
func (x *program) wrote(w observed.Write, seq int32) (first bool) {
	n := len(x.Writes)
	if first = x.own == nil && (n == 0 || x.Writes[n-1].Key < w.Key); !first {
		if x.own == nil {
			x.own = make(map[string]bool, n)
			for _, earlier := range x.Writes {
				x.own[earlier.Key] = true
			}
		}
		first = !x.own[w.Key]
		x.own[w.Key] = true
	}
	if n == cap(x.Writes) {
		x.Writes = slices.Grow(x.Writes, n/2)
	}
	x.Writes, x.seqs = append(x.Writes, w), append(x.seqs, seq)
	x.all.size++
	return first
}

// hasWritten reports whether the transaction has written a key.
func (x *program) hasWritten(k keys.Key) bool {
	if x.own != nil || len(x.Writes) == 0 {
		return x.own[string(k)]
	}
	i := sort.Search(len(x.Writes), func(i int) bool { return x.Writes[i].Key >= string(k) })
	return i < len(x.Writes) && x.Writes[i].Key == string(k)
}

// writes notes all writes of a batch whose outcome is unknown.
func (x *program) writes(ba *kv.BatchRequest, seq int32) {
	for _, r := range ba.Requests {
		x.write(r, seq)
	}
}

// maxInternedRows is the largest scan whose keys are interned. The keys of a large table would cost
// more in the map, in memory and in cache misses, than a few copies do.
const maxInternedRows = 1000

// name is the one copy of a key.
func (p *programs) name(k keys.Key) string {
	if s, ok := p.names[string(k)]; ok {
		return s
	}
	s := string(k)
	p.names[s] = s
	return s
}

// end takes in a transaction that has ended, or whose gateway is gone.
func (p *programs) end(x *program) {
	delete(p.open, x)
	if x.committing && x.sent != nil {
		x.writes(x.sent, 0)
	}
	x.sent, x.own, x.seqs = nil, nil, nil
	if x.TS.IsZero() && !x.committing {
		x.Failed, x.Reads, x.Writes = true, nil, nil
	}
	p.window.add(x)
	p.ended = append(p.ended, x)
	if p.size++; p.size > mostObserved && p.until == 0 {
		p.until = p.x.sim.Now()
		p.finish()
	}
}

// committing returns the open transactions that may have committed, or that have committed but have
// not said so yet, in the order in which they began.
func (p *programs) committing() []*program {
	var all []*program
	for x := range p.open {
		all = append(all, x)
	}
	slices.SortFunc(all, func(a, b *program) int {
		return cmp.Or(cmp.Compare(a.Begin, b.Begin), strings.Compare(a.Client, b.Client))
	})
	return slices.DeleteFunc(all, func(x *program) bool { return !x.committing && x.TS.IsZero() })
}

// finish ends what is open: gateways died, or the run is over.
func (p *programs) finish() {
	left := p.committing()
	clear(p.open)
	for _, x := range left {
		p.end(x)
	}
}

// check judges transactions together with the fixture. It also returns them in the order of the history.
func (p *programs) check(all []*program, skewed bool) (checker.Verdict, *history.History, []*program) {
	slices.SortStableFunc(all, func(a, b *program) int { return cmp.Compare(a.Begin, b.Begin) })
	if p.x.fixture != nil {
		all = slices.Concat([]*program{p.fixtureTxn()}, all)
	}
	txns := make([]observed.Txn, len(all))
	for i, x := range all {
		txns[i] = x.Txn
	}
	v, h := observed.Judge(txns, observed.Options{SkewExceeded: skewed, Name: p.print})
	return v, h, all
}

// judge decides, and gives the transactions as a history with the events of its operations.
func (p *programs) judge(skewed bool) (checker.Verdict, *history.History, []harness.Moment) {
	p.finish()
	v, h, all := p.check(p.ended, skewed)
	moments := make([]harness.Moment, len(all))
	for i, x := range all {
		moments[i] = harness.Moment{Call: x.call, Answer: x.answer}
	}
	switch w := &p.window; {
	case v.Valid == checker.Violation:
	case p.until > 0:
		v.Summary += ", up to " + p.until.String() + ", when the limit on recorded reads and writes was reached"
	case w.at > 0:
		v.Summary += fmt.Sprintf("; %d earlier ones passed and were discarded, and the reads of %d were too old to check", w.discarded, w.unchecked)
	}
	return v, h, moments
}

// print names a key as people do, by the newest tables that a living node knows.
func (p *programs) print(key string) string {
	for _, n := range p.x.cluster.Nodes() {
		if s := n.Server(); s != nil {
			if text, ok := s.SQL().PrintKey(keys.Key(key)); ok {
				return text
			}
		}
	}
	return keys.Key(key).String()
}
