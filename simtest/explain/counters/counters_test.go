package counters

import (
	"errors"
	"os/exec"
	"testing"
)

// A test binary has no readable counters, so the test builds a program that has. It fails if a new
// version of Go changes the formats.
func TestCountsOfInstrumentedProgram(t *testing.T) {
	cmd := exec.Command("go", "run", "-covermode=atomic", "-coverpkg=./testdata/program", "./testdata/program")
	cmd.Env = append(cmd.Environ(), "GOCOVERDIR="+t.TempDir())
	out, err := cmd.CombinedOutput()
	const want = `total.addEven line 13, 1 statements: 1
total.addEven line 14, 1 statements: 400
total.addEven line 15, 2 statements: 200
total.addEven line 13, 1 statements: 1
`
	if err != nil || string(out) != want {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestNotInstrumented(t *testing.T) {
	if _, err := Open(); !errors.Is(err, ErrNotInstrumented) {
		t.Errorf("got %v", err)
	}
}
