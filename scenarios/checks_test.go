package scenarios

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker/graph"
)

// TestConsistencyPage checks that the page on anomalies and the table of workloads together name every
// workload and anomaly, and that each anomaly has an explanation.
func TestConsistencyPage(t *testing.T) {
	raw, err := os.ReadFile(filepath.Join("..", "docs", "reference", "histories.md"))
	if err != nil {
		t.Fatal(err)
	}
	table, err := os.ReadFile(filepath.Join("..", "workloads", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	raw = append(raw, table...)
	var first []string // of each row of its tables
	for line := range strings.SplitSeq(string(raw), "\n") {
		if cells := strings.Split(line, "|"); len(cells) > 3 {
			for name := range strings.SplitSeq(cells[1], ",") {
				first = append(first, strings.TrimSpace(name))
			}
		}
	}
	for _, name := range append(Workloads().Names(), graph.Names()...) {
		if !slices.Contains(first, name) {
			t.Errorf("no table has a row for %s", name)
		}
	}
	for _, name := range graph.Names() {
		for _, suffix := range []string{"", "-session", "-realtime"} {
			if graph.Doc(name+suffix) == "" {
				t.Errorf("%s has no explanation", name+suffix)
			}
		}
	}
}
