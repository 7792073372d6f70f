package alter

import (
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/sqltext"
)

const maxIndexes, maxChecks, maxForeignKeys = 6, 2, 2

func (g *Generator) createIndex(t *smith.Table) *Change {
	if len(t.Indexes) >= maxIndexes {
		return nil
	}
	return g.createIndexOf(t, g.Smith.NewIndex(t))
}

func (g *Generator) createIndexOf(t *smith.Table, x *smith.Index) *Change {
	effects := &serial.Change{Names: []string{t.Name, x.Name}, Transient: []string{classData}}
	if x.Unique {
		effects.Transient, effects.Writes = append(effects.Transient, codeUnique), []string{t.Name}
	}
	return tableChange(t, ddl(effects, "%s", x.CreateSQL(t)), func() { g.addIndex(t, x) })
}

// marginalIndex creates a unique index over two rows, which are often made duplicates first and
// moved apart. The outcome then depends on a single pair of rows, whereas a whole table has either
// no duplicates or many.
func (g *Generator) marginalIndex(t *smith.Table) *Change {
	if movable := pick(g, g.byRow); slices.Contains(g.Tables(), movable) && g.chance(70) {
		t = movable
	}
	k, key := t.Counter(), g.keyColumns(t, func(c *smith.Column) bool { return slices.Contains(g.plainColumns(t), c) })
	if k == nil || len(key) == 0 || len(t.Indexes) >= maxIndexes {
		return nil
	}
	where := smith.Expr{Format: "(" + g.keyRange(t, "$1", 2) + ")", Columns: []*smith.Column{k}, Type: smith.Type{Name: "bool"}}
	c := g.createIndexOf(t, &smith.Index{Name: g.Smith.Name("i"), Unique: true, Columns: key[:1], Where: where})
	if g.chance(70) {
		c.Before = append(c.Before, write("UPDATE %s SET %s = %s WHERE %s", t.FullName(), key[0].Column.Name, g.value(t, key[0].Column), where))
	}
	if g.regional() && g.focus == nil { // a trigger of a trial would fire here, and not on the reference
		c.Before = append(c.Before, moveRows(t, pick(g, g.opts.Regions), where.String()+" AND "+k.Name+" % 2 = 0"))
	}
	return c
}

// addIndex adds an index to the model, unless a concurrent change has dropped one of its columns.
func (g *Generator) addIndex(t *smith.Table, x *smith.Index) {
	columns := slices.Concat(x.Storing, x.Where.Columns)
	for _, k := range x.Columns {
		if columns = append(columns, k.Expr.Columns...); k.Column != nil {
			columns = append(columns, k.Column)
		}
	}
	if lists.ContainsAll(t.Columns, columns) {
		t.Indexes = append(t.Indexes, x)
	}
}

// namedIndexes returns the indexes whose names are the same on the reference.
func (g *Generator) namedIndexes(t *smith.Table) []*smith.Index {
	return lists.Filter(t.Indexes, func(x *smith.Index) bool { return !slices.Contains(g.implicit, x) })
}

// indexName returns the name of an index in DROP INDEX and ALTER INDEX.
func (g *Generator) indexName(t *smith.Table, x *smith.Index) string {
	if g.opts.Postgres || g.chance(25) {
		return strings.TrimSuffix(t.FullName(), t.Name) + x.Name
	}
	return t.FullName() + "@" + x.Name
}

func (g *Generator) dropIndex(t *smith.Table) *Change {
	x := pick(g, g.namedIndexes(t))
	if x == nil || len(t.Indexes) < 2 && g.chance(80) {
		return nil
	}
	return g.dropIndexOf(t, x)
}

func (g *Generator) dropIndexOf(t *smith.Table, x *smith.Index) *Change {
	effects := serial.Change{Names: []string{x.Name}, Transient: []string{classData}}
	if x.Unique {
		effects.Transient, effects.Writes, effects.Reads = append(effects.Transient, codeUnique), []string{t.Name}, []string{t.Name}
	}
	apply := func() { remove(&t.Indexes, x) }
	if slices.Contains(g.constraints, x) {
		return alterTable(t, "DROP CONSTRAINT "+x.Name, effects, apply)
	}
	effects.Names = append(effects.Names, t.Name)
	return tableChange(t, ddl(&effects, "DROP INDEX %s%s%s", g.optional(10, "IF EXISTS "), g.indexName(t, x), g.optional(10, " CASCADE")), apply)
}

