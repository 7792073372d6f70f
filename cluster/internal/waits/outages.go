package waits

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// outage is a fault of one node.
type outage struct {
	name string
	// begin returns the function that ends the fault.
	begin func(t env.Task, node kv.NodeID) (heal func())
	// failover is the time within which the other nodes serve all ranges. It is 0 if they need not.
	failover time.Duration
}

func (x *Test) outages() []outage {
	c := x.Cluster
	stop := func(how func(name string) bool) func(env.Task, kv.NodeID) func() {
		return func(t env.Task, node kv.NodeID) func() {
			name, process := x.nodeName(node), x.Machines[node-1].Proc()
			how(name)
			x.require(t, server.DrainLimit+x.prompt, name+" has not stopped", func() bool { return !process.Alive() })
			x.abandonSessions(node)
			// The nemesis restarts each dead node after a moment. On a paused machine, it does not boot.
			c.Pause(name)
			return func() {
				c.Resume(name)
				c.Start(name)
			}
		}
	}
	cut := func(from, to []string) func() { return c.Cut(from, to, oneOf(x, nemesis.Drop, nemesis.Hold)).Heal }
	return []outage{
		{"crash", stop(c.Crash), x.failover},
		{"power loss", stop(func(name string) bool { return c.PowerLoss([]string{name}) > 0 }), x.failover},
		{"stop", stop(c.Stop), x.failover},
		// No lease has to expire after a drain.
		{"drain", stop(c.Drain), x.election + x.retry},
		{"pause", func(_ env.Task, node kv.NodeID) func() {
			c.Pause(x.nodeName(node))
			return func() { c.Resume(x.nodeName(node)) }
		}, x.failover},
		{"isolation", func(_ env.Task, node kv.NodeID) func() {
			own := []string{x.nodeName(node)}
			healOut, healIn := cut(own, x.otherNodes(node)), cut(x.otherNodes(node), own)
			return func() {
				healOut()
				healIn()
			}
		}, x.failover},
		// A gateway that cannot reach a live leaseholder has to wait.
		{"one-way cut", func(_ env.Task, node kv.NodeID) func() {
			return cut([]string{x.nodeName(node)}, []string{oneOf(x, x.otherNodes(node)...)})
		}, 0},
	}
}

// runOutage takes a node out, and brings it back either soon or after the others have taken over.
func (x *Test) runOutage(t env.Task, node kv.NodeID) {
	if !x.isHealthy(node) {
		return // it has exited by itself, which the check deaths reports
	}
	o := oneOf(x, x.outages()...)
	isLong := o.failover > 0 && x.chance(60)
	var heal func()
	x.excuseDuring(x.orphan, func() {
		x.log("%s of n%d", o.name, node)
		x.setUnavailable(node)
		heal = o.begin(t, node)
		if isLong {
			x.requireService(t, o.failover, fmt.Sprintf("the %s of n%d", o.name, node))
		} else {
			_ = t.Sleep(x.duration(x.failover))
		}
	})
	if isLong {
		// Sessions are judged while the node is still away.
		_ = t.Sleep(x.orphan + x.duration(x.orphan))
	}
	x.excuseDuring(x.orphan, func() {
		x.log("n%d returns", node)
		heal()
		x.require(t, x.failover, x.nodeName(node)+" has not started", func() bool { return x.Cluster.ServerOf(node) != nil })
		x.setUnavailable(0)
		x.interceptTransports()
		// This comes first, because requests would wake the ranges.
		x.require(t, x.failover, "replicas have not caught up", x.CatchUp())
		x.requireService(t, x.failover, fmt.Sprintf("the return of n%d", node))
	})
}

// setUnavailable records which node is out. 0 means none.
func (x *Test) setUnavailable(node kv.NodeID) {
	x.unavailable = node
	for _, s := range x.sessions {
		s.cutOff = s.task != nil && s.gateway == node
	}
}

// abandonSessions ends the sessions of a gateway whose process has ended.
func (x *Test) abandonSessions(gateway kv.NodeID) {
	for _, s := range x.sessions {
		if s.task == nil || s.gateway != gateway {
			continue
		}
		s.done, s.pending, s.activeUntil = true, nil, x.sim.Now()
		if s.client != "" {
			x.Cluster.Crash(s.client)
		}
	}
}

// requireService requires that each healthy gateway can read each range, and can write, within a limit.
func (x *Test) requireService(t env.Task, limit time.Duration, after string) {
	began := x.sim.Now()
	var unserved []string
	for _, node := range x.healthyNodes() {
		s := x.Cluster.ServerOf(node)
		send := func(h kv.Header, request kv.Request) {
			name := fmt.Sprintf("%s through n%d", operation{request: request}, node)
			unserved = append(unserved, name)
			x.calls++
			x.goOn(node, func(t env.Task) {
				_, err := s.DB().Batch(t, h, request)
				for err != nil && t.Sleep(pollInterval) == nil {
					_, err = s.DB().Batch(t, h, request)
				}
				unserved = slices.DeleteFunc(unserved, func(other string) bool { return other == name })
			})
		}
		send(kv.Header{Deadline: limit}, put(numKeys+int(node)).request)
		s.VisitReplicas(func(r *replica.Replica) bool {
			// These reads pass the sessions' locks.
			k := slices.MaxFunc([]keys.Key{r.Desc().StartKey, keys.TablePrefix(0)}, slices.Compare)
			send(kv.Header{Deadline: limit, WaitPolicy: kv.WaitCommitted}, &kv.GetRequest{Key: k})
			return true
		})
	}
	if !x.await(t, limit, func() bool { return len(unserved) == 0 }) {
		x.report(fmt.Errorf("%s is not served %v after %s", unserved[0], limit, after))
	}
	x.log("waited %v for all ranges after %s", time.Duration(x.sim.Now()-began), after)
}
