package scenarios

import (
	"time"

	"simulacrum/cluster"
	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/outside"
	"simulacrum/internal/app/racesearch"
	"simulacrum/nemesis"
	"simulacrum/scenarios/internal/application"
	"simulacrum/scenarios/internal/external"
	"simulacrum/scenarios/internal/hostclock"
	"simulacrum/scenarios/internal/nodestate"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/sim"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// The types through which programs outside the simulation take part in a run.
type (
	// Outside is the source of a run's inputs: connected programs, or a recorded session.
	Outside = external.Outside
	// Visitors are the connections of outside programs within a run.
	Visitors = external.Visitors
	// Replay is an Outside that supplies the inputs of a recorded session.
	Replay = external.Replay
	// Injection is a fault at a statement, commit or connection, and what became of it.
	Injection = inject.Injection
	// Commit is a commit at which a connection was cut.
	Commit = external.Commit
	// Counts are the numbers of statements and completed commits that passed a filter.
	Counts = inject.Counts
	// Duplicate is a transaction that was committed again after its response was lost.
	Duplicate = inject.Duplicate
)

// NewReplay returns a replay of inputs. If loose is set, each input follows the answer before it
// instead of arriving at its recorded time.
func NewReplay(inputs []outside.Input, loose bool) *Replay { return external.NewReplay(inputs, loose) }

// observesClients reports whether the run records the transactions of SQL clients, which only
// simulated gateways report.
func (x *run) observesClients() bool {
	_, mixesLevels := x.workload.(driver.Isolated)
	return x.opt.hosts == nil && (mixesLevels || x.opt.Outside != nil || x.Scenario.Application != nil || x.Scenario.judgesPrograms())
}

// tracksRaces reports whether the run looks for the races of its SQL clients.
func (x *run) tracksRaces() bool { return x.observesClients() && x.Scenario.tracksRaces() }

// observeClients starts the recording of transactions and the search for races, if the run has them.
func (x *run) observeClients(cfg *cluster.Config) {
	if x.tracksRaces() {
		x.races = racesearch.Start(racesearch.Config(*x.Scenario.races()), raceDatabase{x.life, x.record})
		w, isPgbench := x.workload.(*pgbench.Workload)
		x.races.IgnoresResults = isPgbench && !w.UsesResults()
	}
	if x.observesClients() {
		printKey := func(key string) string { return nodestate.PrintKey(x.cluster, key) }
		x.programs = txnwatch.New(txnwatch.Config{Sim: x.sim, Fixture: x.fixture, Races: x.races, PrintKey: printKey, TableOf: x.tableOf})
		if x.recordsRowLocks() {
			x.programs.Excuses = x.ledger
		}
		cfg.Clients = x
	}
}

// tableOf implements txnwatch.Config.TableOf.
func (x *run) tableOf(gateway string, key keys.Key) *catalog.Table {
	for _, n := range x.cluster.Nodes() {
		if s := n.Server(); s != nil && s.SQL().Name() == gateway {
			return s.SQL().TableOf(key)
		}
	}
	return nil
}

// Connected implements conn.Observer. The follower depends on who has opened the connection.
func (x *run) Connected(gateway, stream string) conn.Follower {
	if x.visitors.Owns(stream) {
		return x.visitors.Follow(gateway, stream)
	}
	f := x.programs.Follow(gateway, stream, nil)
	if x.app.Owns(stream) {
		f.TrackRaces()
		return application.Follower{Follower: f, Settings: x.Scenario.SessionDefaults()}
	}
	if x.races != nil && x.scripts != nil {
		x.scripts.Offer(stream, f)
	}
	return f
}

// addHost creates the host of the connections of Options.Outside.
func (x *run) addHost(clock *hostclock.Clock) {
	x.visitors = external.NewHost(external.Config{
		Life: x.life, Outside: x.opt.Outside, Cluster: x.cluster, Clock: clock, Sessions: x.sessions,
		Settings: x.Scenario.SessionDefaults(), Txns: x.programs, Races: x.races, Survey: x.survey,
		RootPasswordSet: func() (bool, error) { return x.setUp || x.Scenario.Workload.RootPassword == "", x.passwordErr },
	})
	if inject.StoredDuplicates(x.opt.origin) {
		x.replayed = x.visitors.CountAll()
	}
}

// to runs the simulation until t, with the inputs from outside that arrive on the way.
func (x *run) to(t sim.Time) {
	if x.visitors != nil {
		x.visitors.Advance(t)
	}
	x.life.Step(t)
}

// host lets outside programs work until their session ends. Then it heals all faults, and gives the
// cluster the time to recover that any other run has.
func (x *run) host() {
	for !x.visitors.Ended() && !x.life.Cut && !x.sim.Halted() {
		x.life.Advance(x.sim.Now().Add(lookEvery))
		if x.programs.Full() {
			x.truncateHistory()
		}
	}
	x.programs.Stop()
	x.life.Nemesis.HealAll()
	x.setTimes(time.Duration(x.sim.Now()), endless)
	x.awaitRecovery()
	x.setTimes(x.Healed, time.Duration(x.sim.Now()))
}

// truncateHistory frees the memory of a long session.
func (x *run) truncateHistory() {
	// The search needs the whole history, so it ends first.
	if x.races.Active() {
		x.races.EndEarly()
		if len(x.invariants()) == 0 {
			x.record.Discard()
		}
	}
	skewed := !nemesis.Happened(x.life.Nemesis.Reports()).Budget(x.Model()).ClocksWithin
	x.programs.CheckAndTruncate(skewed)
}
