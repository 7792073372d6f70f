package privileges

import (
	"cmp"
	"reflect"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// walk visits the structs of a syntax tree. Unlike tree.Walk it also visits those that are stored by
// value, as most table names are.
func walk(v reflect.Value, visit func(tree.Node) error) error {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		return walk(v.Elem(), visit)
	case reflect.Slice:
		for i := range v.Len() {
			if err := walk(v.Index(i), visit); err != nil {
				return err
			}
		}
	case reflect.Struct:
		if v.CanAddr() && v.CanInterface() {
			switch n := v.Addr().Interface().(type) {
			case *tree.Value, *tree.StrLit, *tree.NumLit, *tree.ColumnRef:
				return nil
			case tree.Node:
				if err := visit(n); err != nil {
					return err
				}
			}
		}
		for i := range v.NumField() {
			if err := walk(v.Field(i), visit); err != nil {
				return err
			}
		}
	}
	return nil
}

// names fails if a node names a schema that the user may not use. As in PostgreSQL, that applies to
// the text of a statement, and not to the stored queries and expressions that it uses.
func (c checker) names(n tree.Node) error {
	switch n := n.(type) {
	case *tree.TableName:
		if o := c.cat.Descriptor(catalog.ID(n.ID)); o != nil && o.Table != nil {
			return c.usage(c.cat.Descriptor(o.Table.Schema))
		}
		return c.schemaNamed(n.Catalog, n.Schema)
	case *tree.TypeName:
		if n.OfColumn {
			return c.qualified(n.Name[:len(n.Name)-1])
		}
		return cmp.Or(c.qualified(n.Name), c.collation(n.Collate))
	case *tree.Collate:
		return c.collation(n.Locale)
	case *tree.Func:
		// The builder takes the first part of a function's name for its schema.
		return cmp.Or(c.qualified(n.Name[:min(len(n.Name), 2)]), c.quotedName(objectArgument(n)))
	case *tree.Cast:
		if strings.HasPrefix(n.Type.Name[len(n.Type.Name)-1], "reg") {
			return c.quotedName(n.X)
		}
	}
	return nil
}

// objectArgument returns the argument of a built-in function that names an object, or nil.
func objectArgument(f *tree.Func) tree.Expr {
	at := -1
	switch f.Name[len(f.Name)-1] {
	case "nextval", "currval", "setval", "to_regclass", "to_regtype", "to_regproc", "to_regprocedure", "pg_get_serial_sequence":
		at = 0
	case "has_table_privilege", "has_any_column_privilege", "has_sequence_privilege", "has_type_privilege", "has_function_privilege":
		at = len(f.Args) - 2
	case "has_column_privilege":
		at = len(f.Args) - 3
	}
	if at < 0 || at >= len(f.Args) {
		return nil
	}
	return f.Args[at]
}

// quotedName checks the name in a string literal. A computed name is not checked. It gives no more
// than the OID, which every user can find in the catalogs and use in its place.
func (c checker) quotedName(x tree.Expr) error {
	if text, ok := x.(*tree.StrLit); ok {
		name, _, _ := strings.Cut(text.Value, "(")
		if n, err := parser.ParseTableName(name); err == nil {
			return c.names(n)
		}
	}
	return nil
}

// qualified checks the schema in the parts of an object's name.
func (c checker) qualified(parts []string) error {
	switch len(parts) {
	case 0, 1:
		return nil
	case 2:
		return c.schemaNamed("", parts[0])
	}
	return c.schemaNamed(parts[len(parts)-3], parts[len(parts)-2])
}

func (c checker) schemaNamed(database, schema string) error {
	if schema == "" {
		return nil
	}
	if db, err := c.cat.Database(database); err == nil {
		if o := c.cat.Named(records.Name{Database: db.ID, Name: schema}); o != nil {
			return c.usage(o)
		}
	}
	if database == "" { // CockroachDB's older database.table
		return c.schemaNamed(schema, "public")
	}
	return nil
}

func (c checker) collation(name string) error {
	if name != "" {
		if _, in := c.cat.Collation(0, name); in != nil {
			return c.usage(c.cat.Descriptor(in.ID))
		}
	}
	return nil
}

// usage checks USAGE on a schema, and CONNECT on its database if that is not the session's.
func (c checker) usage(schema *records.Object) error {
	if schema == nil {
		return nil
	}
	if !c.user.MayUseSchema(schema.Schema) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied for schema %s", schema.Schema.Name)
	}
	if db := c.cat.Descriptor(schema.Schema.Database); db != nil && db.Database.Name != c.cat.Session.Database {
		return c.cat.CheckPrivilege(db.Header(), catalog.Connect, "database")
	}
	return nil
}

// definedTypes fails if a node defines a part of an object with a type on which the user lacks USAGE.
func (c checker) definedTypes(n tree.Node) (err error) {
	var names []*tree.TypeName
	var params []*tree.RoutineParam
	switch n := n.(type) {
	case *tree.ColumnDef:
		names = append(names, n.Type)
	case *tree.AlterColumn:
		names = append(names, n.Type)
	case *tree.CreateDomain:
		names = append(names, n.Base)
	case *tree.CreateCast:
		names = append(names, n.From, n.To)
	case *tree.CreateOperator:
		names = append(names, n.Left, n.Right)
	case *tree.CreateRoutine:
		names = append(names, n.Returns)
		params = n.Params
	case *tree.CreateAggregate:
		names = append(names, n.State)
		params = n.Params
	}
	for _, p := range params {
		names = append(names, p.Type)
	}
	for _, name := range names {
		if name == nil {
			continue
		}
		if t, unresolved := c.cat.VariableType(name); unresolved == nil {
			err = cmp.Or(err, c.cat.CheckTypeUsage(t))
		}
	}
	return err
}

// createdName returns the name of the object that a statement creates in a schema, or nil.
func createdName(s tree.Statement) *tree.TableName {
	switch s := s.(type) {
	case *tree.CreateTable:
		return &s.Name
	case *tree.CreateView:
		return &s.Name
	case *tree.CreateSequence:
		return &s.Name
	case *tree.CreateType:
		return &s.Name
	case *tree.CreateComposite:
		return &s.Name
	case *tree.CreateDomain:
		return &s.Name
	case *tree.CreateRange:
		return &s.Name
	case *tree.CreateCollation:
		return &s.Name
	case *tree.CreateRoutine:
		return &s.Name
	case *tree.CreateOperator:
		return &s.Name
	}
	return nil
}
