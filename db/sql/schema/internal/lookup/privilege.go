package lookup

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// privilegeNames are in the order in which they are listed.
var privilegeNames = []struct {
	name string
	p    catalog.Privileges
}{
	{"CONNECT", catalog.Connect}, {"CREATE", catalog.Create}, {"DELETE", catalog.Delete}, {"DROP", catalog.Drop}, {"GRANT", catalog.Granting}, {"INSERT", catalog.Insert},
	{"REFERENCES", catalog.References}, {"SELECT", catalog.Select}, {"TEMPORARY", catalog.Temporary}, {"TRIGGER", catalog.Trigger}, {"TRUNCATE", catalog.Truncate},
	{"UPDATE", catalog.Update}, {"USAGE", catalog.Usage}, {"ZONECONFIG", catalog.ZoneConfig},
}

// implied are privileges that another one includes.
var implied = []struct{ with, also catalog.Privileges }{
	{catalog.Create, catalog.References | catalog.Trigger | catalog.Temporary | catalog.Connect | catalog.Usage},
	{catalog.Drop, catalog.Truncate},
}

// PrivilegeNames lists the privileges of a set by name, without those that others include; of all of them it is ALL.
func PrivilegeNames(p catalog.Privileges) []string {
	if p == catalog.All {
		return []string{"ALL"}
	}
	for _, i := range implied {
		if p&i.with != 0 {
			p &^= i.also
		}
	}
	var names []string
	for _, n := range privilegeNames {
		if p&n.p != 0 {
			names = append(names, n.name)
		}
	}
	return names
}

// PrivilegesOf returns the set of privileges with the given names, in upper case.
func PrivilegesOf(names []string) (p catalog.Privileges, err error) {
	for _, name := range names {
		name = strings.TrimSuffix(name, " PRIVILEGES")
		if name == "ALL" {
			return catalog.All, nil
		}
		i := slices.IndexFunc(privilegeNames, func(n struct {
			name string
			p    catalog.Privileges
		}) bool {
			return n.name == name || name == "TEMP" && n.name == "TEMPORARY"
		})
		if i < 0 {
			return 0, sqlstate.New(sqlstate.SyntaxError, "not a valid privilege: %q", strings.ToLower(name))
		}
		p |= privilegeNames[i].p
	}
	return p, nil
}

// Memberships returns the roles that a role is in, itself and public among them. It need not inherit
// their privileges: see Principal.
func (c *Catalog) Memberships(role string) map[string]bool {
	in := map[string]bool{"public": true}
	var add func(r string)
	add = func(r string) {
		if in[r] {
			return
		}
		in[r] = true
		if d := c.Snapshot.Roles[r]; d != nil {
			for _, m := range d.MemberOf {
				add(m.Role)
			}
		}
	}
	add(role)
	return in
}

// IsMember reports whether a role is in another, or is it.
func (c *Catalog) IsMember(role, of string) bool { return c.Memberships(role)[of] }

// IsAdmin reports whether a role may do everything.
func (c *Catalog) IsAdmin(role string) bool {
	return role == records.Root || c.Principal(role).IsAdmin()
}

// Has reports whether a role has all of the privileges on the object that h describes.
func (c *Catalog) Has(role string, h *catalog.Header, p catalog.Privileges) bool {
	return role == records.Root && h.ID != records.SystemDB || c.Principal(role).Has(h, p)
}

// isRestricted reports whether only admins may read a virtual table. The default dialect shows
// PostgreSQL's restricted catalogs to all, without their secrets.
func isRestricted(c *Catalog, t *catalog.Table) bool {
	return c.Virtual != nil && c.Virtual.Schema(t) == records.System || c.Session.Postgres && (t.Name == "pg_authid" || t.Name == "pg_user_mapping")
}

// Check implements catalog.Reader. A table has no USAGE of its own, so that is checked on its schema.
func (c *Catalog) Check(t *catalog.Table, p catalog.Privileges) error {
	if t.Kind == catalog.VirtualKind {
		if p == catalog.Select && (!isRestricted(c, t) || c.IsAdmin(c.Session.User)) {
			return nil
		}
		if p&(catalog.Insert|catalog.Update|catalog.Delete) != 0 && c.Session.Postgres && c.IsAdmin(c.Session.User) { // PostgreSQL allows it
			return sqlstate.New(sqlstate.FeatureNotSupported, "changing or locking rows of the system catalog %s is not supported", t.Name)
		}
		missing := cmp.Or(p&^catalog.Select, p)
		return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have %s privilege on relation %s", c.Session.User, PrivilegeNames(missing)[0], t.Name)
	}
	if p == catalog.Usage && t.Kind == catalog.TableKind {
		if in := c.Descriptor(t.Schema); in != nil && !c.Principal(c.Session.User).MayUseSchema(in.Schema) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have USAGE privilege on schema %s", c.Session.User, in.Schema.Name)
		}
		return nil
	}
	return cmp.Or(c.CheckPrivilege(&t.Header, p, "relation"), checkDefinition(c, t))
}

