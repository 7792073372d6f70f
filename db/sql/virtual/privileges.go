package virtual

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// privilegeTables are those of information_schema that list privileges by column and by database.
var privilegeTables = []*definition{
	{schema: information, name: "column_privileges", columns: "grantor text, grantee text!, table_catalog text!, table_schema text!, table_name text!, column_name text!, privilege_type text!, is_grantable text", rows: func(w *writer) {
		for _, t := range w.stored() {
			grantsOnColumns(w, t.Table, t.schema)
			for _, g := range grants(&t.Header) {
				for _, p := range schema.PrivilegeNames(g.Privileges & (catalog.Select | catalog.Insert | catalog.Update)) {
					for _, c := range shown(t.Table) {
						w.add("grantee", g.Role, "table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name, "column_name", c.Name, "privilege_type", p)
					}
				}
			}
		}
	}},
	{schema: information, name: "user_privileges", columns: "grantee text!, table_catalog text!, privilege_type text!, is_grantable text", rows: func(w *writer) {
		for _, role := range []string{schema.Admin, schema.Root} {
			for _, p := range []string{"ALL", "CREATE", "DELETE", "DROP", "GRANT", "INSERT", "SELECT", "UPDATE", "ZONECONFIG"} {
				w.add("grantee", role, "table_catalog", w.Database, "privilege_type", p)
			}
		}
	}},
}

// seen is the function behind SHOW CREATE, SHOW COLUMNS and their like: the table's OID, or 42501 if the user has no privilege on it.
func (s *Source) seen(table types.OID) (types.Datum, error) {
	if t, err := s.Catalog.TableByID(catalog.ID(table.ID)); err == nil && !s.Catalog.Sees(s.User, t) {
		return nil, sqlstate.New(sqlstate.InsufficientPrivilege, "user %s has no privileges on relation %s", s.User, t.Name)
	}
	return types.OID{ID: table.ID}, nil
}

// askable are the privileges that has_table_privilege and its like may be asked for, by the kind of thing.
var askable = map[string]string{
	"table": "SELECT INSERT UPDATE DELETE TRUNCATE REFERENCES TRIGGER CREATE DROP", "column": "SELECT INSERT UPDATE REFERENCES", "any_column": "SELECT INSERT UPDATE REFERENCES",
	"sequence": "USAGE SELECT UPDATE", "database": "CREATE CONNECT TEMPORARY TEMP", "schema": "CREATE USAGE", "tablespace": "CREATE", "function": "EXECUTE",
	"type": "USAGE", "language": "USAGE", "server": "USAGE", "foreign_data_wrapper": "USAGE",
}

// privilege answers has_table_privilege and its like: whether a role has one of a list of privileges on a thing. It is NULL for an OID
// that nothing has, and an error for such a name.
func (s *Source) privilege(what string, args []types.Datum) (types.Datum, error) {
	user, need := s.User, 2
	if what == "column" {
		need = 3
	}
	if len(args) > need {
		user = s.role(args[0])
		if _, named := args[0].(types.String); named && user != "public" && !slices.ContainsFunc(s.Catalog.Roles(), func(r *catalog.Role) bool { return r.Name == user }) {
			return nil, sqlstate.New(sqlstate.UndefinedObject, "role %q does not exist", user)
		}
		args = args[1:]
	}
	h, err := s.thing(what, args)
	if err != nil {
		return nil, err
	}
	h = s.withColumnGrants(h, what, args[1])
	found := false
	for _, word := range strings.Split(types.TextOf(args[len(args)-1]), ",") {
		name, option := strings.CutSuffix(strings.TrimSpace(strings.ToUpper(word)), " WITH GRANT OPTION")
		if !slices.Contains(strings.Fields(askable[what]), name) {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unrecognized privilege type: %q", strings.TrimSpace(word))
		}
		p, err := schema.PrivilegesOf([]string{name})
		if name == "EXECUTE" {
			p, err = catalog.Execute, nil
		}
		if what == "database" && p == catalog.Create && (!option || s.postgres()) {
			p = catalog.CreateSchema
		}
		switch {
		case h == nil:
		case err != nil:
			found = true
		case h == builtIn:
			found = found || p&(catalog.Select|catalog.References|catalog.Usage) != 0 || what == "tablespace"
		case option: // an owner keeps the option for a privilege that it has given up
			found = found || s.Catalog.MayGrant(user, h, p) && (s.postgres() || s.Catalog.Has(user, h, p))
		default:
			found = found || s.Catalog.Has(user, h, p)
		}
	}
	if h == nil {
		return nil, nil
	}
	return types.Bool(found), nil
}

// builtIn stands for the descriptor of a thing that all may read and use, and no role may change.
var builtIn = &catalog.Header{}

// thing finds what the first argument names, by text or by OID; nil if no such thing has the OID.
func (s *Source) thing(what string, args []types.Datum) (*catalog.Header, error) {
	text, named := args[0].(types.String)
	is := func(h *catalog.Header) bool {
		return named && h.Name == string(text) || !named && uint32(h.ID) == oidOf(args[0])
	}
	code := sqlstate.UndefinedObject
	switch what {
	case "table", "column", "any_column", "sequence":
		return s.relationOf(what, args)
	case "database":
		for _, x := range s.Catalog.Databases() {
			if is(&x.Header) {
				return &x.Header, nil
			}
		}
		code = sqlstate.InvalidCatalogName
	case "schema":
		if db := s.database(); db != nil {
			for _, x := range s.Catalog.Schemas(db.ID) {
				if is(&x.Header) {
					return s.schemaHeader(db, x), nil
				}
			}
		}
		if slices.ContainsFunc(schemaNames, func(n string) bool { return is(&catalog.Header{ID: schemaIDs[n], Name: n}) }) {
			return builtIn, nil
		}
		code = sqlstate.InvalidSchemaName
	case "function", "type":
		d, err := s.cast(map[string]string{"function": "regprocedure", "type": "regtype"}[what], args[0])
		if r := s.routine(oidOf(d)); r != nil && what == "function" {
			return &r.Header, nil
		}
		for _, u := range s.Catalog.Types(0) {
			if what == "type" && types.UserOID(uint64(u.ID)) == oidOf(d) {
				return &u.Header, nil
			}
		}
		return builtIn, err
	case "tablespace":
		if !named || text == "pg_default" {
			return builtIn, nil
		}
	}
	if named {
		return nil, sqlstate.New(code, "%s %q does not exist", strings.ReplaceAll(what, "_", " "), string(text))
	}
	return nil, nil
}

// schemaHeader has who may do what in a schema: CREATE on a database is CREATE in its schema public.
func (s *Source) schemaHeader(db *catalog.Database, x *catalog.Schema) *catalog.Header {
	h := x.Header
	h.Grants = slices.Clone(h.Grants)
	for _, g := range db.Grants {
		if x.Name == "public" && g.Privileges&catalog.Create != 0 {
			h.Grants = append(h.Grants, catalog.Grant{Role: g.Role, Privileges: catalog.Create})
		}
	}
	return &h
}

// tableOf returns the relation with a name or an OID. Only an unknown name is an error.
func (s *Source) tableOf(d types.Datum) (*catalog.Table, error) {
	text, named := d.(types.String)
	if !named {
		t, _ := s.find(oidOf(d))
		return t, nil
	}
	n, err := parser.ParseTableName(string(text))
	if err != nil {
		return nil, err
	}
	return s.Catalog.Table(*n)
}

// relationOf is thing for tables, sequences and columns.
func (s *Source) relationOf(what string, args []types.Datum) (*catalog.Header, error) {
	t, err := s.tableOf(args[0])
	if t == nil {
		return nil, err
	}
	if what == "sequence" && t.Sequence == nil {
		return nil, sqlstate.New(sqlstate.WrongObjectType, "%q is not a sequence", t.Name)
	}
	if name, named := args[1].(types.String); what == "column" && (named && t.ColumnNamed(string(name)) == nil || !named && s.columnAt(t, args[1]) == nil) {
		return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %s of relation %s does not exist", types.FormatText(args[1], nil, nil), t.Name)
	}
	if t.Kind == catalog.VirtualKind {
		return builtIn, nil
	}
	return &t.Header, nil
}

// hasRole answers pg_has_role.
func (s *Source) hasRole(user, role, privileges string) (types.Datum, error) {
	access, found := schema.AccessOf(s.Catalog.As(user)), false
	for word := range strings.SplitSeq(privileges, ",") {
		switch strings.ToUpper(strings.TrimSpace(word)) {
		case "USAGE":
			found = found || access.ActsFor(role)
		case "MEMBER":
			found = found || s.Catalog.IsAdmin(user) || s.Catalog.IsMember(user, role)
		case "USAGE WITH ADMIN OPTION", "MEMBER WITH ADMIN OPTION", "USAGE WITH GRANT OPTION", "MEMBER WITH GRANT OPTION":
			found = found || access.Administers(role)
		default:
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unrecognized privilege type: %q", strings.TrimSpace(word))
		}
	}
	return types.Bool(found), nil
}
