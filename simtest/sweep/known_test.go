package sweep

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// hiddenBug has a frequent bug in every run, and a rare one behind it in every third.
type hiddenBug struct {
	run.Runner
	known run.Known // of its scenario
}

func (hiddenBug) Scenarios() []string                   { return []string{"two"} }
func (hiddenBug) Catalog() []run.Section                { return nil }
func (hiddenBug) Recorded(name string) (string, uint64) { return name, 0 }

func (b hiddenBug) Describe(run.Request) (run.Description, error) {
	return run.Description{Known: b.known}, nil
}

func (hiddenBug) Run(q run.Request) (*run.Result, error) {
	const frequent = `T+1s c1: Unreachable("a notice comes too early") failed`
	v := run.Verdict{Check: "assertions", Verdict: run.WordViolation, Summary: frequent, Details: []string{frequent}, At: int64(time.Second)}
	if q.Seed%3 == 0 {
		v.Details = append(v.Details, `T+5s c2: Unreachable("a watch misses an event") failed`)
	}
	return &run.Result{Scenario: q.Scenario, Seed: q.Seed, Trace: "0000000000000001", Verdicts: []run.Verdict{v}}, nil
}

func sweepRunner(t *testing.T, runner run.Runner, args ...string) (text string, exit int) {
	t.Helper()
	o, err := flags.Parse(append([]string{"-seeds", "1-7", "-jobs", "1", "-out", t.TempDir()}, args...))
	if err != nil {
		t.Fatal(err)
	}
	o.Scenarios = runner.Scenarios()
	var out strings.Builder
	exit, err = Run(&output.Console{Out: &out, Err: &out, Now: time.Now}, runner, o, "0123456789ab")
	if err != nil {
		t.Fatal(err)
	}
	return out.String(), exit
}

func TestKnownFindingsAndFailFast(t *testing.T) {
	for _, c := range []struct {
		name  string
		known run.Known
		args  []string
		exit  int
		want  []string
	}{
		{name: "a frequent finding hides no other", exit: run.ExitSafety, want: []string{"in 7 of 7 runs: seeds 1,2,3,4,5,6,...", "in 2 of 7 runs: seeds 3,6"}},
		{name: "a new finding fails", args: []string{"-known", "too early"}, exit: run.ExitSafety,
			want: []string{"seed 1: known safety violation", "in 7 of 7 runs", "an event\") failed\nsimulate -scenario two -seed 3 -known 'too early'"}},
		{name: "known ones do not", known: run.Known{"misses an event"}, args: []string{"-known", "too early"}, want: []string{"7 runs: ok, apart from known findings"}},
		{name: "an absent one is reported", known: run.Known{"a lease ends"}, exit: run.ExitSafety, want: []string{`the known finding "a lease ends" did not occur in 7 runs`}},
		{name: "stop at once", args: []string{"-fail-fast"}, exit: run.ExitSafety, want: []string{"6 runs were skipped: -fail-fast"}},
		{name: "stop at a new finding", known: run.Known{"too early"}, args: []string{"-fail-fast"}, exit: run.ExitSafety, want: []string{"4 runs were skipped: -fail-fast"}},
	} {
		text, exit := sweepRunner(t, hiddenBug{known: c.known}, c.args...)
		for _, want := range c.want {
			if exit != c.exit || !strings.Contains(text, want) {
				t.Errorf("%s: exit code %d, want %d and %q in\n%s", c.name, exit, c.exit, want, text)
			}
		}
	}
}

func TestFailFastSeesStoredFailures(t *testing.T) {
	out := t.TempDir()
	sweepRunner(t, hiddenBug{}, "-fail-fast", "-out", out)
	if text, _ := sweepRunner(t, hiddenBug{}, "-fail-fast", "-out", out); !strings.Contains(text, "6 runs were skipped") {
		t.Error(text)
	}
}

func TestKnownFindingsAreSkippedTestsAndStillViolations(t *testing.T) {
	out := t.TempDir()
	sweepRunner(t, hiddenBug{known: run.Known{"too early"}}, "-out", out, "-junit", filepath.Join(out, "junit.xml"))
	for file, want := range map[string]string{"junit.xml": `tests="7" failures="2"`, markdownName: "known safety violation", pageName: "it is known"} {
		if text, err := os.ReadFile(filepath.Join(out, file)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
}
