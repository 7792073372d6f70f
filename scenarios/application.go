package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/cluster"
	"simulacrum/db/sql/conn"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// idleWorkload is the workload of clients that do nothing by themselves.
const idleWorkload = "idle"

// LoadWithApplication reads a scenario file in which the programs of an application use the
// database. The file may omit the name and the topology; the default is nine nodes in three regions.
func LoadWithApplication(file string, empty harness.Application) (*Scenario, error) {
	defaults := Default()
	defaults.Name, defaults.Doc, defaults.Application = runs.Stem(file), "an application on the SQL database", empty
	defaults.Workload.Name, defaults.Dialect, defaults.Topology.Ranges = idleWorkload, DialectPostgres, 1
	for _, name := range []string{"us-east", "us-west", "europe-west"} {
		defaults.Topology.Regions = append(defaults.Topology.Regions, Region{Name: name, Zones: []string{"a", "b", "c"}, Nodes: 1, Clients: 1})
	}
	s, err := spec.Load(file, defaults.Spec())
	if err != nil {
		return nil, err
	}
	return FromSpec(s), nil
}

// validateApplication refuses the keys that need a workload of the database's own.
func (s *Scenario) validateApplication() (toml.Key, error) {
	switch {
	case s.Application == nil:
	case s.Workload.Name != idleWorkload:
		return toml.Key{"workload", "name"}, fmt.Errorf("the workload %q cannot run beside programs: remove [workload], and describe the clients in [client]", s.Workload.Name)
	case s.Outside != "":
		return toml.Key{"outside"}, errors.New("a recorded session cannot be replayed beside programs: remove outside")
	case s.Pace.StopEarly:
		return toml.Key{"pace", "stop-early"}, errors.New("the clients of programs cannot stop early: remove stop-early")
	case s.Vary.Tail:
		return toml.Key{"vary", "tail"}, errors.New("the clients of programs cannot stop early: remove tail")
	}
	return nil, nil
}

// applicationProbes returns the probes of the application's programs, if there are any.
func (s *Scenario) applicationProbes() []env.Probe {
	if s.Application == nil {
		return nil
	}
	return s.Application.Probes()
}

// awaitableProbes returns the probes that a plan may name, given those of the database.
func (s *Scenario) awaitableProbes(database []env.Probe, plan *nemesis.Plan) []env.Probe {
	if s.Application == nil {
		return database
	}
	return slices.Concat(database, s.Application.Probes(), plan.Patterns().Probes())
}

// application is the programs that use the cluster in one run.
type application struct {
	harness.ApplicationDeployment
	// streams holds the process that opened each of their connections. Names are reused after a
	// restart. Looked up only.
	streams map[string]*sim.Proc
	// databaseServes is set once a query has succeeded. The first leases take a few seconds.
	databaseServes bool
}

// deployApplication creates the machines of the scenario's application, if it has one.
func (x *run) deployApplication() {
	if x.Scenario.Application == nil {
		return
	}
	x.app = &application{streams: map[string]*sim.Proc{}}
	ready := func() bool { return x.app.databaseServes && x.cluster.Ready() }
	backend := x.cluster.Backend(ready, func(machine, stream string) { x.app.streams[stream] = x.cluster.Machine(machine).Proc() })
	x.app.ApplicationDeployment = x.Scenario.Application.Deploy(x.life, backend)
}

// firstQueryRetry is the pause between two attempts at the first query.
const firstQueryRetry = 100 * time.Millisecond

// awaitDatabase repeats a query of the catalog until it succeeds.
func (a *application) awaitDatabase(t env.Task, s *cluster.Session) {
	for !a.databaseServes && t.Sleep(firstQueryRetry) == nil {
		if c, err := s.SQL(t, conn.Options{}); err == nil {
			_, err = c.Exec(t, "SHOW TABLES")
			a.databaseServes = err == nil
			c.Close()
		}
	}
}

// owns reports whether a connection belongs to the application, and not to the run's own checks.
func (a *application) owns(stream string) bool {
	return a != nil && a.streams[stream] != nil && a.streams[stream].Alive()
}

// applicationFollower follows a connection of the application, and sets its dialect.
type applicationFollower struct{ *follower }

var _ conn.Injector = applicationFollower{}

// Defaults implements conn.Injector.
func (f applicationFollower) Defaults() [][2]string { return f.all.x.Scenario.SessionDefaults() }

// BeforeStatement implements conn.Injector. Only the plan's faults cause errors.
func (applicationFollower) BeforeStatement(conn.Statement) error { return nil }

// CommitError implements conn.Injector.
func (applicationFollower) CommitError() error { return nil }

// Retrying implements conn.Injector.
func (applicationFollower) Retrying() {}

// Stacks implements harness.StackLister.
func (x *run) Stacks() (string, bool) {
	if x.app == nil {
		return "", false
	}
	return x.app.Stacks()
}
