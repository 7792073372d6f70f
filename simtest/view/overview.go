package view

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

const (
	// maxDots is the number of operations above which the time line shows a sample.
	maxDots = 20_000
	// maxExampleOps limits the operations listed for a violation.
	maxExampleOps = 16
)

// overview is what the page loads once for a run.
type overview struct {
	Scenario   string      `json:"scenario"`
	Seed       uint64      `json:"seed,string"`
	Events     uint64      `json:"events"`
	End        sim.Time    `json:"end"`
	Database   bool        `json:"database"`
	Warnings   []string    `json:"warnings"`
	Machines   []machine   `json:"machines"`
	Faults     []fault     `json:"faults"`
	Violations []violation `json:"violations"`
	Dots       []dot       `json:"dots"`
	// Stride is n if the dots are every nth operation.
	Stride int `json:"stride"`
}

type machine struct {
	Name    string `json:"name"`
	Region  string `json:"region"`
	Zone    string `json:"zone"`
	Program string `json:"program,omitempty"`
	// Node is set for a machine of the system itself, as opposed to a client or an application.
	Node   bool `json:"node,omitempty"`
	Client bool `json:"client,omitempty"`
}

type fault struct {
	Text   string `json:"text"`
	Kind   string `json:"kind"`
	Family string `json:"family"`
	// Planned is false for a fault of a live session, which a fork cannot remove.
	Planned bool        `json:"planned"`
	Nothing string      `json:"nothing,omitempty"` // why it had no effect
	Spans   []faultSpan `json:"spans"`
}

type faultSpan struct {
	Start   time.Duration `json:"start"`
	End     time.Duration `json:"end"`
	Targets []string      `json:"targets"`
}

type violation struct {
	Check   string   `json:"check"`
	Summary string   `json:"summary"`
	Details string   `json:"details"`
	Event   uint64   `json:"event"`
	At      sim.Time `json:"at"`
	// Unlocated is set if the check names no event, so that Event is only the end of the clients' work.
	Unlocated   bool        `json:"unlocated"`
	Contradicts uint64      `json:"contradicts,omitempty"` // an earlier event
	Operations  []operation `json:"operations"`
}

// dot is an operation on the time line.
type dot struct {
	ID      int    `json:"id"`
	At      int64  `json:"at"`
	Latency int64  `json:"latency"` // -1: it got no response
	Outcome string `json:"outcome"`
}

func (rec *recording) overview() overview {
	o := rec.outcome
	v := overview{
		Scenario: o.Scenario.Name, Seed: o.Seed, Events: rec.lastEvent(), End: max(o.End, 1), Database: rec.hasDatabase,
		Warnings: rec.result.Warnings, Violations: rec.violations(), Stride: len(o.History.Ops)/maxDots + 1,
	}
	all, nodes := places(o.Topology), len(o.Topology.All())
	for i, p := range all {
		v.Machines = append(v.Machines, machine{p.Name, p.Region, p.Zone, p.Program, i < nodes, i >= len(all)-len(o.Topology.Clients)})
	}
	for i, f := range o.Faults {
		shown := fault{Text: f.Fault.Unmarked().String(), Kind: f.Fault.Kind.String(), Family: o.Topology.FamilyOf(f.Fault.Kind).String(), Planned: i < len(o.Plan.Faults), Nothing: f.Nothing}
		for _, each := range f.Each() {
			shown.Spans = append(shown.Spans, faultSpan{each.Start, each.End, each.Struck(o.Topology)})
		}
		v.Faults = append(v.Faults, shown)
	}
	for i := 0; i < len(o.History.Ops); i += v.Stride {
		op := &o.History.Ops[i]
		d := dot{i, op.Call, op.Return - op.Call, op.Outcome.String()}
		if op.Return == history.Never {
			d.Latency = -1
		}
		v.Dots = append(v.Dots, d)
	}
	return v
}

// violations returns the failed checks in the order of their events.
func (rec *recording) violations() (all []violation) {
	o := rec.outcome
	for i := range o.Verdicts {
		v := &o.Verdicts[i]
		if v.Valid != checker.Violation {
			continue
		}
		shown := violation{Check: v.Check, Summary: rec.display(v.Summary), Event: min(v.Event, rec.lastEvent()), At: rec.timeOf(v.Event), Contradicts: harness.CitedEvent(v)}
		shown.Unlocated = slices.ContainsFunc(rec.result.Verdicts, func(r run.Verdict) bool { return r.Check == v.Check && r.Unlocated })
		if len(v.Details) > 0 {
			shown.Details = rec.display(strings.TrimSpace(strings.TrimPrefix(v.Details[0], v.Summary)))
		}
		for _, id := range harness.ExampleOps(v) {
			if id >= 0 && id < len(o.History.Ops) && len(shown.Operations) < maxExampleOps {
				shown.Operations = append(shown.Operations, rec.operation(&o.History.Ops[id]))
			}
		}
		all = append(all, shown)
	}
	slices.SortStableFunc(all, func(a, b violation) int { return cmp.Compare(a.Event, b.Event) })
	return all
}
