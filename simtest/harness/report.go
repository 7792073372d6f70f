package harness

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// WriteReport writes the run's folder, q.Out, sets out.Origin, and returns the files that a person should open.
// It executes the run again to record the events of the operations involved in a violation, or, with
// q.Sample, the start of a passing run to record one operation.
func WriteReport(q run.Request, o *Outcome, out *run.Result) ([]string, error) {
	page, pinned := o.page(q, out), o.Pin(o.Setup.Network)
	out.Origin = o.Origin(q, out)
	pinned.Origin, page.Build = out.Origin, out.Origin.Build.String()
	var own []File
	if o.Reporter != nil {
		var err error
		if own, err = o.Reporter.Report(page, pinned); err != nil {
			return nil, err
		}
	}
	var stacks bytes.Buffer
	for _, f := range o.Findings {
		fmt.Fprintf(&stacks, "%s\n%s\n", &f, f.Stack)
	}
	files := append([]File{
		{Name: run.PinnedFile, Doc: "this run as a scenario, with every draw made", Data: []byte(pinned.String())},
		{Name: reachedFile, Doc: "the probes and events that this run reached, for [require]", Data: formatReached(o.reached)},
		{Name: "stacks.txt", Doc: "the full stack of each panic", Data: stacks.Bytes()},
		{Name: "why.txt", Doc: "the chain of causes that -why asked for", Data: []byte(strings.Join(out.Why, "\n"))},
	}, own...)
	for _, f := range files {
		if len(f.Data) > 0 {
			page.Files = append(page.Files, report.File{Name: f.Name, Doc: f.Doc})
		}
	}
	if err := page.Write(q.Out); err != nil {
		return nil, err
	}
	written := []string{filepath.Join(q.Out, "index.html"), filepath.Join(q.Out, "plan.txt")}
	for _, f := range files {
		if err := f.write(q.Out); err != nil {
			return nil, err
		}
		if len(f.Data) > 0 {
			written = append(written, filepath.Join(q.Out, f.Name))
		}
	}
	if page.Trace != nil {
		written = append(written, filepath.Join(q.Out, "trace.txt"))
	}
	return written, nil
}

func (f *File) write(dir string) error {
	name := filepath.Join(dir, f.Name)
	switch {
	case len(f.Data) == 0: // a file from an earlier run would mislead
		if err := os.Remove(name); !errors.Is(err, os.ErrNotExist) {
			return err
		}
		return nil
	case f.Private:
		return os.WriteFile(name, f.Data, 0o600)
	}
	return os.WriteFile(name, f.Data, 0o666)
}

// page returns the part of the report that all systems have.
func (o *Outcome) page(q run.Request, out *run.Result) *report.Report {
	page := &report.Report{
		Title: o.Scenario.Doc, Scenario: o.Scenario.Name, Seed: o.Seed, TraceHash: out.Trace,
		Events: o.Events, SimTime: time.Duration(o.End), WallTime: time.Duration(out.Wall),
		Verdicts: o.Verdicts, History: o.History, Reproduce: q.Again(), View: q.View(), Plan: o.Plan.String(),
		Figures: out.Figures, ClientRegions: o.Topology.ClientRegions(),
		Explanation: o.Explanation, Warnings: slices.Concat(out.Warnings, out.Remarks), Faults: o.reportFaults(), Circumstances: &out.Circumstances,
	}
	if out.Triage != nil {
		page.Judged = out.JudgedVerdicts()
	}
	if out.Sketch != nil && len(out.Sketch.Race) > 0 {
		page.Race = out.Sketch
	}
	if out.Replay != "" {
		page.Warnings = append([]string{out.Replay}, page.Warnings...)
	}
	o.addCauses(page, q, out)
	addTopology(page, o.Topology, out.RoundTrips)
	for _, p := range o.Probes {
		if !out.TestsApplication() { // it does not aim to reach the database's probes
			page.Probes = append(page.Probes, report.Probe{Name: string(p.Probe), Count: p.Count})
		}
	}
	for _, k := range o.Knobs {
		line := report.Knob{Name: k.Name, Value: k.Value.String()}
		for _, known := range o.Setup.KnownKnobs {
			if known.Name == k.Name {
				line.Default = spec.SettingOf(known, known.Default).String()
			}
		}
		if line.Value != line.Default {
			page.Knobs = append(page.Knobs, line)
		}
	}
	for i := range o.Recorded {
		page.Trace = fmt.Appendln(page.Trace, &o.Recorded[i])
	}
	return page
}

// reportFaults returns the faults that began, as a report shows them.
func (o *Outcome) reportFaults() (faults []report.Fault) {
	for _, f := range o.StartedFaults() {
		shown := report.Fault{Line: f.Fault.Unmarked().String(), Kind: f.Fault.Kind.String(), Family: o.Topology.FamilyOf(f.Fault.Kind).String(), Effects: f.Count, Nothing: f.Nothing}
		shown.Cut = f.Cut(o.Topology, o.Healed)
		shown.Harmless = !o.mayHinder(f)
		for _, each := range f.Each() {
			spell := report.Spell{Targets: each.Struck(o.Topology), Start: int64(each.Start), End: int64(each.End), Effects: each.Count}
			spell.Missed = len(spell.Targets) == 0 && len(each.Fault.Targets(o.Topology)) > 0
			shown.Spells = append(shown.Spells, spell)
		}
		faults = append(faults, shown)
	}
	return faults
}

// sketch returns the picture of the first violation that accounts for the exit code, or nil.
func (o *Outcome) sketch(out *run.Result) *report.Sketch {
	if !out.Violated() {
		return nil
	}
	deciding := out.Verdicts[slices.IndexFunc(out.Verdicts, func(v run.Verdict) bool { return v.Exit() == out.Exit })]
	i := slices.IndexFunc(o.Verdicts, func(v checker.Verdict) bool { return v.Check == deciding.Check && v.Valid == checker.Violation })
	if i < 0 {
		return nil
	}
	page := report.Report{History: o.History, Faults: o.reportFaults()}
	return page.Sketch(&o.Verdicts[i])
}

// latencyChart returns the chart of the run's history, with the faults of the plan and the injected ones.
func (o *Outcome) latencyChart() *report.LatencyChart {
	page := report.Report{History: o.History, Faults: slices.Concat(o.reportFaults(), o.injectedFaults())}
	return page.LatencyChart()
}

// addTopology adds the machines, and the matrix of round trips if there are several regions.
func addTopology(page *report.Report, t nemesis.Topology, trips []run.RoundTrip) {
	for i, n := range t.All() {
		node := report.Node{Name: n.Name, Region: n.Region, Zone: n.Zone}
		if n.Rack != "" {
			node.Zone += "/" + n.Rack
		}
		if i >= len(t.Nodes) {
			node.Note = "spare"
		}
		page.Topology = append(page.Topology, node)
	}
	for _, a := range t.Applications {
		page.Topology = append(page.Topology, report.Node{Name: a.Name, Region: a.Region, Zone: a.Zone, Note: a.Program})
	}
	for _, c := range t.Clients {
		page.Clients = append(page.Clients, c.Name)
	}
	regions := output.Regions(trips)
	if len(regions) < 2 {
		return
	}
	for _, a := range regions {
		row := report.RoundTrips{Region: a}
		for _, b := range regions {
			row.To = append(row.To, output.Trip(trips, a, b))
		}
		page.RoundTrips = append(page.RoundTrips, row)
	}
	page.RoundTripsNote = output.AssumedTrips(trips)
}
