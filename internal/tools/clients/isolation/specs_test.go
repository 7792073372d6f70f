package isolation

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/suites"
	"simulacrum/scenarios"
	"simulacrum/simtest/live"
)

var specs = flag.String("specs", "", "run all permutations of the specs in this folder, instead of a sample of the public suite")

// serve starts a cluster as simulate serve -isolation read-committed does, and returns its URL.
func serve(t *testing.T) string {
	config := live.Config{Scenario: "testdata/fixed-leases.toml", Dialect: "postgresql", Isolation: "read-committed", Pace: live.Fast, HostClock: true,
		Races: &scenarios.Races{Accept: []string{"."}}} // some scripts lose updates on purpose
	return live.ForTest(t, config).URL("us-east")
}

// emptyDatabase returns the connection string of a new database.
func emptyDatabase(t *testing.T, server *postgres.Server) string {
	name, err := server.Database()
	if err != nil {
		t.Fatal(err)
	}
	return server.ConnString() + " dbname=" + name
}

const permutationHeader = "\nstarting permutation: "

// runTester returns the output of isolationtester for each permutation that it started.
func runTester(t *testing.T, url, spec string) []string {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	tester := exec.CommandContext(ctx, postgres.IsolationTester(t), url)
	tester.Stdin, tester.Env = strings.NewReader(spec), append(os.Environ(), "PGISOLATIONTIMEOUT=10")
	out, err := tester.CombinedOutput()
	parts := strings.Split(string(out), permutationHeader)
	if len(parts) == 1 {
		t.Fatalf("isolationtester: %v\n%s", err, out)
	}
	return parts[1:]
}

var permutationKeyword = regexp.MustCompile(`(?m)^permutation\b`)

// sampled returns a spec without some of its permutations.
func sampled(spec string) string {
	parts := permutationKeyword.Split(spec, -1)
	spec = parts[0]
	for i, p := range parts[1:] {
		if *specs != "" || soak.Sampled(i, 12) {
			spec += "permutation" + p
		}
	}
	return spec
}

// partitionExpression matches the generation expression of a partition, which needs PostgreSQL 16.
var partitionExpression = regexp.MustCompile(`\(\w+ WITH OPTIONS GENERATED ALWAYS AS .* STORED\)`)

// TestSpecs compares the output of each permutation.
func TestSpecs(t *testing.T) {
	soak.Slow(t)
	dir := *specs
	if dir == "" {
		dir = suites.Path(t, "isolation")
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.spec"))
	if len(files) == 0 {
		t.Fatalf("%s has no specs", dir)
	}
	server, verdicts := postgres.Start(t), map[string]int{}
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text = partitionExpression.ReplaceAll(text, nil)
		if *specs != "" || soak.Sampled(i, 4) {
			t.Run(strings.TrimSuffix(filepath.Base(file), ".spec"), func(t *testing.T) { compareSpec(t, server, sampled(string(text)), verdicts) })
		}
	}
	for _, verdict := range slices.Sorted(maps.Keys(verdicts)) {
		t.Logf("%4d %s", verdicts[verdict], verdict)
	}
}

// noticesSpec shows when conditions are evaluated, and when their notices reach the client.
const noticesSpec = `
setup {
	CREATE TABLE t (k int PRIMARY KEY, v int);
	INSERT INTO t VALUES (1, 0), (2, 0), (3, 0);
	CREATE FUNCTION say(k int, v int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '% %', k, v; RETURN true; END $$;
}
session a
step hold { BEGIN; SELECT v FROM t WHERE k = 2 FOR UPDATE; }
step change { UPDATE t SET v = 5 WHERE k = 2; COMMIT; }
session b
step write { UPDATE t SET v = v + 1 WHERE say(k, v) AND say(-k, v) RETURNING *; }
permutation hold write change`

func TestNoticesOfAWaitingStatement(t *testing.T) {
	verdicts := map[string]int{}
	if compareSpec(t, postgres.Start(t), noticesSpec, verdicts); verdicts[agree] != 1 {
		t.Error(verdicts)
	}
}

// partitionsSpec has rows that change or move while others wait for them, and a bound that changes
// under a writer.
const partitionsSpec = `
setup {
	CREATE TABLE p (k int PRIMARY KEY, v int) PARTITION BY LIST (k);
	CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
	CREATE TABLE rest PARTITION OF p DEFAULT;
	CREATE TABLE c (k int REFERENCES p);
	INSERT INTO p VALUES (1, 0), (2, 0);
}
teardown { DROP TABLE c, p; }
session a
setup { BEGIN; }
step change { UPDATE p SET v = v + 1 WHERE k = 2; }
step move { UPDATE p SET k = 3 WHERE k = 1; }
step add { INSERT INTO rest VALUES (4, 0); }
step narrow { CREATE TABLE p5 PARTITION OF p FOR VALUES IN (5); }
step end { COMMIT; }
session b
step lock { SELECT tableoid::regclass, * FROM p ORDER BY k FOR UPDATE; }
step skip { SELECT * FROM p FOR UPDATE SKIP LOCKED; }
step refer { INSERT INTO c VALUES (1); }
step upsert { INSERT INTO p VALUES (4, 1), (1, 1) ON CONFLICT (k) DO UPDATE SET v = 7 RETURNING *; }
step split { CREATE TABLE p4 PARTITION OF p FOR VALUES IN (4); }
step direct { INSERT INTO rest VALUES (5, 0); }
permutation change skip lock end
permutation move lock end
permutation move refer end
permutation add upsert end
permutation add split end
permutation narrow direct end`

func TestLocksInPartitions(t *testing.T) {
	soak.Slow(t)
	verdicts := map[string]int{}
	if compareSpec(t, postgres.Start(t), partitionsSpec, verdicts); verdicts[agree] != 6 {
		t.Error(verdicts)
	}
}

func compareSpec(t *testing.T, server *postgres.Server, spec string, verdicts map[string]int) {
	theirs, ours, agreed := runTester(t, emptyDatabase(t, server), spec), runTester(t, serve(t), spec), 0
	for i, want := range theirs {
		// After a failed setup or a step that hangs, isolationtester exits.
		got, verdict := ours[min(i, len(ours)-1)], agree
		switch {
		case strings.Contains(want, "setup failed"):
			verdict = "not compared: the setup fails in PostgreSQL"
		case got == want:
			agreed++
		default:
			verdict = listedPermutation(got, want)
			if verdict == differ {
				t.Error(firstDifference(got, want))
			} else if *showListed {
				t.Logf("%s: %s", verdict, firstDifference(got, want))
			}
		}
		verdicts[verdict]++
	}
	t.Logf("%d of %d permutations agree", agreed, len(theirs))
}

// firstDifference shows two outputs from the step at which they differ.
func firstDifference(got, want string) string {
	same := 0
	for same < min(len(got), len(want)) && got[same] == want[same] {
		same++
	}
	from := strings.LastIndex(want[:same], "\nstep ") + 1
	name, _, _ := strings.Cut(want, "\n")
	return fmt.Sprintf("permutation %s\n--- ours\n%.600s\n--- PostgreSQL\n%.600s", name, got[from:], want[from:])
}
