package frontend

import (
	"fmt"

	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/sqlgen/sqlname"
)

// cursors compares scrollable cursors with a position in a list, before and after the commit, and
// changes rows through them.
func (t *trial) cursors() {
	c, n := t.root, 3+t.IntN(8)
	c.exec("SET dialect = " + t.oneOf("postgresql", "cockroachdb"))
	c.exec(fmt.Sprintf("CREATE TABLE t (k INT %s, v INT); INSERT INTO t SELECT i, 0 FROM generate_series(1, %d) AS i", t.oneOf("PRIMARY KEY", "NOT NULL"), n))
	c.exec("BEGIN; DECLARE cur " + t.oneOf("SCROLL", "") + " CURSOR WITH HOLD FOR SELECT k FROM t ORDER BY k")
	c.rows("SELECT name, is_holdable::TEXT FROM pg_cursors", sqlname.Stored(t.names.Of("cur"))+" true")
	m := &sqlclient.Cursor{}
	for k := range n {
		m.Rows = append(m.Rows, fmt.Sprint(k+1))
	}
	t.repeat(8, func() { t.fetch(m) })
	c.exec("UPDATE t SET k = -k; COMMIT") // the cursor does not see it
	t.repeat(8, func() { t.fetch(m) })
	c.exec("CLOSE cur; UPDATE t SET k = -k")
	c.expect("34000", "FETCH cur")
	t.checkCurrentOf(n)
}

func (t *trial) fetch(m *sqlclient.Cursor) {
	var direction string
	var want []string
	switch n := 1 + t.IntN(len(m.Rows)+1); t.IntN(8) {
	case 0:
		direction, want = fmt.Sprint("ABSOLUTE ", n), m.MoveTo(n)
	case 1:
		direction, want = fmt.Sprint("ABSOLUTE ", -n), m.MoveTo(len(m.Rows)+1-n)
	case 2:
		n = t.IntN(7) - 3
		direction, want = fmt.Sprint("RELATIVE ", n), m.MoveTo(m.Position+n)
	case 3:
		direction, want = fmt.Sprint("FORWARD ", n), m.Scan(1, n)
	case 4:
		direction, want = fmt.Sprint("BACKWARD ", n), m.Scan(-1, n)
	case 5:
		direction, want = "BACKWARD ALL", m.Scan(-1, len(m.Rows)+1)
	case 6:
		direction, want = "LAST", m.MoveTo(len(m.Rows))
	default:
		direction, want = "NEXT", m.Scan(1, 1)
	}
	if t.chance(25) {
		t.equal("the tag", []string{t.root.exec("MOVE " + direction + " IN cur").Tag}, []string{fmt.Sprint("MOVE ", len(want))})
	} else {
		t.root.rows("FETCH "+direction+" FROM cur", want...)
	}
}

// checkCurrentOf updates, deletes or skips each of the n rows of t.
func (t *trial) checkCurrentOf(n int) {
	c := t.root
	declare := "BEGIN; DECLARE cur CURSOR FOR SELECT v FROM t" + t.oneOf("", " AS x") + " ORDER BY k" + t.oneOf("", " FOR UPDATE")
	c.expect("24000", t.oneOf(declare, "BEGIN; DECLARE cur CURSOR FOR SELECT count(*) FROM t; MOVE cur")+"; DELETE FROM t WHERE CURRENT OF cur")
	c.expect("34000", "ROLLBACK; DELETE FROM t WHERE CURRENT OF cur")
	c.exec(declare)
	var want []string
	for k := 1; k <= n; k++ {
		switch c.rows("FETCH cur", "0"); t.IntN(3) {
		case 0:
			c.rows("DELETE FROM t WHERE CURRENT OF cur RETURNING k", fmt.Sprint(k))
		case 1:
			times := 1 + t.IntN(2)
			t.repeat(times, func() { c.exec("UPDATE t SET v = v + 1 WHERE CURRENT OF cur") })
			want = append(want, fmt.Sprint(k, " ", times))
		default:
			want = append(want, fmt.Sprint(k, " 0"))
		}
	}
	c.rows("COMMIT; SELECT k, v FROM t ORDER BY k", want...)
}
