package schema

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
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

// PrivilegesOf is the set of privileges with the given names, in upper case.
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

// memberships are the roles that a role is in, itself and public among them.
func (c *Catalog) memberships(role string) map[string]bool {
	in := map[string]bool{"public": true}
	var add func(r string)
	add = func(r string) {
		if in[r] {
			return
		}
		in[r] = true
		if d := c.snap.roles[r]; d != nil {
			for _, m := range d.MemberOf {
				add(m.Role)
			}
		}
	}
	add(role)
	return in
}

// IsMember reports whether a role is in another, or is it.
func (c *Catalog) IsMember(role, of string) bool { return c.memberships(role)[of] }

// IsAdmin reports whether a role may do everything.
func (c *Catalog) IsAdmin(role string) bool { return c.memberships(role)[Admin] }

// Has reports whether a role has all of the privileges on the thing that h describes.
func (c *Catalog) Has(role string, h *catalog.Header, p catalog.Privileges) bool {
	in := c.memberships(role)
	if h.ID == systemDB {
		return p&^(catalog.Select|catalog.Granting|catalog.Connect) == 0 && (in[Admin] || p == catalog.Connect)
	}
	if in[Admin] || in[h.Owner] {
		return true
	}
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

// Sees reports whether a role has any privilege on a table.
func (c *Catalog) Sees(role string, t *catalog.Table) bool {
	in := c.memberships(role)
	return t.Kind == catalog.VirtualKind || in[Admin] || in[t.Owner] || slices.ContainsFunc(t.Grants, func(g catalog.Grant) bool { return in[g.Role] && g.Privileges != 0 })
}

// Check implements catalog.Reader.
func (c *Catalog) Check(t *catalog.Table, p catalog.Privileges) error {
	if t.Kind == catalog.VirtualKind {
		if p == catalog.Select && (c.virtual == nil || c.virtual.Schema(t) != System || c.IsAdmin(c.session.User)) {
			return nil
		}
		return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have %s privilege on relation %s", c.session.User, PrivilegeNames(p)[0], t.Name)
	}
	return c.check(&t.Header, p, "relation")
}

// check fails with 42501 if the session's user lacks one of the privileges.
func (c *Catalog) check(h *catalog.Header, p catalog.Privileges, kind string) error {
	if c.Has(c.session.User, h, p) {
		return nil
	}
	for _, n := range privilegeNames {
		if p&n.p != 0 && !c.Has(c.session.User, h, n.p) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have %s privilege on %s %s", c.session.User, n.name, kind, h.Name)
		}
	}
	return nil
}

// own fails with 42501 unless the session's user owns the thing, or may do everything.
func (c *Catalog) own(h *catalog.Header, kind string) error {
	in := c.memberships(c.session.User)
	if in[Admin] || in[h.Owner] {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "must be owner of %s %s", kind, h.Name)
}

// makeIn fails unless the session's user may make tables and types in a schema. The right to do so in "public" comes with CREATE on its
// database too.
func (c *Catalog) makeIn(db *catalog.Database, s *catalog.Schema) error {
	if c.Has(c.session.User, &s.Header, catalog.Create) {
		return nil
	}
	if s.Name == "public" {
		return c.check(&db.Header, catalog.Create, "database")
	}
	return c.check(&s.Header, catalog.Create, "schema")
}

// Admit fails if the session's user or database does not exist, or may not be used.
func (c *Catalog) Admit() error {
	if c.snap.roles[c.session.User] == nil {
		return sqlstate.New(sqlstate.InvalidAuthorization, "password authentication failed for user %s", c.session.User)
	}
	if err := CheckLogin(c.snap.roles[c.session.User]); err != nil {
		return err
	}
	if c.session.Database == "" {
		return nil
	}
	db, err := c.database(c.session.Database)
	if err != nil {
		return err
	}
	return c.check(&db.Header, catalog.Connect, "database")
}

// CheckLogin returns an error unless a role has the option LOGIN.
func CheckLogin(r *catalog.Role) error {
	if !r.Login {
		return sqlstate.New(sqlstate.InvalidAuthorization, "role %q is not permitted to log in", r.Name).WithHint("Use ALTER ROLE ... LOGIN.")
	}
	return nil
}
