package kvclient

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// linkedCluster has replicas on n1 to n3, all leases on n1, and gateways from n4 on with empty caches.
type linkedCluster struct {
	*cluster
	// beforeServe is called by each store, which returns a time-out if the task must then end.
	beforeServe func(t env.Task, at kv.NodeID, ba *kv.BatchRequest)
	lastID      uint64
}

// newLinkedCluster starts four nodes.
func newLinkedCluster(t *testing.T) *linkedCluster {
	return newLinkedClusterOf(t, []kv.NodeID{1, 2, 3, 4})
}

func newLinkedClusterOf(t *testing.T, nodes []kv.NodeID) *linkedCluster {
	store := newFakeCluster(t, 1)
	store.split(keys.Key("g"), 2)
	c := &linkedCluster{cluster: &cluster{tb: t, s: store.s, store: store, procs: map[string]*process{}}}
	c.net = network.New(c.s, network.Config{Decode: true})
	name := func(n kv.NodeID) string { return fmt.Sprintf("n%d", n) }
	for _, id := range nodes {
		p := c.start(name(id))
		local := kv.SenderFunc(func(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
			if c.beforeServe != nil {
				c.beforeServe(t, id, ba)
			}
			if t.Err() != nil {
				return kv.ErrorResponse(kv.Errorf(kv.Timeout, "before evaluation"))
			}
			return store.evaluate(id, ba)
		})
		tr := NewTransport(p, p.node, id, local, name)
		p.router = NewRouter(p, tr, Config{Self: id, WatchLeases: true, Nodes: func() []kv.NodeID { return nodes },
			FirstRange: func() *kv.RangeDescriptor { return store.ranges[0].desc }})
		ServeStore(p, p.node, local)
		ServeProxy(p, p.node, local, tr)
		p.node.Listen()
	}
	return c
}

// cut cuts directed links, given as in "n4>n1 n1>n4".
func (c *linkedCluster) cut(links string, mode network.Mode) (cuts []network.Effect) {
	for link := range strings.FieldsSeq(links) {
		from, to, _ := strings.Cut(link, ">")
		cuts = append(cuts, c.net.Cut([]string{from}, []string{to}, mode))
	}
	return cuts
}

// outcome is the result of a request, with the number of times that it has written.
type outcome struct {
	err    *kv.Error
	took   time.Duration
	writes int
}

func (c *linkedCluster) send(gateway string, q kv.Request) (out outcome) {
	c.lastID++
	p, done := c.procs[gateway], false
	p.Go("client", func(t env.Task) {
		began := p.Mono()
		out.err = p.router.Send(t, &kv.BatchRequest{Header: kv.Header{ID: c.lastID}, Requests: []kv.Request{q}}).Err
		out.took, done = p.Mono()-began, true
	})
	for !done {
		c.run(10 * time.Millisecond)
	}
	out.writes = c.store.runs[c.lastID]
	return out
}

func (c *linkedCluster) increment(gateway string) outcome {
	return c.send(gateway, &kv.IncrementRequest{Key: keys.Key("k"), By: 1})
}

func (c *linkedCluster) mustIncrement(gateway string, within time.Duration) {
	c.tb.Helper()
	if got := c.increment(gateway); got.err != nil || got.writes != 1 || got.took > within {
		c.tb.Fatalf("%d writes in %s, error %v; want one within %s", got.writes, got.took, got.err, within)
	}
}

func TestProxy(t *testing.T) {
	for _, test := range []struct{ name, gateway, cut string }{
		{"two-way", "n4", "n4>n1 n1>n4"},
		{"outbound", "n4", "n4>n1"},
		{"inbound", "n4", "n1>n4"},
		{"gateway has a replica", "n2", "n2>n1"},
		{"one follower is cut off too", "n4", "n4>n1 n2>n1"},
		{"two hops", "n4", "n4>n1 n4>n2 n3>n1"},
	} {
		for _, mode := range []network.Mode{network.Drop, network.Hold} {
			t.Run(fmt.Sprint(test.name, "/", mode), func(t *testing.T) {
				c := newLinkedCluster(t)
				cuts := c.cut(test.cut, mode)
				c.mustIncrement(test.gateway, 2*time.Second) // includes the range lookup
				for range 20 {
					c.run(700 * time.Millisecond)
					c.mustIncrement(test.gateway, 20*time.Millisecond)
				}
				wantProbes(t, c.s, rules.BatchProxied)

				for _, cut := range cuts {
					cut.Heal()
				}
				c.run(5 * time.Second)
				proxied := c.s.ProbeCount(rules.BatchProxied)
				c.mustIncrement(test.gateway, 20*time.Millisecond)
				if c.s.ProbeCount(rules.BatchProxied) != proxied {
					t.Error("the gateway uses a proxy after the link has healed")
				}
			})
		}
	}
}

