package cluster

import (
	"time"

	"simulacrum/cluster/internal/waits"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// waitsPoll is how often a client reports the progress of WaitsTest, whose rounds can take minutes.
const waitsPoll = 500 * time.Millisecond

// WaitsTest is like LayerTest for the test of the package waits, which runs in the background until
// the simulation ends. Only the first client may call it, because the test crashes the others.
func (s *Session) WaitsTest() func(t env.Task) (calls int, mismatch, err error) {
	c := s.client.cluster
	cfg := waits.Config{Cluster: c, CatchUp: c.catchUp, MaxOffset: c.cfg.MaxOffset, WeakLevels: c.cfg.Isolation.Honor}
	for _, n := range c.nodes {
		cfg.Machines = append(cfg.Machines, n.machine.Machine)
	}
	for _, other := range c.clients[1:] {
		cfg.Clients = append(cfg.Clients, other.Name())
	}
	cfg.Connect = func(client, gateway string) waits.Endpoint {
		session := c.endpoint(client).(*Client).session
		session.remote.Gateways().Set([]string{gateway})
		return waits.Endpoint{Process: session.env, RPC: session.rpc, DB: session.db}
	}
	test := waits.New(cfg)
	c.sim.Go("waits test", test.Run)
	reported := 0
	return func(t env.Task) (calls int, mismatch, err error) {
		err = t.Sleep(waitsPoll)
		total, mismatch := test.Progress()
		calls, reported = total-reported, total
		return calls, mismatch, err
	}
}

// catchUp returns a function that reports whether all replicas have applied what any has applied by now.
func (c *Cluster) catchUp() (done func() bool) {
	visit := func(fn func(*replica.Replica) bool) {
		for _, n := range c.nodes {
			if n.server != nil {
				n.server.VisitReplicas(fn)
			}
		}
	}
	goals := map[kv.RangeID]uint64{}
	visit(func(r *replica.Replica) bool {
		goals[r.RangeID()] = max(goals[r.RangeID()], r.State().AppliedIndex)
		return true
	})
	return func() bool {
		reached := true
		visit(func(r *replica.Replica) bool {
			reached = reached && r.State().AppliedIndex >= goals[r.RangeID()]
			return reached
		})
		return reached
	}
}
