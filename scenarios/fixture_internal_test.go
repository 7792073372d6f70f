package scenarios

import (
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/workloads/tpcc"
)

func TestFixture(t *testing.T) {
	soak.Slow(t)
	s, err := Load("tpcc")
	if err != nil {
		t.Fatal(err)
	}
	s.Workload.TPCC.Items = 41 // no other test has warmed the cache
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	var x *run
	var hashes [2]uint64
	for i := range hashes {
		setup := r.setup(Options{})
		build := setup.Build
		setup.Build = func(life *harness.Run) (harness.Deployment, error) {
			d, err := build(life)
			x, _ = d.(*run)
			return d, err
		}
		o, err := harness.Execute(setup, harness.Options{Until: sim.Time(time.Second)})
		if err != nil {
			t.Fatal(err)
		}
		hashes[i] = o.Hash
	}
	if hashes[0] != hashes[1] {
		t.Errorf("the trace is %x with a cold cache, and %x with a warm one", hashes[0], hashes[1])
	}

	invariants := []always.Invariant{{Query: "SELECT count(*) = 3 * 41 FROM stock"}}
	for _, c := range tpcc.Options(s.Workload.TPCC).Fill().Conditions() {
		invariants = append(invariants, always.Invariant{Query: "SELECT NOT EXISTS (" + c.Broken + ")"})
	}
	for _, got := range x.record.Check(invariants) {
		if got.Broken != nil || got.Err != nil || got.Evaluated == 0 {
			t.Errorf("the fixture does not satisfy %s", got)
		}
	}

	reader := x.programs.Follow("n1", "c1", nil)
	for key := range x.fixture.All() {
		reader.Read(key, &kv.GetResponse{}, hlc.Timestamp{Wall: 2}, nil)
	}
	if v, _, _ := x.programs.Judge(false); v.Valid != checker.Violation {
		t.Errorf("reads that miss the rows of the fixture: %s", v)
	}

	s.Workload.Name = "bank"
	if _, err := Parse(s.String()); err == nil || !strings.Contains(err.Error(), "has no fixture") {
		t.Errorf("a workload without a fixture: %v", err)
	}
}
