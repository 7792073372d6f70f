package scenarios

import (
	"errors"
	"os"

	"github.com/BurntSushi/toml"

	"simulacrum/cluster"
	"simulacrum/cluster/fixture"
	"simulacrum/db/placement"
	"simulacrum/scenarios/internal/snapshots"
	"simulacrum/scenarios/internal/tablecheck"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// SnapshotFile is the name under which a run stores the snapshot that it starts from.
const SnapshotFile = "snapshot.json"

func (s *Scenario) validateSnapshot() (toml.Key, error) {
	if s.Snapshot != "" && (s.Outside == "" || s.Workload.Name != idleWorkload || s.Upgrade != nil) {
		return toml.Key{"snapshot"}, errors.New("a snapshot needs a recorded session (outside) with the workload idle, and no [upgrade]: remove it")
	}
	return nil, nil
}

// loadSnapshot reads the scenario's snapshot, unless the options have one.
func (x *run) loadSnapshot() error {
	file := x.Scenario.Snapshot
	if file == "" || x.opt.Snapshot != nil {
		return nil
	}
	data, err := os.ReadFile(file)
	if err == nil {
		x.opt.Snapshot, err = fixture.DecodeSnapshot(data)
	}
	if err != nil {
		return &runs.UsageError{File: file, What: err.Error(), Remedy: "run the test again that stored it, and keep it in the folder of its scenario"}
	}
	return nil
}

// usesSnapshots reports whether the run starts from a snapshot or ends with one.
func (x *run) usesSnapshots() bool { return x.opt.Snapshot != nil || x.opt.OnSnapshot != nil }

// restorePlacement starts the replicas where the schema of the snapshot wants them.
func (x *run) restorePlacement(cfg *cluster.Config) {
	if s := x.opt.Snapshot; s != nil {
		layout, _ := placement.ParseLayout(s.Placement) // it was printed by a cluster, or validated
		cfg.Placement = *layout
	}
}

// snapshotFiles returns a copy of the run's snapshot, if it has one, and makes pinned refer to it.
func (r reporter) snapshotFiles(pinned *spec.Scenario) ([]harness.File, error) {
	if r.Scenario.Snapshot == "" {
		return nil, nil
	}
	data, err := os.ReadFile(r.Scenario.Snapshot)
	spec.SectionOf[*section](pinned).Snapshot = SnapshotFile
	return []harness.File{{Name: SnapshotFile, Doc: "the schema and rows that the cluster starts with", Data: data, Private: true}}, err
}

// awaitRecovery runs the cluster after the faults of a session have healed. A run from a snapshot
// has no simulated clients whose liveness would be judged, so it only waits for the nodes.
func (x *run) awaitRecovery() {
	limit := x.sim.Now().Add(x.Liveness)
	if x.opt.Snapshot == nil {
		x.life.Advance(limit)
		return
	}
	x.life.While(limit, func() bool { return !x.cluster.Ready() })
}

// checkTables checks indexes and constraints, and takes the snapshot that the options ask for.
func (x *run) checkTables(s *cluster.Session, options tablecheck.Options) {
	source := snapshots.Source{Life: x.life, Session: s, Record: x.record}
	if x.opt.Snapshot != nil {
		x.rechecked = source.Recheck(x.opt.Snapshot)
	}
	if x.rechecked != nil {
		return
	}
	x.indexes = tablecheck.Run(x.life, s, options)
	switch {
	case x.opt.OnSnapshot == nil:
	case x.watch == nil:
		x.opt.OnSnapshot(nil, errors.New("a snapshot needs invariants = true in [checks]"))
	default:
		x.opt.OnSnapshot(source.Take(x.watch.Ranges(), x.cluster.Placement(), x.indexes.Queries))
	}
}
