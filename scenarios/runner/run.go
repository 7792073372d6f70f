package runner

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	page "simulacrum/checker/report"
	"simulacrum/checker/verify"
	"simulacrum/cluster"
	"simulacrum/db/sql/flow"
	"simulacrum/scenarios"
	"simulacrum/scenarios/report"
	"simulacrum/sim"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// Run makes one run, and writes its files if they are wanted.
func (Scenarios) Run(q run.Request) (*run.Result, error) {
	r, err := Resolve(q)
	if err != nil {
		return nil, err
	}
	opt := scenarios.Options{Until: sim.Time(q.Until), Reference: q.Reference}
	if q.Fork != nil {
		opt.ForkAt, opt.ForkSeed = q.Fork.Event, q.Fork.Seed
	}
	if q.Record != nil {
		opt.Record, opt.RecordFrom, opt.RecordTo = true, q.Record.From, q.Record.To
	}
	if q.Log != nil {
		opt.OnLog = func(at sim.Time, who, line string) { fmt.Fprintf(q.Log, "%s %s: %s\n", at, who, line) }
	}
	replay, err := session(q, r)
	if err != nil {
		return nil, err
	}
	if replay != nil {
		opt.Outside = replay
	}
	start := time.Now() //determinism:ok wall time is only reported
	res, err := scenarios.Run(r, opt)
	if err != nil {
		return nil, err
	}
	out, err := Finish(q, res, time.Since(start)) //determinism:ok wall time is only reported
	if err == nil && replay != nil && replay.Diverged != "" {
		out.Notes = append(out.Notes, "not the recorded run, "+replay.Diverged+"; from there on each input follows the answer before it as it did then")
	}
	return out, err
}

// Finish judges the result of a run that took so long, and writes its files if they are wanted.
func Finish(q run.Request, res *scenarios.Result, wall time.Duration) (*run.Result, error) {
	explained := res.Explain()
	out := summarize(q, res)
	if explained != nil {
		out.Difference = explained.Error()
	}
	out.Wall = int64(wall)
	out.Judge()
	var err error
	if q.Out != "" && (!q.Failures || out.Exit != run.ExitOK) {
		if out.Files, err = report.Write(q, res, out); err != nil {
			out.Unwritten = "its files could not be written: " + err.Error()
		}
	}
	return out, nil
}

// summarize turns a run's result into what the command prints.
func summarize(q run.Request, res *scenarios.Result) *run.Result {
	out := &run.Result{
		Scenario: res.Scenario.Name, Seed: res.Seed, Topology: cluster.Describe(res.Topology),
		Operations: operations(res.History), Events: res.Events, Virtual: int64(res.End),
		Trace: fmt.Sprintf("%016x", res.Hash), Spacing: sim.CheckpointEvery(), Checkpoints: res.Checkpoints,
	}
	for _, t := range res.RoundTrips() {
		out.RoundTrips = append(out.RoundTrips, run.RoundTrip{From: t.A, To: t.B, Min: int64(t.Min), Max: int64(t.Max), Assumed: t.Assumed})
	}
	for _, c := range res.Costs() {
		out.Messages = append(out.Messages, page.Cost(c))
	}
	out.Notes = notes(q, res)
	if f := res.Flows; f != (flow.Total{}) {
		out.Flows = &run.Flows{Parts: f.Parts, Interrupted: f.Interrupted, Sent: f.Wire, Read: f.Read}
	}
	for _, f := range report.Faults(res) {
		out.Faults = append(out.Faults, run.FaultCount{Kind: f.Fault.Kind.String(), Fault: f.Fault.String(), Effects: f.Count, Unit: unit(f.Count), Nothing: f.Nothing})
	}
	for _, c := range res.RangeEvents {
		out.Ranges = append(out.Ranges, run.EventCount{Kind: c.Name, Count: c.N, Wanted: slices.Contains(res.Scenario.Checks.Events, c.Name)})
	}
	for _, v := range res.Verdicts {
		if v.Check == "internal" || aboutCheckers(v.Check) && v.Valid == checker.Violation {
			var b strings.Builder
			fmt.Fprintln(&b, output.OneLine(v.Summary))
			output.Details(&b, v.Summary, v.Details)
			out.Internal += b.String()
			continue
		}
		shown := run.Verdict{Check: v.Check, Verdict: v.Valid.String(), Unjudged: v.Unjudged, Summary: v.Summary, Confirmed: v.Confirmed, Liveness: slices.Contains(scenarios.LivenessChecks, v.Check)}
		if v.Valid != checker.OK {
			shown.Details, shown.Event = v.Details, v.Event
		}
		out.Verdicts = append(out.Verdicts, shown)
	}
	out.Probes, out.Cut = len(res.Probes), res.Cut
	for _, p := range res.Probes {
		if p.Count == 0 {
			out.Unreached = append(out.Unreached, string(p.Probe))
		}
	}
	if q.Why == 0 && q.Log == nil { // recorded to be compared
		for _, e := range res.Recorded {
			out.Recorded = append(out.Recorded, run.Event{Number: e.Number, Hash: e.Hash, Text: strings.Join(append([]string{e.String()}, e.Digests...), " | ")})
		}
	}
	if q.Why > 0 {
		for _, e := range res.Why(q.Why) {
			out.Why = append(out.Why, e.String())
		}
	}
	return out
}

