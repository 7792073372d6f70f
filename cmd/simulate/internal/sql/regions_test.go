package sql

import (
	"os"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// TestRegionsPage runs the multi-region samples of docs/sql.md with default knobs. The plan must be
// that on the page, and the ranges must be placed as it says.
func TestRegionsPage(t *testing.T) {
	soak.Slow(t)
	page, err := os.ReadFile("../../../../docs/sql.md")
	if err != nil {
		t.Fatal(err)
	}
	var script string
	var planLines []string
	for _, block := range strings.Split(string(page), "```") {
		block, ours := strings.CutPrefix(block, "sql by=cmd/simulate/internal/sql/regions_test.go\n")
		if !ours {
			continue
		}
		for line := range strings.Lines(block) {
			if line = strings.TrimRight(line, "\n"); strings.HasSuffix(line, ";") {
				script += line + "\n"
			} else if line != "" && !strings.HasSuffix(line, "...") {
				planLines = append(planLines, line)
			}
		}
	}
	if len(planLines) < 4 {
		t.Fatalf("the page has only %d lines of plans", len(planLines))
	}
	for _, seed := range []string{"1", "2", "3"} {
		out, code := simulate(script, "-seed", seed)
		if code != 0 {
			t.Fatalf("seed %s: exit code %d:\n%s", seed, code, out)
		}
		rest, found := out, false
		for _, line := range planLines {
			if _, rest, found = strings.Cut(rest, line+"\n"); !found {
				t.Fatalf("seed %s: the output lacks %q:\n%s", seed, line, out)
			}
		}
		homes := []string{"europe-west", "us-east", "us-west"}
		for line := range strings.Lines(out) {
			columns := strings.Split(line, "|")
			if len(columns) < 8 || !strings.Contains(line, "region=") {
				continue
			}
			if len(homes) == 0 {
				t.Fatalf("seed %s: more than three ranges:\n%s", seed, out)
			}
			home, lease, replicas := "region="+homes[0]+",", columns[5], columns[7]
			// The allocator keeps balancing stores, and adds a replica before it removes one.
			moving, extraAtHome := strings.Count(replicas, "region=")-5, strings.Count(replicas, home)-2
			if !strings.Contains(lease, home) || moving > 1 || extraAtHome < 0 || extraAtHome > moving {
				t.Errorf("seed %s: want five replicas, with two and the lease in %s:\n%s", seed, homes[0], line)
			}
			homes = homes[1:]
		}
		if len(homes) > 0 {
			t.Errorf("seed %s: no ranges for %v:\n%s", seed, homes, out)
		}
	}
}