// keyColumns returns one to three visible columns whose types every index supports.
func (g *Generator) keyColumns(t *smith.Table, keep func(*smith.Column) bool) []smith.IndexColumn {
	candidates := lists.Filter(visibleColumns(t), func(c *smith.Column) bool {
		return keep(c) && !c.Virtual && !c.Type.Array && c.Type.Name != "jsonb" && c.Type.Name != "json" && !g.isRegionColumn(c)
	})
	var key []smith.IndexColumn
	for n := 1 + g.intN(3); n > 0 && len(candidates) > 0; n-- {
		c := pick(g, candidates)
		remove(&candidates, c)
		key = append(key, smith.IndexColumn{Column: c})
	}
	return key
}

func (g *Generator) addUnique(t *smith.Table) *Change {
	if x := pick(g, lists.Filter(g.namedIndexes(t), func(x *smith.Index) bool { return x.Unique })); x != nil && g.chance(25) {
		return alterTable(t, "ADD CONSTRAINT "+x.Name+" UNIQUE USING INDEX "+x.Name, serial.Change{Names: []string{x.Name}},
			func() { g.constraints = append(g.constraints, x) })
	}
	x := &smith.Index{Name: g.Smith.Name("u"), Unique: true, Columns: g.keyColumns(t, func(*smith.Column) bool { return true })}
	if len(t.Indexes) >= maxIndexes || len(x.Columns) == 0 {
		return nil
	}
	return g.addUniqueOf(t, x, !g.opts.Postgres && g.chance(25))
}

// addUniqueOf adds x as a constraint. Only one without an index may be partial.
func (g *Generator) addUniqueOf(t *smith.Table, x *smith.Index, withoutIndex bool) *Change {
	effects := serial.Change{Names: []string{x.Name}, Transient: []string{codeUnique}, Writes: []string{t.Name}}
	definition := sqltext.If(withoutIndex, "WITHOUT INDEX ") + "(" + smith.KeyList(x.Columns) + ")" + sqltext.Clause(" WHERE ", x.Where.String())
	return alterTable(t, "ADD CONSTRAINT "+x.Name+" UNIQUE "+definition, effects, func() {
		g.constraints = append(g.constraints, x)
		g.addIndex(t, x)
	})
}

const notValidClause = " NOT VALID"

// notValid sometimes returns the clause that skips the validation of existing rows. PostgreSQL
// checks such rows again on every update, while CockroachDB only checks changed columns.
func (g *Generator) notValid() string {
	return sqltext.If(!g.opts.Postgres && g.chance(20), notValidClause)
}

func (g *Generator) addCheck(t *smith.Table) *Change {
	k := g.Smith.NewCheck(t)
	if len(t.Checks) >= maxChecks {
		return nil
	}
	if g.chance(15) { // most rows pass a generated check; this one is likely to fail the job
		k.Expr = g.Smith.Predicate(t)
	}
	return g.addCheckOf(t, k)
}

func (g *Generator) addCheckOf(t *smith.Table, k *smith.Check) *Change {
	effects := serial.Change{Names: []string{k.Name}, Transient: []string{codeCheck, classData}}
	return alterTable(t, "ADD "+k.Definition()+g.notValid(), effects, func() {
		if lists.ContainsAll(t.Columns, k.Expr.Columns) {
			t.Checks = append(t.Checks, k)
		}
	})
}

func (g *Generator) addForeignKey(t *smith.Table) *Change {
	if t == g.large || len(t.ForeignKeys) >= maxForeignKeys {
		return nil
	}
	f := g.Smith.NewForeignKey(t)
	if f == nil {
		return nil
	}
	return g.addForeignKeyOf(t, f)
}

