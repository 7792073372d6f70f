package gotest

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

func samplePackage(t *testing.T) *packageSources {
	t.Helper()
	const text = `package p
func TestGlob(t *testing.T) { assert.Always(true, "glob", nil) }
func TestJoin(t *testing.T) { assert.Always(true, "join", nil) }
func TestGroup(t *testing.T) { t.Run("helper", func(t *testing.T) { t.Skip() }) }
func TestChecks(t *testing.T) { check(t); t.Run("a", skip) }
func helper() { assert.Always(true, "helper", nil) }`
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{"a_test.go": {Data: []byte(text)}}); err != nil {
		t.Fatal(err)
	}
	return readPackage(dir)
}

func TestOnlySkippedSubtestsAreNoTests(t *testing.T) {
	for completed, want := range map[string]bool{"TestGroup": true, "TestGroup/b TestGroup": false, "TestChecks": false, "TestGroup TestGlob": false} {
		r := &program.TestRun{Result: &run.Result{}, Exited: true, Completed: strings.Fields(completed),
			Skipped: []program.SkippedTest{{Name: "TestGroup/a"}, {Name: "TestChecks/a"}}}
		samplePackage(t).annotate(r)
		if r.NoTests != want {
			t.Errorf("%s: NoTests is %t", completed, r.NoTests)
		}
	}
}

func TestAssertionsOfExcludedTests(t *testing.T) {
	s := samplePackage(t)
	s.annotate(&program.TestRun{Result: &run.Result{}, Completed: []string{"TestGlob"}})
	for message, want := range map[string]bool{`"join"`: true, `"glob"`: false, `"helper"`: false, `"of another package"`: false} {
		if got := s.onlyInExcludedTests(message); got != want {
			t.Errorf("%s: got %t, want %t", message, got, want)
		}
	}
}
