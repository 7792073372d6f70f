package simtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/run"
)

// Systems makes runs of systems, for the command line and tests. It implements run.Runner.
type Systems []*System

var _ run.Runner = Systems{}

// Scenarios implements run.Runner: each system has one scenario, which has its name.
func (all Systems) Scenarios() []string {
	var names []string
	for _, s := range all {
		names = append(names, s.Name)
	}
	return names
}

// Recorded implements run.Runner.
func (all Systems) Recorded(name string) (string, uint64) {
	switch i := all.described(name); {
	case i >= 0:
		return all[i].Name, 0
	case isFile(name):
		if c, err := load(name); err == nil {
			return c.System, c.Seed
		}
		return run.Stem(name), 0
	}
	return name, 0
}

// described is the system whose file that is; -1: none.
func (all Systems) described(file string) int {
	return slices.IndexFunc(all, func(s *System) bool { return s.File != "" && s.File == file })
}

// Check implements run.Runner.
func (all Systems) Check(q run.Request) error {
	_, _, err := all.resolve(q)
	return err
}

// resolve is the system of a request and the run that it says.
func (all Systems) resolve(q run.Request) (*System, *scenario, error) {
	name, c := q.Scenario, (*scenario)(nil)
	if i := all.described(name); i >= 0 {
		name = all[i].Name
	} else if isFile(name) {
		var err error
		if c, err = load(name); err != nil {
			return nil, nil, err
		}
		name = c.System
	}
	i := slices.IndexFunc(all, func(s *System) bool { return s.Name == name })
	if i < 0 {
		return nil, nil, &run.UsageError{What: fmt.Sprintf("there is no system %q", name), Remedy: "say one of " + strings.Join(all.Scenarios(), ", ")}
	}
	s := all[i]
	if err := s.validate(); err != nil {
		return nil, nil, &run.UsageError{What: err.Error()}
	}
	if s.Prepare != nil {
		if err := s.Prepare(); err != nil {
			return nil, nil, &run.UsageError{File: s.File, What: err.Error()}
		}
	}
	if c == nil {
		c = s.draw(q.Seed, q.Duration)
	} else {
		var err error
		if s, err = s.resized(c.Regions); err != nil {
			return nil, nil, &run.UsageError{File: q.Scenario, What: err.Error()}
		}
		c.Seed, c.text = q.Seed, s.Text
		if q.Duration > 0 {
			c.length = q.Duration
		}
	}
	if q.Plan != "" {
		text, err := nemesis.ReadText(q.Plan)
		if err != nil {
			return nil, nil, &run.UsageError{What: err.Error(), Remedy: "a run writes its plan into its folder below simulate-out"}
		}
		if c.plan, err = nemesis.ParsePlan(text); err != nil {
			return nil, nil, &run.UsageError{File: q.Plan, What: err.Error()}
		}
	}
	if err := c.fits(s); err != nil {
		return nil, nil, &run.UsageError{File: q.Plan, What: err.Error()}
	}
	return s, c, nil
}

// Run implements run.Runner.
func (all Systems) Run(q run.Request) (*run.Result, error) {
	s, c, err := all.resolve(q)
	if err != nil {
		return nil, err
	}
	start := time.Now()
	x := s.execute(c, q)
	defer x.sim.Close()
	h := x.recorder.History()
	verdicts := x.judge(h)
	out := x.summarize(q, h, verdicts)
	out.Wall = int64(time.Since(start))
	out.Judge()
	if q.Out != "" && (!q.Failures || out.Exit != run.ExitOK) {
		if out.Files, err = x.write(q, h, verdicts, out); err != nil {
			out.Unwritten = "its files could not be written: " + err.Error()
		}
	}
	return out, nil
}

