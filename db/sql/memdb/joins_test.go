package memdb_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/memdb"
	"simulacrum/internal/host/soak"
)

var trees = flag.Int("trees", soak.Size(100, 400), "how many random trees of joins")

// joinTree draws a tree of joins of all kinds over the next n tables, and returns the columns that can be seen above it.
func joinTree(r *rand.Rand, next *int, n int) (string, []string) {
	if n == 1 {
		t := fmt.Sprintf("t%d", *next)
		*next++
		return t, []string{"a" + t[1:], "b" + t[1:]}
	}
	k := 1 + r.IntN(n-1)
	left, lc := joinTree(r, next, k)
	right, rc := joinTree(r, next, n-k)
	l, x := lc[r.IntN(len(lc))], rc[r.IntN(len(rc))]
	on := l + " = " + x
	switch r.IntN(8) {
	case 0:
		on = fmt.Sprintf("coalesce(%s, 1) = %s", l, x)
	case 1:
		on = fmt.Sprintf("%s = coalesce(%s, 2)", l, x)
	case 2:
		on = fmt.Sprintf("%s IS NOT DISTINCT FROM %s", l, x)
	case 3:
		on += fmt.Sprintf(" AND %s <= %s", lc[r.IntN(len(lc))], rc[r.IntN(len(rc))])
	case 4:
		on += fmt.Sprintf(" AND %s = %s", lc[r.IntN(len(lc))], rc[r.IntN(len(rc))])
	}
	switch kind := r.IntN(9); kind {
	case 0, 1: // the right side is only asked whether it is there
		not := []string{"", "NOT "}[kind]
		return fmt.Sprintf("(SELECT * FROM %s WHERE %sEXISTS (SELECT 1 FROM %s WHERE %s)) AS s%d%d", left, not, right, on, *next, n), lc
	case 2, 3:
		return fmt.Sprintf("(%s FULL JOIN %s ON %s)", left, right, on), slices.Concat(lc, rc)
	case 4, 5:
		return fmt.Sprintf("(%s LEFT JOIN %s ON %s)", left, right, on), slices.Concat(lc, rc)
	case 6:
		return fmt.Sprintf("(%s RIGHT JOIN %s ON %s)", left, right, on), slices.Concat(lc, rc)
	}
	return fmt.Sprintf("(%s JOIN %s ON %s)", left, right, on), slices.Concat(lc, rc)
}

// TestJoinOrders compares trees of joins as they are written with the orders that other costs make cheapest.
func TestJoinOrders(t *testing.T) {
	soak.Slow(t)
	db := client{memdb.New()}
	r := rand.New(rand.NewPCG(*first, 3))
	ask := func(sql string) []string {
		a, err := db.Exec(sql)
		if err != nil || a.Code != "" {
			t.Fatalf("%s: %v %s", sql, err, a.Message)
		}
		var rows []string
		for _, row := range a.Rows {
			rows = append(rows, strings.Join(row, "|"))
		}
		slices.Sort(rows)
		return rows
	}
	for i := range 6 {
		ask(fmt.Sprintf("CREATE TABLE t%[1]d (a%[1]d INT, b%[1]d INT)", i))
		for range 4 {
			v := []string{"NULL", "1", "2", "3"}
			ask(fmt.Sprintf("INSERT INTO t%d VALUES (%s, %s)", i, v[r.IntN(4)], v[r.IntN(4)]))
		}
	}
	for range *trees {
		next := 0
		from, cols := joinTree(r, &next, 3+r.IntN(4))
		sql := fmt.Sprintf("SELECT %s FROM %s", strings.Join(cols, ", "), from)
		ask("SET optimizer_rules_off = 'ReorderOuterJoins,ReorderJoins'")
		want := ask(sql)
		ask("SET optimizer_rules_off = ''")
		for seed := range 5 {
			ask(fmt.Sprintf("SET optimizer_cost_seed = %d", seed))
			if got := ask(sql); !slices.Equal(got, want) {
				plan := ask("EXPLAIN " + sql)
				t.Fatalf("costs %d: %s\ngives %d rows %v\nand as it is written %d rows %v\n%s", seed, sql, len(got), got, len(want), want, strings.Join(plan, "\n"))
			}
		}
		ask("SET optimizer_cost_seed = 0")
	}
}
