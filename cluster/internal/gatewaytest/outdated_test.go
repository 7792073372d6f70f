package gatewaytest_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"simulacrum/cluster/internal/gatewaytest"
	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/replica"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

func userKey(name string) keys.Key { return append(keys.ClientStart.Clone(), name...) }

// realCluster has real stores, and loses the requests that resolve some meta records.
type realCluster struct {
	*sqltest.World
	t          *testing.T
	transport  kvclient.Transport // of the first node
	unresolved []keys.Key
	end        string // of the range that starts at a
}

type lossyTransport struct {
	kvclient.Transport
	c *realCluster
}

func (tr lossyTransport) Send(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	for _, q := range ba.Requests {
		if q.Method() == kv.ResolveIntent && slices.ContainsFunc(tr.c.unresolved, q.Span().Key.Equal) {
			return nil, &rpc.Error{Peer: "a replica", Cause: env.ErrRefused}
		}
	}
	return tr.Transport.Send(t, to, ba, timeout)
}

// newRealCluster returns a cluster in which [a, z) has split at f. The record at z still says [a, z).
func newRealCluster(t *testing.T, prefetch int64) *realCluster {
	knobs := map[string]int64{"kvclient.prefetch": prefetch, "allocator.interval": 0, "replicagc.interval": int64(time.Second)}
	c := &realCluster{World: sqltest.With(t, 6, knobs), t: t, end: "z"}
	for _, n := range slices.Backward(c.Cluster.Nodes()) {
		n.Server().Router().(*kvclient.Router).WrapTransport(func(next kvclient.Transport) kvclient.Transport {
			c.transport = next
			return lossyTransport{next, c}
		})
	}
	for _, k := range []keys.Key{userKey("a"), userKey("z")} {
		c.send(&kv.AdminSplitRequest{Key: k, SplitKey: k})
	}
	c.split("f")
	return c
}

func (c *realCluster) send(q kv.Request) {
	c.t.Helper()
	c.Do(func(t env.Task, _ env.Env, db *kv.DB) error {
		_, err := db.Batch(t, kv.Header{}, q)
		return err
	})
	c.Sleep(200 * time.Millisecond) // for followers and for the resolution of intents
}

// split splits the range that starts at a. The record of the right-hand side remains an intent.
func (c *realCluster) split(at string) {
	record := keys.Meta2Key(userKey(c.end))
	c.send(&kv.GetRequest{Key: record}) // resolves the intent of the previous change
	c.unresolved, c.end = append(c.unresolved, record), at
	c.send(&kv.AdminSplitRequest{Key: userKey(at), SplitKey: userKey(at)})
}

// rangeOf returns the newest descriptor of a key's range that any replica has.
func (c *realCluster) rangeOf(name string) *kv.RangeDescriptor {
	newest := &kv.RangeDescriptor{}
	for _, n := range c.Cluster.Nodes() {
		n.Server().VisitReplicas(func(r *replica.Replica) bool {
			if d := r.Desc(); d.ContainsKey(userKey(name)) && d.Generation > newest.Generation {
				newest = d
			}
			return true
		})
	}
	return newest
}

// move replaces all replicas of the range that starts at a.
func (c *realCluster) move() {
	d := c.rangeOf("a")
	old := d.Replicas
	for id := kv.StoreID(1); len(old) > 0; id++ {
		if _, isMember := d.Replica(id); isMember {
			continue
		}
		c.send(&kv.AdminChangeReplicasRequest{Key: userKey("a"), Changes: []kv.ReplicaChange{
			{NodeID: kv.NodeID(id), StoreID: id, To: kv.RoleVoter}, {NodeID: old[0].NodeID, StoreID: old[0].StoreID, To: kv.RoleNone},
		}})
		old = old[1:]
	}
	// A leaseholder that removes itself stays a learner, because the allocator is off. It would correct routers.
	for _, r := range c.rangeOf("a").Replicas {
		if r.Type == kv.Learner {
			c.send(&kv.AdminChangeReplicasRequest{Key: userKey("a"), Changes: []kv.ReplicaChange{{NodeID: r.NodeID, StoreID: r.StoreID, To: kv.RoleNone}}})
		}
	}
	for _, r := range d.Replicas {
		// Replica GC needs a time-out if its lookup meets one of the unresolved records.
		for i := 0; i < 30 && c.Cluster.ServerOf(r.NodeID).Replica(d.RangeID) != nil; i++ {
			c.Sleep(time.Second)
		}
		if left := c.Cluster.ServerOf(r.NodeID).Replica(d.RangeID); left != nil {
			c.t.Fatalf("n%d still has %s of %s", r.NodeID, left.Desc(), c.rangeOf("a"))
		}
	}
}

