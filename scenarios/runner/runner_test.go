package runner

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// The scenarios of this build resolve, also when they are made longer or
// shorter; the default one comes first. A run
// goes on longer than asked for if what heals last needs the time.
func TestScenariosResolve(t *testing.T) {
	soak.Slow(t)
	names := Scenarios{}.Scenarios()
	if names[0] != "default" {
		t.Errorf("the first scenario is %s", names[0])
	}
	for i, name := range names {
		for _, d := range []time.Duration{0, 20 * time.Second, 3 * time.Minute} {
			if d > time.Minute && !soak.Sampled(i, 4) { // drawing a long plan is slow
				continue
			}
			r, err := Resolve(run.Request{Scenario: name, Seed: 7, Duration: d})
			switch {
			case err != nil:
				t.Errorf("%s for %v: %v", name, d, err)
			case r.Duration < d:
				t.Errorf("%s for %v takes %v", name, d, r.Duration)
			}
		}
	}
}

// A recorded plan replaces what the seed would draw: it comes back as it was.
func TestPlanIsReplayed(t *testing.T) {
	first, err := Resolve(run.Request{Scenario: "partitions", Seed: 5})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "plan")
	if err := os.WriteFile(file, []byte(first.Plan.String()), 0o666); err != nil {
		t.Fatal(err)
	}
	again, err := Resolve(run.Request{Scenario: "partitions", Seed: 6, Plan: file})
	if err != nil {
		t.Fatal(err)
	}
	if again.Plan.String() != first.Plan.String() || len(first.Plan.Faults) == 0 {
		t.Errorf("recorded\n%s\nreplayed\n%s", first.Plan, again.Plan)
	}
}

// Each run writes its scenario under the same name. Replayed it has a place of its own, that tells
// which scenario it is, and so has the replay's: none is written over the file that was read.
func TestPlacesOfReplays(t *testing.T) {
	out := t.TempDir()
	for _, name := range []string{"calm", "scenario"} {
		s, err := scenarios.Load("calm")
		if err != nil {
			t.Fatal(err)
		}
		s.Name, s.Seed = name, 3
		plain := filepath.Join(out, name+"-3")
		seen := []string{plain}
		for range 3 {
			last := seen[len(seen)-1]
			file := filepath.Join(last, run.PinnedFile)
			if err := errors.Join(os.MkdirAll(last, 0o777), os.WriteFile(file, []byte(s.String()), 0o666)); err != nil {
				t.Fatal(err)
			}
			next := run.Folder(Scenarios{}, run.Request{Scenario: file, Seed: 3, Out: out})
			if slices.Contains(seen, next) || !strings.HasPrefix(next, plain) {
				t.Fatalf("the replay of %s lies in %s", file, next)
			}
			seen = append(seen, next)
		}
	}
}

// Mistakes in what a person wrote are usage errors that name file and line.
func TestMistakesAreUsageErrors(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for _, c := range []struct {
		q    run.Request
		want string
	}{
		{run.Request{Scenario: "defualt"}, `unknown scenario "defualt"`},
		{run.Request{Scenario: filepath.Join(dir, "none.toml")}, "no such file"},
		{run.Request{Scenario: write("bad.toml", "name = \"bad\"\ncolour = 3\n")}, "bad.toml:2"},
		{run.Request{Scenario: "default", Plan: filepath.Join(dir, "none")}, "no such file"},
		{run.Request{Scenario: "default", Plan: write("plan", "# a plan\nT+5s crush n1\n")}, "plan:2: "},
		{run.Request{Scenario: "default", Plan: write("plan2", "# a plan\nat T+5s crash n1 for 1s\n\nat T+6s crash n77 for 1s\n")}, `plan2:4: at T+6.000s crash n77 for 1s: there is no "n77"`},
		{run.Request{Scenario: "default", Plan: write("plan4", "at T+9s crash n77 for 1s\nat T+6s crash n1 for 1s\n")}, "plan4:1: "},
		{run.Request{Scenario: "default", Plan: write("plan5", "at T+9s crash n1 for 1s\nat probe \"append writen\" any #1 crash for 1s\n")}, `plan5:2: "append writen": unknown probe`},
		{run.Request{Scenario: write("probe.toml", "name = \"probe\"\n[[topology.region]]\nname = \"a\"\nzones = [\"a\"]\nnodes = 3\nclients = 1\n[faults]\nplan = [\"at probe \\\"append writen\\\" any #1 crash for 1s\"]\n")}, `probe.toml:8: "append writen": unknown probe`},
		{run.Request{Scenario: write("knob.toml", "name = \"knob\"\n[[topology.region]]\nname = \"a\"\nzones = [\"a\"]\nnodes = 3\nclients = 1\n[knobs.set]\n\"rpc.offset_chek\" = 1\n")}, `knob.toml:8: "rpc.offset_chek": unknown knob`},
	} {
		_, err := Resolve(c.q)
		var usage *run.UsageError
		if !errors.As(err, &usage) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: error %v, want a usage error with %q", c.q, err, c.want)
		}
	}
}

