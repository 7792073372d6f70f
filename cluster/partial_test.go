package cluster_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// A transaction is atomic, and its client is not misinformed, whichever part of its commit or of its
// cleanup fails.
func TestTransactionsSurviveFailedParts(t *testing.T) {
	for _, path := range []env.Probe{"fail-part-of-batch", "fail-part-of-resolution"} {
		t.Run(string(path), func(t *testing.T) {
			w := sqltest.With(t, 1, map[string]int64{"txn.resolve.batch": 1})
			var all []keys.Key
			for i := range byte(4) {
				k := append(keys.ClientStart.Clone(), 'a'+i)
				all = append(all, k)
				w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
					_, err := db.Batch(task, kv.Header{}, &kv.AdminSplitRequest{Key: k, SplitKey: k})
					return err
				})
			}
			w.Sleep(time.Second) // a transaction that is older than the lease counts as aborted
			for round := range byte(16) {
				fault := w.Cluster.Buggify("n1", env.BuggifyPrefix+path, 1_000_000)
				var outcome error
				w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
					outcome = putAll(task, db, all, round)
					return nil
				})
				w.Sleep(time.Second)
				fault.Heal()
				if fault.Count() == 0 {
					t.Fatal("no part has failed")
				}
				w.Do(func(task env.Task, _ env.Env, db *kv.DB) error { return checkAtomic(task, db, all, round, outcome) })
			}
		})
	}
}

// putAll writes a value to the keys, in the batch that commits.
func putAll(task env.Task, db *kv.DB, all []keys.Key, value byte) error {
	tx, err := db.Begin(task, kv.TxnOptions{})
	if err != nil {
		return err
	}
	var puts []kv.Request
	for _, k := range all {
		puts = append(puts, &kv.PutRequest{Key: k, Value: []byte{value}})
	}
	_, err = tx.CommitWith(task, kv.Header{}, puts...)
	return err
}

// checkAtomic compares the keys with the outcome of putAll.
func checkAtomic(task env.Task, db *kv.DB, all []keys.Key, value byte, outcome error) error {
	written := 0
	for _, k := range all {
		v, err := db.Get(task, k)
		if err != nil {
			return err
		}
		if v.Exists && v.Bytes[0] == value {
			written++
		}
	}
	failure, _ := errors.AsType[*kv.Error](outcome)
	mayHaveCommitted := failure == nil || failure.Ambiguous()
	switch {
	case written == len(all) && mayHaveCommitted, written == 0 && outcome != nil:
		return nil
	}
	return fmt.Errorf("%d of %d keys were written, and the commit returned %v", written, len(all), outcome)
}

// Seeds draw no faults before the fault window, so they do not interrupt the first start of a cluster.
func TestPowerLossBetweenBatchesOfFirstStart(t *testing.T) {
	for nth := int64(1); ; nth++ {
		s := sim.New(sim.Config{Seed: 1, Epoch: 1_700_000_000e9})
		t.Cleanup(s.Close)
		topology := cluster.Uniform([]string{"us-east"}, 1, 1, 1)
		topology.Nodes[0].Disks = 2
		c := cluster.New(s, cluster.Config{Topology: topology, MaxOffset: 500 * time.Millisecond})
		c.Buggify("n1", storage.BuggifySyncBetweenBatches, 1_000_000)
		visits := int64(0)
		s.OnProbe(func(_ *sim.Proc, p env.Probe, _ int64) {
			if p != storage.ProbeBetweenBatches {
				return
			}
			visits++
			if visits == nth {
				c.PowerLoss([]string{"n1"})
				s.Schedule(time.Millisecond, "power returns", func() { c.Start("n1") })
			}
		})
		c.Boot()
		node := c.Nodes()[0]
		for node.Server() == nil && s.Now() < sim.Time(time.Minute) && s.Step() {
		}
		if node.Server() == nil || len(s.Findings()) > 0 {
			t.Fatalf("boundary %d: the node does not start: %v %v", nth, node.Deaths(), s.Findings())
		}
		if visits < nth {
			if visits < 3 {
				t.Errorf("the start has only %d boundaries", visits)
			}
			return
		}
	}
}
