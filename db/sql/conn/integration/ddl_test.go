package integration

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/ddl"
	"simulacrum/sim/env"
)

// TestPredictedStates: a client that changes a table and its rows, one statement after the other, is told what a model of the table
// predicts, and the table has what the model has at the end. So it is with and without leases.
func TestPredictedStates(t *testing.T) {
	soak.Slow(t)
	for name, knobs := range map[string]map[string]int64{"whole": noLeases, "stepwise": leases} {
		for seed := range uint64(1) {
			t.Run(fmt.Sprintf("%s/%d", name, seed), func(t *testing.T) { predicted(t, sqltest.With(t, 1, knobs), seed, false) })
		}
	}
}

var ddlSeeds = flag.Uint64("ddl-seeds", 2, "how many random series of changes to a table with regions")

// TestPredictedStatesWithRegions: the same holds while the table changes to and from REGIONAL BY ROW.
func TestPredictedStatesWithRegions(t *testing.T) {
	soak.Slow(t)
	for seed := range *ddlSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			predicted(t, sqltest.With(t, 1, map[string]int64{"sql.online": int64(seed % 2)}), seed, true)
		})
	}
}

func predicted(t *testing.T, w *sqltest.World, seed uint64, regions bool) {
	r := rand.New(rand.NewPCG(seed, 1))
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		ask := func(sql string) (string, string) {
			var out strings.Builder
			code := ddl.OK
			if err := c.Query(task, sql, &printer{&out, nil}); err != nil {
				code = string(sqlstate.CodeOf(err))
				fail(&out, err)
			}
			return code, out.String()
		}
		table := ddl.New("t")
		done, steps := 0, soak.Size(60, 120)
		phase := steps / 4
		for i := range steps {
			if regions && i%phase == 2 {
				locality := []string{"REGIONAL BY ROW", "GLOBAL", "REGIONAL BY ROW", "REGIONAL BY ROW AS crdb_region"}[i/phase]
				if code, out := ask(`ALTER DATABASE defaultdb SET PRIMARY REGION "us-east"`); code != ddl.OK {
					return errors.New(out)
				}
				if code, out := ask("ALTER TABLE t SET LOCALITY " + locality); code != ddl.OK {
					return fmt.Errorf("%s: %s", locality, out)
				}
			}
			s := ddl.Use(r, table)
			switch {
			case i == 0:
				s = ddl.Create("t")
			case i == 1:
				s = ddl.Fill("t")
			case r.IntN(2) == 0:
				s = ddl.Change(r, table)
			}
			code, out := ask(s.SQL)
			if want := s.Codes(table); !slices.Contains(want, code) {
				return fmt.Errorf("statement %d: %s\n%swant one of %v of a table with %s", i, s.SQL, out, want, table.Parts())
			}
			if code == ddl.OK {
				table = s.After(table)
				done++
			}
			if _, out := ask(ddl.Look("t")); !strings.Contains(out, "\n  "+table.Parts()+"\n") {
				return fmt.Errorf("after %s\n%sthe table has\n%swant\n  %s", s.SQL, code, out, table.Parts())
			}
		}
		for _, q := range table.Broken() {
			if _, out := ask(q); !strings.Contains(out, "\n  0\n") {
				return fmt.Errorf("%s: %s", q, out)
			}
		}
		if done < steps/2 {
			return fmt.Errorf("only %d statements succeeded", done)
		}
		return nil
	})
}
