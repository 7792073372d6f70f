package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/rules"
	"simulacrum/db/store"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

const (
	smallDisk = 2 << 20
	largeDisk = 1 << 30
	// rowsPerSmallDisk rows of diskFiller take a whole small disk.
	rowsPerSmallDisk = 128
)

// diskFiller inserts large rows into a table whose lease starts on n1.
type diskFiller struct {
	*testSession
	rows int
}

func newDiskFiller(t *testing.T, disks ...int64) *diskFiller {
	return newDiskFillerWith(t, map[string]int64{"gc.ttl": int64(10 * time.Second), "gc.interval": int64(5 * time.Second)}, disks...)
}

func newDiskFillerWith(t *testing.T, knobs map[string]int64, disks ...int64) *diskFiller {
	w := sqltest.WithDisks(t, disks, knobs)
	f := &diskFiller{testSession: openSession(t, w, 0)}
	f.run("CREATE TABLE t (k INT PRIMARY KEY, v STRING)")
	w.Sleep(5 * time.Second)
	f.run("ALTER TABLE t EXPERIMENTAL_RELOCATE LEASE VALUES (1, 0)")
	return f
}

// insert inserts up to n rows, and returns the first error as text.
func (f *diskFiller) insert(n int) string {
	var out, failure strings.Builder
	task := f.env.Go("client", func(task env.Task) {
		for ; n > 0 && task.Sleep(100*time.Millisecond) == nil; n-- {
			f.rows++
			sql := fmt.Sprintf("INSERT INTO t VALUES (%d, repeat('x', %d))", f.rows, smallDisk/rowsPerSmallDisk)
			if err := f.conn.Query(task, sql, &printer{&out, nil}); err != nil {
				fail(&failure, err)
				return
			}
		}
	})
	f.await("the inserts end", task.Done)
	return failure.String()
}

// await waits for a condition, and fails the test if a node exits.
func (f *diskFiller) await(what string, done func() bool) {
	f.t.Helper()
	for range 90 {
		f.w.Sim.RunUntil(f.w.Sim.Now().Add(time.Second))
		for _, n := range f.w.Cluster.Nodes() {
			if len(n.Deaths()) > 0 {
				f.t.Fatalf("%s exited: %v", n.Name(), n.Deaths())
			}
		}
		if done() {
			return
		}
	}
	for _, n := range f.w.Cluster.Nodes() {
		f.t.Logf("%d bytes used by %s%s", n.Disk().Used(), n.Server().Store(), n.Server().Engine())
	}
	f.t.Fatalf("timed out waiting until %s", what)
}

func (f *diskFiller) allHaveSpace() bool {
	for _, n := range f.w.Cluster.Nodes() {
		if n.Server().StoreOf(1).Fullness() != store.HasSpace || n.Disk().Used() > n.Disk().Size()/4 {
			return false
		}
	}
	return true
}

func TestFullDisksRefuseWrites(t *testing.T) {
	for _, c := range []struct {
		name, free string
		disks      []int64
	}{
		{"one node", "DELETE FROM t WHERE true", []int64{smallDisk}},
		{"all nodes", "TRUNCATE t", []int64{smallDisk, smallDisk, smallDisk}},
		{"both followers", "DELETE FROM t WHERE true", []int64{largeDisk, smallDisk, smallDisk}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newDiskFiller(t, c.disks...)
			for range 20 { // compactions free some space after the first refusals
				if got := f.insert(rowsPerSmallDisk); !strings.HasPrefix(got, "error 53100") {
					t.Fatalf("got %q after %d rows, want 53100", got, f.rows)
				}
			}
			f.expect("SELECT k FROM t WHERE k = 1", "k\n  1\n")
			f.run("CREATE ROLE operator")
			f.run(c.free)
			f.await("the space is free", f.allHaveSpace)
			f.w.Sleep(time.Second) // a store publishes its level at its next tick
			if got := f.insert(10); got != "" {
				t.Error(got)
			}
		})
	}
}

// The other two voters continue when the leaseholder's disk fills.
func TestOneFullDisk(t *testing.T) {
	fill := func(t *testing.T, disks ...int64) *diskFiller {
		f := newDiskFiller(t, disks...)
		if got := f.insert(rowsPerSmallDisk); got != "" {
			t.Fatalf("row %d: %s", f.rows, got)
		}
		return f
	}
	t.Run("with a spare node", func(t *testing.T) {
		f := fill(t, smallDisk, largeDisk, largeDisk, largeDisk)
		f.await("n1 has shed the table", func() bool { return f.w.Cluster.Nodes()[0].Server().Store().Capacity().LogicalBytes < smallDisk/16 })
		f.w.ExpectProbes(rules.MovedForDiskSpace)
	})
	t.Run("without one", func(t *testing.T) {
		f := fill(t, smallDisk, largeDisk, largeDisk)
		f.w.ExpectProbes(rules.FollowerPausedForSpace)
		f.run("TRUNCATE t")
		f.await("the space is free", f.allHaveSpace)
		f.w.Cluster.Crash("n2")
		f.w.Sleep(time.Second) // a write that is sent at the crash has an unknown outcome
		f.run("INSERT INTO t VALUES (0, 'needs n1')")
	})
}

