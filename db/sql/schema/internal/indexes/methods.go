package indexes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/opclass"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// checkMethod fails if the access method of an index lacks a feature that the definition uses.
func checkMethod(name string, d *tree.IndexDef) error {
	feature := ""
	switch m := opclass.MethodNamed(name); {
	case m.OID == 0:
		return sqlstate.New(sqlstate.UndefinedObject, "access method %q does not exist", name)
	case d.Unique && !m.Ordered:
		feature = "unique indexes"
	case len(d.Storing) > 0 && !m.Include:
		feature = "included columns"
	case len(d.Columns) > 1 && !m.MultiColumn:
		feature = "multicolumn indexes"
	case d.Columns[0].Operator != "" && !m.Exclusion:
		feature = "exclusion constraints"
	case !m.Ordered && slices.ContainsFunc(d.Columns, func(c tree.IndexElem) bool { return c.Desc || c.Nulls != "" }):
		feature = "ASC/DESC or NULLS FIRST/LAST options"
	default:
		return nil
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "access method %q does not support %s", name, feature)
}

// declareIndex applies the method and operator classes of d to x. CockroachDB's dialect ignores those
// that PostgreSQL would refuse, unless a constraint depends on them.
func declareIndex(c *lookup.Catalog, t *catalog.Table, x *catalog.Index, d *tree.IndexDef) error {
	if d.Inverted && d.AccessMethod == "" && d.Columns[0].OpClass == "" {
		return checkInvertible(t, x, d)
	}
	plain := slices.Clone(x.Columns)
	err := applyMethod(c, t, x, d)
	if err == nil || c.Session.Postgres || d.Columns[0].Operator != "" {
		return err
	}
	// Undo what applyMethod has recorded, and fall back to an index without classes.
	x.Columns = plain
	if d.Inverted {
		return checkInvertible(t, x, d)
	}
	if slices.ContainsFunc(plain, func(k catalog.IndexColumn) bool { return CheckClass(c, "btree", k, t.Column(k.Column).Type) != nil }) {
		return err
	}
	return nil
}

// applyMethod validates the method and operator classes of d, and records them in x. The index is
// inverted if it is a GIN index on one column that has terms, and otherwise ordered.
func applyMethod(c *lookup.Catalog, t *catalog.Table, x *catalog.Index, d *tree.IndexDef) error {
	method := cmp.Or(d.AccessMethod, x.AccessMethod())
	if err := checkMethod(method, d); err != nil {
		return err
	}
	for i, elem := range d.Columns {
		k := &x.Columns[i]
		k.OpClass = elem.OpClass
		k.Parameters = elem.Parameters
		k.Nulls = elem.Nulls
		k.Operator = elem.Operator
		typ := t.Column(k.Column).Type
		if err := CheckClass(c, method, *k, typ); err != nil {
			return err
		}
		if usual := opclass.Find(method, "", typ); usual != nil && usual.Name == k.OpClass && k.Parameters == "" {
			k.OpClass = ""
		}
	}
	first := t.Column(x.Columns[0].Column)
	x.Inverted = method == "gin" && len(x.Columns) == 1 && row.Invertible(first.Type) && !tabledesc.InKey(t.Primary(), first.ID)
	if method != "btree" && !x.Inverted {
		x.Method = method
	}
	return nil
}

// hasClass reports whether an operator class is available. CockroachDB needs no extensions, but it
// refuses a GIN index on a scalar.
func hasClass(c *lookup.Catalog, class *opclass.Class) bool {
	if class == nil || class.Extension == "" || !c.Session.Postgres && class.Extension != "btree_gin" {
		return class != nil
	}
	x, _ := c.Extension(class.Extension)
	return x != nil
}

// CheckClass fails unless the operator class of k accepts the type, the parameters and the operator.
func CheckClass(c *lookup.Catalog, method string, k catalog.IndexColumn, t *types.Type) error {
	if method == "btree" && k.OpClass+k.Operator == "" && builtins.CheckComparable(t, "ordering") == nil {
		return nil
	}
	class := opclass.Find(method, k.OpClass, t)
	if !hasClass(c, class) {
		err := sqlstate.New(sqlstate.UndefinedObject, "data type %s has no default operator class for access method %q", builtins.BareType(t), method)
		if k.OpClass != "" {
			err = sqlstate.New(sqlstate.UndefinedObject, "operator class %q does not exist for access method %q", k.OpClass, method)
		}
		if class != nil {
			return err.WithHint("It needs CREATE EXTENSION %s.", class.Extension)
		}
		return err.WithHint("pg_opclass lists the operator classes.")
	}
	if !class.Accepts(t) {
		return tabledesc.Mismatch("operator class %q does not accept data type %s", class.Name, builtins.BareType(t))
	}
	for parameter := range strings.SplitSeq(k.Parameters, ", ") {
		if name, _, _ := strings.Cut(parameter, "="); name != "" && !slices.Contains(class.Parameters, name) {
			return sqlstate.New(sqlstate.InvalidParameterValue, "operator class %s has no parameter %s", class.Name, name)
		}
	}
	return checkExclusionOperator(class, k.Operator, t)
}

