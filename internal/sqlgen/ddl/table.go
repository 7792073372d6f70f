package ddl

import (
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/sqltext"
)

// The kinds of columns by their values. Their names begin so: whatever becomes of a column, one of the same name has such values.
const (
	few      = 'f' // 0 to 4, or NULL: rows share them
	filled   = 'd' // 0 to 4, and 3 where a statement gives none
	own      = 'o' // the key, or NULL
	random   = 'u' // a UUID that the database draws
	computed = 's' // the key and one
)

const kinds = "fdous"

type column struct {
	name    string
	notNull bool
}

func (c *column) kind() byte { return c.name[0] }

type index struct {
	name    string
	columns []string
	unique  bool
	partial bool // of keys above 50
	// constraint says that it came with a constraint, and is not dropped by itself.
	constraint bool
}

type check struct {
	name, column string
	tight        bool // values of rows may violate it
}

// Table is what clients take a table to be. It is immutable.
type Table struct {
	Name    string // as stored, like all names of the model
	Gone    bool   // it does not exist
	columns []column
	indexes []index
	checks  []check
}

// Key is the column that each table has, its primary key.
const Key = "k"

// New is a table that is not there yet.
func New(name string) *Table { return &Table{Name: name, Gone: true} }

func (t *Table) clone() *Table {
	c := *t
	c.columns, c.indexes, c.checks = slices.Clone(t.columns), slices.Clone(t.indexes), slices.Clone(t.checks)
	return &c
}

func (t *Table) column(name string) *column {
	if i := slices.IndexFunc(t.columns, func(c column) bool { return c.name == name }); i >= 0 {
		return &t.columns[i]
	}
	return nil
}

func (t *Table) index(name string) *index {
	if i := slices.IndexFunc(t.indexes, func(x index) bool { return x.name == name }); i >= 0 {
		return &t.indexes[i]
	}
	return nil
}

func (t *Table) check(name string) *check {
	if i := slices.IndexFunc(t.checks, func(c check) bool { return c.name == name }); i >= 0 {
		return &t.checks[i]
	}
	return nil
}

// shared reports whether two rows may have the same values in all of some columns.
func shared(columns []string) bool {
	return !slices.ContainsFunc(columns, func(n string) bool { return n[0] != few && n[0] != filled })
}

// Parts lists what the table has by name, as Look reads it.
func (t *Table) Parts() string {
	if t.Gone {
		return "gone"
	}
	all := slices.Concat([]string{"column " + Key},
		lists.Map(t.columns, func(c column) string { return "column " + c.name }),
		lists.Map(t.indexes, func(x index) string { return "index " + x.name }),
		lists.Map(t.checks, func(c check) string { return "constraint " + c.name }))
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// Look is a query for the parts of a table that exists, in the form of Parts.
func Look(name string) string {
	return sqlf(`SELECT string_agg(p, ', ' ORDER BY p) FROM (
SELECT 'column ' || column_name AS p FROM [SHOW COLUMNS FROM %[1]s] WHERE NOT is_hidden
UNION SELECT 'index ' || index_name FROM [SHOW INDEXES FROM %[1]s] WHERE index_name <> 'primary'
UNION SELECT 'constraint ' || constraint_name FROM [SHOW CONSTRAINTS FROM %[1]s] WHERE constraint_type = 'CHECK') AS x`, name)
}

// Broken are queries that count rows which the table must not have.
func (t *Table) Broken() []string {
	if t.Gone {
		return nil
	}
	var all []string
	where := func(cond string) {
		all = append(all, sqlf("SELECT count(*) FROM %s WHERE %s", t.Name, fragment(cond)))
	}
	for _, c := range t.columns {
		if c.notNull {
			where(sqlf("%s IS NULL", c.name))
		}
		switch c.kind() {
		case computed:
			where(sqlf("%s IS DISTINCT FROM k + 1", c.name))
		case own:
			where(sqlf("%s <> k", c.name))
		}
	}
	for _, c := range t.checks {
		where("NOT (" + c.condition() + ")")
	}
	for _, x := range t.indexes {
		if !x.unique {
			continue
		}
		terms := lists.Map(x.columns, func(c string) string { return sqlf("%s IS NOT NULL", c) })
		cond := strings.Join(terms, " AND ") + sqltext.If(x.partial, " AND k > 50")
		all = append(all, sqlf("SELECT count(*) FROM (SELECT %s FROM %s WHERE %s GROUP BY %s HAVING count(*) > 1) AS x", x.columns, t.Name, fragment(cond), x.columns))
	}
	return all
}

func (c *check) condition() string {
	if c.tight {
		return sqlf("%s < 4", c.column)
	}
	return sqlf("%s <= 100000", c.column)
}
