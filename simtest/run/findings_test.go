package run

import (
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
)

func violation(check string, seconds int64, summary string, details ...string) Verdict {
	return Verdict{Check: check, Verdict: WordViolation, At: seconds * int64(time.Second), Summary: summary, Details: details}
}

func stall(check string, seconds int64) Verdict {
	v := violation(check, seconds, "no progress")
	v.Liveness = true
	return v
}

func ofKind(kind checker.AnomalyKind, v Verdict) Verdict {
	v.Anomalies = []checker.Anomaly{{Kind: kind}}
	return v
}

// divergence is seen at T+20s, and began after T+10s.
func divergence(evidence string) Verdict {
	v := violation("replicas", 20, "replicas differ")
	v.LastCorrect, v.Evidence = int64(10*time.Second), evidence
	return v
}

func judged(verdicts ...Verdict) *Result {
	r := &Result{Verdicts: verdicts}
	r.Judge()
	return r
}

// outline returns the checks of the findings, each with those of its consequences.
func outline(r *Result) string {
	var findings []string
	for _, f := range r.Findings {
		text := f.Check
		for _, c := range f.Consequences {
			text += ">" + c.Check
		}
		findings = append(findings, text)
	}
	return strings.Join(findings, " ")
}

func TestConsequencesAreFolded(t *testing.T) {
	stale := func(seconds int64) Verdict {
		return ofKind(checker.StaleRead, violation("register", seconds, "not linearizable"))
	}
	assertions := func(second string) Verdict {
		return violation("invariants", 5, "T+5s event 1: r1: two leases", "T+5s event 1: r1: two leases", second)
	}
	for _, c := range []struct {
		name, want string
		verdicts   []Verdict
	}{
		{"a divergence explains what follows its last agreement", "replicas>register>catch-up", []Verdict{stale(12), divergence(""), stall("catch-up", 40)}},
		{"and nothing before", "register replicas", []Verdict{divergence(""), stale(8)}},
		{"and no exit", "replicas panics", []Verdict{violation("panics", 26, "nil"), divergence("")}},
		{"an exit is known before a later sample", "panics replicas", []Verdict{divergence(""), violation("panics", 11, "nil")}},
		{"an exit explains an outage, and no stale read", "panics>liveness register", []Verdict{stall("liveness", 9), stale(7), violation("panics", 5, "nil")}},
		{"an exit explains no earlier outage", "liveness panics", []Verdict{stall("liveness", 1), violation("panics", 5, "nil")}},
		{"a stale read explains no outage", "register liveness", []Verdict{stale(1), stall("liveness", 9)}},
		{"checks of one history agree", "register>witness", []Verdict{stale(9), violation("witness", 8, "wrong order")}},
		{"checks of the data agree", "serial-replay>indexes", []Verdict{violation("indexes", 0, "an entry is missing"), violation("serial-replay", 3, "rows differ")}},
		{"features are independent", "watch lease", []Verdict{violation("lease", 5, "ends early"), violation("watch", 4, "goes back")}},
		{"checks of one feature at one time", "watch>watch-order", []Verdict{violation("watch", 4, "goes back"), violation("watch-order", 4, "has a gap")}},
		{"an assertion explains later ones of its range", "invariants>invariants", []Verdict{assertions("T+9s event 2: r1: a log is cut")}},
		{"and none of another range", "invariants invariants", []Verdict{assertions("T+9s event 2: r2: a log is cut")}},
		{"a repetition is no finding", "invariants", []Verdict{assertions("T+9s event 2: r2: two leases")}},
		{"a note is no finding", "invariants", []Verdict{assertions("3 further problems are not shown.")}},
	} {
		if got := outline(judged(c.verdicts...)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestFindingsAreNamedByTheirEvidence(t *testing.T) {
	panicIn := func(at, function string) string {
		return "T+" + at + ` event 1` + at[:1] + ` on n1 in "task": nil pointer` + "\n  example.com/" + function + " file.go:3"
	}
	first, _, _ := strings.Cut(panicIn("1s", ""), "\n")
	r := judged(violation("panics", 1, first, panicIn("1s", "a.F"), panicIn("2s", "a.F"), panicIn("3s", "b.G")), divergence("after a power loss"))
	var names []string
	for _, f := range r.Findings {
		names = append(names, f.Name)
	}
	want := "Panic or unexpected exit: nil pointer, in a.F|Panic or unexpected exit: nil pointer, in b.G|Divergent replicas, after a power loss"
	if got := strings.Join(names, "|"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestKnownFindingsLeaveTheRestOfTheVerdict(t *testing.T) {
	known := Known("").With("GOES BACK")
	watch := violation("watch", 1, "a watch goes back")
	for _, c := range []struct {
		other Verdict
		exit  int
		first string
	}{
		{Verdict{Check: "lease", Verdict: WordOK}, ExitOK, "watch"},
		{Verdict{Check: "lease", Verdict: WordUnknown}, ExitUnknown, "watch"},
		{stall("liveness", 5), ExitLiveness, "liveness"},
		{violation("lease", 5, "ends early"), ExitSafety, "lease"},
	} {
		r := judged(watch, c.other)
		if exit, first := known.Exit(r), known.FirstNew(r).Check; exit != c.exit || first != c.first {
			t.Errorf("with %+v: exit code %d and the finding of %s, want %d and %s", c.other, exit, first, c.exit, c.first)
		}
	}
}
