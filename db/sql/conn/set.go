package conn

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/settings"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// variable returns the value of a session variable as SHOW prints it.
func (c *Conn) variable(name string) (string, error) {
	if name == remoteRequestsVariable {
		return c.remoteRequests(), nil
	}
	return c.vars.Get(name)
}

// set runs SET and RESET.
func (c *Conn) set(t env.Task, s *tree.Set) (tag string, err error) {
	if s.Reset && s.Name == "all" && !s.Cluster {
		c.vars.ResetAll()
		return "RESET", nil
	}
	if s.Local && !c.inBlock() {
		c.vars.Send(txnstate.NeedsBlock("SET LOCAL"))
	}
	value, err := c.setValue(t, s)
	if err != nil {
		return "", err
	}
	if tag = "SET"; s.Reset {
		tag = "RESET"
	}
	if s.Cluster {
		return "SET CLUSTER SETTING", c.setCluster(t, s.Name, value)
	}
	if s.Name == "database" && value != nil && *value != "" {
		if err := c.checkDatabase(t, *value); err != nil {
			return "", err
		}
	}
	return tag, c.vars.Set(s.Name, value, s.Local)
}

// setValue returns the value that SET assigns, or nil for RESET. As in PostgreSQL, each item of a
// search path is one name. CockroachDB's dialect also takes a whole list in one string.
func (c *Conn) setValue(t env.Task, s *tree.Set) (_ *string, err error) {
	if s.Reset {
		return nil, nil
	}
	parts := make([]string, len(s.Values))
	for i, x := range s.Values {
		if parts[i], err = c.settingValue(t, s.Name, x); err != nil {
			return nil, err
		}
		isList := !c.vars.Eval.Postgres && len(parts) == 1 && (strings.Contains(parts[i], ",") || strings.HasPrefix(parts[i], `"`))
		if s.Name == "search_path" && !isList {
			parts[i] = tree.Quote(parts[i])
		}
	}
	text := strings.Join(parts, ", ")
	return &text, nil
}

// checkDatabase returns an error if a database does not exist.
func (c *Conn) checkDatabase(t env.Task, name string) error {
	cat, err := c.newestCatalog(t)
	if err != nil || slices.ContainsFunc(cat.Databases(), func(d *catalog.Database) bool { return d.Name == name }) {
		return err
	}
	return sqlstate.New(sqlstate.InvalidCatalogName, "database %q does not exist", name)
}

// setCluster runs SET CLUSTER SETTING, or RESET CLUSTER SETTING if value is nil.
func (c *Conn) setCluster(t env.Task, name string, value *string) error {
	setting, err := settings.FindCluster(name)
	if err != nil {
		return err
	}
	if c.state.Check(txnstate.Standalone, "") != nil {
		return sqlstate.New(sqlstate.ActiveTransaction, "SET CLUSTER SETTING cannot be used inside a transaction")
	}
	if err := c.checkWritable("SET CLUSTER SETTING"); err != nil {
		return err
	}
	cat, err := c.catalogForChange(t)
	if err != nil {
		return err
	}
	if err := c.checkAdmin(cat, "SET CLUSTER SETTING"); err != nil {
		return err
	}
	c.txn.steps++
	if setting.Name == schema.VersionSetting {
		return c.setVersion(cat, value)
	}
	e := cat.Edit(t, &runner{c: c, t: t, cat: cat})
	if value == nil {
		e.ResetClusterSetting(setting.Name)
	} else {
		text, err := setting.Parse(*value)
		if err != nil {
			return err
		}
		if err := e.SetClusterSetting(&schema.ClusterSetting{Name: setting.Name, Value: text, Type: setting.Kind, At: c.txn.start}); err != nil {
			return err
		}
	}
	if !setting.HasEffect() {
		c.vars.Notice("cluster setting %s is accepted without effect", setting.Name)
	}
	return e.Submit()
}

func (c *Conn) checkAdmin(cat *schema.Catalog, command string) error {
	if !cat.IsAdmin(c.vars.Schema.User) {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "only users with the admin role are allowed to %s", command)
	}
	return nil
}

// discard runs DISCARD.
func (c *Conn) discard(t env.Task, s *tree.Discard) error {
	switch s.What {
	case "ALL":
		return c.standalone(t, "DISCARD ALL", func() error {
			if err := c.listener.CatchUp(t); err != nil {
				return err
			}
			c.portals.ClosePortals(func(*portal.Portal) bool { return true })
			c.portals.CloseStatements()
			c.vars.ResetUser()
			c.vars.ResetAll()
			c.listener.Unlisten("")
			c.locks.UnlockAll()
			c.sequences = sequenceValues{}
			c.cache.Clear()
			return c.discardTemporary(t)
		})
	case "TEMP":
		return c.discardTemporary(t)
	case "SEQUENCES":
		c.sequences = sequenceValues{}
	case "PLANS":
		c.cache.Clear()
	}
	return nil
}
