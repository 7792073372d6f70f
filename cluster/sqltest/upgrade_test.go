package sqltest

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/jobs"
	"simulacrum/db/sql/schema"
	"simulacrum/db/store"
	"simulacrum/db/version"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

const (
	finalize    = "SET CLUSTER SETTING version = '2'"
	showVersion = "SHOW CLUSTER SETTING version"
)

// upgradeTest is a cluster of three nodes and a spare, with a record of each kind from the old build.
type upgradeTest struct{ *World }

func startOnOldBuild(t *testing.T, isolation kv.IsolationPolicy, knobs map[string]int64) upgradeTest {
	topology := cluster.Uniform([]string{"us-east"}, 3, 1, 1)
	topology.Spares = []nemesis.Place{{Name: "n4", Region: "us-east", Zone: topology.Nodes[0].Zone}}
	u := upgradeTest{startCluster(t, cluster.Config{Topology: topology, Isolation: isolation, Upgrade: &cluster.Upgrade{}}, knobs)}
	for _, sql := range []string{
		"CREATE TABLE t (k INT PRIMARY KEY, v TEXT DEFAULT 'x' CHECK (v <> ''))", "INSERT INTO t VALUES (1), (2)", "CREATE INDEX ON t (v)",
		"COMMENT ON TABLE t IS 'kept'", "CREATE USER alice", "GRANT SELECT (k) ON t TO alice", "CREATE STATISTICS s FROM t",
		"SET CLUSTER SETTING cluster.organization = 'test'",
	} {
		u.want(0, sql, "[]")
	}
	return u
}

// startUpgraded returns a cluster whose nodes all have the new build.
func startUpgraded(t *testing.T) upgradeTest {
	u := startOnOldBuild(t, kv.IsolationPolicy{}, nil)
	u.restart(cluster.BuildNew, "n1", "n2", "n3")
	return u
}

func (u upgradeTest) restart(build cluster.Build, names ...string) {
	for _, name := range names {
		u.Cluster.SetVersion(name, int(build))
		u.Cluster.Crash(name)
		u.Cluster.Start(name)
		u.until(u.Cluster.Ready)
	}
	u.Sleep(8 * time.Second)
}

func (u upgradeTest) connect(t env.Task, node int) (*client.Conn, error) {
	n := u.Cluster.Nodes()[node]
	return client.Open(t, n.Server().RPC(), n.Name(), conn.Options{})
}

// run returns the rows or the error of a statement as text.
func (u upgradeTest) run(t env.Task, node int, sql string) string {
	t.SetDeadline(u.Cluster.Nodes()[node].Server().Env().Mono() + time.Minute)
	var r client.Result
	c, err := u.connect(t, node)
	if err == nil {
		defer c.Close()
		err = c.Query(t, sql, &r)
	}
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(r.Texts())
}

func (u upgradeTest) want(node int, sql, part string) {
	u.tb.Helper()
	u.DoAt(node, func(t env.Task, _ env.Env, _ *kv.DB) error {
		if got := u.run(t, node, sql); !strings.Contains(got, part) {
			return fmt.Errorf("%s: got %s, want %s", sql, got, part)
		}
		return nil
	})
}

// runUntil starts a statement, and returns when some node has reached a probe.
func (u upgradeTest) runUntil(node int, sql string, p env.Probe) {
	before := u.Sim.ProbeCount(p)
	task := u.Cluster.Nodes()[node].Server().Env().Go("statement", func(t env.Task) { u.run(t, node, sql) })
	if u.until(func() bool { return u.Sim.ProbeCount(p) > before || task.Done() }); task.Done() {
		u.tb.Fatalf("%s did not reach %q", sql, p)
	}
}

func (u upgradeTest) wantActive(v version.Version) {
	u.tb.Helper()
	for _, n := range u.Cluster.Nodes() {
		if s := n.Server(); s != nil && s.Version() != v {
			u.tb.Fatalf("%s has version %s, want %s", n.Name(), s.Version(), v)
		}
	}
}

// records returns all records of the catalog as JSON, and checks their stored form.
func (u upgradeTest) records(compact bool) (texts map[string]string, size int) {
	u.tb.Helper()
	texts = map[string]string{}
	u.Do(func(t env.Task, _ env.Env, db *kv.DB) error {
		for _, span := range schema.RecordSpans() {
			rows, err := db.Scan(t, span.Key, span.EndKey, 0)
			if err != nil {
				return err
			}
			for _, r := range rows {
				text, err := schema.RecordJSON(r.Key, r.Value)
				if err != nil || schema.IsCompact(r.Value) != compact {
					return fmt.Errorf("%s has the wrong form: %q, %v", r.Key, r.Value, err)
				}
				texts[r.Key.String()], size = string(text), size+len(r.Value)
			}
		}
		return nil
	})
	return texts, size
}

