package sql

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/env"
	"simulacrum/sim/space"
	"simulacrum/workloads/driver"
)

// memoryDatabases is a client endpoint that can run the database's optimizer and operators over
// tables in its own memory. Package cluster satisfies it.
type memoryDatabases interface {
	OpenInMemory(region string, batchRows int) queries.Client
	AccessSpace() *space.Space
}

// newOptimizer returns a job that runs the oracles on many schemas in memory.
func newOptimizer() job {
	return inMemory(12, queries.Generated.Run, func(c *driver.Client, _ memoryDatabases, g *queries.Generated) {
		if g.Comparisons = 70; c.Rand.IntN(3) == 0 {
			g.Generator.Regions = memoryRegions
		}
	})
}

// newAlternatives returns a job that executes all alternative plans of statements over small tables.
func newAlternatives() job {
	oracle := &queries.Alternatives{}
	j := inMemory(12, queries.Generated.Run, func(c *driver.Client, databases memoryDatabases, g *queries.Generated) {
		if oracle.Space == nil {
			oracle.Space = databases.AccessSpace()
			oracle.Counter = c.Spaces.Counter(oracle.Space)
		}
		g.Alternatives, g.Comparisons, g.Generator.MaxRows = oracle, 50, 5+c.Rand.IntN(10)
		g.Generator.Enable = smith.Joins | smith.Enums | smith.PartialIndexes | smith.ExpressionIndexes | smith.InvertedIndexes
		g.Generator.RareAccessPaths = c.Rand.IntN(3) > 0
		if c.Rand.IntN(4) > 0 { // three of the four localities need regions
			g.Generator.Regions = memoryRegions
		}
	})
	j.counts = func() []checker.Count { return []checker.Count{{Name: "alternative plans", N: oracle.Executed}} }
	return j
}

// inMemory returns a job that calls configure and then run for each of several databases in memory.
// It uses the cluster only to read the catalog of functions, types and optimizer rules.
func inMemory(schemas int, run func(queries.Generated) (*queries.Finding, int, error), configure func(*driver.Client, memoryDatabases, *queries.Generated)) job {
	var l *language
	var region string
	var batchRows int
	var unfinished []driver.Interruption // the last comparison of each step that did not return
	j := job{steps: schemas, noun: "schema"}
	j.memory = func() (string, int) { return region, batchRows }
	j.interruptions = func() []driver.Interruption { return unfinished }
	j.step = func(t env.Task, c *driver.Client) (_ *queries.Finding, _ int, err error) {
		databases, ok := c.KV.(memoryDatabases)
		if !ok {
			return nil, 0, errors.New("the workload needs clients with databases in memory")
		}
		if l == nil {
			if l, err = loadLanguage(t, c); err != nil {
				return nil, 0, err
			}
		}
		g := queries.Generated{Catalog: l.catalog, Rules: l.rules, Excuses: c.Excuses, Generator: smith.Options{Seed: c.Rand.Uint64(), Names: smith.KeywordNames, IndexKinds: true}}
		region, batchRows = "", []int{0, 1, 2, 3, 5, 16}[c.Rand.IntN(6)]
		if configure(c, databases, &g); len(g.Generator.Regions) > 0 {
			region = g.Generator.Regions[c.Rand.IntN(3)]
		}
		g.Open = func() (queries.Client, error) { return yielding{t, databases.OpenInMemory(region, batchRows)}, nil }
		cluster, n := clusterLike(region, batchRows), len(unfinished)
		g.OnStart = func(x queries.Comparison, setup []string) {
			unfinished = append(unfinished[:n], driver.Interruption{From: c.Now(), To: history.Never, Case: func() repro.Case {
				panics := x.PanicCase(setup)
				panics.Cluster = cluster
				return panics
			}})
		}
		found, judged, err := run(g)
		unfinished = unfinished[:n]
		return found, judged, err
	}
	return j
}

// memoryRegions are those of a multi-region database in memory.
var memoryRegions = []string{"east", "west", "north"}

// clusterLike returns a cluster with the regions and the batches of a database in memory.
func clusterLike(region string, batchRows int) *repro.Cluster {
	c := &repro.Cluster{Regions: []repro.Region{{Name: cmp.Or(region, "us-east"), Zones: 1}}}
	for _, other := range memoryRegions {
		if region != "" && other != region {
			c.Regions = append(c.Regions, repro.Region{Name: other, Zones: 1})
		}
	}
	if batchRows > 0 {
		c.Knobs = []repro.Knob{{Name: "sql.batch.rows", Value: strconv.Itoa(batchRows)}}
	}
	return c
}

// yielding sleeps before each statement, so that the simulator's watchdog for tasks that never
// yield applies to single statements.
type yielding struct {
	task env.Task
	queries.Client
}

// Exec implements queries.Client.
func (y yielding) Exec(sql string) (queries.Answer, error) {
	if strings.HasPrefix(sql, "SET ") { // it takes no time, and precedes each alternative plan
		return y.Client.Exec(sql)
	}
	if err := y.task.Sleep(time.Microsecond); err != nil {
		return queries.Answer{}, err
	}
	return y.Client.Exec(sql)
}
