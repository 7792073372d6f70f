package invariants_test

import (
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster/invariants"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// startDeadlock runs two transactions that write the same two keys in opposite orders. It returns
// when the second begins to wait, which is lag after the first. committed counts their commits.
func startDeadlock(t *testing.T, knobs map[string]int64, lag time.Duration) (s *sim.Sim, w *invariants.Watcher, committed *int) {
	c, w := bootWatched(t, knobs)
	s = c.Sim()
	s.RunUntil(sim.Time(10 * time.Second))

	committed = new(int)
	rows := []keys.Key{append(c.Ranges()[1].StartKey.Clone(), 'a'), append(c.Ranges()[1].StartKey.Clone(), 'b')}
	for i := range rows {
		gateway := c.Nodes()[i].Server()
		gateway.Env().Go("writer", func(task env.Task) {
			// The range gets its lease first, since a new lease aborts transactions without a record.
			if _, err := gateway.DB().Put(task, rows[i], []byte("old")); err != nil || task.Sleep(time.Second) != nil {
				t.Errorf("writer %d could not write: %v", i, err)
				return
			}
			tx, err := gateway.DB().Begin(task, kv.TxnOptions{})
			if err != nil || tx.Put(task, rows[i], []byte("first")) != nil || task.Sleep(time.Second+time.Duration(i)*lag) != nil {
				t.Errorf("transaction %d did not get its first lock", i)
				return
			}
			tx.BePatient() // so that the wait outlasts the deadline of its push
			if tx.Put(task, rows[1-i], []byte("second")) != nil {
				tx.Rollback(task)
			} else if tx.Commit(task) == nil {
				*committed++
			}
		})
	}
	s.RunUntil(s.Now().Add(2*time.Second + lag))
	if *committed > 0 {
		t.Fatal("the first transaction did not wait")
	}
	return s, w, committed
}

// A cycle counts even if the database's own detection has not seen any of its edges.
func TestDeadlockWithoutPushesIsSeen(t *testing.T) {
	s, w, _ := startDeadlock(t, map[string]int64{"lock.push.liveness": int64(time.Second), "lock.push.deadlock": int64(time.Second)}, 0)
	for range 2 {
		s.RunUntil(s.Now().Add(300 * time.Millisecond))
		w.LookForDeadlocks()
	}
	if v := w.Deadlocks(200 * time.Millisecond); v.Valid != checker.Violation {
		t.Errorf("a cycle that lasted 300 ms gives %s", v)
	}
}

// The first push reaches its deadline before the second is sent. The two must still meet.
func TestDeadlockIsBrokenAfterAPushTimedOut(t *testing.T) {
	knobs := map[string]int64{"kvclient.timeout": int64(2 * time.Second), "txn.pause": int64(5 * time.Second)}
	s, _, committed := startDeadlock(t, knobs, 3*time.Second)
	s.RunUntil(s.Now().Add(time.Second))
	if *committed != 1 {
		t.Errorf("%d transactions have committed a second after the cycle closed, want 1", *committed)
	}
}