func TestMigrationChangesOnlyTheForm(t *testing.T) {
	soak.Slow(t)
	for name, c := range map[string]struct {
		isolation kv.IsolationPolicy
		knobs     map[string]int64
	}{
		"default":        {},
		"without leases": {knobs: map[string]int64{"sql.online": 0}},
		"read committed": {isolation: kv.IsolationPolicy{Honor: true, Default: kv.ReadCommitted}},
	} {
		t.Run(name, func(t *testing.T) {
			u := startOnOldBuild(t, c.isolation, c.knobs)
			u.restart(cluster.BuildNew, "n1", "n2", "n3")
			u.want(1, "CREATE TABLE later (k INT)", "[]")
			u.want(1, showVersion, "[[1]]")
			before, oldSize := u.records(false)
			past := u.Cluster.Nodes()[0].Server().Clock().Last()
			u.want(1, finalize, "[]")
			u.wantActive(version.V2)
			after, newSize := u.records(true)
			maps.DeleteFunc(after, func(key, _ string) bool { return before[key] == "" }) // the job and the setting
			if !maps.Equal(before, after) || newSize > oldSize/2 {
				t.Errorf("%d bytes became %d:\n%v\n%v", oldSize, newSize, before, after)
			}
			u.want(2, showVersion, "[[2]]")
			u.want(2, finalize, "[]")
			u.want(2, "SELECT status FROM crdb_internal.jobs WHERE job_type = 'MIGRATION'", "[[succeeded]]")
			u.want(2, fmt.Sprintf("SELECT count(*) FROM t AS OF SYSTEM TIME %d", past.Wall), "[[2]]")
		})
	}
}

func TestInvalidVersions(t *testing.T) {
	u := upgradeTest{New(t, 1)}
	u.want(0, showVersion, "[[2]]")
	for value, result := range map[string]string{"2": "[]", "'20.1'": "[]", "DEFAULT": "[]", "1": "cannot decrease", "3": "supports 1 to 2", "'2.0'": "invalid", "'1-fence'": "invalid"} {
		u.want(0, "SET CLUSTER SETTING version = "+value, result)
	}
	u.want(0, "BEGIN; "+finalize, "inside a transaction")
	u.want(0, "CREATE USER alice", "[]")
	u.want(0, "SET ROLE alice; "+finalize, "admin role")
}

func TestPrematureFinalizationAllowsRollback(t *testing.T) {
	u := startOnOldBuild(t, kv.IsolationPolicy{}, nil)
	u.restart(cluster.BuildNew, "n1", "n2")
	u.want(0, finalize, "n3 supports only version 1")
	u.restart(cluster.BuildOld, "n1", "n2")
	if u.wantActive(version.V1); u.Cluster.UpgradeLog().Rollbacks != 2 {
		t.Errorf("%+v", u.Cluster.UpgradeLog())
	}
}

func TestNodeThatNeverStartedBlocksFinalization(t *testing.T) {
	u := startUpgraded(t)
	u.Cluster.Join("n4")
	u.Cluster.Start("n4")
	u.Cluster.Crash("n4")
	u.want(0, finalize, "n4 does not answer")
	u.Do(func(t env.Task, _ env.Env, _ *kv.DB) error { return u.Cluster.ServerOf(1).Decommission(t, 4) })
	u.want(0, finalize, "[]")
}

func TestNodeThatJoinsDuringTheFenceIsFound(t *testing.T) {
	u := startUpgraded(t)
	u.runUntil(0, finalize, "server: all members support a version") // the fence has listed the members
	u.Cluster.Join("n4")
	u.Cluster.SetVersion("n4", int(cluster.BuildOld))
	u.Cluster.Start("n4")
	u.Sleep(10 * time.Second)
	u.records(false)
	u.want(0, finalize, "n4 supports only version 1")
}

