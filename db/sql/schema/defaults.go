package schema

import (
	"maps"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// SettingsRunner is a Runner with session variables.
type SettingsRunner interface {
	// ApplySettings sets variables until the transaction ends.
	ApplySettings(list [][2]string) error
	// CheckDefault returns the canonical name of the variable that s sets or resets, and the value,
	// if a new session can apply it.
	CheckDefault(s *tree.Set) (catalog.Field, error)
}

// withDefault returns a copy of the stored defaults of session variables with s applied.
func (e *Editor) withDefault(list []catalog.Field, s *tree.Set) ([]catalog.Field, error) {
	if s.Reset && s.Name == "all" {
		return nil, nil
	}
	checker, ok := e.run.(SettingsRunner)
	if !ok {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "defaults of variables cannot be stored without a session")
	}
	f, err := checker.CheckDefault(s)
	if err != nil {
		return nil, err
	}
	list = slices.Clone(list)
	switch i := slices.IndexFunc(list, func(o catalog.Field) bool { return o.Name == f.Name }); {
	case i >= 0 && s.Reset:
		list = slices.Delete(list, i, i+1)
	case i >= 0:
		list[i] = f
	case !s.Reset:
		list = append(list, f)
	}
	return list, nil
}

// resolveRole returns the session's user for CURRENT_USER and its synonyms, and any other name unchanged.
func (e *Editor) resolveRole(name string) string {
	if name == "current_user" || name == "current_role" || name == "session_user" {
		return e.session.User
	}
	return name
}

// alterRoleDefault runs ALTER ROLE ... SET and RESET. Every role may change its own defaults.
func (e *Editor) alterRoleDefault(s *tree.CreateRole) error {
	roleName := e.resolveRole(s.Name)
	old := e.snap.roles[roleName]
	switch {
	case old == nil && s.IfExists:
		return nil
	case old == nil:
		return sqlstate.New(sqlstate.UndefinedObject, "role/user %q does not exist", roleName)
	case e.IsAdmin(roleName) && !e.IsAdmin(e.session.User):
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to alter an admin")
	case roleName != e.session.User:
		if err := e.manage("alter"); err != nil {
			return err
		}
	}
	var in catalog.ID
	if s.Database != "" {
		db, err := e.database(s.Database)
		if err != nil {
			return err
		}
		in = db.ID
	}
	list, err := e.withDefault(old.Settings[in], s.Set)
	if err != nil {
		return err
	}
	r := *old
	r.Settings = map[catalog.ID][]catalog.Field{}
	maps.Copy(r.Settings, old.Settings)
	if r.Settings[in] = list; len(list) == 0 {
		delete(r.Settings, in)
	}
	return e.saveRole(&r)
}

// StoredDefaults returns the defaults of session variables for a user in the session's database:
// those of the database, of the role, and of the role in the database. Later lists take precedence.
func (c *Catalog) StoredDefaults(user string) [][]catalog.Field {
	r := c.snap.roles[user]
	if r == nil {
		return nil
	}
	db, err := c.database(c.session.Database)
	if err != nil {
		return [][]catalog.Field{r.Settings[0]}
	}
	return [][]catalog.Field{db.Settings, r.Settings[0], r.Settings[db.ID]}
}
