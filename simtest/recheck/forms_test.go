package recheck

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

const crash, pause = "at T+3s crash n1 for 100ms", "at T+4s pause n1 for 100ms"

// newRand returns a stream for tests that hold for any stream, or that draw often enough to see all choices.
func newRand() *rand.Rand { return rand.New(rand.NewPCG(0, 0)) }

func TestCandidatesRangeFromTheSmallestFormToTheWholeRun(t *testing.T) {
	needsCrash := func(o *harness.Outcome) checker.Verdict {
		if !strings.Contains(o.Plan.String(), "crash") {
			return passes
		}
		return violationAt(o, 5*time.Second, "")
	}
	missesSLO := func(*harness.Outcome) checker.Verdict {
		return checker.Verdict{Check: harness.SLOCheck, Valid: checker.Violation}
	}
	early, late := failsAt(5*time.Second), failsAt(19*time.Second)
	for _, c := range []struct {
		name       string
		toy        toy
		text       string
		budget     time.Duration
		first, all []string // parts of the first form, and of all together
		isFallback bool     // of the last form
	}{
		{"shrunk", toy{check: needsCrash}, plan(crash, pause) + "requests = 'alike'", time.Hour,
			[]string{"crash", "!pause", `"alike"`, "stop early"}, []string{`requests = ""`}, false},
		{"violation after healing", toy{check: late}, "", 0, nil, []string{"!stop early"}, false},
		{"no section", toy{check: late, isPlain: true}, "", 0, []string{"until 0s"}, nil, false},
		{"an objective", toy{check: missesSLO}, "requests = 'fixed'", 0, []string{`"fixed"`}, []string{`!requests = ""`}, false},
		{"a case fails alone", toy{check: early, hasCases: true}, plan(crash), time.Hour, []string{`case = "failing"`, "!crash"}, []string{"!clients = 2"}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := c.toy.scenario(t, c.text)
			var texts []string
			forms := s.Candidates(replay(t, s), violated, WallBudget(c.budget))
			for _, form := range forms {
				texts = append(texts, textOf(form))
			}
			expectParts(t, texts[0], c.first...)
			expectParts(t, strings.Join(texts, ""), c.all...)
			if last := forms[len(forms)-1].(*scenario); last.isFallback != c.isFallback || last.until != 0 || last.isNarrowed() {
				t.Errorf("the last form is a fallback: %t\n%s", last.isFallback, textOf(last))
			}
			if n := len(texts) - 1; len(slices.Compact(slices.Sorted(slices.Values(texts[:n])))) < n {
				t.Error("two reduced forms are equal")
			}
		})
	}
}

func TestNarrowedFormsStayWithinWhatTheFailureAllows(t *testing.T) {
	for _, c := range []struct {
		name, text  string
		isSafety    bool
		alone, last []string // parts of the first and the last form
	}{
		{"safety", plan(crash), true, []string{`case = "failing"`, "!crash", `duration = "5s"`, `from = "0s"`, "stop early", "until 0s"},
			[]string{`case = "failing"`, "100ms drawn", `duration = "20s"`, `expect = "safe"`}},
		{"liveness", plan(crash), false, []string{"!crash", `duration = "20s"`, "!stop early"}, []string{`expect = "available"`}},
		{"an objective", "slo.availability = '90%'", true, nil, nil},
		{"a session", "session = true", true, nil, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := (&toy{check: failsAt(5 * time.Second), hasCases: true}).scenario(t, c.text).stoppedAt(8 * time.Second)
			s.isSafety = c.isSafety
			forms := s.narrowedForms(replay(t, s).details)
			if (len(forms) == 0) != (c.alone == nil) {
				t.Fatalf("there are %d forms", len(forms))
			}
			if len(forms) > 0 {
				expectParts(t, textOf(forms[0]), c.alone...)
				expectParts(t, textOf(forms[len(forms)-1]), c.last...)
			}
		})
	}
}

