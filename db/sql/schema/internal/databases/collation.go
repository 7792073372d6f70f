package databases

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// CreateCollation runs CREATE COLLATION.
func CreateCollation(e *ddl.Statement, s *tree.CreateCollation) error {
	// The name is left out, because collations do not share the namespace of tables.
	db, in, _, err := e.CreationSchema(tree.TableName{Catalog: s.Name.Catalog, Schema: s.Name.Schema}, false, "collation")
	if err != nil {
		return err
	}
	if old, _ := e.Catalog.Collation(db.ID, s.Name.Table); old != nil || tree.OrdersByBytes(s.Name.Table) {
		if !s.IfNotExists {
			return sqlstate.New(sqlstate.DuplicateObject, "collation %q already exists", s.Name.Table)
		}
		e.Runner.Notice("collation %q already exists, skipping", s.Name.Table)
		return nil
	}
	c, err := collationOf(e.Catalog, s.Options)
	if err != nil {
		return err
	}
	c.Name = s.Name.Table
	return editSchemaObjects(e, in, func(in *catalog.Schema) {
		in.Collations = append(in.Collations, *c)
		in.SetPartOwner("collation", c.Name, e.Session.User)
	})
}

func collationOf(c *lookup.Catalog, options []tree.Option) (_ *types.Collation, err error) {
	var locale *string
	provider := "libc"
	deterministic := types.Datum(types.Bool(true))
	for _, o := range options {
		switch {
		case o.Name == "from" && len(options) == 1:
			return build.ResolveCollation(c, 0, o.Value)
		case o.Name == "locale", o.Name == "lc_collate":
			locale = &o.Value
		case o.Name == "provider":
			provider = strings.ToLower(o.Value)
		case o.Name == "deterministic":
			deterministic, err = types.ParseText(cmp.Or(o.Value, "true"), types.BoolType, nil)
		case o.Name != "lc_ctype" && o.Name != "version":
			return nil, sqlstate.New(sqlstate.SyntaxError, "collation attribute %q not recognized", o.Name)
		}
	}
	out := &types.Collation{Nondeterministic: deterministic == types.Bool(false)}
	switch {
	case err != nil:
	case provider != "icu" && provider != "libc":
		err = tabledesc.InvalidObject("unrecognized collation provider: %s", provider)
	case locale == nil:
		err = tabledesc.InvalidObject(`parameter "locale" must be specified`)
	case out.Nondeterministic && provider != "icu":
		err = sqlstate.New(sqlstate.FeatureNotSupported, "nondeterministic collations not supported with this provider")
	default:
		out.Locale, err = types.ParseLocale(*locale)
	}
	return out, err
}

// AlterCollation runs ALTER COLLATION ... OWNER TO.
func AlterCollation(e *ddl.Statement, s *tree.AlterCollation) error {
	c, in := e.Catalog.Collation(0, s.Name.Table)
	if c == nil {
		return sqlstate.New(sqlstate.UndefinedObject, "collation %q does not exist", s.Name.Table)
	}
	old := cmp.Or(in.PartOwner("collation", c.Name), e.Session.User)
	h := catalog.Header{Name: c.Name, Owner: old}
	if err := cmp.Or(checkPartOwner(e, in, "collation", c.Name), e.SetOwner(&h, s.Owner)); err != nil {
		return err
	}
	if h.Owner != old && !e.Catalog.IsAdmin(e.Session.User) {
		if err := e.Catalog.As(h.Owner).CheckCreateIn(e.Catalog.Descriptor(in.Database).Database, in); err != nil {
			return err
		}
	}
	return editSchemaObjects(e, in, func(in *catalog.Schema) { in.SetPartOwner("collation", c.Name, h.Owner) })
}

// distinctNames returns the names of a DROP without repetitions, which PostgreSQL allows.
func distinctNames(s *tree.Drop) (names []tree.TableName) {
	for _, n := range s.Names {
		if !slices.ContainsFunc(names, func(o tree.TableName) bool { return o.Schema == n.Schema && o.Table == n.Table }) {
			names = append(names, n)
		}
	}
	return names
}

// DropCollations runs DROP COLLATION.
func DropCollations(e *ddl.Statement, s *tree.Drop) error {
	for _, n := range distinctNames(s) {
		c, in := e.Catalog.Collation(0, n.Table)
		if c == nil || n.Schema != "" && n.Schema != in.Name {
			if !s.IfExists {
				return sqlstate.New(sqlstate.UndefinedObject, "collation %q does not exist", n.Table)
			}
			e.Runner.Notice("collation %q does not exist, skipping", n.Table)
			continue
		}
		if err := checkPartOwner(e, in, "collation", c.Name); err != nil && e.Catalog.CheckOwner(&in.Header, "schema") != nil {
			return err
		}
		if user := collationUser(e.Catalog, in.Database, *c); user != "" && s.Behavior == "CASCADE" {
			return sqlstate.New(sqlstate.FeatureNotSupported, "DROP COLLATION ... CASCADE is not supported while %s uses it", user)
		} else if user != "" {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop collation %s because %s depends on it", c.Name, user)
		}
		err := editSchemaObjects(e, in, func(in *catalog.Schema) {
			in.Collations = slices.DeleteFunc(in.Collations, func(o types.Collation) bool { return o == *c })
			in.SetPartOwner("collation", c.Name, "")
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// collationUser returns the name of a relation or type that uses a collation, or "".
func collationUser(c *lookup.Catalog, database catalog.ID, collation types.Collation) string {
	has := func(t *types.Type) bool { return t.Collation() != nil && *t.Collation() == collation }
	clause := regexp.MustCompile(" COLLATE " + regexp.QuoteMeta(tree.Quote(collation.Name)) + `(\W|$)`)
	for _, t := range c.Tables(database) {
		used := slices.ContainsFunc(t.Columns, func(col catalog.Column) bool { return has(col.Type) })
		for _, s := range sqltext.OfTable(t) {
			used = used || clause.MatchString(*s.Text)
		}
		if used || t.View != nil && clause.MatchString(t.View.Query) {
			return t.Name
		}
	}
	for _, u := range c.Types(database) {
		if slices.ContainsFunc(u.Parts(), has) {
			return u.Name
		}
	}
	return ""
}
