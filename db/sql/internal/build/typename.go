package build

import (
	"cmp"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// ResolveType finds the type that a statement names.
func ResolveType(cat catalog.Reader, n *tree.TypeName) (*types.Type, error) {
	t, err := namedType(cat, n)
	if err == nil && n.Collate != "" {
		t, err = collatedType(cat, 0, t, n.Collate)
	}
	if err != nil {
		return nil, sqlstate.As(err).At(n.Position())
	}
	if n.Dims > 0 && t.DomainID != 0 && t.Family == types.ArrayFamily {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "an array of a domain over an array is not supported").At(n.Position())
	}
	for range n.Dims {
		if t.Family != types.ArrayFamily { // several dimensions are one type, as in PostgreSQL
			t = types.ArrayOf(t)
		}
	}
	return t, nil
}

func namedType(cat catalog.Reader, n *tree.TypeName) (*types.Type, error) {
	name := n.Name[len(n.Name)-1]
	schema := ""
	if len(n.Name) > 1 {
		schema = n.Name[len(n.Name)-2]
	}
	if schema == "" || schema == "pg_catalog" {
		dialect, ok := cat.(dialectReader)
		if t := types.NamedIn(name, schema != "" || ok && dialect.PostgresDialect()); t != nil && (schema != "" || !hiddenByUserType(cat, t)) {
			if n.Interval != "" {
				if t = t.WithFields(n.Interval); t == nil {
					return nil, sqlstate.New(sqlstate.SyntaxError, "syntax error: an INTERVAL has no fields %s", n.Interval)
				}
			}
			return withMods(t, n)
		}
	}
	if t := types.ExtensionType(name); t != nil {
		if x, ok := cat.(extensionReader); cat == nil || ok && x.HasExtension(schema, t.Extension()) {
			return withMods(t, n)
		}
	}
	if cat == nil {
		return nil, sqlstate.New(sqlstate.UndefinedObject, "type %q does not exist", strings.Join(n.Name, "."))
	}
	if id, err := strconv.ParseUint(name, 10, 64); err == nil && schema == typesByID {
		return catalog.TypeWithID(cat, catalog.ID(id))
	}
	e, err := cat.Type(schema, name)
	if err != nil && (schema == "" || schema == "pg_catalog") && types.IsUnsupported(name) {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "type %s is not supported", name)
	}
	if err != nil {
		if t, tableErr := cat.Table(tree.TableName{Schema: schema, Table: name}); tableErr == nil && t.Sequence == nil {
			return t.RowType(), nil
		}
		if element, ok := strings.CutPrefix(name, "_"); ok && !strings.HasPrefix(element, "_") { // as pg_type names arrays
			if t, err := ResolveType(cat, &tree.TypeName{Name: []string{schema, element}, Mods: n.Mods, Dims: 1}); err == nil && t.UserID() == 0 {
				return t, nil
			}
		}
		return nil, err
	}
	if len(n.Mods) > 0 {
		return nil, sqlstate.New(sqlstate.SyntaxError, "type modifier is not allowed for type %q", name)
	}
	return e.Type(), nil
}

// hiddenByUserType reports whether a user's type takes precedence over a built-in one. Names such as
// point and box are not reserved.
func hiddenByUserType(cat catalog.Reader, t *types.Type) bool {
	if cat == nil || t.Family.Definition() == nil {
		return false
	}
	_, err := cat.Type("", t.Internal())
	return err == nil
}

// dialectReader is a catalog.Reader that knows the dialect of its session.
type dialectReader interface {
	PostgresDialect() bool
}

// extensionReader is a catalog.Reader that knows which extensions are installed.
type extensionReader interface {
	HasExtension(schema, name string) bool
}

// typesByID is the schema in which a user-defined type has its ID as its name.
const typesByID = "crdb_internal"

// TypeReference returns a name for a user-defined type, or an array of one, that depends neither on the
// search path nor on the session's database. For other types it returns nil.
func TypeReference(t *types.Type) *tree.TypeName {
	if t.UserID() == 0 {
		return nil
	}
	n := &tree.TypeName{Name: []string{typesByID, strconv.FormatUint(t.UserID(), 10)}}
	if t.IsUserArray() {
		n.Dims = 1
	}
	return n
}