// A liveness heartbeat is retried before its connection times out, and must not use it again.
func TestLatePingStartsProxying(t *testing.T) {
	c := newLinkedCluster(t)
	c.mustIncrement("n4", time.Second)
	c.cut("n4>n1", network.Drop)
	c.run(1600 * time.Millisecond)
	c.mustIncrement("n4", 20*time.Millisecond)
}

// A node behind a steadily slow link counts as reachable, so only its distance shows the need for a proxy.
func TestProxyAroundSlowLink(t *testing.T) {
	const delay = 600 * time.Millisecond
	for _, test := range []struct {
		gateway string
		slow    []string
		proxied bool
		within  time.Duration
	}{
		{"n4", []string{"n1"}, true, 20 * time.Millisecond},
		{"n2", []string{"n1"}, true, 20 * time.Millisecond},
		{"n2", []string{"n1", "n3"}, false, 3 * delay},
	} {
		c := newLinkedCluster(t)
		c.mustIncrement(test.gateway, time.Second)
		for _, peer := range []string{"n1", "n3"} {
			c.procs[test.gateway].node.Connect(peer)
		}
		gateway := []string{test.gateway}
		c.net.Degrade(gateway, test.slow, network.LinkFault{Delay: delay})
		c.net.Degrade(test.slow, gateway, network.LinkFault{Delay: delay})
		c.run(time.Minute)
		c.mustIncrement(test.gateway, test.within)
		if proxied := c.s.ProbeCount(rules.BatchProxied) > 0; proxied != test.proxied {
			t.Errorf("slow links from %s to %v: proxied is %t", test.gateway, test.slow, proxied)
		}
	}
}

func TestProxyKeepsAmbiguity(t *testing.T) {
	c := newLinkedCluster(t)
	c.cut("n4>n1", network.Drop)
	c.mustIncrement("n4", time.Second)
	c.beforeServe = func(_ env.Task, at kv.NodeID, _ *kv.BatchRequest) {
		if at == 1 { // its response is lost
			c.net.Reset([]string{"n1"}, []string{"n2", "n3"})
			c.beforeServe = nil
		}
	}
	if got := c.increment("n4"); got.err == nil || !got.err.Ambiguous() || got.writes != 1 {
		t.Errorf("%d writes, error %v; want one, and an ambiguous result", got.writes, got.err)
	}
}

func TestProxiesDoNotLoop(t *testing.T) {
	c := newLinkedCluster(t)
	c.cut("n4>n1 n4>n2", network.Drop)
	c.mustIncrement("n4", 2*time.Second)
	c.setHolder("k", 0)
	before := c.s.ProbeCount(ProbeExhausted)
	var asked int64
	c.beforeServe = func(_ env.Task, _ kv.NodeID, ba *kv.BatchRequest) {
		if ba.Writes() {
			asked++
		}
	}
	if got := c.increment("n4"); got.err == nil || got.err.Kind != kv.Timeout {
		t.Errorf("got %v, want a definite time-out", got.err)
	}
	if rounds := c.s.ProbeCount(ProbeExhausted) - before; asked != 3*rounds {
		t.Errorf("three replicas were asked %d times in %d rounds", asked, rounds)
	}
}

