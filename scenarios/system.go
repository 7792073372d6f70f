package scenarios

import (
	"slices"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/server"
	"simulacrum/internal/app/outside"
	"simulacrum/nemesis"
	"simulacrum/scenarios/internal/external"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Database is the database as a system under test. It implements harness.System for the scenarios
// that Scenario.Spec returns.
type Database struct {
	// Hosts starts the nodes for Request.Real. If it is nil, such requests are refused.
	Hosts cluster.HostFactory
	// Linker provides the commit of Request.From. If it is nil, such requests are refused.
	Linker Linker
}

// Prepare implements harness.System.
func (d Database) Prepare(s *spec.Scenario, q runs.Request) (*harness.Setup, error) {
	own := FromSpec(s)
	if err := d.linkOldBuild(own, q.From); err != nil {
		return nil, err
	}
	r, err := own.resolve(q.Seed, server.Knobs(), server.Probes())
	if err != nil {
		return nil, err
	}
	if err := r.checkLayerFaults(); err != nil {
		return nil, err
	}
	opt, record := Options{Reference: q.Reference}, r.Scenario.Outside
	if q.Real {
		// A stored run of a built-in scenario has its name and a seed.
		builtIn := slices.Contains(List(), s.Name) && (q.Scenario == s.Name || s.Seed != 0)
		return r.realSetup(d.Hosts, opt, builtIn)
	}
	if app := r.Scenario.Application; app != nil {
		setup := r.setup(opt)
		setup.Probes = server.Probes() // an application does not aim to use every optimizer rule
		return setup, app.Prepare(setup)
	}
	if record == "" {
		files, err := Workloads().Inputs(r.Scenario.Workload.Name)
		if err != nil {
			return nil, harness.UsageError(err)
		}
		setup := r.setup(opt)
		setup.Inputs = append(setup.Inputs, files...)
		return setup, nil
	}
	inputs, err := outside.Read(record)
	if err != nil {
		return nil, &runs.UsageError{What: err.Error(), Remedy: "keep the record of a session in the folder of its scenario"}
	}
	// With any of these changes the run cannot be the recorded one, event for event.
	loose := q.Fork != nil || q.Plan != "" || s.Seed != 0 && q.Seed != s.Seed || len(r.Scenario.Without) > 0
	opt.Outside = NewReplay(outside.Without(inputs, r.Scenario.Without), loose)
	setup := r.setup(opt)
	setup.Inputs = append(setup.Inputs, record)
	if file := r.Scenario.Snapshot; file != "" {
		setup.Inputs = append(setup.Inputs, file)
	}
	return setup, nil
}

// setup returns the run as the harness executes it. Of the options it uses Outside and Reference.
func (r *Resolved) setup(opt Options) *harness.Setup {
	replay, isReplay := opt.Outside.(*Replay)
	var setup *harness.Setup
	setup = &harness.Setup{
		Resolved: r.common(), Probes: append(server.Probes(), server.CoverageProbes()...), KnownKnobs: server.Knobs(),
		Bounds:      func() nemesis.Bounds { return r.bounds(r.Model(), server.Probes()) },
		FaultProbes: server.Probes(), Events: rangeEventNames(), RaceEvents: r.raceEvents(),
		Drain: time.Duration(r.Scenario.Workload.Timeout) + clientsEnd, LivenessChecks: LivenessChecks, ClaimsTwins: true,
		Inputs:       r.Scenario.Workload.Pgbench.inputs(),
		Epoch:        r.Scenario.Epoch * int64(time.Second),
		OpenLoop:     r.Params.OpenLoop.Rate > 0,
		TwoBuilds:    r.Scenario.Upgrade != nil,
		Unrepeatable: opt.Outside != nil && !isReplay,
		Build: func(life *harness.Run) (harness.Deployment, error) {
			own := opt
			if isReplay {
				own.Outside = external.Unused(replay)
				own.origin = setup.StoredOrigin()
			}
			return deploy(r, own, life)
		},
	}
	return setup
}

// Run makes a run and judges it. It is a function of its arguments; the caller measures wall time.
// It returns an error if r has been changed into an invalid run.
func Run(r *Resolved, opt Options) (*Result, error) {
	if err := r.validate(); err != nil {
		return nil, err
	}
	o, err := harness.Execute(r.setup(opt), opt.common())
	if err != nil {
		return nil, err
	}
	return resultOf(o), nil
}

// rerun makes the run of a changed copy of a pinned scenario.
func rerun(s *Scenario, seed uint64) (*Result, error) {
	setup, err := Database{}.Prepare(s.Spec(), runs.Request{Seed: seed})
	if err != nil {
		return nil, err
	}
	o, err := harness.Execute(setup, harness.Options{})
	if err != nil {
		return nil, err
	}
	return resultOf(o), nil
}

func (opt Options) common() harness.Options {
	return harness.Options{
		Until: opt.Until, ForkAt: opt.ForkAt, ForkSeed: opt.ForkSeed,
		Record: opt.Record, RecordFrom: opt.RecordFrom, RecordTo: opt.RecordTo, OnLog: opt.OnLog,
	}
}
