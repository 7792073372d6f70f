package sql

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

func TestScriptsCheckThemselves(t *testing.T) {
	soak.Slow(t)
	const table = ".cluster east:1\nCREATE TABLE t (k INT PRIMARY KEY, v TEXT);\nINSERT INTO t VALUES (1, NULL), (2, 'x');\n.result inserted\n"
	for _, c := range []struct {
		script, args string
		code         int
		want         string
	}{
		{table + "SELECT * FROM t;\n.result all\n.assert all = \"2 | x\" + \"1 | NULL\"\n.assert affected(inserted) = 2", "", 0, "Assertion holds"},
		{table + "SELECT k FROM t;\n.result all\n.assert all = 1", "", 3, "left side, 2 rows"},
		{table + ".tolerate 23\nINSERT INTO t VALUES (1);\n.result again\n.assert code(again) = \"23505\"\n.assert again = empty", "", 0, "skipped, because again failed with 23505"},
		{table + ".tolerate 23\nSELECT 1/0;", "", 3, "division by zero"},
		{table + ".tolerate XX\n.assert typo = empty\n.knob sql.batch.rows 1", "", 3, "must be the first lines"},
		{".cluster east:1 west:1\n.gateway n2\n.knob sql.batch.rows 2\n\\conninfo", "", 0, "n2 in west"},
		{".cluster east:1\n.gateway n2", "", 2, "there is no node n2"},
		{".cluster east:1\n.knob sql.batch.rows 0", "", 2, "out of bounds"},
		{".cluster east:1\n.knob no.such 1", "", 2, "no.such"},
		{".cluster east:1", "-nodes 3", 2, "the script declares its cluster"},
	} {
		if out, code := simulate(c.script, strings.Fields(c.args)...); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s\nexit %d, want %d and %q in:\n%s", c.script, code, c.code, c.want, out)
		}
	}
}
