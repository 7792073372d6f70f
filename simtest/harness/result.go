package harness

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/verify"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/sim"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// Conclude explains the violations of a run that took the given wall time, and returns its result.
// It compares a replay with its origin, and writes the run's folder if the request asks for that.
func Conclude(q run.Request, o *Outcome, wall time.Duration) *run.Result {
	diverged := o.Explain()
	if o.Setup.Real { // no other run has the same events
		for i := range o.Verdicts {
			o.Verdicts[i].Event = 0
		}
	}
	if q.Out != "" && !q.Brief && diverged == nil { // the trials of a shrinker have no folder, and need no description
		diverged = o.describeHang()
		if a, ok := o.Reporter.(Annotator); ok {
			a.Annotate(o)
		}
	}
	out := Summarize(q, o)
	if diverged != nil {
		out.Difference = diverged.Error()
	}
	out.Wall = int64(wall)
	out.Judge()
	if q.Story != "" {
		var err error
		if out.Story, err = o.Story(q.Story, o.Events); err != nil && !errors.As(err, &out.Usage) {
			out.Difference = err.Error()
		}
		out.Judge()
	}
	out.Replay = o.Setup.compareWithOrigin(q, out)
	if q.Out != "" && (!q.Failures || out.Exit != run.ExitOK) {
		var err error
		if out.Files, err = WriteReport(q, o, out); err != nil {
			out.Unwritten = "cannot write the run's files: " + err.Error()
		}
		out.Judge()
	}
	return out
}

// Summarize returns the result of a run, with its exit code.
func Summarize(q run.Request, o *Outcome) *run.Result {
	f := o.requests().Figures()
	out := &run.Result{
		Scenario: o.Scenario.Name, Seed: o.Seed, Topology: world.Describe(o.Topology),
		Nodes: len(o.Topology.Nodes), Clients: len(o.Topology.Clients), Regions: len(o.Scenario.Topology.Regions),
		Figures: f, Operations: f.Operations, Latency: f.All.Latency, FirstAnswer: f.FirstAnswer, Notes: o.notes(q),
		Events: o.Events, Virtual: int64(o.End), Cut: o.Cut, Probes: len(o.Probes),
		Trace: fmt.Sprintf("%016x", o.Hash), Spacing: sim.CheckpointEvery(), Checkpoints: o.Checkpoints,
		Inspection: o.Inspection, Stacks: o.Stacks, Explanation: o.Explanation, Measurements: o.Measurements,
		Features: o.Features, Spaces: o.Spaces, Warnings: o.Setup.warnings(), Conditions: o.Setup.conditional,
		Design: o.design(), Exposures: o.exposures(f), Permitted: guarantee.CountPermitted(o.Verdicts), Parameters: o.parameters(),
	}
	out.Circumstances = o.circumstances(out.Exposures)
	out.LostData, out.Triage = o.LostData, o.Triage
	if o.Setup.Real {
		out.Trace, out.Checkpoints = run.NoTrace, nil
	}
	for _, t := range o.Scenario.RoundTrips(o.Setup.Network) {
		out.RoundTrips = append(out.RoundTrips, run.RoundTrip{From: t.A, To: t.B, Min: int64(t.Min), Max: int64(t.Max), Assumed: t.Assumed})
	}
	for _, f := range o.StartedFaults() {
		count := run.FaultCount{Kind: f.Fault.Kind.String(), Fault: f.Fault.Unmarked().String(), Effects: f.Count, Unit: "effects", Nothing: f.Nothing}
		if f.Done > 0 {
			count.Start = int64(f.Start)
			count.Lasted, count.Cut = int64(f.End-f.Start), f.Cut(o.Topology, o.Healed)
		}
		if f.Count == 1 {
			count.Unit = "effect"
		}
		out.Faults = append(out.Faults, count)
	}
	for _, p := range o.Probes {
		if p.Count == 0 {
			out.Unreached = append(out.Unreached, string(p.Probe))
		}
	}
	o.Settle() // the caller may have added remarks
	o.addVerdicts(out)
	o.addObligations(out)
	out.Usage = usageError(o.Verdicts, out.Verdicts)
	o.addEvents(q, out)
	if o.Reporter != nil {
		o.Reporter.Summarize(out)
	}
	out.Sensitivity = checker.Sensitivities(o.Verdicts)
	out.ShowRemarks(o.Remarks.With(o.Verdicts...), o.Scenario.Waive)
	o.addLimits(out)
	if q.Features {
		out.Features = append(out.Features, o.coverageFeatures(out.Coverage.Features())...)
	}
	out.Judge()
	if out.Sketch == nil { // the system may have supplied that of a race
		out.Sketch = o.sketch(out)
	}
	if out.Exit != run.ExitOK {
		out.Chart = o.latencyChart()
	}
	if o.Explanation == nil { // an explanation lists only the losses that can matter
		out.Notes = append(out.Notes, o.powerLossNotes(out.Exit)...)
	}
	return out
}

