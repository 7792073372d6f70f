package sql

import (
	"strings"
	"testing"
)

// TestFrontendRegressions runs, in one session, inputs for which the workload frontend found bugs.
func TestFrontendRegressions(t *testing.T) {
	cases := []struct{ script, want string }{
		{"CREATE SCHEMA sc; CREATE TYPE sc.e AS ENUM ('b', 'a'); CREATE USER u; CREATE ROLE r;", "CREATE ROLE"},
		{"BEGIN; CREATE TABLE t (e sc.e, es sc.e[], b BIT(2), bs BIT(2)[]);\nCOPY t FROM STDIN;\na\t{a,b}\t01\t{10}\n\\.\nCOMMIT;\nTABLE t;", "a | {a,b} | 01 | {10}"},
		{"PREPARE p (sc.e) AS SELECT ($1 > 'b')::TEXT; SET application_name = 'x'; EXECUTE p ('a');", "true"},
		{"ALTER TABLE t ADD COLUMN x;", `column "x" needs a type`},
		{"GRANT r TO public;", "public does not exist"},
		{"SELECT * FROM t AS OF SYSTEM TIME '2999-01-01';", "is not between 1970 and the present"},
		{"SELECT * FROM t AS OF SYSTEM TIME '584 years';", "is not between 1970 and the present"},
		{"ALTER TABLE t ADD COLUMN x INT NOT VISIBLE; SHOW CREATE t;", "x INT8 NULL NOT VISIBLE"},
		{"SHOW ZONE CONFIGURATION FOR RANGE default;", "ALTER RANGE default"},
		{"SET optimizer_rules_off = 'NoSuchRule';", "There is no rule NoSuchRule"},
		{"SELECT 'listed ' || count(*)::TEXT FROM information_schema.tables WHERE table_name = 'pg_amop';", "listed 1"},
		{"GRANT TRUNCATE ON t TO u;\n\\c defaultdb u\nSHOW KEYS FROM TABLE t;", "user u does not have SELECT privilege"},
		{"TRUNCATE t;", "TRUNCATE"},
	}
	const separator = "=====\n"
	var script strings.Builder
	for _, c := range cases {
		script.WriteString(c.script + "\n\\echo " + separator)
	}
	output, _ := simulate(script.String(), "-nodes", "1")
	for _, c := range cases {
		var got string
		if got, output, _ = strings.Cut(output, separator); !strings.Contains(got, c.want) {
			t.Errorf("%s\nprints\n%swant %q", c.script, got, c.want)
		}
	}
}
