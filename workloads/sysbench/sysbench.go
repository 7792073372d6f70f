package sysbench

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Options are the size of the tables, and what is done. A zero field has its default.
type Options struct {
	Scripts string // names with commas between them: clients take them in turn
	Tables  int
	Rows    int // of a table, to begin with
	Range   int // how many rows a range has
	// Shards is the number of ranges for each of a table's initial rows, its inserted rows and its
	// index. If it is set, new rows get scattered IDs, so that one table can load many nodes.
	Shards int
}

// maxShards limits Options.Shards.
const maxShards = 200

// newIDs is the size of the interval above Rows over which Shards scatters new rows. It fits in an INTEGER.
const newIDs = 1 << 30

// NewID returns the ID of the n-th inserted row, from 1. IDs are distinct while n is below 2^30.
func (o Options) NewID(n int64) int64 {
	if o.Shards > 0 {
		n = n * 663608943 % newIDs // odd, and near the golden ratio of newIDs
	}
	return int64(o.Rows) + n
}

var scripts = []string{"oltp_read_write", "oltp_point_select", "oltp_insert", "oltp_read_only", "oltp_write_only", "oltp_update_index", "oltp_update_non_index"}

// Fill replaces zero fields by the defaults.
func (o Options) Fill() Options {
	o.Scripts = cmp.Or(o.Scripts, scripts[0])
	o.Tables = cmp.Or(o.Tables, 2)
	o.Rows = cmp.Or(o.Rows, 100)
	o.Range = cmp.Or(o.Range, 10)
	return o
}

