package scenarios

import (
	"time"

	"simulacrum/checker"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
	"simulacrum/workloads/sysbench"
	"simulacrum/workloads/tpcc"
	"simulacrum/workloads/ycsb"
)

// Scenario is a scenario of the database: the common sections of spec.Scenario and the database's
// own keys in one struct. Fields that a file omits have the values of Default.
type Scenario struct {
	Name string `toml:"name"`          // letters, digits and dashes
	Doc  string `toml:"doc"`           // what it is for, in a sentence or two
	Seed uint64 `toml:"seed,omitzero"` // of the run that found a bug, in scenarios/found

	Duration spec.Duration `toml:"duration"` // how long clients work
	Settle   spec.Duration `toml:"settle"`   // how long the final writes and reads may take after that
	// Outside is the record of a live session, which is replayed: a file beside the scenario's. Without names connections (c4),
	// transactions (c4/7-19) and faults (#31007) of it that are left out.
	Outside string   `toml:"outside,omitempty"`
	Without []string `toml:"without,omitempty"`
	// Snapshot is a file beside the scenario's, with the schema and rows that the session started from.
	Snapshot string `toml:"snapshot,omitempty"`
	// Always are SQL queries that hold at every commit of the run: all values that they give are true. See package always.
	Always []string `toml:"always,omitempty"`
	// Dialect is the SQL dialect of outside programs, pgbench scripts and invariants: "postgresql" or
	// "cockroachdb". The default is "postgresql" for the workload pgbench, and otherwise "cockroachdb".
	Dialect string `toml:"dialect,omitempty"`
	// Isolation is the default level of the same SQL: ReadCommitted, RepeatableRead, Serializable or
	// Upgraded. Level says what the empty string means.
	Isolation string `toml:"isolation,omitempty"`
	// Epoch is the wall time at T+0, in seconds since 1970. Zero selects 2026-01-01.
	Epoch int64 `toml:"epoch,omitzero"`

	Topology Topology     `toml:"topology"`
	Workload Workload     `toml:"workload"`
	Faults   spec.Faults  `toml:"faults"`
	Clocks   spec.Clocks  `toml:"clocks"`
	Checks   Checks       `toml:"checks"`
	Disk     spec.Disk    `toml:"disk"`
	Network  spec.Network `toml:"network"`
	Knobs    spec.Knobs   `toml:"knobs"`

	Pace Pace      `toml:"-"`
	Vary Variation `toml:"-"`

	Upgrade  *Upgrade       `toml:"upgrade,omitempty"`  // nil: all nodes run this build
	Races    *Races         `toml:"races,omitempty"`    // nil: the defaults
	SLO      *spec.SLO      `toml:"slo,omitempty"`      // nil: there are no objectives
	Hardware *spec.Hardware `toml:"hardware,omitempty"` // nil: four cores with sim.DefaultPriceTable

	// Require maps probes and range events to how often each run must see them.
	Require map[string]int64 `toml:"require,omitempty"`
	// Origin is set in the file of a stored run.
	Origin *spec.Origin `toml:"origin,omitempty"`

	// Waive is that of spec.Scenario.
	Waive checker.Waivers `toml:"waive,omitempty"`
	// Warnings are those of spec.Scenario.
	Warnings []string `toml:"-"`

	// Application holds the programs that use the database; nil: there are none.
	Application harness.Application `toml:"-"`

	loaded loadedFaults
}

// Topology is who stands where, and how the data is cut and copied.
type Topology struct {
	Ranges   int `toml:"ranges"`   // how many the workload's keys are split into
	Replicas int `toml:"replicas"` // copies of each
	// Constraints say where copies have to be, such as "region=us-east: 2" for two of them at
	// least, or "-zone=us-east-a" for none there.
	Constraints []string `toml:"constraints,omitempty"`
	// LeasePreferences say where leases should be, the most wanted place first.
	LeasePreferences []string `toml:"lease-preferences,omitempty"`
	// Survive is "zone" or "region": what may be lost without a range being so. It stands for
	// copies, constraints and preferences, all of them with regard to the region Home.
	Survive string `toml:"survive,omitempty"`
	Home    string `toml:"home,omitempty"`
	// Placements are for some of the ranges instead.
	Placements []Placement   `toml:"placement,omitempty"`
	Regions    []spec.Region `toml:"region"`
}

