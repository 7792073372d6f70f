package virtual

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
)

// constraint is one constraint of a table, of whatever kind.
type constraint struct {
	name    string
	letter  string // of pg_constraint: p, u, c, f
	kind    string // "PRIMARY KEY", "UNIQUE", "CHECK", "FOREIGN KEY"
	details string // as PostgreSQL's pg_get_constraintdef gives it
	columns []catalog.ColumnID
	index   *catalog.Index      // of p and u
	foreign *catalog.ForeignKey // of f
	check   string              // of c
	valid   bool
	comment string

	noInherit            bool // of c
	deferrable, deferred bool
}

// constraints are those of a table, by name.
func (s *Source) constraints(t *catalog.Table) []constraint {
	var all []constraint
	for i, x := range public(t) {
		if t.Kind != catalog.TableKind || i > 0 && !x.IsUnique() || i == 0 && hiddenKey(t) || i > 0 && s.postgres() && !x.Constraint {
			continue
		}
		c := constraint{name: x.Name, letter: "u", kind: "UNIQUE", index: x, valid: true, comment: x.ConstraintComment}
		if i == 0 || x == t.DeferrablePrimaryKey() {
			c.letter, c.kind = "p", "PRIMARY KEY"
		}
		for _, k := range x.Named() {
			c.columns = append(c.columns, k.Column)
		}
		if c.details = c.kind + nullsClause(x) + " (" + s.keyColumns(t, x) + ")"; s.postgres() {
			c.details = c.kind + nullsClause(x) + " " + s.postgresKey(t, x)
		}
		c.deferrable, c.deferred = x.Deferrable != nil, x.Deferrable != nil && x.Deferrable.Deferred
		c.details += deferrability(c.deferrable, c.deferred)
		all = append(all, c)
	}
	for i := range t.Uniques {
		u := &t.Uniques[i]
		all = append(all, constraint{name: u.Name, letter: "u", kind: "UNIQUE", columns: u.Columns, valid: u.Valid, comment: t.ConstraintComments[u.ID], details: s.withoutIndex(t, u)})
	}
	for i := range t.Checks {
		c := &t.Checks[i]
		check, details := s.shown(c.Expr), "CHECK (("+s.shown(c.Expr)+"))"
		if s.postgres() {
			check = s.expression(t, c.Expr)
			details = "CHECK (" + check + ")"
		}
		if c.NoInherit {
			details += " NO INHERIT"
		}
		all = append(all, constraint{name: c.Name, noInherit: c.NoInherit, letter: "c", kind: "CHECK", columns: c.Columns, valid: c.Valid,
			comment: t.ConstraintComments[c.ID], check: check, details: details})
	}
	for i := range t.ForeignKeys {
		f := &t.ForeignKeys[i]
		all = append(all, constraint{name: f.Name, letter: "f", kind: "FOREIGN KEY", columns: f.Columns, valid: f.Valid, foreign: f, details: s.foreignKey(t, f),
			deferrable: f.Deferrable, deferred: f.Deferred, comment: t.ConstraintComments[f.ID]})
	}
	for i := range all {
		if !all[i].valid && s.postgres() {
			all[i].details += " NOT VALID"
		}
	}
	slices.SortStableFunc(all, func(a, b constraint) int { return cmp.Compare(a.name, b.name) })
	return all
}

// keyColumns lists the columns of an index with their directions. An expression stands for the column that was made for it.
func (s *Source) keyColumns(t *catalog.Table, x *catalog.Index) string {
	var parts []string
	for _, k := range x.Named() {
		c := t.Column(k.Column)
		part := tree.Quote(c.Name)
		if indexed(c) {
			part = "(" + s.shown(c.Computed) + ")"
		}
		parts = append(parts, part+s.keyOptions(t, x, k))
	}
	return strings.Join(parts, ", ")
}

var actionNames = map[catalog.Action]string{catalog.Restrict: "RESTRICT", catalog.Cascade: "CASCADE", catalog.SetNull: "SET NULL", catalog.SetDefault: "SET DEFAULT"}

