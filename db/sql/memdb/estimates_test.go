package memdb_test

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"

	"simulacrum/db/sql/memdb"
)

// Next to an equality with a common value, normalization reduces each condition to true.
func TestEqualityDoesNotRaiseEstimate(t *testing.T) {
	c := client{memdb.New()}
	estimate := func(sql string) float64 {
		a, _ := c.Exec(sql)
		if a.Code != "" {
			t.Fatalf("%s: %s", sql, a.Message)
		}
		if len(a.Rows) == 0 {
			return 0
		}
		rows, err := strconv.ParseFloat(regexp.MustCompile(`rows ([0-9.]+)`).FindStringSubmatch(fmt.Sprint(a.Rows))[1], 64)
		if err != nil {
			t.Fatal(err)
		}
		return rows
	}
	estimate(`CREATE TABLE t (k INT PRIMARY KEY, b BOOL NOT NULL, n INT, s TEXT);
		INSERT INTO t SELECT i, i > 80, CASE WHEN i > 80 THEN i ELSE 7 END, CASE WHEN i > 80 THEN 'b' ELSE 'a' END FROM generate_series(1, 100) AS g (i);
		ANALYZE t`)
	for condition, equality := range map[string]string{"(b IS NULL) <= b": "b = false", "n % 2 = 1": "n = 7", "upper(s) LIKE '%A'": "s = 'a'", "n - 7 < k": "n = 7"} {
		query := "EXPLAIN SELECT * FROM t WHERE " + condition
		if loose, strict := estimate(query), estimate(query+" AND "+equality); strict > loose {
			t.Errorf("%s: %g rows, and %g with %s", condition, loose, strict, equality)
		}
	}
}
