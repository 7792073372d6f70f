package dbtest_test

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/db/server"
	"simulacrum/internal/host/cputime"
	"simulacrum/scenarios"
	"simulacrum/simtest/dbtest"
	"simulacrum/simtest/fault"
)

var speed = flag.Bool("speed", false, "print the processor time of a case, and of the smallest scenario")

// TestSpeed prints results in the format of benchmarks. It cannot be one, because synctest needs a *testing.T.
func TestSpeed(t *testing.T) {
	if !*speed {
		t.Skip("needs -speed")
	}
	t.Run("SmallestScenario", func(t *testing.T) {
		s, err := scenarios.Load("testdata/smallest/smallest.toml")
		if err != nil {
			t.Fatal(err)
		}
		const runs = 20
		start := cputime.Used()
		for seed := range uint64(runs) {
			r, err := s.Resolve(seed+1, server.Knobs(), server.Probes())
			if err == nil {
				_, err = scenarios.Run(r, scenarios.Options{})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		printResult(t, runs, cputime.Used()-start)
	})
	t.Run("OneTable", func(t *testing.T) { measureCases(t, 1, twentyStatements) })
	t.Run("HundredTables", func(t *testing.T) { measureCases(t, 100, twentyStatements) })
	t.Run("MinuteWithoutRegion", func(t *testing.T) {
		measureCases(t, 1, func(t *rapid.T, c *dbtest.Cluster) {
			twentyStatements(t, c)
			c.Inject(fault.Fault{Kind: fault.Crash, Target: fault.Region("us-west")})
			time.Sleep(time.Minute)
			mustExec(t, c.DB(east), "SELECT 1") // so that the application meets the fault
		})
	})
}

func twentyStatements(t *rapid.T, c *dbtest.Cluster) {
	for i := range 10 {
		mustExec(t, c.DB(east), "INSERT INTO t0 VALUES ($1, 1)", i)
		mustExec(t, c.DB(east), "SELECT n FROM t0 WHERE id = $1", i)
	}
}

// measureCases prints the mean time of the cases after the first, which includes Config.Setup.
func measureCases(t *testing.T, tables int, property func(*rapid.T, *dbtest.Cluster)) {
	var schema []string
	for i := range tables {
		schema = append(schema, fmt.Sprintf("CREATE TABLE t%d (id int PRIMARY KEY, n int NOT NULL)", i))
	}
	var ends []time.Duration
	dbtest.Check(t, dbtest.Config{Setup: script(schema...), Observe: func(dbtest.Summary) { ends = append(ends, cputime.Used()) }}, property)
	printResult(t, len(ends)-1, ends[len(ends)-1]-ends[0])
}

func printResult(t *testing.T, n int, total time.Duration) {
	fmt.Printf("Benchmark%s\t%d\t%.2f cpu-ms/op\n", t.Name()[len("Test"):], n, total.Seconds()*1000/float64(n))
}