// With a stalled voter the quorum needs the full one, so writes are refused and do not hang.
func TestFullDiskBesideStalledDisk(t *testing.T) {
	f := newDiskFiller(t, largeDisk, largeDisk, smallDisk)
	for f.w.Sim.ProbeCount(rules.FollowerPausedForSpace) == 0 {
		if got := f.insert(4); got != "" {
			t.Fatal(got)
		}
	}
	f.w.Cluster.Nodes()[1].Disk().Stall()
	f.w.Sleep(10 * time.Second)
	if got := f.insert(rowsPerSmallDisk); !strings.HasPrefix(got, "error 53100") {
		t.Errorf("got %q, want 53100", got)
	}
}

// The full follower pauses before n4 replaces n2, so by its own descriptor n1 and n2 are still a quorum.
func TestPausedFollowerResumesAfterChangeOfReplicas(t *testing.T) {
	f := newDiskFillerWith(t, map[string]int64{"allocator.interval": 0}, largeDisk, largeDisk, smallDisk, largeDisk)
	f.run("ALTER TABLE t EXPERIMENTAL_RELOCATE VALUES (ARRAY[1, 2, 3], 0)")
	isBehind := func() bool {
		held := func(node int) int64 { return f.w.Cluster.Nodes()[node].Server().Store().Capacity().LogicalBytes }
		f.w.Sleep(3 * time.Second) // a compaction may end the pause
		return held(2) < held(0)-smallDisk/rowsPerSmallDisk
	}
	for !isBehind() {
		if got := f.insert(2); got != "" {
			t.Fatal(got)
		}
	}
	f.run("ALTER TABLE t EXPERIMENTAL_RELOCATE VALUES (ARRAY[1, 4, 3], 0)")
	f.w.Cluster.Crash("n4")
	f.w.Sleep(10 * time.Second)
	f.start("DELETE FROM t WHERE k = 1")("DELETE 1")
}

// A follower refuses a snapshot that would take a part of its reserve, but only while the other
// voters are a quorum.
func TestSnapshotUsesReserveForQuorum(t *testing.T) {
	f := newDiskFillerWith(t, map[string]int64{"raft.log.bytes": 64 << 10}, largeDisk, largeDisk, smallDisk)
	c := f.w.Cluster
	var cuts []network.Effect
	for _, other := range []string{"n2", "n1"} {
		cuts = append(cuts, c.Network().Cut([]string{"n3"}, []string{other}, network.Drop), c.Network().Cut([]string{other}, []string{"n3"}, network.Drop))
	}
	if got := f.insert(rowsPerSmallDisk * 9 / 32); got != "" {
		t.Fatal(got)
	}
	f.w.Sleep(20 * time.Second) // the log is truncated
	for _, cut := range cuts {
		cut.Heal()
		f.w.Sleep(5 * time.Second) // n3 knows that n2 is live before the leader on n1 reaches it
	}
	held := func() int64 { return c.Nodes()[2].Server().Store().Capacity().LogicalBytes }
	if held() > smallDisk/8 {
		t.Fatalf("n3 has taken %d bytes without need", held())
	}
	c.Nodes()[1].Disk().Stall()
	f.w.Sleep(10 * time.Second)
	if got := f.insert(1); got != "" && !strings.HasPrefix(got, "error 53100") || held() < smallDisk/4 {
		t.Errorf("got %q, and n3 has %d bytes", got, held())
	}
}

// Writes that the guard has accepted reach the disk later, and those of system keys have no other limit.
func TestNoWritesFillTheDisk(t *testing.T) {
	for _, c := range []struct {
		name  string
		table uint64
		pause time.Duration
	}{{"a burst", keys.FirstUserTable + 100, 0}, {"system keys", keys.FirstUserTable - 1, 100 * time.Millisecond}} {
		t.Run(c.name, func(t *testing.T) {
			f := newDiskFillerWith(t, nil, smallDisk)
			db, written, ended := f.w.Cluster.Nodes()[0].Server().DB(), 0, 0
			for i := range rowsPerSmallDisk {
				f.env.Go("write", func(task env.Task) {
					_ = task.Sleep(time.Duration(i) * c.pause)
					_, err := db.Put(task, fmt.Append(keys.TablePrefix(c.table), i), make([]byte, smallDisk/rowsPerSmallDisk))
					if err == nil {
						written++
					}
					ended++
				})
			}
			f.await("the writes end", func() bool { return ended == rowsPerSmallDisk })
			if written < rowsPerSmallDisk/8 || written == rowsPerSmallDisk {
				t.Errorf("%d of %d writes succeeded", written, rowsPerSmallDisk)
			}
		})
	}
}

// A node writes its clock's bound for as long as it runs. Only a flush removes the log of those writes.
func TestOwnWritesDoNotFillTheDisk(t *testing.T) {
	f := newDiskFillerWith(t, map[string]int64{"clock.bound": int64(200 * time.Millisecond)}, smallDisk)
	node := f.w.Cluster.Nodes()[0]
	f.w.Sleep(5 * time.Second)
	node.Server().Engine().Reclaim()
	f.w.Sleep(time.Second)
	// The node fills the rest of this disk by itself.
	node.Disk().Full(node.Disk().Used() + smallDisk/16)
	f.w.Sim.RunUntil(f.w.Sim.Now().Add(10 * time.Minute))
	if len(node.Deaths()) > 0 {
		t.Errorf("the node exited at %v: %s", node.DeathTimes()[0], node.Deaths()[0])
	}
}
