package sql

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

// TestTables prints results of a real PostgreSQL as psql does, and compares.
func TestTables(t *testing.T) {
	soak.Slow(t)
	psql := postgres.ReferenceProgram(t, "psql")
	server := postgres.Start(t)
	c, err := server.Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, sql := range []string{
		"SELECT 1 AS id, 'a' AS name, 2.5 AS price, true AS ok",
		"SELECT 1 AS a WHERE false",
		"SELECT NULL AS n, '' AS empty, 'x' AS last",
		"SELECT 'long text' AS s, 12345 AS number, 'ä€𝄞' AS unicode UNION ALL SELECT 'x', 1, NULL",
		"SELECT E'two\\nlines' AS a, 1 AS b, E'and\\nthree\\nmore' AS c",
		"SELECT E'tab\\there' AS a, E'bell\\007' AS b",
		"SELECT E'a\\nb' AS \"name\nwith line\", 2 AS other",
		"SELECT '日本' AS wide, 'x' AS b",
		"SELECT generate_series(1, 12) AS i, 'v' AS value",
		"SELECT",
	} {
		for _, mode := range []string{"", "\\x on\n", "\\pset null '<null>'\n", "\\t on\n", "\\x on\n\\t on\n"} {
			cmd := exec.Command(psql, "-X", "-q", "-h", server.Dir(), "-U", "root", "postgres")
			cmd.Stdin = strings.NewReader(mode + sql + ";\n")
			want, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("psql: %v\n%s", err, want)
			}
			want = bytes.TrimPrefix(bytes.TrimPrefix(want, []byte("Expanded display is on.\n")), []byte("Null display is \"<null>\".\n"))
			got, err := c.Exec(sql)
			if err != nil {
				t.Fatal(err)
			}
			r := &result{columns: got.Columns, rows: got.Rows}
			if r.columns == nil {
				r.columns = []string{}
			}
			for _, oid := range got.Types {
				r.right = append(r.right, oid == types.OIDInt4 || oid == types.OIDInt8 || oid == types.OIDNumeric)
			}
			s := style{expanded: strings.Contains(mode, "x on"), tuples: strings.Contains(mode, "t on")}
			if strings.Contains(mode, "null") {
				s.null = "<null>"
			}
			var b strings.Builder
			s.write(&b, r)
			if b.String() != string(want) {
				t.Errorf("%s%s\n got:\n%s\nwant:\n%s", mode, sql, b.String(), want)
			}
		}
	}
}
