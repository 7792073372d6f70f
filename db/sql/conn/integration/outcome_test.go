package integration

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kvclient"
	"simulacrum/db/sql/conn"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// A commit whose response is lost may have taken effect, so its error must be 40003. Other errors
// promise that the transaction had no effect.
func TestLostCommitResponseIsAmbiguous(t *testing.T) {
	for _, c := range []struct{ name, before, commit string }{
		{"explicit", "INSERT INTO t VALUES (1)", "COMMIT"},
		{"implicit", "ROLLBACK", "INSERT INTO t VALUES (1)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := sqltest.With(t, 1, leases)
			s := openSession(t, w, 0)
			s.run("CREATE TABLE t (k INT PRIMARY KEY); SET statement_timeout = '2s'")
			s.holdLease() // without a lease, a statement would read the catalog's version first
			s.run(c.before)
			var fault nemesis.Effect
			w.Cluster.OnProbe(func(node string, p env.Probe) {
				if p == conn.ProbeCommitting && fault == nil {
					fault = w.Cluster.Buggify(node, env.BuggifyPrefix+"lose-answer", 1_000_000)
				}
			})
			s.expect(c.commit, "error 40003")
			fault.Heal()
			w.ExpectProbes(kvclient.ProbeTxnAmbiguous)
			openSession(t, w, 0).expect("SELECT k FROM t", "k\n  1\n")
		})
	}
}

// The client does not learn of an automatic retry, so a savepoint that it has made before the
// retried statements must work in the next attempt.
func TestSavepointSurvivesAutomaticRetry(t *testing.T) {
	w := sqltest.New(t, 1)
	s, other := openSession(t, w, 0), openSession(t, w, 0)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 0)")
	s.run("BEGIN; SAVEPOINT s")
	retried := s.start("SELECT v FROM t; SELECT pg_sleep(1); SELECT v FROM t FOR UPDATE; UPDATE t SET v = v + 1")
	w.Sleep(500 * time.Millisecond)
	other.run("UPDATE t SET v = 10")
	retried("v\n  10\n") // the first attempt read 0
	w.ExpectProbes(kvclient.ProbeTxnRestarted)
	s.run("ROLLBACK TO SAVEPOINT s")
	s.run("UPDATE t SET v = v + 100; COMMIT")
	other.expect("SELECT v FROM t", "v\n  110\n")
}

// If the newest descriptors cannot be read, the error of the cached ones may be wrong.
func TestFailedReadOfTheCatalogDoesNotHideNewObjects(t *testing.T) {
	for name, knobs := range map[string]map[string]int64{"leased": leases, "assumed": {"sql.online": 0}} {
		t.Run(name, func(t *testing.T) {
			w := sqltest.With(t, 3, knobs)
			creator, reader := openSession(t, w, 0), openSession(t, w, 1)
			creator.run("CREATE TABLE t (k INT PRIMARY KEY)")
			reader.run("SELECT k FROM t")
			w.Sleep(2 * time.Second)
			fault := w.Cluster.Buggify("n2", env.BuggifyPrefix+"retry-error", 1_000_000)
			creator.run("CREATE TABLE later AS SELECT 1 AS k")
			w.Cluster.OnProbe(func(_ string, p env.Probe) {
				if p == kvclient.ProbeTxnRestarted {
					fault.Heal()
				}
			})
			reader.expect("SELECT k FROM later", "k\n  1\n")
		})
	}
}
