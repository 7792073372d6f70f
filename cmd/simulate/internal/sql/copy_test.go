package sql

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A script with COPY FROM STDIN and \copy gives the same rows whichever line ending it and its data have.
func TestCopyInScripts(t *testing.T) {
	const script = `CREATE TABLE t (k INT PRIMARY KEY, s TEXT);
COPY t FROM STDIN;
1	SELECT 1;
2	\N
\.
COPY t (s, k) FROM STDIN (FORMAT csv);
"a,""b""",3
\.
COPY missing FROM STDIN;
DROP TABLE t;
\.
\copy t FROM 'DIR/in.csv' CSV HEADER
\copy t FROM stdin
6	x\ty
\.
\copy t FROM 'DIR/absent.csv'
\copy (SELECT * FROM t ORDER BY k) TO 'DIR/out.txt'
COPY (SELECT s FROM t WHERE k = 3) TO STDOUT CSV;
`
	const wantRows = "1\tSELECT 1;\n2\t\\N\n3\ta,\"b\"\n4\tfour\n5\t\n6\tx\\ty\n"
	wantOutput := []string{"COPY 2\n", "COPY 1\n", `relation "missing" does not exist`, "COPY 2\n", "COPY 1\n", "absent.csv: no such file", "COPY 6\n", `"a,""b"""` + "\n"}
	for _, newline := range []string{"\n", "\r\n"} {
		dir := t.TempDir()
		for name, text := range map[string]string{"a.sql": strings.ReplaceAll(script, "DIR", dir), "in.csv": "\ufeffk,s\n4,four\n5,\"\"\n"} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "\n", newline)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		got, code := simulate("", "-nodes", "1", filepath.Join(dir, "a.sql"))
		rest := got
		for _, want := range wantOutput {
			var found bool
			if _, rest, found = strings.Cut(rest, want); !found || code != 3 {
				t.Fatalf("%q: exit code %d, want 3, and %q in its place in\n%s", newline, code, want, got)
			}
		}
		if rows, err := os.ReadFile(filepath.Join(dir, "out.txt")); err != nil || string(rows) != wantRows {
			t.Errorf("%q: out.txt has %q, %v; want %q", newline, rows, err, wantRows)
		}
	}
}
