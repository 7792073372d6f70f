package lookup

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
)

// Principal is a role together with the roles whose privileges it has without SET ROLE.
type Principal struct {
	c *Catalog
	// roles starts with the role itself, and has nearer ones first.
	roles []string
	in    map[string]bool // roles as a set; nil if the role inherits from none
	admin bool
}

// Principal follows the memberships of a role. It stops at roles with NOINHERIT.
func (c *Catalog) Principal(role string) Principal {
	p := Principal{c: c, roles: []string{role}}
	for i := 0; i < len(p.roles); i++ {
		r := c.Snapshot.Roles[p.roles[i]]
		if r == nil || r.HasOption("NOINHERIT") {
			continue
		}
		first := len(p.roles)
		for _, m := range r.MemberOf {
			if p.in == nil {
				p.in = map[string]bool{}
			}
			if !p.in[m.Role] {
				p.in[m.Role] = true
				p.roles = append(p.roles, m.Role)
			}
		}
		slices.Sort(p.roles[first:])
	}
	// Unlike membership in admin, the option SUPERUSER is not inherited.
	r := c.Snapshot.Roles[role]
	p.admin = role == records.Root || p.Includes(records.Admin) || r != nil && r.HasOption("SUPERUSER")
	return p
}

// IsAdmin reports whether the role may do everything.
func (p Principal) IsAdmin() bool { return p.admin }

// Includes reports whether what is granted to another role, or to public, applies to this one.
func (p Principal) Includes(role string) bool {
	return role == "public" || role == p.roles[0] || p.in[role]
}

// ActsFor reports whether the role has all privileges of another.
func (p Principal) ActsFor(role string) bool { return p.admin || p.Includes(role) }

// ownerOf returns the owner of an object. Until it is given away, the schema public belongs to the
// owner of its database, who in PostgreSQL inherits it from the role pg_database_owner.
func (p Principal) ownerOf(h *catalog.Header) string {
	if o := p.c.Snapshot.Objects[h.ID]; h.Owner == records.Admin && h.Name == "public" && o != nil && o.Schema != nil {
		owner := p.c.Role(p.c.Snapshot.Objects[o.Schema.Database].Database.Owner)
		if owner != nil && !owner.HasOption("NOINHERIT") {
			return owner.Name
		}
	}
	return h.Owner
}

// Owns reports whether the role may act as the owner of an object.
func (p Principal) Owns(h *catalog.Header) bool { return p.ActsFor(p.ownerOf(h)) }

// Privileges returns all privileges of the role on an object.
func (p Principal) Privileges(h *catalog.Header) (held catalog.Privileges) {
	switch {
	case h.ID == records.SystemDB && p.admin: // not even admins may change it
		return catalog.Select | catalog.Granting | catalog.Connect
	case h.ID == records.SystemDB:
		return catalog.Connect
	case p.admin:
		return catalog.All
	}
	for _, g := range h.Grants {
		if p.Includes(g.Grantee()) {
			held |= g.Privileges
		}
	}
	granted := held
	for _, i := range implied {
		if granted&i.with != 0 {
			held |= i.also
		}
	}
	// On a database or schema, CREATE includes neither CONNECT, TEMPORARY nor USAGE.
	if o := p.c.Snapshot.Objects[h.ID]; o != nil && o.Table == nil {
		held &= granted | catalog.CreateSchema
	}
	if p.Owns(h) {
		held |= catalog.All &^ h.OwnerRevoked()
	}
	return held
}

// Has reports whether the role has all of the privileges on an object.
func (p Principal) Has(h *catalog.Header, need catalog.Privileges) bool {
	return need&^p.Privileges(h) == 0
}

// GrantOptions returns the privileges on an object that the role may pass on.
func (p Principal) GrantOptions(h *catalog.Header) (options catalog.Privileges) {
	if p.Has(h, catalog.Granting) {
		return catalog.All
	}
	for _, g := range h.Grants {
		if p.Includes(g.Grantee()) {
			options |= g.Option
		}
	}
	return options
}

// Grantor returns the role in whose name this one grants or revokes privileges: as in PostgreSQL, the
// nearest that may pass on all of them. It is "" for the owner, and ok is false if there is none.
func (p Principal) Grantor(h *catalog.Header, need catalog.Privileges) (grantor string, ok bool) {
	if p.admin || p.Has(&catalog.Header{Grants: h.Grants}, catalog.Granting) {
		return "", true
	}
	for _, role := range p.roles {
		if role == h.Owner {
			return "", true
		}
		missing := need
		for _, g := range h.Grants {
			if g.Grantee() == role {
				missing &^= g.Option
			}
		}
		if missing == 0 {
			return role, true
		}
	}
	return "", p.Owns(h)
}

// Administers reports whether the role has ADMIN OPTION on another, which needs no inheritance.
func (p Principal) Administers(role string) bool {
	in := p.c.Memberships(p.roles[0])
	return p.admin || slices.ContainsFunc(p.c.Roles(), func(r *catalog.Role) bool {
		return in[r.Name] && slices.Contains(r.MemberOf, catalog.Membership{Role: role, Admin: true})
	})
}

// MayUseSchema reports whether the role may look up names in a schema. All roles of a session share
// its temporary schema.
func (p Principal) MayUseSchema(s *catalog.Schema) bool {
	return s.Name == p.c.Session.Temporary || p.Has(&s.Header, catalog.Usage)
}

// ColumnHeader returns a header with the grants on a table and on one of its columns.
func ColumnHeader(t *catalog.Table, id catalog.ColumnID) *catalog.Header {
	return &catalog.Header{Name: t.Name, Owner: t.Owner, Grants: slices.Concat(t.Grants, t.ColumnGrants[id])}
}
