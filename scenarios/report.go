package scenarios

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/db/sql/flow"
	"simulacrum/db/version"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/report"
	"simulacrum/scenarios/internal/external"
	"simulacrum/scenarios/internal/placereport"
	"simulacrum/scenarios/internal/story"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/kv"
	"simulacrum/workloads/pgbench"
)

// reporter adds what only the database knows to the result and the report of a run. It implements
// harness.Reporter.
type reporter struct{ *Result }

// Annotate implements harness.Annotator.
func (r reporter) Annotate(o *harness.Outcome) {
	r.annotateRaces(o)
	r.attributeToBuilds(o)
}

// systemName is what the analysis of a sweep calls the database.
const systemName = "the built-in distributed SQL database"

// Summarize implements harness.Reporter.
func (r reporter) Summarize(out *runs.Result) {
	out.NoCoverage = r.Scenario.Application != nil || r.outcome != nil && r.outcome.Setup.Real // see Database.Prepare
	if r.app != nil {
		r.app.Summarize(out)
	}
	if out.Design != nil {
		r.describeSystem(out.Design)
	}
	if out.Parameters != nil {
		out.Parameters.ClocksExceeded = r.Skewed
	}
	out.Sketch = r.raceSketch(out.Verdicts)
	out.Goals = append(out.Goals, r.goals...)
	out.Doubts = append(out.Doubts, r.races.Doubts()...)
	if caveat := r.untestedFaults(out.Exposures); caveat != "" {
		out.ShowRemarks(checker.Remarks{{Topic: checker.NotReached, Text: caveat}}, nil)
	}
	if f := r.Flows; f != (flow.Total{}) {
		out.Flows = &runs.Flows{Parts: f.Parts, Interrupted: f.Interrupted, Sent: f.Wire, Read: f.Read}
	}
	out.Faults = append(out.Faults, inject.FaultCounts(r.Injections)...)
	for _, c := range r.RangeEvents {
		out.Ranges = append(out.Ranges, runs.EventCount{Kind: c.Name, Count: c.N, Wanted: slices.Contains(r.Scenario.Checks.Events, c.Name)})
	}
	if r.attribution != "" {
		out.Notes = append(out.Notes, r.attribution)
	}
	if r.replay != nil && external.IsLoose(r.replay) && !r.Cut {
		out.Notes = append(out.Notes, external.ReplayVerdict(r.replay).Summary)
	}
	if r.replay != nil && r.replay.Diverged != "" {
		out.Notes = append(out.Notes, "not the recorded run: it diverged "+r.replay.Diverged+"; from there on each request waits for the answer to the one before")
	}
}

// describeSystem names what was tested: the database, or an application on it.
func (r reporter) describeSystem(d *runs.Design) {
	switch {
	case d.System != "": // guest programs, which have probes of their own
	case r.Scenario.Workload.Name == pgbench.Name:
		d.System, d.Application = "the application "+strings.TrimSuffix(filepath.Base(r.Scenario.Name), ".toml"), true
	case r.Scenario.Outside != "":
		d.System, d.Application = "a recorded application", true
	default:
		d.System, d.Version = systemName, version.Newest.String()
		return
	}
	d.System += " on " + systemName
}

// InjectedFaults implements harness.Reporter.
func (r reporter) InjectedFaults() []report.Fault { return inject.ReportRows(r.Injections) }

// raceSketch returns the application's race behind a run's violations, or nil. A violation of the
// database's own guarantees keeps its place at the top of the report.
func (r reporter) raceSketch(verdicts []runs.Verdict) *report.Sketch {
	for _, v := range verdicts {
		isOwn := slices.ContainsFunc(CheckDocs(), func(c CheckDoc) bool { return c.Name == v.Check })
		isApplications := v.Check == alwaysjudge.Check || v.Check == racesearch.Check || slices.Contains(r.appViolations, v.Summary)
		if v.Exit() == runs.ExitSafety && isOwn && !isApplications {
			return nil
		}
	}
	return r.races.Sketch()
}

// sessionFile is the name under which a run stores the recording that it replays.
const sessionFile = "outside.log"

// Report implements harness.Reporter.
func (r reporter) Report(page *report.Report, pinned *spec.Scenario) ([]harness.File, error) {
	page.Plain = func(text string) string { return r.namer.Readable(kv.Plain(text)) }
	page.Skewed = r.Skewed
	page.Places = placereport.Build(placereport.Input{
		Survey: r.Survey, Recoveries: r.Recoveries, Movements: r.Movements, Reason: r.Reason, Decision: Told,
	})
	page.Faults = append(page.Faults, inject.ReportRows(r.Injections)...)
	if regs, o, ok := r.Registers(); ok && regs.PictureKey != "" {
		var b bytes.Buffer
		if err := checker.Picture(&b, r.History, o, regs.PictureKey); err == nil {
			page.Porcupine, page.PorcupineKey = b.Bytes(), regs.PictureKey
		}
	}
	if r.app != nil {
		return r.app.Report(page, pinned)
	}
	if r.Scenario.Outside == "" {
		return []harness.File{r.scriptFile()}, nil
	}
	files, err := r.snapshotFiles(pinned)
	if err != nil {
		return nil, err
	}
	recording, err := os.ReadFile(r.Scenario.Outside)
	spec.SectionOf[*section](pinned).Outside = sessionFile
	return append(files, harness.File{Name: sessionFile, Doc: "the recorded session that scenario.toml replays", Data: recording, Private: true}), err
}

// BatchName implements harness.Reporter. Without interactive transactions, an operation with
// several actions is one batch.
func (r reporter) BatchName() string {
	if slices.ContainsFunc(r.History.Ops, func(op history.Op) bool { return strings.Contains(op.Gateway, "/") || op.Text != "" }) {
		return figures.Transaction
	}
	return "batch"
}

// Narrate implements harness.Narrator. The steps come through the observer of the invariants.
func (x *run) Narrate(emit func(report.TxnStep)) (readable func(string) string) {
	var namer cluster.Namer
	if x.watch != nil {
		x.watch.Narrator = story.New(func(s report.TxnStep) {
			if s.Kind == report.StepOfTxn { // the nodes are gone when the texts are printed
				namer = x.cluster.Namer()
			}
			emit(s)
		})
	}
	return func(text string) string { return namer.Readable(kv.Plain(text)) }
}