func TestRouterLeavesSilentReplica(t *testing.T) {
	// start makes n1 hold its requests for 8 s, while it answers pings.
	start := func(t *testing.T, gateway string, holder kv.NodeID) *linkedCluster {
		c := newLinkedCluster(t)
		c.mustIncrement(gateway, time.Second)
		c.setHolder("k", holder)
		c.beforeServe = func(t env.Task, at kv.NodeID, _ *kv.BatchRequest) {
			if at == 1 {
				_, _ = new(env.Promise[int]).Wait(t, "stalled", 8*time.Second)
			}
		}
		return c
	}
	t.Run("a read is sent again", func(t *testing.T) {
		c := start(t, "n4", 3)
		if got := c.send("n4", &kv.GetRequest{Key: keys.Key("k")}); got.err != nil || got.took >= slowAttempt+leaseCheckInterval {
			t.Errorf("error %v after %s", got.err, got.took)
		}
		wantProbes(t, c.s, rules.AttemptAbandoned)
	})
	t.Run("a remote write is ambiguous", func(t *testing.T) {
		c := start(t, "n4", 3)
		if got := c.increment("n4"); got.err == nil || !got.err.Ambiguous() || got.took > 4*time.Second {
			t.Errorf("error %v after %s", got.err, got.took)
		}
		c.mustIncrement("n4", 20*time.Millisecond)
	})
	t.Run("a write that the local store gives up is sent again", func(t *testing.T) {
		start(t, "n1", 3).mustIncrement("n1", 4*time.Second)
	})
	t.Run("a wait at the leaseholder goes on", func(t *testing.T) {
		start(t, "n4", 1).mustIncrement("n4", 9*time.Second)
	})
}

// A node that is slow to answer has lost the leases of two ranges. Only the first request waits for it
// until its attempt is slow.
func TestRouterWaitsOnceForFormerLeaseholder(t *testing.T) {
	read := &kv.GetRequest{Key: keys.Key("k")}
	otherRead, otherWrite := &kv.GetRequest{Key: keys.Key("a")}, &kv.IncrementRequest{Key: keys.Key("a"), By: 1}
	start := func(t *testing.T, stall time.Duration) *linkedCluster {
		c := newLinkedCluster(t)
		c.mustIncrement("n4", time.Second)
		c.send("n4", otherRead)
		c.setHolder("a", 3)
		c.setHolder("k", 3)
		c.beforeServe = func(t env.Task, at kv.NodeID, _ *kv.BatchRequest) {
			if at == 1 {
				_, _ = new(env.Promise[int]).Wait(t, "stalled", stall)
			}
		}
		return c
	}
	wantQuickWrite := func(t *testing.T, c *linkedCluster) {
		t.Helper()
		if got := c.send("n4", otherWrite); got.err != nil || got.writes != 1 || got.took > 20*time.Millisecond {
			t.Errorf("%d writes in %s, error %v", got.writes, got.took, got.err)
		}
	}
	t.Run("after an abandoned attempt", func(t *testing.T) {
		c := start(t, time.Minute)
		c.send("n4", read)
		wantQuickWrite(t, c)
	})
	t.Run("after a late refusal", func(t *testing.T) {
		c := start(t, slowAttempt+leaseCheckInterval/2)
		c.mustIncrement("n4", slowAttempt+leaseCheckInterval)
		wantQuickWrite(t, c)
	})
	t.Run("an attempt that was sent meanwhile", func(t *testing.T) {
		c := start(t, time.Minute)
		p := c.procs["n4"]
		p.Go("first client", func(t env.Task) { p.router.Send(t, getBatch("k")) })
		c.run(slowAttempt - 100*time.Millisecond)
		if got := c.send("n4", otherRead); got.err != nil || got.took > 2*leaseCheckInterval {
			t.Errorf("error %v after %s", got.err, got.took)
		}
	})
}

// The gateway's own store refuses at once, and calls to its silent peers fail at once. Another batch
// may evict the range's descriptor meanwhile, which the refusal then puts back.
func TestRouterPausesIfDescriptorIsUnchanged(t *testing.T) {
	c := newLinkedCluster(t)
	c.mustIncrement("n1", time.Second)
	c.setHolder("k", 0)
	c.cut("n1>n2 n1>n3", network.Drop)
	c.run(10 * time.Second)
	p := c.procs["n1"]
	rounds, most := map[time.Duration]int{}, 0
	c.beforeServe = func(_ env.Task, _ kv.NodeID, ba *kv.BatchRequest) {
		rounds[p.Mono()]++
		most = max(most, rounds[p.Mono()])
		if e := p.router.cache.find(keys.Key("k")); e != nil && most < 100 {
			p.router.evict(e)
			p.router.insert(e.desc)
		}
	}
	if got := c.increment("n1"); got.err == nil || most > 2 {
		t.Errorf("the store was asked %d times at one instant; error %v", most, got.err)
	}
}