// noteEnums makes the enums and extension types of a table's columns known by their names alone. The expressions in its
// descriptor must mean the same to every session, and to jobs, which have no search path.
func (b *Builder) noteEnums(list ...*types.Type) {
	for _, t := range list {
		if enum := cmp.Or(t.Elem, t); enum.TypeID != 0 {
			b.ownEnums = append(b.ownEnums, enum)
		} else if t.Extension() != "" {
			b.usesExtension = true
		}
	}
}

// EnumType is the type that an enum's descriptor describes.
func EnumType(e *catalog.Enum) *types.Type { return e.Type() }

// withMods applies (n) or (p, s).
func withMods(t *types.Type, n *tree.TypeName) (*types.Type, error) {
	if len(n.Mods) == 0 {
		return t, nil
	}
	c := *t
	m := n.Mods
	bad := func(what string, low, high int64) error {
		return sqlstate.New(sqlstate.InvalidParameterValue, "%s must be between %d and %d", what, low, high)
	}
	switch t.Family {
	case types.DecimalFamily:
		if m[0] < 1 || m[0] > 1000 {
			return nil, bad("NUMERIC precision", 1, 1000)
		}
		c.Precision = int32(m[0])
		if len(m) > 1 {
			if m[1] < 0 || m[1] > m[0] {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "NUMERIC scale %d must be between 0 and precision %d", m[1], m[0])
			}
			c.Scale = int32(m[1])
		}
	case types.StringFamily, types.BitFamily:
		if m[0] < 1 || m[0] > 10485760 {
			return nil, bad("length for type "+t.String(), 1, 10485760)
		}
		c.Width = int32(m[0])
	case types.TimeFamily, types.TimeTZFamily, types.TimestampFamily, types.TimestampTZFamily, types.IntervalFamily:
		if m[0] < 0 || m[0] > 6 {
			return nil, bad("precision of type "+t.String(), 0, 6)
		}
		c.Precision, c.PrecisionSet = int32(m[0]), true
	case types.FloatFamily:
		if m[0] < 1 || m[0] > 53 {
			return nil, bad("precision for type float", 1, 53)
		}
		if m[0] <= 24 {
			return types.Float4Type, nil
		}
		return types.FloatType, nil
	default:
		return nil, sqlstate.New(sqlstate.SyntaxError, "type modifier is not allowed for type %q", n.Name[len(n.Name)-1])
	}
	return &c, nil
}

// typeName resolves the name of a type. The text of a descriptor refers to its own database, and
// to its own schema if the session cannot find the type.
func (b *Builder) typeName(n *tree.TypeName) *types.Type {
	n = b.typeInDialect(n)
	for _, enum := range b.ownEnums {
		if len(n.Name) == 1 && n.Name[0] == enum.Name && types.Named(enum.Name) == nil {
			n = &tree.TypeName{Pos: n.Pos, Name: TypeReference(enum.WithoutDomain()).Name, Dims: n.Dims}
		}
	}
	cat := b.cat
	if in, ok := cat.(databaseReader); ok && b.lastTable != nil && b.inDescriptor() {
		u := b.boundEnum(n)
		if table := cat.FullName(b.lastTable); len(n.Name) == 2 {
			u = in.TypeIn(table.Catalog, n.Name[0], n.Name[1])
		} else if _, err := ResolveType(cat, n); err != nil && len(n.Name) == 1 && u == nil {
			u = in.TypeIn(table.Catalog, table.Schema, n.Name[0])
		}
		if u != nil {
			n = &tree.TypeName{Pos: n.Pos, Name: TypeReference(u.Type()).Name, Dims: n.Dims}
		}
	}
	t, err := ResolveType(cat, n)
	if err != nil && (b.usesExtension || b.inDescriptor()) && types.ExtensionType(n.Name[len(n.Name)-1]) != nil {
		t, err = ResolveType(nil, n) // ignores the search path
	}
	if err != nil {
		b.fail(err)
		return types.UnknownType
	}
	if id := catalog.ID(t.UserID()); id != 0 {
		if u, err := b.cat.TypeByID(id); err == nil {
			b.use(&u.Header)
		} else if table, err := b.cat.TableByID(id); err == nil {
			b.use(&table.Header)
		}
	}
	return t
}

// databaseReader is a catalog.Reader that can find a type in another database than the session's. An
// expression in a descriptor names the types of its own database.
type databaseReader interface {
	TypeIn(database, schema, name string) *catalog.UserType
}