// Placement is what is wanted of some ranges, otherwise than of all others.
type Placement struct {
	Ranges []int  `toml:"ranges"` // the first and the last, as they are laid out: r1 holds the index, r2 the workload's first keys
	Config string `toml:"config"` // in the words of an operator: "num_replicas = 5"; what it leaves out is as for the others
}

// Workload is what clients do.
type Workload struct {
	Name       string        `toml:"name"`                             // of package workloads
	Keys       int           `toml:"keys"`                             // registers
	Counters   int           `toml:"counters"`                         // counters
	Hot        int           `toml:"hot" effect:"draw"`                // of each, how many are hot
	HotPercent int           `toml:"hot-percent" effect:"draw"`        // of the operations go to hot keys
	Think      spec.Duration `toml:"think"`                            // mean pause after an answer; "0s": none, a closed loop
	Mix        Mix           `toml:"mix" effect:"draw"`                // weights of operations on registers
	Registers  int           `toml:"registers" effect:"draw"`          // weights of the parts of "mixed"
	Increments int           `toml:"increments" effect:"draw"`         //
	Sets       int           `toml:"sets" effect:"draw"`               //
	Txn        Txn           `toml:"txn" effect:"draw"`                // what transactions consist of, in workloads that have them
	SQL        bool          `toml:"sql" effect:"draw"`                // transactions are SQL statements on a table with two indexes, read by either
	Timeout    spec.Duration `toml:"client-timeout" effect:"limit"`    // of a client for one request
	Fixture    bool          `toml:"fixture,omitempty"`                // the cluster starts with the tables of "tpcc", "sysbench" or "ycsb"
	TPCC       TPCC          `toml:"tpcc,omitempty" effect:"draw"`     // size and pace of "tpcc"
	YCSB       YCSB          `toml:"ycsb,omitempty" effect:"draw"`     // size and mixture of "ycsb"
	Sysbench   Sysbench      `toml:"sysbench,omitempty" effect:"draw"` // size and scripts of "sysbench"
	Replay     SerialReplay  `toml:"replay,omitempty" effect:"draw"`   // mixture of "replay"
	Pgbench    *Pgbench      `toml:"pgbench,omitempty"`                // schema and scripts of "pgbench"
	OpenLoop   OpenLoop      `toml:"open-loop,omitempty"`              // a rate of requests, in place of think

	// Swarm pins choices of each round of "adversary", "engine", "mvcc" or "evaluation". Comparison
	// and Recording replace generated SQL. simulate keep writes them.
	Swarm      SQLText       `toml:"swarm,omitempty"`
	Comparison *repro.Stored `toml:"comparison,omitempty"`
	Recording  SQLText       `toml:"recording,omitempty"`

	// RootPassword makes the cluster require passwords from outside programs, and is that of root.
	RootPassword string `toml:"root-password,omitempty"`
}

// Mix weighs operations on registers against each other.
type Mix struct {
	Read    int `toml:"read"`
	Write   int `toml:"write"`
	CAS     int `toml:"cas"`
	Delete  int `toml:"delete"`
	Scan    int `toml:"scan"`
	Reverse int `toml:"reverse-scan"`
	Batch   int `toml:"batch"`
	Past    int `toml:"past"`
}

// Txn is what transactions consist of.
type Txn struct {
	Ops         int           `toml:"ops"`          // of a transaction, at most
	Read        int           `toml:"read"`         // weights of operations
	Write       int           `toml:"write"`        //
	CAS         int           `toml:"cas"`          //
	InitPut     int           `toml:"init-put"`     //
	Delete      int           `toml:"delete"`       //
	DeleteRange int           `toml:"delete-range"` //
	Scan        int           `toml:"scan"`         //
	Reverse     int           `toml:"reverse-scan"` //
	Limited     int           `toml:"limited-scan"` // of a few rows
	Add         int           `toml:"add"`          // an element to a set
	Increment   int           `toml:"increment"`    // a counter
	Shared      int           `toml:"shared"`       // of 100 reads lock what they read
	Exclusive   int           `toml:"exclusive"`    //
	ReadOnly    int           `toml:"read-only"`    // of 100 transactions
	Past        int           `toml:"past"`         // of 100 read at an earlier timestamp
	Nested      int           `toml:"nested"`       // of 100 have savepoints within savepoints
	Alone       int           `toml:"alone"`        // of 100 are an operation outside of any transaction
	Long        int           `toml:"long"`         // of 100 pause between operations
	Pause       spec.Duration `toml:"pause"`        // mean of such a pause
	Vanish      int           `toml:"vanish"`       // of 1,000 clients stop talking in the middle
	Away        spec.Duration `toml:"away"`         // mean time for which they do
	Low         int           `toml:"low"`          // of 100 transactions have a low priority
	High        int           `toml:"high"`         // and a high one
	Again       int           `toml:"again"`        // of 100 operations come back to a key of their transaction
	Fixed       int           `toml:"fixed"`        // of 100 fix their timestamp in the middle
	PerKey      int           `toml:"per-key"`      // appends, after which a list gives way to another
	CommitWait  bool          `toml:"commit-wait"`  // commits are waited out, and order in real time is judged across keys

	Patient int `toml:"patient,omitzero"` // of 100 transactions have no client time-out
}

