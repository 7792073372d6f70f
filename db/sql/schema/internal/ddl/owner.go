package ddl

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// SetOwner applies OWNER TO. Unless the user is an admin, the user must own the object, be a member
// of the new owner, and be able to create the same object for that role.
func (e *Statement) SetOwner(h *catalog.Header, owner string) error {
	c := e.Catalog
	owner = c.ResolveRole(owner)
	if c.Role(owner) == nil {
		return sqlstate.New(sqlstate.UndefinedObject, "role/user %q does not exist", owner)
	}
	if err := c.CheckOwner(h, "object"); err != nil || owner == h.Owner {
		return err
	}
	if !c.IsAdmin(e.Session.User) {
		if !c.IsMember(e.Session.User, owner) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "must be member of role %q", owner)
		}
		if err := checkNewOwner(c, c.Descriptor(h.ID), owner); err != nil {
			return err
		}
	}
	Transfer(h, owner)
	return nil
}

// checkNewOwner checks the privilege to create an object, which is nil if it is being created.
func checkNewOwner(c *lookup.Catalog, o *records.Object, owner string) error {
	if o == nil {
		return nil
	}
	if o.Database != nil {
		return c.CheckCreateDB("change owner of")
	}
	db := c.Descriptor(o.Name().Database).Database
	if o.Schema != nil {
		return c.CheckCreateSchema(db)
	}
	return c.As(owner).CheckCreateIn(db, c.Descriptor(o.Name().Schema).Schema)
}

// Transfer changes the owner of an object. As in PostgreSQL, the new one takes the place of the old
// one in all grants.
func Transfer(h *catalog.Header, owner string) {
	old := *h
	h.Owner = owner
	h.Grants = nil
	var regained catalog.Privileges
	for _, g := range old.Grants {
		grantee, grantor := g.Grantee(), g.Grantor()
		if grantee == old.Owner {
			grantee = owner
		}
		if grantor == owner {
			grantor = ""
		}
		if g.Role != catalog.RevokedFromOwner {
			g.Role = catalog.GrantRole(grantee, grantor)
		}
		if g.Role == owner {
			regained |= g.Privileges
		}
		addGrant(h, g)
	}
	ApplyGrant(h, catalog.RevokedFromOwner, regained, &tree.Grant{Revoke: true})
}

// addGrant merges an entry into the grants of an object.
func addGrant(h *catalog.Header, g catalog.Grant) {
	ApplyGrant(h, g.Role, g.Privileges, &tree.Grant{})
	ApplyGrant(h, g.Role, g.Option, &tree.Grant{Option: true})
}
