package live

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestStartFailsIfClusterNeverServes(t *testing.T) {
	const scenario = `name = "lost"
workload.name = "idle"
faults.plan = ["at T+5s lose-disk all"]
topology.region = [{ name = "east", zones = ["a", "b", "c"], nodes = 1, clients = 1 }]
`
	file := filepath.Join(t.TempDir(), "lost.toml")
	if err := os.WriteFile(file, []byte(scenario), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := Start(Config{Scenario: file}); err == nil || !strings.Contains(err.Error(), "not ready") {
		t.Errorf("got %v, want an error that the cluster is not ready", err)
	}
}
