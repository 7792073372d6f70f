package alter

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
)

// rewriteKind is a family of changes in a rewrite trial. A rival is a change that runs between two
// steps of another change's job.
type rewriteKind struct {
	name                   string
	jobWeight, rivalWeight int
	// generate returns nil if the table offers no opportunity.
	generate func(r *rewrite) *Change
}

func rewriteKinds() []rewriteKind {
	return []rewriteKind{
		{"alter primary key", 26, 6, (*rewrite).changePrimaryKey},
		{"locality", 50, 8, (*rewrite).changeLocality},
		{"unique index", 12, 4, func(r *rewrite) *Change { return r.createIndex(true) }},
		{"create index", 7, 6, func(r *rewrite) *Change { return r.createIndex(false) }},
		{"add unique", 2, 3, onColumn((*Generator).addUnique)},
		{"unique without index", 3, 2, (*rewrite).addUniqueWithoutIndex},
		{"alter type", 18, 8, onColumn((*Generator).alterType)},
		{"add column", 15, 6, (*rewrite).addFilledColumn},
		{"add indexed column", 5, 2, (*rewrite).addIndexedColumn},
		{"drop column", 9, 12, onColumn((*Generator).dropColumn)},
		{"drop index", 4, 12, (*rewrite).dropIndex},
		{"add check", 3, 3, (*rewrite).addRangeCheck},
		{"reference to a parent", 8, 2, func(r *rewrite) *Change { return r.referenceParent(r.g.chance(20)) }},
		{"reference from a child", 5, 4, func(r *rewrite) *Change { return r.referenceFromChild(r.g.chance(20)) }},
		{"remove a referenced key", 5, 90, (*rewrite).removeReferencedKey},
		{"column nullability", 0, 14, onColumn((*Generator).alterNullability)},
		{"column default", 0, 3, onColumn((*Generator).alterDefault)},
		{"column option", 0, 2, (*rewrite).dropStored},
		{"drop what the job adds", 0, 8, (*rewrite).dropUnfinished},
		{"repeat the job", 0, 2, (*rewrite).repeatJob},
		{"on update", 0, 2, (*rewrite).setOnUpdate},
		{"drop constraint", 0, 4, onColumn((*Generator).dropConstraint)},
		{"validate constraint", 1, 2, onColumn((*Generator).validateConstraint)},
		{"rename", 0, 6, onColumn((*Generator).rename)},
		{"truncate", 0, 3, (*rewrite).truncate},
		{"enum", 0, 6, (*rewrite).changeEnum},
		{"dependent object", 0, 5, (*rewrite).addObject},
	}
}

// onColumn aims a generator of independent changes at the trial's column.
func onColumn(generate func(*Generator, *smith.Table) *Change) func(*rewrite) *Change {
	return func(r *rewrite) *Change {
		if r.column.Counter { // writes find their rows by it
			return nil
		}
		return r.g.focused(r.column, func() *Change { return generate(r.g, r.table) })
	}
}

// focused calls generate with a focus on c.
func (g *Generator) focused(c *smith.Column, generate func() *Change) *Change {
	g.focus = c
	defer func() { g.focus = nil }()
	return generate()
}

// anyColumn returns a column other than the region, and seldom the counter.
func (r *rewrite) anyColumn() *smith.Column {
	columns := lists.Filter(r.table.Columns[1:], func(c *smith.Column) bool { return !r.g.isRegionColumn(c) })
	if len(columns) == 0 || r.g.chance(10) {
		return r.candidates[0]
	}
	return pick(r.g, columns)
}

// drawChange returns a change of a random kind, which aims at the result of column.
func (r *rewrite) drawChange(weight func(rewriteKind) int, column func() *smith.Column) *Change {
	kinds := rewriteKinds()
	weights := lists.Map(kinds, weight)
	for {
		k := kinds[sampling.Weighted(r.g.Smith.Rand, weights...)]
		r.column = column()
		// A generator sets Kind if it returns a change of another kind.
		if c := k.generate(r); c != nil && c.Kind == "" {
			c.Kind = k.name
			return c
		}
	}
}

func (r *rewrite) nextJob() *Step {
	r.job = nil
	r.job = r.drawChange(func(k rewriteKind) int { return k.jobWeight }, r.anyColumn)
	return &Step{Change: r.job}
}

