package table

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
	"time"
)

// TestChooseLeavesOutWeakScenarios checks that a scenario that seldom executes a change takes no share
// of the budget, unless only it executes a part of the change.
func TestChooseLeavesOutWeakScenarios(t *testing.T) {
	f := &Function{File: "db/a.go"}
	shared, rare := &Block{Function: f, index: 0}, &Block{Function: f, index: 1}
	f.Blocks = []*Block{shared, rare}
	choose := func(weak ...uint32) []string {
		table := &Table{tree: &tree{files: map[string][]*Function{f.File: {f}}}}
		for i, counts := range [][]uint32{{1e8, 0}, {0.9e8, 0}, weak} {
			name := []string{"best", "close", "weak"}[i]
			table.Rows = append(table.Rows, &Row{Scenario: name, CPU: time.Second, Counts: map[digest][]uint32{f.digest: counts}})
		}
		places := []Place{{File: f.File, Block: shared}}
		if weak[1] > 0 {
			places = append(places, Place{File: f.File, Block: rare})
		}
		return slices.Sorted(slices.Values(chosenNames(table, places)))
	}
	if got := choose(1, 0); !slices.Equal(got, []string{"best", "close"}) {
		t.Errorf("got %v, want only the two strong scenarios", got)
	}
	if got := choose(1, 1); !slices.Contains(got, "weak") {
		t.Errorf("got %v, which do not execute the second block", got)
	}
}

func TestChooseAddsCorpusForSQL(t *testing.T) {
	for file, want := range map[string][]string{"db/sql/a.go": {"best", corpusScenario}, "db/a.go": {"best"}} {
		f := &Function{File: file}
		f.Blocks = []*Block{{Function: f}}
		table := &Table{tree: &tree{files: map[string][]*Function{file: {f}}}}
		for i, name := range []string{corpusScenario, "best"} {
			table.Rows = append(table.Rows, &Row{Scenario: name, CPU: time.Second, Counts: map[digest][]uint32{f.digest: {uint32(i)}}})
		}
		if got := chosenNames(table, []Place{{File: file, Block: f.Blocks[0]}}); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", file, got, want)
		}
	}
}

func TestChooseLooksBeyondTheChangedBlock(t *testing.T) {
	f, sibling := &Function{File: "db/a.go"}, &Function{File: "db/b.go", digest: digest{1}}
	rare := &Block{Function: f, index: 1}
	f.Blocks = []*Block{{Function: f}, rare}
	table := &Table{tree: &tree{files: map[string][]*Function{f.File: {f}, sibling.File: {sibling}}}}
	add := func(name string, own, siblings []uint32) {
		table.Rows = append(table.Rows, &Row{Scenario: name, CPU: time.Second, Counts: map[digest][]uint32{f.digest: own, sibling.digest: siblings}})
	}
	broad := slices.Repeat([]uint32{1}, 20)
	add("lucky", []uint32{100, 1, 1, 1, 1}, broad)
	add("unlucky", []uint32{100, 0, 1, 1, 1}, broad)
	add("narrow", []uint32{100, 1, 1, 1, 1}, nil)
	if got, want := chosenNames(table, []Place{{File: f.File, Block: rare}}), []string{"lucky", "unlucky"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func chosenNames(t *Table, places []Place, catches ...Catch) (names []string) {
	for _, share := range t.Choose(places, catches, MaxEqualShares) {
		names = append(names, share.Scenario)
	}
	return names
}

// equalRows returns a table whose scenarios all execute one place once.
func equalRows(file string, scenarios ...string) (*Table, []Place) {
	f := &Function{File: file}
	f.Blocks = []*Block{{Function: f}}
	table := &Table{tree: &tree{files: map[string][]*Function{file: {f}}}}
	for _, name := range scenarios {
		table.Rows = append(table.Rows, &Row{Scenario: name, CPU: time.Second, Counts: map[digest][]uint32{f.digest: {1}}})
	}
	return table, []Place{{File: file, Block: f.Blocks[0]}}
}

func TestChoosePrefersNearCatches(t *testing.T) {
	table, places := equalRows("db/a/a.go", "none", "far", "package", "file")
	got := chosenNames(table, places, Catch{Scenario: "far", File: "db/b/a.go"}, Catch{Scenario: "package", File: "db/a/b.go"}, Catch{Scenario: "file", File: "db/a/a.go"})
	if want := []string{"file", "package", "far", "none"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestChooseTakesSlowScenarioOnlyIfNeeded(t *testing.T) {
	for _, scenarios := range [][]string{{"slow", "quick"}, {"slow"}} {
		table, places := equalRows("db/a.go", scenarios...)
		table.Rows[0].CPU = slowRun
		if got, want := chosenNames(table, places), scenarios[len(scenarios)-1:]; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestReadCatches(t *testing.T) {
	root := t.TempDir()
	err := os.CopyFS(filepath.Join(root, PastBugsFolder), fstest.MapFS{
		"caught.patch": {Data: []byte("id: caught\ncaught-in: bank, sql\n\n+++ b/cluster/node.go\n+++ b/db/a.go\n")},
		"missed.patch": {Data: []byte("id: missed\n\n+++ b/db/a.go\n")},
		"check.patch":  {Data: []byte("id: check\ncaught-in: bank\n\n+++ b/checker/a.go\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	got, err := ReadCatches(root)
	if want := []Catch{{"caught", "bank", "db/a.go", true}, {"caught", "sql", "db/a.go", true}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
