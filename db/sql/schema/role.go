package schema

import (
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

func (e *Editor) saveRole(r *catalog.Role) error {
	b, err := encodeRecord(r)
	if err != nil {
		return err
	}
	e.put(systemKey(roleTable, r.Name), b)
	e.log.Roles = append(e.log.Roles, r.Name)
	e.snap.roles[r.Name] = r
	return nil
}

// manage fails unless the session's user may make and change roles.
func (e *Editor) manage(what string) error {
	if r := e.snap.roles[e.session.User]; e.IsAdmin(e.session.User) || r != nil && r.CreateRole {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have CREATEROLE privilege: permission denied to %s role", e.session.User, what)
}

// roleNames are the names that roles may have, in lower case.
var roleNames = regexp.MustCompile(`^[\p{L}\p{N}_][\p{L}\p{N}_-]{0,62}$`)

func validRole(name string) error {
	switch {
	case name == "":
		return sqlstate.New(sqlstate.SyntaxError, "no username specified")
	case name == "node" || name == "none" || name == "public" || strings.HasPrefix(name, "pg_"):
		return sqlstate.New(sqlstate.ReservedName, "username %q reserved", name)
	case !roleNames.MatchString(name):
		return sqlstate.New(sqlstate.InvalidName, "username %q invalid; usernames are case insensitive, must start with a letter, digit or underscore, "+
			"may contain letters, digits, dashes, or underscores, and must not exceed 63 characters", name)
	}
	return nil
}

// checkRoleChange returns an error unless the user may run s on a role, which is nil if it is new.
// Users may change their own password, but not its expiration. CREATEROLE does not extend to
// admins, because it would then be enough to log in as one.
func (e *Editor) checkRoleChange(s *tree.CreateRole, old *catalog.Role) error {
	ownPassword := old != nil && old.Name == e.session.User && len(s.Options) == 1 && s.Options[0].Name == "password"
	if ownPassword || e.IsAdmin(e.session.User) {
		return nil
	}
	verb := "create"
	if s.Alter {
		verb = "alter"
	}
	if err := e.manage(verb); err != nil {
		return err
	}
	grantsBypass := slices.ContainsFunc(s.Options, func(o tree.Option) bool { return o.Name == "superuser" || o.Name == "bypassrls" })
	if grantsBypass || old != nil && (e.IsAdmin(old.Name) || old.BypassesRowSecurity()) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to %s an admin or a role with SUPERUSER or BYPASSRLS", verb)
	}
	return nil
}

// createRole runs CREATE ROLE and ALTER ROLE.
func (e *Editor) createRole(s *tree.CreateRole) error {
	if s.Set != nil {
		return e.alterRoleDefault(s)
	}
	if err := validRole(s.Name); err != nil {
		return err
	}
	old := e.snap.roles[s.Name]
	if s.Alter {
		old = e.snap.roles[e.resolveRole(s.Name)]
	}
	kind := "role/user"
	switch {
	case s.Alter && old == nil && s.IfExists, !s.Alter && old != nil && s.IfNotExists && old.Login == s.User:
		return nil
	case s.Alter && old == nil:
		return sqlstate.New(sqlstate.UndefinedObject, "%s %q does not exist", kind, s.Name)
	case !s.Alter && (old != nil || s.Name == "public"):
		return sqlstate.New(sqlstate.DuplicateObject, "a %s named %s already exists", kind, s.Name)
	}
	if err := e.checkRoleChange(s, old); err != nil {
		return err
	}
	r := catalog.Role{Name: s.Name, Login: s.User}
	if old != nil {
		r = *old
	}
	for _, o := range s.Options {
		switch n := strings.ToUpper(o.Name); n {
		case "LOGIN", "NOLOGIN":
			r.Login = n == "LOGIN"
		case "CREATEDB", "NOCREATEDB":
			r.CreateDB = n == "CREATEDB"
		case "CREATEROLE", "NOCREATEROLE":
			r.CreateRole = n == "CREATEROLE"
		case "PASSWORD", "VALID UNTIL":
			if err := e.setCredential(&r, s, o); err != nil {
				return err
			}
		default:
			r.Options = append(slices.DeleteFunc(slices.Clone(r.Options), func(x string) bool { return x == n }), n)
		}
	}
	if err := e.saveRole(&r); err != nil {
		return err
	}
	return e.grantRoles(&tree.Grant{Roles: s.InRoles, To: []string{r.Name}})
}

func (e *Editor) dropRoles(s *tree.Drop) error {
	if err := e.manage("drop"); err != nil {
		return err
	}
	for _, n := range s.Names {
		if err := validRole(n.Table); err != nil {
			return err
		}
		if e.snap.roles[n.Table] == nil {
			if s.IfExists {
				continue
			}
			return sqlstate.New(sqlstate.UndefinedObject, "role/user %s does not exist", n.Table)
		}
		if n.Table == Root || n.Table == Admin {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop role/user %s: grants still exist on every object", n.Table)
		}
		if e.IsAdmin(n.Table) && !e.IsAdmin(e.session.User) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to drop an admin")
		}
		for _, o := range e.snap.sorted(func(*object) bool { return true }) {
			h := o.header()
			if e.namesRole(o, n.Table) {
				return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop role/user %s: grants still exist on %s", n.Table, h.Name)
			}
		}
		e.writes = append(e.writes, &kv.DeleteRequest{Key: systemKey(roleTable, n.Table)})
		e.log.Roles = append(e.log.Roles, n.Table)
		delete(e.snap.roles, n.Table)
		for _, r := range e.Roles() {
			if i := slices.IndexFunc(r.MemberOf, func(m catalog.Membership) bool { return m.Role == n.Table }); i >= 0 {
				c := *r
				c.MemberOf = slices.Delete(slices.Clone(r.MemberOf), i, i+1)
				if err := e.saveRole(&c); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (e *Editor) grant(s *tree.Grant) error {
	resolved := *s
	to, err := e.grantees(s.To)
	if err != nil {
		return err
	}
	resolved.To, s = to, &resolved
	if s.On == "" {
		return e.grantRoles(s)
	}
	if grantsOnRoutines(s) {
		return e.grantOnRoutines(s)
	}
	p, err := PrivilegesOf(s.Privileges)
	if err != nil {
		return err
	}
	on, err := e.granted(s)
	if err != nil {
		return err
	}
	for _, id := range on {
		o, err := e.modify(id)
		if err != nil {
			return err
		}
		h := o.header()
		if !e.MayGrant(e.session.User, h, p) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have GRANT privilege on %s", e.session.User, h.Name)
		}
		for _, r := range s.To {
			if s.Revoke && (r == Root || r == Admin) && !e.session.Postgres {
				return sqlstate.New("0LP01", "user %s must have exactly ALL privileges on %s", r, h.Name)
			}
			change(h, r, p, s)
		}
		if err := e.grantOnColumns(o.Table, p, s); err != nil {
			return err
		}
		if err := e.save(o); err != nil {
			return err
		}
	}
	return nil
}

// MayGrant reports whether a role owns the thing, has GRANT on it, or has the privileges with the option to pass them on.
func (c *Catalog) MayGrant(role string, h *catalog.Header, p catalog.Privileges) bool {
	in := c.memberships(role)
	if in[Admin] || in[h.Owner] {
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

// change gives a role privileges, or takes them away.
func change(h *catalog.Header, role string, p catalog.Privileges, s *tree.Grant) {
	i := slices.IndexFunc(h.Grants, func(g catalog.Grant) bool { return g.Role == role })
	if i < 0 {
		h.Grants = append(h.Grants, catalog.Grant{Role: role})
		i = len(h.Grants) - 1
	}
	g := &h.Grants[i]
	switch {
	case s.Revoke && s.Option:
		g.Option &^= p
	case s.Revoke:
		g.Privileges &^= p
		g.Option &^= p
	default:
		g.Privileges |= p
		if s.Option {
			g.Option |= p
		}
	}
	if g.Privileges == 0 {
		h.Grants = slices.Delete(h.Grants, i, i+1)
	}
}

// granted are the things that a GRANT is about.
func (e *Editor) granted(s *tree.Grant) ([]catalog.ID, error) {
	var ids []catalog.ID
	for _, n := range s.Names {
		switch {
		case s.On == "DATABASE":
			d, err := e.database(n.Table)
			if err != nil {
				return nil, err
			}
			ids = append(ids, d.ID)
		case s.On == "SCHEMA" || strings.HasPrefix(s.On, "ALL "):
			db, err := e.database(n.Schema)
			if err != nil {
				return nil, err
			}
			d, err := e.schema(db, n.Table)
			if err != nil {
				return nil, err
			}
			if s.On == "SCHEMA" {
				ids = append(ids, d.ID)
				continue
			}
			for _, t := range e.Tables(db.ID) {
				if t.Schema == d.ID && (t.Kind == catalog.SequenceKind) == strings.Contains(s.On, "SEQUENCES") {
					ids = append(ids, t.ID)
				}
			}
		case s.On == "TYPE":
			d, err := e.Type(n.Schema, n.Table)
			if err != nil {
				return nil, err
			}
			ids = append(ids, d.ID)
		case n.Table == "*":
			db, err := e.database(n.Schema)
			if err != nil {
				return nil, err
			}
			for _, t := range e.Tables(db.ID) {
				ids = append(ids, t.ID)
			}
		default:
			t, err := e.Table(n)
			if err != nil {
				return nil, err
			}
			if t.Kind == catalog.VirtualKind {
				return nil, sqlstate.New(sqlstate.WrongObjectType, "cannot grant on virtual table %q", t.Name)
			}
			ids = append(ids, t.ID)
		}
	}
	return ids, nil
}

func (e *Editor) grantRoles(s *tree.Grant) error {
	for _, role := range s.Roles {
		if e.snap.roles[role] == nil {
			return sqlstate.New(sqlstate.UndefinedObject, "role/user %s does not exist", role)
		}
		user := e.snap.roles[e.session.User] // nil if it was dropped after the login
		may := e.IsAdmin(e.session.User) || user != nil && slices.ContainsFunc(user.MemberOf, func(m catalog.Membership) bool { return m.Role == role && m.Admin })
		if !may {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "%s is not a superuser or role admin for role %s", e.session.User, role)
		}
		for _, to := range s.To {
			if to == "public" {
				return sqlstate.New(sqlstate.UndefinedObject, "role/user public does not exist")
			}
			if !s.Revoke && e.IsMember(role, to) {
				return sqlstate.New("0LP01", "making %s a member of %s would create a cycle", to, role)
			}
			r := *e.snap.roles[to]
			i := slices.IndexFunc(r.MemberOf, func(m catalog.Membership) bool { return m.Role == role })
			r.MemberOf = slices.Clone(r.MemberOf)
			switch {
			case s.Revoke && i >= 0 && s.Option:
				r.MemberOf[i].Admin = false
			case s.Revoke && i >= 0:
				r.MemberOf = slices.Delete(r.MemberOf, i, i+1)
			case !s.Revoke && i >= 0:
				r.MemberOf[i].Admin = r.MemberOf[i].Admin || s.Option
			case !s.Revoke:
				r.MemberOf = append(r.MemberOf, catalog.Membership{Role: role, Admin: s.Option})
			}
			if err := e.saveRole(&r); err != nil {
				return err
			}
		}
	}
	return nil
}