// nextRival returns a change that usually concerns the same column as the running job.
func (r *rewrite) nextRival() *Step {
	job, column := r.job, r.column
	c := r.drawChange(func(k rewriteKind) int { return k.rivalWeight }, func() *smith.Column {
		if r.has(column) && r.g.chance(75) {
			return column
		}
		return r.anyColumn()
	})
	r.column = column
	r.spaces.rivals.AddValue(0, job.Kind)
	return &Step{Change: c, count: func(bool) { r.spaces.rivals.Fill(job.Kind, c.Kind) }}
}

// changePrimaryKey prefers a NOT NULL column, since any other prevents the job.
func (r *rewrite) changePrimaryKey() *Change {
	suitable := lists.Filter(r.candidates, func(c *smith.Column) bool { return r.has(c) && c.NotNull && !inPrimaryKey(r.table, c) })
	if r.job == nil && len(suitable) > 0 && r.g.chance(85) {
		r.column = pick(r.g, suitable)
	}
	r.column = r.candidate()
	return r.g.setPrimaryKey(r.table, r.uniqueKey(r.column, true))
}

// changeLocality returns a change that adds, removes or replaces the region at the start of every key.
func (r *rewrite) changeLocality() *Change {
	byRow := func(c *Change) string {
		_, locality, _ := strings.Cut(c.Statements[0].SQL, " SET LOCALITY ")
		return sqltext.If(strings.HasPrefix(locality, "REGIONAL BY ROW"), locality)
	}
	c := drawUntil(func() *Change { return r.g.setLocality(r.table) }, func(c *Change) bool { return byRow(c) != r.byRow })
	if c == nil {
		return nil
	}
	apply := c.Apply
	c.Apply = func() {
		r.byRow = byRow(c)
		apply()
	}
	return c
}

func (r *rewrite) createIndex(unique bool) *Change {
	if unique {
		r.column = r.candidate()
	}
	return r.g.createIndexOf(r.table, r.newIndex(unique))
}

func (r *rewrite) addUniqueWithoutIndex() *Change {
	r.column = r.candidate()
	x := &smith.Index{Name: r.g.Smith.Name("u"), Unique: true, Columns: []smith.IndexColumn{{Column: r.column}}}
	if r.g.chance(60) {
		x.Where = r.inGroups()
	}
	return r.g.addUniqueOf(r.table, x, true)
}

// addFilledColumn adds a column, usually of a kind that needs a backfill.
func (r *rewrite) addFilledColumn() *Change {
	g := r.g
	kind := pick(g, []string{"stored", "stored", "volatile", "volatile", pick(g, columnKinds())})
	inputs := &smith.Table{Columns: []*smith.Column{r.column}}
	c := drawUntil(func() *smith.Column { return g.Smith.NewColumn(inputs) }, func(c *smith.Column) bool { return strings.HasPrefix(columnKind(c), kind) })
	if c == nil {
		return nil
	}
	return g.addColumnOf(r.table, c)
}

// addIndexedColumn adds a column and an index on it in one transaction.
func (r *rewrite) addIndexedColumn() *Change {
	kind := pick(r.g, columnKinds())
	c := drawUntil(func() *smith.Column { return r.g.Smith.NewColumn(r.table) }, func(c *smith.Column) bool { return columnKind(c) == kind })
	if c == nil {
		return nil
	}
	r.column = c
	column, index := r.g.addColumnOf(r.table, c), r.createIndex(false)
	return &Change{Statements: slices.Concat(column.Statements, index.Statements), Apply: func() {
		column.Commit()
		index.Commit()
	}}
}

// dropIndex prefers an index that has the trial's column.
func (r *rewrite) dropIndex() *Change {
	indexes := r.g.namedIndexes(r.table)
	if using := lists.Filter(indexes, func(x *smith.Index) bool { return x.Uses(r.column) }); len(using) > 0 {
		indexes = using
	}
	if len(indexes) == 0 {
		return nil
	}
	return r.g.dropIndexOf(r.table, pick(r.g, indexes))
}

// addRangeCheck adds a constraint that the first rows satisfy, but not all that have moved.
func (r *rewrite) addRangeCheck() *Change {
	if !isNumber(r.column) || r.column.Unpredictable {
		return nil
	}
	format := pick(r.g, []string{"($1 >= 0)", fmt.Sprintf("($1 < %d)", candidateValues), "($1 IS NOT NULL)"})
	return r.g.addCheckOf(r.table, &smith.Check{Name: r.g.Smith.Name("ck"), Expr: smith.Expr{Format: format, Columns: []*smith.Column{r.column}}})
}

