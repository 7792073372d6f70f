package scenarios

import (
	"fmt"
	"io"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/cluster/replaydb"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/replay"
)

// SerialReplay configures the workload "replay": see driver.Replay.
type SerialReplay struct {
	Changers    int  `toml:"changers,omitzero"`    // clients that change the schema; left out: 3, and -1 for none
	Distributed int  `toml:"distributed,omitzero"` // percent of the sessions that distribute queries; 30, and -1 for none
	Postgres    bool `toml:"postgres,omitempty"`   // only the dialect that PostgreSQL shares; -reference turns it on
	Routines    bool `toml:"routines,omitempty"`   // functions, procedures, triggers and deferred constraints on a fixed schema
	Steps       bool `toml:"steps,omitempty"`      // one schema change after another, with writes between the steps of its job
}

// referenceFor returns the reference on which a run is replayed, or nil if its workload has no
// replay. With a URL it restricts the workload to PostgreSQL's dialect.
func referenceFor(s *Scenario, workload driver.Workload, url string) (*serial.Reference, error) {
	w, ok := workload.(*replay.Workload)
	switch {
	case !ok && url != "":
		return nil, fmt.Errorf("scenario %s: -reference needs the workload %q, as in the scenario serial-replay; this one has %q", s.Name, replay.Name, s.Workload.Name)
	case !ok:
		return nil, nil
	case !s.Checks.Invariants || s.Checks.Programs:
		return nil, fmt.Errorf("scenario %s: the workload %q observes replicas and gateways itself: set checks.invariants = true and checks.programs = false", s.Name, replay.Name)
	case url == "":
		return replaydb.Reference(w.Replay.Postgres), nil
	case w.Replay.Steps:
		return nil, fmt.Errorf("scenario %s: -reference cannot replay steps = true, which uses statements that PostgreSQL lacks", s.Name)
	}
	w.Replay.Postgres = true
	ref, err := replaydb.Postgres(url)
	if err != nil {
		return nil, fmt.Errorf("-reference: %w", err)
	}
	return ref, nil
}

// attachReplay lets the workload "replay" observe commits and jobs, and gives it and the workload
// "corpus" their references.
func (x *run) attachReplay(cfg *cluster.Config) {
	if w, ok := x.workload.(corpusWorkload); ok {
		w.SetBuiltIn(replaydb.Reference(false), replaydb.Server{Isolation: cfg.Isolation}.With)
		w.SetHonorsLevels(cfg.Isolation.Honor)
	}
	w, ok := x.workload.(*replay.Workload)
	if !ok {
		return
	}
	record := x.record
	if record == nil {
		record = always.NewRecord(x.sim)
	}
	db := replaydb.New(x.sim, record, time.Duration(x.Scenario.Workload.Timeout))
	cfg.Clients = db
	x.watch.OnCommand = func(id kv.RangeID, index uint64, c *replica.Command) {
		record.Command(id, index, c)
		db.Command(c)
	}
	w.SetHonorsLevels(cfg.Isolation.Honor)
	w.Attach(db, x.reference, replaydb.Reference(w.Replay.Postgres))
}

// corpusWorkload is the workload "corpus", which cannot import the cluster of its reference.
type corpusWorkload interface {
	SetBuiltIn(ref *serial.Reference, withServer func(use func(dial func() (io.ReadWriteCloser, error))) error)
	SetHonorsLevels(honors bool)
	Databases(visit func(name string, postgres bool))
}
