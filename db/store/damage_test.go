package store

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// corruptTable flushes the engine and flips a byte in the table block that contains marker.
func (n *node) corruptTable(t env.Task, marker []byte) error {
	if err := n.engine.Flush(t); err != nil {
		return err
	}
	names, err := n.fs.List("data")
	if err != nil {
		return err
	}
	for _, name := range names {
		if !strings.HasSuffix(name, ".sst") {
			continue
		}
		f, err := n.fs.OpenReadWrite(n.fs.PathJoin("data", name), "")
		if err != nil {
			return err
		}
		defer f.Close()
		data, err := io.ReadAll(f)
		if err != nil {
			return err
		}
		if i := bytes.Index(data, marker); i >= 0 {
			_, err = f.WriteAt([]byte{^data[i]}, int64(i))
			return err
		}
	}
	return fmt.Errorf("no table among %q contains %q", names, marker)
}

// A store discards a damaged block only if it can do without all keys in it. Otherwise it exits.
func TestRepairOfDamagedBlock(t *testing.T) {
	const absent = 200 // a range without a replica on the store
	marker := []byte("the value in the damaged block")
	for _, tc := range []struct {
		name  string
		key   func(i int) keys.Key
		fatal string // empty if the block can be discarded
	}{
		{"unused keys", func(i int) keys.Key { return keys.RaftLogKey(absent, uint64(i)) }, ""},
		{"store keys", func(i int) keys.Key { return keys.StoreKey(fmt.Sprintf("test%03d", i)) }, "the store's own keys"},
		{"tombstones", func(i int) keys.Key { return keys.TombstoneKey(kv.RangeID(absent + 1 + i)) }, "the block may hold"},
		{"only replica", func(i int) keys.Key { return key(fmt.Sprintf("%03d", i)) }, "could not be removed"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, 1, sim.Config{Seed: 1, Knobs: map[string]int64{"storage.block": 256, "storage.scrub.interval": int64(time.Second)}})
			n := c.node(1)
			b := n.engine.NewBatch()
			replica.WriteTombstone(b, absent, 7)
			for i := range 100 {
				value := bytes.Repeat([]byte{'v'}, len(marker))
				if i == 50 {
					value = marker
				}
				b.Put(tc.key(i), value)
			}
			n.proc.Go("corrupt", func(task env.Task) {
				n.engine.Commit(b, false, nil)
				if err := n.corruptTable(task, marker); err != nil {
					t.Error(err)
				}
			})
			discarded := func() bool { return c.sim.ProbeCount(storage.ProbeDamageDiscarded) > 0 }
			c.run(5 * time.Second)
			if tc.fatal != "" {
				if discarded() || !strings.Contains(n.proc.Reason(), tc.fatal) {
					t.Fatalf("discarded: %t, exit reason %q; want an exit with %q", discarded(), n.proc.Reason(), tc.fatal)
				}
				return
			}
			if !discarded() || !n.proc.Alive() {
				t.Fatalf("discarded: %t, exit reason %q", discarded(), n.proc.Reason())
			}
			if next, err := replica.Tombstone(n.engine, absent); next != 7 || err != nil {
				t.Errorf("tombstone after the repair: %d, %v", next, err)
			}
		})
	}
}

