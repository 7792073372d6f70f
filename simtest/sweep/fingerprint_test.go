package sweep

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"simulacrum/simtest/run"
)

type listingRunner struct {
	run.Runner
	files []string
}

func (r listingRunner) Inputs(run.Request) ([]string, error) { return r.files, nil }

func TestFingerprintCoversEveryInput(t *testing.T) {
	dir := t.TempDir()
	scenario, plan, program := filepath.Join(dir, "s.toml"), filepath.Join(dir, "plan.txt"), filepath.Join(dir, "p.wasm")
	write := func(name string, content []byte) {
		t.Helper()
		if err := os.WriteFile(name+".new", content, 0o666); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(name+".new", name); err != nil {
			t.Fatal(err)
		}
	}
	f, q := &fingerprinter{runner: listingRunner{files: []string{plan, program}}}, run.Request{Scenario: scenario}
	seen := map[string]string{}
	for _, step := range []struct {
		name   string
		change func()
	}{
		{"initial", func() { write(scenario, nil); write(plan, nil); write(program, make([]byte, minCachedSize)) }},
		{"scenario", func() { write(scenario, []byte("a")) }},
		{"plan", func() { write(plan, []byte("a")) }},
		{"program", func() { write(program, bytes.Repeat([]byte{1}, minCachedSize)) }},
		{"duration", func() { q.Duration = time.Second }},
		{"reference", func() { q.Reference = "postgres://127.0.0.1/a" }},
		{"twice", func() { f.twice = true }},
	} {
		step.change()
		key, err := f.of(q)
		if again, _ := f.of(q); err != nil || again != key || seen[key] != "" {
			t.Errorf("%s: keys %q and %q, error %v, same key as %q", step.name, key, again, err, seen[key])
		}
		seen[key] = step.name
	}
}

func TestScenarioWithoutFilesIsListedOnce(t *testing.T) {
	f, q := &fingerprinter{runner: listingRunner{}}, run.Request{Scenario: "s"}
	key, err := f.of(q)
	if err != nil {
		t.Fatal(err)
	}
	f.runner = listingRunner{files: []string{"missing"}} // a second listing would fail
	if changed, err := f.hasChanged(q, key); changed || err != nil {
		t.Errorf("changed %v, error %v", changed, err)
	}
}
