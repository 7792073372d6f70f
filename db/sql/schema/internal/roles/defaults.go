package roles

import (
	"maps"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// WithDefault returns a copy of the stored defaults of session variables with s applied.
func WithDefault(e *ddl.Statement, list []catalog.Field, s *tree.Set) ([]catalog.Field, error) {
	if s.Reset && s.Name == "all" {
		return nil, nil
	}
	checker, ok := e.Runner.(ddl.SettingsRunner)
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

// alterRoleDefault runs ALTER ROLE ... SET and RESET. Every role may change its own defaults.
func alterRoleDefault(e *ddl.Statement, s *tree.CreateRole) error {
	roleName := e.Catalog.ResolveRole(s.Name)
	old := e.Catalog.Role(roleName)
	switch {
	case old == nil && s.IfExists:
		return nil
	case old == nil:
		return sqlstate.New(sqlstate.UndefinedObject, "role/user %q does not exist", roleName)
	case e.Catalog.IsAdmin(roleName) && !e.Catalog.IsAdmin(e.Session.User):
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to alter an admin")
	case roleName != e.Session.User:
		if err := checkManage(e, "alter"); err != nil {
			return err
		}
	}
	var in catalog.ID
	if s.Database != "" {
		db, err := e.Catalog.Database(s.Database)
		if err != nil {
			return err
		}
		in = db.ID
	}
	list, err := WithDefault(e, old.Settings[in], s.Set)
	if err != nil {
		return err
	}
	// Other snapshots share the role and its map.
	r := *old
	r.Settings = map[catalog.ID][]catalog.Field{}
	maps.Copy(r.Settings, old.Settings)
	r.Settings[in] = list
	if len(list) == 0 {
		delete(r.Settings, in)
	}
	return e.Writer.SaveRole(&r)
}
