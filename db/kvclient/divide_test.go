package kvclient

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// A transaction that has read nothing may be moved up by the leaseholder, but not by
// several, each for itself; and not once it has read. Nor may it if its time is fixed.
func TestForwardingIsNotForParts(t *testing.T) {
	f := newToy(t, 1, []time.Duration{0}, nil, "c", "f")
	var allowed []bool
	f.mishap = func(ba *kv.BatchRequest) string { allowed = append(allowed, ba.CanForwardReadTS); return "" }
	get := func(k string) kv.Request { return &kv.GetRequest{Key: keys.Key(k)} }
	scan := &kv.ScanRequest{Key: keys.Key("a"), EndKey: keys.Key("h")}
	for i, c := range []struct {
		fix     bool
		h       kv.Header
		batches [][]kv.Request
		want    []bool
	}{
		{false, kv.Header{}, [][]kv.Request{{get("a"), get("b")}, {get("a")}}, []bool{true, false}},
		{false, kv.Header{}, [][]kv.Request{{get("a"), get("d")}}, []bool{false, false}},
		{false, kv.Header{}, [][]kv.Request{{scan}}, []bool{false, false, false}},
		{false, kv.Header{MaxKeys: 100}, [][]kv.Request{{scan}}, []bool{false, false, false}},
		{true, kv.Header{}, [][]kv.Request{{get("a")}}, []bool{false}},
	} {
		allowed = nil
		g := f.gateways[0]
		g.p.Go("client", func(task env.Task) {
			tx, _ := g.db.Begin(task, kv.TxnOptions{})
			if c.fix {
				tx.FixTimestamp(task, tx.ReadTimestamp())
			}
			for _, requests := range c.batches {
				if _, err := tx.Batch(task, c.h, requests...); err != nil {
					t.Errorf("case %d: %v", i, err)
				}
			}
		})
		f.s.RunUntil(f.s.Now() + sim.Time(time.Second))
		if len(allowed) != len(c.want) {
			t.Fatalf("case %d: %v", i, allowed)
		}
		for j := range allowed {
			if allowed[j] != c.want[j] {
				t.Errorf("case %d: %v, want %v", i, allowed, c.want)
			}
		}
	}
}

// A scan behind a write in the same batch sees it, though the leaseholder of the write dies at
// once: with a limit the parts follow each other, and an early answer would be no help.
func TestPartsAreWrittenBeforeTheNext(t *testing.T) {
	f := newToy(t, 1, []time.Duration{0}, nil, "c", "f")
	g := f.gateways[0]
	f.mishap = func(ba *kv.BatchRequest) string {
		if ba.AsyncConsensus {
			t.Errorf("answered early: %s", ba)
		}
		return ""
	}
	done := false
	g.p.Go("client", func(task env.Task) {
		tx, _ := g.db.Begin(task, kv.TxnOptions{})
		_, err := tx.Batch(task, kv.Header{MaxKeys: 5}, &kv.PutRequest{Key: keys.Key("a"), Value: []byte("1")},
			&kv.ScanRequest{Key: keys.Key("a"), EndKey: keys.Key("h")})
		done = err == nil
	})
	f.s.RunUntil(f.s.Now() + sim.Time(time.Second))
	if !done {
		t.Error("the batch failed")
	}
	wantProbes(t, f.s, ProbeDivided)
}

// The proofs before a limited scan go to each range at once, not one after another.
func TestProofsBeforeParts(t *testing.T) {
	f := newToy(t, 1, []time.Duration{0}, nil, "c", "f")
	g := f.gateways[0]
	batches := 0
	f.mishap = func(ba *kv.BatchRequest) string {
		if ba.Requests[0].Method() == kv.QueryIntent {
			batches++
		}
		return ""
	}
	g.p.Go("client", func(task env.Task) {
		tx, _ := g.db.Begin(task, kv.TxnOptions{})
		for _, k := range []string{"a", "b", "c", "d", "e", "f"} {
			if err := tx.Put(task, keys.Key(k), []byte(k)); err != nil {
				t.Error(err)
			}
		}
		if rows, err := tx.Scan(task, keys.Key("a"), keys.Key("h"), 0); err != nil || len(rows) != 6 {
			t.Errorf("%v, %v", rows, err)
		}
		tx.Rollback(task)
	})
	f.s.RunUntil(f.s.Now() + sim.Time(time.Second))
	if batches != 3 {
		t.Errorf("%d batches of proofs for three ranges", batches)
	}
}