func (s *Source) foreignKey(t *catalog.Table, f *catalog.ForeignKey) string {
	text := "FOREIGN KEY (" + columnNames(t, f.Columns) + ") REFERENCES "
	if to, err := s.Catalog.TableByID(f.RefTable); err == nil {
		text += s.nameFor(t, to) + "(" + columnNames(to, f.RefColumns) + ")"
	}
	if f.Full {
		text += " MATCH FULL"
	}
	var actions []string
	if a := actionNames[f.OnDelete]; a != "" {
		if f.Kept != nil {
			a += " (" + columnNames(t, f.SetColumns()) + ")"
		}
		actions = append(actions, " ON DELETE "+a)
	}
	if a := actionNames[f.OnUpdate]; a != "" {
		actions = append(actions, " ON UPDATE "+a)
	}
	if s.postgres() {
		slices.Reverse(actions)
	}
	return text + strings.Join(actions, "") + deferrability(f.Deferrable, f.Deferred)
}

// nameFor is the name of a table to which another one refers, with as much before it as is needed there.
func (s *Source) nameFor(from, t *catalog.Table) string {
	if s.postgres() {
		return s.relationName(t)
	}
	n := s.Catalog.FullName(t)
	if t.Database == from.Database {
		n.Catalog = ""
		if n.Schema == "public" {
			n.Schema = ""
		}
	}
	return tree.String(n)
}

// indexDefinition is CREATE INDEX for an index.
func (s *Source) indexDefinition(t *catalog.Table, x *catalog.Index) string {
	text := "CREATE "
	if x.IsUnique() {
		text += "UNIQUE "
	}
	text += "INDEX " + tree.Quote(x.Name) + " ON "
	if t.PartitionKey != nil {
		text += "ONLY "
	}
	if !s.postgres() {
		return text + tree.String(s.Catalog.FullName(t)) + " USING " + x.AccessMethod() + " (" + s.keyColumns(t, x) + ")" + s.indexTail(t, x)
	}
	text += s.qualifiedName(t) + " USING " + x.AccessMethod() + " " + s.postgresKey(t, x) + nullsClause(x)
	if x.Predicate != "" {
		text += " WHERE " + s.expression(t, x.Predicate)
	}
	return text
}

// indexTail is what follows the columns of an index.
func (s *Source) indexTail(t *catalog.Table, x *catalog.Index) string {
	text := shardClause(x)
	if len(x.Storing) > 0 {
		text += " STORING (" + columnNames(t, x.Storing) + ")"
	}
	if text += nullsClause(x); x.Predicate != "" {
		text += " WHERE " + s.shown(x.Predicate)
	}
	return text
}

func nullsClause(x *catalog.Index) string {
	if x.NullsNotDistinct {
		return " NULLS NOT DISTINCT"
	}
	return ""
}

// create is the statement that makes a table, view or sequence as it is.
func (s *Source) create(t *catalog.Table) string {
	name := s.schemaPrefix(t) + tree.Quote(t.Name)
	switch t.Kind {
	case catalog.ViewKind, catalog.MaterializedViewKind:
		materialized := ""
		if t.Kind == catalog.MaterializedViewKind {
			materialized = "MATERIALIZED "
		}
		var names []string
		for _, c := range shown(t) {
			if !c.Hidden {
				names = append(names, tree.Quote(c.Name))
			}
		}
		return "CREATE " + materialized + "VIEW " + name + " (" + strings.Join(names, ", ") + ") AS " + t.View.Query
	case catalog.SequenceKind:
		q := t.Sequence
		text := fmt.Sprintf("CREATE SEQUENCE %s MINVALUE %d MAXVALUE %d INCREMENT %d START %d", name, q.Min, q.Max, q.Increment, q.Start)
		if q.Virtual {
			text += " VIRTUAL"
		}
		return text
	}
	return s.createTable(t) + s.separateIndexes(t) + s.comments(t)
}

// schemaPrefix returns the schema of t and a dot, or "" if statements find t without it.
func (s *Source) schemaPrefix(t *catalog.Table) string {
	if t.Kind == catalog.VirtualKind || t.Temporary {
		return ""
	}
	if schema := s.Catalog.FullName(t).Schema; schema != "public" {
		return tree.Quote(schema) + "."
	}
	return ""
}

