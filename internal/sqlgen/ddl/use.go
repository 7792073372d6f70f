package ddl

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
)

// keys is how many rows a table has at most: clients meet on them.
const keys = 400

// Use draws a statement that reads or writes rows of a table.
func Use(r *rand.Rand, t *Table) *Statement {
	switch r.IntN(10) {
	case 0, 1, 2:
		return insert(r, t)
	case 3, 4, 5:
		return update(r, t)
	case 6:
		return remove(r, t)
	case 7:
		return read(r, t)
	}
	a, b := Use(r, t), Use(r, t)
	return both(a, b)
}

// Fill gives a table its first rows.
func Fill(name string) *Statement {
	return &Statement{SQL: sqlf("INSERT INTO %s (k, f0) SELECT i, i %% 5 FROM generate_series(1, %d) AS g(i) ON CONFLICT (k) DO NOTHING", name, keys/2), codes: func(*Table) []string { return []string{OK} }}
}

// written is a value that a statement gives a column.
type written struct {
	column, value string
}

// values are those that a statement gives to some columns of the row with a key.
func (t *Table) values(r *rand.Rand, key int) []written {
	var all []written
	give := func(c column) {
		v := fmt.Sprint(r.IntN(5))
		switch {
		case c.kind() == own:
			v = fmt.Sprint(key)
		case r.IntN(8) == 0 && (!c.notNull || r.IntN(8) == 0):
			v = "NULL"
		}
		all = append(all, written{c.name, v})
	}
	for _, c := range t.columns {
		if c.kind() != random && c.kind() != computed && r.IntN(4) > 0 {
			give(c)
		}
	}
	if name := pick(r, "f"); r.IntN(25) == 0 && t.column(name) == nil {
		give(column{name: name})
	}
	return all
}

// writes are the SQLSTATEs of a statement that gives values to columns.
func writes(t *Table, values []written) []string {
	out := []string{OK}
	for _, v := range values {
		c := t.column(v.column)
		if c == nil {
			return []string{noColumn}
		}
		if c.notNull && v.value == "NULL" {
			out = append(out, notNull)
		}
	}
	if slices.ContainsFunc(t.indexes, func(x index) bool { return x.unique && shared(x.columns) }) {
		out = append(out, duplicateKey)
	}
	if slices.ContainsFunc(t.checks, func(c check) bool { return c.tight }) {
		out = append(out, violated)
	}
	return out
}

func insert(r *rand.Rand, t *Table) *Statement {
	key := 1 + r.IntN(keys)
	given := t.values(r, key)
	names, values := []string{Key}, []string{fmt.Sprint(key)}
	for _, v := range given {
		names, values = append(names, v.column), append(values, v.value)
	}
	verb, end := "INSERT", " ON CONFLICT (k) DO NOTHING"
	if r.IntN(2) == 0 {
		verb, end = "UPSERT", ""
	}
	return &Statement{
		SQL:   sqlf("%s INTO %s (%s) VALUES (%s)%s", fragment(verb), t.Name, names, fragment(strings.Join(values, ", ")), fragment(end)),
		codes: on(func(t *Table) []string { return writes(t, given) }),
	}
}

func update(r *rand.Rand, t *Table) *Statement {
	key := 1 + r.IntN(keys)
	given := t.values(r, key)
	if len(given) == 0 {
		return read(r, t)
	}
	set := lists.Map(given, func(v written) string { return sqlf("%s = %s", v.column, fragment(v.value)) })
	return &Statement{
		SQL:   sqlf("UPDATE %s SET %s WHERE k = %d", t.Name, fragment(strings.Join(set, ", ")), key),
		codes: on(func(t *Table) []string { return writes(t, given) }),
	}
}

func remove(r *rand.Rand, t *Table) *Statement {
	return &Statement{SQL: sqlf("DELETE FROM %s WHERE k = %d", t.Name, 1+r.IntN(keys)), codes: on()}
}

// read returns a query of an index, or of one column of a row.
func read(r *rand.Rand, t *Table) *Statement {
	if len(t.indexes) > 0 && r.IntN(2) == 0 {
		x := t.indexes[r.IntN(len(t.indexes))]
		return &Statement{SQL: sqlf("SELECT count(*) FROM %s@%s WHERE k > 50", t.Name, x.name), codes: on(needsIndex(x.name))}
	}
	name := t.some(r)
	return &Statement{SQL: sqlf("SELECT k, %s FROM %s WHERE k = %d", name, t.Name, 1+r.IntN(keys)), codes: on(needsColumns(name))}
}
