package sweep

import (
	"bytes"
	"encoding/xml"
	"os"
	"path/filepath"
	"testing"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
)

func TestJUnitAgreesWithTheExitCode(t *testing.T) {
	write := func(name string, data []byte) {
		if err := os.WriteFile(name, data, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name    string
		prepare func(o *flags.Options)
		exit    int
		says    string
	}{
		{"passes", func(*flags.Options) {}, run.ExitOK, `failures="0"`},
		{"a violation", func(o *flags.Options) { o.Last = 10 }, run.ExitSafety, "anomalies: No linearization&#xA;violated: linearizability"},
		{"two workers' traces differ", func(o *flags.Options) {
			stored, _ := os.ReadFile(filepath.Join(o.Out, "sweep-build.jsonl"))
			write(filepath.Join(o.Out, "sweep-build.0-1.x.jsonl"), bytes.Replace(stored, []byte(`"trace":"1"`), []byte(`"trace":"2"`), 1))
		}, run.ExitNotDeterministic, "ran twice"},
		{"runs are missing", func(o *flags.Options) { o.Last, o.Jobs = 3, 0 }, run.ExitVacuous, "1 of 3 were not made"},
		{"the author's file is wrong", func(o *flags.Options) { write(analysis.CommentaryFile(o.Scenarios[0]), []byte("```\n")) }, run.ExitUsage, "has no end"},
	} {
		dir := t.TempDir()
		o := &flags.Options{Scenarios: []string{filepath.Join(dir, "s")}, First: 1, Last: 2, Jobs: 1, JUnit: filepath.Join(dir, "junit.xml")}
		o.Out = dir
		if _, err := Run(quietConsole(), twoBugs{}, o, "build"); err != nil {
			t.Fatal(err)
		}
		c.prepare(o)
		var account run.Account
		exit, err := Run(quietConsole(), twoBugs{}, o, "build")
		account.Add(exit)
		account.Err = err
		text, _ := os.ReadFile(o.JUnit)
		var got junitSuites
		err = xml.Unmarshal(text, &got)
		if err != nil || account.Exit() != c.exit || (got.Failures+got.Errors == 0) != (c.exit == run.ExitOK) || !bytes.Contains(text, []byte(c.says)) {
			t.Errorf("%s: exit code %d, want %d and %q; %v\n%s", c.name, account.Exit(), c.exit, c.says, err, text)
		}
	}
}

func TestAuthorsTextSurvivesASweep(t *testing.T) {
	o := &flags.Options{Scenarios: []string{filepath.Join(t.TempDir(), "s.toml")}, First: 1, Jobs: 1}
	o.Out = t.TempDir()
	if err := os.WriteFile(analysis.CommentaryFile(o.Scenarios[0]), []byte("# Store 1.2\n## No linearization\nThe leader forgets."), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, o.Last = range []uint64{10, 11} {
		if _, err := Run(quietConsole(), twoBugs{}, o, "build"); err != nil {
			t.Fatal(err)
		}
		requireParts(t, readDocument(t, o, pageName), "Analysis of Store 1.2 (20", "<h4>By the author</h4><p>The leader forgets.</p>")
	}
}

func TestApplicationHasNoUnreachedProbes(t *testing.T) {
	for isApplication, want := range map[bool]int{false: 1, true: 0} {
		var sum summary
		sum.add(&run.Result{Probes: 2, Unreached: []string{"rare path"}, Design: &run.Design{Application: isApplication}})
		if len(sum.Unreached) != want {
			t.Errorf("with an application (%t), %q are unreached", isApplication, sum.Unreached)
		}
	}
}
