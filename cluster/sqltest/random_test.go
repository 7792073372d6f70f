package sqltest_test

import (
	"flag"
	"fmt"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/queries"
	"simulacrum/sim/env"
)

var (
	schemas   = flag.Int("schemas", soak.Size(3, 6), "how many random schemas over regions, with 60 queries each")
	firstSeed = flag.Uint64("seed", 1, "the first seed of random schemas")
)

// byRow runs the statements of random queries so that every table is REGIONAL BY ROW, with rows in all regions. The column of regions is
// hidden, so the oracles hold as they are.
type byRow struct {
	nobody
	task env.Task
	c    *conn.Conn
	rows [][]string
}

func (b *byRow) Rows(batch *types.Batch) error {
	for i := range batch.N {
		row := make([]string, len(batch.Cols))
		for j, v := range batch.Cols {
			if row[j] = "NULL"; !v.IsNull(i) {
				row[j] = types.FormatText(v.Get(i), v.Type, nil)
			}
		}
		b.rows = append(b.rows, row)
	}
	return nil
}

func (b *byRow) Exec(sql string) (queries.Answer, error) {
	switch words := strings.Fields(sql); {
	case strings.HasPrefix(sql, "CREATE TABLE"):
		sql += " LOCALITY REGIONAL BY ROW"
	case strings.HasPrefix(sql, "INSERT INTO"):
		sql += fmt.Sprintf("; UPDATE %s SET crdb_region = (ARRAY['us-east', 'us-west', 'europe-west'])[pk * pk %% 7 %% 3 + 1]::crdb_internal_region", words[2])
	}
	b.rows = nil
	if err := b.c.Query(b.task, sql, b); err != nil {
		e := sqlstate.As(err)
		return queries.Answer{Code: string(e.Code), Message: e.Message}, nil
	}
	return queries.Answer{Rows: b.rows}, nil
}

// Random queries on REGIONAL BY ROW tables return the same rows with and without locality-optimized
// search, and with parts on other nodes.
func TestRandomQueriesOverRegions(t *testing.T) {
	soak.Slow(t)
	for seed := *firstSeed; seed < *firstSeed+uint64(*schemas); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := sqltest.Regions(t, 1, nil)
			node := int(seed % 3)
			w.DoAt(node, func(task env.Task, _ env.Env, _ *kv.DB) error {
				c, err := w.Cluster.Nodes()[node].Server().SQL().Open(task, conn.Options{})
				if err != nil {
					return err
				}
				err = c.Query(task, `CREATE DATABASE app PRIMARY REGION "us-east" REGIONS "us-west", "europe-west"; SET database = app`, nobody{})
				if err != nil {
					return err
				}
				found, _, err := queries.Basic{Seed: seed, Queries: 60, Rules: search.AllRules()}.Run(&byRow{task: task, c: c})
				if found != nil {
					t.Error(found)
				}
				return err
			})
			w.ExpectProbes(flow.ProbePart, exec.OperatorProbePrefix+"local-first scan")
		})
	}
}
