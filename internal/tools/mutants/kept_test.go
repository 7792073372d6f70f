package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// forgetScores leaves the results of single runs.
func (l lab) forgetScores(t *testing.T) {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join(l.out, "score-*"))
	if len(names) == 0 {
		t.Error("no score is kept")
	}
	for _, name := range names {
		if err := os.Remove(name); err != nil {
			t.Error(err)
		}
	}
}

// Machines that share a folder measure each mutant once, and the last command has the table of
// all without a run or a build of a patch. A patch that was changed is measured again.
func TestShards(t *testing.T) {
	soak.Slow(t)
	patches := []string{change("A", swept, "Safe", "if seed == 2 { return false }"), change("B", swept, "Safe", "if seed == 31 { return false }"), change("C", swept, "Safe", "if seed == 4 { return false }")}
	l := newLab(t, patches...)
	if _, out, _ := l.run("-jobs", "0"); !strings.HasPrefix(out, "0 of 3 mutants of build ") || !strings.HasSuffix(out, "\nmissing: A, B, C\n") || l.runs() > 0 {
		t.Errorf("before, and after %d runs:\n%s", l.runs(), out)
	}
	for _, c := range []struct{ shard, want, not string }{{"1/2", "B,C", "A"}, {"2/2", "A", "B,C"}} {
		_, out, _ := l.run("-shard", c.shard)
		for _, id := range strings.Split(c.want, ",") {
			if !strings.Contains(out, "\n"+id+" ") {
				t.Errorf("shard %s lacks %s:\n%s", c.shard, id, out)
			}
		}
		for _, id := range strings.Split(c.not, ",") {
			if strings.Contains(out, "\n"+id+" ") {
				t.Errorf("shard %s has %s:\n%s", c.shard, id, out)
			}
		}
	}
	made := l.runs()
	code, out, _ := l.run()
	if code != 1 || l.runs() != made || strings.Count(out, " caught ") != 2 || !strings.Contains(out, "NOT CAUGHT") {
		t.Errorf("exit code %d after %d more runs:\n%s", code, l.runs()-made, out)
	}
	changed := strings.Replace(patches[1], "seed == 31", "seed == 3", 1)
	if err := os.WriteFile(filepath.Join(l.dir, "01.patch"), []byte(changed), 0o666); err != nil {
		t.Fatal(err)
	}
	if code, out, _ := l.run(); code != 0 || l.runs() == made {
		t.Errorf("with a changed patch: exit code %d\n%s", code, out)
	}
	if code, _, errs := l.run("-shard", "3/2"); code != 2 || !strings.Contains(errs, "write -shard I/N") {
		t.Errorf("-shard 3/2: exit code %d: %s", code, errs)
	}
}

// What tests found is kept as well, as long as no source has changed.
func TestScoresOfTests(t *testing.T) {
	soak.Slow(t)
	l := newLab(t, change("A", "tests: ./rules -run Safe", "Safe", "if seed == 2 { return false }"))
	if _, out, _ := l.run(); !strings.Contains(out, " caught  test TestSafe/two ") {
		t.Errorf("at first:\n%s", out)
	}
	if _, out, _ := l.run("-jobs", "0"); !strings.HasPrefix(out, "1 of 1 mutants") {
		t.Errorf("then:\n%s", out)
	}
	name := filepath.Join(l.module, "rules", "rules_test.go")
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(strings.ReplaceAll(string(text), `"two"`, `"second"`)), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, out, _ := l.run(); !strings.Contains(out, " caught  test TestSafe/second ") {
		t.Errorf("with another test:\n%s", out)
	}
}