// The bounds of a damaged block determine which ranges' tombstones and votes it may contain.
func TestRangeIDsInDamagedBlock(t *testing.T) {
	for _, c := range []struct {
		name   string
		lo, hi keys.Key
		want   string
	}{
		{"user keys", key("a"), key("b"), "none"},
		{"descriptors", keys.RangeDescriptorKey(key("a")), keys.RangeDescriptorKey(key("b")), "none"},
		{"one range", keys.RaftLogKey(3, 1), keys.RaftLogKey(3, 9), "r3 to r3"},
		{"several ranges", keys.RaftLogKey(3, 1), keys.HardStateKey(8), "r3 to r8"},
		{"from the first key", keys.Min, keys.HardStateKey(8), "r0 to r8"},
		{"most ranges", keys.HardStateKey(3), keys.HardStateKey(3 + maxSalvagedRanges), fmt.Sprintf("r3 to r%d", 3+maxSalvagedRanges)},
		{"too many ranges", keys.HardStateKey(3), keys.HardStateKey(4 + maxSalvagedRanges), "error"},
		{"no last range", keys.HardStateKey(3), keys.RangeDescriptorKey(key("a")), "error"},
		{"around the store keys", keys.RangeDescriptorKey(key("a")), key("a"), "error"},
	} {
		first, last, err := rangeIDsIn(&storage.Damage{Lo: c.lo, Hi: c.hi})
		got := fmt.Sprintf("r%d to r%d", first, last)
		if err != nil {
			got = "error"
		} else if last < first {
			got = "none"
		}
		if got != c.want {
			t.Errorf("%s: got %s (%v), want %s", c.name, got, err, c.want)
		}
	}
}

// A store that cannot read the tombstone or the vote of an absent replica exits without answering.
// If it treated them as missing, it could revive a removed replica or vote twice in one term.
func TestCorruptStateOfAbsentReplicaIsFatal(t *testing.T) {
	const absent = 9
	for _, tc := range []struct {
		name    string
		corrupt keys.Key // nil: nothing is corrupt, and the store answers
		message raftpb.MessageType
	}{
		{"intact, heartbeat", nil, raftpb.MsgHeartbeat},
		{"intact, vote", nil, raftpb.MsgVote},
		{"tombstone, heartbeat", keys.TombstoneKey(absent), raftpb.MsgHeartbeat},
		{"tombstone, vote", keys.TombstoneKey(absent), raftpb.MsgVote},
		{"hard state, vote", keys.HardStateKey(absent), raftpb.MsgVote},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, 2, sim.Config{Seed: 1})
			n, answered := c.node(1), false
			c.hold = func(_, _ kv.NodeID, m *replica.Message) bool {
				answered = answered || m.RangeID == absent
				return m.RangeID == absent
			}
			members := c.descs[0].Replicas
			n.proc.Schedule(0, "message", func() {
				if tc.corrupt != nil {
					b := n.engine.NewBatch()
					b.Put(tc.corrupt, []byte{0x80}) // a truncated varint
					n.engine.Commit(b, false, nil)
				}
				n.store.HandleRaft(newRaftBatch(2, []replica.Message{{RangeID: absent, From: members[1], To: members[0],
					Raft: raftpb.Message{Type: tc.message, From: 2, To: 1, Term: 8}}}))
			})
			c.run(100 * time.Millisecond)
			if intact := tc.corrupt == nil; answered != intact || n.proc.Alive() != intact {
				t.Errorf("answered: %t, alive: %t; want both %t", answered, n.proc.Alive(), intact)
			}
		})
	}
}

// The repair of another block may wait for this range, for example to update its meta record.
func TestDamagedReplicaShedsLeaseDuringAnotherRepair(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"storage.block": 256, "storage.scrub.interval": int64(time.Second), "raft.quiesce.ticks": 1000})
	damaged, marker := r.at, "the value in the damaged block"
	damaged.store.repairing = true
	b := damaged.engine.NewBatch()
	for i := range 100 {
		value := strings.Repeat("v", len(marker))
		if i == 50 {
			value = marker
		}
		b.Put(key(fmt.Sprintf("z%03d", i)), []byte(value))
	}
	damaged.proc.Go("corrupt", func(task env.Task) {
		damaged.engine.Commit(b, false, nil)
		if err := damaged.corruptTable(task, []byte(marker)); err != nil {
			t.Error(err)
		}
	})
	r.until(5*time.Second, func() bool { return damaged.store.Replica(1).State().Lease.Replica.NodeID != damaged.id })
}
