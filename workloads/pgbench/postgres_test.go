package pgbench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

func TestExpressionsAgreeWithPgbench(t *testing.T) {
	soak.Slow(t)
	pgbench := postgres.ReferenceProgram(t, "pgbench")
	var all []string
	for _, e := range expressions {
		all = append(all, e[0])
	}
	for i := int64(-3); i < 40; i++ {
		all = append(all, fmt.Sprintf("permute(%d, %d, %d)", i, 3+i*i*i*i*i*i, 7*i), fmt.Sprintf("hash(%d, %d) # hash_fnv1a(%[1]d, %[2]d)", i<<40, -i))
	}
	script := "CREATE TABLE results (i int, value text);\n"
	for i, e := range all {
		script += fmt.Sprintf("\\set x %s\nINSERT INTO results VALUES (%d, ':x');\n", e, i)
	}
	file := filepath.Join(t.TempDir(), "script.sql")
	if err := os.WriteFile(file, []byte(script), 0o666); err != nil {
		t.Fatal(err)
	}
	server := postgres.Start(t)
	if out, err := exec.Command(pgbench, "-n", "-t", "1", "-f", file, server.ConnString()).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	conn, err := server.Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	result, err := conn.Exec("SELECT value FROM results ORDER BY i")
	want := result.Text()
	if err != nil || len(want) != len(all) {
		t.Fatalf("%d results for %d expressions, %v", len(want), len(all), err)
	}
	for i, insert := range strings.Split(interpret(script), " | ")[1:] {
		if got := strings.Split(insert, "'")[1]; got != want[i][0] {
			t.Errorf("%s is %s, and %s in pgbench", all[i], got, want[i][0])
		}
	}
}
