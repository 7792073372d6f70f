package gotest

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/program"
	"simulacrum/simtest/recheck"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

func TestSignatureNamesTheFailingSubtest(t *testing.T) {
	const text = "=== RUN   TestA\n=== RUN   TestA/1\n--- FAIL: TestA (0s)\n    --- FAIL: TestA/1 (0s)\n=== RUN   TestB\n--- SKIP: TestB (0s)\n"
	result, started := judgeTests(&program.TestRun{Result: &run.Result{}, Exited: true, Status: 1, Output: []byte(text)})
	if got := run.NewOrigin(result, spec.Build{}).Signatures; !slices.Equal(got, []string{"safety violation: test TestA/1: failed"}) {
		t.Errorf("the signatures are %q", got)
	}
	if !slices.Equal(started, []string{"started: TestA", "started: TestA/1"}) {
		t.Errorf("the circumstances are %q", started)
	}
}

func TestStoredFlagsHaveNoShellQuotes(t *testing.T) {
	o, err := parse([]string{"-run", "it's|a b", "-out", "elsewhere", "-env", "A=b c"})
	if err != nil {
		t.Fatal(err)
	}
	if got := o.invocationOf("p").Flags; !slices.Equal(got, []string{"-run=it's|a b", "-env=A=b c"}) {
		t.Errorf("the flags are %q", got)
	}
}

func TestKeepAndRecheck(t *testing.T) {
	soak.Only(t)
	source, err := os.ReadFile("testdata/counter/counter_test.go")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module counter\ngo 1.27\n")
	write("counter_test.go", string(source))
	_, folder, _ := strings.Cut(simulateTest(t, "-run Loses -seeds 1-50", run.ExitSafety, "simulate keep "), "simulate keep ")

	var out bytes.Buffer
	c := recheck.Commands{Console: &output.Console{Out: &out, Err: &out}}
	c.Tests = func(file string) (*recheck.Case, error) { return LoadStored(c.Console, file) }
	if exit := c.Keep([]string{"-budget", "5s", "-o", "kept.toml", strings.Fields(folder)[0]}); exit != run.ExitOK {
		t.Fatalf("keep exits with %d:\n%s", exit, &out)
	}
	for _, edit := range []struct {
		from, to string
		exit     int
	}{
		{"var wg ", "time.Sleep(time.Second); var wg ", run.ExitSafety},
		{"n.Store(n.Load() + 1)", "n.Add(1)", run.ExitOK},
		{"var wg ", "t.Skip(); var wg ", run.ExitUnknown},
	} {
		write("counter_test.go", strings.Replace(string(source), edit.from, edit.to, 1))
		if exit := c.Recheck([]string{"kept.toml"}); exit != edit.exit {
			t.Errorf("with %s: exit code %d, want %d", edit.to, exit, edit.exit)
		}
	}
	t.Log(&out)
}
