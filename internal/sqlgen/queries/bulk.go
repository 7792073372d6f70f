package queries

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/sqltext"
	"simulacrum/internal/verdict/excuse"
)

// bulkTable is a table with many rows, and a model of its contents.
type bulkTable struct {
	*run
	rng    *rand.Rand
	name   string
	rows   int // that one statement writes, roughly
	groups int // distinct values of the column g
	values map[int]int
}

// bulkWrites is the number of write statements in a bulk comparison.
const bulkWrites = 5

// Bulk returns a comparison that creates a table, writes about the given number of rows with each
// of several statements, and compares row counts and query results with a model. It reaches limits
// that are not knobs. Each run needs a database in which the table does not exist.
func Bulk(seed uint64, table string, rows int) Comparison {
	var settings []setting
	if seed%2 == 0 { // sorts, hash tables and buffers spill to disk
		settings = []setting{{"work_mem", "'128kB'", "DEFAULT"}}
	}
	return Comparison{Oracle: "bulk", Writes: true, keeps: true, settings: settings, check: func(r *run, _ []string) {
		b := &bulkTable{run: r, rng: rand.New(rand.NewPCG(seed, 0xb01c)), name: table, rows: rows, values: map[int]int{}}
		b.groups = []int{3, 100, rows}[b.rng.IntN(3)]
		index := []string{"", "", ", INDEX (g) STORING (v)", ", UNIQUE INDEX (g DESC, k)"}[b.rng.IntN(4)]
		b.valid("CREATE TABLE " + table + " (k INT PRIMARY KEY, g INT NOT NULL, v INT NOT NULL" + index + ")")
		for i := 0; i < bulkWrites && b.finding == nil && !b.inconclusive; i++ {
			b.write(i + 1)
			b.read()
		}
	}}
}

// write runs one random statement over a range of keys. New values depend on step.
func (b *bulkTable) write(step int) {
	low := b.rng.IntN(b.rows/2 + 1)
	high := low + b.rows - 1
	source := fmt.Sprintf(" INTO %s (k, g, v) SELECT i, i %% %d, i + %d FROM generate_series(%d, %d) AS s (i)", b.name, b.groups, step, low, high)
	where := fmt.Sprintf(" WHERE k BETWEEN %d AND %d", low, high)
	// apply returns the new value of a key, and whether the statement writes it. -1 deletes it.
	var apply func(k, old int, exists bool) (int, bool)
	var sql string
	kinds := 5
	if len(b.values) < b.rows/2 {
		kinds = 3 // too few rows to update or delete
	}
	switch b.rng.IntN(kinds) {
	case 0:
		sql, apply = "UPSERT"+source, func(k, _ int, _ bool) (int, bool) { return k + step, true }
	case 1:
		sql = "INSERT" + source + sqltext.If(len(b.values) > 0, " ON CONFLICT DO NOTHING")
		apply = func(k, _ int, exists bool) (int, bool) { return k + step, !exists }
	case 2:
		sql = "INSERT" + source + " ON CONFLICT (k) DO UPDATE SET v = " + b.name + ".v + excluded.v"
		apply = func(k, old int, _ bool) (int, bool) { return old + k + step, true }
	case 3:
		sql, apply = "UPDATE "+b.name+" SET v = v + 1"+where, func(_, old int, exists bool) (int, bool) { return old + 1, exists }
	default:
		sql, apply = "DELETE FROM "+b.name+where, func(_, _ int, exists bool) (int, bool) { return -1, exists }
	}
	written := 0
	for k := low; k <= high; k++ {
		old, exists := b.values[k]
		v, writes := apply(k, old, exists)
		if !writes {
			continue
		}
		if written, b.values[k] = written+1, v; v < 0 {
			delete(b.values, k)
		}
	}
	if b.rng.IntN(3) == 0 {
		b.expect("WITH w AS ("+sql+" RETURNING k) SELECT count(*) FROM w", written)
	} else {
		b.valid(sql)
	}
}

// read checks the totals of the table, and one query whose operator holds all its rows.
func (b *bulkTable) read() {
	keys := slices.Sorted(maps.Keys(b.values))
	sum, adjacent, groups := 0, 0, map[int]bool{}
	for i, k := range keys {
		sum, groups[k%b.groups] = sum+b.values[k], true
		if i > 0 && keys[i-1] == k-1 {
			adjacent++
		}
	}
	b.expect("SELECT count(*), coalesce(sum(v), 0) FROM "+b.name+"@primary", len(keys), sum)
	if len(keys) == 0 {
		return
	}
	at := b.rng.IntN(len(keys))
	join := []string{"HASH", "MERGE", "LOOKUP"}[b.rng.IntN(3)]
	switch b.rng.IntN(5) {
	case 0:
		b.expect("SELECT count(*), sum(n), sum(s) FROM (SELECT count(*), sum(v) FROM "+b.name+" GROUP BY g) AS t (n, s)", len(groups), len(keys), sum)
	case 1:
		b.expect(fmt.Sprintf("SELECT k FROM %s ORDER BY -k DESC LIMIT 1 OFFSET %d", b.name, at), keys[at])
	case 2:
		b.expect(fmt.Sprintf("SELECT count(*) FROM %[1]s AS a INNER %[2]s JOIN %[1]s AS b ON b.k = a.k + 1", b.name, join), adjacent)
	case 3:
		b.expect(fmt.Sprintf("SELECT n FROM (SELECT k, row_number() OVER (ORDER BY k DESC) FROM %s) AS t (k, n) WHERE k = %d", b.name, keys[at]), len(keys)-at)
	default:
		b.expect(fmt.Sprintf("SELECT count(*), count(DISTINCT g) FROM (SELECT k, g FROM %[1]s UNION SELECT k, g FROM %[1]s WHERE g >= 0) AS t", b.name), len(keys), len(groups))
	}
}

// valid runs a statement that may fail only by exceeding the limit on memory.
func (b *bulkTable) valid(sql string) namedAnswer {
	a := b.try(sql)
	if a.Code != "" && !b.excuses.Allows(excuse.Difference{Code: a.Code, Message: a.Message}, excuse.MemoryLimit) {
		b.fail(succeeds(a), "a valid statement failed: %s %s", a.Code, a.Message)
	}
	return a
}

// expect checks that a statement returns one row with the given numbers.
func (b *bulkTable) expect(sql string, numbers ...int) {
	want := lists.Map(numbers, strconv.Itoa)
	if got := b.valid(sql); !b.inconclusive {
		b.same(got, namedAnswer{Answer: Answer{Rows: [][]string{want}}, name: repro.Literal([]string{strings.Join(want, " | ")})}, true, "the database against the model")
	}
}
