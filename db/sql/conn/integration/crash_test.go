package integration

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/jobs"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/schema"
	"simulacrum/sim/env"
)

// A node crashes with a descriptor lease of ten minutes, and restarts. A schema change waits only
// until the liveness record of the old epoch has expired.
func TestSchemaChangeEndsLeaseOfCrashedNode(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"sql.online": 1, "sql.lease": int64(10 * time.Minute)})
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); SET statement_timeout = '30s'")
	openSession(t, w, 2).holdLease()
	w.Cluster.Crash("n3")
	w.Cluster.Start("n3")
	start := w.Sim.Now()
	s.run("CREATE INDEX i ON t (v)")
	if took := w.Sim.Now().Sub(start); took < 5*time.Second {
		t.Errorf("the schema change took only %v, so it met no lease of the crashed node", took)
	}
}

// The liveness record of a node has long expired when it restarts, so its old lease delays no change.
func TestRestartDoesNotProlongOldLease(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"sql.online": 1, "sql.lease": int64(10 * time.Minute)})
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT)")
	openSession(t, w, 2).holdLease()
	w.Cluster.Crash("n3")
	w.Sleep(20 * time.Second)
	w.Cluster.Start("n3")
	w.Sleep(time.Second)
	start := w.Sim.Now()
	s.run("ALTER TABLE t RENAME TO u")
	if took := w.Sim.Now().Sub(start); took >= lease.LivenessSlack {
		t.Errorf("the schema change took %v", took)
	}
}

// A node that cannot lease descriptors because of a claim still adopts the job of a dead node.
func TestJobIsAdoptedDuringClaim(t *testing.T) {
	w := sqltest.With(t, 3, leases)
	reader := openSession(t, w, 2)
	reader.run("CREATE TABLE t (k INT PRIMARY KEY, v INT)")
	reader.holdLease()
	openSession(t, w, 2).start("CREATE INDEX i ON t (v)")
	w.Sleep(time.Second)
	w.Cluster.Crash("n3")

	// This schema change waits for leases without end. It keeps its claim alive meanwhile.
	node := w.Cluster.Nodes()[0].Server()
	node.Env().Go("claim", func(task env.Task) {
		for i := 0; task.Err() == nil; i++ {
			_, err := lease.NewClaim(task, node.Env(), node.DB(), node.Clock(), fmt.Sprint("test/", i), 0, func() error { return nil })
			if err != nil {
				t.Error(err)
				return
			}
			task.Sleep(time.Second)
		}
	})
	w.Sleep(time.Second)

	s := openSession(t, w, 1)
	const status = "SELECT status FROM [SHOW JOBS] WHERE description LIKE 'CREATE INDEX%'"
	s.expect(status, "status\n  running\n")
	w.Sleep(20 * time.Second)
	w.ExpectProbes(lease.ProbeClaimed, jobs.ProbeAdopted)
	s.expect(status, "status\n  succeeded\n")
}

// The job that removes a dropped table is due only much later, so the first node plans a long pause.
// A job that begins just after that node has read the jobs must still be adopted.
func TestJobIsAdoptedSoonAfterAnotherChange(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"sql.online": 1, "sql.lease": int64(10 * time.Minute)})
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); CREATE TABLE dropped (k INT)")
	w.Sleep(10 * time.Second)
	s.run("DROP TABLE dropped")
	s.run("SELECT * FROM t")
	openSession(t, w, 2).holdLease()
	openSession(t, w, 2).start("CREATE INDEX i ON t (v)")
	w.Sleep(time.Second)
	w.Cluster.Crash("n3")
	w.Sleep(30 * time.Second)
	w.ExpectProbes(jobs.ProbeAdopted)
}

// A gateway dies in a schema change, with intents on the turn and on the catalog's version. The
// next change must wait for its turn before it uses its claim: an intent on the claim would block
// the lease renewals that push the first intent out of the way of statements.
func TestStatementsPassSchemaChangeInQueue(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	s := openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY); CREATE TABLE u (k INT); SET statement_timeout = '3s'")
	next := openSession(t, w, 0)
	var stalled *kv.TxnHandle
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) (err error) {
		if stalled, err = db.Begin(task, kv.TxnOptions{}); err != nil {
			return err
		}
		if err := schema.InTurn(task, stalled); err != nil {
			return err
		}
		return stalled.Put(task, new(schema.Cache).VersionRequest().Span().Key, []byte("never committed"))
	})
	queued := next.start("ALTER TABLE u RENAME TO v")
	w.Sleep(2 * time.Second)
	s.run("INSERT INTO t VALUES (1)")
	w.ExpectProbes(lease.ProbeClaimed)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		stalled.Rollback(task)
		return nil
	})
	queued("ALTER TABLE\n")
}

// A transaction block that has written rows learns late that it needs a claim. It too must wait for
// its turn first, because the holder of the turn may have to read the claims.
func TestBlockWaitsForTurnBeforeUsingClaim(t *testing.T) {
	w := sqltest.With(t, 1, leases)
	block := openSession(t, w, 0)
	block.run("CREATE TABLE u (k INT)")
	var holder *kv.TxnHandle
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) (err error) {
		if holder, err = db.Begin(task, kv.TxnOptions{}); err != nil {
			return err
		}
		return schema.InTurn(task, holder)
	})
	block.run("BEGIN")
	block.run("INSERT INTO u VALUES (1)")
	queued := block.start("CREATE INDEX i ON u (k); COMMIT")
	w.Sleep(2 * time.Second)
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		defer holder.Rollback(task)
		task.SetDeadline(e.Mono() + time.Second)
		return db.Txn(task, func(tx *kv.TxnHandle) error { // table 0 has the leases and the claims
			_, err := tx.Scan(task, keys.TablePrefix(0), keys.TablePrefix(1), 0)
			return err
		})
	})
	queued("")
}

// The waiter's node serves the liveness records, so it sees the new epoch before it hears how the old one ended.
func TestRestartDoesNotProlongOldLock(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"gossip.pace": int64(500 * time.Millisecond)})
	s := openSession(t, w, 0)
	openSession(t, w, 2).run("SELECT pg_advisory_lock(1)")
	w.Cluster.Crash("n3")
	crashed := w.Sim.Now()
	granted := s.start("SELECT pg_advisory_lock(1)")
	w.Sleep(3 * time.Second)
	w.Cluster.Start("n3")
	granted("")
	if took, expiry := w.Sim.Now().Sub(crashed), 6*time.Second; took > expiry+time.Second {
		t.Errorf("the lock has outlived its node by %v", took)
	}
}
