package scenarios

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/internal/soak"
	runs "simulacrum/simtest/run"
)

// The text of these statements does not show whether they lose an update. Each has a sound twin.
func TestLostUpdatesByValues(t *testing.T) {
	soak.Slow(t)
	const (
		lost, sound, doubt = "races: lost update", "", "or add an invariant"

		pause  = "\\sleep 300 ms\n"
		read   = "SELECT n FROM t WHERE id = 0 \\gset\n" + pause
		next   = "\\set m :n + 1\n" // the client computes, as an application does
		write  = "UPDATE t SET n = :m WHERE id = 0"
		touch  = "UPDATE t SET other = 7 WHERE id = 0 RETURNING *"
		amount = "\\set d random(10, 999)\n\\set m :n + :d\n"
		ledger = ";\nINSERT INTO names VALUES (:d)"
		cte    = "WITH c AS (SELECT n FROM t WHERE id = 0 %s) UPDATE t SET n = c.n + 1 FROM c WHERE id = 0;\n" + pause
		upsert = "INSERT INTO t SELECT id, n + 1, 0 FROM t WHERE id = 0 ON CONFLICT (id) DO UPDATE SET n = %s;\n" + pause
	)
	twoOverlaps := strings.NewReplacer(`seed=2 a.sql"`, `seed=2 a.sql", "T+7s c1 seed=3 a.sql", "T+7.2s c2 seed=4 a.sql"`,
		"CREATE TABLE docs", `CREATE FUNCTION put(x int) RETURNS void LANGUAGE sql AS 'UPDATE t SET n = x WHERE id = 0';
		CREATE FUNCTION get(i int) RETURNS int STABLE LANGUAGE sql AS 'SELECT n FROM t WHERE id = i';
		CREATE FUNCTION bump(x int) RETURNS void LANGUAGE sql AS 'UPDATE t SET n = n + x WHERE id = 0'; CREATE TABLE docs`,
		"[1, 1]", `{"a": 1}`)
	for _, c := range []struct{ name, script, want string }{
		{"useless guard", read + next + write + " AND n >= 0", lost},
		{"guard with a ledger", read + amount + write + " AND n >= 0" + ledger, lost},
		{"guard without a formula", read + amount + write + " AND n >= 0", doubt},
		{"compare and set", read + next + write + " AND n = :n", sound},
		{"useless guard in CASE", read + next + "UPDATE t SET n = CASE WHEN n >= 0 THEN :m ELSE n END WHERE id = 0", lost},
		{"compare and set in CASE", read + next + "UPDATE t SET n = CASE WHEN n = :n THEN :m ELSE n END WHERE id = 0", sound},
		{"greatest", read + next + "UPDATE t SET n = greatest(n, :m) WHERE id = 0", lost},
		{"greatest of an independent value", read + amount + "UPDATE t SET n = greatest(n, :d) WHERE id = 0", sound},
		{"stable function", "UPDATE t SET n = get(0) + 1 WHERE id = 0;\n" + pause, lost},
		{"stable function on another row", "UPDATE t SET n = get(1) + :client_id + 1 WHERE id = 0;\n" + pause, sound},
		{"maximum", read + "\\set m :n * 10 + :client_id\n" + write + " AND n < :m", sound},
		{"unused RETURNING", read + touch + ";\n" + next + write, lost},
		{"used RETURNING", read + touch + " \\gset\n" + next + write, sound},
		{"used RETURNING with a ledger", read + touch + " \\gset\n" + amount + write + ledger, sound},
		{"reload through a view", read + "SELECT total AS n FROM v WHERE id = 0 FOR UPDATE \\gset\n" + next + write, sound},
		{"view and a second column", "SELECT total AS n FROM v WHERE id = 0 \\gset\n" + pause + next + "UPDATE t SET n = :m, other = other + 1 WHERE id = 0", lost},
		{"function", read + next + "SELECT put(:m)", lost},
		{"atomic function", read + "SELECT bump(1)", "could not be evaluated again"},
		{"merged JSON", "SELECT d->>'a' AS n FROM docs \\gset\n" + pause + next + "UPDATE docs SET d = d || jsonb_build_object('a', :m)", lost},
		{"atomic JSON", "SELECT d FROM docs;\n" + pause + "UPDATE docs SET d = d || jsonb_build_object('a', (d->>'a')::int + 1)", sound},
		{"WITH", fmt.Sprintf(cte, ""), lost},
		{"WITH and a lock", fmt.Sprintf(cte, "FOR UPDATE"), sound},
		{"WITH, a lock and a later write", fmt.Sprintf(cte, "FOR UPDATE") + "UPDATE t SET n = n - :client_id WHERE id = 0", sound},
		{"join", "UPDATE t SET n = u.n + 1 FROM t u WHERE t.id = 0 AND u.id = 0;\n" + pause, lost},
		{"join on the old value", "UPDATE t SET n = u.n + 1 FROM t u WHERE t.id = 0 AND u.id = 0 AND t.n = u.n;\n" + pause, sound},
		{"row from a view", "UPDATE t SET (other, n) = (SELECT 0, total + 1 FROM v WHERE id = 0) WHERE id = 0;\n" + pause, lost},
		{"correlated subquery", "UPDATE t SET n = (SELECT t.n + u.n FROM t u WHERE u.id = 1) WHERE id = 0;\n" + pause, sound},
		{"upsert", fmt.Sprintf(upsert, "excluded.n"), lost},
		{"upsert of some columns", strings.Replace(fmt.Sprintf(upsert, "excluded.n"), ", 0 FROM", " FROM", 1), lost},
		{"atomic upsert", fmt.Sprintf(upsert, "t.n + 1"), sound},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !strings.HasSuffix(c.script, pause) {
				c.script += ";\n"
			}
			s, err := Parse(fmt.Sprintf(twoOverlaps.Replace(raceScenario), "isolation = 'read-committed'\n[races]\nstrict = true", "BEGIN;\n"+c.script+"COMMIT;\n"))
			if err != nil {
				t.Fatal(err)
			}
			out, text := runForReport(t, s)
			isExpected := strings.Contains(text, c.want) && (c.want != sound || text == "")
			if !isExpected || (out.Exit != runs.ExitOK) != (c.want == lost) {
				t.Errorf("got %s, want %q\n%s", out.Outcome, c.want, text)
			}
			if c.want == doubt && !strings.Contains(fmt.Sprint(out.Verdicts), doubt) {
				t.Errorf("no verdict has the remedy: %v", out.Verdicts)
			}
		})
	}
}