// removeReferencedKey drops an index or a column that the latest foreign key may need.
// As a rival, it prefers the job that adds that key.
func (r *rewrite) removeReferencedKey() *Change {
	g, f := r.g, r.reference
	if f == nil {
		return nil
	}
	if r.job != nil && !strings.Contains(r.job.command, f.Name) && g.chance(93) {
		return nil
	}
	x := pick(g, lists.Filter(g.namedIndexes(f.Parent), func(x *smith.Index) bool { return x.Unique && inKey(x.Columns, f.ParentColumns[0]) }))
	if x == nil {
		return nil
	}
	column := pick(g, slices.Concat(f.ParentColumns, x.Storing))
	generate := func() *Change { return g.dropIndexOf(f.Parent, x) }
	if !column.Counter && g.chance(70) {
		generate = func() *Change { return g.dropColumn(f.Parent) }
	}
	cascades := g.chance(60)
	return g.focused(column, func() *Change {
		return drawUntil(generate, func(c *Change) bool { return strings.HasSuffix(c.Statements[0].SQL, " CASCADE") == cascades })
	})
}

// setOnUpdate adds an ON UPDATE clause, which a client's update must apply and a backfill must not.
func (r *rewrite) setOnUpdate() *Change {
	c := pick(r.g, lists.Filter(r.g.plainColumns(r.table), func(c *smith.Column) bool { return c != r.group && !slices.Contains(r.candidates, c) }))
	if c == nil {
		return nil
	}
	return alterTable(r.table, "ALTER COLUMN "+c.Name+" SET ON UPDATE "+r.g.Smith.Literal(c.Type), serial.Change{}, nil)
}

// dropStored makes a computed column an ordinary one.
func (r *rewrite) dropStored() *Change {
	c := pick(r.g, lists.Filter(r.table.Columns, func(c *smith.Column) bool { return columnKind(c) == "stored" }))
	if c == nil {
		return nil
	}
	return r.g.focused(c, func() *Change { return r.g.alterColumnOption(r.table) })
}

// dropUnfinished drops the column, constraint or index that the running job has not published yet.
func (r *rewrite) dropUnfinished() *Change {
	job := r.job.Statements[0]
	names := job.Change.Names
	switch {
	case r.job.added != nil:
		added := r.job.added
		return alterTable(r.table, "DROP COLUMN "+added.Name, serial.Change{}, func() { r.g.forgetColumn(r.table, added) })
	case strings.HasPrefix(r.job.command, "ADD CONSTRAINT"):
		// This makes the job fail, so the reference never gets the constraint.
		return alterTable(r.job.table, "DROP CONSTRAINT IF EXISTS "+names[0], serial.Change{}, nil)
	case strings.HasPrefix(job.SQL, "CREATE"):
		return tableChange(r.table, ddl(&serial.Change{Names: names}, "DROP INDEX %s@%s", r.table.FullName(), names[1]), nil)
	}
	return nil
}

// repeatJob returns the statement of the running job, as from a client that has lost the response.
func (r *rewrite) repeatJob() *Change {
	s := r.job.Statements[0]
	if strings.Contains(s.SQL, " IF ") { // both would succeed, and the model would change twice
		return nil
	}
	effects := *s.Change
	s.Change = &effects
	return tableChange(r.job.table, s, r.job.Apply)
}

// truncate empties the table. The following writes fill it again.
func (r *rewrite) truncate() *Change {
	names := lists.Map(r.g.Tables(), func(t *smith.Table) string { return t.Name })
	return tableChange(r.table, ddl(&serial.Change{Names: names}, "TRUNCATE %s CASCADE", r.table.FullName()), nil)
}

// changeEnum changes an enum if the table has one, or is getting one.
func (r *rewrite) changeEnum() *Change {
	hasEnum := func(c *smith.Column) bool { return c != nil && slices.Contains(r.g.Smith.Schema.Enums, c.Type.Enum) }
	if !slices.ContainsFunc(r.table.Columns, hasEnum) && !hasEnum(r.job.added) {
		return nil
	}
	return r.g.changeEnum(nil)
}

// addObject adds a view, a policy or a trigger that depends on the trial's column.
func (r *rewrite) addObject() *Change {
	if r.column.Unpredictable {
		return nil
	}
	return pick(r.g, []func() *Change{r.addView, r.addPolicy, r.addTrigger})()
}
