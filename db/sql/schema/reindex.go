package schema

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// ReindexTables returns the tables that a REINDEX concerns. The user must own the named object.
func (c *Catalog) ReindexTables(s *tree.Reindex) ([]*catalog.Table, error) {
	if s.Kind == "INDEX" || s.Kind == "TABLE" {
		t, err := reindexRelation(c, s)
		if err == nil && s.Concurrently {
			err = checkConcurrentReindex(c, t, s)
		}
		if err != nil || t.Kind == catalog.VirtualKind {
			return nil, err
		}
		return []*catalog.Table{t}, c.view.CheckOwner(&t.Header, "table")
	}
	db, err := c.view.Database("")
	if err != nil {
		return nil, err
	}
	tables := slices.DeleteFunc(slices.Clone(c.Tables(db.ID)), func(t *catalog.Table) bool { return !isIndexable(t) || s.Kind == "SYSTEM" })
	switch {
	case s.Kind == "SCHEMA":
		schema, err := c.view.Schema(db, s.Name.Table)
		if err != nil {
			return nil, err
		}
		return slices.DeleteFunc(tables, func(t *catalog.Table) bool { return t.Schema != schema.ID }), c.view.CheckOwner(&schema.Header, "schema")
	case s.Kind == "SYSTEM" && s.Concurrently:
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "cannot reindex system catalogs concurrently")
	case s.Name.Table != db.Name:
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "can only reindex the currently open database")
	}
	return tables, c.view.CheckOwner(&db.Header, "database")
}

// reindexRelation resolves REINDEX INDEX and REINDEX TABLE. In PostgreSQL indexes are relations, so
// an unknown one has the error of an unknown table.
func reindexRelation(c *Catalog, s *tree.Reindex) (*catalog.Table, error) {
	t, err := c.Table(s.Name)
	switch isIndex := c.HasIndex(s.Name); {
	case isIndex && s.Kind == "INDEX":
		t, _, err = c.Index(s.Name)
	case !isIndex && err != nil:
	case s.Kind == "INDEX":
		err = sqlstate.New(sqlstate.WrongObjectType, "%q is not an index", s.Name.Table)
	case err != nil || !isIndexable(t):
		err = sqlstate.New(sqlstate.WrongObjectType, "%q is not a table or materialized view", s.Name.Table)
	}
	return t, err
}

func isIndexable(t *catalog.Table) bool { return t.Kind != catalog.ViewKind && t.Sequence == nil }

// checkConcurrentReindex refuses what PostgreSQL cannot rebuild concurrently.
func checkConcurrentReindex(c *Catalog, t *catalog.Table, s *tree.Reindex) error {
	if t.Kind == catalog.VirtualKind {
		return sqlstate.New(sqlstate.FeatureNotSupported, "cannot reindex system catalogs concurrently")
	}
	if _, x, err := c.Index(s.Name); err == nil && x.Exclusion != nil {
		return sqlstate.New(sqlstate.FeatureNotSupported, "concurrent index creation for exclusion constraints is not supported")
	}
	return nil
}
