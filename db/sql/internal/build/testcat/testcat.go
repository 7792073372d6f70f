// Package testcat is a catalog in memory, made by DDL statements: for tests of the optimizer, and of
// tests that need descriptors without a cluster.
package testcat

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Catalog implements catalog.Reader.
type Catalog struct {
	tables   map[string]*catalog.Table
	byID     map[catalog.ID]*catalog.Table
	all      []*catalog.Table
	enums    map[string]*catalog.Enum
	enumByID map[catalog.ID]*catalog.Enum
	stats    map[catalog.ID]*catalog.Statistics
	next     catalog.ID
	primary  string // region
}

// New returns an empty catalog.
func New() *Catalog {
	return &Catalog{tables: map[string]*catalog.Table{}, byID: map[catalog.ID]*catalog.Table{}, enums: map[string]*catalog.Enum{}, enumByID: map[catalog.ID]*catalog.Enum{}, stats: map[catalog.ID]*catalog.Statistics{}, next: 100}
}

// Exec runs DDL statements: CREATE TABLE, INDEX, VIEW and TYPE, CREATE DATABASE for its regions, DROP TABLE, VIEW and INDEX. Others fail.
func (c *Catalog) Exec(sql string) error {
	stmts, err := parser.Parse(sql)
	if err != nil {
		return err
	}
	for _, s := range stmts {
		if err := c.Apply(s.Tree); err != nil {
			return fmt.Errorf("%s: %w", s.Text, err)
		}
	}
	return nil
}

// Apply runs one DDL statement.
func (c *Catalog) Apply(s tree.Statement) error {
	switch s := s.(type) {
	case *tree.CreateTable:
		return c.createTable(s)
	case *tree.CreateIndex:
		t, err := c.Table(s.Table)
		if err != nil {
			return err
		}
		t.Version++
		return c.addIndex(t, &s.IndexDef)
	case *tree.CreateView:
		t := c.newTable(s.Name.Table, catalog.ViewKind)
		t.View = &catalog.View{Query: tree.String(s.Query)}
		for _, n := range s.Columns {
			t.Columns = append(t.Columns, catalog.Column{Name: n, State: catalog.Public})
		}
		return nil
	case *tree.CreateType:
		e := &catalog.Enum{Header: catalog.Header{ID: c.id(), Name: s.Name.Table, Version: 1}}
		for i, l := range s.Labels {
			e.Labels = append(e.Labels, catalog.EnumLabel{ID: uint32(i + 1), Label: l, State: catalog.Public})
		}
		c.enums[e.Name], c.enumByID[e.ID] = e, e
		return nil
	case *tree.Drop:
		return c.drop(s)
	case *tree.CreateDatabase:
		return c.regions(s)
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "%T is not supported here", s)
}

func (c *Catalog) id() catalog.ID {
	c.next++
	return c.next
}

func (c *Catalog) newTable(name string, kind catalog.Kind) *catalog.Table {
	t := &catalog.Table{Header: catalog.Header{ID: c.id(), Name: name, Version: 1}, Kind: kind, NextColumn: 1, NextIndex: 1, NextConstraint: 1}
	c.tables[name], c.byID[t.ID], c.all = t, t, append(c.all, t)
	return t
}

func (c *Catalog) drop(s *tree.Drop) error {
	for i, n := range s.Names {
		if s.Kind == "INDEX" {
			name := n.Table
			if i < len(s.Indexes) && s.Indexes[i] != "" {
				name = s.Indexes[i]
			}
			for _, t := range c.all {
				t.Indexes = slices.DeleteFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == name })
			}
			continue
		}
		t, err := c.Table(n)
		if err != nil {
			if s.IfExists {
				continue
			}
			return err
		}
		delete(c.tables, t.Name)
	}
	return nil
}

