package cluster_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/db/kv"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
	"simulacrum/workloads/driver"
)

// One disk of five is too small for its share of what clients write. Its store sheds
// replicas as it fills, gets none, and never runs full; nobody notices.
func TestNearlyFullDisk(t *testing.T) {
	soak.Slow(t)
	// One compaction of tables as small as these may need as much room again as there are data:
	// a disk is nearly full when it is half full.
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{
		"allocator.interval": int64(time.Second), "server.publish": int64(time.Second), "replicagc.interval": int64(time.Second),
		"storage.memtable": 32 << 10, "storage.log.file": 32 << 10, "storage.table": 32 << 10, "storage.level.base": 256 << 10, "storage.level.factor": 4, "storage.level0.tables": 2, "storage.manifest": 8 << 10, "placement.full.even": 350, "placement.full.rebalance": 450, "placement.full.repair": 500,
	}})
	defer s.Close()
	m := &movesWatcher{Watcher: invariants.New(), t: t, sim: s}
	size := soak.Size[int64](2<<20, 4<<20)
	cfg := cluster.Config{Topology: cluster.Uniform([]string{"us-east"}, 5, 1, 1), MaxOffset: 500 * time.Millisecond,
		Network: network.Config{Decode: true}, Observer: m, DiskSizes: []int64{size}}
	var ks [][]byte
	for i := range 20 {
		ks = append(ks, fmt.Appendf(nil, "k%02d", i))
	}
	cfg.Splits = ks
	c := cluster.New(s, cfg)
	m.Attach(c)
	c.Boot()
	s.RunUntil(sim.Time(10 * time.Second))
	c.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for i := 0; i < 700 && task.Sleep(200*time.Millisecond) == nil; i++ {
			k := fmt.Appendf(nil, "%s/%d", ks[i%len(ks)], i)
			if _, err := session.Do(task, []driver.Op{{Kind: driver.Put, Key: k, Value: bytes.Repeat([]byte{byte(i)}, int(size/512))}}, driver.Options{}); err != nil {
				t.Errorf("%s: %v", k, err)
			}
		}
	})
	n, used := c.Nodes()[0], int64(0)
	for s.Now() < sim.Time(3*time.Minute) && len(n.Deaths()) == 0 {
		s.RunUntil(s.Now().Add(100 * time.Millisecond))
		used = max(used, n.Disk().Used())
	}
	others := c.Nodes()[1].Disk().Used()
	t.Logf("at most %d bytes of %d used, on another disk %d; replicas %v", used, size, others, held(c, m))
	if len(n.Deaths()) > 0 || others < size/2 {
		t.Errorf("n1 ended: %v", n.Deaths())
	}
	if n := held(c, m)["n1"]; n == 0 || n > 9 {
		t.Errorf("n1 has %d replicas", n)
	}
}

// The allocator's view of a disk can be outdated, so the receiver of the snapshot has the last word.
func TestChangeFailsPromptlyIfSnapshotDoesNotFit(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"allocator.interval": int64(time.Hour)}})
	defer s.Close()
	const small = 1 << 20 // the disk of n1, which has no replica of the users' range
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform([]string{"us-east"}, 4, 1, 1), MaxOffset: 500 * time.Millisecond,
		DiskSizes: []int64{small}})
	c.Boot()
	s.RunUntil(sim.Time(5 * time.Second))
	var err error
	var ended bool
	c.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for i := range 8 {
			put := driver.Op{Kind: driver.Put, Key: fmt.Appendf(nil, "k%d", i), Value: make([]byte, small/8)}
			if _, err := session.Do(task, []driver.Op{put}, driver.Options{}); err != nil {
				t.Error(err)
			}
		}
		last := c.Ranges()[len(c.Ranges())-1]
		_, err = session.DB().Batch(task, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: last.StartKey,
			Changes: []kv.ReplicaChange{{NodeID: 1, StoreID: 1, To: kv.RoleVoter}}})
		ended = true
	})
	s.RunUntil(sim.Time(10 * time.Second))
	if !ended || err == nil || !strings.Contains(err.Error(), "too little room") {
		t.Errorf("ended = %t with the error %v, want a refusal for lack of space", ended, err)
	}
}

// The disk of n2 stays below the allocator's limits, so only the refused snapshot shows that its replica must move.
func TestReplicaWithoutSpaceForItsSnapshotMoves(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"allocator.interval": int64(time.Hour), "raft.log.bytes": 1024}})
	defer s.Close()
	const small = 1 << 20
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform([]string{"us-east"}, 4, 1, 1), MaxOffset: 500 * time.Millisecond,
		DiskSizes: []int64{0, small}})
	c.Boot()
	hasUserRange := func(n *cluster.Node) bool { return n.Server().Replica(2) != nil }
	spare, smallNode := c.Nodes()[0], c.Nodes()[1]
	if s.RunUntil(sim.Time(30 * time.Second)); hasUserRange(spare) || !hasUserRange(smallNode) {
		t.Fatal("r2 must begin on n2, and not on n1")
	}
	// Unlike a crash, the cut leaves n2 live, and so nothing else makes the allocator look at r2.
	cut := c.Cut([]string{"n3", "n4"}, []string{"n2"}, nemesis.Drop)
	c.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for i := range 8 {
			put := driver.Op{Kind: driver.Put, Key: fmt.Appendf(nil, "k%d", i), Value: make([]byte, small/16)}
			if _, err := session.Do(task, []driver.Op{put}, driver.Options{}); err != nil {
				t.Error(err)
			}
		}
	})
	s.RunUntil(sim.Time(time.Minute))
	cut.Heal()
	if s.RunUntil(sim.Time(90 * time.Second)); !hasUserRange(spare) || hasUserRange(smallNode) {
		t.Error("r2 has not moved from n2 to n1")
	}
}
