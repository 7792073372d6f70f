package scenarios

import (
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// happened is a run in which the plan of a scenario was carried out, and nobody looked where
// copies were.
func happened(t *testing.T, scenario string, knobs map[string]int64) (*run, *Result) {
	t.Helper()
	s, err := Load(scenario)
	if err != nil {
		t.Fatal(err)
	}
	s.Faults.Families = nil
	for name, v := range knobs {
		s.Knobs.Set[name] = spec.Setting{N: v}
	}
	r, err := FromSpec(s.Spec().AsWritten()).Resolve(1, testKnobs(), nil)
	if err != nil {
		t.Fatal(err)
	}
	result := &Result{Resolved: r}
	for _, f := range r.Plan.Faults {
		result.Faults = append(result.Faults, nemesis.Report{Fault: f, Done: f.Times, Count: 1, Start: f.At.T})
	}
	return &run{Resolved: r}, result
}

// While one region is cut off, keys must be served to those in the others. The clients behind
// the cut are excused, and nobody else for any time at all.
func TestCutRegionExcusesItself(t *testing.T) {
	x, r := happened(t, "region-failure", nil)
	r.Faults = r.Faults[:1]
	r.Faults[0].Fault.For = 26 * time.Second // longer than the bound
	e := x.excuses(r)
	if len(e.Windows) != 1 || e.Windows[0] != (checker.Window{To: int64(x.Duration)}) {
		t.Errorf("excused but for %v", e.Windows)
	}
	for _, c := range x.Topology.Clients {
		if (c.Region == "us-west") != (len(e.Away[c.Name]) == 1) {
			t.Errorf("%s in %s was away: %v", c.Name, c.Region, e.Away[c.Name])
		}
	}
	for client, want := range map[string]checker.Valid{"c1": checker.Violation, "c5": checker.OK} {
		rec := history.NewRecorder()
		for at := int64(7); at < 33; at += 2 {
			op := rec.Invoke(client, "n1", at*1e9, history.Action{F: history.Read, Key: "a"})
			rec.Complete(op, (at+2)*1e9, history.Fail, "deadline exceeded", history.Timestamp{})
		}
		if v := checker.Unserved(checker.DemandOf(rec.History(), e.Away), e, int64(x.Liveness)); v.Valid != want {
			t.Errorf("%s asked in vain from T+7 to T+33: %s", client, v)
		}
	}
}

// Leases that are moved about excuse nobody.
func TestLeaseStormIsNoExcuse(t *testing.T) {
	x, r := happened(t, "lease-storm", nil)
	x.Plan.Faults, r.Faults = x.Plan.Faults[:1], r.Faults[:1] // those after it move leaders
	if e := x.excuses(r); len(e.Windows) != 1 || len(e.Away) != 0 {
		t.Errorf("%+v", e)
	}
}

// excuses returns the periods in which the clients of a run need not be served.
func (x *run) excuses(r *Result) checker.Excuses {
	r.History = &history.History{}
	model, _ := x.availabilityModel(r)
	return x.clientExcuses(r, model)
}
