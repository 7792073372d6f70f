package server

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// divide asks for a split at one of a few keys.
func (m *moves) divide() {
	k := dialogueKey(rapid.SampledFrom([]string{"g", "m", "p"}).Draw(m.t, "at"))
	n := m.anyNode()
	m.ask(n, 20*time.Second, func(t env.Task) {
		if _, err := n.db.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: k, SplitKey: k}); err == nil {
			m.done++
		}
	})
}

// unite asks for a merge of a range with counters with its neighbour.
func (m *moves) unite() {
	k := dialogueKey(rapid.SampledFrom(counted[:]).Draw(m.t, "key"))
	n := m.anyNode()
	m.ask(n, 20*time.Second, func(t env.Task) {
		if _, err := n.db.Batch(t, kv.Header{}, &kv.AdminMergeRequest{Key: k}); err == nil {
			m.merged++
		}
	})
}

// hand has a lease handed over.
func (m *moves) hand() {
	q := &kv.TransferLeaseRequest{Key: dialogueKey(rapid.SampledFrom(counted[:]).Draw(m.t, "key")), Target: kv.StoreID(rapid.IntRange(1, replicas).Draw(m.t, "to"))}
	n := m.anyNode()
	m.ask(n, 10*time.Second, func(t env.Task) { _, _ = n.db.Batch(t, kv.Header{}, q) })
}

// readable checks that every counter can be read and written, and that no increment is
// lost or happened twice.
func (m *moves) readable() {
	n := m.w.node(1)
	for _, k := range counted {
		read := false
		m.ask(n, time.Minute, func(t env.Task) {
			is, err := n.db.Inc(t, dialogueKey(k), 0)
			for err != nil && t.Err() == nil { // what was begun before may have to be given up first
				is, err = n.db.Inc(t, dialogueKey(k), 0)
			}
			if err != nil {
				m.tb.Fatalf("%s cannot be counted: %s\n%s", k, err, m)
			}
			if is < m.sure[k] || is > m.maybe[k] {
				m.tb.Fatalf("%s is %d after %d increments, of which %d are sure\n%s", k, is, m.maybe[k], m.sure[k], m)
			}
			read = true
		})
		m.until(time.Minute, "nobody counts", func() bool { return read })
	}
}

// tiled says where the ranges of all nodes are not the same, or do not hold every key once.
func (m *moves) tiled() string {
	var first []*kv.RangeDescriptor
	for _, n := range m.w.nodes[:replicas] {
		var descs []*kv.RangeDescriptor
		n.server.Store().VisitReplicas(func(r *replica.Replica) bool {
			descs = append(descs, r.Desc())
			return true
		})
		slices.SortFunc(descs, func(a, b *kv.RangeDescriptor) int { return a.StartKey.Compare(b.StartKey) })
		end := keys.Min
		for _, d := range descs {
			if !d.StartKey.Equal(end) {
				return "a gap, or an overlap, at " + end.String()
			}
			end = d.EndKey
		}
		if !end.Equal(keys.Max) {
			return "nothing above " + end.String()
		}
		if first == nil {
			first = descs
		}
		if !slices.EqualFunc(first, descs, func(a, b *kv.RangeDescriptor) bool { return a.String() == b.String() }) {
			return "nodes do not agree"
		}
	}
	return ""
}

// calm ends all faults, and checks that the ranges serve and hold each key once.
func (m *moves) calm() {
	m.heal()
	m.until(time.Minute, "nodes do not start", func() bool {
		m.start()
		return !slices.ContainsFunc(m.w.nodes, func(n *node) bool { return n.server == nil })
	})
	m.until(3*time.Minute, "steps do not end", func() bool { return m.open == 0 })
	m.readable()
	for tries := 0; m.tiled() != ""; tries++ {
		if tries == 60 {
			m.tb.Fatalf("%s\n%s", m.tiled(), m)
		}
		m.w.run(time.Second)
		m.check()
	}
}

// TestMerges claims: whatever splits, merges and transfers of leases are asked for, by whomever
// and side by side, and whatever nodes die and links are cut meanwhile, no increment that was
// acknowledged is lost and none happens twice; no range stays frozen; and in the end every
// node has every key in one range, the same as the others.
func TestMerges(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 20)
	done, merged := 0, 0
	rapid.Check(t, func(rt *rapid.T) {
		m := newMoves(t, rt, rapid.Uint64Range(1, 1<<32).Draw(rt, "seed"))
		m.t = rt
		defer m.w.sim.Close()
		actions := []func(){m.count, m.count, m.count, m.divide, m.unite, m.unite, m.hand, m.run, m.run, m.run, m.kill, m.start, m.cut, m.heal}
		for range rapid.IntRange(1, 60).Draw(rt, "actions") {
			actions[rapid.IntRange(0, len(actions)-1).Draw(rt, "action")]()
		}
		m.calm()
		done, merged = done+m.done, merged+m.merged
	})
	if done == 0 || merged == 0 {
		t.Errorf("%d splits and %d merges succeeded", done, merged)
	}
}

// TestCrashAtEveryStepOfAMerge claims: whichever node loses its power at whichever moment of a
// merge, and be it all of them at once, the two ranges are whole in the end, or the one is, and
// what was written before is there.
func TestCrashAtEveryStepOfAMerge(t *testing.T) {
	soak.Slow(t)
	crashAtEveryStep(t, &kv.AdminMergeRequest{Key: dialogueKey("a")}, 260*time.Millisecond, 5*time.Second, func(w *world) bool {
		return w.node(1).server.Store().Replica(3) == nil
	})
}

