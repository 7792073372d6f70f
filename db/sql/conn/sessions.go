package conn

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// sessionID returns the ID of the connection in SHOW SESSIONS.
func (c *Conn) sessionID() string { return fmt.Sprintf("%016x%016x", uint64(c.s.cfg.Node), c.id) }

// queryID returns the ID of the running statement in SHOW QUERIES.
func (c *Conn) queryID() string {
	return fmt.Sprintf("%08x%012x%012x", uint32(c.s.cfg.Node), c.id, c.activity.statements)
}

// visibleSessions returns the gateway's connections that the user may see: all for an admin, otherwise
// those that have logged in as the user.
func (c *Conn) visibleSessions(t env.Task) ([]*Conn, error) {
	cat, err := c.catalog(t)
	if err != nil {
		return nil, err
	}
	isAdmin := cat.IsAdmin(c.vars.Schema.User)
	return slices.DeleteFunc(slices.Clone(c.s.conns), func(o *Conn) bool { return !isAdmin && o.vars.LoginUser() != c.vars.Schema.User }), nil
}

// showSessions runs SHOW SESSIONS and SHOW QUERIES, which list those of the gateway.
func (c *Conn) showSessions(t env.Task, s *tree.Show) (*admin.Result, error) {
	if slices.Contains(s.Options, "CLUSTER") {
		c.vars.Notice("SHOW %s lists only those of node %d", s.What, c.s.cfg.Node)
	}
	all, err := c.visibleSessions(t)
	if err != nil {
		return nil, err
	}
	var rows [][]types.Datum
	for _, o := range all {
		name, _ := o.vars.Get("application_name")
		node, user, application := types.Int(c.s.cfg.Node), types.String(o.vars.LoginUser()), types.String(name)
		var active, last types.String
		var began types.Datum
		if last = types.String(o.shownStatement()); last != "" && o.activity.task != nil {
			active, began = last, types.Timestamp(o.activity.started)
		}
		if s.What == "SESSIONS" {
			rows = append(rows, []types.Datum{node, types.String(o.sessionID()), user, application, active, last, types.Timestamp(o.activity.connected), began})
		} else if began != nil {
			rows = append(rows, []types.Datum{types.String(o.queryID()), node, types.String(o.sessionID()), user, began, active, application})
		}
	}
	text, number, moment := types.StringType, types.IntType, types.TimestampType
	if s.What == "SESSIONS" {
		return &admin.Result{
			Names: []string{"node_id", "session_id", "user_name", "application_name", "active_queries", "last_active_query", "session_start", "oldest_query_start"},
			Types: []*types.Type{number, text, text, text, text, text, moment, moment},
			Rows:  rows,
		}, nil
	}
	return &admin.Result{
		Names: []string{"query_id", "node_id", "session_id", "user_name", "start", "query", "application_name"},
		Types: []*types.Type{text, number, text, text, moment, text, text},
		Rows:  rows,
	}, nil
}

// cancelQueries runs CANCEL QUERY for statements that SHOW QUERIES lists.
func (c *Conn) cancelQueries(t env.Task, s *tree.Cancel) (tag string, err error) {
	if s.Verb != "CANCEL" || s.What != "QUERY" {
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "%s %s is not supported yet", s.Verb, s.What).At(s.Position())
	}
	ids, err := c.evaluateList(t, s.X, types.StringType)
	if err != nil {
		return "", err
	}
	all, err := c.visibleSessions(t)
	if err != nil {
		return "", err
	}
	canceled := int64(0)
	for _, id := range ids {
		at := slices.IndexFunc(all, func(o *Conn) bool { return o.activity.task != nil && id == types.String(o.queryID()) })
		if at >= 0 {
			all[at].Cancel()
			canceled++
		} else if id != nil && !s.IfExists {
			return "", sqlstate.New(sqlstate.UndefinedObject, "query ID %s not found on node %d", id, c.s.cfg.Node).WithHint("Connect to the node that runs the query.")
		}
	}
	return countTag("CANCEL QUERIES", canceled), nil
}