// Names are the scripts that the options name.
func (o Options) Names() []string {
	all := strings.Split(o.Fill().Scripts, ",")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

// Validate says what is wrong, and what would be right.
func (o Options) Validate() error {
	for _, name := range o.Names() {
		if !slices.Contains(scripts, name) {
			return fmt.Errorf("sysbench.scripts has %q: there are %s", name, strings.Join(scripts, ", "))
		}
	}
	switch o = o.Fill(); {
	case o.Tables < 1 || o.Tables > 64:
		return fmt.Errorf("sysbench.tables = %d: use 1 to 64", o.Tables)
	case o.Rows < 1 || o.Rows > 100_000:
		return fmt.Errorf("sysbench.rows = %d: use 1 to 100000", o.Rows)
	case o.Range < 1 || o.Range > o.Rows:
		return fmt.Errorf("sysbench.range = %d: use 1 to %d, the rows that there are", o.Range, o.Rows)
	case o.Shards < 0 || o.Shards > min(o.Rows, maxShards):
		return fmt.Errorf("sysbench.shards = %d: use 1 to %d, and no more than there are rows", o.Shards, maxShards)
	}
	return nil
}

// Schema makes the n-th table, from 1. It can be run again.
func (o Options) Schema(n int) []string {
	all := []string{fmt.Sprintf("CREATE TABLE IF NOT EXISTS sbtest%d (id INTEGER NOT NULL, k INTEGER DEFAULT '0' NOT NULL, c CHAR(120) DEFAULT '' NOT NULL, "+
		"pad CHAR(60) DEFAULT '' NOT NULL, PRIMARY KEY (id), INDEX k_%d (k))", n, n)}
	if o.Shards > 0 {
		var initial, inserted []string
		for i := range o.Shards {
			initial = append(initial, fmt.Sprintf("(%d)", 1+i*o.Rows/o.Shards))
			inserted = append(inserted, fmt.Sprintf("(%d)", int64(o.Rows)+1+int64(i)*newIDs/int64(o.Shards)))
		}
		return append(all, fmt.Sprintf("ALTER TABLE sbtest%d SPLIT AT VALUES %s", n, strings.Join(slices.Concat(initial, inserted), ", ")),
			fmt.Sprintf("ALTER INDEX sbtest%d@k_%d SPLIT AT VALUES %s", n, n, strings.Join(initial, ", ")))
	}
	if half := o.Rows / 2; half > 0 {
		all = append(all, fmt.Sprintf("ALTER TABLE sbtest%d SPLIT AT VALUES (%d)", n, half), fmt.Sprintf("ALTER INDEX sbtest%d@k_%d SPLIT AT VALUES (%d)", n, n, half))
	}
	return all
}

// Row draws the values of a row, as they stand behind VALUES.
func (o Options) Row(r *rand.Rand, id int) string {
	return fmt.Sprintf("(%d, %d, '%s', '%s')", id, 1+r.IntN(o.Rows), digits(r, 10), digits(r, 5))
}

// digits draws groups of eleven digits with dashes between them.
func digits(r *rand.Rand, groups int) string {
	var all []string
	for range groups {
		all = append(all, fmt.Sprintf("%011d", r.Int64N(100_000_000_000)))
	}
	return strings.Join(all, "-")
}

// Statement is one of a transaction. Rows is how many it must give or change; -1: any number.
type Statement struct {
	SQL    string
	Args   []any // int64 and string
	Rows   int
	Writes int64 // the number of the row that it writes; 0: none
}

// Draw draws a transaction of a script on a table. id is the number that a new row has.
func (o Options) Draw(r *rand.Rand, script string, table int, id int64) []Statement {
	d := drawer{o, r, fmt.Sprintf("sbtest%d", table)}
	switch script {
	case "oltp_point_select":
		return d.points(1)
	case "oltp_insert":
		return []Statement{d.insert(id)}
	case "oltp_update_index":
		return []Statement{d.updateIndex()}
	case "oltp_update_non_index":
		return []Statement{d.updateNonIndex()}
	case "oltp_read_only":
		return append(d.points(10), d.ranges()...)
	case "oltp_write_only":
		return d.writes()
	}
	return append(append(d.points(10), d.ranges()...), d.writes()...)
}

type drawer struct {
	Options
	*rand.Rand
	table string
}

func (d *drawer) id() int64 { return int64(1 + d.IntN(d.Rows)) }

func (d *drawer) points(n int) (all []Statement) {
	for range n {
		all = append(all, Statement{SQL: "SELECT c FROM " + d.table + " WHERE id = $1", Args: []any{d.id()}, Rows: 1})
	}
	return all
}

func (d *drawer) ranges() (all []Statement) {
	const where = " WHERE id BETWEEN $1 AND $2"
	for _, q := range []struct {
		what, order string
		rows        int
	}{{"c", "", d.Range}, {"SUM(k)", "", 1}, {"c", " ORDER BY c", d.Range}, {"DISTINCT c", " ORDER BY c", -1}} {
		from := int64(1 + d.IntN(d.Rows-d.Range+1))
		all = append(all, Statement{SQL: "SELECT " + q.what + " FROM " + d.table + where + q.order, Args: []any{from, from + int64(d.Range) - 1}, Rows: q.rows})
	}
	return all
}

func (d *drawer) updateIndex() Statement {
	id := d.id()
	return Statement{SQL: "UPDATE " + d.table + " SET k = k + 1 WHERE id = $1", Args: []any{id}, Rows: 1, Writes: id}
}

func (d *drawer) updateNonIndex() Statement {
	id := d.id()
	return Statement{SQL: "UPDATE " + d.table + " SET c = $1 WHERE id = $2", Args: []any{digits(d.Rand, 10), id}, Rows: 1, Writes: id}
}

func (d *drawer) insert(id int64) Statement {
	return Statement{SQL: "INSERT INTO " + d.table + " (id, k, c, pad) VALUES ($1, $2, $3, $4)", Args: []any{id, d.id(), digits(d.Rand, 10), digits(d.Rand, 5)}, Rows: 1, Writes: id}
}

func (d *drawer) writes() []Statement {
	id := d.id()
	return []Statement{d.updateIndex(), d.updateNonIndex(), {SQL: "DELETE FROM " + d.table + " WHERE id = $1", Args: []any{id}, Rows: 1, Writes: id}, d.insert(id)}
}
