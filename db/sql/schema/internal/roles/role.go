package roles

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// checkManage fails unless the session's user may make and change roles.
func checkManage(e *ddl.Statement, what string) error {
	if r := e.Catalog.Role(e.Session.User); e.Catalog.IsAdmin(e.Session.User) || r != nil && r.CreateRole {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have CREATEROLE privilege: permission denied to %s role", e.Session.User, what)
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
func checkRoleChange(e *ddl.Statement, s *tree.CreateRole, old *catalog.Role) error {
	ownPassword := old != nil && old.Name == e.Session.User && len(s.Options) == 1 && s.Options[0].Name == "password" && !old.HasOption("REPLICATION")
	if ownPassword || e.Catalog.IsAdmin(e.Session.User) {
		return nil
	}
	verb := "create"
	if s.Alter {
		verb = "alter"
	}
	if err := checkManage(e, verb); err != nil {
		return err
	}
	reserved := slices.ContainsFunc(s.Options, func(o tree.Option) bool {
		name, negative := strings.CutPrefix(o.Name, "no")
		return (s.Alter || !negative) && (name == "superuser" || name == "bypassrls" || name == "replication")
	})
	if reserved || old != nil && (reachesAdmin(e.Catalog, old.Name) || old.BypassesRowSecurity() || old.HasOption("REPLICATION")) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to %s an admin or a role with SUPERUSER, REPLICATION or BYPASSRLS", verb)
	}
	return nil
}

// reachesAdmin reports whether a role is an admin, or can become one with SET ROLE.
func reachesAdmin(c *lookup.Catalog, role string) bool {
	in := c.Memberships(role)
	return slices.ContainsFunc(c.Roles(), func(r *catalog.Role) bool { return in[r.Name] && c.IsAdmin(r.Name) })
}

// setOption stores an option that has no field in the role. It refuses those that would have no effect.
func setOption(c *lookup.Catalog, r *catalog.Role, o tree.Option) error {
	option := strings.ToUpper(o.Name)
	stored := option
	switch option {
	case "CONNECTION LIMIT":
		n, err := strconv.ParseInt(o.Value, 10, 32)
		if err != nil || n < -1 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "invalid connection limit: %s", o.Value)
		}
		stored = catalog.ConnectionLimitOption + strconv.FormatInt(n, 10)
	case "NOSUPERUSER":
		if r.Name == records.Root || c.Principal(r.Name).Includes(records.Admin) {
			return sqlstate.New(sqlstate.FeatureNotSupported, "NOSUPERUSER is not supported for a member of admin").WithHint("Revoke the membership.")
		}
	case "CREATELOGIN", "NOCREATELOGIN", "CONTROLJOB", "CONTROLCHANGEFEED", "VIEWACTIVITY", "CANCELQUERY", "MODIFYCLUSTERSETTING":
		return sqlstate.New(sqlstate.FeatureNotSupported, "role option %s is not supported", option).WithHint("Use CREATEROLE, or grant the role admin.")
	}
	r.Options = append(slices.DeleteFunc(slices.Clone(r.Options), func(x string) bool { return strings.HasPrefix(x, option) }), stored)
	return nil
}

// CreateOrAlter runs CREATE ROLE and ALTER ROLE.
func CreateOrAlter(e *ddl.Statement, s *tree.CreateRole) error {
	if s.Set != nil {
		return alterRoleDefault(e, s)
	}
	if err := validRole(s.Name); err != nil {
		return err
	}
	old := e.Catalog.Role(s.Name)
	if s.Alter {
		old = e.Catalog.Role(e.Catalog.ResolveRole(s.Name))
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
	if err := checkRoleChange(e, s, old); err != nil {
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
			if err := setCredential(e, &r, s, o); err != nil {
				return err
			}
		default:
			if err := setOption(e.Catalog, &r, o); err != nil {
				return err
			}
		}
	}
	if err := e.Writer.SaveRole(&r); err != nil {
		return err
	}
	return grantRoles(e, &tree.Grant{Roles: s.InRoles, To: []string{r.Name}})
}