// summarize turns a run into what the command prints.
func (x *execution) summarize(q run.Request, h *history.History, verdicts []checker.Verdict) *run.Result {
	out := &run.Result{
		Scenario: x.system.Name, Seed: x.scenario.Seed, Topology: fmt.Sprintf("%d nodes, %d clients", len(x.topology.Nodes), len(x.topology.Clients)),
		Events: x.sim.Events(), Virtual: int64(x.sim.Now()), Trace: fmt.Sprintf("%016x", x.sim.Hash()),
		Spacing: sim.CheckpointEvery(), Checkpoints: x.sim.Checkpoints(), Cut: x.cut, Probes: len(x.system.Probes),
	}
	for _, f := range x.nemesis.Reports() {
		out.Faults = append(out.Faults, run.FaultCount{Kind: f.Fault.Kind.String(), Fault: f.Fault.String(), Effects: f.Count, Unit: "effects", Nothing: f.Nothing})
	}
	for _, v := range verdicts {
		shown := run.Verdict{Check: v.Check, Verdict: v.Valid.String(), Unjudged: v.Unjudged, Summary: v.Summary, Confirmed: v.Confirmed, Liveness: ofLiveness(v.Check)}
		if v.Valid != checker.OK {
			shown.Details, shown.Event = v.Details, v.Event
		}
		out.Verdicts = append(out.Verdicts, shown)
	}
	for _, p := range x.system.Probes {
		if x.sim.ProbeCount(p) == 0 {
			out.Unreached = append(out.Unreached, string(p))
		}
	}
	for i, d := range x.ownDeaths() {
		if i == maxDeaths {
			out.Notes = append(out.Notes, "... and more processes that ended themselves")
			break
		}
		out.Notes = append(out.Notes, d)
	}
	out.Operations = counts(h)
	x.recorded(q, out)
	return out
}

// maxDeaths bounds the processes whose ends are told one by one.
const maxDeaths = 6

// recorded adds the events that the request asks for.
func (x *execution) recorded(q run.Request, out *run.Result) {
	if q.Why > 0 {
		for _, e := range x.sim.Why(q.Why) {
			out.Why = append(out.Why, e.String())
		}
		return
	}
	if q.Log == nil { // recorded to be compared
		for _, e := range x.sim.Recorded() {
			out.Recorded = append(out.Recorded, run.Event{Number: e.Number, Hash: e.Hash, Text: strings.Join(append([]string{e.String()}, e.Digests...), " | ")})
		}
	}
}

// counts are the operations by kind and outcome; several actions are one transaction.
func counts(h *history.History) []run.OpCount {
	var all []run.OpCount
	for i := range h.Ops {
		op := &h.Ops[i]
		kind := "transaction"
		if len(op.Actions) == 1 {
			kind = op.Actions[0].F.String()
		}
		at := slices.IndexFunc(all, func(c run.OpCount) bool { return c.Kind == kind })
		if at < 0 {
			at, all = len(all), append(all, run.OpCount{Kind: kind})
		}
		switch op.Outcome {
		case history.OK:
			all[at].OK++
		case history.Fail:
			all[at].Failed++
		default:
			all[at].Info++
		}
	}
	return all
}

// Catalog implements run.Runner.
func (all Systems) Catalog() []run.Section {
	systems := run.Section{Title: "scenarios", Doc: "the systems under test"}
	for _, s := range all {
		systems.Entries = append(systems.Entries, run.Entry{Name: s.Name, Doc: s.Doc})
	}
	faults := run.Section{Title: "faults"}
	for _, k := range nemesis.Kinds() {
		if f := k.Family(); f != nemesis.Ranges && f != nemesis.Membership {
			faults.Entries = append(faults.Entries, run.Entry{Name: k.Example(), Doc: k.Doc()})
		}
	}
	return []run.Section{systems, faults}
}

// ofLiveness reports that a check is about what has to happen in the end, and not about what must never happen.
func ofLiveness(check string) bool {
	return check == "liveness" || check == "watch-delivery" || check == "lease-expiry"
}
