package conn

import (
	"maps"
	"slices"
	"strings"

	"simulacrum/db/sql/build"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

// typeOf finds the type that a statement names.
func (c *Conn) typeOf(t env.Task, n *tree.TypeName) (*types.Type, error) {
	if typ, err := build.ResolveType(nil, n); err == nil {
		return typ, nil
	}
	if err := c.begin(t, false); err != nil {
		return nil, err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return nil, err
	}
	return build.ResolveType(cat, n)
}

// setting sets a variable for the session, or for the rest of the transaction.
func (c *Conn) setting(name string, value *string, local bool) error {
	before, had := c.Setting(name)
	if err := c.set(name, value); err != nil {
		return err
	}
	if local && c.txn != nil && had {
		c.txn.local = append(c.txn.local, [2]string{name, before})
	}
	return nil
}

func (c *Conn) setStatement(t env.Task, s *tree.Set, args []types.Datum) error {
	if s.Local && (c.txn == nil || !c.txn.explicit) {
		c.warn(sqlstate.NoActiveTransaction, "SET LOCAL can only be used in transaction blocks")
		return c.out.add(event{done: true, tag: "SET"})
	}
	tag := "SET"
	if s.Reset {
		tag = "RESET"
	}
	if s.Reset && s.Name == "all" {
		for _, n := range slices.Sorted(maps.Keys(c.values)) {
			if v := c.variable(n); v != nil && !v.fixed {
				if err := c.set(n, nil); err != nil {
					return err
				}
			}
		}
		return c.out.add(event{done: true, tag: tag})
	}
	var value *string
	if !s.Reset {
		var parts []string
		for _, x := range s.Values {
			if p, ok := x.(*tree.Param); ok && p.N <= len(args) && args[p.N-1] != nil {
				parts = append(parts, types.FormatText(args[p.N-1], nil, &c.settings.Format))
				continue
			}
			text, err := c.settingValue(t, s.Name, x)
			if err != nil {
				return err
			}
			parts = append(parts, text)
		}
		v := strings.Join(parts, ", ")
		value = &v
	}
	if s.Cluster {
		return c.setCluster(t, s, value)
	}
	if s.Name == "database" && value != nil && *value != "" {
		if err := c.exists(t, *value); err != nil {
			return err
		}
	}
	if err := c.setting(s.Name, value, s.Local); err != nil {
		return err
	}
	if v := c.variable(s.Name); v != nil {
		c.own[v.name] = value != nil
	}
	return c.out.add(event{done: true, tag: tag})
}

// exists fails if there is no such database.
func (c *Conn) exists(t env.Task, database string) error {
	if err := c.begin(t, false); err != nil {
		return err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(cat.Databases(), func(d *catalog.Database) bool { return d.Name == database }) {
		return nil
	}
	return sqlstate.New(sqlstate.InvalidCatalogName, "database %q does not exist", database)
}

// settingText is the value of an expression in SET, where names stand for themselves.
func settingText(x tree.Expr) string {
	switch x := x.(type) {
	case *tree.StrLit:
		return x.Value
	case *tree.ColumnRef:
		return strings.Join(x.Parts, ".")
	case *tree.BoolLit:
		if x.Value {
			return "on"
		}
		return "off"
	}
	return tree.String(x)
}

// text gives a result of one batch of texts.
func (c *Conn) text(names []string, rows [][]string, tag string) error {
	out, texts := make([][]types.Datum, len(rows)), make([]*types.Type, len(names))
	for i := range texts {
		texts[i] = types.StringType
	}
	for i, r := range rows {
		for _, s := range r {
			out[i] = append(out[i], types.String(s))
		}
	}
	return c.table(names, texts, out, tag)
}

// table gives a result of one batch.
func (c *Conn) table(names []string, ts []*types.Type, rows [][]types.Datum, tag string) error {
	b := &types.Batch{N: len(rows)}
	cols := make([]Column, len(names))
	for i, n := range names {
		cols[i] = Column{Name: n, Type: ts[i]}
		v := types.NewVec(ts[i], len(rows))
		for _, r := range rows {
			v.Append(r[i])
		}
		b.Cols = append(b.Cols, v)
	}
	if err := c.out.add(event{cols: cols}); err != nil {
		return err
	}
	if b.N > 0 {
		if err := c.out.rows(b); err != nil {
			return err
		}
	}
	return c.out.add(event{done: true, tag: tag})
}

func (c *Conn) show(t env.Task, s *tree.Show) error {
	c.s.count(nil, s)
	switch s.What {
	case "CLUSTER SETTINGS":
		return c.showCluster(t, "")
	case "":
		if s.Cluster {
			return c.showCluster(t, s.Name)
		}
		if strings.EqualFold(s.Name, "all") {
			var rows [][]string
			for _, n := range slices.Sorted(maps.Keys(c.values)) {
				rows = append(rows, []string{n, c.values[n]})
			}
			return c.text([]string{"variable", "value"}, rows, "SHOW")
		}
		if c.followed == 0 && (c.txn == nil || c.txn.failed == nil) { // cluster settings may say what the session begins with
			if err := c.begin(t, false); err != nil {
				return err
			}
			cat, err := c.catalog(t)
			if err == nil {
				err = c.followCluster(cat)
			}
			if err != nil {
				return err
			}
		}
		v, ok := c.Setting(s.Name)
		if !ok {
			return unknownVariable(s.Name)
		}
		name := s.Name
		if known := c.variable(s.Name); known != nil {
			name = known.name
		}
		return c.text([]string{name}, [][]string{{v}}, "SHOW")
	case "TRANSACTION STATUS":
		status := "NoTxn"
		switch c.Status() {
		case InTxn:
			status = "Open"
		case Failed:
			status = "Aborted"
		}
		if c.txn != nil && c.txn.released {
			status = "CommitWait"
		}
		return c.text([]string{"TRANSACTION STATUS"}, [][]string{{status}}, "SHOW")
	case "SESSIONS", "QUERIES":
		return c.showSessions(t, s)
	case "SYNTAX":
		return c.showSyntax(s.Name)
	case "KEYS":
		return c.showKeys(t, s)
	case "STATISTICS":
		return c.showStatisticsJSON(t, s)
	case "RANGES", "RANGE FOR ROW":
		return c.showRanges(t, s)
	case "REGIONS":
		return c.showRegions(t, s)
	case "SURVIVAL GOAL":
		return c.showGoal(t, s)
	case "ZONE":
		return c.showZones(t, s)
	case "LOCALITY":
		where := ""
		if c.s.cfg.Topology != nil {
			where = c.s.cfg.Topology.Locality(c.s.cfg.Node)
		}
		return c.text([]string{"locality"}, [][]string{{where}}, "SHOW")
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "SHOW %s is not supported yet", s.What).At(s.Position())
}

func (c *Conn) discard(t env.Task, s *tree.Discard) error {
	switch s.What {
	case "ALL":
		if c.txn != nil && c.txn.explicit {
			return sqlstate.New(sqlstate.ActiveTransaction, "DISCARD ALL cannot run inside a transaction block")
		}
		clear(c.prepared)
		clear(c.sequences)
		c.lastSeq = 0
		if err := c.setStatement(t, &tree.Set{Reset: true, Name: "all"}, nil); err != nil {
			return err
		}
		c.out.kept = c.out.kept[:len(c.out.kept)-1] // its tag
		if err := c.discardTemporary(t); err != nil {
			return err
		}
	case "TEMP", "TEMPORARY":
		if err := c.discardTemporary(t); err != nil {
			return err
		}
	case "SEQUENCES":
		clear(c.sequences)
		c.lastSeq = 0
	}
	clear(c.cache)
	return c.out.add(event{done: true, tag: "DISCARD " + s.What})
}

// explain shows the plan of a statement. With ANALYZE it runs it.
func (c *Conn) explain(t env.Task, s *tree.Explain, args []types.Datum) error {
	if err := c.begin(t, false); err != nil {
		return err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	st := &statement{tree: s.Statement}
	if !st.planned() {
		return c.explainChange(s.Statement)
	}
	p, err := c.plan(cat, st, args)
	if err != nil {
		return err
	}
	detail := plan.Detail{Rows: slices.Contains(s.Options, "VERBOSE"), Columns: slices.Contains(s.Options, "VERBOSE")}
	if p, err = c.explained(t, s, p, args, &detail); err != nil {
		return err
	}
	var rows [][]string
	for _, line := range plan.Explain(p, detail) {
		rows = append(rows, []string{line})
	}
	return c.text([]string{"info"}, rows, "EXPLAIN")
}

// explainChange shows what a statement that is not planned does: one step, on this node. The columns are those of CockroachDB's EXPLAIN,
// as there is no plan to draw.
func (c *Conn) explainChange(s tree.Statement) error {
	step := strings.ToLower(schema.Tag(s))
	switch s := s.(type) {
	case *tree.AlterTable:
		if r, ok := s.Commands[0].(*tree.Rename); ok && r.What == "" {
			step = "rename " + strings.ToLower(s.Kind)
		}
	case *tree.AlterDatabase:
		if s.Rename != "" {
			step = "rename database"
		}
	}
	return c.text([]string{"tree", "field", "description"}, [][]string{{"", "distributed", "false"}, {"", "vectorized", "false"}, {step, "", ""}}, "EXPLAIN")
}

func (c *Conn) lockTables(t env.Task, s *tree.Lock) error {
	if c.txn == nil || !c.txn.explicit {
		return sqlstate.New(sqlstate.NoActiveTransaction, "LOCK TABLE can only be used in transaction blocks")
	}
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	for _, n := range s.Tables { // transactions are serializable without it
		if _, err := cat.Table(n); err != nil {
			return err
		}
	}
	return c.out.add(event{done: true, tag: "LOCK TABLE"})
}

// virtual has the tables that are computed.
func (c *Conn) virtual() schema.Virtual { return virtual.Tables{} }

func (c *Conn) virtualRows(t env.Task, tab *catalog.Table) ([][]types.Datum, error) {
	if tab.Sequence != nil {
		return c.sequenceRow(t, tab)
	}
	s, err := c.source(t)
	if err != nil {
		return nil, err
	}
	if db := s.Catalog.DatabaseOf(tab); db != "" {
		s.Database = db
	}
	if tab.Name == "pg_prepared_statements" {
		s.Prepared = c.preparedStatements()
	}
	if tab.Name == "jobs" {
		if s.Jobs, err = schema.Jobs(t, c.txn.tx); err != nil {
			return nil, err
		}
	}
	return virtual.Rows(tab, s), nil
}

// source is what the catalog's tables and functions are computed from.
func (c *Conn) source(t env.Task) (*virtual.Source, error) {
	cat, err := c.newest(t)
	if err != nil {
		return nil, err
	}
	s := &virtual.Source{Catalog: cat, Database: c.session.Database, User: c.session.User, Format: &c.settings.Format, Features: c.s.features}
	for _, n := range slices.Sorted(maps.Keys(c.values)) {
		s.Settings = append(s.Settings, [2]string{n, c.values[n]})
	}
	return s, nil
}
