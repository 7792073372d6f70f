package house

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// runScript runs bash commands in dir, without the settings of the CI run that may have started the test.
func runScript(t *testing.T, dir, script string) string {
	t.Helper()
	soak.Needs(t, "bash")
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CI_GO=local", "CI_ALL=", "CI_BASE=", "CI_NO_SKIP=")
	out, _ := cmd.CombinedOutput()
	return strings.TrimSpace(string(out))
}

// A step of .ci/run is left out only if a commit with the same inputs is known to pass.
func TestStepRunsUnlessItsInputsHavePassed(t *testing.T) {
	soak.Needs(t, "git")
	const setUp = `
		step() { echo runs; }
		skipped() { echo "left out"; }
		change() { mkdir -p "$(dirname "$1")"; echo more >>"$1"; }
		commit() { change "$1"; git add .; git -c user.name=a -c user.email=a@example.test -c commit.gpgsign=false commit -qm "$1"; }
		push() { git update-ref refs/remotes/origin/main HEAD; }
		git init -q
		last_passed=.git/passed
		commit input/a.go
	`
	functions := fileText(t, os.DirFS("../../.."), ".ci/changes.sh")
	for history, want := range map[string]string{
		"commit other":                                      "runs",
		"push":                                              "runs",
		"commit other; push":                                "runs",
		"push; change other":                                "left out",
		"push; commit other":                                "left out",
		"push; commit input/a.md":                           "left out",
		"push; commit other; CI_ALL=1":                      "runs",
		"push; commit input/a.go; commit other":             "runs",
		"push; change input/new.go":                         "runs",
		"push; git mv input moved":                          "runs",
		"push; commit .ci/notes.md":                         "runs",
		"commit other; CI_BASE=HEAD~":                       "left out",
		"remember_pass; commit other; push":                 "left out",
		"change other; remember_pass":                       "runs",
		"printf %040d 1 >$last_passed; commit other":        "runs",
		"push; commit input/a.go; remember_pass; commit go": "left out",
	} {
		script := functions + setUp + history + "\nstep_if_changed 'input :!*.md' 1m title true"
		if got := runScript(t, t.TempDir(), script); got != want {
			t.Errorf("after %s: got %q, want %q", history, got, want)
		}
	}
}

func TestCILibrary(t *testing.T) {
	root := filepath.Join("..", "..", "..")
	library := fileText(t, os.DirFS(root), ".ci/lib.sh") + "\n"
	// The results of tests that start programs are cached only while these stay the same.
	const environment = `echo "$PATH $GOFLAGS"`
	if first, second := runScript(t, root, library+environment), runScript(t, root, library+environment); first != second {
		t.Errorf("two runs have different environments:\n%s\n%s", first, second)
	}
	const requireTests = `run_tests() { echo "$*" >"$scratch/tests-$$"; }; run_required_tests `
	for script, passes := range map[string]bool{
		"unavailable ext4":                                                true,
		"CI_NO_SKIP=1; unavailable ext4":                                  false,
		"CI_NO_SKIP=1; " + requireTests + "DONE 3 tests in 1s":            true,
		"CI_NO_SKIP=1; " + requireTests + "DONE 3 tests, 1 skipped in 1s": false,
		"CI_NO_SKIP=1; " + requireTests + "DONE 0 tests in 1s":            false,
	} {
		if got := runScript(t, root, library+script+"\necho passed"); (got == "passed") != passes {
			t.Errorf("%s: got %q", script, got)
		}
	}
}
