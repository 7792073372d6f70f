package store

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// Each test here fails when the rule of closed timestamps that it names is taken away. More are
// in db/replica/closed_test.go.

// shortLag closes what is 200 ms old, before an idle range loses its lease.
var shortLag = map[string]int64{"closed.lag": int64(200 * time.Millisecond)}

// ask sends a batch to a range's replica at a node.
func (n *node) ask(h kv.Header, q kv.Request) *env.Promise[*kv.BatchResponse] {
	p := new(env.Promise[*kv.BatchResponse])
	n.proc.Go("client", func(t env.Task) {
		p.Resolve(n.store.Send(t, &kv.BatchRequest{Header: h, Requests: []kv.Request{q}}), nil)
	})
	return p
}

// answer is what ask got, which must be no error.
func (r *ruleCluster) answer(p *env.Promise[*kv.BatchResponse]) *kv.BatchResponse {
	r.t.Helper()
	r.until(time.Second, p.Ready)
	br, _ := p.Value()
	if br.Err != nil {
		r.t.Fatal(br.Err)
	}
	return br
}

// follower is a node that has not the lease.
func (r *ruleCluster) follower() *node { return r.node(r.at.id%kv.NodeID(len(r.nodes)) + 1) }

// While a command is between its evaluation and its place in the log, another that is proposed
// closes nothing where the first one writes.
func TestWritesOfThePastOverlap(t *testing.T) {
	r := &ruleCluster{cluster: newCluster(t, 1, sim.Config{Seed: 1, Knobs: shortLag, Seams: map[string]int{"evaluated, before proposing": 1024}}), t: t}
	r.do(put("first", "0"))
	r.at = r.holder()
	r.run(500 * time.Millisecond)
	r.ok(nil, put("first", "1")) // which closes all but the last 200 ms
	r.run(200 * time.Millisecond)
	old := r.now().Add(-300 * time.Millisecond)
	var open []*env.Promise[*kv.BatchResponse]
	for _, k := range []string{"a", "b", "c", "d"} {
		open = append(open, r.at.ask(kv.Header{RangeID: 1, Txn: r.begin(old)}, write(1, k, "v")))
	}
	for _, p := range open {
		r.want("written at", r.answer(p).Txn.WriteTS, old)
	}
}

// Both sides of a split stay closed: followers go on to answer reads of before, and who writes there
// has to write above.
func TestBothSidesOfASplitStayClosed(t *testing.T) {
	r := newRules(t, 3, shortLag)
	r.ok(nil, put("a", "left"))
	r.ok(nil, put("n", "right"))
	r.run(500 * time.Millisecond)
	past := r.later(-300 * time.Millisecond)
	r.ok(nil, put("first", "1"))
	r.divide("m", 8)
	r.until(time.Second, r.at.store.Replica(8).HoldsLease)
	for id, k := range map[kv.RangeID]string{1: "a", 8: "n"} {
		before := r.sim.ProbeCount(replica.ProbeServedClosed)
		r.answer(r.follower().ask(kv.Header{RangeID: id, Timestamp: past}, get(k)))
		r.want("reads without the lease", r.sim.ProbeCount(replica.ProbeServedClosed)-before, 1)
		late := r.answer(r.at.ask(kv.Header{RangeID: id, Txn: r.begin(past.Add(-time.Millisecond))}, write(1, k, "late")))
		if late.Txn.WriteTS.LessEq(past) {
			t.Errorf("r%d: written at %s, closed to %s at least", id, late.Txn.WriteTS, past)
		}
	}
}

// divide splits the range, as Store.divide does, but for the index.
func (r *ruleCluster) divide(at string, id kv.RangeID) {
	r.t.Helper()
	left := *r.at.store.Replica(1).Desc()
	left.Generation++
	right := left
	left.EndKey, right.StartKey, right.RangeID = key(at), key(at), id
	txn := r.begin(r.now())
	txn.Key = keys.RangeDescriptorKey(left.StartKey)
	commit := &kv.EndTxnRequest{RequestHeader: numbered(3), Key: txn.Key, Commit: true,
		Trigger: &kv.CommitTrigger{Split: &kv.SplitTrigger{Left: left, Right: right}}}
	for i, d := range []*kv.RangeDescriptor{&left, &right} {
		k := keys.RangeDescriptorKey(d.StartKey)
		r.ok(txn, &kv.PutRequest{RequestHeader: numbered(int32(i + 1)), Key: k, Value: d.Encode(nil)})
		commit.LockSpans = append(commit.LockSpans, keys.Span{Key: k})
	}
	r.ok(txn, commit)
	r.until(time.Second, func() bool { return r.follower().store.Replica(id) != nil })
}

// Nothing is said of what is closed as long as nobody reads it without the lease, nor some time
// after the last such read.
func TestClosedOnDemand(t *testing.T) {
	r := newRules(t, 3, nil)
	said := 0
	r.hold = func(_, _ kv.NodeID, m *replica.Message) bool {
		if m.Follows || m.Closed != (replica.ClosedUpdate{}) {
			said++
		}
		return false
	}
	count := func(d time.Duration) int { // while somebody writes, so that the lease stays
		said = 0
		for range d / time.Second {
			r.ok(nil, put("a", "v"))
			r.run(time.Second)
		}
		return said
	}
	r.want("said before anybody reads", count(10*time.Second), 0)
	r.answer(r.follower().ask(kv.Header{RangeID: 1, Timestamp: r.later(-5 * time.Second)}, get("a")))
	if n := count(20 * time.Second); n < 50 {
		t.Errorf("said %d times in the 20 seconds after a read", n)
	}
	count(11 * time.Second)
	r.want("said half a minute after the last read", count(20*time.Second), 0)
}

// Who does not have the lease says so at once, though its disk does not answer and it may serve
// nothing: the nearest replica is asked first for what is past.
func TestRefusedAtOnce(t *testing.T) {
	r := newRules(t, 3, nil)
	r.ok(nil, put("a", "v"))
	n := r.follower()
	n.clock.SetBound(n.clock.Now())
	p := n.ask(kv.Header{RangeID: 1}, get("a"))
	r.until(100*time.Millisecond, p.Ready)
	if br, _ := p.Value(); br.Err == nil || br.Err.Kind != kv.NotLeaseholder {
		t.Errorf("answered %s", br)
	}
}

// A read that may have to see many values that lie in the future moves above all of them at once.
func TestManyValuesOfTheFuture(t *testing.T) {
	r := newRules(t, 3, nil)
	r.ok(nil, put("a", "v"))
	r.at.store.Replica(1).CloseAhead(true)
	for i := range 14 {
		r.at.ask(kv.Header{RangeID: 1}, put(string(rune('b'+i)), "v"))
		r.run(10 * time.Millisecond)
	}
	r.run(400 * time.Millisecond)
	br := r.answer(r.at.ask(kv.Header{RangeID: 1}, &kv.ScanRequest{Key: key("a"), EndKey: key("z")}))
	if n := len(br.Responses[0].(*kv.ScanResponse).Rows); n < 15 {
		t.Errorf("%d rows", n)
	}
}