// CheckIndexedType fails if an index on the column cannot hold values of a new type.
func CheckIndexedType(c *lookup.Catalog, t *catalog.Table, id catalog.ColumnID, typ *types.Type) (err error) {
	for _, x := range t.Indexes {
		for _, k := range x.Named() {
			if k.Column != id {
				continue
			}
			invalid := CheckClass(c, x.AccessMethod(), k, typ)
			if invalid != nil && !c.Session.Postgres && x.Exclusion == nil { // as in declareIndex
				invalid = CheckClass(c, "btree", catalog.IndexColumn{}, typ)
			}
			err = cmp.Or(err, invalid, checkShardable(x.Buckets, typ))
		}
	}
	return err
}

// checkShardable refuses enums, whose hash would change when a label is added before theirs.
func checkShardable(buckets int, t *types.Type) error {
	if buckets > 0 && cmp.Or(t.Elem, t).Family == types.EnumFamily {
		return sqlstate.New(sqlstate.FeatureNotSupported, "a hash-sharded index on type %s is not supported", t)
	}
	return nil
}

// Shard validates and applies USING HASH, unless buckets is 0.
func Shard(t *catalog.Table, x *catalog.Index, buckets int, primary bool) error {
	if buckets == 0 {
		return nil
	}
	if x.AccessMethod() != "btree" || x.Columns[0].Operator != "" {
		return sqlstate.New(sqlstate.FeatureNotSupported, "only ordinary and unique indexes can be hash-sharded")
	}
	for _, k := range x.Columns {
		if t.Column(k.Column).Computed != "" {
			return sqlstate.New(sqlstate.FeatureNotSupported, "a hash-sharded index on an expression or computed column is not supported")
		}
		if err := checkShardable(buckets, t.Column(k.Column).Type); err != nil {
			return err
		}
	}
	taken := func(n string) bool { return t.ColumnNamed(n) != nil }
	t.Shard(x, buckets, lookup.GeneratedName("crdb_internal", tabledesc.ColumnNames(t, tabledesc.KeyColumns(x)), fmt.Sprint("shard_", buckets), taken), primary)
	return nil
}

// checkInvertible fails if CREATE INVERTED INDEX uses a feature that such an index lacks.
func checkInvertible(t *catalog.Table, x *catalog.Index, d *tree.IndexDef) error {
	refuse := func(what string) error {
		return sqlstate.New(sqlstate.FeatureNotSupported, "inverted indexes %s", what).At(d.Position())
	}
	switch {
	case len(d.Storing) > 0:
		return refuse("don't support stored columns")
	case d.Unique:
		return refuse("can't be unique")
	case len(x.Columns) > 1:
		return refuse("of several columns are not supported: index the array or JSONB alone")
	}
	col := t.Column(x.Columns[0].Column)
	if !row.Invertible(col.Type) {
		return sqlstate.New(sqlstate.UndefinedObject, "column %s is of type %s and thus is not indexable with an inverted index", col.Name, col.Type.Short()).
			WithHint("An inverted index is for an array or a JSONB.")
	}
	if len(t.Indexes) > 0 && tabledesc.InKey(t.Primary(), col.ID) {
		return refuse("of a column of the primary key are not supported")
	}
	return nil
}

// checkExclusionOperator fails if an exclusion constraint cannot use op, which may be "", with the class.
func checkExclusionOperator(class *opclass.Class, op string, t *types.Type) error {
	if op == "" || slices.Contains(class.Operators, op) {
		return nil
	}
	if _, err := builtins.NewOperator(nil, op, &scalar.Var{Typ: t}, &scalar.Var{Typ: t}); err != nil {
		return err
	}
	return sqlstate.New(sqlstate.WrongObjectType, "operator %s is not a commutative member of operator class %q", op, class.Name).
		WithHint("Exclusion constraints can use these of its operators: %v.", class.Operators)
}