// Checks bound what is judged beside safety.
type Checks struct {
	// Liveness is the time from healing to the first success on every key, with
	// default knobs.
	Liveness spec.Duration `toml:"liveness"`
	// Failover is how long an outage may last. 0: it follows from the knobs.
	Failover spec.Duration `toml:"failover,omitzero"`
	// Placement is the time from healing within which every range must have its copies
	// where they belong, with default knobs. 0: copies stay where they are.
	Placement spec.Duration `toml:"placement,omitzero"`
	// Invariants has package cluster look into the nodes while they run.
	Invariants bool `toml:"invariants"`
	// Programs judges the transactions of SQL clients by what their gateways saw them read and write. Those of a live session are
	// judged anyway.
	Programs bool `toml:"programs,omitempty"`
	// Events are kinds of what happens to ranges, such as "merges", that the scenario is there
	// to have: a long sweep in which one of them never happened proves nothing about it.
	Events []string `toml:"events,omitempty"`
	// Always are further invariants, like those of Scenario.Always.
	Always []string `toml:"always,omitempty"`
}

// Default is what a file's omissions mean.
func Default() *Scenario {
	p := driver.Defaults()
	m := p.Mix
	s := &Scenario{
		Duration: spec.Duration(60 * time.Second), Settle: spec.Duration(60 * time.Second),
		Topology: Topology{Ranges: 12, Replicas: 3},
		Workload: Workload{Name: "mixed", Keys: p.Keys, Counters: p.Counters, Hot: p.Hot, HotPercent: p.HotPercent, Think: spec.Duration(p.Think),
			Mix:       Mix{m.Read, m.Write, m.CAS, m.Delete, m.Scan, m.Reverse, m.Batch, m.Past},
			Registers: p.Registers, Increments: p.Increments, Sets: p.Sets, Txn: txnOf(p.Txn), Timeout: spec.Duration(5 * time.Second)},
		Faults: spec.Faults{Families: []string{}, Strength: 3, From: spec.Duration(5 * time.Second), To: spec.Duration(40 * time.Second), Plan: []string{}, Expect: "safe"},
		Clocks: spec.Clocks{MaxOffset: spec.Duration(500 * time.Millisecond), Spread: 900_000},
		Checks: Checks{Liveness: spec.Duration(20 * time.Second), Invariants: true},
		Disk:   spec.Disk{Profile: "nvme"},
		Knobs:  spec.Knobs{Set: map[string]spec.Setting{}},
	}
	s.loaded = loadedFrom(s.Spec())
	return s
}

// OneRegion returns the scenario with the given number of nodes in one region and zone. It drops
// the plan, the clock offsets and the round trips, which refer to the old topology.
func (s *Scenario) OneRegion(nodes int) *Scenario {
	one, replicas := *s, 3
	if nodes < 3 { // two voters are no valid placement
		replicas = 1
	}
	one.Topology = Topology{Ranges: s.Topology.Ranges, Replicas: replicas, Regions: []spec.Region{{Name: "us-east", Zones: []string{"a"}, Nodes: nodes, Clients: 1}}}
	one.Faults.Plan, one.Clocks.Offsets, one.Vary.Variation = []string{}, nil, spec.Variation{}
	one.Network.RoundTrips, one.Faults.Original = nil, nil
	one.Vary.Layout = false
	return &one
}