// CheckPrivilege fails with 42501 if the session's user lacks one of the privileges.
func (c *Catalog) CheckPrivilege(h *catalog.Header, p catalog.Privileges, kind string) error {
	if c.Has(c.Session.User, h, p) {
		return nil
	}
	for _, n := range privilegeNames {
		if p&n.p != 0 && !c.Has(c.Session.User, h, n.p) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have %s privilege on %s %s", c.Session.User, n.name, kind, h.Name)
		}
	}
	return nil
}

// CheckOwner fails with 42501 unless the session's user owns the thing, or may do everything.
func (c *Catalog) CheckOwner(h *catalog.Header, kind string) error {
	if c.Principal(c.Session.User).Owns(h) {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "must be owner of %s %s", kind, h.Name)
}

// CheckCreateIn fails unless the session's user may create objects in a schema. For the temporary
// schema that takes TEMPORARY on the database, and for public a grant of CockroachDB's CREATE on it suffices.
func (c *Catalog) CheckCreateIn(db *catalog.Database, s *catalog.Schema) error {
	switch {
	case s.Name == c.Session.Temporary:
		return c.CheckPrivilege(&db.Header, catalog.Temporary, "database")
	case c.Has(c.Session.User, &s.Header, catalog.Create):
		return nil
	case s.Name == "public":
		if err := c.CheckPrivilege(&catalog.Header{Name: db.Name, Grants: db.Grants}, catalog.Create, "database"); err == nil || !c.Session.Postgres {
			return err
		}
	}
	return c.CheckPrivilege(&s.Header, catalog.Create, "schema")
}

// CheckCreateSchema fails unless the session's user has PostgreSQL's CREATE on a database.
func (c *Catalog) CheckCreateSchema(db *catalog.Database) error {
	if c.Has(c.Session.User, &db.Header, catalog.CreateSchema) {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have CREATE privilege on database %s", c.Session.User, db.Name)
}

// CheckCreateDB fails unless the session's user may create databases. verb is for the error.
func (c *Catalog) CheckCreateDB(verb string) error {
	if r := c.Role(c.Session.User); c.IsAdmin(c.Session.User) || r != nil && r.CreateDB {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied to %s database", verb)
}

// CheckTypeUsage fails unless the session's user may define objects with the types.
func (c *Catalog) CheckTypeUsage(list ...*types.Type) (err error) {
	for _, t := range list {
		if o := c.Descriptor(catalog.ID(t.UserID())); o != nil && o.Enum != nil {
			err = cmp.Or(err, c.CheckPrivilege(o.Header(), catalog.Usage, "type"))
		}
	}
	return err
}

// CheckAlter fails unless the session's user owns a table, or has CockroachDB's CREATE on it. That
// privilege is not enough with row-level security, because a change can read or reveal all rows.
func (c *Catalog) CheckAlter(t *catalog.Table) error {
	if t.Kind == catalog.VirtualKind {
		return c.catalogError(t.Name)
	}
	err := c.CheckPrivilege(&t.Header, catalog.Create, "relation")
	if t.RowSecurity || err != nil && c.Session.Postgres {
		return c.CheckOwner(&t.Header, "relation")
	}
	return err
}

// ResolveRole returns the role that CURRENT_USER or a similar keyword stands for, and any other name unchanged.
func (c *Catalog) ResolveRole(name string) string {
	switch name {
	case "current_user", "current_role":
		return c.Session.User
	case "session_user":
		return cmp.Or(c.Session.SessionUser, c.Session.User)
	}
	return name
}

// MayUseColumn implements catalog.SecurityReader.
func (c *Catalog) MayUseColumn(t *catalog.Table, id catalog.ColumnID, p catalog.Privileges) bool {
	return c.Has(c.Session.User, ColumnHeader(t, id), p) && checkDefinition(c, t) == nil
}

// DefaultGrants returns the default privileges of a database, without those of dropped schemas.
func (c *Catalog) DefaultGrants(db *catalog.Database) []catalog.DefaultGrants {
	return slices.DeleteFunc(slices.Clone(db.DefaultGrants), func(d catalog.DefaultGrants) bool {
		in := c.Snapshot.Objects[d.Schema]
		return d.Schema != 0 && (in == nil || in.Header().Dropped)
	})
}

// ForRole implements catalog.SecurityReader.
func (c *Catalog) ForRole(role string) catalog.SecurityReader { return c.As(role) }

// PoliciesOf implements catalog.SecurityReader.
func (c *Catalog) PoliciesOf(t *catalog.Table) (list []catalog.Policy, enforced bool, err error) {
	user := c.Principal(c.Session.User)
	role := c.Snapshot.Roles[c.Session.User]
	if !t.RowSecurity || user.IsAdmin() || user.Owns(&t.Header) && !t.ForceRowSecurity || role != nil && role.BypassesRowSecurity() {
		return nil, false, nil
	}
	if c.Session.RowSecurityOff {
		return nil, true, sqlstate.New(sqlstate.InsufficientPrivilege, "query would be affected by row-level security policy for table %q", t.Name)
	}
	for _, p := range t.Policies {
		if slices.ContainsFunc(p.Roles, user.Includes) {
			list = append(list, p)
		}
	}
	return list, true, nil
}

// MayGrant reports whether a role owns an object, has GRANT on it, or has the privileges with grant option.
func (c *Catalog) MayGrant(role string, h *catalog.Header, p catalog.Privileges) bool {
	return p&^c.Principal(role).GrantOptions(h) == 0
}
