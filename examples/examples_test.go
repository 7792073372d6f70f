// Package examples runs those examples that are not in Go.
package examples

import (
	"os"
	"os/exec"
	"testing"

	"simulacrum/internal/host/source"
	"simulacrum/simtest/live"
)

// TestNode runs the example in JavaScript as its README does.
func TestNode(t *testing.T) {
	npm, err := exec.LookPath("npm")
	if err != nil {
		t.Skip("npm is not installed")
	}
	if _, err := os.Stat("node/node_modules/pg"); err != nil {
		t.Skip("the driver is not there: npm install --prefix examples/node")
	}
	if err := source.DeclareInputs("node"); err != nil {
		t.Fatal(err)
	}
	s := live.ForTest(t, live.Config{Pace: live.Fast})
	page, err := s.Serve(0)
	if err != nil {
		t.Fatal(err)
	}
	// Under simulate exec there is no page, so "test" must not need one.
	for _, c := range []struct{ script, page string }{{"test", "none"}, {"faults", page}} {
		cmd := exec.Command(npm, "run", c.script)
		cmd.Dir = "node"
		cmd.Env = append(os.Environ(), "DATABASE_URL="+s.URL(""), "SIMULATE_URL="+c.page)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("npm run %s: %v\n%s", c.script, err, out)
		}
	}
}
