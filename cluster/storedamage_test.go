package cluster_test

import (
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/storage"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// damageStore damages n2 in a cluster with a busy client. n2 must then exit because of the damage, or
// recover all that it had synced. It returns n2's files before the damage, and why it has exited.
func damageStore(t *testing.T, knobs map[string]int64, f nemesis.StoreFault) (files []string, refusal string) {
	s := sim.New(sim.Config{Seed: 1, Knobs: knobs})
	defer s.Close()
	c, w := boot(t, s, 1, 1)
	writing := true
	c.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
		for writing && task.Sleep(20*time.Millisecond) == nil {
			_, _ = session.Do(task, []driver.Op{{Kind: driver.Put, Key: []byte("a"), Value: []byte("7")}}, driver.Options{})
		}
	})
	n := c.Nodes()[1]
	flushAndRun := func() {
		n.Server().Env().Go("flush", func(task env.Task) { _ = n.Server().Engine().Flush(task) })
		s.RunUntil(s.Now().Add(2 * time.Second))
	}
	flushAndRun()
	damage := c.PrepareStoreDamage(n.Name(), f)
	flushAndRun()
	for v := range n.Disk().Walk() {
		if !v.Dir {
			files = append(files, path.Base(v.Path))
		}
	}
	synced := n.Server().Engine().DurableSeq()
	damage()
	c.Start(n.Name())
	for n.Server() == nil && c.Alive(n.Name()) {
		s.Step()
	}
	if n.Server() != nil && knobs[storage.WatermarkKnob] != 0 && n.Server().Engine().Seq() < synced {
		t.Errorf("n2 serves with %d of %d commits", n.Server().Engine().Seq(), synced)
	}
	s.RunUntil(s.Now().Add(3 * time.Second))
	writing = false // replicas are compared only at equal indexes
	s.RunUntil(s.Now().Add(time.Second))
	if !c.Alive(n.Name()) {
		refusal = n.Deaths()[1]
		if !cluster.EndedByRot(refusal) {
			t.Errorf("n2 has exited: %s", refusal)
		}
	}
	if knobs[storage.WatermarkKnob] != 0 {
		wantAllWell(t, s, w)
	}
	return files, refusal
}

func TestEveryDamageOfAStore(t *testing.T) {
	soak.Slow(t)
	for encryption := range soak.Size[int64](1, 2) {
		knobs := map[string]int64{storage.WatermarkKnob: 1, "storage.encryption": encryption}
		files, refusal := damageStore(t, knobs, nemesis.StoreFault{Damage: nemesis.FileRemoved, File: "nothing"})
		if refusal != "" || !strings.Contains(fmt.Sprint(files), ".sst") {
			t.Fatalf("the intact store has the files %v, and the refusal %q", files, refusal)
		}
		for _, file := range append(files, nemesis.AllFiles) {
			for _, damage := range nemesis.Damages() {
				t.Run(fmt.Sprint(encryption, " ", file, " ", damage), func(t *testing.T) {
					_, refusal := damageStore(t, knobs, nemesis.StoreFault{Damage: damage, File: file})
					if refusal == "" && (file == nemesis.AllFiles || strings.HasSuffix(file, ".log") && damage == nemesis.FileRemoved) {
						t.Error("the store was accepted")
					}
				})
			}
		}
	}
}

// If peers keep no positions, as in older builds, a Raft leader still reveals the loss.
func TestOlderStoreWithoutWatermark(t *testing.T) {
	_, refusal := damageStore(t, nil, nemesis.StoreFault{Damage: nemesis.FileOlder, File: nemesis.AllFiles})
	if !strings.Contains(refusal, storage.ErrRolledBack.Error()) {
		t.Errorf("n2 has exited with %q", refusal)
	}
}
