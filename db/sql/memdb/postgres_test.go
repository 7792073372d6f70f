package memdb_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/memdb"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/queries"
)

// PostgreSQL is asked over every fourth schema, since a database takes it longer than its queries.
const asked, every = 60, 4

// TestRandomQueriesAsPostgreSQL asks a real PostgreSQL the same random queries, in the dialect that both have in common. What only
// one of them refuses is a difference, too.
func TestRandomQueriesAsPostgreSQL(t *testing.T) {
	soak.Slow(t)
	server := postgres.Start(t)
	compared, refused := 0, map[sqlstate.Code]int{}
	for seed := *first; seed < *first+uint64(*schemas); seed += every {
		suite := queries.BasicSuite(seed)
		name, err := server.Database()
		if err != nil {
			t.Fatal(err)
		}
		theirs, err := server.Connect(name, "root")
		if err != nil {
			t.Fatal(err)
		}
		db := memdb.New()
		db.Config.Settings.IntegerDivision, db.Config.Settings.Postgres, db.Config.NullsLast = true, true, true
		ours := client{db}
		for _, sql := range suite.Schema() {
			if strings.HasPrefix(sql, "CREATE STATISTICS") {
				continue
			}
			if _, err := theirs.Exec(strings.Replace(sql, " STORING (", " INCLUDE (", 1)); err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
			if a, err := ours.Exec(sql); err != nil || a.Code != "" {
				t.Fatalf("%s: %v %s", sql, err, a.Message)
			}
		}
		rng := rand.New(rand.NewPCG(seed, 15))
		for range asked {
			sql, ordered := suite.Query(rng)
			a, _ := ours.Exec(sql)
			r, err := theirs.Exec(sql)
			if code := codeOf(err); code == sqlstate.FeatureNotSupported || strings.HasPrefix(string(code), "22") && a.Code != "" {
				refused[code]++ // such as FULL JOIN without a condition that is an equality
				continue
			}
			compared++
			if d := difference(a, r, err, ordered); d != "" {
				t.Errorf("seed %d: %s\n%s;\n%s;", seed, d, strings.Join(suite.Schema(), ";\n"), sql)
			}
		}
		theirs.Close()
	}
	if compared < *schemas/every*asked/2 {
		t.Errorf("only %d queries were compared", compared)
	}
	t.Logf("%d queries compared, %v not", compared, refused)
}

func codeOf(err error) sqlstate.Code {
	if err == nil {
		return ""
	}
	return sqlstate.CodeOf(err)
}

// difference says how two answers differ, ours first; "" if they do not.
func difference(a queries.Answer, r postgres.Result, err error, ordered bool) string {
	if err != nil || a.Code != "" {
		if string(codeOf(err)) == a.Code {
			return ""
		}
		return fmt.Sprintf("we say %q %s, PostgreSQL %v", a.Code, a.Message, err)
	}
	var x, y []string
	for _, row := range a.Rows {
		x = append(x, strings.Join(row, " | "))
	}
	for _, row := range r.Rows {
		texts := make([]string, len(row))
		for i, v := range row {
			if texts[i] = "NULL"; v != nil {
				texts[i] = *v
			}
		}
		y = append(y, strings.Join(texts, " | "))
	}
	if !ordered {
		slices.Sort(x)
		slices.Sort(y)
	}
	if slices.Equal(x, y) {
		return ""
	}
	i := 0
	for i < len(x) && i < len(y) && x[i] == y[i] {
		i++
	}
	at := func(l []string) string {
		if i < len(l) {
			return l[i]
		}
		return "nothing"
	}
	return fmt.Sprintf("we give %d rows, PostgreSQL %d; row %d is %s and %s", len(x), len(y), i+1, at(x), at(y))
}