// SpeaksSQL reports whether clients speak SQL.
func (s *Scenario) SpeaksSQL() bool { return s.Workload.SQL || Workloads().SpeaksSQL(s.Workload.Name) }

// judgesPrograms reports whether the scenario's own clients need the check programs.
func (s *Scenario) judgesPrograms() bool {
	return s.Checks.Programs || s.Workload.Pgbench != nil || s.Workload.Name == "mixed-levels"
}

// Params are the workload's, with a slot for each range.
func (s *Scenario) Params() driver.Params {
	w, m := s.Workload, s.Workload.Mix
	if w.Hot == 0 {
		w.Hot = -1 // a workload takes 0 for its default
	}
	if w.Think == 0 {
		w.Think = -1
	}
	return driver.Params{Slots: s.Topology.Ranges, Keys: w.Keys, Counters: w.Counters, Hot: w.Hot, HotPercent: w.HotPercent,
		SurviveRegion: s.Topology.Survive == "region",
		Think:         time.Duration(w.Think), Registers: w.Registers, Increments: w.Increments, Sets: w.Sets, Txn: w.Txn.params(), TPCC: tpcc.Options(w.TPCC), YCSB: ycsb.Options(w.YCSB), Sysbench: sysbench.Options(w.Sysbench), Replay: driver.Replay(w.Replay), Pgbench: w.Pgbench.params(), Preloaded: w.Fixture, OpenLoop: w.openLoop(), Benchmark: s.isBenchmark(),
		Comparison: w.Comparison, Recording: string(w.Recording), Mix: driver.Mix{Read: m.Read, Write: m.Write, CAS: m.CAS, Delete: m.Delete, Scan: m.Scan, Reverse: m.Reverse, Batch: m.Batch, Past: m.Past}}
}

func txnOf(x driver.Txn) Txn {
	return Txn{Ops: x.Ops, Read: x.Read, Write: x.Write, CAS: x.CAS, InitPut: x.InitPut, Delete: x.Delete, DeleteRange: x.DeleteRange,
		Scan: x.Scan, Reverse: x.Reverse, Limited: x.Limited, Add: x.Add, Increment: x.Increment, Shared: x.Shared, Exclusive: x.Exclusive,
		ReadOnly: x.ReadOnly, Past: x.Past, Nested: x.Nested, Alone: x.Alone, Long: x.Long, Pause: spec.Duration(x.Pause),
		Vanish: x.Vanish, Away: spec.Duration(x.Away), Low: x.Low, High: x.High, Again: x.Again, Fixed: x.Fixed, PerKey: x.PerKey, CommitWait: x.CommitWait, Patient: x.Patient}
}

func (x Txn) params() driver.Txn {
	return driver.Txn{Ops: x.Ops, Read: x.Read, Write: x.Write, CAS: x.CAS, InitPut: x.InitPut, Delete: x.Delete, DeleteRange: x.DeleteRange,
		Scan: x.Scan, Reverse: x.Reverse, Limited: x.Limited, Add: x.Add, Increment: x.Increment, Shared: x.Shared, Exclusive: x.Exclusive,
		ReadOnly: x.ReadOnly, Past: x.Past, Nested: x.Nested, Alone: x.Alone, Long: x.Long, Pause: time.Duration(x.Pause),
		Vanish: x.Vanish, Away: time.Duration(x.Away), Low: x.Low, High: x.High, Again: x.Again, Fixed: x.Fixed, PerKey: x.PerKey, CommitWait: x.CommitWait, Patient: x.Patient}
}

// String returns the scenario as a file that parses back to it.
func (s *Scenario) String() string { return s.Spec().String() }

// The values of Scenario.Dialect.
const (
	DialectPostgres  = "postgresql"
	DialectCockroach = "cockroachdb"
)

// speaksPostgres reports whether the user's SQL has the PostgreSQL dialect.
func (s *Scenario) speaksPostgres() bool {
	return s.Dialect == DialectPostgres || s.Dialect == "" && s.Workload.Name == pgbench.Name
}

// SessionDefaults returns the session variables for the SQL that the scenario's user has written.
func (s *Scenario) SessionDefaults() [][2]string {
	if s.speaksPostgres() {
		return [][2]string{{"dialect", DialectPostgres}}
	}
	return nil
}