// Drop runs DROP ROLE and DROP USER.
func Drop(e *ddl.Statement, s *tree.Drop) error {
	if err := checkManage(e, "drop"); err != nil {
		return err
	}
	for _, n := range s.Names {
		if err := validRole(n.Table); err != nil {
			return err
		}
		if e.Catalog.Role(n.Table) == nil {
			if s.IfExists {
				continue
			}
			return sqlstate.New(sqlstate.UndefinedObject, "role/user %s does not exist", n.Table)
		}
		if n.Table == records.Root || n.Table == records.Admin {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop role/user %s: grants still exist on every object", n.Table)
		}
		if n.Table == e.Session.User || n.Table == e.Session.SessionUser {
			return sqlstate.New(sqlstate.ObjectInUse, "current user cannot be dropped")
		}
		if e.Catalog.IsAdmin(n.Table) && !e.Catalog.IsAdmin(e.Session.User) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to drop an admin")
		}
		for _, o := range e.Catalog.Descriptors(func(*records.Object) bool { return true }) {
			h := o.Header()
			if namesRole(e.Catalog, o, n.Table) {
				return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop role/user %s: grants still exist on %s", n.Table, h.Name)
			}
		}
		e.Writer.DeleteRole(n.Table)
		// Memberships are stored in the members.
		for _, r := range e.Catalog.Roles() {
			if i := slices.IndexFunc(r.MemberOf, func(m catalog.Membership) bool { return m.Role == n.Table }); i >= 0 {
				c := *r
				c.MemberOf = slices.Delete(slices.Clone(r.MemberOf), i, i+1)
				if err := e.Writer.SaveRole(&c); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// Grant runs GRANT and REVOKE, of privileges or of roles.
func Grant(e *ddl.Statement, s *tree.Grant) error {
	// The statement may run again as another user, so CURRENT_USER is resolved in a copy.
	resolved := *s
	to, err := grantees(e.Catalog, s.To)
	if err != nil {
		return err
	}
	resolved.To = to
	s = &resolved
	if s.On == "" {
		return grantRoles(e, s)
	}
	if grantsOnRoutines(s) {
		return grantOnRoutines(e, s)
	}
	p, err := lookup.PrivilegesOf(s.Privileges)
	if err != nil {
		return err
	}
	on, err := grantTargets(e.Catalog, s)
	if err != nil {
		return err
	}
	for _, id := range on {
		for _, r := range s.To {
			if s.Revoke && (r == records.Root || r == records.Admin) && !e.Session.Postgres {
				return sqlstate.New(invalidGrantOperation, "user %s must have exactly ALL privileges on %s", r, e.Catalog.Descriptor(id).Header().Name)
			}
		}
		if err := grantOn(e, id, p, s); err != nil {
			return err
		}
	}
	return nil
}

// grantTargets returns the things that a GRANT is about.
func grantTargets(c *lookup.Catalog, s *tree.Grant) ([]catalog.ID, error) {
	var ids []catalog.ID
	for _, n := range s.Names {
		switch {
		case s.On == "DATABASE":
			d, err := c.Database(n.Table)
			if err != nil {
				return nil, err
			}
			ids = append(ids, d.ID)
		case s.On == "SCHEMA" || strings.HasPrefix(s.On, "ALL "):
			db, err := c.Database(n.Schema)
			if err != nil {
				return nil, err
			}
			d, err := c.Schema(db, n.Table)
			if err != nil {
				return nil, err
			}
			if s.On == "SCHEMA" {
				ids = append(ids, d.ID)
				continue
			}
			for _, t := range c.Tables(db.ID) {
				if t.Schema == d.ID && (t.Kind == catalog.SequenceKind) == strings.Contains(s.On, "SEQUENCES") {
					ids = append(ids, t.ID)
				}
			}
		case s.On == "TYPE":
			d, err := c.Type(n.Schema, n.Table)
			if err != nil {
				return nil, err
			}
			ids = append(ids, d.ID)
		case n.Table == "*":
			db, err := c.Database(n.Schema)
			if err != nil {
				return nil, err
			}
			for _, t := range c.Tables(db.ID) {
				ids = append(ids, t.ID)
			}
		default:
			t, err := c.Table(n)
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

func grantRoles(e *ddl.Statement, s *tree.Grant) error {
	for _, role := range s.Roles {
		if e.Catalog.Role(role) == nil {
			return sqlstate.New(sqlstate.UndefinedObject, "role/user %s does not exist", role)
		}
		user := e.Catalog.Principal(e.Session.User)
		if !user.Administers(role) || e.Catalog.IsAdmin(role) && !user.IsAdmin() {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "%s is not a superuser or role admin for role %s", e.Session.User, role)
		}
		for _, to := range s.To {
			if to == "public" {
				return sqlstate.New(sqlstate.UndefinedObject, "role/user public does not exist")
			}
			if !s.Revoke && e.Catalog.IsMember(role, to) {
				return sqlstate.New(invalidGrantOperation, "making %s a member of %s would create a cycle", to, role)
			}
			r := *e.Catalog.Role(to)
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
			if err := e.Writer.SaveRole(&r); err != nil {
				return err
			}
		}
	}
	return nil
}
