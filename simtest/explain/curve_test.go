package explain

import (
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker/report"
)

// Wherever the cause is, the window contains it and is not much longer than necessary, even if few
// futures expose the wrong state.
func TestWindowContainsCause(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		wrongAt := rapid.Uint64Range(2, 500_000).Draw(t, "wrongAt")
		cause, exposed := rapid.Uint64Range(1, wrongAt).Draw(t, "cause"), rapid.IntRange(2, 8).Draw(t, "exposed")
		s := &windowSearch{wrongAt: wrongAt, last: wrongAt + 1000, measure: func(event uint64) report.CurvePoint {
			p := report.CurvePoint{Event: event, Total: 8}
			if event > wrongAt {
				p.Failed = 8
			} else if event > cause {
				p.Failed = exposed
			}
			return p
		}}
		w, found := s.run()
		if !found || w.from > cause || w.to != wrongAt || w.to-w.from > max(minGap, (wrongAt-cause)*3/2) || len(s.points) > 10 {
			t.Fatalf("window %v (%t) of %v", w, found, s.curve())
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
		search         windowSearch
		inside, within window // both zero: no window
	}{
		{"a blamed write is lost later", windowSearch{wrongAt: 5000, measure: step(7000, report.CurvePoint{})}, window{7000, 7000}, window{6800, 7200}},
		{"no event is blamed", windowSearch{measure: step(3000, report.CurvePoint{Failed: 2})}, window{3000, 3000}, window{2500, 3200}},
		{"other violations are frequent", windowSearch{wrongAt: 5000, firstCall: 4000, measure: step(4000, report.CurvePoint{Other: 8})}, window{4000, 5000}, window{4000, 5000}},
		{"the state is wrong before the operations", windowSearch{wrongAt: 5000, firstCall: 4900, measure: func(at uint64) report.CurvePoint {
			if at > 4000 && at <= 4900 {
				return report.CurvePoint{Other: 6, Total: 8}
			}
			return step(4900, report.CurvePoint{})(at)
		}}, window{4000, 5000}, window{3500, 5000}},
		{"a read exposes an older state", windowSearch{wrongAt: 5000, firstCall: 4900, lastSeen: 2000, measure: step(4900, report.CurvePoint{})}, window{2000, 5000}, window{2000, 5000}},
		{"a read goes wrong itself", windowSearch{wrongAt: 5000, firstCall: 4900, lastSeen: 2000, measure: step(4950, report.CurvePoint{})}, window{4950, 5000}, window{4900, 5000}},
		{"predetermined", windowSearch{wrongAt: 5000, measure: step(4000, report.CurvePoint{Failed: 7})}, window{}, window{}},
		{"no time", windowSearch{wrongAt: 5000, measure: func(uint64) report.CurvePoint { return report.CurvePoint{} }}, window{}, window{}},
	} {
		tc.search.last = 10_000
		w, found := tc.search.run()
		if found != (tc.inside.to > 0) || !w.contains(tc.inside.from) || !w.contains(tc.inside.to) || !tc.within.contains(w.from) || !tc.within.contains(w.to) {
			t.Errorf("%s: got %v (%t), want a window that contains %v and lies within %v", tc.name, w, found, tc.inside, tc.within)
		}
	}
}