// After a violation the run is made again for the events of its first example: the
// report tells them, the page shows them, and the terminal says how to ask for more.
func TestViolationIsLedUpTo(t *testing.T) {
	soak.Slow(t)
	q := run.Request{Scenario: "default", Seed: 2, Duration: 20 * time.Second, Out: t.TempDir()}
	r, err := Resolve(q)
	if err != nil {
		t.Fatal(err)
	}
	res, err := scenarios.Run(r, scenarios.Options{})
	if err != nil {
		t.Fatal(err)
	}
	v := checker.Verdict{Check: "invented"}
	op := res.History.Ops[5]
	v.Report([]checker.Finding{{Text: "Somebody does not like this operation.\n  " + op.String(), Ops: []int{5}}})
	v.Valid, v.Summary = checker.Violation, "one operation is not liked"
	res.Verdicts = append(res.Verdicts, v)
	out := harness.Summarize(q, res.Outcome())
	out.Judge()
	if out.Files, err = harness.WriteReport(q, res.Outcome(), out); err != nil {
		t.Fatal(err)
	}
	for name, wants := range map[string][]string{
		"index.html": {"What went wrong, explained", "Events that led to it", "begins op 5 of " + op.Client, "ends op 5 of " + op.Client},
		"events.txt": {"T5, from its request to its response", "begins op 5 of " + op.Client},
	} {
		text, err := os.ReadFile(filepath.Join(q.Out, name))
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range wants {
			if !strings.Contains(string(text), want) {
				t.Errorf("%s lacks %q", name, want)
			}
		}
	}
	var stdout bytes.Buffer
	if err := (&output.Console{Out: &stdout}).Run(q, out, false); err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprintf("causes of the response to T5: simulate -scenario default -seed 2 -duration 20s -why %d\n", out.Leads[0].Answer); !strings.Contains(stdout.String(), want) {
		t.Errorf("the terminal does not say %q:\n%s", want, &stdout)
	}
	q.Why, q.Record, q.Out = out.Leads[0].Answer, &run.Window{To: out.Leads[0].Answer + 1}, ""
	why, err := Scenarios{}.Run(q)
	if err != nil {
		t.Fatal(err)
	}
	if n := len(why.Why); n == 0 || !strings.Contains(why.Why[n-1], "ends op 5 of "+op.Client) {
		t.Errorf("that command tells %d events, the last without the answer", n)
	}

	// Made again it takes another way: it has its report, and is not deterministic.
	res.Checkpoints[0]++
	q.Out = t.TempDir()
	if files, err := harness.WriteReport(q, res.Outcome(), out); err != nil || len(files) == 0 || !strings.Contains(out.Difference, "diverged") {
		t.Errorf("a run that does not repeat itself has files %v (%v) and the difference %q", files, err, out.Difference)
	}
}

// What a run gave is not lost when its files cannot be written.
func TestResultOutlivesItsFiles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o666); err != nil {
		t.Fatal(err)
	}
	r, err := Scenarios{}.Run(run.Request{Scenario: "default", Seed: 2, Until: time.Second, Out: filepath.Join(file, "below")})
	if err != nil || r.Trace == "" || !strings.Contains(r.Unwritten, file) {
		t.Errorf("error %v, result %+v", err, r)
	}
}
