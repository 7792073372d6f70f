package scenarios

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/cluster/survey"
	"simulacrum/db/sql/flow"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/base/swarm"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/verdict/availability"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/scenarios/internal/application"
	"simulacrum/scenarios/internal/diagnosis"
	"simulacrum/scenarios/internal/domiciling"
	"simulacrum/scenarios/internal/external"
	"simulacrum/scenarios/internal/nodestate"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/workloads/driver"
)

// Result is all that a run gave.
type Result struct {
	*Resolved
	History     *history.History
	Verdicts    []checker.Verdict // safety, validity, liveness, in the order of importance to a reader
	Faults      []nemesis.Report
	Probes      []harness.ProbeCount // those of all rooms, by name
	Unknown     []string             // knobs that were set and that no node read
	Findings    []sim.Finding
	Survey      *survey.Survey // where copies and leases were; nil without a survey
	Recoveries  []report.Recovery
	Movements   []invariants.Movement // what queues of stores decided
	RangeEvents []checker.Count       // that happened to ranges, by kind
	Injections  []*Injection          // faults at the statements and commits of outside programs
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
	outcome     *harness.Outcome
	app         *application.Deployment // nil without Scenario.Application
	replay      *Replay                 // nil unless a recorded session was replayed
	cases       []repro.Case            // wrong SQL results
	swarm       *swarm.Choices
	recordable  driver.Recordable // nil unless the workload is
	script      *report.Script    // set by Diagnose
	differ      uint64            // the event in which replicas were found to differ; 0: they were not

	availability func() *availability.Model // nil if the run was cut

	races         *racesearch.Search // nil unless the scenario tracks races
	goals         []runs.EventCount  // what some run of a sweep must have
	weak          bool               // some transaction ran below SERIALIZABLE
	attribution   string             // whether each build of a failed upgrade fails alone
	namer         cluster.Namer
	appViolations []string // the summaries of the application's failed checks
	restarts      int      // transactions that ended with a serialization failure
}

// LivenessChecks are the names of verdicts that concern progress, not safety.
var LivenessChecks = []string{"liveness", "unserved", "placement", "convergence", "deadlocks", "recovery", "finalization", "waits", "needless-restarts"}

// Judge implements harness.Deployment.
func (x *run) Judge(o *harness.Outcome) []checker.Verdict {
	if x.app == nil {
		return x.judgeDatabase(o, o.History)
	}
	// The recorded operations went to the programs, so the database's checks must not see them.
	recorded := *o
	database := x.judgeDatabase(o, &history.History{})
	o.Reporter.(reporter).History = o.History
	verdicts := x.app.Judge(&recorded)
	for _, v := range verdicts {
		if r := o.Reporter.(reporter); v.Valid == checker.Violation {
			r.appViolations = append(r.appViolations, v.Summary)
		}
	}
	o.Deaths = slices.Concat(o.Deaths, recorded.Deaths)
	return append(database, verdicts...)
}

// judgeDatabase returns the database's verdicts. h is the history of its own clients.
func (x *run) judgeDatabase(o *harness.Outcome, h *history.History) []checker.Verdict {
	r := &Result{
		Resolved: x.Resolved, History: h, Faults: o.Faults, Probes: o.Probes, Unknown: o.UnreadKnobs, Findings: o.Findings,
		Events: o.Events, Hash: o.Hash, Checkpoints: o.Checkpoints, Recorded: o.Recorded, Why: o.Why, End: o.End, Cut: o.Cut,
		Deaths: x.deaths(), Survey: x.survey, RangeEvents: x.rangeEvents(), Movements: x.movements(), Flows: x.cluster.Flows(),
		outcome: o, app: x.app, namer: x.cluster.Namer(), swarm: &x.cluster.Swarm,
	}
	r.replay, _ = x.opt.Outside.(*Replay)
	r.recordable, _ = x.workload.(driver.Recordable)
	if x.visitors != nil {
		r.Injections = x.visitors.Injections()
	}
	if x.watch != nil {
		r.differ = x.watch.Differ()
	}
	o.Deaths, o.Reporter = r.Deaths, reporter{r}
	all := append(x.upgradeVerdicts(r), x.unprovoked(r))
	r.Skewed = !nemesis.Happened(r.Faults).Budget(x.Model()).ClocksWithin
	defer func() { r.cases = diagnosis.Cases(x.workload, o.Findings) }() // the workload's checks find them
	if x.cutShort != nil {
		all = append(all, *x.cutShort)
	}
	if o.Cut {
		return slices.Concat(all, x.judgePrefix(r), x.judgeIsolation(r), x.judgeExcuses(r), x.realVerdicts())
	}
	all = slices.Concat(all, x.judge(r), x.judgeIsolation(r), x.judgeExcuses(r), x.realVerdicts(), x.swarmVerdicts())
	if r.replay != nil {
		all = append(all, external.ReplayVerdict(r.replay))
	}
	if x.replayed != nil {
		all = append(all, inject.JudgeReplay(x.replayed, x.opt.origin))
	}
	doubtReplay(all, x.opt.origin)
	x.recordEvidence(r, all)
	return all
}

