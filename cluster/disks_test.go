package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// diskCluster is three nodes in one region with the ranges r2 to r6 for the keys a to e.
type diskCluster struct {
	*cluster.Cluster
	t *testing.T
	w *invariants.Watcher
}

const diskKeys = "abcde"

func newDiskCluster(t *testing.T, disks int, knobs map[string]int64) *diskCluster {
	s := sim.New(sim.Config{Seed: 1, Knobs: knobs})
	t.Cleanup(s.Close)
	topo := cluster.Uniform(regions[:1], 3, 1, 1)
	for i := range topo.Nodes {
		topo.Nodes[i].Disks = disks
	}
	c, w := bootOn(t, s, topo, strings.Split(diskKeys[1:], "")...)
	return &diskCluster{c, t, w}
}

func (c *diskCluster) wait(d time.Duration) { c.Sim().RunUntil(c.Sim().Now().Add(d)) }

// do runs one operation, with retries for up to 20 seconds.
func (c *diskCluster) do(op driver.Op) (value string, err error) {
	done, until := false, c.Sim().Now().Add(20*time.Second)
	c.Crash("c1") // Run starts a program only in a new incarnation
	c.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for ; !done; done = err == nil || c.Sim().Now() > until || task.Sleep(100*time.Millisecond) != nil {
			var result driver.Result
			if result, err = session.Do(task, []driver.Op{op}, driver.Options{}); err == nil {
				value = string(result.Ops[0].Value)
			}
		}
	})
	for !done && c.Sim().Now() < until.Add(time.Minute) {
		c.wait(10 * time.Millisecond)
	}
	return value, err
}

func (c *diskCluster) put(key, value string) {
	c.t.Helper()
	if _, err := c.do(driver.Op{Kind: driver.Put, Key: []byte(key), Value: []byte(value)}); err != nil {
		c.t.Fatalf("put %s: %v", key, err)
	}
}

func (c *diskCluster) putAll(value string) {
	c.t.Helper()
	for _, k := range diskKeys {
		c.put(string(k), value)
	}
}

// replicasPerStore counts the replicas of a node's stores, by the newest descriptors.
func (c *diskCluster) replicasPerStore(n kv.NodeID) (counts [2]int) {
	for _, d := range c.w.Ranges() {
		for i := range counts {
			if _, ok := d.Replica(kv.StoreOnDisk(n, i, 2)); ok {
				counts[i]++
			}
		}
	}
	return counts
}

func (c *diskCluster) wantNoDeaths() {
	c.t.Helper()
	for _, n := range c.Nodes() {
		if len(n.Deaths()) > 0 {
			c.t.Errorf("%s exited: %q", n.Name(), n.Deaths())
		}
	}
}

// While one disk of n1 is full, the replicas on the other keep working. The store comes back
// without a restart of its node.
func TestOneDiskFailsAlone(t *testing.T) {
	for disk := range 2 {
		c := newDiskCluster(t, 2, nil)
		c.putAll("1")
		full := c.Disk("n1", nemesis.DiskFault{Kind: nemesis.DiskFull, Disk: disk + 1})
		c.putAll("2")
		stores := c.Nodes()[0].Server().Stores()
		if stores[disk].Failure == nil || stores[1-disk].Failure != nil {
			t.Fatalf("disk %d is full: %v", disk+1, stores)
		}
		other := stores[1-disk].Store.Replica(kv.RangeID(4 - disk))
		applied := other.State().AppliedIndex
		c.putAll("3")
		if c.wait(time.Second); other.State().AppliedIndex == applied {
			t.Errorf("%s has stopped", other)
		}
		full.Heal()
		c.wait(5 * time.Second)
		c.wantNoDeaths()
		c.Crash("n2") // now every range needs n1
		c.putAll("4")
		wantAllWell(t, c.Sim(), c.w)
	}
}

