package memdb_test

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"

	"simulacrum/db/sql/memdb"
)

// estimator returns a function that runs SQL in a new database, and returns the estimated rows if it is an EXPLAIN.
func estimator(t *testing.T) func(sql string) float64 {
	c := client{memdb.New()}
	return func(sql string) float64 {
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
}

// Next to an equality with a common value, normalization reduces each condition to true.
func TestEqualityDoesNotRaiseEstimate(t *testing.T) {
	estimate := estimator(t)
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

func TestEstimateDoesNotDependOnIndex(t *testing.T) {
	estimate := estimator(t)
	estimate(`CREATE TABLE t (k INT PRIMARY KEY, j JSONB, a INT[], n INT);
		CREATE INDEX by_j ON t USING gin (j); CREATE INDEX by_a ON t USING gin (a); CREATE INDEX by_n ON t (n)`)
	for condition, index := range map[string]string{`j @> '{"a": 1}'`: "by_j", "j ? 'a'": "by_j", "j -> 'a' = '1'": "by_j", "1 = ANY (a)": "by_a", "n > 1": "by_n"} {
		primary := estimate("EXPLAIN SELECT * FROM t@t_pkey WHERE " + condition)
		if secondary := estimate("EXPLAIN SELECT * FROM t@" + index + " WHERE " + condition); secondary != primary {
			t.Errorf("%s: %g rows, and %g with the index %s", condition, primary, secondary, index)
		}
	}
}
