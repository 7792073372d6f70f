package integration

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// another opens a further session on the first node.
func (s *session) another() (other *session) {
	s.w.DoAt(0, func(task env.Task, e env.Env, _ *kv.DB) error {
		c, err := s.w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		other = &session{t: s.t, w: s.w, env: e, conn: c}
		return err
	})
	return other
}

// Each event makes the gateways send their waiting requests again. Either can be the faster one, so
// both are first in turn.
func TestRowWaitersKeepTheirOrder(t *testing.T) {
	soak.Slow(t)
	a, b, c := connectReadCommitted(t)
	admin := a.another()
	for _, event := range []func(){
		func() { admin.run("ALTER TABLE t SPLIT AT VALUES (0)", "") },
		func() { admin.run("ALTER TABLE t SPLIT AT VALUES (1)", "") },
		func() { admin.sleep(52500 * time.Millisecond) }, // only the first waiter's request has timed out
	} {
		a.run("BEGIN; UPDATE t SET v = 0", "")
		b.block("UPDATE t SET v = v + 1 RETURNING v")
		c.block("UPDATE t SET v = v + 1 RETURNING v")
		event()
		a.sleep(500 * time.Millisecond)
		a.run("COMMIT", "")
		b.await("1")
		c.await("2")
		b, c = c, b
	}
}

func TestLockTimeoutOutlastsRequest(t *testing.T) {
	a, b, _ := connect(t)
	a.run("BEGIN; UPDATE t SET v = 1", "")
	b.block("SET lock_timeout = '65s'; UPDATE t SET v = 2")
	if b.sleep(60 * time.Second); b.done {
		t.Fatal("the wait ended early:", b.output)
	}
	b.await("55P03")
}

// The last statement closes two cycles. One could be resolved by letting d overtake c, but the other
// needs a victim anyway.
func TestVictimLeavesQueuesInOrder(t *testing.T) {
	a, b, c := connectReadCommitted(t)
	d := a.another()
	a.run("SET deadlock_timeout = '1ms'; BEGIN; UPDATE t SET v = 1; LOCK u IN ROW SHARE MODE", "")
	b.block("UPDATE t SET v = 2")
	c.block("BEGIN; LOCK u")
	d.block("BEGIN; LOCK t, u IN ROW SHARE MODE")
	a.run("LOCK t", "40P01")
	c.await("")
	c.run("COMMIT", "")
	d.await("")
}
