package suite

import (
	"strings"
	"testing"

	"simulacrum/internal/app/race"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/run"
)

func TestDiagnose(t *testing.T) {
	cut := []faultspec.Spec{{Action: faultspec.Cut, Point: faultspec.AfterCommit, N: 1}}
	abort := []faultspec.Spec{{Action: faultspec.SerializationFailure, Point: faultspec.BeforeCommit, N: 1}}
	fails, passes := evidence{faults: cut, failed: true, disrupted: true, abandoned: true}, evidence{faults: cut}
	cutStatement := []faultspec.Spec{{Action: faultspec.Cut, Point: faultspec.BeforeResponse, N: 1}}
	idle := []faultspec.Spec{{Action: faultspec.DropIdle}}
	for _, c := range []struct {
		name                   string
		first, control, repeat evidence
		want                   run.Class
	}{
		{"both outcomes fail", fails, fails, fails, run.ClassError},
		{"one outcome fails", fails, passes, fails, run.ClassFinding},
		{"flaky", fails, passes, passes, run.ClassUnexplained},
		{"control misses the commit", fails, evidence{}, fails, run.ClassUnexplained},
		{"control has a finding", fails, evidence{faults: cut, violated: true}, fails, run.ClassUnexplained},
		{"no fault", evidence{failed: true, disrupted: true}, fails, fails, run.ClassUnexplained},
		{"no error", evidence{faults: cut, failed: true}, fails, fails, run.ClassUnexplained},
		{"printed error", evidence{faults: abort, failed: true, disrupted: true, abandoned: true, quoted: true}, passes, fails, run.ClassError},
		{"swallowed error", evidence{faults: abort, failed: true, disrupted: true, abandoned: true}, passes, fails, run.ClassUnexplained},
		{"committed after the error", evidence{faults: abort, failed: true, disrupted: true, abandoned: true, quoted: true, swallowed: "INSERT t"}, passes, fails, run.ClassFinding},
		{"a cut statement has no opposite outcome", evidence{faults: cutStatement, failed: true, disrupted: true, abandoned: true}, passes, fails, run.ClassError},
		{"retried", evidence{faults: abort, failed: true, disrupted: true, retried: true}, passes, fails, run.ClassFinding},
		{"stopped early", evidence{faults: idle, failed: true, disrupted: true, shortened: true}, passes, fails, run.ClassError},
		{"did all its work", evidence{faults: idle, failed: true, disrupted: true}, passes, fails, run.ClassUnexplained},
	} {
		got, err := diagnose(c.first, func(folder string, _ []faultspec.Spec) (evidence, error) {
			return map[string]evidence{controlFolder: c.control, repeatFolder: c.repeat}[folder], nil
		})
		if err != nil || got.class != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.name, got, err, c.want)
		}
	}
}

