package report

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
	page "simulacrum/checker/report"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/scenarios"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/workloads"
)

// Write writes the report's folder and lists what a person should open.
func Write(q run.Request, res *scenarios.Result, out *run.Result) ([]string, error) {
	rep := &page.Report{
		Title: res.Scenario.Doc, Scenario: res.Scenario.Name, Seed: res.Seed, TraceHash: out.Trace,
		Events: res.Events, SimTime: time.Duration(res.End), WallTime: time.Duration(out.Wall),
		Verdicts: res.Verdicts, History: res.History, Reproduce: q.Again(), Plan: res.Plan.String(),
		Plain: workloads.Plain, Skewed: res.Skewed,
	}
	rep.Leads, rep.Costs = leads(q, res, out), out.Messages
	fill(rep, res)
	roundTrips(rep, out.RoundTrips)
	for _, x := range extras(res, out) {
		if x.text != "" {
			rep.Files = append(rep.Files, page.File{Name: x.name, Doc: x.doc})
		}
	}
	if err := rep.Write(q.Out); err != nil {
		return nil, err
	}
	files := []string{filepath.Join(q.Out, "index.html"), filepath.Join(q.Out, "plan.txt")}
	if err := copySession(res, q.Out); err != nil {
		return nil, err
	}
	for _, x := range extras(res, out) {
		name := filepath.Join(q.Out, x.name)
		if x.text == "" {
			if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
				return nil, err // what an earlier run left would mislead
			}
			continue
		}
		if err := os.WriteFile(name, []byte(x.text), 0o644); err != nil {
			return nil, err
		}
		files = append(files, name)
	}
	if rep.Trace != nil {
		files = append(files, filepath.Join(q.Out, "trace.txt"))
	}
	return files, nil
}

// fill puts into the report what the result tells of the run itself: where everything was,
// what broke, and what was reached.
func fill(rep *page.Report, res *scenarios.Result) {
	rep.Places, rep.ClientRegions = placesOf(res), res.Topology.ClientRegions()
	for i, n := range res.Topology.All() {
		node := page.Node{Name: n.Name, Region: n.Region, Zone: n.Zone}
		if n.Rack != "" {
			node.Zone += "/" + n.Rack
		}
		if i >= len(res.Topology.Nodes) {
			node.Note = "spare"
		}
		rep.Topology = append(rep.Topology, node)
	}
	for _, c := range res.Topology.Clients {
		rep.Clients = append(rep.Clients, c.Name)
	}
	for _, f := range Faults(res) {
		shown := page.Fault{Line: f.Fault.String(), Family: f.Fault.Kind.Family().String(), Effects: f.Count, Nothing: f.Nothing}
		for _, each := range f.Each() {
			shown.Spells = append(shown.Spells, page.Spell{Targets: each.Fault.Targets(res.Topology), Start: int64(each.Start), End: int64(each.End), Effects: each.Count})
		}
		rep.Faults = append(rep.Faults, shown)
	}
	for _, p := range res.Probes {
		rep.Probes = append(rep.Probes, page.Probe{Name: string(p.Probe), Count: p.Count})
	}
	for _, k := range res.Knobs {
		rep.Knobs = append(rep.Knobs, knobLine(k))
	}
	if len(res.Recorded) > 0 {
		var b bytes.Buffer
		for i := range res.Recorded {
			fmt.Fprintln(&b, &res.Recorded[i])
		}
		rep.Trace = b.Bytes()
	}
	if regs, o, ok := res.Registers(); ok && regs.PictureKey != "" {
		var b bytes.Buffer
		if err := checker.Picture(&b, res.History, o, regs.PictureKey); err == nil {
			rep.Porcupine, rep.PorcupineKey = b.Bytes(), regs.PictureKey
		}
	}
}

// extra is a file that the report does not write itself, empty if this run has none.
type extra struct{ name, doc, text string }

func extras(res *scenarios.Result, out *run.Result) []extra {
	var stacks strings.Builder
	for _, f := range res.Findings {
		fmt.Fprintf(&stacks, "%s\n%s\n", &f, f.Stack)
	}
	return []extra{
		{run.PinnedFile, "this run as a scenario, with every draw made", pinned(res)},
		{"stacks.txt", "the whole stack of each panic", stacks.String()},
		{"why.txt", "the chain of causes that was asked for", strings.Join(out.Why, "\n")},
	}
}

// sessionFile is what each run calls the record that it replays.
const sessionFile = "outside.log"

func pinned(res *scenarios.Result) string {
	s := res.Pin()
	if s.Outside != "" {
		s.Outside = sessionFile
	}
	return s.String()
}

// copySession puts the record of a session beside the scenario that replays it.
func copySession(res *scenarios.Result, dir string) error {
	from, to := res.Scenario.Outside, filepath.Join(dir, sessionFile)
	if from == "" || filepath.Clean(from) == to {
		return nil
	}
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, b, 0o600)
}

func knobLine(k scenarios.KnobValue) page.Knob {
	line := page.Knob{Name: k.Name, Value: k.Value.String()}
	for _, known := range server.Knobs() {
		if known.Name == k.Name {
			line.Default = scenarios.SettingOf(known, known.Default).String()
		}
	}
	return line
}

// Faults are those of the plan; of a run that was cut short, those that began: the time of
// the others may not have come.
func Faults(res *scenarios.Result) []nemesis.Report {
	return slices.DeleteFunc(slices.Clone(res.Faults), func(f nemesis.Report) bool { return res.Cut && f.Done == 0 })
}

// roundTrips puts the matrix of round trips into the report, if there are several regions.
func roundTrips(rep *page.Report, trips []run.RoundTrip) {
	regions := output.Regions(trips)
	if len(regions) < 2 {
		return
	}
	for _, a := range regions {
		row := page.RoundTrips{Region: a}
		for _, b := range regions {
			row.To = append(row.To, output.Trip(trips, a, b))
		}
		rep.RoundTrips = append(rep.RoundTrips, row)
	}
	rep.RoundTripsNote = output.AssumedTrips(trips)
}
