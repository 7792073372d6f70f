package run

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/internal/pattern"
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

func inEvent(event uint64, v Verdict) Verdict {
	v.Event = event
	return v
}

// problems returns a violation that lists messages which begin with their times.
func problems(check string, messages ...string) Verdict {
	v := violation(check, 0, messages[0], messages...)
	place, _ := pattern.CutPlace(messages[0])
	v.At = int64(place.At)
	return v
}

// symptoms returns different assertions of a program that fail at the given seconds.
func symptoms(seconds ...float64) Verdict {
	var messages []string
	for i, s := range seconds {
		messages = append(messages, fmt.Sprintf(`T+%gs c1: Always("promise %d") failed`, s, i))
	}
	return problems("assertions", messages...)
}

// symptomOf returns a violation at T+9s, whose earliest anomaly is at another time.
func symptomOf(check string, earliest time.Duration) Verdict {
	v := violation(check, 9, "goes back")
	v.Anomalies = []checker.Anomaly{{Kind: "wrong-delivery", At: int64(earliest)}}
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
		{"an assertion explains others within a second", "invariants>invariants", []Verdict{assertions("T+5.5s event 2: r2: a log is cut")}},
		{"and those of another check", "invariants>register", []Verdict{assertions("a note"), stale(30)}},
		{"a repetition explains what the first cannot", "invariants>invariants", []Verdict{
			problems("invariants", "T+5s event 1: r1: two leases", "T+9s event 2: r2: two leases", "T+20s event 3: r2: a log is cut")}},
		{"a consequence explains what its cause cannot", "queries>well-formed>liveness", []Verdict{
			violation("queries", 4, "rows differ"), violation("well-formed", 5, "an internal error"), stall("liveness", 9)}},
		{"a check of the data does not explain its own later problem", "indexes indexes", []Verdict{
			problems("indexes", "T+5s event 1: an entry is missing", "T+9s event 2: an entry is extra")}},
		{"wrong data explains no watch", "register watch", []Verdict{stale(1), violation("watch", 9, "goes back")}},
		{"a watch explains no outage", "watch liveness", []Verdict{violation("watch", 1, "goes back"), stall("liveness", 9)}},
		{"an outage explains another", "waits>liveness", []Verdict{stall("liveness", 9), stall("waits", 2)}},
		{"an outage may be dated a little before its cause", "panics>liveness", []Verdict{stall("liveness", 4), violation("panics", 5, "nil")}},
		{"lost data explains a stale read", "data-loss>register", []Verdict{stale(9), violation("data-loss", 2, "r1 is lost")}},
		{"one event is one finding", "invariants>panics", []Verdict{inEvent(7, violation("invariants", 5, "two leases")), inEvent(7, violation("panics", 5, "nil"))}},
		{"checks of one feature within a second", "watch>watch-order", []Verdict{violation("watch", 4, "goes back"), violation("watch-order", 5, "has a gap")}},
		{"and not later", "watch watch-order", []Verdict{violation("watch", 4, "goes back"), violation("watch-order", 6, "has a gap")}},
		{"one check at one instant", "assertions>assertions", []Verdict{symptoms(4, 4)}},
		{"and not a moment later", "assertions assertions", []Verdict{symptoms(4, 4.5)}},
		{"a burst explains later symptoms and outages", "assertions assertions" + strings.Repeat(">assertions", 5) + ">liveness", []Verdict{
			symptoms(1, 10, 11, 12, 13, 30), stall("liveness", 40)}},
		{"and no exit", "assertions" + strings.Repeat(">assertions", 4) + " panics", []Verdict{symptoms(10, 11, 12, 13), violation("panics", 20, "nil")}},
		{"a burst leaves out what precedes it after a gap", "assertions assertions" + strings.Repeat(">assertions", 4), []Verdict{symptoms(8, 10, 10.1, 10.2, 10.3)}},
		{"a slow series is no burst", "assertions assertions assertions assertions", []Verdict{symptoms(10, 11, 12, 14)}},
		{"nor are anomalies without a time", "watch lease logins sequence", []Verdict{
			violation("watch", 0, "wrong"), violation("lease", 0, "wrong"), violation("logins", 0, "wrong"), violation("sequence", 0, "wrong")}},
		{"a divergence explains no earlier delay", "watch-delivery replicas", []Verdict{divergence(""), stall("watch-delivery", 5)}},
		{"an outage does not date its cause", "watch panics>liveness", []Verdict{stall("liveness", 4), violation("panics", 5, "nil"), symptomOf("watch", 4500*time.Millisecond)}},
		{"the earliest anomaly dates a check", "watch panics", []Verdict{violation("panics", 5, "nil"), symptomOf("watch", time.Second)}},
		{"each exit is a finding, even without a time", "deaths deaths", []Verdict{problems("deaths", "n1: no state", "n2: bad log")}},
		{"an exit is no part of a burst", "assertions assertions assertions panics", []Verdict{symptoms(10, 11, 12), violation("panics", 13, "nil")}},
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

func TestNamesOmitWhatSaysNothingAboutTheCause(t *testing.T) {
	sampled := violation("samples", 2, "digest abc is not def")
	sampled.LastCorrect = int64(time.Second)
	for want, v := range map[string]Verdict{
		"Failed check samples":    sampled,
		"Failed check own: stuck": problems("own", "stuck\n  main.wait main.go:7"),
		"Stale read":              ofKind(checker.StaleRead, violation("register", 1, "not linearizable: 3 problems")),
		"Divergent replicas":      ofKind(checker.DivergentReplicas, violation("invariants", 1, "r2: n1 and n2 differ at applied index 7")),
	} {
		if got := judged(v).Findings[0].Name; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEachProblemOfACheckHasItsKind(t *testing.T) {
	v := problems("invariants", "T+5s event 1: r1: two leases", "T+9s event 2: r2: n1 and n2 differ")
	v.Anomalies = []checker.Anomaly{{Kind: checker.FailedAssertion}, {Kind: checker.DivergentReplicas, At: int64(9 * time.Second)}}
	if f := judged(v).Findings; len(f) != 2 || f[1].Kind != checker.DivergentReplicas {
		t.Errorf("got %+v", f)
	}
}

func TestKnownAnomalyDoesNotExcuseItsBurst(t *testing.T) {
	r := judged(symptoms(10, 11, 12, 13))
	if f := r.Findings[0]; f.Name != burstName || (Known{"promise 0"}).Exit(r) != ExitSafety {
		t.Errorf("got %+v", f)
	}
}

func TestAliases(t *testing.T) {
	history := violation("register", 5, "not linearizable")
	history.Anomalies = []checker.Anomaly{{Kind: checker.LostWrite}, {Kind: checker.StaleRead}}
	for _, c := range []struct {
		name, want string
		verdicts   []Verdict
	}{
		{"the kinds of one history", "Stale read|Wrong timestamps", []Verdict{history, violation("witness", 30, "wrong order")}},
		{"checks of the data, however late", "Lost write|Stale read", []Verdict{violation("indexes", 1, "an entry is missing"), history}},
		{"checks of progress", "Replicas that did not converge: no progress", []Verdict{stall("liveness", 1), stall("convergence", 50)}},
		{"an assertion a moment later", "Failed internal assertion: a log is cut", []Verdict{
			problems("invariants", "T+5s event 1: r1: two leases", "T+5.5s event 2: r1: a log is cut", "T+6.4s event 3: r1: a vote is lost")}},
		{"no part of a burst", "", []Verdict{history, symptoms(6, 7, 8)}},
		{"no outage after an exit", "", []Verdict{violation("panics", 5, "nil"), stall("liveness", 5)}},
		{"no symptom of a divergence", "", []Verdict{divergence(""), violation("watch", 20, "goes back")}},
	} {
		if got := strings.Join(judged(c.verdicts...).Findings[0].Aliases, "|"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestBurstDatesADivergence(t *testing.T) {
	for want, v := range map[time.Duration]Verdict{14 * time.Second: symptoms(11, 12, 13, 14), 20 * time.Second: symptoms(11, 12)} {
		if got := judged(divergence(""), v).Findings[0].WrongBy(); got != int64(want) {
			t.Errorf("got %v, want %v", time.Duration(got), want)
		}
	}
}

func TestKnownFindingsLeaveTheRestOfTheVerdict(t *testing.T) {
	known := Known(nil).With("GOES BACK")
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
