package adversary_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/cluster/internal/adversary"
	"simulacrum/cluster/sqltest"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// stuck is a watcher that sees no commits, and replicas that never catch up.
type stuck struct{}

func (stuck) ObserveVersions(func(keys.Key, hlc.Timestamp, kv.TxnID, history.Value)) {}
func (stuck) CommitTimestamp(kv.TxnID) (hlc.Timestamp, bool)                         { return hlc.Timestamp{}, false }
func (stuck) CaughtUp() bool                                                         { return false }
func (stuck) LeftOver() string                                                       { return "" }

// onIdleCluster runs fn with an adversary of four nodes that have no clients.
func onIdleCluster(t *testing.T, fn func(env.Task, *adversary.Test)) {
	w := sqltest.New(t, 4)
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		if _, err := db.Batch(task, kv.Header{}, &kv.AdminSplitRequest{Key: keys.ClientStart, SplitKey: keys.ClientStart}); err != nil {
			return err
		}
		_, err := db.Get(task, keys.ClientStart)
		return err
	})
	w.Sleep(time.Second)
	cfg := adversary.Config{Cluster: w.Cluster, Commits: stuck{}, Replicas: stuck{}}
	for _, n := range w.Cluster.Nodes() {
		cfg.Machines = append(cfg.Machines, n.Server().Env().(interface{ Machine() *sim.Machine }).Machine())
	}
	x := adversary.New(cfg)
	for task := w.Sim.Go("test", func(task env.Task) { fn(task, x) }); !task.Done(); {
		w.Sim.RunUntil(w.Sim.Now().Add(time.Second)) // w.Sleep needs a node that stays up
	}
}

func TestOperationIsHeldWhileAnotherRuns(t *testing.T) {
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		r := x.Leaseholder()
		before, ran := r.Desc().EndKey, false
		x.Interrupt(task, "split", 2, func(task env.Task, done func() bool) {
			ran = task.Sleep(100*time.Millisecond) == nil
			if done() || !r.Desc().EndKey.Equal(before) {
				t.Error("the split was not held")
			}
		})
		if !ran || r.Desc().EndKey.Equal(before) {
			t.Errorf("second operation ran: %t; the range is %s; want both operations to finish", ran, r.Desc())
		}
	})
}

func TestRelocateMovesTheLeaseToANewReplica(t *testing.T) {
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		before := x.Leaseholder().Desc()
		x.Relocate(task)
		_ = task.Sleep(50 * time.Millisecond) // until all replicas have applied the lease
		if holder, had := before.Replica(x.Leaseholder().Self().StoreID); had {
			t.Errorf("%s has the lease, and was already in %s", holder, before)
		}
	})
}

func TestStuckReplicaIsReported(t *testing.T) {
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		if err := x.AwaitReplicas(task); err == nil || !strings.Contains(err.Error(), "different indexes") {
			t.Errorf("got %v", err)
		}
	})
}

func TestLeaseholderLearnsOfItsSplitFromASnapshot(t *testing.T) {
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		r, snapshots := x.Leaseholder(), 0
		x.Cluster.Sim().OnProbe(func(p *sim.Proc, name env.Probe, _ int64) {
			if name == "replica: snapshot installed, before sync" && p.Machine() == x.Machines[r.Self().NodeID-1] {
				snapshots++
			}
		})
		before := r.Desc().EndKey
		x.LagBehindOwn(task, "split")
		if _ = task.Sleep(time.Second); snapshots == 0 || r.Desc().EndKey.Equal(before) {
			t.Errorf("the leaseholder has %s after %d snapshots", r.Desc(), snapshots)
		}
	})
}

func TestFollowerGetsTheLeaseOfTheNextRange(t *testing.T) {
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		right := x.Leaseholder()
		var left kv.RangeID
		for _, d := range x.Cluster.(*cluster.Cluster).Ranges() {
			if d.EndKey.Equal(right.Desc().StartKey) {
				left = d.RangeID
			}
		}
		replicas := right.Desc().Replicas
		follower := replicas[slices.IndexFunc(replicas, func(d kv.ReplicaDescriptor) bool { return d != right.Self() })]
		x.LeaseNeighbor(task, left, follower.NodeID)
		_ = task.Sleep(50 * time.Millisecond) // until all replicas have applied the lease
		if got := x.Leaseholder().Self(); got != follower {
			t.Errorf("%s has the lease, want %s", got, follower)
		}
	})
}

// A few moves use up the keys at which ranges can split, so the test starts again on a new cluster.
func TestBacklogIsAppliedInOneEvent(t *testing.T) {
	together := false
	for seed := uint64(0); seed < 50 && !together; seed++ {
		onIdleCluster(t, func(task env.Task, x *adversary.Test) {
			s := x.Cluster.Sim()
			var changedIn uint64
			s.OnProbe(func(_ *sim.Proc, name env.Probe, _ int64) {
				if strings.HasPrefix(string(name), "replica: change of replicas applied") || strings.HasPrefix(string(name), "replica: split applied") {
					together = together || changedIn == s.Events()
					changedIn = s.Events()
				}
			})
			x.Reseed(seed)
			x.BuildBacklog(task)
			_ = task.Sleep(3 * time.Second)
		})
	}
	if !together {
		t.Error("no node has applied two changes of a range together")
	}
}

func TestShutDownRestartsOneNode(t *testing.T) {
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		x.ShutDown(task)
		_ = task.Sleep(5 * time.Second)
		var deaths []string
		for _, n := range x.Cluster.(*cluster.Cluster).Nodes() {
			deaths = append(deaths, n.Deaths()...)
			if n.Server() == nil {
				t.Errorf("%s is down", n.Name())
			}
		}
		if len(deaths) != 1 {
			t.Errorf("exits: %q, want one", deaths)
		}
	})
}

func TestOvertakenChangeIsRejected(t *testing.T) {
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		rejected := false
		x.Cluster.Sim().OnProbe(func(_ *sim.Proc, name env.Probe, _ int64) {
			rejected = rejected || name == "replica: command rejected, copy or overtaken"
		})
		for i := 0; i < 10 && !rejected; i++ {
			x.Overtake(task, "replica change")
			_ = task.Sleep(5 * time.Second)
		}
		if !rejected {
			t.Error("no command was rejected")
		}
	})
}

func TestRestartsHaveAQuotaOfTheirOwn(t *testing.T) {
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		// The second restart comes within the quota's interval, and the third after it.
		for i, want := range []int{1, 1, 2} {
			x.Restart(task)
			_ = task.Sleep(7 * time.Second)
			deaths := 0
			for _, n := range x.Cluster.(*cluster.Cluster).Nodes() {
				deaths += len(n.Deaths())
			}
			if deaths != want {
				t.Errorf("%d exits after move %d, want %d", deaths, i+1, want)
			}
		}
	})
}
