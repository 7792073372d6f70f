package realrun

import (
	"slices"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
)

// Real nodes with default timers serve again within 10 s. Each link and each node fails in turn, so
// some of the faults hit the leaseholder.
func TestFailover(t *testing.T) {
	soak.Only(t)
	r := startScenario(t, `name = "test"
duration = "10m"
faults = { from = "0s", to = "0s" }
clocks = { spread = "0%" }
workload = { name = "register", think = "50ms", client-timeout = "10s" }
topology = { ranges = 1, region = [{ name = "local", zones = ["a", "b", "c"], nodes = 1, clients = 6 }] }`)
	target, nodes := r.Deployment.Target(), []string{"n1", "n2", "n3"}
	r.await("a write", func() bool { return r.wroteSince(0) })
	for _, n := range nodes {
		r.await("the start of "+n, func() bool { return r.host.members[n].address != "" })
	}
	// Clients have left a gateway that started late. After a restart, each uses the one in its zone again.
	for _, c := range target.Topology().Clients {
		target.Crash(c.Name)
		target.Start(c.Name)
	}

	// The cuts come first, because clients leave a paused gateway permanently.
	for i := range nodes {
		r.Advance(r.Sim.Now().Add(5 * time.Second))
		ends := []string{nodes[i], nodes[(i+1)%3]}
		cut := target.Cut(ends, ends, nemesis.Drop)
		r.wantService("cut of "+ends[0]+" and "+ends[1], nodes[:1], nodes[1:2], nodes[2:])
		cut.Heal()
	}
	for _, n := range nodes {
		r.Advance(r.Sim.Now().Add(5 * time.Second))
		target.Pause(n)
		r.wantService("SIGSTOP of "+n, nodes)
		target.Resume(n)
	}
}

// wantService runs for 15 s, and fails if a group of gateways completes no write for 10 s of them.
func (r *testRun) wantService(fault string, groups ...[]string) {
	began := r.Sim.Now()
	r.Advance(began.Add(15 * time.Second))
	var longest time.Duration
	for _, gateways := range groups {
		times := []int64{int64(began), int64(r.Sim.Now())}
		for _, op := range r.Recorder.History().Ops {
			wrote := op.Outcome == history.OK && op.Actions[0].F == history.Write
			if wrote && op.Call > int64(began) && slices.Contains(gateways, op.Gateway) {
				times = append(times, op.Return)
			}
		}
		slices.Sort(times)
		for i := range times[1:] {
			longest = max(longest, time.Duration(times[i+1]-times[i]))
		}
	}
	r.t.Logf("%s: %.1f s without a write", fault, longest.Seconds())
	if longest > 10*time.Second {
		r.t.Fail()
	}
}
