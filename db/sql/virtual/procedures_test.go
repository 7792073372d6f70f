package virtual_test

import (
	"fmt"
	"testing"

	"simulacrum/db/sql/builtins"
)

// TestCatalogOfBuiltins checks what a query generator needs from pg_proc and its neighbours.
func TestCatalogOfBuiltins(t *testing.T) {
	overloads := len(builtins.SpecialFormNames())
	for _, n := range builtins.Names() {
		overloads += len(builtins.Functions(n)) + len(builtins.Aggregates(n)) + len(builtins.WindowFuncs(n)) + len(builtins.SetFuncs(n))
	}
	c := newClient(t)
	for _, tc := range []struct{ query, want string }{
		{"SELECT count(*), count(DISTINCT oid) FROM pg_proc", fmt.Sprintf("[[%d %[1]d]]", overloads)},
		{"SELECT proname FROM pg_proc, unnest(proargtypes::oid[] || prorettype) a WHERE a NOT IN (SELECT oid FROM pg_type)", "[]"},
		{"SELECT oprname FROM pg_operator, unnest(ARRAY[oprright, oprresult]) a WHERE a NOT IN (SELECT oid FROM pg_type)", "[]"},
		{"SELECT aggkind, aggnumdirectargs FROM pg_aggregate JOIN pg_proc ON oid = aggfnoid WHERE proname = 'mode'", "[[o 0]]"},
		{"SELECT proargnames, proargmodes FROM pg_proc WHERE proname = 'jsonb_each'", `[[{"",key,value} {i,o,o}]]`},
		{"SELECT format_type(provariadic, NULL) FROM pg_proc WHERE proname = 'num_nulls'", "[[any]]"},
		{"SELECT count(*) FROM pg_operator WHERE oprname = '<' AND oprleft IN (2277, 3500)", "[[2]]"},
	} {
		if got, err := c.query(tc.query); err != nil || fmt.Sprint(got) != tc.want {
			t.Errorf("%s\ngot %v, %v; want %s", tc.query, got, err, tc.want)
		}
	}
}
