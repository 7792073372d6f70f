package dbtest

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"pgregory.net/rapid"

	"simulacrum/db/server"
	"simulacrum/scenarios"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// Config describes the cluster of each case. The zero Config is an empty database on three nodes, one
// each in us-east, us-west and europe-west.
type Config struct {
	// Setup creates the schema and the initial rows. It runs once for each topology, and every case
	// starts from a copy of the result.
	Setup func(db *sql.DB) error
	// SetupCluster is like Setup, for migrators that need a pgx pool or a dialer. It runs after Setup.
	// During both, all nodes are as close as on one machine.
	SetupCluster func(c *Cluster) error
	// Isolation is the default level: "read-committed", "repeatable-read" or "serializable". With
	// "upgraded", every transaction is serializable. The default is "read-committed" in the PostgreSQL
	// dialect, and otherwise "upgraded".
	Isolation string
	// Dialect is "postgresql", the default, or "cockroachdb".
	Dialect string
	// Always are SQL queries that must return only true values, after Setup and at every commit.
	Always []string
	// AcceptRaces are regular expressions for the names of harmless lost updates.
	AcceptRaces []string
	// Waive names the topics that may stay unjudged.
	Waive []string

	Topology Topology
	// Knobs set tunables of the database, which "simulate -list" shows. Times are in nanoseconds.
	Knobs map[string]int64
	// DrawTopology makes Check draw the topology of each case. See Topologies.
	DrawTopology *rapid.Generator[Topology]
	// DrawKnobs makes Check draw knobs for each case. Config.Knobs take precedence. See Knobs.
	DrawKnobs *rapid.Generator[map[string]int64]
	// Seed fixes the random choices of the simulation. If it is zero, Check draws one and Run uses 1.
	Seed uint32

	// TimeLimit is the virtual time after which a case fails as stuck. The default is an hour, and
	// the maximum is 24 hours. Drawn faults last up to a tenth of it.
	TimeLimit time.Duration
	// Observe, if not nil, is called after each case that was judged.
	Observe func(Summary)

	// withoutRaces lets our own tests reach the shortcuts of a cluster that has only SERIALIZABLE.
	withoutRaces bool
}

// Summary describes a finished case.
type Summary struct {
	Trace      uint64 // the hash of all simulated events and of the application's bytes
	Statements int    // queries and changes of rows
	Faults     int    // those that the application has met
}

// Topology describes where the nodes are. Each range has three replicas, as far apart as possible, unless
// the schema asks for another placement. A cluster of one or two nodes has one replica.
type Topology struct {
	Regions []string // the default is us-east, us-west and europe-west
	Zones   int      // in each region, named a, b and so on; the default is 1, and the maximum 26
	Nodes   int      // in each zone; the default is 1
}

var defaultRegions = []string{"us-east", "us-west", "europe-west"}

const (
	maxZones         = 26
	defaultTimeLimit = time.Hour
	maxTimeLimit     = 24 * time.Hour
)

func (cfg Config) validate() error {
	switch t := cfg.Topology; {
	case cfg.TimeLimit < 0 || cfg.TimeLimit > maxTimeLimit:
		return fmt.Errorf("TimeLimit is %v: use at most %v", cfg.TimeLimit, maxTimeLimit)
	case cfg.DrawTopology != nil && (len(t.Regions) > 0 || t.Zones != 0 || t.Nodes != 0):
		return errors.New("both Topology and DrawTopology are set: remove one")
	}
	_, err := cfg.resolve(1, setupEpoch)
	return err
}

// scenario returns the scenario of a cluster without faults or simulated clients.
func (cfg Config) scenario() (*scenarios.Scenario, error) {
	t := cfg.Topology
	if t.Zones < 0 || t.Zones > maxZones {
		return nil, fmt.Errorf("the topology has %d zones in each region: use 1 to %d", t.Zones, maxZones)
	}
	if len(t.Regions) == 0 {
		t.Regions = defaultRegions
	}
	var zones []string
	for i := range max(t.Zones, 1) {
		zones = append(zones, string(rune('a'+i)))
	}
	s := scenarios.Default()
	s.Name, s.Doc = "dbtest", "A case of a Go test."
	s.Workload.Name = "idle"
	s.Faults.From, s.Faults.To = 0, 0
	s.Clocks.Spread = spec.Whole / 10 // leaves room for fault.ClockOffset
	s.Dialect = cmp.Or(cfg.Dialect, scenarios.DialectPostgres)
	s.Isolation, s.Always, s.Waive = cfg.Isolation, cfg.Always, cfg.Waive
	// No level prevents a lost update across transactions. The table also makes an UPDATE write a row that
	// it leaves unchanged, as the second of two lost increments does.
	if !cfg.withoutRaces {
		s.Races = &scenarios.Races{Accept: cfg.AcceptRaces}
	}
	for _, name := range t.Regions {
		s.Topology.Regions = append(s.Topology.Regions, spec.Region{Name: name, Zones: zones, Nodes: cmp.Or(t.Nodes, 1), Clients: 1})
	}
	if len(t.Regions)*len(zones)*max(t.Nodes, 1) < s.Topology.Replicas {
		s.Topology.Replicas = 1
	}
	// Tables share a range unless Setup splits them. Otherwise each table would add to every case.
	s.Knobs.Set["range.split.tables"] = spec.Setting{}
	for name, value := range cfg.Knobs {
		isTime := slices.ContainsFunc(server.Knobs(), func(k *env.Knob) bool { return k.Name == name && k.Time })
		s.Knobs.Set[name] = spec.Setting{N: value, Time: isTime}
	}
	_, err := s.Spec().Validate()
	return s, err
}

// resolve returns the run of a seed, whose clocks start at epoch. That of the setup has no distances.
func (cfg Config) resolve(seed uint64, epoch time.Time) (*scenarios.Resolved, error) {
	s, err := cfg.scenario()
	if err != nil {
		return nil, err
	}
	s.Epoch = epoch.Unix()
	if seed == setupSeed {
		colocate(s)
	}
	return s.Resolve(seed, server.Knobs(), server.Probes())
}