func (g *Generator) addForeignKeyOf(t *smith.Table, f *smith.ForeignKey) *Change {
	tables := []string{t.Name, f.Parent.Name}
	effects := serial.Change{Names: []string{f.Name, f.Parent.Name}, Transient: []string{codeForeignKey}, Writes: tables}
	c := alterTable(t, "ADD "+f.Definition()+g.notValid(), effects, func() {
		if lists.ContainsAll(t.Columns, f.Columns) && lists.ContainsAll(f.Parent.Columns, f.ParentColumns) && slices.Contains(g.Tables(), f.Parent) {
			t.ForeignKeys = append(t.ForeignKeys, f)
		}
	})
	// Under a job, each node starts to cascade when it learns of the constraint, so the first
	// cascade has no place in a serial order.
	c.NeedsTxn = changesRows(f.OnDelete) || changesRows(f.OnUpdate)
	return c
}

func changesRows(action string) bool {
	return action != "" && action != "NO ACTION" && action != "RESTRICT"
}

func (g *Generator) dropConstraint(t *smith.Table) *Change {
	if k := pick(g, t.Checks); k != nil && g.chance(60) {
		return alterTable(t, "DROP CONSTRAINT "+g.optional(20, "IF EXISTS ")+k.Name, serial.Change{}, func() { remove(&t.Checks, k) })
	}
	if f := pick(g, t.ForeignKeys); f != nil {
		effects := serial.Change{Names: []string{f.Parent.Name}, Writes: []string{t.Name, f.Parent.Name}}
		return alterTable(t, "DROP CONSTRAINT "+f.Name, effects, func() { remove(&t.ForeignKeys, f) })
	}
	return nil
}

func (g *Generator) validateConstraint(t *smith.Table) *Change {
	names := slices.Concat(
		lists.Map(t.Checks, func(k *smith.Check) string { return k.Name }),
		lists.Map(t.ForeignKeys, func(f *smith.ForeignKey) string { return f.Name }))
	if len(names) == 0 {
		return nil
	}
	return alterTable(t, "VALIDATE CONSTRAINT "+pick(g, names), serial.Change{}, nil)
}

// alterPrimaryKey usually extends the key or changes its directions, which cannot fail. The old
// key stays as a unique index.
func (g *Generator) alterPrimaryKey(t *smith.Table) *Change {
	key := g.keyColumns(t, func(c *smith.Column) bool { return (c.NotNull || g.chance(10)) && !inPrimaryKey(t, c) })
	if old := rowKey(t); len(old) > 0 && g.chance(85) {
		key = key[:min(len(key), max(0, 3-len(old)), g.intN(2))]
		for _, c := range old {
			key = slices.Insert(key, g.intN(len(key)+1), smith.IndexColumn{Column: c})
		}
	}
	return g.setPrimaryKey(t, key)
}

// setPrimaryKey returns the change to a key, with random directions. It returns nil if the key is empty.
func (g *Generator) setPrimaryKey(t *smith.Table, key []smith.IndexColumn) *Change {
	if len(key) == 0 || len(t.Indexes) >= maxIndexes {
		return nil
	}
	for i := range key {
		key[i].Desc = g.chance(30)
	}
	effects := serial.Change{Transient: []string{codeUnique}, Writes: []string{t.Name}}
	change := alterTable(t, "ALTER PRIMARY KEY USING COLUMNS ("+smith.KeyList(key)+")", effects, func() {
		if len(t.PrimaryKey) > 0 {
			name := sqlname.Stored(t.Name)
			for _, k := range t.PrimaryKey {
				name += "_" + sqlname.Stored(k.Column.Name)
			}
			old := &smith.Index{Name: sqlname.Quote(name + "_key"), Unique: true, Columns: t.PrimaryKey}
			t.Indexes, g.implicit = append(t.Indexes, old), append(g.implicit, old)
		}
		for _, k := range key {
			k.Column.NotNull = true
		}
		t.PrimaryKey = key
	})
	change.Copies = true
	return change
}

// rowKey returns the columns of the primary key, or nil if their values differ on the reference.
func rowKey(t *smith.Table) []*smith.Column {
	key := columnsOfKey(t.PrimaryKey)
	if len(key) == 0 || !lists.ContainsAll(visibleColumns(t), key) {
		return nil
	}
	return key
}
