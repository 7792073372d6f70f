package guarantee

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
)

func model(valid checker.Valid, checked, tested string, refuted ...string) checker.Verdict {
	return checker.Verdict{Check: "list-append", Valid: valid, Consistency: &checker.Consistency{Checked: checked, Tested: tested, Refuted: refuted}}
}

// everything stands for a run that has put all at risk.
var everything = checker.Circumstances{Concurrent: true, Faulted: true, FailedOver: true, Survived: true, Replicated: true}

func found(v checker.Verdict, kinds ...checker.AnomalyKind) checker.Verdict {
	for _, kind := range kinds {
		v.AddAnomaly(kind, 0)
	}
	return v
}

func passed(check string) checker.Verdict { return checker.Verdict{Check: check, Valid: checker.OK} }

func failed(check string) checker.Verdict {
	return checker.Verdict{Check: check, Valid: checker.Violation}
}

// states returns the listed guarantees, each after "+" if it held, "?" if undecided, "-" if violated
// and "_" if untested.
func states(a *Account) string {
	var all []string
	for _, j := range a.Judgments {
		if !j.Implied {
			all = append(all, fmt.Sprintf("%c%s", "_+?-"[j.State], j.Name))
		}
	}
	return strings.Join(all, " ")
}

func TestJudge(t *testing.T) {
	kept, serializable := passed("kept"), model(checker.OK, "serializable", "serializable")
	covering := serializable
	covering.Sensitivity = &checker.Sensitivity{Writes: 2, Covered: 1}
	notFresh := model(checker.Violation, "no-stale-reads", "", "no-stale-reads")
	const allModels = "-Strict serializability -Serializability -No stale reads -Snapshot isolation -Monotonic atomic view -Read committed"
	for _, c := range []struct {
		name     string
		verdicts []checker.Verdict
		want     string
	}{
		{"a model counts for the weaker kinds of serializability", []checker.Verdict{model(checker.OK, "no-stale-reads", "no-stale-reads")}, "+Serializability +No stale reads _Durability"},
		{"only the tested model counts", []checker.Verdict{model(checker.OK, "serializable", "read-committed")}, "+Read committed _Durability"},
		{"durability needs a write whose loss would show", []checker.Verdict{covering}, "+Serializability +Durability"},
		{"an unnamed violation leaves weaker guarantees open", []checker.Verdict{kept, notFresh}, "-Strict serializability ?Serializability -No stale reads ?Durability +Correct contents"},
		{"an aborted read", []checker.Verdict{kept, found(notFresh, checker.AbortedRead)}, allModels + " +Durability +Correct contents"},
		{"a lost write", []checker.Verdict{kept, found(notFresh, checker.LostWrite)}, allModels + " -Durability ?Correct contents"},
		{"a store without transactions loses a write", []checker.Verdict{found(failed("register"), checker.LostWrite)}, "-Linearizability -Durability"},
		{"a stale read may be a loss", []checker.Verdict{found(failed("register"), checker.StaleRead)}, "-Linearizability ?Durability"},
		{"wrong timestamps refute no model", []checker.Verdict{found(notFresh, checker.WrongTimestamps)}, "?Serializability ?No stale reads ?Durability -Consistent order"},
		{"an internal assertion", []checker.Verdict{serializable, found(failed("invariants"), checker.FailedAssertion)}, "+Serializability _Durability -Internal assertions"},
		{"replicas that differ", []checker.Verdict{found(failed("invariants"), checker.DivergentReplicas)}, "-Replica agreement"},
		{"misplaced replicas have recovered", []checker.Verdict{passed("liveness"), failed("placement")}, "+Recovery -Replica placement"},
		{"a test that hangs says nothing on recovery", []checker.Verdict{found(failed("liveness"), checker.TestTimeout)}, "-Own tests"},
		{"tolerated stale reads are not linearizable", []checker.Verdict{{Check: "register", Valid: checker.OK, Consistency: &checker.Consistency{}}, passed("porcupine")}, "+Linearizable writes _Durability"},
		{"writes without a linearization refute linearizability", []checker.Verdict{{Check: "register", Valid: checker.Violation, Consistency: &checker.Consistency{}}}, "-Linearizability -Linearizable writes ?Durability"},
		{"a tolerated race may be the cause", []checker.Verdict{passed("races"), failed("always")}, "-Application invariants ?Freedom from races"},
		{"a possible race", []checker.Verdict{found(passed("races"), checker.PossibleRace)}, "?Freedom from races"},
		{"wrong data puts a model in doubt", []checker.Verdict{serializable, failed("queries")}, "?Serializability _Durability -Correct SQL results"},
		{"most writes were not read back", []checker.Verdict{{Check: "counter", Valid: checker.OK, Sensitivity: &checker.Sensitivity{Covered: 1, ReadBack: 1, Unread: 2}}}, "_Durability _Correct contents"},
		{"a system that never answers again may have lost everything", []checker.Verdict{covering, failed("liveness")}, "+Serializability ?Durability -Recovery"},
		{"a check gave up", []checker.Verdict{kept, {Check: "set", Valid: checker.Unknown}}, "?Durability ?Correct contents"},
		{"a set with a duplicate has lost nothing", []checker.Verdict{found(failed("set"), checker.DuplicateWrite), kept}, "+Durability -Correct contents"},
		{"a check without anything to judge", []checker.Verdict{{Check: "always", Valid: checker.OK, Unjudged: true}}, "_Application invariants"},
		{"a vacuous run", []checker.Verdict{kept, {Check: "bank", Valid: checker.Vacuous}}, ""},
		{"a test in doubt", []checker.Verdict{kept, {Check: "limits", Valid: checker.Unknown}}, ""},
		{"a user's check", []checker.Verdict{passed("mine"), found(failed("yours"), "<odd>")}, "+Check mine -Check yours"},
	} {
		if got := states(Judge(c.verdicts, everything)); got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestPassNeedsItsCircumstances(t *testing.T) {
	verdicts := []checker.Verdict{model(checker.OK, "serializable", "serializable"), passed("set"), passed("replicas"), passed("unserved"), passed("liveness")}
	for want, remove := range map[string]func(*checker.Circumstances){
		"":                  func(*checker.Circumstances) {},
		"serializability":   func(c *checker.Circumstances) { c.Concurrent = false },
		"durability":        func(c *checker.Circumstances) { c.Survived = false },
		"replica agreement": func(c *checker.Circumstances) { c.Replicated = false },
		"bounded failover":  func(c *checker.Circumstances) { c.FailedOver = false },
		"recovery":          func(c *checker.Circumstances) { c.Faulted = false },
	} {
		c := everything
		remove(&c)
		if got := Judge(verdicts, c).Phrase(Untested); got != want {
			t.Errorf("%+v leaves %q untested, want %q", c, got, want)
		}
	}
}

func TestEachCheckHasAnAnomalyThatRefutesOneOfItsGuarantees(t *testing.T) {
	for _, g := range table {
		for _, check := range g.checks {
			v := failed(check)
			a := Judge([]checker.Verdict{v}, everything)
			isOwn := func(own Guarantee) bool { return a.state(own.Name) == Violated }
			namesModel := check == "register" || check == "porcupine"
			if a.Anomalies[0].Kind == failedCheck || !namesModel && !slices.ContainsFunc(guaranteesOf(check), isOwn) {
				t.Errorf("a violation of %s is %q, and gives %s", check, a.Anomalies[0].Title, states(a))
			}
		}
	}
	for _, name := range graph.Names() {
		if a := describe(checker.AnomalyKind(name), ""); len(a.models) == 0 || a.Title == name || a.Meaning == "" {
			t.Errorf("the table lacks %s", name)
		}
	}
}

func TestHeadline(t *testing.T) {
	verdicts := []checker.Verdict{passed("panics"), passed("kept"), model(checker.OK, "serializable", "serializable"), {Check: "always", Valid: checker.OK, Unjudged: true}}
	if got := Judge(verdicts, everything).Headline(); got != "serializable; no acknowledged write was lost" {
		t.Errorf("the headline is %q", got)
	}
	if got := Judge(verdicts[:1], everything).Headline(); got != "no unexpected exit" {
		t.Errorf("with only a minor guarantee, the headline is %q", got)
	}
}

func TestPermittedAnomaliesCountOnceAndOnlyInPasses(t *testing.T) {
	got := CountPermitted([]checker.Verdict{
		{Valid: checker.OK, Counts: []checker.Count{{Name: "causal reverse", N: 2}}},
		{Valid: checker.OK, Counts: []checker.Count{{Name: "reversed", N: 3}}},
		{Valid: checker.Violation, Counts: []checker.Count{{Name: "stale reads", N: 1}}},
	})
	if !slices.Equal(got, []checker.Count{{Name: "causal reverse", N: 3}}) {
		t.Errorf("got %v", got)
	}
}
