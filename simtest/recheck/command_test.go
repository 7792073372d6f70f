package recheck

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// command runs a command line, and returns its exit code and its output. A file with [test] is a kept
// case whose name is the script of both of its forms, with "pass" for ".".
func command(line string) string {
	var out strings.Builder
	tests := func(file string) (*Case, error) {
		script := strings.ReplaceAll(run.Stem(file), "pass", ".")
		return keptCase(script, script), nil
	}
	c := Commands{&output.Console{Out: &out, Err: &out}, Loader{Runner: harness.Runner{Library: &toy{}}, Tests: tests}}
	args := strings.Fields(line)
	exit := map[string]func([]string) int{"recheck": c.Recheck, "keep": c.Keep}[args[0]](append([]string{"-jobs=1"}, args[1:]...))
	return fmt.Sprintf("exit %d\n%s", exit, &out)
}

func TestCommandLines(t *testing.T) {
	chdirToFiles(t, map[string]string{
		"F.toml": "[test]", "O.toml": "[test]", "E.toml": "[test]", "U.toml": "[test]", "pass.toml": "[test]",
		"runs/1/scenario.toml": seeded + "script = [{name = 'a.sql', text = 'bug'}]\n" + failedRun, "runs/2/scenario.toml": seeded + failedRun,
		"session.toml": seeded + "session = true", "passed.toml": seeded + "origin.outcome = 'ok'",
	})
	for _, c := range [][]string{
		{"recheck pass.toml", "exit 0", "pass.toml: gone"},
		{"recheck F.toml", "exit 3", "F.toml: still there", "view it"},
		{"recheck F.toml -json", "exit 3", `"answer":"still there"`},
		{"recheck E.toml U.toml", "exit 2", "refused", "U.toml: cannot tell"},
		{"recheck E.toml F.toml", "exit 3"},
		{"recheck runs", "exit 3", "and 1 more with its signature: still there", "simulate view"},
		{"recheck -bisect pass.toml", "exit 0"},
		{"recheck -bisect F.toml", "exit 1\n"},
		{"recheck -bisect O.toml", "exit 125"},
		{"recheck -bisect F.toml missing.toml", "exit 128", "missing.toml", "!still there"},
		{"recheck -help", "exit 0", "usage: simulate recheck"},
		{"recheck", "exit 2", "needs a stored run"},
		{"recheck -budget 0s F.toml", "exit 2", "-budget must be above 0"},
		{"recheck -jobs 17 F.toml", "exit 2", "use 1 to 16"},

		{"keep -help", "exit 0", "usage: simulate keep"},
		{"keep F.toml", "exit 0", "kept as testdata/toy-1.toml"},
		{"keep F.toml", "exit 2", "testdata/toy-1.toml exists"},
		{"keep F.toml -o testdata/toy-1.toml", "exit 0"},
		{"keep F.toml -o kept.txt", "exit 2", "ends in .toml"},
		{"keep F.toml O.toml", "exit 2", "keep takes one run"},
		{"keep pass.toml -o kept.toml -budget 1ns", "exit 6", "not kept"},
		{"keep runs", "exit 2", "the folder has no scenario.toml"},
		{"keep session.toml", "exit 2", "a recorded session cannot be kept"},
		{"keep passed.toml", "exit 2", `the run's outcome was "ok"`},
	} {
		t.Run(c[0], func(t *testing.T) { expectParts(t, command(c[0]), c[1:]...) })
	}
}

// The failing build is not needed for a bug in a script, since the stored run has a copy.
func TestScriptMayBeFixedBeforeItsFailureIsKept(t *testing.T) {
	const short = "duration = '6s'\nfaults.to = '3s'\n"
	chdirToFiles(t, map[string]string{
		"toy.toml": short + strings.Replace(withScript, "bug", "fixed", 1), "a.sql": "fixed", "b.sql": "same",
		"run.toml": seeded + short + withScript + failedRun + from("toy.toml"),
	})
	expectParts(t, command("recheck run.toml"), "run.toml: gone", "Before, 20 of 20", "measured now, with the stored scripts")
	expectParts(t, command("keep run.toml -o testdata/kept.toml"), "exit 0", "failed on 20 of 20", "those of the stored scripts",
		"recheck will read the scripts in", "Pinned in the stored file")
	text, _ := os.ReadFile("testdata/kept.toml")
	expectParts(t, string(text), `scenario = "../toy.toml"`, `scripts = ".."`, "-until=", "[origin.pace]", "!plan = \"")
	expectParts(t, command("recheck testdata"), "kept.toml: gone", "runs need not reach the same probes")
}
