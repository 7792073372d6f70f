package run

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Of two exit codes the graver one counts, in the promised order.
func TestGravity(t *testing.T) {
	order := []int{1, 5, 3, 4, 6, 7, 0}
	for i, a := range order {
		for _, b := range order[i:] {
			if Gravest(a, b) != a || Gravest(b, a) != a {
				t.Errorf("of %d and %d the graver is %d", a, b, Gravest(a, b))
			}
		}
	}
}

// A replay of a plan, or part of a run, does not take the place of the run: the plan may lie there.
func TestFoldersOfVariants(t *testing.T) {
	plan := filepath.Join(t.TempDir(), "plan.txt")
	q := Request{Scenario: "calm", Seed: 7}
	seen := map[string]string{}
	for _, change := range []func(*Request){
		func(*Request) {}, func(q *Request) { q.Duration = time.Minute }, func(q *Request) { q.Until = time.Minute },
		func(q *Request) { q.Fork = &Fork{1, 2} }, func(q *Request) { q.Plan = plan },
		func(q *Request) { q.Plan = plan; _ = os.WriteFile(plan, []byte("at T+1s crash n1 for 1s"), 0o666) },
	} {
		one := q
		change(&one)
		name := Folder(calm{}, one)
		if before, taken := seen[name]; taken {
			t.Errorf("%s and %s both lie in %s", before, one.Command(""), name)
		}
		seen[name] = one.Command("")
	}
	if _, plain := seen["calm-7"]; !plain {
		t.Errorf("the plain run has no plain name: %v", seen)
	}
	q.Why, q.Log = 5, &bytes.Buffer{}
	if Folder(calm{}, q) != "calm-7" {
		t.Errorf("a run that is only looked at lies in %s", Folder(calm{}, q))
	}
}

// Finding a scenario's folder parses its file, so a sweep of many files asks only once for each.
func TestSameFolderAsksOnce(t *testing.T) {
	asked := 0
	folder := func(file string) string { asked++; return filepath.Base(file) }
	files := []string{"a/1", "a/2", "a/3", "a/4", "b/2"}
	if first, second := SameFolder(files, folder); first != "a/2" || second != "b/2" || asked != len(files) {
		t.Errorf("found %q and %q with %d calls, want a/2 and b/2 with %d", first, second, asked, len(files))
	}
}

// calm is a runner of which only the names count.
type calm struct{ Runner }

func (calm) Recorded(scenario string) (name string, seed uint64) { return scenario, 0 }
