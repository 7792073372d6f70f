package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// holdLock writes a key in a transaction of a gateway, waits, and commits. It returns the commit's result.
func (w *world) holdLock(gateway kv.NodeID, key string, hold time.Duration) *env.Promise[struct{}] {
	n, result := w.node(gateway), new(env.Promise[struct{}])
	n.proc.Go("transaction", func(t env.Task) {
		tx, err := n.db.Begin(t, kv.TxnOptions{})
		if err == nil {
			err = tx.Put(t, dialogueKey(key), []byte("v"))
		}
		if err == nil {
			_ = t.Sleep(hold)
			err = tx.Commit(t)
		}
		result.Resolve(struct{}{}, err)
	})
	return result
}

func TestTransactionOfSlowGatewayYields(t *testing.T) {
	for _, c := range []struct {
		name        string
		hold        time.Duration
		waiter      kv.NodeID
		heals       bool
		isOvertaken bool
	}{
		{name: "a long one", hold: time.Minute, waiter: 3, isOvertaken: true},
		{name: "a short one", hold: 400 * time.Millisecond, waiter: 3},
		{name: "the waiter is slow too", hold: 5 * time.Second, waiter: 2},
		{name: "the gateway has recovered", hold: 5 * time.Second, waiter: 3, heals: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newFailoverWorld(t)
			w.run(5 * time.Second)
			delay := w.net.Degrade([]string{"n2"}, []string{"n1", "n3", "n4", "n5"}, network.LinkFault{Delay: 100 * time.Millisecond})
			w.keepWriting(8*time.Second, time.Second)
			if c.heals {
				delay.Heal()
				w.keepWriting(5*time.Second, time.Second)
			}
			if !w.node(1).server.Store().Support().Slow(2) {
				t.Fatal("n2 does not count as slow")
			}
			holder := w.holdLock(2, "a", c.hold)
			w.run(300 * time.Millisecond)
			waiter := w.holdLock(c.waiter, "a", 0)
			if c.isOvertaken {
				w.until(time.Second, "the transaction waits for the slow gateway", waiter.Ready)
			}
			w.until(2*c.hold+time.Second, "the holder does not end", holder.Ready)
			if _, err := holder.Value(); (err != nil) != c.isOvertaken {
				t.Errorf("the holder's commit has returned %v", err)
			}
		})
	}
}

// Most heartbeats pass between two resets, but each reset fails the requests that are under way.
func TestNodeWhoseConnectionsKeepBreakingShedsLeases(t *testing.T) {
	for pause, sheds := range map[time.Duration]bool{200 * time.Millisecond: true, time.Second: false} {
		w := newFailoverWorld(t)
		w.run(5 * time.Second)
		for range 20 {
			w.net.Reset([]string{"n1"}, []string{"n2", "n3"})
			w.run(pause)
		}
		if got := !w.node(1).server.Replica(2).HoldsLease(); got != sheds {
			t.Errorf("with a reset every %v: n1 has given up its lease: %t", pause, got)
		}
	}
}