func TestFinalizedDiskSurvivesPowerLossAndIsRefused(t *testing.T) {
	u := startUpgraded(t)
	done := u.Cluster.Finalize("n1")
	u.until(func() bool { return done.Count() > 0 })
	for _, name := range []string{"n1", "n2", "n3"} {
		u.Cluster.PowerLoss([]string{name})
		u.Cluster.SetVersion(name, int(cluster.BuildOld))
		u.Cluster.Start(name)
	}
	u.until(u.Cluster.Ready)
	u.wantActive(version.V2)
	if log := u.Cluster.UpgradeLog(); log.Refusals != 3 || len(log.Problems) > 0 {
		t.Errorf("%+v", log)
	}
}

// migrationStep is the probe after each step of a migration.
func migrationStep() env.Probe { return jobs.UpgradeProbes()[1] }

func TestMigrationOutlivesItsGateway(t *testing.T) {
	u := startUpgraded(t)
	u.want(0, "SELECT count(*) FROM t", "[[2]]")
	u.runUntil(2, finalize, migrationStep())
	u.Cluster.Crash("n3")
	u.Sleep(30 * time.Second)
	// n3 blocks the activation, but no schema change.
	u.want(0, showVersion, "[[1-fence]]")
	u.want(0, "CREATE TABLE meanwhile (k INT)", "[]")
	// n3 applies commands of version 2 before it has activated that.
	u.want(0, "INSERT INTO t VALUES (3)", "[]")
	u.restart(cluster.BuildNew, "n3")
	u.want(0, showVersion, "[[2]]")
	u.wantActive(version.V2)
	u.records(true)
}

func TestCanceledMigrationStartsAgain(t *testing.T) {
	u := startUpgraded(t)
	u.runUntil(0, finalize, migrationStep())
	u.Cluster.Crash("n3")
	u.want(1, "CANCEL JOB 2", "[]")
	u.restart(cluster.BuildNew, "n3")
	u.want(0, "SELECT status FROM crdb_internal.jobs WHERE job_id = 2", "[[canceled]]")
	u.want(2, finalize, "[]")
	u.wantActive(version.V2)
	u.records(true)
}

func TestOldJobContinuesInItsForm(t *testing.T) {
	u := startOnOldBuild(t, kv.IsolationPolicy{}, nil)
	u.runUntil(2, "CREATE INDEX late ON t (v, k)", conn.ProbeJobStep)
	u.restart(cluster.BuildNew, "n3")
	const job = " FROM crdb_internal.jobs WHERE description LIKE '%late%'"
	u.want(2, "PAUSE JOBS SELECT job_id"+job, "[]")
	u.records(false)
	u.runUntil(1, "RESUME JOBS SELECT job_id"+job+"; COMMIT; SELECT pg_sleep(30)", conn.ProbeJobStep)
	u.restart(cluster.BuildNew, "n2", "n1")
	u.want(0, "SELECT count(*) FROM t", "[[2]]")
	u.Sleep(30 * time.Second)
	u.want(0, "SELECT status"+job, "[[succeeded]]")
}

func TestOpenSchemaChangeSpansTheMigration(t *testing.T) {
	u := startOnOldBuild(t, kv.IsolationPolicy{Honor: true, Default: kv.ReadCommitted}, nil)
	u.restart(cluster.BuildNew, "n1", "n2", "n3")
	u.Cluster.ServerOf(2).Env().Go("open", func(t env.Task) { u.run(t, 1, "BEGIN; CREATE TABLE spans (k INT); SELECT pg_sleep(5); COMMIT") })
	u.Sleep(time.Second)
	u.want(0, finalize, "[]")
	u.Sleep(10 * time.Second)
	u.want(0, "SELECT count(*) FROM spans", "[[0]]")
	u.records(true)
}

func TestLoginReadsRolesOfVersion1(t *testing.T) {
	startUpgraded(t).Do(func(t env.Task, _ env.Env, db *kv.DB) error {
		return db.Txn(t, func(tx *kv.TxnHandle) error {
			role, err := schema.ReadRole(t, tx, "alice")
			if err == nil && role == nil {
				return errors.New("the role is missing")
			}
			return err
		})
	})
}

func TestUndecodableMessageIsAProblem(t *testing.T) {
	u := startUpgraded(t)
	u.Do(func(t env.Task, e env.Env, _ *kv.DB) error {
		rpc.New(e, nil).Send("n2", &rpc.Kind{ID: 20, Name: "raft"}, &store.AppliedReply{}) // a body of another kind
		return t.Sleep(time.Second)
	})
	if log := u.Cluster.UpgradeLog(); len(log.Problems) == 0 || !strings.Contains(log.Problems[0], "n2 (new build) cannot decode a message from n1") {
		t.Errorf("%+v", log)
	}
}
