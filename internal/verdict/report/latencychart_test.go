package report

import (
	"reflect"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

func TestLatencyChart(t *testing.T) {
	const second = int64(1e9)
	r := &Report{
		History: &history.History{Ops: []history.Op{
			{Call: 0, Return: 2e6, Outcome: history.OK}, {Call: 1e6, Return: 3e6, Outcome: history.OK}, {Call: 1e6, Return: 9e6, Outcome: history.OK},
			{Call: 60 * second, Return: history.Never}, {Call: 119 * second, Return: 120 * second, Outcome: history.Fail},
		}},
		Faults: []Fault{
			{Kind: "<crash>", Spells: []Spell{{Start: 10 * second, End: 12 * second, Effects: 1}, {Start: 100 * second, End: history.Never, Effects: 1}}},
			{Kind: "pause", Spells: []Spell{{Start: second, End: 2 * second}}},
		},
	}
	c := r.LatencyChart()
	if c.Median[0] != 2000 || c.Slowest[0] != 8000 || c.Unanswered[60] != 1 || c.Unanswered[119] != 1 {
		t.Errorf("the chart is %+v", c)
	}
	if want := []FaultRow{{"<crash>", [][2]int{{10, 12}, {100, 119}}}}; !reflect.DeepEqual(c.Faults, want) {
		t.Errorf("the faults are %v, want %v", c.Faults, want)
	}
	text, err := c.HTML(60 * second)
	if err != nil || !strings.Contains(string(text), "&lt;crash&gt;") || !strings.Contains(string(text), `class="evident" x1="510"`) {
		t.Errorf("%v\n%s", err, text)
	}
	if r.History.Untimed = true; r.LatencyChart() != nil {
		t.Error("a history without times has a chart")
	}
}

func TestSketchOmitsFaultsAfterItsAnomaly(t *testing.T) {
	r := &Report{Faults: []Fault{{Kind: "crash", Spells: []Spell{{Start: 1, End: 2, Effects: 1}, {Start: 8, End: 9, Effects: 1}}}}}
	s := r.Sketch(&checker.Verdict{Anomalies: []checker.Anomaly{{Kind: checker.FailedAssertion, At: 5}}})
	if len(s.Bars) != 1 || s.Bars[0].Start != 1 {
		t.Errorf("the bars are %+v", s.Bars)
	}
}
