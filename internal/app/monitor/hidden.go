package monitor

import (
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/sqlscan"
)

// hiddenWriters are the objects of a database through which a statement commits more than its text
// shows. Invariants must see each commit, so only sessions with invariants look them up.
type hiddenWriters struct {
	views map[string]bool // those that call a volatile function, directly or through other views
}

const hiddenWritersQuery = `WITH RECURSIVE writer(class, id) AS (
		SELECT 'pg_proc'::regclass, p.oid FROM pg_proc p JOIN pg_language l ON l.oid = prolang
		WHERE p.oid >= 16384 AND provolatile = 'v' AND lanname NOT IN ('c', 'internal')
	UNION SELECT 'pg_class'::regclass, ev_class FROM writer JOIN pg_depend ON refclassid = class AND refobjid = id
		JOIN pg_rewrite r ON classid = 'pg_rewrite'::regclass AND r.oid = objid)
	SELECT relname FROM writer JOIN pg_class c ON class = 'pg_class'::regclass AND c.oid = id AND relkind = 'v'`

// hiddenWriters returns those of the connection's database. They are cached until the next DDL.
func (o *observer) hiddenWriters() *hiddenWriters {
	in, database := o.session.inspector, o.follower.client.Login.Database
	if cached, ok := in.hiddenWriters.Load(database); ok {
		return cached.(*hiddenWriters)
	}
	w := &hiddenWriters{views: map[string]bool{}}
	rows, err := in.query(database, hiddenWritersQuery)
	if err != nil {
		o.session.warn("the invariants may have missed writes through views: " + err.Error())
		return w
	}
	for _, row := range rows {
		w.views[string(row[0])] = true
	}
	in.hiddenWriters.Store(database, w)
	return w
}

// hidesWrite reports whether the invariants must be evaluated after a statement that looks like a read.
func (o *observer) hidesWrite(s *pgproxy.Statement) bool {
	switch {
	case len(o.session.invariants) == 0:
		return false
	case s.Is(0, "explain"):
		return s.Index("analyze") > 0 || s.Index("analyse") > 0
	case s.Kind != sqlscan.Data || len(s.Tables) == 0:
		return false
	}
	views := o.hiddenWriters().views
	return slices.ContainsFunc(s.Tokens, func(t parser.Token) bool { return views[t.Text] })
}

// innerCommit is a DO or CALL that may commit before its end. The proxy cannot see that state.
type innerCommit struct {
	statement string
	words     []string // see reachableWords
}

// noteInnerCommit records a statement that is an innerCommit. In a transaction block, COMMIT would fail.
func (o *observer) noteInnerCommit(s *pgproxy.Statement) {
	if len(o.session.invariants) == 0 || s.Kind != sqlscan.Procedure || s.InBlock {
		return
	}
	r := o.follower.references()
	if !r.commitsEarly(s.Statement) {
		return
	}
	c := innerCommit{race.Abbreviate(race.Fingerprint(s.Redacted())), reachableWords(r.bodiesOf(s.Statement), r.code, r.effects)}
	o.session.mu.Lock()
	defer o.session.mu.Unlock()
	if !slices.ContainsFunc(o.session.innerCommits, func(known innerCommit) bool { return slices.Equal(known.words, c.words) }) {
		o.session.innerCommits = append(o.session.innerCommits, c)
	}
}

// mayWrite reports whether the statement may write the table of a column. EXECUTE may write any.
func (c innerCommit) mayWrite(column alwaysjudge.Column) bool {
	return slices.Contains(c.words, strings.ToLower(column.Table)) || slices.Contains(c.words, "execute")
}