func (s *Source) createTable(t *catalog.Table) string {
	var lines []string
	for _, c := range shown(t) {
		if !c.Hidden {
			lines = append(lines, s.columnDefinition(c))
		} else if !implicitColumn(t, c) {
			lines = append(lines, s.columnDefinition(c)+" NOT VISIBLE")
		}
	}
	if t.Kind == catalog.TableKind && !hiddenKey(t) {
		lines = append(lines, "CONSTRAINT "+tree.Quote(t.Indexes[0].Name)+" PRIMARY KEY ("+s.keyColumns(t, &t.Indexes[0])+")"+shardClause(t.Primary()))
	}
	for i := range t.ForeignKeys {
		lines = append(lines, "CONSTRAINT "+tree.Quote(t.ForeignKeys[i].Name)+" "+s.foreignKey(t, &t.ForeignKeys[i]))
	}
	for i, x := range public(t) {
		if x.Exclusion != nil {
			lines = append(lines, "CONSTRAINT "+tree.Quote(x.Name)+" "+s.exclusionConstraint(t, x).details)
			continue
		}
		if d := x.Deferrable; d != nil {
			kind := map[bool]string{true: " PRIMARY KEY (", false: " UNIQUE ("}[d.Primary]
			lines = append(lines, "CONSTRAINT "+tree.Quote(x.Name)+kind+s.keyColumns(t, x)+")"+s.indexTail(t, x)+deferrability(true, d.Deferred))
			continue
		}
		unique := ""
		if x.Unique {
			unique = "UNIQUE "
		} else if x.Inverted {
			unique = "INVERTED "
		}
		if i > 0 && x.Method == "" {
			lines = append(lines, unique+"INDEX "+tree.Quote(x.Name)+" ("+s.keyColumns(t, x)+")"+s.indexTail(t, x))
		}
	}
	for _, f := range families(t) {
		lines = append(lines, "FAMILY "+tree.Quote(f.Name)+" ("+columnNames(t, f.Columns)+")")
	}
	for i := range t.Checks {
		if c := &t.Checks[i]; c.State == catalog.Public || !c.Valid {
			line := "CONSTRAINT " + tree.Quote(c.Name) + " CHECK (" + s.shown(c.Expr) + ")"
			if c.NoInherit {
				line += " NO INHERIT"
			}
			lines = append(lines, line)
		}
	}
	for i := range t.Uniques {
		lines = append(lines, "CONSTRAINT "+tree.Quote(t.Uniques[i].Name)+" "+s.withoutIndex(t, &t.Uniques[i]))
	}
	temporary := ""
	if t.Temporary {
		temporary = "TEMP "
	}
	return "CREATE " + temporary + "TABLE " + s.schemaPrefix(t) + tree.Quote(t.Name) + " (\n\t" + strings.Join(lines, ",\n\t") + "\n)" + s.interleave(t) + locality(t) + s.hierarchyClauses(t)
}

// implicitColumn reports whether CREATE TABLE adds a hidden column by itself.
func implicitColumn(t *catalog.Table, c *catalog.Column) bool {
	return indexed(c) || c.IsShard() || c.Default == catalog.HomeOfRow && t.ByRow() || len(t.Indexes) > 0 && hiddenKey(t) && strings.HasPrefix(c.Name, "rowid")
}

// withoutIndex returns the definition of a unique constraint that no index enforces, including its predicate.
func (s *Source) withoutIndex(t *catalog.Table, u *catalog.Unique) string {
	text := "UNIQUE WITHOUT INDEX (" + columnNames(t, u.Columns) + ")"
	if u.Predicate != "" {
		text += " WHERE " + s.shown(u.Predicate)
	}
	return text
}

func (s *Source) interleave(t *catalog.Table) string {
	if t.Interleave == nil {
		return ""
	}
	parent, err := s.Catalog.TableByID(t.Interleave.Parent)
	if err != nil {
		return "" // it was dropped
	}
	return " INTERLEAVE IN PARENT " + s.nameFor(t, parent) + " (" + columnNames(t, t.Interleave.Columns) + ")"
}