// aboutCheckers tells whether a violation of a check is a bug of a checker and not
// of the database.
func aboutCheckers(check string) bool {
	return check == "agreement" || check == "transactions-agreement" || check == verify.Evidence
}

// notes tell what a reader would otherwise miss, or take for something else.
func notes(q run.Request, res *scenarios.Result) []string {
	var list []string
	if q.Fork != nil && res.Events < q.Fork.Event {
		list = append(list, fmt.Sprintf("not forked: the run ended after %d events", res.Events))
	}
	if len(res.Deaths) > 0 {
		var kinds []string
		count := map[string]int{}
		for _, d := range res.Deaths {
			if d = output.OneLine(d); count[d] == 0 {
				kinds = append(kinds, d)
			}
			count[d]++
		}
		for i, d := range kinds {
			if i == maxDeaths {
				list = append(list, fmt.Sprintf("... and %d other kinds of deaths", len(kinds)-i))
				break
			}
			if count[d] > 1 {
				d += fmt.Sprintf(" (%d times)", count[d])
			}
			list = append(list, d)
		}
	}
	for _, name := range res.Unknown {
		if _, set := res.Scenario.Knobs.Set[name]; set && res.Scenario.Knobs.Perturb {
			list = append(list, fmt.Sprintf("the scenario sets the knob %s, which no code read", name))
		}
	}
	return list
}

// maxDeaths is how many kinds of deaths are told.
const maxDeaths = 6

func unit(effects int64) string {
	if effects == 1 {
		return "effect"
	}
	return "effects"
}

// operations counts by kind and outcome, in the order of kinds. What consists of
// several actions is a batch, or in conversation a transaction; what was undone on the
// way is part of one. Kinds that clients have names for follow in the order of these.
func operations(h *history.History) []run.OpCount {
	kinds := [...]history.F{history.Read, history.Write, history.CAS, history.Increment, history.Add, history.Delete, history.Scan, history.Append}
	counts := make([]run.OpCount, len(kinds)+1)
	for i, k := range kinds {
		counts[i].Kind = k.String()
	}
	counts[len(kinds)].Kind = "batch"
	named := map[string]int{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Err == history.Undone {
			continue
		}
		if strings.Contains(op.Gateway, "/") || op.Text != "" {
			counts[len(kinds)].Kind = "transaction"
		}
		at := len(kinds)
		if len(op.Actions) == 1 {
			at = slices.Index(kinds[:], op.Actions[0].F)
		}
		if op.Kind != "" {
			known := false
			if at, known = named[op.Kind]; !known {
				at = len(counts)
				named[op.Kind], counts = at, append(counts, run.OpCount{Kind: op.Kind})
			}
		}
		switch op.Outcome {
		case history.OK:
			counts[at].OK++
		case history.Fail:
			counts[at].Failed++
		default:
			counts[at].Info++
		}
	}
	slices.SortFunc(counts[len(kinds)+1:], func(a, b run.OpCount) int { return strings.Compare(a.Kind, b.Kind) })
	return slices.DeleteFunc(counts, func(c run.OpCount) bool { return c.OK+c.Failed+c.Info == 0 })
}