// With three nodes, the replicas of a dead store can only go to the other store of its node. When
// the disk works again, they stay, since their ranges would survive no failure during a move back.
func TestReplicasMoveBetweenStores(t *testing.T) {
	soak.Slow(t)
	second := int64(time.Second)
	c := newDiskCluster(t, 2, map[string]int64{"allocator.interval": second, "store.dead.after": 10 * second, "server.publish": second,
		"replicagc.interval": second, "store.suspect.for": 5 * second, "placement.band.ranges.min": 1})
	c.putAll("1")
	if got := c.replicasPerStore(1); got != [2]int{3, 3} {
		t.Errorf("at the start: %v", got)
	}
	fault := c.Disk("n1", nemesis.DiskFault{Kind: nemesis.DiskSyncError, Rate: 1_000_000, Disk: 1})
	if c.wait(25 * time.Second); c.replicasPerStore(1) != [2]int{0, 6} {
		t.Errorf("without the first disk: %v after %v", c.replicasPerStore(1), c.w.Movements())
	}
	fault.Heal()
	c.wait(40 * time.Second)
	if c.replicasPerStore(1) != [2]int{0, 6} {
		t.Errorf("with both disks again: %v", c.replicasPerStore(1))
	}
	if !slices.ContainsFunc(c.w.Movements(), func(m invariants.Movement) bool { return strings.Contains(m.Decision, "waits for a spare node") }) {
		t.Errorf("no store reports why the replicas stay: %v", c.w.Movements())
	}
	c.putAll("2")
	c.wantNoDeaths()
	wantAllWell(t, c.Sim(), c.w)
}

// A block with rows of one range is corrupted. That replica is replaced, and the node's others stay.
func TestScrubberReplacesReplica(t *testing.T) {
	second := int64(time.Second)
	c := newDiskCluster(t, 1, map[string]int64{"storage.scrub.interval": second, "storage.block": 256, "allocator.interval": second})
	value := func(i int) string { return fmt.Sprint(7_000_000_000 + i) }
	for i := range 40 {
		c.put(fmt.Sprintf("c%02d", i), value(i))
	}
	c.wait(time.Second)
	srv := c.Nodes()[0].Server()
	srv.Env().Go("corrupt", func(task env.Task) {
		if err := srv.Engine().Flush(task); err != nil {
			t.Error(err)
		}
		files, _ := c.Nodes()[0].Files()
		for _, f := range files {
			if at := strings.LastIndex(string(f.Stored), value(20)); at >= 0 && strings.HasSuffix(f.Path, ".sst") {
				file, _ := srv.Env().FS().OpenReadWrite(f.Path, "")
				_, _ = file.WriteAt([]byte("?"), int64(at))
				file.Close()
			}
		}
	})
	var before []*replica.Replica
	srv.VisitReplicas(func(r *replica.Replica) bool { before = append(before, r); return true })
	c.wait(10 * time.Second)
	for _, r := range before {
		if now := srv.Replica(r.RangeID()); now == nil || (now != r) != (r.RangeID() == 4) {
			t.Errorf("%s has become %v", r, now)
		}
	}
	if n := c.Sim().ProbeCount(storage.ProbeDamageDiscarded); n != 1 {
		t.Errorf("%d blocks were discarded", n)
	}
	c.wantNoDeaths()
	wantAllWell(t, c.Sim(), c.w)
}

// Plans spare the disks that a quorum needs. Without that rule, when all disks lose an acknowledged
// write, no node starts again, and so none serves the old value.
func TestLostWritesBeyondTheBudget(t *testing.T) {
	c := newDiskCluster(t, 1, map[string]int64{"storage.log.marker": 1})
	c.put("a", "old")
	names := []string{"n1", "n2", "n3"}
	var faults []nemesis.Effect
	for _, n := range names {
		faults = append(faults, c.Machines.Disk(n, nemesis.DiskFault{Kind: nemesis.DiskLostWrite, Rate: 1_000_000}))
	}
	c.put("a", "new")
	c.PowerLoss(names)
	for i, n := range names {
		faults[i].Heal()
		c.Start(n)
	}
	if got, err := c.do(driver.Op{Kind: driver.Get, Key: []byte("a")}); err == nil {
		t.Errorf("read %q", got)
	}
	for _, n := range c.Nodes() {
		if deaths := n.Deaths(); len(deaths) != 2 || !cluster.FoundRot(deaths[1]) {
			t.Errorf("%s: %q", n.Name(), deaths)
		}
	}
}