// families are the column families as CockroachDB would have them: what was written, and the rest in the first one.
func families(t *catalog.Table) []catalog.Family {
	if t.Kind != catalog.TableKind {
		return nil
	}
	all := slices.Clone(t.Families)
	if len(all) == 0 {
		all = []catalog.Family{{Name: "primary"}}
	}
	var in []catalog.ColumnID
	for _, f := range all {
		in = append(in, f.Columns...)
	}
	for _, c := range shown(t) {
		if !slices.Contains(in, c.ID) && !c.Virtual && !c.IsShard() {
			all[0].Columns = append(all[0].Columns[:len(all[0].Columns):len(all[0].Columns)], c.ID)
		}
	}
	for i := range all {
		all[i].Columns = slices.DeleteFunc(slices.Clone(all[i].Columns), func(id catalog.ColumnID) bool { return t.Column(id) == nil })
		if all[i].Name == "" {
			all[i].Name = fmt.Sprintf("fam_%d_%s", i, strings.ReplaceAll(columnNames(t, all[i].Columns), ", ", "_"))
		}
	}
	return slices.DeleteFunc(all, func(f catalog.Family) bool { return len(f.Columns) == 0 })
}

// hiddenKey reports whether the primary key is the hidden column that stands for a missing one.
func hiddenKey(t *catalog.Table) bool {
	if len(t.Indexes) == 0 || len(t.Indexes[0].Named()) != 1 {
		return len(t.Indexes) == 0
	}
	c := t.Column(t.Indexes[0].Named()[0].Column)
	return c != nil && c.Hidden && strings.HasPrefix(c.Name, "rowid")
}

// sequenceDefault is the default of a SERIAL column, whose sequence stands in the same schema.
var sequenceDefault = regexp.MustCompile(`^nextval\('public\.([^']*)'::regclass\)$`)

func (s *Source) columnDefinition(c *catalog.Column) string {
	text := tree.Quote(c.Name) + " " + s.typeSQL(c.Type)
	if c.NotNull {
		text += " NOT NULL"
	} else {
		text += " NULL"
	}
	if c.Default != "" && c.Identity == "" {
		text += " DEFAULT " + sequenceDefault.ReplaceAllString(s.shown(c.Default), "nextval('$1')")
	}
	if c.OnUpdate != "" {
		text += " ON UPDATE " + s.shown(c.OnUpdate)
	}
	if c.Identity != "" {
		text += " GENERATED " + c.Identity + " AS IDENTITY"
	}
	switch {
	case c.Computed != "" && c.Virtual:
		text += " AS (" + s.shown(c.Computed) + ") VIRTUAL"
	case c.Computed != "":
		text += " AS (" + s.shown(c.Computed) + ") STORED"
	}
	return text
}

func locality(t *catalog.Table) string {
	l := t.Locality
	if l == nil {
		return ""
	}
	if l.Kind == catalog.ByTable && l.Region == "" {
		return " LOCALITY REGIONAL BY TABLE IN PRIMARY REGION"
	}
	out := &tree.Locality{Kind: l.Kind, Region: l.Region}
	if c := t.Column(l.Column); c != nil && l.Kind == "ROW" && !c.Hidden {
		out.Column = c.Name
	}
	return strings.Replace(tree.String(&tree.SetLocality{Locality: out}), "SET ", " ", 1)
}

// comments are the COMMENT statements behind a table.
func (s *Source) comments(t *catalog.Table) string {
	var b strings.Builder
	say := func(kind, name, comment string) {
		if comment != "" {
			b.WriteString(";\nCOMMENT ON " + kind + " " + name + " IS " + tree.QuoteText(comment))
		}
	}
	name := s.schemaPrefix(t) + tree.Quote(t.Name)
	say("TABLE", name, t.Comment)
	for _, c := range shown(t) {
		say("COLUMN", name+"."+tree.Quote(c.Name), c.Comment)
	}
	for _, x := range public(t) {
		say("INDEX", s.schemaPrefix(t)+tree.Quote(x.Name), x.Comment)
	}
	return b.String()
}

// grants lists who may do what with a thing: its owner is not listed, the roles that may do everything are.
func grants(h *catalog.Header) []catalog.Grant {
	all := []catalog.Grant{{Role: schema.Admin, Privileges: catalog.All}, {Role: schema.Root, Privileges: catalog.All}}
	for _, g := range h.Grants {
		g.Role = g.Grantee()
		if i := slices.IndexFunc(all, func(other catalog.Grant) bool { return other.Role == g.Role }); i >= 0 {
			all[i].Privileges |= g.Privileges
		} else if g.Role != "" {
			all = append(all, g)
		}
	}
	slices.SortStableFunc(all, func(a, b catalog.Grant) int { return cmp.Compare(a.Role, b.Role) })
	return all
}