func (c *Catalog) createTable(s *tree.CreateTable) error {
	if c.tables[s.Name.Table] != nil {
		if s.IfNotExists {
			return nil
		}
		return sqlstate.New(sqlstate.DuplicateRelation, "relation %q already exists", s.Name.Table)
	}
	t := c.newTable(s.Name.Table, catalog.TableKind)
	var cons []*tree.ConstraintDef
	for _, d := range s.Columns {
		typ, err := build.ResolveType(c, d.Type)
		if err != nil {
			return err
		}
		col := catalog.Column{ID: t.NextColumn, Name: d.Name, Type: typ, State: catalog.Public, NotNull: d.NotNull, Hidden: d.Hidden, Virtual: d.Virtual}
		t.NextColumn++
		text := func(e tree.Expr) string {
			if e == nil {
				return ""
			}
			return tree.String(e)
		}
		col.Default, col.Computed, col.OnUpdate = text(d.Default), text(d.Computed), text(d.OnUpdate)
		t.Columns = append(t.Columns, col)
		cons = append(cons, d.Constraints...)
	}
	cons = append(cons, s.Constraints...)
	if err := c.locate(t, s.Locality); err != nil {
		return err
	}
	i := slices.IndexFunc(cons, func(d *tree.ConstraintDef) bool { return d.Kind == "PRIMARY KEY" })
	if i < 0 {
		t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: "rowid", Type: types.IntType, State: catalog.Public, NotNull: true, Hidden: true, Default: "unique_rowid()"})
		t.NextColumn++
		cons = append([]*tree.ConstraintDef{{Kind: "PRIMARY KEY", Columns: []tree.IndexElem{{Name: "rowid"}}}}, cons...)
	} else {
		pk := cons[i]
		cons = append([]*tree.ConstraintDef{pk}, slices.Delete(slices.Clone(cons), i, i+1)...)
	}
	for _, d := range cons {
		if err := c.constraint(t, d); err != nil {
			return err
		}
	}
	for _, d := range s.Indexes {
		if err := c.addIndex(t, d); err != nil {
			return err
		}
	}
	return nil
}

func columns(t *catalog.Table, list []tree.IndexElem) ([]catalog.ColumnID, error) {
	var out []catalog.ColumnID
	for _, e := range list {
		col := t.ColumnNamed(e.Name)
		if col == nil {
			return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", e.Name)
		}
		out = append(out, col.ID)
	}
	return out, nil
}

func (c *Catalog) constraint(t *catalog.Table, d *tree.ConstraintDef) error {
	cols, err := columns(t, d.Columns)
	if err != nil {
		return err
	}
	name := cmp.Or(d.Name, t.Name+"_"+map[string]string{"PRIMARY KEY": "pkey", "UNIQUE": "key", "CHECK": "check", "FOREIGN KEY": "fkey"}[d.Kind])
	id := t.NextConstraint
	t.NextConstraint++
	switch d.Kind {
	case "PRIMARY KEY":
		for _, c := range cols {
			t.Column(c).NotNull = true
		}
		return c.addIndex(t, &tree.IndexDef{Name: name, Unique: true, Columns: d.Columns, Buckets: d.Buckets})
	case "UNIQUE":
		if d.NoIndex {
			t.Uniques = append(t.Uniques, catalog.Unique{ID: id, Name: name, Columns: cols, State: catalog.Public, Valid: true})
			return nil
		}
		if d.Name == "" {
			name = t.Name + "_" + d.Columns[0].Name + "_key"
		}
		return c.addIndex(t, &tree.IndexDef{Name: name, Unique: true, Columns: d.Columns, Predicate: d.Predicate, Storing: d.Storing})
	case "CHECK":
		check := catalog.Check{ID: id, Name: name, Expr: tree.String(d.Check), State: catalog.Public, Valid: true}
		for _, col := range t.Columns { // writers compute the virtual ones; too many do no harm
			if strings.Contains(check.Expr, tree.Quote(col.Name)) {
				check.Columns = append(check.Columns, col.ID)
			}
		}
		t.Checks = append(t.Checks, check)
	case "FOREIGN KEY":
		return c.foreignKey(t, d, cols, name, id)
	}
	return nil
}

func (c *Catalog) foreignKey(t *catalog.Table, d *tree.ConstraintDef, cols []catalog.ColumnID, name string, id catalog.ConstraintID) error {
	parent, err := c.Table(d.Ref.Table)
	if err != nil {
		return err
	}
	f := catalog.ForeignKey{ID: id, Name: name, Columns: cols, RefTable: parent.ID, Full: d.Ref.Match == "FULL", State: catalog.Public, Valid: true}
	for _, n := range d.Ref.Columns {
		col := parent.ColumnNamed(n)
		if col == nil {
			return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", n)
		}
		f.RefColumns = append(f.RefColumns, col.ID)
	}
	if len(f.RefColumns) == 0 {
		for _, ic := range parent.Primary().Columns {
			f.RefColumns = append(f.RefColumns, ic.Column)
		}
	}
	if len(f.RefColumns) != len(cols) {
		return sqlstate.New(sqlstate.InvalidForeignKey, "number of referencing and referenced columns for foreign key disagree")
	}
	actions := map[string]catalog.Action{"RESTRICT": catalog.Restrict, "CASCADE": catalog.Cascade, "SET NULL": catalog.SetNull, "SET DEFAULT": catalog.SetDefault}
	f.OnDelete, f.OnUpdate = actions[d.Ref.OnDelete], actions[d.Ref.OnUpdate]
	t.ForeignKeys = append(t.ForeignKeys, f)
	parent.References = append(parent.References, catalog.Reference{Table: t.ID, Constraint: id})
	return nil
}

