package alter

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/workloads/internal/lists"
	"simulacrum/workloads/internal/sqlgen/serial"
	"simulacrum/workloads/internal/sqlgen/smith"
)

// A job that builds a unique key succeeds if a client removes the duplicates before the backfill meets them.
// Until then two rows compete for the same entries. Random writes rarely remove every duplicate in time,
// so some trials do that on purpose. A twin is a copy of a row that differs only in its counter.

// maxTwins is the number of rows that one statement copies.
const maxTwins = 4

// twinTrials is the number of trials with twins in a round.
const twinTrials = 12

// twinPlans returns the plans in which an integer column becomes the primary key. The column has an index in
// which twins differ only by their old primary key.
func twinPlans() []trialPlan {
	index := dependent{
		name:    "index key",
		accepts: func(t smith.Type) bool { return !t.Array && (t.Name == "int4" || t.Name == "int8") },
		create: func(tr *Trial) *Change {
			return tr.addIndex(func(x *smith.Index, c *smith.Column) bool {
				return len(x.Columns) == 1 && inKey(x.Columns, c) && !x.Unique && x.Where.IsZero()
			})
		},
	}
	change := kind{name: "alter primary key", generate: (*Generator).keyOfFocus}
	plan := trialPlan{change: change, timing: separately, dependents: []dependent{index}, columnKind: "default NOT NULL", hasTwins: true}
	return slices.Repeat([]trialPlan{plan}, twinTrials)
}

// admitsTwins reports whether rows of t may differ only in their counter, and the backfill meets the first ones first.
func admitsTwins(t *smith.Table) bool {
	isOrdered := len(t.PrimaryKey) > 0 && t.PrimaryKey[0].Column == t.Counter() && !t.PrimaryKey[0].Desc
	return isOrdered && !slices.ContainsFunc(t.Indexes, func(x *smith.Index) bool { return x.Unique })
}

// twinWrites returns the writes for a step of the job. Before writers maintain the new key, the column gets
// distinct values, and then some rows get a twin. When the backfill has begun, the twins are deleted.
func (w rowWriter) twinWrites(step string) []TrialWrite {
	table := w.table.FullName()
	var statements []string
	switch {
	case strings.HasSuffix(step, "adding, delete-only"):
		statements = []string{fmt.Sprintf("UPDATE %s SET %s = %s", table, w.column.Name, w.key()), w.addTwins()}
	case strings.HasSuffix(step, "filling"):
		statements = []string{fmt.Sprintf("DELETE FROM %s WHERE %s NOT IN (SELECT min(%[2]s) FROM %[1]s GROUP BY %[3]s)", table, w.key(), w.column.Name)}
	}
	return lists.Map(statements, func(sql string) TrialWrite {
		s := write("%s", sql)
		return TrialWrite{Statement: s, Wrote: func() {}, Redraw: func() serial.Statement { return s }}
	})
}

// addTwins returns a statement that copies the first rows, with new counters.
func (w rowWriter) addTwins() string {
	offset := max(w.nextKey, w.table.Rows)
	w.nextKey = offset + maxTwins
	columns := assignable(w.table)
	values := lists.Map(columns, func(c *smith.Column) string {
		if c.Counter {
			return fmt.Sprintf("%d + row_number() OVER (ORDER BY %s)", offset-1, c.Name)
		}
		return c.Name
	})
	return fmt.Sprintf("INSERT INTO %s (%s) SELECT %s FROM %[1]s ORDER BY %[1]s.%[4]s LIMIT %[5]d",
		w.table.FullName(), smith.ColumnList(columns), strings.Join(values, ", "), w.key(), maxTwins)
}