// TestCrashAtEveryStepOfASplit claims the same of a split. Who asks for one asks again when the
// nodes are back, and so must give up before that, or there would always be two ranges.
func TestCrashAtEveryStepOfASplit(t *testing.T) {
	soak.Slow(t)
	at := dialogueKey("c")
	crashAtEveryStep(t, &kv.AdminSplitRequest{Key: at, SplitKey: at}, 180*time.Millisecond, 180*time.Millisecond, func(w *world) bool {
		return w.node(1).server.Store().Replica(2).Desc().EndKey.Equal(at)
	})
}

// crashAtEveryStep has a client ask for a change of ranges, for at most so long, and nodes lose their
// power at one moment of what it takes after another. In the end it must have been made for some
// moments, and not for others.
func crashAtEveryStep(t *testing.T, q kv.Request, takes, patience time.Duration, made func(*world) bool) {
	committed, aborted := 0, 0
	const step = 4 * time.Millisecond
	all := [][]kv.NodeID{{1}, {2}, {3}, {1, 2}, {1, 2, 3}}
	for i, victims := range all {
		for at := time.Duration(0); at < takes; at += step {
			if !soak.Sampled(2*i+int(at/step), 2*len(all)) { // the victims take turns at every second moment
				continue
			}
			m := newMoves(t, t, 1)
			for _, k := range counted {
				m.ask(m.w.node(4), time.Minute, func(t env.Task) {
					if _, err := m.w.node(4).db.Inc(t, dialogueKey(k), 1); err == nil {
						m.sure[k], m.maybe[k] = 1, 1
					}
				})
			}
			m.until(10*time.Second, "nobody counts", func() bool { return m.open == 0 })
			m.ask(m.w.node(4), patience, func(t env.Task) { _, _ = m.w.node(4).db.Batch(t, kv.Header{}, q) })
			m.w.run(at)
			for _, id := range victims {
				n := m.w.node(id)
				n.machine.Kill("test")
				n.disk.PowerLoss()
			}
			m.w.run(50 * time.Millisecond)
			m.calm()
			if made(m.w) {
				committed++
			} else {
				aborted++
			}
			m.w.sim.Close()
		}
	}
	if committed == 0 || aborted == 0 {
		t.Errorf("%s was committed %d times, and aborted %d times", q.Method(), committed, aborted)
	}
}

// A range that was merged away leaves nothing in memory: what its replicas kept of their logs is
// accounted for, and a node that seems to hold too much ends itself.
func TestMergesLeaveNoMemory(t *testing.T) {
	w := newWorld(t, map[string]int64{"storage.memtable": 64 << 10, "storage.cache": 64 << 10}, nil)
	at, value := dialogueKey("p"), make([]byte, 100<<10)
	var before [replicas]int64
	for i := range 12 {
		for _, q := range []kv.Request{&kv.AdminSplitRequest{Key: at, SplitKey: at}, &kv.PutRequest{Key: at, Value: value},
			&kv.AdminMergeRequest{Key: dialogueKey("m")}} {
			if err := asked(w, q); err != nil {
				t.Fatal(err)
			}
		}
		w.run(time.Second)
		for k, n := range w.nodes[:replicas] {
			if held := n.proc.MemoryHeld(); i == 1 {
				before[k] = held
			} else if i == 11 && held-before[k] > 256<<10 {
				t.Errorf("n%d holds %d KiB more than ten merges ago", n.id, (held-before[k])>>10)
			}
		}
	}
}

// What both sides of a merge were asked for the whole is taken to be asked for, wherever the right
// side's lease was: a range that seemed idle would take in the next one, and be divided again.
func TestMergeAddsLoad(t *testing.T) {
	for _, at := range []kv.StoreID{1, 2} { // r2 is with n1
		w := newWorld(t, map[string]int64{"allocator.load.window": int64(10 * time.Second)}, nil)
		if err := asked(w, &kv.TransferLeaseRequest{Key: dialogueKey("q"), Target: at}); err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{"a", "q", "q", "q"} {
			w.node(5).proc.Go("client", func(t env.Task) {
				for t.Sleep(50*time.Millisecond) == nil {
					_, _ = w.node(5).db.Get(t, dialogueKey(key))
				}
			})
		}
		w.run(20 * time.Second)
		load := func(id kv.RangeID) int64 {
			_, r := w.replica(id)
			return r.Load().Requests
		}
		left, right := load(2), load(3)
		if err := asked(w, &kv.AdminMergeRequest{Key: dialogueKey("a")}); err != nil {
			t.Fatal(err)
		}
		if n := load(2); n < (left+right)*9/10 || n > (left+right)*11/10 {
			t.Errorf("the right side's lease was with n%d: %d requests a second after a merge of ranges with %d and %d", at, n, left, right)
		}
		var origin int64
		_, r := w.replica(2)
		r.VisitOrigins(func(gateway kv.NodeID, n int64) {
			if gateway == 5 {
				origin = n
			}
		})
		if at == 1 && origin < right {
			t.Errorf("%d requests a second by n5, of which the right side had %d", origin, right)
		}
	}
}
