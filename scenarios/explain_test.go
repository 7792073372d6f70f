package scenarios

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
)

// A violation points to the answer that completes its example, or to what became of the first
// request after it began; what is in order points nowhere.
func TestExplain(t *testing.T) {
	soak.Slow(t)
	r, err := shortened(t, "default").Resolve(3, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	res, err := Run(r, Options{})
	if err != nil {
		t.Fatal(err)
	}
	ops := []int{90, 40}
	leads, err := res.Leads(ops)
	if err != nil || len(leads) != 2 {
		t.Fatalf("%d leads: %v", len(leads), err)
	}
	first := res.History.Ops[40].Call
	res.Verdicts = []checker.Verdict{
		{Check: "example", Valid: checker.Violation, Figures: []checker.Figure{{Ops: ops}}},
		{Check: "since", Valid: checker.Violation, Since: first},
		{Check: "known", Valid: checker.Violation, Event: 7},
		{Check: "fine", Valid: checker.OK, Ops: ops},
		{Check: "of the end", Valid: checker.Violation},
	}
	if err := res.Explain(); err != nil {
		t.Fatal(err)
	}
	for i, want := range []uint64{max(leads[0].Answer, leads[1].Answer), leads[1].Answer, 7, 0, res.outcome.StoppedAt} {
		if got := res.Verdicts[i].Event; got != want {
			t.Errorf("%s: event %d, want %d", res.Verdicts[i].Check, got, want)
		}
	}
}