// caseLog is a narrowed workload.
type caseLog struct{ harness.Reporter }

func (c *caseLog) NarrowWorkload(*spec.Scenario, time.Duration, time.Duration) bool { return true }

func (c *caseLog) PinsReached() []string { return []string{"half of it"} }

// Guided runs choose at random, and each choice must occur.
func TestVariationsAreDrawn(t *testing.T) {
	const draws = 32
	s := (&toy{check: failsAt(5 * time.Second)}).scenario(t, plan(crash, "at T+6s buggify all for 1s path=p"))
	guide := &search{Case: &Case{Subject: s, Origin: &spec.Origin{Aimed: []string{pause}, Guide: []string{"role: leader"}}}, replay: replay(t, s), rng: newRand()}
	var guided []string
	for range draws {
		form, _ := guide.guided(2)
		f := form.(*scenario).spec.Faults
		guided = append(guided, fmt.Sprint(len(f.Forks), " forks ", f.Plan))
		if len(f.Forks) > 0 && f.Forks[0].At > 4*time.Second {
			t.Errorf("a mutation forks at %v, after the restart that reached the guide's probe", f.Forks[0].At)
		}
	}
	expectParts(t, strings.Join(guided, "\n"), "1 forks", "pause n1 for 100ms drawn")
}

func TestOnlyTheStoredSeedKeepsItsForks(t *testing.T) {
	const forked = "faults.forks = ['T+1s:7']\n"
	for _, c := range []struct {
		toy  toy
		text string
		seed uint64
		want []string
	}{
		{toy{}, forked, 1, []string{"T+1s:7", "!reseed"}},
		{toy{}, forked, 2, []string{"!T+1s:7", "reseed"}},
		{toy{isPlain: true}, forked, 2, []string{"!T+1s:7"}},
	} {
		trial, err := c.toy.scenario(t, c.text).Run(c.seed)
		if err != nil {
			t.Fatal(err)
		}
		expectParts(t, textOf(trial.Subject), c.want...)
	}
}

func TestFreshSeedsFollowThePaceOfThePresentBuild(t *testing.T) {
	const second = spec.Duration(time.Second)
	for _, c := range []struct {
		name string
		toy  toy
		text string
		want []string
	}{
		{"unchanged", toy{}, "", []string{"notes []", "!retime"}},
		{"later start", toy{delay: 2 * time.Second}, plan(`at probe "writes" any #1 after T+3s crash n1 for 1s`),
			[]string{"T+3s instead of T+1s. The times of the reduced form follow", "after T+5.000s", "retime", "until 0s"}},
		{"start after the former end", toy{delay: 30 * time.Second}, "", []string{"T+31s instead of T+1s"}},
		{"slower", toy{interval: 2 * time.Second}, "duration = '40s'", []string{"later ones are 2.0 times as far apart"}},
		{"too few answers for an interval", toy{interval: 2 * time.Second}, "", []string{"!times as far apart"}},
		{"no answer", toy{delay: time.Hour}, "", []string{"notes []"}},
		{"narrowed", toy{delay: 2 * time.Second}, "case = 'x'", []string{"notes []"}},
	} {
		stored := c.toy.scenario(t, c.text)
		s := &search{Case: &Case{Subject: stored, Origin: &spec.Origin{Pace: &spec.Pace{Ready: second, Interval: second}}}, fresh: stored}
		s.followPace()
		t.Run(c.name, func(t *testing.T) { expectParts(t, fmt.Sprintf("notes %v\n%s", s.notes, textOf(s.fresh)), c.want...) })
	}
}

func TestPaceCountsOnlyAnswersOfTheWorkload(t *testing.T) {
	h := &history.History{Ops: []history.Op{{Return: 1, Outcome: history.Fail}, {Return: 2, Outcome: history.OK, Purpose: history.ForProbe}, {Return: 3, Outcome: history.OK}}}
	if got := paceOf(h).Ready; got != 3 {
		t.Errorf("the first answer is at %d, want 3", got)
	}
}
