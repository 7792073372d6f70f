package house

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/modpath"
)

func TestOrderOfFolders(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{"simtest/recheck", "internal/status", ""},
		{"internal/status", "internal/source", ""},
		{"internal/new", "simtest/run", "simtest is above internal"},
		{"internal/swarm", "sim/env", "sim is above internal"},
		{"checker/recorded", "internal/plant", ""},
		{"internal/plant", "sim/env", "checker and sim are independent"},
		{"internal/excuse", "workloads/driver", "workloads is above internal/excuse"},
		{"simtest/sweep", "workloads", "simtest and workloads are independent"},
		{"simtest/sweep", "db/kv", "the harness is the same"},
		{"simtest/sweep", "simtest/live", "internal/app is above simtest"},
		{"simtest/live", "db/kv", ""},
		{"simtest/dbtest/internal/stepper", "scenarios", ""},
		{"simtest/lively", "scenarios", "scenarios is above simtest"},
		{"scenarios", "internal/app/race", ""},
		{"scenarios", "internal/app/new", "internal/app is above scenarios"},
		{"internal/app/new", "scenarios", ""},
		{"internal/app/race", "scenarios", "scenarios is above"},
		{"internal/app/race", "cluster", "independent"},
		{"scenarios", "internal/cputime", "may read the host"},
		{"internal/node", "cluster", "independent"},
		{"cmd/simulate", "internal/tools/patch", "cmd and internal/tools are independent"},
		{"internal/tools/speed", "cmd/simulate/sql", "independent"},
		{"workloads/internal/sqlgen/corpus", "cluster/sqltest/testdata", ""},
		{"workloads/internal/sqlgen/corpus", "cluster/sqltest", "cluster is above workloads"},
		{"cluster/sqltest/testdata", "cluster", "cluster is above internal"},
		{"newfolder", "sim", "in no layer"},
		{"cmd/simulate", "newfolder", "in no layer"},
	} {
		got := strings.Join(importProblems(c.from, []string{modpath.Path + "/" + c.to}), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s importing %s: got %q, want %q", c.from, c.to, got, c.want)
		}
	}
}

// A folder that has moved must not leave its rank to the next package with that path.
func TestLayersNameExistingFolders(t *testing.T) {
	for _, layer := range folderLayers {
		for _, folders := range layer {
			for _, folder := range folders {
				if _, err := os.Stat(filepath.Join("../../..", folder)); err != nil {
					t.Errorf("folderLayers: %v", err)
				}
			}
		}
	}
}
