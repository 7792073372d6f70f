package gossip

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// However large the cluster, a node sends a bounded number of messages a second, has a
// bounded number of peers, and does not talk to everybody. BenchmarkTraffic has the curve.
func TestTrafficIsBounded(t *testing.T) {
	soak.Slow(t)
	for _, n := range []int{9, 30, 90} {
		w := newWorld(t, 1, n, nil).start()
		w.run(20 * time.Second)
		chatter(w)
		before := w.exchanges()
		w.run(20 * time.Second)
		after := w.exchanges()
		var worst int64
		for i := range after {
			worst = max(worst, after[i]-before[i])
		}
		// Each of three peers of its own choice and at most ten callers, four times a second.
		if limit := int64((20*4 + 1) * (3 + 10)); worst > limit {
			t.Errorf("%d nodes: %d exchanges of one node in 20 s, more than %d", n, worst, limit)
		}
		for i, m := range w.members {
			if len(m.g.peers) > 3 || len(m.g.incoming) > 10 {
				t.Errorf("%d nodes: %s has %d peers and %d callers", n, m.name, len(m.g.peers), len(m.g.incoming))
			}
			if n == 90 && i >= 3 && len(m.g.known) > 30 { // all begin with the first three
				t.Errorf("%s has exchanged infos with %d nodes in 40 s", m.name, len(m.g.known))
			}
		}
		w.s.Close()
	}
}

// chatter has every node publish what nodes of an idle cluster do: a liveness record
// every 3 s, a store's descriptor every 10 s.
func chatter(w *world) {
	for i, m := range w.members {
		d := &StoreDescriptor{StoreID: kv.StoreID(i + 1), NodeID: kv.NodeID(i + 1)}
		for j, every := range []time.Duration{3 * time.Second, 10 * time.Second} {
			m.p.Go("chatter", func(t env.Task) {
				t.Sleep(time.Duration(i) * every / time.Duration(len(w.members)))
				for t.Err() == nil {
					if j == 0 {
						m.g.PublishVersion(LivenessKey(kv.NodeID(i+1)), make([]byte, 20), m.g.clock.Now(), 0)
					} else {
						d.Capacity.Used++
						m.g.PublishStore(d, time.Minute)
					}
					t.Sleep(every)
				}
			})
		}
	}
}

func (w *world) exchanges() []int64 {
	var all []int64
	for _, m := range w.members {
		st := m.g.Stats()
		all = append(all, st.Exchanges+st.Served)
	}
	return all
}

// BenchmarkTraffic is a second of an idle cluster's gossip: what it costs to simulate,
// and what one node sends in it.
func BenchmarkTraffic(b *testing.B) {
	for _, n := range []int{3, 9, 30, 90} {
		b.Run(fmt.Sprintf("%d-nodes", n), func(b *testing.B) {
			w := newWorld(b, 1, n, nil).start()
			w.run(10 * time.Second)
			chatter(w)
			w.run(10 * time.Second)
			before := w.total()
			b.ResetTimer()
			for range b.N {
				w.run(time.Second)
			}
			after := w.total()
			per := func(x int64) float64 { return float64(x) / float64(b.N*n) }
			b.ReportMetric(per(after.Exchanges+after.Served-before.Exchanges-before.Served), "messages/node/s")
			b.ReportMetric(per(after.BytesSent-before.BytesSent), "bytes/node/s")
			b.ReportMetric(per(after.InfosSent-before.InfosSent), "infos/node/s")
			b.ReportMetric(per(after.Fresh-before.Fresh), "news/node/s")
		})
	}
}

func (w *world) total() (sum Stats) {
	for _, m := range w.members {
		st := m.g.Stats()
		sum.Exchanges += st.Exchanges
		sum.Served += st.Served
		sum.BytesSent += st.BytesSent
		sum.InfosSent += st.InfosSent
		sum.Fresh += st.Fresh
	}
	return sum
}

// Three nodes all choose each other. Without news each pair needs one exchange an interval, not two.
func TestMutualPeersShareIdleExchanges(t *testing.T) {
	w := newWorld(t, 1, 3, nil).start()
	w.run(10 * time.Second)
	before := w.total().Exchanges
	w.run(30 * time.Second)
	if n := w.total().Exchanges - before; n < 3*30 || n > 3*30*3/2 {
		t.Errorf("%d exchanges of three pairs in 30 s", n)
	}
}
