package plant

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// levelsOf returns the Levels of a history in which the client "none" has no session.
func levelsOf(text string) *Levels {
	decide, lists := graph.Registers, strings.Contains(text, "append")
	if lists {
		decide = graph.ListAppend
	}
	session := func(op *history.Op) string { return strings.TrimPrefix(op.Client, "none") }
	return runLevels(NewIndex(parse(text), Options{}), decide, graph.Options{Session: session}, lists)
}

// firstExcerpt returns the first transactions that fit a shape, with the anomaly's answers, or "".
func firstExcerpt(text string, s shape) (excerpt string) {
	levelsOf(text).find(s, efforts()[0], func(h *history.History) bool {
		excerpt = format(h.Ops...)
		return true
	})
	return excerpt
}

func TestTransactionsThatFitAShape(t *testing.T) {
	stale, own, skew, update := staleRead()[0], missedOwnWrite()[0], writeSkew()[0], lostUpdate()[0]
	dirty, fractured, reverse := dirtyRead()[0], fracturedRead(firstRead)[0], causalReverse()[0]
	for _, c := range []struct {
		shape   shape
		history string
		fits    bool
	}{
		// A role that follows another begins after that has returned, in the right session, and
		// neither of the two is a historical read.
		{stale, "w x 1; b: r x = 1", true},
		{stale, "w x 1; r x = 1", false},
		{stale, "none: w x 1; none: r x = 1", true},
		{stale, "w x 1; b 15-20: r x = 1", false},
		{stale, "w x 1; b stale: r x = 1", false},
		{own, "w x 1; r x = 1", true},
		{own, "w x 1; b: r x = 1", false},
		{own, "none: w x 1; none: r x = 1", false},
		{regressingRead()[0], "w x 1; b: r x = 1; b: r x = 1", true},
		{regressingRead()[0], "w x 1; b stale: r x = 1; b: r x = 1", false},

		// Other roles have any session and time, but do not see the future.
		{dirty, "w x 1; stale: r x = 1", true},
		{dirty, "r x = nil; w x 1", false},
		{skew, "r x = nil, w y 1; r y = 1, w x 2", true},
		{reverse, "w x 1; b: w y 1; c 12-22: r x = 1, r y = 1", true},
		{reverse, "w x 1; b: w y 1; c 17-22: r x = 1, r y = 1", false},

		// Each role needs a transaction of its own, and each letter a key of its own.
		{update, "r x = nil, w x 1", false},
		{update, "r x = nil, w x 1; r y = 1, w x 2", false},
		{update, "r z = nil, r x = nil, w y 1, w x 1; r x = 1, w x 2", true},
		{fractured, "w x 1, w y 1; r x = 1, r x = 1", false},
		{fractured, "w x 1, w x 2; r x = 2, r y = nil", false},
		{skew, "r x = nil, w y 1; r y = 1, r x = nil, w z 2", false},
		{skew, "r x = nil, w y 1, w z 1; r y = 1, w x 2, w z 2", false},
		{writeSkew()[1], "r x = nil, w y 1; w x 2; r x = 2, r y = 1", true},

		// Conditions and scans are reads. A register's own write hides those of others.
		{update, "r x = nil, w x 1; b fail 12-20: w x 2", false},
		{update, "cas x nil → 1; cas x 1 → 2", true},
		{update, "w x 1, r x = 1; w x 2, r x = 2", false},
		{update, "append x 1, r x = [1]; append x 2, r x = [1 2]", true},
		{dirty, "w x 1; scan = {}", true},
		{dirty, "w x 1; scan {x:nil} = {}", true},
		{dirty, "w x 1; scan {y:nil} = {}; r y = nil; r x; w y 1", false},

		// One transaction may have failed, if the system can have aborted it because of another.
		{update, "r x = nil, w x 1; b fail 12-20: r x, w x 2", true},
		{update, "r x = nil, w x 1; b fail: r x, w x 2", false},
		{update, "r x = nil, w x 1; b info 12-never: r x, w x 2", false},
		{update, "fail: r x, w x 1; b fail 12-20: r x, w x 2", false},
		{dirty, "info: w x 1; r x = nil", true},
		{stale, "info: w x 1; b: r x = nil", false},
	} {
		if got := firstExcerpt(c.history, c.shape); (got != "") != c.fits {
			t.Errorf("%s in %q: found %q, want a place: %t", c.shape.name, c.history, got, c.fits)
		}
	}
}

