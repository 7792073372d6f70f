package application

import (
	"time"

	"simulacrum/cluster"
	"simulacrum/db/sql/conn"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
)

// Deployment is the programs that use the cluster in one run.
type Deployment struct {
	harness.ApplicationDeployment
	// streams holds the process that opened each of their connections. Names are reused after a
	// restart. Looked up only.
	streams map[string]*sim.Proc
	// databaseServes is set once a query has succeeded. The first leases take a few seconds.
	databaseServes bool
}

// Deploy creates the machines of an application that uses the cluster.
func Deploy(app harness.Application, life *harness.Run, c *cluster.Cluster) *Deployment {
	a := &Deployment{streams: map[string]*sim.Proc{}}
	ready := func() bool { return a.databaseServes && c.Ready() }
	connected := func(machine, stream string) { a.streams[stream] = c.Machine(machine).Proc() }
	a.ApplicationDeployment = app.Deploy(life, c.Backend(ready, connected))
	return a
}

// firstQueryRetry is the pause between two attempts at the first query.
const firstQueryRetry = 100 * time.Millisecond

// AwaitDatabase repeats a query of the catalog until it succeeds.
func (a *Deployment) AwaitDatabase(t env.Task, s *cluster.Session) {
	for !a.databaseServes {
		if err := t.Sleep(firstQueryRetry); err != nil {
			return
		}
		if c, err := s.SQL(t, conn.Options{}); err == nil {
			_, err = c.Exec(t, "SHOW TABLES")
			a.databaseServes = err == nil
			c.Close()
		}
	}
}

// Owns reports whether a connection belongs to the application, and not to the run's own checks.
func (a *Deployment) Owns(stream string) bool {
	return a != nil && a.streams[stream] != nil && a.streams[stream].Alive()
}

// Follower follows a connection of the application, and sets its dialect.
type Follower struct {
	*txnwatch.Follower
	Settings [][2]string
}

var _ conn.Injector = Follower{}

// Defaults implements conn.Injector.
func (f Follower) Defaults() [][2]string { return f.Settings }

// BeforeStatement implements conn.Injector. Only the plan's faults cause errors.
func (Follower) BeforeStatement(conn.Statement) error { return nil }

// CommitError implements conn.Injector.
func (Follower) CommitError() error { return nil }

// Retrying implements conn.Injector.
func (Follower) Retrying() {}
