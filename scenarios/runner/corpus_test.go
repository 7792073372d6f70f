package runner

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"simulacrum/internal/host/suites"
	"simulacrum/simtest/run"
)

func TestPublicScriptsAreInputsOfTheCorpus(t *testing.T) {
	root := t.TempDir()
	script := filepath.Join(root, "data", "sql", "regress", "one.sql")
	if err := os.MkdirAll(filepath.Dir(script), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(script, []byte("SELECT 1;\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	t.Setenv(suites.Variable, root)
	inputs, err := Scenarios{}.Inputs(run.Request{Scenario: "sql-corpus", Seed: 1})
	if err != nil || !slices.Contains(inputs, script) {
		t.Errorf("the inputs are %q, error %v; want %s", inputs, err, script)
	}
}
