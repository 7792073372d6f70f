package regions

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// SetLocality sets the locality of a table. EnsureRegionColumn then adds the column for REGIONAL BY
// ROW.
func SetLocality(e *ddl.Statement, t *catalog.Table, l *tree.Locality) error {
	d := e.Catalog.Descriptor(t.Database).Database
	if d.PrimaryRegion == "" {
		if l == nil {
			return nil
		}
		return sqlstate.New(sqlstate.InvalidTableDefinition, "cannot set LOCALITY on a table in a database that is not multi-region enabled").
			WithHint("database must first be multi-region enabled using ALTER DATABASE %s SET PRIMARY REGION <region>", tree.Quote(d.Name))
	}
	if t.Kind != catalog.TableKind {
		return nil
	}
	t.Locality = &catalog.Locality{Kind: catalog.ByTable}
	if l == nil {
		return nil
	}
	if l.Region != "" && !slices.Contains(d.Regions, l.Region) {
		return sqlstate.New(sqlstate.InvalidTableDefinition, "region %q has not been added to database %q", l.Region, d.Name).
			WithHint("available regions: %s", strings.Join(d.Regions, ", "))
	}
	t.Locality.Kind = l.Kind
	t.Locality.Region = l.Region
	t.Locality.As = l.Column
	return nil
}

// EnsureRegionColumn finds or adds the region column of a REGIONAL BY ROW table, and makes it the
// first column of each index.
func EnsureRegionColumn(e *ddl.Statement, t *catalog.Table) error {
	if !t.ByRow() || t.Locality.Column != 0 {
		return nil
	}
	typ, err := regionsType(e, t)
	if err != nil {
		return err
	}
	as := t.Locality.As
	if as == "" {
		as = catalog.RegionColumn
	}
	c := t.ColumnNamed(as)
	switch {
	case c == nil && t.Locality.As != "":
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", as)
	case c == nil:
		t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: as, Type: typ, State: catalog.Public, NotNull: true, Hidden: true, Default: catalog.HomeOfRow})
		t.NextColumn++
		c = &t.Columns[len(t.Columns)-1]
	case c.Type.Family != types.EnumFamily || c.Type.TypeID != typ.TypeID:
		return sqlstate.New(sqlstate.InvalidTableDefinition, "cannot use column %s for REGIONAL BY ROW table as it does not have the %s type", as, catalog.RegionType)
	case c.Virtual:
		return sqlstate.New(sqlstate.InvalidTableDefinition, "cannot use column %s for REGIONAL BY ROW table as it is a virtual computed column", as)
	}
	c.NotNull = true
	t.Locality.Column = c.ID
	for i := range t.Indexes {
		if t.Indexes[i].Buckets > 0 {
			return tabledesc.ErrShardedByRow()
		}
		t.Lead(&t.Indexes[i])
	}
	return nil
}

// regionsType returns the type of the regions of a table's database.
func regionsType(e *ddl.Statement, t *catalog.Table) (*types.Type, error) {
	o := e.Catalog.Named(records.Name{Database: t.Database, Schema: records.PublicSchema(t.Database).ID, Name: catalog.RegionType})
	if o == nil || o.Enum == nil {
		return nil, sqlstate.New(sqlstate.Internal, "the database of table %q has no type %s", t.Name, catalog.RegionType)
	}
	return e.Catalog.Snapshot.Linked(types.EnumOf(o.Enum.Name, uint64(o.Enum.ID), nil)), nil
}
