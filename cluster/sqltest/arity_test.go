package sqltest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/sqlstate"
)

// Generated calls follow the signatures, so they never have a wrong number of arguments.
func TestAnyNumberOfArgumentsIsBuiltOrRefused(t *testing.T) {
	g := openGateway(t, sqltest.New(t, 1), 0, "")
	constructs := []string{"coalesce", "ifnull", "nullif", "if", "isnull", "greatest", "least", "assignment_cast", "jsonb_populate_record", "jsonb_to_record"}
	for _, dialect := range []string{"postgresql", "cockroachdb"} {
		g.expect(t, "SET dialect = "+dialect, "")
		for _, name := range slices.Concat(builtins.Names(), constructs) {
			for n := range 4 {
				call := fmt.Sprintf("%q(%s)", name, strings.Join(slices.Repeat([]string{"NULL"}, n), ", "))
				if _, err := g.run("PREPARE p AS SELECT " + call + "; DEALLOCATE p"); err != nil && sqlstate.CodeOf(err) == sqlstate.Internal {
					t.Errorf("%s: %s: %v", dialect, call, err)
				}
			}
		}
	}
}