func TestKnownFailuresHideNoOthers(t *testing.T) {
	known := failures{status: "exit status 1", tests: []string{"a", "b"}}
	for want, f := range map[string]failures{
		"":                                    known,
		"new failures: a, c":                  {status: known.status, tests: []string{"a", "a", "b", "c"}},
		"known failures are missing: b":       {status: known.status, tests: []string{"a"}},
		"without faults it has exit status 1": {status: "signal: killed", tests: known.tests},
	} {
		if got := f.difference(known); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if none := (failures{status: known.status}); none.difference(none) == "" {
		t.Error("a failure that names no test counts as known")
	}
}

func TestDiagnoseHold(t *testing.T) {
	hold := []faultspec.Spec{{Action: faultspec.Hold}}
	fails := func(tests ...string) evidence { return evidence{faults: hold, failed: true, busy: true, tests: tests} }
	timesOut := func(tests ...string) evidence {
		e := fails(tests...)
		e.testTimedOut = true
		return e
	}
	passes := evidence{faults: hold}
	for _, c := range []struct {
		name                   string
		first, control, repeat evidence
		want                   run.Class
	}{
		{"one connection", evidence{faults: hold, failed: true}, passes, fails(), run.ClassDelay},
		{"order of locks", evidence{faults: hold, failed: true, busy: true, beforeLock: true}, passes, fails(), run.ClassDelay},
		{"read before the lock", evidence{faults: hold, failed: true, busy: true, beforeLock: true, raced: true}, passes, fails(), run.ClassFinding},
		{"same test", fails("a"), fails("a"), fails("a"), run.ClassDelay},
		{"one more test", fails("a", "b"), fails("a"), fails("a", "b"), run.ClassFinding},
		{"a test that timed out disturbs the next", timesOut("a", "b"), timesOut("a"), timesOut("a", "b"), run.ClassDelay},
		{"a test hangs only if it is overtaken", timesOut("a"), passes, timesOut("a"), run.ClassFinding},
		{"flaky", fails("a"), passes, passes, run.ClassUnexplained},
		{"two flaky tests", fails("a"), passes, fails("b"), run.ClassUnexplained},
		{"tests without names", fails(), passes, fails(), run.ClassFinding},
		{"flaky beside a delay", fails("a", "b"), fails("a"), fails("a"), run.ClassUnexplained},
		{"control misses the hold", fails("a"), evidence{}, fails("a"), run.ClassUnexplained},
	} {
		got, err := diagnose(c.first, func(folder string, _ []faultspec.Spec) (evidence, error) {
			return map[string]evidence{controlFolder: c.control, repeatFolder: c.repeat}[folder], nil
		})
		if err != nil || got.class != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.name, got, err, c.want)
		}
	}
	long := fails("a")
	long.delay = faultspec.DefaultHold
	raced := long
	raced.raced = true
	for _, c := range []struct {
		name         string
		first, brief evidence
		want         run.Class
	}{
		{"a test waits for a fixed time", long, passes, run.ClassUnexplained},
		{"a brief hold suffices", long, fails("a"), run.ClassFinding},
		{"the brief run misses the hold", long, evidence{}, run.ClassFinding},
		{"a known race needs a long hold", raced, passes, run.ClassFinding},
	} {
		got, err := diagnose(c.first, func(folder string, faults []faultspec.Spec) (evidence, error) {
			if (folder == briefFolder) != (faults[0].Hold.Limit == briefHold) {
				t.Errorf("%s: the run %q has the faults %v", c.name, folder, faults)
			}
			return map[string]evidence{controlFolder: passes, briefFolder: c.brief, repeatFolder: c.first}[folder], nil
		})
		if err != nil || got.class != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.name, got, err, c.want)
		}
	}
	hangs := evidence{faults: hold, timedOut: true, busy: true}
	for _, control := range []evidence{hangs, passes} {
		got, err := hangsFromDelay(hangs, func(string, []faultspec.Spec) (evidence, error) { return control, nil })
		if err != nil || got != control.timedOut {
			t.Errorf("with the control run %+v: got %v, %v", control, got, err)
		}
	}
}

func TestDiagnoseLateRequest(t *testing.T) {
	hold, start := []faultspec.Spec{{Action: faultspec.Hold}}, []race.Place{{Statement: "SELECT"}}
	fails := func(tests ...string) evidence {
		return evidence{faults: hold, failed: true, busy: true, tests: tests, starts: start, delay: faultspec.DefaultHold}
	}
	passes, interrupts, raced := evidence{faults: hold}, fails("a"), fails("a")
	interrupts.starts = nil
	raced.raced = true
	for _, c := range []struct {
		name        string
		late, brief evidence
		want        run.Class
	}{
		{"a test sleeps", fails("a"), passes, run.ClassDelay},
		{"nothing orders the statements", fails("a"), fails("a"), run.ClassFinding},
		{"only an interruption fails", passes, passes, run.ClassUnexplained},
		{"another test sleeps", fails("b"), passes, run.ClassUnexplained},
		{"the late run interrupts requests too", interrupts, passes, run.ClassUnexplained},
		{"the late run has a race", raced, passes, run.ClassUnexplained},
	} {
		got, err := diagnose(fails("a"), func(folder string, faults []faultspec.Spec) (evidence, error) {
			if folder == briefFolder && c.want == run.ClassDelay && faults[0].Hold.Limit != instantHold {
				t.Errorf("%s: the brief run has the faults %v", c.name, faults)
			}
			return map[string]evidence{controlFolder: passes, lateFolder + "1": c.late, briefFolder: c.brief, repeatFolder: fails("a")}[folder], nil
		})
		if err != nil || got.class != c.want {
			t.Errorf("%s: got %v, %v; want %s", c.name, got, err, c.want)
		}
	}
}

func TestNamesOfFailedTests(t *testing.T) {
	for line, want := range map[string]string{
		"FAIL: test_pay (tests.Shop.test_pay)":    "test_pay",
		"FAILED (failures=2)":                     "",
		"FAILED tests/shop.py::test_pay - assert": "tests/shop.py::test_pay",
		"Shop::PayTest#test_pay [pay_test.rb:7]:": "Shop::PayTest#test_pay",
		"test shop::pay ... FAILED":               "shop::pay",
		" FAIL  shop.test.ts > pays":              "shop.test.ts > pays",
	} {
		got := ""
		if m := commonFailedTest.FindStringSubmatch(line); m != nil {
			got = strings.Join(m[1:], "")
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}