func (c *Catalog) addIndex(t *catalog.Table, d *tree.IndexDef) error {
	ix := catalog.Index{ID: t.NextIndex, Name: d.Name, Unique: d.Unique, Inverted: d.Inverted, State: catalog.Public, Backfilled: true}
	t.NextIndex++
	if d.Predicate != nil {
		ix.Predicate = tree.String(d.Predicate)
	}
	for _, e := range d.Columns {
		if e.X != nil {
			id, err := c.expression(t, e.X)
			if err != nil {
				return err
			}
			ix.Columns = append(ix.Columns, catalog.IndexColumn{Column: id, Desc: e.Desc})
			continue
		}
		cols, err := columns(t, []tree.IndexElem{e})
		if err != nil {
			return err
		}
		ix.Columns = append(ix.Columns, catalog.IndexColumn{Column: cols[0], Desc: e.Desc})
	}
	if ix.Name == "" {
		ix.Name = t.Name + "_" + t.Column(ix.Columns[0].Column).Name + "_idx"
	}
	if d.Buckets > 0 {
		t.Shard(&ix, d.Buckets, "crdb_internal_shard_"+ix.Name, len(t.Indexes) == 0)
	}
	t.Lead(&ix)
	if len(t.Indexes) > 0 {
		for _, k := range t.Primary().Columns {
			if !slices.ContainsFunc(ix.Columns, func(x catalog.IndexColumn) bool { return x.Column == k.Column }) {
				ix.Suffix = append(ix.Suffix, k.Column)
			}
		}
	}
	for _, n := range d.Storing {
		col := t.ColumnNamed(n)
		if col == nil {
			return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", n)
		}
		ix.Storing = append(ix.Storing, col.ID)
	}
	t.Indexes = append(t.Indexes, ix)
	return nil
}

// Table implements catalog.Reader.
func (c *Catalog) Table(name tree.TableName) (*catalog.Table, error) {
	if name.ID != 0 {
		return c.TableByID(catalog.ID(name.ID))
	}
	if t := c.tables[name.Table]; t != nil {
		return t, nil
	}
	return nil, sqlstate.New(sqlstate.UndefinedTable, "relation %q does not exist", name.Table)
}

// TableByID implements catalog.Reader.
func (c *Catalog) TableByID(id catalog.ID) (*catalog.Table, error) {
	if t := c.byID[id]; t != nil {
		return t, nil
	}
	return nil, sqlstate.New(sqlstate.UndefinedTable, "relation [%d] does not exist", id)
}

// Type implements catalog.Reader.
func (c *Catalog) Type(schema, name string) (*catalog.Enum, error) {
	if e := c.enums[name]; e != nil {
		return e, nil
	}
	return nil, sqlstate.New(sqlstate.UndefinedObject, "type %q does not exist", name)
}

// TypeByID implements catalog.Reader.
func (c *Catalog) TypeByID(id catalog.ID) (*catalog.Enum, error) {
	if e := c.enumByID[id]; e != nil {
		return e, nil
	}
	return nil, sqlstate.New(sqlstate.UndefinedObject, "type [%d] does not exist", id)
}

// FullName implements catalog.Reader.
func (c *Catalog) FullName(t *catalog.Table) tree.TableName {
	return tree.TableName{Catalog: "defaultdb", Schema: "public", Table: t.Name}
}

// Statistics implements catalog.Reader.
func (c *Catalog) Statistics(t *catalog.Table) *catalog.Statistics { return c.stats[t.ID] }

// SetStatistics gives a table statistics.
func (c *Catalog) SetStatistics(t *catalog.Table, s *catalog.Statistics) { c.stats[t.ID] = s }

// Check implements catalog.Reader: everything is allowed.
func (c *Catalog) Check(*catalog.Table, catalog.Privileges) error { return nil }
