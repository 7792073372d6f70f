package frontend

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// int8OID identifies the type INT8 in the protocol.
const int8OID = 20

// preparedLookups runs prepared statements with several arguments outside of transaction blocks,
// where the database keeps the most between executions. Each result must be that of the same query
// with constants. Statistics decide whether one plan serves all arguments.
func (t *trial) preparedLookups() {
	c := t.root
	c.exec("CREATE TABLE t (k INT PRIMARY KEY, u INT UNIQUE, v INT); INSERT INTO t SELECT i, 7 - i, i * 10 FROM generate_series(0, 5) AS g (i)")
	for i := 0; i < 4 && !t.over(); i++ {
		if t.chance(50) {
			c.exec(fmt.Sprintf(`ALTER TABLE t INJECT STATISTICS '[{"columns": ["k"], "created_at": "2020-01-01", "row_count": %d, "distinct_count": %[1]d, "null_count": 0}]'`,
				pick(t.Rand, []int{0, 1, 3, 100000})))
		}
		name := fmt.Sprint("lookup", i)
		sql := "SELECT k, v FROM t WHERE " + t.oneOf("k", "k", "u") + t.oneOf(" = $1", " = $1 + $2", " BETWEEN $1 AND $2", " IN ($1, $2)", " = $1 AND $2 > 2")
		c.sync("PREPARE "+name+" AS "+sql, &pgproto3.Parse{Name: name, Query: sql, ParameterOIDs: []uint32{int8OID, int8OID}})
		t.repeat(4, func() {
			n := t.IntN(7)
			first, second := strconv.Itoa(n), strconv.Itoa(n+t.IntN(3)/2)
			got := c.sync(fmt.Sprintf("EXECUTE %s (%s, %s)", name, first, second),
				&pgproto3.Bind{PreparedStatement: name, Parameters: [][]byte{[]byte(first), []byte(second)}}, &pgproto3.Execute{})
			t.check(got.Code == "", "got %s %s, want success", got.Code, got.Message)
			want := c.exec(strings.NewReplacer("$1", first, "$2", second).Replace(sql))
			t.equal("rows", sorted(got.Lines()), sorted(want.Lines()))
		})
	}
}
