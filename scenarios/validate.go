package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/cluster/invariants"
	"simulacrum/workloads/pgbench"
)

// Limits of a cluster in a scenario file.
const (
	maxNodes  = 500
	maxRanges = 99
)

func (s *Scenario) validateTopology() (toml.Key, error) {
	switch t, places := s.Topology, s.places(); {
	case t.Ranges < 1 || t.Ranges > maxRanges:
		return toml.Key{"topology", "ranges"}, fmt.Errorf("ranges = %d: use 1 to %d", t.Ranges, maxRanges)
	case len(places.All()) > maxNodes:
		return toml.Key{"topology"}, fmt.Errorf("there are %d nodes: use at most %d", len(places.All()), maxNodes)
	case t.Replicas < 1 || t.Replicas > len(places.Nodes) && t.Survive == "":
		return toml.Key{"topology", "replicas"}, fmt.Errorf("replicas = %d with %d nodes: use 1 to %d", t.Replicas, len(places.Nodes), len(places.Nodes))
	}
	return s.validatePlacement()
}

// validateChecks finds checks that could not be made.
func (s *Scenario) validateChecks() (toml.Key, error) {
	key, bound := toml.Key{"checks", "placement"}, time.Duration(s.Checks.Placement)
	// By default the allocator visits a range once in ten minutes. A shrunk scenario without the
	// knob would fail for that reason alone.
	switch every := time.Duration(s.Knobs.Set["allocator.interval"].N); {
	case bound < 0:
		return key, fmt.Errorf("placement = %q: set how soon after healing replicas must be in place, or omit it", s.Checks.Placement)
	case bound > 0 && !s.Checks.Invariants:
		return key, errors.New("placement is not checked with invariants = false: remove one of the two")
	case bound > 0 && (every == 0 || every > bound):
		return key, errors.New(`the allocator does not run often enough to place replicas by then: set "allocator.interval" = "1s" in [knobs.set], or omit placement`)
	}
	known := rangeEventNames()
	for _, name := range known {
		if _, required := s.Require[name]; required && !s.Checks.Invariants {
			return toml.Key{"require", name}, fmt.Errorf("%q is not counted with invariants = false: remove one of the two", name)
		}
	}
	for _, name := range s.Checks.Events {
		switch {
		case !slices.Contains(known, name):
			return toml.Key{"checks", "events"}, fmt.Errorf("unknown range event %q: use some of %s", name, strings.Join(known, ", "))
		case !s.Checks.Invariants:
			return toml.Key{"checks", "events"}, errors.New("events are not counted with invariants = false: remove one of the two")
		}
	}
	return nil, nil
}

// rangeEventNames returns the names of the range events that the invariants count.
func rangeEventNames() (names []string) {
	for _, c := range invariants.New().RangeEvents() {
		names = append(names, c.Name)
	}
	return names
}

func (s *Scenario) validateWorkload() (toml.Key, error) {
	if _, err := Workloads().New(s.Workload.Name, s.Params()); err != nil && !s.Workload.Pgbench.hasUnreadFiles() { // Load validates again
		return toml.Key{"workload"}, err
	}
	switch w := s.Workload; {
	case w.Timeout <= 0:
		return toml.Key{"workload", "client-timeout"}, fmt.Errorf(`client-timeout = %q: set how long a client waits for an answer, such as "5s"`, w.Timeout)
	case w.Keys < 1 || w.Counters < 1 || w.HotPercent < 1:
		return toml.Key{"workload", "keys"}, errors.New("keys, counters and hot-percent must be at least 1; for no hot keys, set hot = 0")
	case w.Mix == (Mix{}) || w.Registers+w.Increments+w.Sets == 0:
		return toml.Key{"workload", "mix"}, errors.New("all weights are 0: give some kind of operation a weight")
	case w.SQL && w.Txn.CommitWait && s.Knobs.Set["txn.commit_wait"].N == 0:
		return toml.Key{"workload", "txn", "commit-wait"}, errors.New(`a SQL transaction cannot ask for commit wait: set "txn.commit_wait" = 1 in [knobs.set]`)
	case w.Think < 0:
		return toml.Key{"workload", "think"}, fmt.Errorf(`think = %q: use "0s" for no pause`, w.Think)
	}
	return nil, nil
}

// validateEpoch accepts the years 2016 to 2099, in which unique_rowid is positive.
func (s *Scenario) validateEpoch() (toml.Key, error) {
	const first, end = 1451606400, 4102444800
	if s.Epoch != 0 && (s.Epoch < first || s.Epoch >= end) {
		return toml.Key{"epoch"}, fmt.Errorf("epoch = %d: use the seconds since 1970 of a time in the years 2016 to 2099", s.Epoch)
	}
	return nil, nil
}

func (s *Scenario) validateDialect() (toml.Key, error) {
	switch name := s.Workload.Name; {
	case s.Dialect == "":
	case s.Dialect != DialectPostgres && s.Dialect != DialectCockroach:
		return toml.Key{"dialect"}, fmt.Errorf("unknown dialect %q: use %s or %s", s.Dialect, DialectPostgres, DialectCockroach)
	case name != "idle" && name != pgbench.Name:
		return toml.Key{"dialect"}, fmt.Errorf("the workload %q chooses its own dialect: set one only with the workloads idle and pgbench", name)
	}
	return nil, nil
}