// wantServed sends each request through one new router, which must meet an outdated record.
func (c *realCluster) wantServed(h kv.Header, requests ...kv.Request) {
	c.t.Helper()
	first, before := c.Cluster.Ranges()[0], c.Sim.ProbeCount(kvclient.ProbeBehind)
	c.Do(func(t env.Task, e env.Env, _ *kv.DB) error {
		router := kvclient.NewRouter(e, c.transport, kvclient.Config{Self: 1, FirstRange: func() *kv.RangeDescriptor { return first }})
		for _, q := range requests {
			if br := router.Send(t, &kv.BatchRequest{Header: h, Requests: []kv.Request{q}}); br.Err != nil {
				return fmt.Errorf("%s: %w", kv.FormatRequest(q), br.Err)
			}
		}
		return nil
	})
	if c.Sim.ProbeCount(kvclient.ProbeBehind) == before {
		c.t.Error("the cache has refused no meta record")
	}
}

// The record at the scan's end covers the scan, and the one at its start does not.
func TestScanBetweenOutdatedRecords(t *testing.T) {
	c := newRealCluster(t, 1)
	c.split("e")
	c.split("d")
	c.wantServed(kv.Header{}, &kv.GetRequest{Key: userKey("a")}, &kv.ReverseScanRequest{Key: userKey("e"), EndKey: userKey("g")})
}

// One lookup returns two records that claim the key e. Only the first names its nodes.
func TestFirstOutdatedRecordIsUsed(t *testing.T) {
	c := newRealCluster(t, 8)
	c.move()
	c.split("e")
	c.split("d")
	c.wantServed(kv.Header{}, &kv.GetRequest{Key: userKey("a")}, &kv.GetRequest{Key: userKey("e")})
}

// The record at the scan's end names nodes that know nothing of the range at the scan's start.
func TestReverseScanAfterLeftSideMoved(t *testing.T) {
	c := newRealCluster(t, 1)
	c.move()
	// The scan starts in an earlier range, or the router would begin by looking up the moved one.
	c.wantServed(kv.Header{MaxKeys: 1}, &kv.ReverseScanRequest{Key: userKey("0"), EndKey: userKey("g")})
}

// describeRefusal returns the parts of an error on which a router acts.
func describeRefusal(err *kv.Error) string {
	if err == nil {
		return "served"
	}
	return fmt.Sprint(err.Kind, err.Descs, err.Lease)
}

func TestModelRefusesLikeRealStores(t *testing.T) {
	c := newRealCluster(t, 8)
	c.move()
	c.send(&kv.ScanRequest{Key: userKey("a"), EndKey: keys.Max}) // each range gets a lease
	var batches []*kv.BatchRequest
	for _, d := range []*kv.RangeDescriptor{c.rangeOf("a"), c.rangeOf("f"), c.rangeOf("z")} {
		for _, q := range []kv.Request{
			&kv.GetRequest{Key: userKey("b")}, &kv.GetRequest{Key: userKey("g")},
			&kv.ScanRequest{Key: userKey("b"), EndKey: userKey("g")}, &kv.ReverseScanRequest{Key: userKey("b"), EndKey: userKey("g")},
		} {
			batches = append(batches, &kv.BatchRequest{Header: kv.Header{RangeID: d.RangeID}, Requests: []kv.Request{q}})
		}
	}
	for i, n := range c.Cluster.Nodes() {
		var replicas []*replica.Replica
		n.Server().VisitReplicas(func(r *replica.Replica) bool {
			replicas = append(replicas, r)
			return true
		})
		c.DoAt(i, func(task env.Task, _ env.Env, _ *kv.DB) error {
			for _, ba := range batches {
				want := describeRefusal(n.Server().Store().Send(task, ba).Err)
				if got := describeRefusal(gatewaytest.Refusal(kv.NodeID(i+1), replicas, ba)); got != want {
					return fmt.Errorf("%s on n%d: the model returns %s, and the store %s", ba, i+1, got, want)
				}
			}
			return nil
		})
	}
}
