package server

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// filled is a world whose r2 holds so many MiB.
func filled(t *testing.T, mib int, knobs map[string]int64) *world {
	w := newWorld(t, knobs, nil)
	rng, n := rand.New(rand.NewPCG(1, 1)), w.node(5)
	filled := false
	n.proc.Go("fill", func(task env.Task) {
		value := make([]byte, 256<<10)
		for i := range 4 * mib {
			for j := range value {
				value[j] = byte(rng.Uint32())
			}
			if _, err := n.db.Put(task, dialogueKey(fmt.Sprintf("b%04d", i)), value); err != nil {
				panic(err)
			}
		}
		filled = true
	})
	w.until(time.Minute, "r2 is not filled", func() bool { return filled })
	return w
}

// large is such a world, in which n4 is 135 ms away from everybody.
func large(t *testing.T, mib int, knobs map[string]int64) *world {
	w := filled(t, mib, knobs)
	far, others := []string{endpoint(4)}, []string{endpoint(1), endpoint(2), endpoint(3), endpoint(5)}
	away := network.LinkFault{Delay: 125 * time.Millisecond}
	w.net.Degrade(far, others, away)
	w.net.Degrade(others, far, away)
	return w
}

// copied has n4 get a replica of r2. It returns how long that took, and calls during at every
// event until it is there.
func copied(w *world, limit time.Duration, during func()) time.Duration {
	w.tb.Helper()
	n, began := w.node(1), w.sim.Now()
	var end error
	done := false
	n.proc.Go("change", func(t env.Task) {
		t.SetDeadline(n.proc.Mono() + limit)
		_, end = n.db.Batch(t, kv.Header{Deadline: limit}, &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), Changes: []kv.ReplicaChange{on(4, kv.RoleVoter)}})
		done = true
	})
	w.until(limit+time.Second, "the change does not end", func() bool {
		during()
		return done
	})
	if end != nil {
		w.tb.Fatal(end)
	}
	took := w.sim.Now().Sub(began)
	w.run(time.Second) // the last step applies there as well
	if got, want := w.node(4).server.Store().Replica(2).State().Stats, w.node(1).server.Store().Replica(2).State().Stats; got != want {
		w.tb.Errorf("n4 has %+v of %+v", got, want)
	}
	return took
}

// A range may be larger than what its receiver would hold in memory.
func TestCopyLargerThanMemory(t *testing.T) {
	soak.Slow(t)
	w := large(t, 32, map[string]int64{"snapshot.memory.bytes": 512 << 10, "storage.cache": 64 << 10})
	before, most := w.node(4).proc.MemoryHeld(), int64(0)
	copied(w, time.Minute, func() { most = max(most, w.node(4).proc.MemoryHeld()-before) })
	t.Logf("%d KiB in memory", most>>10)
	if most > 8<<20 {
		t.Errorf("n4 held %d KiB of a range of 32 MiB", most>>10)
	}
	w.wantProbes("store: part of a snapshot written to the disk")
}

// A range gets to the farthest region at nearly the rate of snapshots, and not a chunk a round
// trip.
func TestCopyAcrossAnOcean(t *testing.T) {
	soak.Slow(t)
	took := copied(large(t, 32, nil), time.Minute, func() {})
	t.Logf("32 MiB in %s", took)
	if took > 10*time.Second {
		t.Errorf("32 MiB take %s, with %d round trips for as many chunks", took, 128)
	}
}

// Connections that break more often than a range can be sent as a whole do not keep it from
// arriving.
func TestCopyThroughResets(t *testing.T) {
	soak.Slow(t)
	mib := soak.Size(8, 32)
	w := large(t, mib, map[string]int64{"snapshot.rate": int64(mib) << 20 / 8}) // it takes 8 s
	next, resets := w.sim.Now().Add(2*time.Second), int64(0)
	took := copied(w, time.Minute, func() {
		if w.sim.Now() >= next {
			next = next.Add(4 * time.Second)
			resets += w.net.Reset([]string{endpoint(4)}, []string{endpoint(1), endpoint(2), endpoint(3)})
		}
	})
	t.Logf("%d MiB in %s, with %d resets", mib, took, resets)
	if resets == 0 || w.sim.ProbeCount("store: chunk of a snapshot sent again") == 0 {
		t.Errorf("%d connections were reset, and nothing was sent again", resets)
	}
}

// A change waits for a copy as long as that takes: more than a minute, if it has to.
func TestCopyForMinutes(t *testing.T) {
	took := copied(large(t, 6, map[string]int64{"snapshot.rate": 64 << 10}), 5*time.Minute, func() {})
	t.Logf("6 MiB in %s", took)
	if took < 90*time.Second {
		t.Errorf("the rate is not kept: 6 MiB in %s", took)
	}
}

// Who is refused, because another snapshot has the only place, does not ask again all the time.
func TestCopyThatHasToWait(t *testing.T) {
	w := filled(t, 4, map[string]int64{"snapshot.rate": 128 << 10, "snapshot.receivers": 1})
	var end env.Promise[struct{}]
	w.node(2).proc.Go("change", func(t env.Task) {
		t.SetDeadline(w.node(2).proc.Mono() + time.Minute)
		t.Sleep(time.Second)
		_, err := w.node(2).db.Batch(t, kv.Header{Deadline: time.Minute}, &kv.AdminChangeReplicasRequest{Key: dialogueKey("x"), Changes: []kv.ReplicaChange{on(4, kv.RoleVoter)}})
		end.Resolve(struct{}{}, err)
	})
	took := copied(w, time.Minute, func() {})
	w.until(10*time.Second, "r3 is not copied", end.Ready)
	if _, err := end.Value(); err != nil {
		t.Error(err)
	}
	refused := w.sim.ProbeCount("store: snapshot refused")
	t.Logf("refused %d times in %s", refused, took)
	if refused < 5 || refused > 70 {
		t.Errorf("refused %d times in %s", refused, took)
	}
}