// usageError returns the mistake in the user's input that a check has found. It returns nil if
// another check has found a safety violation, which no such mistake can cause and none may hide.
// A script that always fails can make a run vacuous or violate liveness.
func usageError(checked []checker.Verdict, reported []run.Verdict) *run.UsageError {
	i := slices.IndexFunc(checked, func(v checker.Verdict) bool { return v.InputError != nil })
	if i < 0 || slices.ContainsFunc(reported, func(v run.Verdict) bool { return v.Check != checked[i].Check && v.Exit() == run.ExitSafety }) {
		return nil
	}
	e := checked[i].InputError
	return &run.UsageError{File: e.File, Line: e.Line, What: e.What, Remedy: e.Remedy}
}

func (o *Outcome) addVerdicts(out *run.Result) {
	for _, v := range o.Verdicts {
		if v.Valid == checker.Violation && isAboutSimulator(v.Check) {
			var b strings.Builder
			fmt.Fprintln(&b, output.OneLine(v.Summary))
			output.Details(&b, v.Summary, v.Details)
			out.Internal += b.String()
			continue
		}
		shown := run.Verdict{
			Check: v.Check, Verdict: v.Valid.String(), Unjudged: v.Unjudged, Summary: v.Summary, Sensitivity: v.Sensitivity,
			Anomalies: guarantee.AnomaliesOf(&v), Consistency: v.Consistency, Confirmed: v.Confirmed, Liveness: v.Check == SLOCheck || slices.Contains(o.Setup.LivenessChecks, v.Check),
		}
		if v.Valid != checker.OK {
			shown.Waits = v.Waits
			shown.Details, shown.Event, shown.Unlocated = v.Details, v.Event, slices.Contains(o.unlocated, v.Check)
		}
		if v.Valid == checker.Violation {
			// The trials of a shrinker are not explained, and need the same findings.
			event := cmp.Or(v.Event, o.EventOf(&v))
			shown.At, shown.Ops, shown.LastCorrect, shown.Evidence = o.timeOf(&v, event), ExampleOps(&v), v.LastCorrect, v.Evidence
		}
		out.Verdicts = append(out.Verdicts, shown)
	}
}

// isAboutSimulator reports whether a violation of the check is a bug in the simulator or in a
// checker, and not in the system under test.
func isAboutSimulator(check string) bool {
	return check == internalCheck || check == "agreement" || check == "transactions-agreement" || check == verify.Evidence
}

// addEvents adds the chain of causes, or the events that were recorded to compare two runs.
func (o *Outcome) addEvents(q run.Request, out *run.Result) {
	switch {
	case q.Why > 0:
		for _, e := range o.Why(q.Why) {
			out.Why = append(out.Why, e.String())
		}
	case q.Log == nil:
		for _, e := range o.Recorded {
			text := strings.Join(append([]string{e.String()}, e.Digests...), " | ")
			out.Recorded = append(out.Recorded, run.Event{Number: e.Number, Hash: e.Hash, Text: text})
		}
	}
}

// maxDeathNotes is how many distinct causes of process exits a result lists.
const maxDeathNotes = 6

// notes returns what a reader would otherwise miss or misread.
func (o *Outcome) notes(q run.Request) []string {
	notes := slices.Concat(o.Setup.Notes, o.copied)
	if q.Fork != nil && o.Events < q.Fork.Event {
		notes = append(notes, fmt.Sprintf("not forked: the run ended after %d events", o.Events))
	}
	if q.Break > o.Events {
		notes = append(notes, fmt.Sprintf("-break was not reached: the run ended after %d events", o.Events))
	}
	if q.Until > 0 && !o.Cut {
		notes = append(notes, fmt.Sprintf("the run ended at %s, before it could be stopped at T+%v", o.End, q.Until))
	}
	var causes []string
	count := map[string]int{}
	for _, d := range o.Deaths {
		if d = output.OneLine(d); count[d] == 0 {
			causes = append(causes, d)
		}
		count[d]++
	}
	for _, d := range causes[:min(len(causes), maxDeathNotes)] {
		if count[d] > 1 {
			d += fmt.Sprintf(" (%d times)", count[d])
		}
		if checker.Worst(o.Verdicts...) != checker.Violation {
			d = "an exit that the faults explain: " + d
		}
		notes = append(notes, d)
	}
	if more := len(causes) - maxDeathNotes; more > 0 {
		notes = append(notes, fmt.Sprintf("... and %d other causes of process exits", more))
	}
	for _, name := range o.UnreadKnobs {
		recorded := o.Scenario.Seed != 0 && !o.Scenario.Knobs.Perturb // it sets every knob that was drawn
		if _, set := o.Scenario.Knobs.Set[name]; set && !recorded && !o.Cut {
			notes = append(notes, fmt.Sprintf("the scenario sets the knob %s, which no code read", name))
		}
	}
	return notes
}

// kindNamer returns a function that names the kind under which an operation is counted.
func (o *Outcome) kindNamer() func(*history.Op) string {
	return func(op *history.Op) string {
		if op.Kind == "" && len(op.Actions) != 1 && o.Reporter != nil {
			return o.Reporter.BatchName()
		}
		return figures.KindOf(op)
	}
}
