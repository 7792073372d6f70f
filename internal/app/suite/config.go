package suite

import (
	"regexp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/cli/flags"
)

// DefaultSeeds is the number of runs with random faults if Config.Sweep has no seeds. With two
// faults in each on average, they are likely to draw every kind several times.
const DefaultSeeds = 20

// DefaultTimeout is the default of Config.Timeout. It is that of go test.
const DefaultTimeout = 10 * time.Minute

// Config describes a suite, its database, and the faults under which it runs. The caller validates it.
// The comments name the flags of simulate exec, as do the messages of this package.
type Config struct {
	Argv         []string       // the suite's command
	SetupCommand string         // -setup: a shell command, or ""
	CheckCommand string         // -check: likewise
	Timeout      time.Duration  // of each command, and of the replay of requests
	FailedTest   *regexp.Regexp // -known-failures, or nil

	Simulator  Simulator // unused if Upstream is set
	Upstream   string    // the address of a real PostgreSQL, or "local"
	Isolation  string    // the default level on Upstream; a Simulator has its own
	Invariants []string  // all of them, including those that a Simulator checks by itself

	// At most one of these four chooses the faults. The default is random faults of all kinds.
	EachCommit bool
	EachRace   bool
	Kinds      []string         // -faults: some of FaultKinds
	Fixed      []faultspec.Spec // -fault

	Filter faultspec.Filter // selects the statements and commits at which faults are injected
	Hold   time.Duration    // the longest hold on Upstream; a Simulator has its own
	Pairs  int              // the number of second holds that are tried with each place

	Findings bool            // a run does not fail if an injected error only reached the caller
	Accept   []string        // regular expressions for the names of harmless races and duplicate commits
	Waive    checker.Waivers // must equal those of the cluster

	// ObserveRun, if set, is called before a run's command starts, and done after it has ended.
	ObserveRun func(Target, []faultspec.Spec) (done func())

	Sweep flags.Options // seeds, jobs, budget and output
}

// HoldsConnections reports whether any run delays a connection.
func (c *Config) HoldsConnections() bool {
	return c.EachRace || slices.ContainsFunc(c.Fixed, isHold)
}
