package house

import (
	"os"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
)

func readPicture(t *testing.T) folderGraph {
	t.Helper()
	return parsePicture(fileText(t, os.DirFS("../../.."), "ARCHITECTURE.md"))
}

// TestPicture checks that the picture of ARCHITECTURE.md has no cycle and no unused arrow. TestHouse
// checks that all imports follow it.
func TestPicture(t *testing.T) {
	soak.Slow(t)
	imported := folderGraph{}
	for _, p := range load(t).Packages {
		from := folderOf(p.Rel())
		for _, imp := range p.Imports {
			imported[from] = append(imported[from], folderOf(source.Rel(imp)))
		}
	}
	for _, p := range readPicture(t).pictureProblems(imported) {
		t.Error("ARCHITECTURE.md:", p)
	}
}

func TestPictureProblems(t *testing.T) {
	g := parsePicture("flowchart TD\n  top --> a & unused\n  a --> b\n  b --> a\n")
	got := g.pictureProblems(folderGraph{"top": {"a"}, "a": {"b"}, "b": {"a"}})
	want := []string{"the arrows from a lead back", "the arrows from b lead back", "top does not import unused"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, want problems that begin with %q", got, want)
	}
}

func TestOrderOfFolders(t *testing.T) {
	g := readPicture(t)
	for _, c := range []struct{ from, to, want string }{
		{"simtest/recheck", "internal/host/status", ""},
		{"internal/host/status", "internal/host/source", ""},
		{"internal/base/swarm", "sim/env", "from internal/base to sim "},
		{"internal/verdict/plant", "checker/txn", ""},
		{"checker/txn", "internal/verdict/plant", "from checker to internal/verdict "},
		{"checker", "sim/env", "from checker to sim "},
		{"sim/env/envtest", "internal/node/socket", "from sim to internal/node "},
		{"workloads/replay", "db/sql/parser", "from workloads to db "},
		{"workloads/replay", "db/sql/conn/testdata", "from workloads to db "},
		{"simtest/sweep", "workloads", "from simtest to workloads "},
		{"simtest/sweep", "db/kv", "from simtest to db "},
		{"simtest/sweep", "simtest/live", "from simtest to simtest/live "},
		{"simtest/fault", "internal/app/inject", "from simtest to internal/app "},
		{"simtest/live", "db/kv", ""},
		{"simtest/dbtest/internal/stepper", "scenarios", ""},
		{"simtest/lively", "scenarios", "from simtest to scenarios "},
		{"scenarios", "internal/app/race", ""},
		{"internal/app/race", "scenarios", "from internal/app to scenarios "},
		{"internal/node", "cluster", "from internal/node to cluster "},
		{"cmd/simulate", "internal/tools/patch", "from cmd to internal/tools "},
		{"newfolder", "sim", "from newfolder to sim "},
		{"cmd/simulate", "internal/new", "from cmd to internal/new "},
	} {
		got := strings.Join(g.importProblems(c.from, []string{"strings", modpath.Path + "/" + c.to}), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s importing %s: got %q, want %q", c.from, c.to, got, c.want)
		}
	}
}
