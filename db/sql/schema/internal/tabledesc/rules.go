package tabledesc

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Kinds are the kinds of tables by their names in DROP and ALTER.
var Kinds = map[string]catalog.Kind{"TABLE": catalog.TableKind, "VIEW": catalog.ViewKind, "MATERIALIZED VIEW": catalog.MaterializedViewKind, "SEQUENCE": catalog.SequenceKind}

var KindNames = [...]string{"table", "view", "materialized view", "sequence", "virtual table"}

// CheckIndexKinds fails if the table's locality or partitioning does not allow one of its indexes.
func CheckIndexKinds(t *catalog.Table) error {
	for _, x := range t.Indexes {
		if x.Buckets > 0 && t.ByRow() {
			return ErrShardedByRow()
		}
		if x.Exclusion != nil && t.PartitionKey != nil {
			return sqlstate.New(sqlstate.FeatureNotSupported, "exclusion constraints are not supported on partitioned tables")
		}
	}
	return nil
}

// ErrShardedByRow returns the error for a hash-sharded index in a REGIONAL BY ROW table.
func ErrShardedByRow() error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "hash-sharded indexes are not supported in a table that is REGIONAL BY ROW")
}

// WrongObject returns an error with the code wrong_object_type.
func WrongObject(format string, args ...any) error {
	return sqlstate.New(sqlstate.WrongObjectType, format, args...)
}

// InvalidTable returns an error with the code invalid_table_definition.
func InvalidTable(format string, args ...any) error {
	return sqlstate.New(sqlstate.InvalidTableDefinition, format, args...)
}

// Mismatch returns an error with the code datatype_mismatch.
func Mismatch(format string, args ...any) error {
	return sqlstate.New(sqlstate.DatatypeMismatch, format, args...)
}

// CheckMember fails if a table of a hierarchy uses a feature that statements on its root cannot honor.
func CheckMember(t *catalog.Table) error {
	feature := ""
	switch {
	case t.ByRow():
		feature = "REGIONAL BY ROW"
	case len(t.Uniques) > 0:
		feature = "UNIQUE WITHOUT INDEX"
	case slices.ContainsFunc(t.Triggers, func(g catalog.TriggerDef) bool { return g.ForEachRow && g.OldTable+g.NewTable != "" }):
		feature = "a row-level trigger with a transition table"
	case slices.ContainsFunc(t.Columns, func(c catalog.Column) bool {
		isRowID := c.Hidden && strings.HasPrefix(c.Name, "rowid") && c.Default == "unique_rowid()"
		return c.Hidden != c.Virtual && !isRowID || c.OnUpdate != "" || c.Name == "tableoid" || c.Virtual && InKey(t.Primary(), c.ID)
	}):
		feature = "a column that is VIRTUAL, NOT VISIBLE, has ON UPDATE or is named tableoid"
	case t.PartitionKey != nil:
		return checkPartitioned(t)
	default:
		return nil
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported with partitions or inheritance", feature).
		WithHint("Remove it from table %q.", t.Name)
}

// InvalidObject returns an error with the code invalid_object_definition.
func InvalidObject(format string, args ...any) error {
	return sqlstate.New(sqlstate.InvalidObjectDefinition, format, args...)
}

// CheckNotPartitionKey fails if the partition key or bound of t uses a column.
func CheckNotPartitionKey(t *catalog.Table, verb, column string) error {
	if slices.ContainsFunc(sqltext.OfPartitioning(t, ""), func(s sqltext.Text) bool { return slices.Contains(sqltext.ColumnsOf(*s.Text), column) }) {
		return InvalidTable("cannot %s column %q because it is part of the partition key of relation %q", verb, column, t.Name)
	}
	return nil
}

// checkPartitioned fails if the partitions of t cannot enforce one of its constraints separately.
func checkPartitioned(t *catalog.Table) error {
	for _, x := range DeclaredIndexes(t) {
		for _, key := range t.PartitionKey.Exprs {
			if x.IsUnique() && !slices.ContainsFunc(KeyColumns(x), func(id catalog.ColumnID) bool { return tree.Quote(t.Column(id).Name) == key }) {
				return sqlstate.New(sqlstate.FeatureNotSupported, "unique constraint on partitioned table must include all partitioning columns").
					WithDetail("Index %q on table %q lacks %s, which is part of the partition key.", x.Name, t.Name, key)
			}
		}
	}
	if slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return c.NoInherit }) {
		return InvalidTable("cannot add NO INHERIT constraint to partitioned table %q", t.Name)
	}
	return CheckPlacement(t)
}

// CheckPlacement fails if a partitioned table has a zone or a locality.
func CheckPlacement(t *catalog.Table) error {
	if t.PartitionKey == nil {
		return nil
	}
	if l := t.Locality; len(t.Zones) > 0 || l != nil && (l.Kind != catalog.ByTable || l.Region != "") {
		return sqlstate.New(sqlstate.FeatureNotSupported, "partitioned table %q has no rows to place", t.Name).WithHint("Set the zone or locality of its partitions.")
	}
	return nil
}

// CheckNotCopy fails if a statement drops an index or trigger that belongs to one of the parent.
func CheckNotCopy(kind, name string, parent catalog.ConstraintID) error {
	if parent == 0 {
		return nil
	}
	return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop %s %s because the partitioned table requires it", kind, name).
		WithHint("Drop the %s of the partitioned table instead.", kind)
}
