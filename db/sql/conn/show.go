package conn

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/settings"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

func oneText(name, value string) *admin.Result {
	return admin.TextResult([]string{name}, [][]string{{value}})
}

// show computes the result of a SHOW statement that virtual.Expand has not rewritten as a query.
func (c *Conn) show(t env.Task, s *tree.Show) (*admin.Result, error) {
	open := c.catalog
	var run func(*admin.Context, *tree.Show) (*admin.Result, error)
	switch s.What {
	case "CLUSTER SETTINGS":
		return c.showCluster(t, "")
	case "":
		if s.Cluster {
			return c.showCluster(t, s.Name)
		}
		return c.showVariable(t, s.Name)
	case "TRANSACTION STATUS":
		status := map[txnstate.State]string{
			txnstate.None: "NoTxn", txnstate.Implicit: "NoTxn", txnstate.Explicit: "Open", txnstate.Aborted: "Aborted", txnstate.CommitWait: "CommitWait",
		}
		return oneText("TRANSACTION STATUS", status[c.state.State()]), nil
	case "SESSIONS", "QUERIES":
		return c.showSessions(t, s)
	case "SYNTAX":
		return showSyntax(s.Name), nil
	case "LOCALITY":
		return oneText("locality", c.s.locality()), nil
	case "KEYS":
		run = func(a *admin.Context, s *tree.Show) (*admin.Result, error) {
			c.txn.steps++
			return a.ShowKeys(s)
		}
	case "STATISTICS":
		open, run = c.newestCatalog, (*admin.Context).ShowStatisticsJSON
	case "RANGES", "RANGE FOR ROW":
		run = (*admin.Context).ShowRanges
	case "REGIONS":
		run = (*admin.Context).ShowRegions
	case "SURVIVAL GOAL":
		run = (*admin.Context).ShowSurvivalGoal
	case "ZONE":
		run = (*admin.Context).ShowZones
	default:
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "SHOW %s is not supported yet", s.What).At(s.Position())
	}
	cat, err := open(t)
	if err != nil {
		return nil, err
	}
	return run(c.adminContext(t, cat), s)
}

// describeShow finds the columns of a SHOW statement by running it once, with NULL for its parameters.
func (c *Conn) describeShow(t env.Task, s *portal.Statement, n *tree.Show) error {
	if s.Columns != nil && n.What != "" {
		return nil
	}
	if c.call.argTypes = s.Params(); len(c.call.argTypes) > 0 {
		c.call.args = make([]types.Datum, len(c.call.argTypes))
	}
	r, err := c.show(t, n)
	c.call.args, c.call.argTypes = nil, nil
	if err == nil {
		s.Columns = columnsOf(r)
	}
	return err
}

func (c *Conn) showVariable(t env.Task, name string) (*admin.Result, error) {
	if !c.vars.FollowsCluster() { // reading the catalog applies the cluster's defaults
		if _, err := c.catalog(t); err != nil {
			return nil, err
		}
	}
	if !strings.EqualFold(name, "all") {
		value, err := c.variable(name)
		return oneText(c.vars.ColumnName(name), value), err
	}
	var rows [][]string
	for _, v := range c.vars.All() {
		rows = append(rows, v[:])
	}
	return admin.TextResult([]string{"variable", "value"}, rows), nil
}

// showCluster shows one cluster setting, or all if name is empty.
func (c *Conn) showCluster(t env.Task, name string) (*admin.Result, error) {
	cat, err := c.newestCatalog(t)
	if err == nil {
		err = c.checkAdmin(cat, "SHOW CLUSTER SETTING")
	}
	if err != nil {
		return nil, err
	}
	if name != "" {
		s, err := settings.FindCluster(name)
		return oneText(s.Name, s.Value(cat)), err
	}
	var rows [][]string
	for _, s := range settings.ClusterSettings() {
		rows = append(rows, []string{s.Name, s.Value(cat), s.Kind, s.Doc})
	}
	return admin.TextResult([]string{"variable", "value", "setting_type", "description"}, rows), nil
}

// showSyntax returns the statements of a text as they were parsed, or the syntax error.
func showSyntax(text string) *admin.Result {
	var rows [][]string
	all, err := parser.Parse(text)
	if err != nil {
		e := sqlstate.As(err)
		rows = [][]string{{"error", e.Message}, {"code", string(e.Code)}}
	}
	for _, s := range all {
		rows = append(rows, []string{"sql", tree.String(s.Tree)})
	}
	return admin.TextResult([]string{"field", "message"}, rows)
}

func virtualTables() schema.Virtual { return virtual.Tables{} }

// virtualRows computes the rows of a virtual table or a sequence. columns are the positions that the statement reads.
func (c *Conn) virtualRows(t env.Task, tab *catalog.Table, columns []int) ([][]types.Datum, error) {
	if tab.Sequence != nil {
		return c.sequenceRow(t, tab)
	}
	s, err := c.virtualSource(t)
	if err != nil {
		return nil, err
	}
	if db := s.Catalog.DatabaseOf(tab); db != "" {
		s.Database = db
	}
	switch tab.Name {
	case "pg_prepared_statements":
		s.Prepared = c.portals.Statements()
	case "pg_settings", "session_variables":
		s.Settings = c.vars.All()
	case "pg_cursors":
		s.Cursors = c.portals.Cursors()
	case "pg_locks", "pg_stat_activity":
		if err := (monitor{c, t}).fill(s); err != nil {
			return nil, err
		}
	case "pg_sequences":
		// Each value takes a request, which most queries of this table do not need.
		if slices.ContainsFunc(columns, func(i int) bool { return tab.Columns[i].Name == "last_value" }) {
			if s.LastValues, err = c.lastValues(t, s.ReadableSequences()); err != nil {
				return nil, err
			}
		}
	case "jobs":
		if s.Jobs, err = schema.Jobs(t, c.txn.tx); err != nil {
			return nil, err
		}
	}
	return virtual.Rows(tab, s), nil
}

// virtualSource returns the input of virtual tables and catalog functions.
func (c *Conn) virtualSource(t env.Task) (*virtual.Source, error) {
	cat, err := c.newestCatalog(t)
	if err != nil {
		return nil, err
	}
	s := &virtual.Source{Catalog: cat, Database: c.vars.Schema.Database, User: c.vars.Schema.User, Format: c.Format()}
	c.s.virtual.Attach(s, &c.vars.Schema)
	return s, nil
}

// IsKey implements exec.VirtualIndexes.
func (*evalSession) IsKey(table *catalog.Table, column int) bool { return virtual.IsKey(table, column) }

// Lookup implements exec.VirtualIndexes.
func (e *evalSession) Lookup(table *catalog.Table, column int, values []types.Datum) ([][]types.Datum, error) {
	s, err := e.c.virtualSource(e.exec.Task)
	if err != nil {
		return nil, err
	}
	if db := s.Catalog.DatabaseOf(table); db != "" {
		s.Database = db
	}
	return virtual.Lookup(table, s, column, values), nil
}
