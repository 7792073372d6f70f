package decisive

import (
	"testing"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
	"simulacrum/internal/verdict/report"
)

// Wherever the cause is, the window contains it and is not much longer than necessary, even if few
// futures expose the wrong state.
func TestWindowContainsCause(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		wrongAt := rapid.Uint64Range(2, 500_000).Draw(t, "wrongAt")
		cause, exposed := rapid.Uint64Range(1, wrongAt).Draw(t, "cause"), rapid.IntRange(2, 8).Draw(t, "exposed")
		s := &Search{WrongAt: wrongAt, Last: wrongAt + 1000, Measure: func(event uint64) report.CurvePoint {
			p := report.CurvePoint{Event: event, Total: 8}
			if event > wrongAt {
				p.Failed = 8
			} else if event > cause {
				p.Failed = exposed
			}
			return p
		}}
		w, found := s.Run()
		if !found || w.From > cause || w.To != wrongAt || w.To-w.From > max(minGap, (wrongAt-cause)*3/2) || len(s.Points) > 10 {
			t.Fatalf("window %v (%t) of %v", w, found, s.Curve())
		}
	})
}

func TestWindowSearch(t *testing.T) {
	// step returns a curve on which all futures fail after an event, and some do before.
	step := func(event uint64, before report.CurvePoint) func(uint64) report.CurvePoint {
		return func(at uint64) report.CurvePoint {
			if before.Total = 8; at > event {
				return report.CurvePoint{Failed: 8, Total: 8}
			}
			return before
		}
	}
	for _, tc := range []struct {
		name           string
		search         Search
		inside, within Window // both zero: no window
	}{
		{"a blamed write is lost later", Search{WrongAt: 5000, Measure: step(7000, report.CurvePoint{})}, Window{7000, 7000}, Window{6800, 7200}},
		{"no event is blamed", Search{Measure: step(3000, report.CurvePoint{Failed: 2})}, Window{3000, 3000}, Window{2500, 3200}},
		{"other violations are frequent", Search{WrongAt: 5000, FirstCall: 4000, Measure: step(4000, report.CurvePoint{Other: 8})}, Window{4000, 5000}, Window{4000, 5000}},
		{"the state is wrong before the operations", Search{WrongAt: 5000, FirstCall: 4900, Measure: func(at uint64) report.CurvePoint {
			if at > 4000 && at <= 4900 {
				return report.CurvePoint{Other: 6, Total: 8}
			}
			return step(4900, report.CurvePoint{})(at)
		}}, Window{4000, 5000}, Window{3500, 5000}},
		{"a read exposes an older state", Search{WrongAt: 5000, FirstCall: 4900, LastSeen: 2000, Measure: step(4900, report.CurvePoint{})}, Window{2000, 5000}, Window{2000, 5000}},
		{"a read goes wrong itself", Search{WrongAt: 5000, FirstCall: 4900, LastSeen: 2000, Measure: step(4950, report.CurvePoint{})}, Window{4950, 5000}, Window{4900, 5000}},
		{"predetermined", Search{WrongAt: 5000, Measure: step(4000, report.CurvePoint{Failed: 7})}, Window{}, Window{}},
		{"no time", Search{WrongAt: 5000, Measure: func(uint64) report.CurvePoint { return report.CurvePoint{} }}, Window{}, Window{}},
	} {
		tc.search.Last = 10_000
		w, found := tc.search.Run()
		if found != (tc.inside.To > 0) || !w.Contains(tc.inside.From) || !w.Contains(tc.inside.To) || !tc.within.Contains(w.From) || !tc.within.Contains(w.To) {
			t.Errorf("%s: got %v (%t), want a window that contains %v and lies within %v", tc.name, w, found, tc.inside, tc.within)
		}
	}
}
