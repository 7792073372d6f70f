package dbtest

import (
	"cmp"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"simulacrum/cluster/fixture"
	"simulacrum/scenarios"
	"simulacrum/simtest/dbtest/internal/bubble"
	"simulacrum/simtest/spec"
)

// setupSeed is above the seed of every case, which would otherwise generate the same UUIDs again.
const setupSeed = 1 << 32

var setupEpoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// initialState is the result of Config.Setup.
type initialState struct {
	snapshot *fixture.Snapshot
	// epoch is when cases start. It is later than all times and row IDs in the snapshot.
	epoch time.Time
	err   error
}

// runSetup runs Config.Setup on an empty cluster, and takes a snapshot.
func runSetup(t *testing.T, m *bubble.Monitor, cfg Config) initialState {
	// Invariants need not hold while the rows are loaded, and the time limit is meant for cases.
	cfg.Always, cfg.TimeLimit = nil, max(cfg.TimeLimit, defaultTimeLimit)
	r, err := cfg.resolve(setupSeed, setupEpoch)
	if err != nil {
		return initialState{err: err}
	}
	state := initialState{err: errors.New("no snapshot was taken")}
	x := newCase(m, cfg, r, scenarios.Options{OnSnapshot: func(s *fixture.Snapshot, err error) { state.snapshot, state.err = s, err }}, nil)
	panicked := x.execute(func() {
		synctest.Test(t, func(t *testing.T) {
			c := x.start(t)
			err = cfg.callSetup(c)
		})
	})
	if panicked != nil {
		panic(panicked)
	}
	if err := cmp.Or(x.driver.stuck, err, failedChecks(x.driver.outcome), x.leak, state.err, leftUnjudged(x.driver.outcome)); err != nil {
		return initialState{err: fmt.Errorf("Config.Setup: %w", err)}
	}
	state.epoch = setupEpoch.Add(x.driver.outcome.End).Truncate(time.Hour).Add(2 * time.Hour)
	return state
}

// callSetup calls Setup and SetupCluster, and converts a panic to an error.
func (cfg Config) callSetup(c *Cluster) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, bubble.Stack())
		}
	}()
	if cfg.Setup != nil {
		err = cfg.Setup(c.DB(c.regions[0]))
	}
	if err == nil && cfg.SetupCluster != nil {
		err = cfg.SetupCluster(c)
	}
	return err
}

// colocate removes the distances between nodes. A schema change makes many round trips, which between
// regions would exceed a migrator's timeouts. A single node would not do, since a schema may name regions.
func colocate(s *scenarios.Scenario) {
	const loopback = spec.Duration(100 * time.Microsecond)
	trips := map[string]spec.Duration{}
	for i, a := range s.Topology.Regions {
		for _, b := range s.Topology.Regions[:i] {
			trips[a.Name+"|"+b.Name] = loopback
		}
	}
	s.Network.Zones, s.Network.RoundTrips = loopback, trips
}
