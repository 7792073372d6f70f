package virtual

import (
	"cmp"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// userTypes returns the enums, composite types and domains of the session's database.
func (s *Source) userTypes() []*catalog.UserType {
	if db := s.database(); db != nil {
		return s.Catalog.Types(db.ID)
	}
	return nil
}

// typeOID returns the OID of a type in the catalogs. A domain has an OID of its own only there.
func (s *Source) typeOID(t *types.Type) uint32 {
	switch {
	case t.IsUserArray():
		return types.UserArrayOID(t.UserID())
	case t.DomainID != 0:
		return types.UserOID(t.DomainID)
	}
	return t.OID
}

// typeWithOID returns the user-defined type or row type with an OID, or nil.
func (s *Source) typeWithOID(oid uint32) *types.Type {
	id, array := types.SplitUserOID(oid)
	t, err := catalog.TypeWithID(s.Catalog, catalog.ID(id))
	if err != nil {
		return nil
	}
	if array {
		return &types.Type{Family: types.ArrayFamily, OID: oid, Elem: t}
	}
	return t
}

// userTypeName returns the schema and the name of the type that t.UserID identifies. ok is false for
// built-in types.
func (s *Source) userTypeName(t *types.Type) (n tree.TableName, ok bool) {
	id := catalog.ID(t.UserID())
	if id == 0 {
		return n, false
	}
	if u, err := s.Catalog.TypeByID(id); err == nil {
		return s.Catalog.TypeName(u), true
	}
	if table, err := s.Catalog.TableByID(id); err == nil {
		return s.Catalog.FullName(table), true
	}
	return n, false
}

// typeName returns the name of a type. A user-defined one has its schema unless the search path finds it.
func (s *Source) typeName(t *types.Type) string {
	n, ok := s.userTypeName(t)
	if !ok {
		return s.extensionPrefix(t.Extension()) + t.String()
	}
	name := tree.Quote(n.Table)
	if found, err := build.ResolveType(s.Catalog, &tree.TypeName{Name: []string{n.Table}}); err != nil || found.UserID() != t.UserID() {
		name = tree.Quote(n.Schema) + "." + name
	}
	if t.IsUserArray() {
		name += "[]"
	}
	return name
}

// typeSQL returns the name of a type as SHOW CREATE prints it, which a statement can contain.
func (s *Source) typeSQL(t *types.Type) string {
	if t.HasDomain() || t.UserID() != 0 {
		return s.typeName(t)
	}
	return t.SQL()
}

// typeSchema returns udt_schema of information_schema.
func (s *Source) typeSchema(t *types.Type) string {
	if n, ok := s.userTypeName(t.WithoutDomain()); ok {
		return n.Schema
	}
	if in := s.extensionSchema(t.Extension()); in != nil {
		return in.Name
	}
	return pgCatalog
}

// resolveType resolves a name in a regtype or regprocedure, which can be that of a pseudo-type.
func (s *Source) resolveType(n *tree.TypeName) (*types.Type, error) {
	if t := types.Pseudo(n.Name[0]); t != nil && len(n.Name) == 1 {
		return t, nil
	}
	t, err := build.ResolveType(s.Catalog, n)
	if err != nil {
		plain := *sqlstate.As(err)
		plain.Position = 0 // it is a position in the string, not in the statement
		return nil, &plain
	}
	if t.UserID() == 0 {
		t = cmp.Or(types.ByOID(t.OID), t)
	}
	return t, nil
}

// castType casts a name or an OID to regtype.
func (s *Source) castType(text string, isText bool, oid uint32) (types.Datum, error) {
	if !isText {
		if t := cmp.Or(types.ByOID(oid), s.typeWithOID(oid)); t != nil {
			return types.OID{ID: oid, Name: s.typeName(t)}, nil
		}
		return types.OID{ID: oid, Name: pseudoTypeNames[oid]}, nil
	}
	n, err := parser.ParseType(text)
	if err != nil {
		return nil, err
	}
	parser.Ints{n}.SetWidth(s.Catalog.IntIs32Bits())
	t, err := s.resolveType(n)
	if err != nil {
		return nil, err
	}
	return types.OID{ID: s.typeOID(t), Name: s.typeName(t)}, nil
}

// typeVisible is pg_type_is_visible.
func typeVisible(s *Source, a []types.Datum) (types.Datum, error) {
	t := s.typeWithOID(oidOf(a[0]))
	if t == nil {
		return types.Bool(true), nil
	}
	n, _ := s.userTypeName(t)
	found, err := build.ResolveType(s.Catalog, &tree.TypeName{Name: []string{n.Table}})
	return types.Bool(err == nil && found.UserID() == t.UserID()), nil
}

// typeRow adds a row to pg_type. more has the columns that differ from those of a built-in type.
type typeRow func(oid uint32, name string, t *types.Type, more ...any)

// userTypeRows adds the rows of pg_type for user-defined types. In the PostgreSQL dialect tables and
// views have row types too.
func userTypeRows(w *writer, add typeRow) {
	withArray := func(h *catalog.Header, in catalog.ID, t *types.Type, more ...any) {
		oid, array := types.UserOID(uint64(h.ID)), types.UserArrayOID(uint64(h.ID))
		add(oid, h.Name, t, append(more, "typnamespace", in, "typowner", roleOID(h.Owner), "typarray", array)...)
		add(array, "_"+h.Name, &types.Type{Family: types.ArrayFamily, Elem: t}, "typnamespace", in, "typowner", roleOID(h.Owner), "typelem", oid)
	}
	for _, u := range w.userTypes() {
		row := []any{"typtype", "e", "typcategory", "E"}
		if d := u.Domain; d != nil {
			def := some(w.domainExpression(u, d.Default, d.Base))
			row = []any{"typtype", "d", "typbasetype", w.typeOID(d.Base), "typtypmod", modifier(d.Base), "typnotnull", d.NotNull, "typdefault", def, "typdefaultbin", def}
		} else if u.Subtype != nil {
			row = []any{"typtype", "r"}
		} else if !u.IsEnum() {
			row = []any{"typtype", "c", "typcategory", "C", "typrelid", u.ID}
		}
		withArray(&u.Header, u.Schema, u.Type(), append(row, "typacl", w.publicACL(&u.Header, "T"))...)
	}
	for _, t := range w.stored() {
		if w.rowTypeOID(t.Table) != 0 {
			withArray(&t.Header, t.Schema, types.RecordType, "typtype", "c", "typcategory", "C", "typrelid", t.ID)
		}
	}
}

// rowTypeOID returns pg_class.reltype.
func (s *Source) rowTypeOID(t *catalog.Table) uint32 {
	if !s.postgres() || t.Kind == catalog.SequenceKind || t.Kind == catalog.VirtualKind {
		return 0
	}
	return types.UserOID(uint64(t.ID))
}

// compositeClasses adds the rows of pg_class for composite types.
func compositeClasses(w *writer) {
	for _, u := range w.userTypes() {
		if u.Attributes != nil {
			w.add("oid", u.ID, "relname", u.Name, "relnamespace", u.Schema, "reltype", types.UserOID(uint64(u.ID)), "relowner", roleOID(u.Owner),
				"relkind", "c", "relnatts", len(u.Attributes), "relreplident", "n")
		}
	}
}

// domainExpression returns a default or a constraint of a domain as the catalogs show it.
func (s *Source) domainExpression(u *catalog.UserType, text string, result *types.Type) string {
	value := catalog.Column{Name: catalog.DomainValue, Type: u.Domain.Base, State: catalog.Public}
	d := deparser{source: s, table: &catalog.Table{Database: u.Database, Schema: u.Schema, Columns: []catalog.Column{value}}, domain: true}
	return d.stored(text, result)
}

func domainCheckOID(u *catalog.UserType, k *catalog.Check) uint32 {
	return constraintOID(&catalog.Table{Header: u.Header}, k.Name)
}

// domainChecks calls fn for each constraint of a domain, with its expression and its definition.
func (s *Source) domainChecks(fn func(u *catalog.UserType, k *catalog.Check, check, definition string)) {
	for _, u := range s.userTypes() {
		for i := 0; u.Domain != nil && i < len(u.Domain.Checks); i++ {
			k := &u.Domain.Checks[i]
			check := s.domainExpression(u, k.Expr, nil)
			definition := "CHECK (" + check + ")"
			if !k.Valid {
				definition += " NOT VALID"
			}
			fn(u, k, check, definition)
		}
	}
}

// domainConstraints adds the rows of pg_constraint for domains.
func domainConstraints(w *writer) {
	w.domainChecks(func(u *catalog.UserType, k *catalog.Check, check, definition string) {
		w.add("oid", domainCheckOID(u, k), "conname", k.Name, "connamespace", u.Schema, "contype", "c", "convalidated", k.Valid, "conrelid", 0,
			"contypid", types.UserOID(uint64(u.ID)), "connoinherit", false, "conbin", check, "consrc", check, "condef", definition)
	})
}

// domainConstraintDefinition is pg_get_constraintdef for a domain. It returns nil for other OIDs.
func (s *Source) domainConstraintDefinition(oid uint32) (out types.Datum) {
	s.domainChecks(func(u *catalog.UserType, k *catalog.Check, _, definition string) {
		if domainCheckOID(u, k) == oid {
			out = types.String(definition)
		}
	})
	return out
}

// typeComments adds the rows of pg_description for types.
func typeComments(w *writer) {
	for _, u := range w.userTypes() {
		if u.Comment != "" {
			w.add("objoid", types.UserOID(uint64(u.ID)), "classoid", postgresIDs["pg_type"], "description", u.Comment)
		}
	}
}

// domainColumns returns the columns of information_schema.columns that name the domain of a type.
func (s *Source) domainColumns(t *types.Type) []any {
	n, ok := s.userTypeName(t)
	if !ok || t.DomainID == 0 {
		return nil
	}
	return []any{"domain_catalog", s.Database, "domain_schema", n.Schema, "domain_name", n.Table}
}

const sizeColumns = `character_maximum_length int8, character_octet_length int8, numeric_precision int8, numeric_precision_radix int8, numeric_scale int8, datetime_precision int8`

// typeTables are the tables of information_schema about domains and composite types.
var typeTables = []*definition{
	{schema: information, name: "domains", columns: `domain_catalog text, domain_schema text, domain_name text, data_type text, ` + sizeColumns + `,
		collation_name text, domain_default text, udt_catalog text, udt_schema text, udt_name text`, rows: func(w *writer) {
		for _, u := range w.userTypes() {
			if d := u.Domain; d != nil {
				w.add(append(append(w.domainColumns(u.Type()), w.sizes(d.Base)...), "data_type", dataType(d.Base), "domain_default", some(w.domainExpression(u, d.Default, d.Base)),
					"udt_catalog", w.Database, "udt_schema", w.typeSchema(d.Base), "udt_name", d.Base.Internal())...)
			}
		}
	}},
	{schema: information, name: "domain_constraints", columns: `constraint_catalog text, constraint_schema text, constraint_name text, domain_catalog text,
		domain_schema text, domain_name text, is_deferrable text=NO, initially_deferred text=NO`, rows: func(w *writer) {
		w.domainChecks(func(u *catalog.UserType, k *catalog.Check, _, _ string) {
			w.add(append(w.domainColumns(u.Type()), "constraint_catalog", w.Database, "constraint_schema", w.Catalog.TypeName(u).Schema, "constraint_name", k.Name)...)
		})
	}},
	{schema: information, name: "attributes", columns: `udt_catalog text, udt_schema text, udt_name text, attribute_name text, ordinal_position int8,
		attribute_default text, is_nullable text=YES, data_type text, ` + sizeColumns + `, attribute_udt_catalog text, attribute_udt_schema text, attribute_udt_name text`, rows: func(w *writer) {
		for _, u := range w.userTypes() {
			for i, a := range u.Attributes {
				w.add(append(w.sizes(a.Type), "udt_catalog", w.Database, "udt_schema", w.Catalog.TypeName(u).Schema, "udt_name", u.Name, "attribute_name", a.Name, "ordinal_position", i+1,
					"data_type", dataType(a.Type), "attribute_udt_catalog", w.Database, "attribute_udt_schema", w.typeSchema(a.Type), "attribute_udt_name", a.Type.Internal())...)
			}
		}
	}},
}