// The parts of a scan come back in the order of keys, even if the batch begins with a
// request for a range in the middle (workload registers, seed 1).
func TestPartsAreInOrderOfKeys(t *testing.T) {
	f := newToy(t, 1, []time.Duration{0}, nil, "c", "f")
	var up, down []kv.KeyValue
	g := f.gateways[0]
	g.p.Go("client", func(task env.Task) {
		err := g.db.Txn(task, func(tx *kv.TxnHandle) error {
			for _, k := range []string{"a", "d", "g"} {
				if err := tx.Put(task, keys.Key(k), []byte(k)); err != nil {
					return err
				}
			}
			for _, k := range []string{"d", "g"} {
				br, err := tx.Batch(task, kv.Header{}, &kv.GetRequest{Key: keys.Key(k)}, &kv.ScanRequest{Key: keys.Key("a"), EndKey: keys.Key("h")},
					&kv.ReverseScanRequest{Key: keys.Key("a"), EndKey: keys.Key("h")})
				if err != nil {
					return err
				}
				up = append(up, br.Responses[1].(*kv.ScanResponse).Rows...)
				down = append(down, br.Responses[2].(*kv.ReverseScanResponse).Rows...)
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
	f.s.RunUntil(f.s.Now() + sim.Time(5*time.Second))
	if n := f.s.Findings(); len(n) > 0 {
		t.Fatal(n)
	}
	order := func(rows []kv.KeyValue) (s string) {
		for _, r := range rows {
			s += string(r.Key)
		}
		return s
	}
	if order(up) != "adgadg" || order(down) != "gdagda" {
		t.Errorf("upwards %q, downwards %q", order(up), order(down))
	}
}

// A commit whose proofs do not arrive may be one nevertheless: the record is staged and
// the writes are there. Others find that out, and so it must not be said that it failed.
// The coordinator asks, and the commit succeeds; if nothing answers it either, the commit is in doubt. If it is the record that does not arrive, it did fail.
func TestCommitWithoutProofIsInDoubt(t *testing.T) {
	for _, c := range []struct {
		lost             kv.Method
		asks             bool // the coordinator can
		fails, ambiguous bool
	}{{kv.QueryIntent, true, false, false}, {kv.QueryIntent, false, true, true}, {kv.EndTxn, false, true, false}} {
		f := newToy(t, 1, []time.Duration{0}, nil, "c", "f")
		f.mishap = func(ba *kv.BatchRequest) string {
			et := ba.EndTxn()
			if ba.Requests[len(ba.Requests)-1].Method() == c.lost && len(ba.Requests[0].Span().Key) > 0 || et != nil && !et.Commit && !c.asks {
				return "notsent"
			}
			return ""
		}
		var failed error
		g := f.gateways[0]
		g.p.Go("client", func(task env.Task) {
			tx, _ := g.db.Begin(task, kv.TxnOptions{})
			for _, k := range []string{"a", "d"} {
				if err := tx.Put(task, keys.Key(k), []byte(k)); err != nil {
					t.Error(err)
				}
			}
			_, failed = tx.CommitWith(task, kv.Header{Deadline: 2 * time.Second})
		})
		f.s.RunUntil(f.s.Now() + sim.Time(20*time.Second))
		if n := f.s.Findings(); len(n) > 0 {
			t.Fatal(n)
		}
		if (failed != nil) != c.fails || c.fails && kv.AsError(failed).Ambiguous() != c.ambiguous {
			t.Errorf("without %s, asking %t: %v", c.lost, c.asks, failed)
		}
		if c.asks {
			wantProbes(t, f.s, ProbeTxnFoundCommitted)
		}
	}
}

// A commit that writes a key again, whose write before is still in flight, does so right behind
// the proof of that, in one batch, though nothing is known of ranges: in the range of the
// record, where the write may be committed and gone before a proof that travels by itself
// arrives, and in another.
func TestProofStaysWithTheNextWrite(t *testing.T) {
	for _, written := range [][]string{{"d"}, {"a", "d"}} {
		f := newToy(t, 1, []time.Duration{0}, nil, "c", "f")
		var before kv.Request // what comes before the second write of d, in its batch
		f.mishap = func(ba *kv.BatchRequest) string {
			for i, r := range ba.Requests[1:] {
				if r.Method() == kv.Put {
					before = ba.Requests[i]
				}
			}
			return ""
		}
		g := f.gateways[0]
		g.p.Go("client", func(task env.Task) {
			tx, _ := g.db.Begin(task, kv.TxnOptions{})
			for _, k := range written {
				if err := tx.Put(task, keys.Key(k), []byte("1")); err != nil {
					t.Error(err)
				}
			}
			g.router.cache = cache{}
			if _, err := tx.CommitWith(task, kv.Header{}, &kv.PutRequest{Key: keys.Key("d"), Value: []byte("2")}); err != nil {
				t.Error(err)
			}
		})
		f.s.RunUntil(f.s.Now() + sim.Time(5*time.Second))
		if before == nil || before.Method() != kv.QueryIntent || !before.Span().Key.Equal(keys.Key("d")) {
			t.Errorf("%v written: no proof before the second write of d", written)
		}
	}
}

// Requests for one key stay in order, though the gateway learns while it divides the batch that a
// range, of which it knew a part from before a merge, is larger.
func TestOneKeyOneGroup(t *testing.T) {
	f := newToy(t, 1, []time.Duration{0}, nil, "c", "g")
	g := f.gateways[0]
	old := *f.ranges[1]
	old.EndKey, old.Generation = keys.Key("e"), 0
	g.router.cache.insert(&old)
	var order []string // of what is sent to the range
	f.mishap = func(ba *kv.BatchRequest) string {
		if ba.RangeID == old.RangeID && ba.EndTxn() == nil {
			for _, r := range ba.Requests {
				order = append(order, r.Method().String()+" "+string(r.Span().Key))
			}
		}
		return ""
	}
	g.p.Go("client", func(task env.Task) {
		tx, _ := g.db.Begin(task, kv.TxnOptions{})
		put := func(k string) kv.Request { return &kv.PutRequest{Key: keys.Key(k), Value: []byte("1")} }
		br, err := tx.Batch(task, kv.Header{}, put("d"), put("h"), put("f"), &kv.GetRequest{Key: keys.Key("d")})
		if err != nil {
			t.Error(err)
		} else if v := br.Responses[3].(*kv.GetResponse); string(v.Value) != "1" {
			t.Errorf("read %q behind a write of the same key", v.Value)
		}
		tx.Rollback(task)
	})
	f.s.RunUntil(f.s.Now() + sim.Time(5*time.Second))
	if want := []string{"Put d", "Put f", "Get d"}; !slices.Equal(order, want) {
		t.Errorf("%v, not %v", order, want)
	}
	wantProbes(t, f.s, rules.GroupsJoined)
}

// A transaction has as many writes in flight as a batch has requests, and so no room for the commit
// beside their proofs. It can commit, and read them all, nevertheless.
func TestManyInFlight(t *testing.T) {
	soak.Slow(t)
	for _, scans := range []bool{false, true} {
		f := newToy(t, 1, []time.Duration{0}, nil, "c")
		puts := make([]kv.Request, kv.MaxRequests)
		for i := range puts {
			k := fmt.Sprintf("b%05d", i)
			f.names = append(f.names, k)
			f.keys[k] = &toyKey{}
			puts[i] = &kv.PutRequest{Key: keys.Key(k), Value: []byte("1")}
		}
		slices.Sort(f.names)
		g := f.gateways[0]
		done := false
		g.p.Go("client", func(task env.Task) {
			tx, _ := g.db.Begin(task, kv.TxnOptions{})
			if _, err := tx.Batch(task, kv.Header{}, puts...); err != nil {
				t.Error(err)
			}
			if scans {
				if rows, err := tx.Scan(task, keys.Key("b"), keys.Key("c"), 0); err != nil || len(rows) != len(puts) {
					t.Errorf("%d rows, %v", len(rows), err)
				}
			}
			if err := tx.Commit(task); err != nil {
				t.Error(err)
			}
			done = true
		})
		f.s.RunUntil(f.s.Now() + sim.Time(10*time.Second))
		if m := g.txns.Metrics(); !done || m.Pipelined == 0 || m.Proofs == 0 {
			t.Errorf("done %t, %+v", done, m)
		}
	}
}

// After a condition that failed a transaction goes on, as if the batch had never been. That is
// not for a batch of which another part may have been executed, and may yet be again.
func TestTheGravestErrorCounts(t *testing.T) {
	order := []kv.ErrorKind{kv.WriteTooOld, kv.ConditionFailed, kv.Timeout, kv.TransactionAborted}
	for i, mild := range order {
		for _, grave := range order[i+1:] {
			a, b := kv.Errorf(mild, ""), kv.Errorf(grave, "")
			if worse(a, b) != b || worse(b, a) != b {
				t.Errorf("%s counts more than %s", mild, grave)
			}
		}
	}
}

// Spans that do not fit the budget cover more, never less.
func TestSpanSetForgetsNothing(t *testing.T) {
	var c spanSet
	condensed := false
	for i := range 200 {
		k := keys.Key{byte(i * 37), byte(i)}
		condensed = c.add(keys.Span{Key: k}, 60) || condensed
		if i%3 == 0 {
			c.add(keys.Span{Key: k, EndKey: keys.Key{byte(i * 37), byte(i), 9}}, 60)
		}
		for j := range i + 1 {
			found := false
			for _, s := range c.spans {
				found = found || s.ContainsKey(keys.Key{byte(j * 37), byte(j)})
			}
			if !found {
				t.Fatalf("key %d is forgotten after %d", j, i)
			}
		}
	}
	if c.bytes > 60 || !condensed {
		t.Fatalf("%d bytes, condensed %t", c.bytes, condensed)
	}
}

// A change of replicas reads who is alive, one record at a time, and must not be taken to have read
// those between, which change all the time.
func TestSystemKeysAreNotJoined(t *testing.T) {
	var c spanSet
	for _, n := range []kv.NodeID{1, 7} {
		c.add(keys.Span{Key: keys.NodeLivenessKey(n)}, 1)
	}
	for _, k := range []string{"\x06a", "\x06c"} {
		c.add(keys.Span{Key: keys.Key(k)}, 1)
	}
	if has := func(k keys.Key) bool {
		return slices.ContainsFunc(c.list(), func(s keys.Span) bool { return s.ContainsKey(k) })
	}; has(keys.NodeLivenessKey(4)) || !has(keys.NodeLivenessKey(7)) || !has(keys.Key("\x06b")) {
		t.Errorf("%v", c.list())
	}
}

// A transaction that wrote rows by the thousand into two tables has read nothing of the table between them.
func TestIndexesAreJoinedLast(t *testing.T) {
	var c spanSet
	row := func(table, n uint64) keys.Key { return keys.AppendUint(keys.IndexPrefix(table, 1), n) }
	budget := 8 * len(row(100, 0))
	for n := range uint64(200) {
		c.add(keys.Span{Key: row(100, n)}, budget)
		c.add(keys.Span{Key: row(102, n)}, budget)
	}
	if has := func(k keys.Key) bool {
		return slices.ContainsFunc(c.list(), func(s keys.Span) bool { return s.ContainsKey(k) })
	}; has(row(101, 7)) || !has(row(100, 7)) || !has(row(102, 7)) || c.bytes > budget {
		t.Errorf("%v", c.list())
	}
	for table := range uint64(20) {
		c.add(keys.Span{Key: row(200+table, 1)}, budget)
	}
	if len(c.list()) < 22 {
		t.Errorf("a few indexes were joined: %v", c.list())
	}
	for table := range uint64(500) { // more indexes than the budget has room for
		c.add(keys.Span{Key: row(200+table, 1)}, budget)
	}
	if c.tidy(); len(c.spans) > minSpans {
		t.Errorf("%d bytes of %d: %v", c.bytes, budget, c.list())
	}
}

func TestSmallSetKeepsCatalogKeysApart(t *testing.T) {
	key := func(table uint64, name string) keys.Key {
		return append(append(keys.TablePrefix(table), 0x11, 1), name...)
	}
	for table, joined := range map[uint64]bool{1: false, keys.FirstUserTable: true} {
		var c spanSet
		c.add(keys.Span{Key: key(table, "a")}, 1)
		c.add(keys.Span{Key: key(table, "c")}, 1)
		if got := c.list()[0].ContainsKey(key(table, "b")); got != joined {
			t.Errorf("table %d: %v", table, c.list())
		}
	}
}

// Whatever descriptors a batch is divided by, requests for a common key are in one group, which
// keeps them in order.
func TestOverlappingRequestsShareAGroup(t *testing.T) {
	r := &Router{p: newToy(t, 1, []time.Duration{0}, nil).gateways[0].p}
	rapid.Check(t, func(t *rapid.T) {
		var groups []*group
		for i := range 10 {
			start, width := rapid.ByteRange('d', 't').Draw(t, "start"), rapid.ByteRange(0, 4).Draw(t, "width")
			var request kv.Request = &kv.GetRequest{Key: keys.Key{start}}
			if width > 0 {
				request = &kv.ScanRequest{Key: keys.Key{start}, EndKey: keys.Key{start + width}}
			}
			margin := rapid.ByteRange(0, 2).Draw(t, "margin")
			desc := &kv.RangeDescriptor{StartKey: keys.Key{start - margin}, EndKey: keys.Key{start + width + margin + 1}}
			groups = r.assign(groups, &kv.BatchRequest{}, desc, piece{i, request}, false, 0)
		}
		var earlier []kv.Request
		for _, g := range groups {
			for _, a := range g.ba.Requests {
				if slices.ContainsFunc(earlier, func(b kv.Request) bool { return a.Span().Overlaps(b.Span()) }) {
					t.Fatalf("%s overlaps a request of another group", a.Span())
				}
			}
			earlier = append(earlier, g.ba.Requests...)
		}
	})
}
