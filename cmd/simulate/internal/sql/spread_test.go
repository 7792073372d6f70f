package sql

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// placementOf runs a script, and counts the leases and replicas of each node in its SHOW RANGES.
func placementOf(t *testing.T, script, seed string) (leases, replicas map[string]int, out string) {
	t.Helper()
	out, code := simulate(script, "-seed", seed)
	if code != 0 {
		t.Fatalf("seed %s: exit code %d:\n%s", seed, code, out)
	}
	leases, replicas = map[string]int{}, map[string]int{}
	for line := range strings.Lines(out) {
		if columns := strings.Split(line, "|"); len(columns) >= 8 && strings.Contains(line, "region=") {
			leases[strings.TrimSpace(columns[4])]++
			for node := range strings.SplitSeq(strings.Trim(columns[6], " {}"), ",") {
				replicas[node]++
			}
		}
	}
	return leases, replicas, out
}

// With default knobs, nine new ranges are spread over nine nodes within 15 seconds.
func TestNewRangesAreSpread(t *testing.T) {
	soak.Slow(t)
	var create, show string
	for i := range 9 {
		create += fmt.Sprintf("CREATE TABLE t%d (k INT PRIMARY KEY);\n", i)
		show += fmt.Sprintf("SHOW RANGES FROM TABLE t%d;\n", i)
	}
	for name, script := range map[string]string{
		"tables": create + "SELECT pg_sleep(15);\n" + show,
		"splits": "CREATE TABLE t (k INT PRIMARY KEY);\nALTER TABLE t SPLIT AT VALUES (1), (2), (3), (4), (5), (6), (7), (8);\n" +
			"SELECT pg_sleep(15);\nSHOW RANGES FROM TABLE t;\n",
	} {
		for _, seed := range []string{"1", "2"} {
			leases, replicas, out := placementOf(t, script, seed)
			even := len(leases) >= 5 && len(replicas) >= 8
			for node := range replicas {
				even = even && leases[node] <= 3 && replicas[node] <= 6
			}
			if !even {
				t.Errorf("%s, seed %s: leases by node %v, replicas %v:\n%s", name, seed, leases, replicas, out)
			}
		}
	}
}

func TestRelocatedRangeIsNotSpread(t *testing.T) {
	leases, replicas, out := placementOf(t, `.cluster east:4
CREATE TABLE t (k INT PRIMARY KEY);
SELECT pg_sleep(3);
ALTER TABLE t SPLIT AT VALUES (1), (2), (3), (4);
ALTER TABLE t EXPERIMENTAL_RELOCATE SELECT ARRAY[1, 2, 3], k FROM generate_series(0, 4) AS k;
SELECT pg_sleep(15);
SHOW RANGES FROM TABLE t;
`, "1")
	if leases["1"] != 5 || replicas["4"] != 0 {
		t.Errorf("leases by node %v, replicas %v:\n%s", leases, replicas, out)
	}
}
