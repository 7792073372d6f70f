package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster/invariants"
	"simulacrum/cluster/survey"
	"simulacrum/db/server"
	"simulacrum/db/sql/flow"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads"
)

// Result is all that a run gave.
type Result struct {
	*Resolved
	History     *history.History
	Verdicts    []checker.Verdict // safety, validity, liveness, in the order of importance to a reader
	Faults      []nemesis.Report
	Probes      []ProbeCount // those of all rooms, by name
	Unknown     []string     // knobs that were set and that nobody asked for
	Findings    []sim.Finding
	Survey      *survey.Survey        // where copies and leases were; nil if nobody looked
	Recoveries  []checker.Recovered   // what losses of nodes cost
	Movements   []invariants.Movement // what queues of stores decided
	RangeEvents []checker.Count       // that happened to ranges, by kind
	Flows       flow.Total            // what distributed queries cost
	Deaths      []string              // processes that ended by themselves, and why
	Events      uint64
	Hash        uint64
	Checkpoints []uint64
	Recorded    []sim.Event
	Why         func(event uint64) []sim.Event
	End         sim.Time
	Cut         bool            // stopped before its end: judged only as far as that needs none
	Skewed      bool            // clocks were out of bounds, where the database promises less
	registers   checker.Options // under which the registers were judged
	opt         Options         // how the run was made, to make it again
	moments     []moment        // of the operations, by id
	costs       []*cost         // of the operations, by id
	differ      uint64          // the event in which replicas were found to differ; 0: they were not
	quiet       uint64          // the last event before the end was waited for; 0: it was not
}

// ProbeCount is how often a rare point was reached.
type ProbeCount struct {
	Probe env.Probe
	Count int64
}

// LivenessChecks are the names of verdicts that concern progress, not safety.
var LivenessChecks = []string{"liveness", "unserved", "placement", "convergence", "deadlocks", "recovery"}

func (x *run) result() *Result {
	r := &Result{
		Resolved: x.Resolved, History: x.recorder.History(), Faults: x.runner.Reports(), Findings: x.sim.Findings(),
		Events: x.sim.Events(), Hash: x.sim.Hash(), Checkpoints: x.sim.Checkpoints(), Recorded: x.sim.Recorded(),
		Why: x.sim.Why, End: x.sim.Now(), Cut: x.cut, Deaths: x.deaths(), opt: x.opt, moments: x.moments, costs: x.costs,
		Survey: x.survey, RangeEvents: x.rangeEvents(), Movements: x.movements(), Flows: x.cluster.Flows(),
	}
	if r.quiet = x.quiet; x.watch != nil {
		r.differ = x.watch.Differ()
	}
	for _, p := range append(server.Probes(), server.CoverageProbes()...) {
		r.Probes = append(r.Probes, ProbeCount{p, x.sim.ProbeCount(p)})
	}
	for _, k := range x.Knobs {
		if !x.sim.KnobsRead(k.Name) {
			r.Unknown = append(r.Unknown, k.Name)
		}
	}
	r.Verdicts = append(x.panics(), x.unprovoked(r))
	if !x.cut {
		r.Verdicts = append(r.Verdicts, x.judge(r)...)
		return r
	}
	r.Verdicts = append(r.Verdicts, checker.Verdict{Check: "vacuity", Valid: checker.Vacuous, Summary: fmt.Sprintf("stopped at %s: no check was made that needs the run's end", r.End)})
	if x.watch != nil { // what is broken by now needs no end of the run; all else does
		r.Verdicts = append(r.Verdicts, slices.DeleteFunc(x.watch.Verdicts(), func(v checker.Verdict) bool { return v.Valid != checker.Violation })...)
	}
	return r
}

// panics turns panics of simulated code into verdicts: the database's are
// violations, all others errors of the simulator.
func (x *run) panics() []checker.Verdict {
	v := checker.Verdict{Check: "panics", Valid: checker.OK, Summary: "no simulated code panicked"}
	internal := checker.Verdict{Check: "internal", Valid: checker.Violation}
	for _, f := range x.sim.Findings() {
		text := f.String() + "\n  " + strings.Join(f.Frames(), "\n  ")
		if f.InDatabase() {
			v.Valid, v.Details = checker.Violation, append(v.Details, text)
			if len(v.Details) == 1 {
				v.Summary, v.Event = f.String(), f.Event
			}
		} else {
			internal.Details = append(internal.Details, text)
			if len(internal.Details) == 1 {
				internal.Summary, internal.Event = f.String(), f.Event
			}
		}
	}
	if len(internal.Details) > 0 {
		return []checker.Verdict{internal, v}
	}
	return []checker.Verdict{v}
}

