package lookup

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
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

// Memberships returns the roles that a role is in, itself and public among them.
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
func (c *Catalog) IsAdmin(role string) bool { return c.Memberships(role)[records.Admin] }

// Has reports whether a role has all of the privileges on the thing that h describes.
func (c *Catalog) Has(role string, h *catalog.Header, p catalog.Privileges) bool {
	in := c.Memberships(role)
	// Not even admins may change the system database.
	if h.ID == records.SystemDB {
		return p&^(catalog.Select|catalog.Granting|catalog.Connect) == 0 && (in[records.Admin] || p == catalog.Connect)
	}
	if in[records.Admin] || in[h.Owner] {
		return true
	}
	// p keeps the privileges that no grant has covered yet.
	for _, g := range h.Grants {
		if in[g.Role] {
			p &^= g.Privileges
			for _, i := range implied {
				if g.Privileges&i.with != 0 {
					p &^= i.also
				}
			}
		}
	}
	return p == 0
}

// Check implements catalog.Reader.
func (c *Catalog) Check(t *catalog.Table, p catalog.Privileges) error {
	if t.Kind == catalog.VirtualKind {
		if p == catalog.Select && (c.Virtual == nil || c.Virtual.Schema(t) != records.System || c.IsAdmin(c.Session.User)) {
			return nil
		}
		return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have %s privilege on relation %s", c.Session.User, PrivilegeNames(p)[0], t.Name)
	}
	return c.CheckPrivilege(&t.Header, p, "relation")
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
	in := c.Memberships(c.Session.User)
	if in[records.Admin] || in[h.Owner] {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "must be owner of %s %s", kind, h.Name)
}

// CheckCreateIn fails unless the session's user may make tables and types in a schema. The right to do so in "public" comes with CREATE on its
// database too.
func (c *Catalog) CheckCreateIn(db *catalog.Database, s *catalog.Schema) error {
	if c.Has(c.Session.User, &s.Header, catalog.Create) {
		return nil
	}
	if s.Name == "public" {
		return c.CheckPrivilege(&db.Header, catalog.Create, "database")
	}
	return c.CheckPrivilege(&s.Header, catalog.Create, "schema")
}

// CheckAlter fails if the session's user may not change the table, or no user may.
func (c *Catalog) CheckAlter(t *catalog.Table) error {
	if t.Kind == catalog.VirtualKind {
		return c.catalogError(t.Name)
	}
	return c.CheckPrivilege(&t.Header, catalog.Create, "relation")
}

// ResolveRole returns the session's user for CURRENT_USER and its synonyms, and any other name unchanged.
func (c *Catalog) ResolveRole(name string) string {
	if name == "current_user" || name == "current_role" || name == "session_user" {
		return c.Session.User
	}
	return name
}

// MayUseColumn implements catalog.SecurityReader.
func (c *Catalog) MayUseColumn(t *catalog.Table, id catalog.ColumnID, p catalog.Privileges) bool {
	return c.Has(c.Session.User, &catalog.Header{Owner: t.Owner, Grants: slices.Concat(t.Grants, t.ColumnGrants[id])}, p)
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
	in := c.Memberships(c.Session.User)
	role := c.Snapshot.Roles[c.Session.User]
	if !t.RowSecurity || in[records.Admin] || in[t.Owner] && !t.ForceRowSecurity || role != nil && role.BypassesRowSecurity() {
		return nil, false, nil
	}
	if c.Session.RowSecurityOff {
		return nil, true, sqlstate.New(sqlstate.InsufficientPrivilege, "query would be affected by row-level security policy for table %q", t.Name)
	}
	for _, p := range t.Policies {
		if slices.ContainsFunc(p.Roles, func(r string) bool { return in[r] }) {
			list = append(list, p)
		}
	}
	return list, true, nil
}

// MayGrant reports whether a role owns the thing, has GRANT on it, or has the privileges with the option to pass them on.
func (c *Catalog) MayGrant(role string, h *catalog.Header, p catalog.Privileges) bool {
	in := c.Memberships(role)
	if in[records.Admin] || in[h.Owner] {
		return true
	}
	for _, g := range h.Grants {
		if in[g.Role] && g.Privileges&catalog.Granting != 0 {
			return true
		}
		if in[g.Role] {
			p &^= g.Option
		}
	}
	return p == 0
}
