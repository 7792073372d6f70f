package roles

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

const invalidGrantOperation sqlstate.Code = "0LP01"

// postgresPrivileges returns the privileges that PostgreSQL has for an object.
func postgresPrivileges(o *records.Object) catalog.Privileges {
	switch {
	case o.Database != nil:
		return catalog.CreateSchema | catalog.Connect | catalog.Temporary
	case o.Schema != nil:
		return defaultablePrivileges["SCHEMAS"]
	case o.Table == nil:
		return catalog.Usage
	case o.Table.Sequence != nil:
		return defaultablePrivileges["SEQUENCES"]
	}
	return defaultablePrivileges["TABLES"]
}

// privilegesOn returns what the privileges of a GRANT mean for an object. The dialect decides what is
// stored, and never what a stored grant allows, because every user can change the dialect.
func privilegesOn(c *lookup.Catalog, o *records.Object, p catalog.Privileges) (catalog.Privileges, error) {
	const onlyCockroach = catalog.Drop | catalog.ZoneConfig | catalog.Granting
	valid := postgresPrivileges(o)
	written := valid
	if o.Database != nil {
		written = valid&^catalog.CreateSchema | catalog.Create
	}
	switch invalid := p &^ (written | onlyCockroach); {
	case !c.Session.Postgres:
		return p, nil
	case p == catalog.All:
		return valid, nil
	case invalid != 0:
		return 0, sqlstate.New(invalidGrantOperation, "invalid privilege type %s for %s", lookup.PrivilegeNames(invalid)[0], o.Header().Name)
	case o.Database != nil && p&catalog.Create != 0:
		return p&^catalog.Create | catalog.CreateSchema, nil
	}
	return p, nil
}

// grantOn applies GRANT or REVOKE to an object and its columns, and saves it.
func grantOn(e *ddl.Statement, id catalog.ID, written catalog.Privileges, s *tree.Grant) error {
	o, err := e.Writer.Modify(id)
	if err != nil {
		return err
	}
	p, err := privilegesOn(e.Catalog, o, written)
	if err != nil {
		return err
	}
	change, err := newACLChange(e.Catalog, o.Header(), p, s)
	if err != nil {
		return err
	}
	if s.Revoke { // whichever dialect has granted them
		p |= written
		if o.Database != nil && p&catalog.Create != 0 {
			p |= catalog.CreateSchema
		}
	}
	// The columns come first, while the user still has the grant options that the statement may revoke.
	if err := grantOnColumns(e, o.Table, p, s); err != nil {
		return err
	}
	change.ofOwner = postgresPrivileges(o)
	if err := change.apply(o.Header(), p); err != nil {
		return err
	}
	return e.Writer.Save(o)
}

// aclChange is a GRANT or REVOKE in the name of one grantor.
type aclChange struct {
	*tree.Grant
	c       *lookup.Catalog
	grantor string             // "" for the owner
	ofOwner catalog.Privileges // those that the owner has without a grant, and can give up
}

// newACLChange fails unless the user may grant and revoke the privileges on an object.
func newACLChange(c *lookup.Catalog, h *catalog.Header, p catalog.Privileges, s *tree.Grant) (aclChange, error) {
	grantor, ok := c.Principal(c.Session.User).Grantor(h, p)
	if !ok {
		return aclChange{}, sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have GRANT privilege on %s", c.Session.User, h.Name)
	}
	return aclChange{Grant: s, c: c, grantor: grantor}, nil
}

// apply changes the grants of h for each role of the statement.
func (a aclChange) apply(h *catalog.Header, p catalog.Privileges) error {
	change := a.grant
	if a.Revoke {
		change = a.revoke
	}
	for _, role := range a.To {
		if err := change(h, role, p); err != nil {
			return err
		}
		if role == h.Owner && a.grantor == "" && !(a.Revoke && a.Option) && role != records.Root && role != records.Admin {
			ddl.ApplyGrant(h, catalog.RevokedFromOwner, p&a.ofOwner, &tree.Grant{Revoke: !a.Revoke})
		}
	}
	return nil
}

func (a aclChange) grant(h *catalog.Header, role string, p catalog.Privileges) error {
	if a.Option && role == "public" {
		return sqlstate.New(invalidGrantOperation, "grant options can only be granted to roles")
	}
	if a.Option && a.grantor != "" {
		// Options that support each other would survive REVOKE. So the grantor must keep the option
		// even if the grantee loses all.
		without := *h
		without.Grants = slices.Clone(h.Grants)
		cascade := aclChange{Grant: &tree.Grant{Revoke: true, Cascade: true}, c: a.c}
		err := cascade.revokeEach(&without, catalog.All, func(g catalog.Grant) bool { return g.Grantee() == role })
		if err != nil || !a.c.MayGrant(a.grantor, &without, p) {
			return sqlstate.New(invalidGrantOperation, "grant options cannot be granted back to your own grantor")
		}
	}
	ddl.ApplyGrant(h, catalog.GrantRole(role, a.grantor), p, a.Grant)
	return nil
}

// revoke takes back what the grantor has given. As in CockroachDB, the default dialect lets the
// owner also take what others have given.
func (a aclChange) revoke(h *catalog.Header, role string, p catalog.Privileges) error {
	anyGrantor := a.grantor == "" && !a.c.Session.Postgres
	return a.revokeEach(h, p, func(g catalog.Grant) bool { return g.Grantee() == role && (anyGrantor || g.Grantor() == a.grantor) })
}

// revokeEach revokes privileges in the matching entries, and then those that rest on a lost grant option.
func (a aclChange) revokeEach(h *catalog.Header, p catalog.Privileges, matches func(catalog.Grant) bool) error {
	for _, g := range slices.Clone(h.Grants) {
		if !matches(g) {
			continue
		}
		ddl.ApplyGrant(h, g.Role, p, a.Grant)
		lost := g.Option & p &^ a.c.Principal(g.Grantee()).GrantOptions(h)
		depends := func(other catalog.Grant) bool { return other.Grantor() == g.Grantee() && other.Privileges&lost != 0 }
		// As in CockroachDB, a plain REVOKE of the default dialect keeps what was passed on.
		if !a.Cascade && !a.Restrict && !a.c.Session.Postgres || !slices.ContainsFunc(h.Grants, depends) {
			continue
		}
		if !a.Cascade {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "dependent privileges exist").WithHint("Use CASCADE to revoke them too.")
		}
		cascade := aclChange{Grant: &tree.Grant{Revoke: true, Cascade: true}, c: a.c}
		if err := cascade.revokeEach(h, lost, depends); err != nil {
			return err
		}
	}
	return nil
}
