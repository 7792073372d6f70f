package recheck

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

func TestKeepMeasuresBothRatesAndSaysWhatTheyAllow(t *testing.T) {
	for _, c := range []struct {
		name string
		*Case
		want []string
	}{
		{"frequent", keptCase("F", "F."), []string{"exit 0", "Of 20 fresh seeds", "failed on 20 of 39", "At least 30 of its seeds", "!another signature", "!Pinned"}},
		{"mixed", keptCase("FO-.V", ""), []string{"Of 100 fresh seeds, 60 reached the circumstances, and 20 of those failed", "20 of the seeds had a violation with another"}},
		{"the original gets half of the budget", keptCase(once("F", "."), "F."), []string{"exit 0", "failed on 20 of 39"}},
		{"no original, rare", keptCase(once("F", "."), "").with(func(c *Case) { c.Origin = nil }), []string{"exit 6", "Of 399 fresh seeds"}},
		{"the original passes", keptCase("F", "."), []string{"exit 6", "At this rate, recheck can find the failure but never call it gone"}},
		{"no original, frequent", keptCase("F", ""), []string{"exit 0", "Without it, recheck"}},
		{"missing original", keptCase("F", ".").with(func(c *Case) { c.Original, c.originalErr = nil, os.ErrNotExist }), []string{"exit 6", "was not swept"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			k, err := keep(c.Case, runBudget(c.Subject, c.Original))
			if err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			exit := Commands{Console: &output.Console{Out: &out}}.printKept(c.Case, k, "kept.toml")
			expectParts(t, fmt.Sprintf("exit %d\n%s", exit, &out), c.want...)
		})
	}
}

func TestChoosePrefersFormsThatARecheckCanJudge(t *testing.T) {
	for name, scripts := range map[string][2]string{
		"undecided runs":  {"FU", "F."},
		"a lucky failure": {once("F", "."), ".F"},
		"no failure":      {"U", "."},
	} {
		worse, better := &scripted{script: scripts[0]}, &scripted{script: scripts[1]}
		if best := choose([]Subject{worse, better}, keptCase("", "").Origin, runBudget(worse, better)); best.subject != better {
			t.Errorf("%s: the best form is %.4q", name, scripts[0])
		}
	}
	whole, narrowed := candidate{subject: &scenario{isFallback: true}, failed: 3, cost: 1}, candidate{subject: &scenario{}, failed: 2, cost: 1}
	if whole.score() >= narrowed.score() {
		t.Error("one more failure prefers a whole workload to a narrowed one")
	}
}

func TestRunIsCutSoonAfterItsViolationIfItStillFails(t *testing.T) {
	const second = time.Second
	seenLate := func(o *harness.Outcome) checker.Verdict {
		if time.Duration(o.End) < 8*second {
			return passes
		}
		return violationAt(o, 3*second, "")
	}
	for _, c := range []struct {
		name, text string
		check      check
		until      time.Duration
	}{
		{"seen at once", "", failsAt(3 * second), 5 * second},
		{"seen later", "", seenLate, 13 * second},
		{"no time, so after the faults", "", func(*harness.Outcome) checker.Verdict { return checker.Verdict{Valid: checker.Violation} }, 12 * second},
		{"near the end", "", failsAt(19 * second), 0},
		{"narrowed", "case = 'x'", failsAt(3 * second), 0},
	} {
		cut := cutShort(replay(t, (&toy{check: c.check}).scenario(t, c.text)), violated)
		if got := cut.Subject.(*scenario).until; got != c.until || isCausedByCut(cut) {
			t.Errorf("%s: the run stops at %v, want %v; the cut causes the failure: %t", c.name, got, c.until, isCausedByCut(cut))
		}
	}
}

func TestForkCountsOnlyViolationsLikeTheStoredOne(t *testing.T) {
	const until = 6 * time.Second
	stored := func(o *harness.Outcome) checker.Verdict { return violationAt(o, 2*time.Second, "stored") }
	for name, c := range map[string]struct {
		future        check
		until         time.Duration
		failed, other int
	}{
		"the same":          {stored, until, 1, 0},
		"another signature": {failsAt(4 * time.Second), until, 0, 1},
		"only when cut":     {failsIfCut, until, 0, 0},
		"much later":        {failsAt(15 * time.Second), 0, 0, 0},
		"a pass":            {failsAt(time.Hour), until, 0, 0},
	} {
		y := &toy{check: stored}
		failing := replay(t, y.scenario(t, "").stoppedAt(c.until))
		y.check = c.future
		f := &forker{failing: failing, failure: originOf(failing), budget: WallBudget(time.Hour), futures: map[uint64]*futures{}}
		if got := f.fork(1, 1); got.Total != 1 || got.Failed != c.failed || got.Other != c.other {
			t.Errorf("%s: %+v", name, got.CurvePoint)
		}
	}
}

// latentFailure returns a run that is damaged at T+2s, and fails with the summary "F" at T+4s. Its forks
// at each time before or after the damage follow a script, in which "." passes and any other letter is the
// summary of a violation.
func latentFailure(t *testing.T, before, after string) *Trial {
	forksAt := map[time.Duration]int{}
	y := &toy{interval: 250 * time.Millisecond, check: func(o *harness.Outcome) checker.Verdict {
		letter := byte('F')
		if forks := o.Scenario.Faults.Forks; len(forks) > 0 {
			at, script := forks[0].At, after
			if at < 2*time.Second {
				script = before
			}
			letter = script[forksAt[at]%len(script)]
			forksAt[at]++
		}
		if letter == '.' {
			return passes
		}
		return violationAt(o, 4*time.Second, string(letter))
	}}
	return replay(t, y.scenario(t, "duration = '4s'\nfaults.to = '2s'"))
}

func TestSymptomIsASignatureThatOnlyTheFuturesOfTheCauseHave(t *testing.T) {
	for _, c := range []struct {
		name, before, after string
		symptoms            []string
	}{
		{"two symptoms", ".", "FX", []string{"safety violation: a: X"}},
		{"a second bug", "........X", "FX", nil},
		{"too rare to compare", ".", once("X", "F"), nil},
		{"the failure does not recur", ".", "X", nil},
		{"not doomed", ".", "F.X.", nil},
		{"every fork fails", "F", "F", nil},
	} {
		failing := latentFailure(t, c.before, c.after)
		if got := findSymptoms(failing, originOf(failing), WallBudget(time.Hour)); !slices.Equal(got, c.symptoms) {
			t.Errorf("%s: the symptoms are %q", c.name, got)
		}
	}
}

func TestKeptFileNamesItsGuestRelativeToItself(t *testing.T) {
	dir := t.TempDir()
	trial := replay(t, (&toy{check: failsAt(time.Second)}).scenario(t, ""))
	for path, want := range map[string]string{dir + "/guest": "./guest", "example.com/guest": "example.com/guest"} {
		s := trial.Subject.(*scenario).with(func(sc *spec.Scenario) { sc.Sections = append(sc.Sections, &guests{Package: path}) })
		text, err := s.Encode(trial, &spec.Origin{Check: "stored"}, dir)
		if err != nil {
			t.Fatal(err)
		}
		expectParts(t, text, `package = "`+want+`"`, `check = "stored"`)
	}
}