// The transactions keep their steps, and get new values and the answers of the anomaly.
func TestAnswersOfShapes(t *testing.T) {
	const both = "w x 7, w y 7; r z = 7, r x = 7, r y = 7"
	for _, c := range []struct {
		shape         shape
		history, want string
	}{
		{dirtyRead()[0], both, "fail: w x 1, w y 2; r z = nil, r x = 1, r y = 2"},
		{fracturedRead(firstRead)[0], both, "w x 1, w y 2; r z = nil, r x = 1, r y = nil"},
		{fracturedRead(laterReads)[0], both, "w x 1, w y 2; r z = nil, r x = nil, r y = 2"},
		{swappedWrites(inSession)[0], "append x 7; append x 8; r x = [7 8]", "append x 1; append x 2; r x = [2 1]"},
	} {
		if got := firstExcerpt(c.history, c.shape); got != c.want {
			t.Errorf("%s in %q: got %q, want %q", c.shape.name, c.history, got, c.want)
		}
	}
}

// A level is tested by an excerpt that it forbids and that the next weaker level allows.
func TestStrongestLevel(t *testing.T) {
	for _, c := range [][2]string{
		{"w x 1; b: w y 1; c 12-22: r x = 1, r y = 1", "strict-serializable"},
		{"w x 1; b: r x = 1", "strict-serializable"}, // without transactions on several keys
		{"w x 1, w y 1; b: r x = 1", "no-stale-reads"},
		{"w x 1; r x = 1", "strong-session-serializable"},
		{"r x = nil, w y 1; b 12-20: r y = nil, w x 2", "serializable"},
		{"r x = nil, w x 1; b 12-20: r x = 1, w x 2", ""},
	} {
		if got := levelsOf(c[0]).Strongest("strict-serializable", "no-stale-reads", "strong-session-serializable", "serializable"); got != c[1] {
			t.Errorf("%q tests %q, want %q", c[0], got, c[1])
		}
	}
	for _, verdict := range []checker.Valid{checker.OK, checker.Violation} {
		l := levelsOf("w x 1; b: r x = 1")
		l.Decide = func(*history.History, string) checker.Valid { return verdict }
		if got := l.Test("no-stale-reads"); got != "" {
			t.Errorf("a check that always says %s is tested by %s", verdict, got)
		}
	}
}

func TestWhatAHistoryLacks(t *testing.T) {
	for _, c := range []struct{ anomaly, with, without string }{
		{"G1b", "w x 1, w x 2; r x = 2", "w x 1, w y 2; r x = 1"},
		{"internal", "w x 1, r x = 1", "r x = nil, w x 1, r y = nil"},
	} {
		if with, without := levelsOf(c.with).Lacks(c.anomaly), levelsOf(c.without).Lacks(c.anomaly); with != "" || without == "" {
			t.Errorf("%s: %q lacks %q, and %q lacks %q", c.anomaly, c.with, with, c.without, without)
		}
	}
	if got := levelsOf("w x 1; r x = 1").Lacks("G1a") + Needs("read-uncommitted"); got != "" {
		t.Errorf("any read of a write should suffice, got %q", got)
	}
	for level, want := range map[string]string{"monotonic-writes": "by one client", "strong-read-committed": "by two clients"} {
		if got := Needs(level); !strings.Contains(got, want) {
			t.Errorf("%s needs %q, want %q", level, got, want)
		}
	}
}

func TestObservesWrite(t *testing.T) {
	for text, want := range map[string]bool{"w x 1; r x = 1": true, "w x 1, r x = 1": false, "w x 1; r x = 2; r y = 1": false} {
		if got := NewIndex(parse(text), Options{}).ObservesWrite(); got != want {
			t.Errorf("%q: got %t", text, got)
		}
	}
}