// judgePrefix makes the checks that need no end of the run. The history checks get no stored
// versions, since a write whose intent is not resolved yet would look lost.
func (x *run) judgePrefix(r *Result) []checker.Verdict {
	all := x.workload.Check(r.History, driver.Context{Skewed: r.Skewed, Excuses: x.ledger})
	if x.schema != nil {
		all = append(all, x.schema.Verdict())
	}
	if x.watch != nil {
		all = append(all, x.watch.AttemptVerdicts()...)
		all = append(all, x.watch.PrefixVerdicts()...)
	}
	all = append(all, x.domiciled()...)
	if len(x.invariants()) > 0 {
		v := x.always(r)
		if v.Valid == checker.Unknown { // its tables may not exist yet
			v.Valid, v.Unjudged = checker.OK, true
		}
		all = append(all, v)
	}
	if x.programs != nil {
		all = append(all, x.judgePrograms(r))
	}
	return all
}

// judgePrograms checks the transactions of SQL clients. If the workload recorded no operations,
// these transactions become the run's history.
func (x *run) judgePrograms(r *Result) checker.Verdict {
	v, h, moments := x.programs.Judge(r.Skewed)
	if x.programs.Upgraded && x.Scenario.runsUserSQL() {
		topic := checker.UpgradedIsolation // a session has chosen the dialect, which the cluster could not know
		if x.Scenario.speaksPostgres() {
			topic = checker.Detail // the scenario asks for it
		}
		v.Remarks.Add(topic, upgradeRemark)
	}
	if len(r.outcome.History.Ops) == 0 {
		r.History, r.outcome.History, r.outcome.Moments = h, h, moments
	} else {
		v.Ops, v.Figures = nil, nil // they name operations of another history
	}
	return v
}

// resultOf returns the Result that Judge made for an outcome.
func resultOf(o *harness.Outcome) *Result {
	r := o.Reporter.(reporter).Result
	r.Verdicts = o.Verdicts
	return r
}

// Outcome returns the result in the form that all systems share. It includes changes that the caller
// has made to the result's verdicts, history, faults and checkpoints.
func (r *Result) Outcome() *harness.Outcome {
	var o harness.Outcome
	if r.outcome != nil {
		o = *r.outcome
	}
	o.Verdicts, o.History, o.Faults, o.Checkpoints, o.Cut = r.Verdicts, r.History, r.Faults, r.Checkpoints, r.Cut
	o.Reporter = reporter{r}
	return &o
}

// judge returns all verdicts on a run that has reached its end.
func (x *run) judge(r *Result) []checker.Verdict {
	skewed := r.Skewed
	ctx := driver.Context{Skewed: skewed, Excuses: x.ledger}
	if x.watch != nil {
		ctx.Versions = x.watch.Versions()
	} else if x.real != nil && x.real.Commands != nil {
		ctx.Versions = x.real.Commands.Versions()
	}
	r.registers = x.workload.Registers(ctx)
	all := x.workload.Check(r.History, ctx)
	if x.watch != nil {
		all = append(all, x.watch.AttemptVerdicts()...)
		all = append(all, x.watch.Verdicts()...)
		all = append(all, x.convergence())
		if x.seeksDeadlocks() {
			all = append(all, x.deadlocks())
		}
	}
	all = append(all, x.rechecked...)
	if x.indexes != nil {
		all = append(all, x.indexes.Verdicts()...)
	}
	if x.schema != nil {
		all = append(all, x.schema.Verdict())
	}
	all = append(all, x.domiciled()...)
	if len(x.invariants()) > 0 {
		all = append(all, x.always(r))
	}
	if x.survey != nil && x.Placement > 0 {
		all = append(all, x.survey.Placement(x.Placement))
	}
	all = append(all, x.availabilityVerdicts(r)...)
	r.outcome.Suspects, r.outcome.Excused = x.outages.Suspects, x.outages.Excused.Window
	if x.programs != nil {
		idle := len(r.History.Ops) == 0
		if all = append(all, x.judgePrograms(r)); idle {
			return all
		}
	}
	if len(x.workload.Universe()) == 0 && len(r.History.Ops) == 0 {
		return all // clients that did nothing waited for nothing
	}
	all = append(all, x.outages.AddLate(x.liveness(r.History)))
	x.judgeTimeouts(r, all)
	return all
}

