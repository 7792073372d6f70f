package search

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/db/sql/internal/build/testcat"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/cputime"
)

// chain joins n tables, each with the next one.
func chain(b *testing.B, n int) (*testcat.Catalog, string) {
	c := testcat.New()
	var from, on []string
	for i := range n {
		if err := c.Exec(fmt.Sprintf("CREATE TABLE t%d (a%d INT PRIMARY KEY, b%d INT, x%d STRING, INDEX (b%d))", i, i, i, i, i)); err != nil {
			b.Fatal(err)
		}
		from = append(from, fmt.Sprintf("t%d", i))
		if i > 0 {
			on = append(on, fmt.Sprintf("a%d = b%d", i, i-1))
		}
	}
	return c, "SELECT x0 FROM " + strings.Join(from, ", ") + " WHERE " + strings.Join(on, " AND ") + " AND a0 = 7"
}

func BenchmarkJoin(b *testing.B) {
	for _, n := range []int{5, 8, 10, 64} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			c, sql := chain(b, n)
			stmts, err := parser.Parse(sql)
			if err != nil {
				b.Fatal(err)
			}
			began := cputime.Used()
			for b.Loop() {
				if _, err := Optimize(&Config{}, c, stmts[0].Tree); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((cputime.Used()-began).Microseconds())/1000/float64(b.N), "cpu-ms")
		})
	}
}

// BenchmarkOuterJoin joins the same chains by outer joins.
func BenchmarkOuterJoin(b *testing.B) {
	for _, n := range []int{5, 8, 10, 30} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			c, _ := chain(b, n)
			sql := "SELECT * FROM t0"
			for i := 1; i < n; i++ {
				sql += fmt.Sprintf(" LEFT JOIN t%d ON a%d = b%d", i, i, i-1)
			}
			stmts, err := parser.Parse(sql)
			if err != nil {
				b.Fatal(err)
			}
			began := cputime.Used()
			for b.Loop() {
				if _, err := Optimize(&Config{}, c, stmts[0].Tree); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((cputime.Used()-began).Microseconds())/1000/float64(b.N), "cpu-ms")
		})
	}
}

// BenchmarkShapes joins eight tables: all by one column, and all with the first one.
func BenchmarkShapes(b *testing.B) {
	c, _ := chain(b, 8)
	var from, same, star []string
	for i := range 8 {
		from = append(from, fmt.Sprintf("t%d", i))
		if i > 0 {
			same, star = append(same, fmt.Sprintf("b0 = b%d", i)), append(star, fmt.Sprintf("b0 + %d = a%d", i, i))
		}
	}
	for name, on := range map[string][]string{"same": same, "star": star} {
		b.Run(name, func(b *testing.B) {
			stmts, err := parser.Parse("SELECT x0 FROM " + strings.Join(from, ", ") + " WHERE " + strings.Join(on, " AND "))
			if err != nil {
				b.Fatal(err)
			}
			for b.Loop() {
				if _, err := Optimize(&Config{}, c, stmts[0].Tree); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkPoint plans a prepared statement that reads one row by its key.
func BenchmarkPoint(b *testing.B) {
	c := testcat.New()
	if err := c.Exec("CREATE TABLE t (a INT PRIMARY KEY, b STRING)"); err != nil {
		b.Fatal(err)
	}
	stmts, err := parser.Parse("SELECT b FROM t WHERE a = $1")
	if err != nil {
		b.Fatal(err)
	}
	p, err := Prepare(&Config{}, c, stmts[0].Tree, nil)
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if _, err := p.Plan(&Config{}, c, []types.Datum{types.Int(4)}); err != nil {
			b.Fatal(err)
		}
	}
}
