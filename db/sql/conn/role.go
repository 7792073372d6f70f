package conn

import (
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/settings"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// authorize implements settings.Session.Authorize.
func (c *Conn) authorize(role string, asSessionUser bool) error {
	if c.call.task == nil { // a startup setting, which admitUser checks
		return nil
	}
	cat, err := c.currentRoles(c.call.task)
	if err != nil {
		return err
	}
	return c.checkRole(cat, role, asSessionUser)
}

// authorizeAdmin implements settings.Session.AuthorizeAdmin.
func (c *Conn) authorizeAdmin(variable string) error {
	if c.call.task == nil || c.vars.Schema.User == schema.Root { // admitUser checks the startup settings
		return nil
	}
	cat, err := c.currentRoles(c.call.task)
	if err != nil {
		return err
	}
	return c.checkAdmin(cat, "set "+variable)
}

// authorizeDatabase implements settings.Session.AuthorizeDatabase.
func (c *Conn) authorizeDatabase(name string) error {
	if c.call.task == nil || c.internal || c.vars.Schema.User == schema.Root {
		return nil
	}
	cat, err := c.currentRoles(c.call.task)
	if err != nil {
		return err
	}
	return schema.AccessOf(cat).CheckConnect(name)
}

// currentRoles returns a catalog with the present memberships. A historical transaction cannot use
// its own, since a role that it sets outlasts it.
func (c *Conn) currentRoles(t env.Task) (cat *schema.Catalog, err error) {
	if !c.vars.Modes().Historical {
		return c.newestCatalog(t)
	}
	err = c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) (err error) {
		cat, err = c.s.catalogs.Open(t, tx, &c.vars.Schema, nil)
		return err
	})
	return cat, err
}

func (c *Conn) checkRole(cat *schema.Catalog, role string, asSessionUser bool) error {
	switch user := c.vars.SessionUser(); {
	case !slices.ContainsFunc(cat.Roles(), func(r *catalog.Role) bool { return r.Name == role }):
		return sqlstate.New(sqlstate.InvalidParameterValue, "role %q does not exist", role)
	case asSessionUser && !cat.IsAdmin(c.vars.LoginUser()):
		return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied to set session authorization")
	case !asSessionUser && !cat.IsAdmin(user) && !cat.IsMember(user, role):
		return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied to set role %q", role)
	}
	return nil
}

// admitUser checks that the client may log in, and may have the role that its startup settings select.
func (c *Conn) admitUser(cat *schema.Catalog) error {
	current := c.vars.Schema.User
	c.vars.Schema.User = c.vars.LoginUser()
	err := cat.Admit()
	if err == nil && c.vars.Eval.Replica {
		err = c.checkAdmin(cat, "set "+settings.ReplicationRoleVariable)
	}
	c.vars.Schema.User = current
	if user := c.vars.SessionUser(); err == nil && user != c.vars.LoginUser() {
		err = c.checkRole(cat, user, true)
	}
	if role := c.vars.Role(); err == nil && role != "" {
		err = c.checkRole(cat, role, false)
	}
	return err
}
