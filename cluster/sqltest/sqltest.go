// Package sqltest runs small clusters for tests of the SQL layer: what is tested reads and writes
// real ranges, through the gateway's own transactions.
//
// # Comparisons with PostgreSQL
//
//	go test ./cluster/sqltest -v -run GeneratedStatementsAsPostgreSQL -statements 6000 -seed 1
//	go test ./cluster/sqltest -v -run GeneratedRoutinesAsPostgreSQL -routine-seeds 50
//	go test ./cluster/sqltest -v -run 'CatalogsAs|WrongTargets' -catalog-seeds 20
//
// The first compares rows, SQLSTATEs and tables, and reduces each difference. It counts:
//
//	agree         the same rows or SQLSTATE
//	inconclusive  an error that depends on the plan; -inconclusive prints these
//	not compared  PostgreSQL had an internal error, or exceeded its time, memory or disk
//	listed        a known difference, which listed_test.go names
//	differ        any other difference, which fails the test
//
// A difference in order, collation or rounding is listed only if the statement agrees with a second
// PostgreSQL database, to which testdata/listed.sql gives that difference. CHAR(n), NaN in tables
// and constant keys of grouping sets are not generated. The differences in the first 300,000
// statements from seed 1 are fixed or listed; on other seeds, expect one in 10,000 to 20,000.
//
// The catalogs have one known difference: after ALTER COLUMN TYPE, PostgreSQL prints the casts of
// an IN list on each element.
package sqltest

import (
	"slices"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// World is a cluster that serves.
type World struct {
	tb      testing.TB
	Sim     *sim.Sim
	Cluster *cluster.Cluster
}

// New starts a cluster of as many nodes in one region. It ends with the test.
func New(tb testing.TB, nodes int) *World { return With(tb, nodes, nil) }

// With is New with other values for some knobs, by name.
func With(tb testing.TB, nodes int, knobs map[string]int64) *World {
	tb.Helper()
	return start(tb, cluster.Uniform([]string{"us-east"}, nodes, 1, 1), knobs, kv.IsolationPolicy{})
}

// WithDisks is With for nodes whose disks have the given sizes in bytes.
func WithDisks(tb testing.TB, sizes []int64, knobs map[string]int64) *World {
	tb.Helper()
	return startCluster(tb, cluster.Config{Topology: cluster.Uniform([]string{"us-east"}, len(sizes), 1, 1), DiskSizes: sizes}, knobs)
}

// ReadCommitted is New for a cluster that honors isolation levels, with READ COMMITTED as the default.
func ReadCommitted(tb testing.TB, nodes int) *World { return ReadCommittedWith(tb, nodes, nil) }

// ReadCommittedWith is ReadCommitted with other values for some knobs.
func ReadCommittedWith(tb testing.TB, nodes int, knobs map[string]int64) *World {
	tb.Helper()
	return start(tb, cluster.Uniform([]string{"us-east"}, nodes, 1, 1), knobs, kv.IsolationPolicy{Honor: true, Default: kv.ReadCommitted})
}

func start(tb testing.TB, nodes nemesis.Topology, knobs map[string]int64, isolation kv.IsolationPolicy) *World {
	tb.Helper()
	return startCluster(tb, cluster.Config{Topology: nodes, Isolation: isolation}, knobs)
}

func startCluster(tb testing.TB, cfg cluster.Config, knobs map[string]int64) *World {
	tb.Helper()
	w := &World{tb: tb, Sim: sim.New(sim.Config{Seed: 1, Epoch: 1_700_000_000e9, Knobs: knobs})}
	tb.Cleanup(w.Sim.Close)
	cfg.MaxOffset, cfg.Network = 500*time.Millisecond, network.Config{Decode: true}
	w.Cluster = cluster.New(w.Sim, cfg)
	w.Cluster.Boot()
	w.until(w.Cluster.Ready)
	// The first request finds no lease, and a transaction that had begun before there is one must begin anew.
	w.Do(func(t env.Task, _ env.Env, db *kv.DB) error {
		_, err := db.Get(t, keys.TablePrefix(1))
		// A node leases descriptors only after its first liveness heartbeat.
		for joining := true; joining && err == nil; {
			var members []server.Member
			members, err = w.Cluster.Nodes()[0].Server().Members(t)
			if joining = len(members) == 0 || slices.ContainsFunc(members, func(m server.Member) bool { return !m.Live }); joining {
				err = t.Sleep(100 * time.Millisecond)
			}
		}
		return err
	})
	return w
}

func (w *World) until(ready func() bool) {
	w.tb.Helper()
	for !ready() {
		if !w.Sim.Step() {
			w.tb.Fatal("nothing left to happen, and the test waits")
		}
		for _, f := range w.Sim.Findings() {
			w.tb.Fatalf("%s\n%s", f.String(), f.Stack)
		}
	}
}

// Do runs fn as a task of the first node, and fails the test with its error.
func (w *World) Do(fn func(t env.Task, e env.Env, db *kv.DB) error) {
	w.tb.Helper()
	w.DoAt(0, fn)
}

// DoAt is Do on the node with the index i.
func (w *World) DoAt(i int, fn func(t env.Task, e env.Env, db *kv.DB) error) {
	w.tb.Helper()
	n := w.Cluster.Nodes()[i].Server()
	var err error
	task := n.Env().Go("test", func(t env.Task) { err = fn(t, n.Env(), n.DB()) })
	w.until(task.Done)
	if err != nil {
		w.tb.Fatal(err)
	}
}