// judge makes all verdicts on a run that came to its end.
func (x *run) judge(r *Result) []checker.Verdict {
	skewed := !nemesis.Happened(r.Faults).Budget(x.Model()).ClocksWithin
	r.Skewed = skewed
	ctx := workloads.Context{Skewed: skewed}
	if x.watch != nil {
		ctx.Versions = x.watch.Versions()
	}
	r.registers = x.workload.Registers(ctx)
	all := x.workload.Check(r.History, ctx)
	if x.watch != nil {
		all = append(all, x.watch.Verdicts()...)
		all = append(all, x.convergence())
		if x.seeksDeadlocks() {
			all = append(all, x.deadlocks())
		}
	}
	if x.indexes != nil {
		all = append(all, x.indexes.verdicts()...)
	}
	if x.schema != nil {
		all = append(all, x.schema.Verdict())
	}
	all = append(all, x.domiciled()...)
	if x.record != nil {
		all = append(all, x.always(r.History))
	}
	all = append(all, x.topologyVerdicts(r)...)
	if x.programs != nil {
		v, h, moments := x.programs.judge(skewed)
		if len(r.History.Ops) == 0 { // what the run's own clients did
			r.History, r.moments = h, moments
			return append(all, v)
		}
		v.Ops, v.Figures = nil, nil // they name operations of another history
		all = append(all, v)
	}
	if len(x.workload.Universe()) == 0 && len(r.History.Ops) == 0 {
		return all // clients that did nothing waited for nothing
	}
	return append(all, x.liveness(r.History), checker.AvailabilityByRegion(r.History, x.Topology.ClientRegions()))
}

// liveness holds the time at which each key was served again against the bound,
// and every client's final reads too.
func (x *run) liveness(h *history.History) checker.Verdict {
	healed := int64(x.Healed)
	bound := int64(x.Liveness)
	v := checker.Liveness(healed, bound, checker.FirstSuccessByKey(h, healed, bound, x.workload.Universe()))
	slowest := time.Duration(0)
	for _, f := range x.finals {
		slowest = max(slowest, f.Longest)
		what := x.unfinished(f)
		if what == "" {
			continue
		}
		if v.Valid == checker.OK {
			v.Valid, v.Summary = checker.Violation, what
		}
		v.Details = append(v.Details, what)
	}
	if len(x.finals) == 0 {
		v.Valid, v.Summary = checker.Violation, "no client was left for the final reads"
	}
	v.Counts = append(v.Counts, checker.Count{Name: "slowest part at the end (ms)", N: slowest.Milliseconds()})
	return v
}

// unfinished says what was wrong with a client's final reads; "" if nothing was. That each
// part was served in the end is not enough: who asks until he is served does not tell of an
// outage that began after the first success, and nobody else looks for one.
func (x *run) unfinished(f *final) string {
	switch {
	case !f.done:
		return fmt.Sprintf("%s did not finish the final reads within %v", f.client, x.Settle)
	case f.Served < f.Slots:
		return fmt.Sprintf("%s: %d of %d parts of the key space served at the end, %s not: %s", f.client, f.Served, f.Slots, f.Missing, f.LastError)
	case f.Longest > x.Liveness:
		return fmt.Sprintf("%s asked for %s for %.1f s at the end until it was served, long after healing", f.client, f.Slowest, f.Longest.Seconds())
	}
	return ""
}

// deadlocks asks for circles of waiting. Where clients give up before the bound is over, their
// transactions end, and circles with them: that none was seen for longer says nothing.
func (x *run) deadlocks() checker.Verdict {
	v := x.watch.Deadlocks(x.DeadlockBound)
	if patience := time.Duration(x.Scenario.Workload.Timeout); v.Valid == checker.OK && patience <= x.DeadlockBound {
		v.Unjudged = true
		v.Summary = fmt.Sprintf("no circle of waiting can last for the %.1f s that make a deadlock: clients give up after %v", x.DeadlockBound.Seconds(), patience)
	}
	return v
}

// convergence asks whether the replicas of each range came to the same state once
// nothing was written any more, and those that were removed are gone. Only then can the index of
// ranges be compared with them.
func (x *run) convergence() checker.Verdict {
	v := checker.Verdict{Check: "convergence", Valid: checker.OK, Summary: "all replicas of all ranges reached the same index",
		Counts: []checker.Count{{Name: "entries of the index compared", N: x.indexed}}}
	left := x.leftOver()
	switch {
	case x.settled && x.indexed == 0:
		v.Valid, v.Summary = checker.Violation, "no replica holds any entry of the index of ranges"
	case x.settled && left != "":
		v.Valid, v.Summary = checker.Violation, fmt.Sprintf("%v after the last write a replica was left over: %s", x.Settle.Round(time.Millisecond), left)
	case x.settled && !x.alike:
		v.Summary = "all replicas of all ranges have what any had when the clients were done; a range is written to without pause"
	case !x.settled:
		v.Valid = checker.Violation
		v.Summary = fmt.Sprintf("replicas had not reached the same index %v after the last write", x.Settle.Round(time.Millisecond))
		v.Details = append(v.Details, "Not checked for that reason: whether the index of ranges says where they are.")
		for _, n := range x.cluster.Nodes() {
			if s := n.Server(); s != nil {
				v.Details = append(v.Details, s.String())
			} else {
				v.Details = append(v.Details, n.Name()+" is down")
			}
		}
	}
	return v
}

// Registers judges the registers again, for a picture of one key.
func (r *Result) Registers() (checker.RegisterResult, checker.Options, bool) {
	if r.Cut || len(r.registers.Keys) == 0 {
		return checker.RegisterResult{}, checker.Options{}, false
	}
	return checker.Registers(r.History, r.registers), r.registers, true
}

// Seconds is the virtual length of the run.
func (r *Result) Seconds() float64 { return time.Duration(r.End).Seconds() }