// liveness checks that each key was served after healing, and that every client finished its final reads.
func (x *run) liveness(h *history.History) checker.Verdict {
	v := checker.Liveness(h, int64(x.Healed), x.workload.Universe())
	slowest := time.Duration(0)
	for _, f := range x.finals {
		slowest = max(slowest, f.Longest)
		what := x.unfinished(f)
		if what == "" {
			continue
		}
		if v.Valid == checker.OK {
			v.Valid, v.Summary, v.WrongOps = checker.Violation, what, slowestSince(h, f.client, int64(x.Duration))
		}
		v.Details = append(v.Details, what)
	}
	if len(x.finals) == 0 {
		v.Valid, v.Summary = checker.Violation, "no client was left for the final reads"
	}
	v.Counts = append(v.Counts, checker.Count{Name: "slowest part at the end (ms)", N: slowest.Milliseconds()})
	return v
}

// slowestSince returns the ID of a client's slowest operation from a time on, as a list of at most
// one. It prefers one that has ended, since the run may have ended just after a call.
func slowestSince(h *history.History, client string, since int64) (ids []int) {
	longest := int64(-1)
	for _, op := range h.Ops {
		took := op.Return - op.Call
		if op.Return == history.Never {
			took = 0
		}
		if op.Client == client && op.Call >= since && took > longest {
			longest, ids = took, []int{op.ID}
		}
	}
	return ids
}

// unfinished says what was wrong with a client's final reads; "" if nothing was. That each
// part was served in the end is not enough: who asks until he is served does not tell of an
// outage that began after the first success, and nobody else looks for one.
func (x *run) unfinished(f *final) string {
	switch {
	case !f.done:
		return fmt.Sprintf("%s did not finish the final reads within %v", f.client, x.Settle)
	case f.Served < f.Slots:
		return fmt.Sprintf("%s: %d of %d parts of the key space were served at the end, but not %s: %s", f.client, f.Served, f.Slots, f.Missing, f.LastError)
	case f.Longest > x.Liveness:
		return fmt.Sprintf("%s had to retry %s for %.1f s at the end, long after healing", f.client, f.Slowest, f.Longest.Seconds())
	}
	return ""
}

// deadlocks asks for circles of waiting. Where clients give up before the bound is over, their
// transactions end, and circles with them: that none was seen for longer says nothing.
func (x *run) deadlocks() checker.Verdict {
	v := x.watch.Deadlocks(x.DeadlockBound)
	if patience := time.Duration(x.Scenario.Workload.Timeout); v.Valid == checker.OK && patience <= x.DeadlockBound {
		v.Unjudged = true
		v.Summary = fmt.Sprintf("no wait cycle can last the %.1f s that count as a deadlock: clients time out after %v", x.DeadlockBound.Seconds(), patience)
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
	case x.settled && x.indexed == 0 && left == "" && slices.ContainsFunc(x.cluster.Nodes(), nodestate.RunsOtherCommit):
		v.Summary += "; the meta ranges are on the old build, and were not compared with them"
	case x.settled && x.indexed == 0:
		v.Valid, v.Summary = checker.Violation, "no replica holds any entry of the meta ranges"
	case x.settled && left != "":
		v.Valid, v.Summary = checker.Violation, fmt.Sprintf("%v after the last write a removed replica still existed: %s", x.Settle.Round(time.Millisecond), left)
	case x.settled && !x.alike:
		v.Summary = "all replicas caught up with the state when the clients stopped; some range is still being written"
	case !x.settled:
		v.Valid = checker.Violation
		v.Summary = fmt.Sprintf("replicas had not reached the same index %v after the last write", x.Settle.Round(time.Millisecond))
		v.Details = append(v.Details, "The meta ranges were therefore not compared with the replicas.")
		for _, n := range x.cluster.Nodes() {
			if s := n.Server(); s != nil {
				v.Details = append(v.Details, s.String())
			} else if !n.Running() {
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

// domiciled returns the verdict on the regions of stored rows, if the workload has one.
func (x *run) domiciled() []checker.Verdict {
	if x.workload.Name() != "domiciling" {
		return nil
	}
	return []checker.Verdict{domiciling.Check(x.cluster.Nodes(), x.Topology.Nodes)}
}

// Remarks returns the remarks of the run, besides those of its verdicts.
func (r *Result) Remarks() checker.Remarks { return r.outcome.Remarks.With(r.Verdicts...) }
