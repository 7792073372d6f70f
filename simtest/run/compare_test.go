package run

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// flaky is a runner whose only event differs in the runs listed in odd, counted from 1.
type flaky struct {
	Runner
	odd  []int
	runs int
}

func (f *flaky) Run(q Request) (*Result, error) {
	f.runs++
	event := Event{Number: 1, Hash: 1, Text: "user before database"}
	if slices.Contains(f.odd, f.runs) {
		event = Event{Number: 1, Hash: 2, Text: "database before user"}
	}
	r := &Result{Trace: fmt.Sprint(event.Hash), Events: 1}
	if q.Record != nil {
		r.Recorded = []Event{event}
	}
	return r, nil
}

func TestRareDifferenceIsLocated(t *testing.T) {
	for _, c := range []struct {
		name string
		odd  []int
		runs int
		want string
	}{
		{"deterministic", nil, 2, ""},
		{"frequent", []int{2, 4}, 4, "other:  database before user"},
		{"rare", []int{2, 15}, 15, "other:  database before user"},
		{"in the first recorded run", []int{1, 3}, 4, "one:    database before user"},
		{"only once", []int{2}, 2 + maxRecordedRuns, "the difference does not come every time"},
	} {
		t.Run(c.name, func(t *testing.T) {
			runner := &flaky{odd: c.odd}
			r, err := Once(runner, Request{}, true)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(r.Difference, c.want) || (c.want == "") != (r.Difference == "") {
				t.Errorf("difference %q, want %q in it", r.Difference, c.want)
			}
			if runner.runs != c.runs {
				t.Errorf("%d runs, want %d", runner.runs, c.runs)
			}
		})
	}
}
