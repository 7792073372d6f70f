package simtest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	page "simulacrum/checker/report"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// ownDeaths tells which processes ended though no fault had asked for it: their disk failed, their memory ran out, their
// program gave up. They were started again.
func (x *execution) ownDeaths() []string {
	var all []string
	for _, d := range x.world.Deaths() {
		if !world.ByNemesis(d) {
			all = append(all, d)
		}
	}
	return all
}

// write writes the report's folder, and lists what a person should open.
func (x *execution) write(q run.Request, h *history.History, verdicts []checker.Verdict, out *run.Result) ([]string, error) {
	rep := &page.Report{
		Title: x.system.Doc, Scenario: x.system.Name, Seed: x.scenario.Seed, TraceHash: out.Trace, Events: out.Events,
		SimTime: time.Duration(out.Virtual), WallTime: time.Duration(out.Wall), Verdicts: verdicts, History: h,
		Reproduce: q.Again(), Plan: x.scenario.plan.String(),
	}
	for _, n := range x.topology.Nodes {
		rep.Topology = append(rep.Topology, page.Node{Name: n.Name, Region: n.Region, Zone: n.Zone})
	}
	for _, c := range x.topology.Clients {
		rep.Clients = append(rep.Clients, c.Name)
	}
	for _, f := range x.nemesis.Reports() {
		shown := page.Fault{Line: f.Fault.String(), Family: f.Fault.Kind.Family().String(), Effects: f.Count, Nothing: f.Nothing}
		for _, each := range f.Each() {
			shown.Spells = append(shown.Spells, page.Spell{Targets: each.Fault.Targets(x.topology), Start: int64(each.Start), End: int64(each.End), Effects: each.Count})
		}
		rep.Faults = append(rep.Faults, shown)
	}
	for _, p := range x.system.Probes {
		rep.Probes = append(rep.Probes, page.Probe{Name: string(p), Count: x.sim.ProbeCount(p)})
	}
	for _, k := range x.system.Knobs {
		if v, drawn := x.scenario.Knobs[k.Name]; drawn {
			rep.Knobs = append(rep.Knobs, page.Knob{Name: k.Name, Value: fmt.Sprint(v), Default: fmt.Sprint(k.Default)})
		}
	}
	if events := x.sim.Recorded(); len(events) > 0 {
		var b bytes.Buffer
		for i := range events {
			fmt.Fprintln(&b, &events[i])
		}
		rep.Trace = b.Bytes()
	}
	extra := []struct{ name, doc, text string }{
		{run.PinnedFile, "this run as a scenario, with every draw made", x.scenario.String()},
		{"why.txt", "the chain of causes that was asked for", strings.Join(out.Why, "\n")},
	}
	for _, places := range [][]nemesis.Place{x.topology.All(), x.topology.Clients} {
		for _, p := range places {
			extra = append(extra, struct{ name, doc, text string }{p.Name + ".log", "what the programs on " + p.Name + " wrote, with virtual times", string(x.world.Output(p.Name))})
		}
	}
	files := []string{filepath.Join(q.Out, "index.html"), filepath.Join(q.Out, "plan.txt")}
	for _, f := range extra {
		if f.text != "" {
			rep.Files = append(rep.Files, page.File{Name: f.name, Doc: f.doc})
		}
	}
	if err := rep.Write(q.Out); err != nil {
		return nil, err
	}
	for _, f := range extra {
		name := filepath.Join(q.Out, f.name)
		if f.text == "" {
			if err := os.Remove(name); err != nil && !os.IsNotExist(err) {
				return nil, err // what an earlier run left would mislead
			}
			continue
		}
		if err := os.WriteFile(name, []byte(f.text), 0o666); err != nil {
			return nil, err
		}
		files = append(files, name)
	}
	return files, nil
}
