package sqlmodel_test

import (
	"flag"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/sqlgen/sqlmodel"
)

var (
	schemas = flag.Uint64("schemas", soak.Size[uint64](2, 4), "the number of schemas to compare with PostgreSQL")
	first   = flag.Uint64("seed", 1, "the seed of the first schema")
)

// postgresLimits matches the errors for valid statements that PostgreSQL cannot run. The last two are
// for a new type of a column that the index of a referenced key includes, and of an array in a foreign key.
var postgresLimits = regexp.MustCompile(`^(FULL JOIN is only supported|could not implement|cannot drop (index|desired)|could not find cast)`)

func TestModelAgreesWithPostgreSQL(t *testing.T) {
	soak.Slow(t)
	server := postgres.Start(t)
	conn, err := server.Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	compared := 0
	for seed := *first; seed < *first+*schemas; seed++ {
		for _, sql := range []string{"ROLLBACK", "SET jit = off; DROP SCHEMA public CASCADE; CREATE SCHEMA public"} {
			if _, err := conn.Exec(sql); err != nil {
				t.Fatal(err)
			}
		}
		compared += compare(t, conn, seed)
	}
	if t.Logf("%d statements agree", compared); compared < 80*int(*schemas) {
		t.Error("too few statements were compared")
	}
}

// compare runs the statements of one seed until a result differs, and returns how many agreed.
func compare(t *testing.T, conn *postgres.Conn, seed uint64) (agreed int) {
	g := sqlmodel.New(seed, sqlmodel.Options{Postgres: true, SchemaChanges: seed%4 == 0})
	var script []string
	for range 80 {
		for _, s := range g.Next() {
			result := execute(conn, s.SQL)
			if postgresLimits.MatchString(result.Message) {
				if s.Kind == sqlmodel.Query {
					continue
				}
				return agreed
			}
			got, want := result.Lines(), sqlclient.Result{Rows: s.Rows}.Lines()
			if !s.Ordered {
				slices.Sort(got)
				slices.Sort(want)
			}
			if !slices.Equal(got, want) || (result.Failed() || len(s.Codes) > 0) && !slices.Contains(s.Codes, result.Code) {
				t.Errorf("seed %d: %s\nPostgreSQL: %q %s %s\nmodel: %q %s\nafter:\n%s;", seed, s.SQL, got, result.Code, result.Message, want, s.Codes, strings.Join(script, ";\n"))
				return agreed
			}
			if agreed++; !result.Failed() && (s.Kind == sqlmodel.Write || s.Kind == sqlmodel.Definition) {
				script = append(script, s.SQL)
			}
		}
	}
	return agreed
}

func execute(conn *postgres.Conn, sql string) sqlclient.Result {
	result, err := conn.Exec(sql)
	if err != nil {
		return sqlclient.Result{Code: string(sqlstate.As(err).Code), Message: sqlstate.As(err).Message}
	}
	return sqlclient.Result{Rows: result.Text()}
}
