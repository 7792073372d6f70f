package memdb_test

import (
	"flag"
	"strconv"
	"strings"
	"testing"

	"simulacrum/db/sql/memdb"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/queries"
)

var (
	schemas = flag.Int("schemas", soak.Size(16, 32), "how many random schemas, with 60 queries each")
	first   = flag.Uint64("seed", 1, "the first seed")
	brief   = flag.Bool("brief", false, "leave out the schemas of findings")
	oracle  = flag.String("oracle", "", "one oracle alone")
)

// client lets random queries ask tables in memory.
type client struct{ db *memdb.DB }

func (c client) Exec(sql string) (queries.Answer, error) {
	if v, ok := strings.CutPrefix(sql, "SET optimizer_rules_off = "); ok {
		c.db.Config.Off = map[string]bool{}
		for _, r := range strings.Split(strings.Trim(v, "'"), ",") {
			c.db.Config.Off[r] = true
		}
		return queries.Answer{}, nil
	}
	if v, ok := strings.CutPrefix(sql, "SET optimizer_cost_seed = "); ok {
		c.db.Config.Seed, _ = strconv.ParseUint(v, 10, 64)
		return queries.Answer{}, nil
	}
	if strings.HasPrefix(sql, "CREATE STATISTICS") || strings.HasSuffix(strings.SplitN(sql, " =", 2)[0], "SET distsql") { // there is one node
		return queries.Answer{}, nil
	}
	r, err := c.db.Exec(sql)
	if err != nil {
		e := sqlstate.As(err)
		return queries.Answer{Code: string(e.Code), Message: e.Message}, nil
	}
	var a queries.Answer
	for _, row := range r.Rows {
		out := make([]string, len(row))
		for i, d := range row {
			out[i] = "NULL"
			if d != nil {
				out[i] = types.FormatText(d, r.Types[i], nil)
			}
		}
		a.Rows = append(a.Rows, out)
	}
	return a, nil
}

// TestRandomQueries asks random queries in several ways that must agree.
func TestRandomQueries(t *testing.T) {
	soak.Slow(t)
	total := 0
	for seed := *first; seed < *first+uint64(*schemas); seed++ {
		f, n, err := queries.Basic{Seed: seed, Queries: 60, Rules: search.AllRules(), Only: *oracle}.Run(client{memdb.New()})
		if err != nil {
			t.Fatal(err)
		}
		total += n
		if f != nil {
			if *brief {
				f.Schema = nil
			}
			t.Errorf("seed %d:\n%s", seed, f)
		}
	}
	t.Logf("%d queries", total)
}
