package conn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

// sessionID names a connection: its node, and its number there.
func (c *Conn) sessionID() string { return fmt.Sprintf("%016x%016x", uint64(c.s.cfg.Node), c.id) }

// queryID names the statement that a connection runs.
func (c *Conn) queryID() string {
	return fmt.Sprintf("%08x%012x%012x", uint32(c.s.cfg.Node), c.id, c.served)
}

// others are the connections of this node that the session's user may see: an admin all, others their own.
func (c *Conn) others(t env.Task) ([]*Conn, error) {
	if err := c.begin(t, false); err != nil {
		return nil, err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return nil, err
	}
	admin := cat.IsAdmin(c.session.User)
	return slices.DeleteFunc(slices.Clone(c.s.conns), func(o *Conn) bool { return !admin && o.session.User != c.session.User }), nil
}

// showSessions runs SHOW SESSIONS and SHOW QUERIES, which list those of the gateway.
func (c *Conn) showSessions(t env.Task, s *tree.Show) error {
	if slices.Contains(s.Options, "CLUSTER") {
		c.warn(sqlstate.Successful, "SHOW %s lists those of node %d alone", s.What, c.s.cfg.Node)
	}
	all, err := c.others(t)
	if err != nil {
		return err
	}
	var rows [][]types.Datum
	for _, o := range all {
		node, user, application := types.Int(c.s.cfg.Node), types.String(o.session.User), types.String(o.values["application_name"])
		var active, last types.String
		var began types.Datum
		if o.current != nil && o.current.tree != nil {
			if last = types.String(cmp.Or(o.current.text, tree.String(o.current.tree))); o.running != nil {
				active, began = last, types.Timestamp(o.began)
			}
		}
		if s.What == "SESSIONS" {
			rows = append(rows, []types.Datum{node, types.String(o.sessionID()), user, application, active, last, types.Timestamp(o.connected), began})
		} else if began != nil {
			rows = append(rows, []types.Datum{types.String(o.queryID()), node, types.String(o.sessionID()), user, began, active, application})
		}
	}
	text, number, moment := types.StringType, types.IntType, types.TimestampType
	if s.What == "SESSIONS" {
		return c.table([]string{"node_id", "session_id", "user_name", "application_name", "active_queries", "last_active_query", "session_start", "oldest_query_start"},
			[]*types.Type{number, text, text, text, text, text, moment, moment}, rows, "SHOW")
	}
	return c.table([]string{"query_id", "node_id", "session_id", "user_name", "start", "query", "application_name"}, []*types.Type{text, number, text, text, moment, text, text}, rows, "SHOW")
}

// cancelOthers runs CANCEL QUERY, for statements that SHOW QUERIES lists.
func (c *Conn) cancelOthers(t env.Task, s *tree.Cancel) error {
	if s.Verb != "CANCEL" || s.What != "QUERY" {
		return sqlstate.New(sqlstate.FeatureNotSupported, "%s %s is not supported yet", s.Verb, s.What).At(s.Position())
	}
	list := &tree.Subquery{Kind: tree.ArraySubquery}
	x := tree.Expr(&tree.ArrayLit{Items: []tree.Expr{s.X}})
	if q, ok := s.X.(*tree.Subquery); ok {
		list.Query, x = q.Query, list
	}
	ids, err := c.evaluate(t, []tree.Expr{x}, []*types.Type{types.ArrayOf(types.StringType)})
	if err != nil {
		return err
	}
	all, err := c.others(t)
	if err != nil {
		return err
	}
	canceled := 0
	for _, id := range ids[0].(*types.Array).Items {
		at := slices.IndexFunc(all, func(o *Conn) bool { return o.running != nil && id == types.String(o.queryID()) })
		if at >= 0 {
			all[at].Cancel()
			canceled++
		} else if id != nil && !s.IfExists {
			return sqlstate.New(sqlstate.UndefinedObject, "query ID %s not found on node %d", id, c.s.cfg.Node).WithHint("Connect to the node that runs the query.")
		}
	}
	return c.out.add(event{done: true, tag: "CANCEL QUERIES " + strconv.Itoa(canceled), data: true})
}

// preparedStatements are those of the session that have a name, for pg_prepared_statements.
func (c *Conn) preparedStatements() (all []virtual.Prepared) {
	for _, name := range slices.Sorted(maps.Keys(c.prepared)) {
		if s := c.prepared[name]; name != "" {
			all = append(all, virtual.Prepared{Name: name, Text: cmp.Or(s.declared, s.text), Params: s.placeholders(), FromSQL: s.declared != ""})
		}
	}
	return all
}

// showSyntax runs SHOW SYNTAX: the statements of a text as they were understood, or what is wrong with it.
func (c *Conn) showSyntax(text string) error {
	var rows [][]string
	all, err := parser.Parse(text)
	if err != nil {
		e := sqlstate.As(err)
		rows = [][]string{{"error", e.Message}, {"code", string(e.Code)}}
	}
	for _, s := range all {
		rows = append(rows, []string{"sql", tree.String(s.Tree)})
	}
	return c.text([]string{"field", "message"}, rows, "SHOW")
}

// notePriority keeps the priority that a statement has given the transaction, for SHOW.
func (c *Conn) notePriority(s tree.Statement) {
	var m tree.Modes
	switch s := s.(type) {
	case *tree.Begin:
		m = s.Modes
	case *tree.SetTransaction:
		if !s.Session {
			m = s.Modes
		}
	}
	if m.Priority != "" {
		c.priority, c.prioritized = strings.ToLower(m.Priority), c.txn
	}
}
