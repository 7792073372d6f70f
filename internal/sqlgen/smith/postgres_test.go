package smith

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

var rewrite = flag.Bool("rewrite-signatures", false, "rewrite postgres15.txt from the installed PostgreSQL")

// TestPostgresSignatures checks that postgres15.txt matches the catalog of PostgreSQL 15.
func TestPostgresSignatures(t *testing.T) {
	soak.Slow(t)
	conn, err := postgres.Start(t).Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	query := func(sql string) ([][]string, error) {
		if sql == procQuery { // leave out the functions that only implement operators and aggregates
			sql += ` WHERE obj_description(p.oid, 'pg_proc') !~ '^(implementation of|aggregate|I/O|hash|less-equal-greater|convert .* to (int|float|numeric)|(larger|smaller) of)'
				OR proname IN ('array_cat', 'jsonb_exists', 'starts_with', 'to_number')`
		}
		r, err := conn.Exec(sql)
		return r.Text(), err
	}
	if v, err := query("SHOW server_version_num"); err != nil || !strings.HasPrefix(v[0][0], "15") {
		t.Skipf("the installed PostgreSQL is not version 15: %v %v", v, err)
	}
	c, err := readCatalog(query)
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range c.casts {
		name := map[bool]string{true: "explicit", false: "assignment"}[k.explicit]
		c.functions = append(c.functions, &function{kind: castKind, name: name, params: []Type{k.from}, result: k.to})
	}
	usable := func(t Type) bool {
		return t.polymorphic() || t.Name == "record" || slices.Contains(c.types, t.element())
	}
	name := func(t Type) string { return t.Name + map[bool]string{true: "[]"}[t.Array] }
	var lines []string
	for _, f := range c.functions {
		if !f.varies && usable(f.result) && len(filter(f.params, usable)) == len(f.params) {
			params := strings.Join(each(f.params, name), ",") + map[bool]string{true: "..."}[f.variadic]
			lines = append(lines, fmt.Sprintf("%s %s(%s) %s\n", f.kind, f.name, params, name(f.result)))
		}
	}
	slices.Sort(lines)
	want := strings.Join(slices.Compact(lines), "")
	if *rewrite {
		if err := os.WriteFile("postgres15.txt", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if want != postgresSignatures {
		t.Error("postgres15.txt is out of date; run this test with -rewrite-signatures")
	}
}
