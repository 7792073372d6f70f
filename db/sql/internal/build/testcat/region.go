package testcat

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// regions gives the catalog, which is one database, the regions that CREATE DATABASE names.
func (c *Catalog) regions(s *tree.CreateDatabase) error {
	if s.Regions == nil {
		return nil
	}
	c.primary = s.Regions.Primary
	all := slices.Clone(s.Regions.Names)
	if !slices.Contains(all, c.primary) {
		all = append(all, c.primary)
	}
	slices.Sort(all)
	return c.Apply(&tree.CreateType{Name: tree.TableName{Table: catalog.RegionType}, Labels: all})
}

// PrimaryRegion is that of the database.
func (c *Catalog) PrimaryRegion(*catalog.Table) string { return c.primary }

// locate gives a table without indexes its locality, and the column of a row's region.
func (c *Catalog) locate(t *catalog.Table, l *tree.Locality) error {
	if l == nil {
		return nil
	}
	t.Locality = &catalog.Locality{Kind: l.Kind, Region: l.Region, As: l.Column}
	if !t.ByRow() {
		return nil
	}
	e := c.enums[catalog.RegionType]
	if e == nil {
		return sqlstate.New(sqlstate.InvalidTableDefinition, "the database has no regions")
	}
	col := t.ColumnNamed(l.Column)
	if col == nil {
		t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: catalog.RegionColumn, Type: build.EnumType(e), State: catalog.Public, Hidden: true, Default: catalog.HomeOfRow})
		t.NextColumn++
		col = &t.Columns[len(t.Columns)-1]
	}
	col.NotNull = true
	t.Locality.Column = col.ID
	return nil
}
