package conn

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/settings"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
)

// ApplySettings implements schema.SettingsRunner.
func (r *runner) ApplySettings(list [][2]string) error {
	for _, s := range list {
		if err := r.c.vars.Set(s[0], &s[1], true); err != nil {
			return err
		}
	}
	return nil
}

// CheckDefault implements schema.SettingsRunner.
func (r *runner) CheckDefault(s *tree.Set) (f catalog.Field, err error) {
	value, err := r.c.setValue(r.t, s)
	if err != nil {
		return f, err
	}
	if f.Name, err = settings.CheckDefault(s.Name, value); err != nil || value == nil {
		return f, err
	}
	if f.Value = *value; f.Name == "role" && f.Value != "none" {
		err = r.c.checkRole(r.cat, f.Value, false)
	} else if settings.NeedsAdmin(f.Name) {
		err = r.c.checkAdmin(r.cat, "set "+f.Name)
	}
	return f, err
}

// applyStoredDefaults applies the settings of ALTER DATABASE and ALTER ROLE. They override the
// defaults of the server, and the client's settings override them.
func (c *Conn) applyStoredDefaults(cat *schema.Catalog, client [][2]string) error {
	applied := false
	for _, fields := range cat.StoredDefaults(c.vars.LoginUser()) {
		var list [][2]string
		for _, f := range fields {
			// As in PostgreSQL, a role that the user cannot have does not prevent the login.
			if f.Name != "role" || f.Value == "none" || c.checkRole(cat, f.Value, false) == nil {
				list = append(list, [2]string{f.Name, f.Value})
			}
		}
		if len(list) == 0 {
			continue
		}
		if err := c.vars.SetDefaults(list); err != nil {
			return err
		}
		applied = true
	}
	if !applied {
		return nil
	}
	return c.vars.SetDefaults(client)
}
