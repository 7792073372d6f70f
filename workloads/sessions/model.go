package sessions

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/sqlclient"
)

// state is the part of a session that a rollback restores.
type state struct {
	keys      []int // sorted; replaced, never modified
	sideTable bool
	// name is application_name, and nameAfterCommit its value once SET LOCAL has ended.
	name, nameAfterCommit string
	readOnly              bool
}

type savepoint struct {
	name    string
	state   state
	cursors int // value of model.opened
}

// cursor is a cursor or a named portal.
type cursor struct {
	sqlclient.Cursor
	number             int
	scroll, hold, held bool
}

// commit is a commit of the current exchange. The response line with index ack acknowledges it.
type commit struct {
	keys []int
	ack  int
}

// model predicts the responses of PostgreSQL 15 to one session.
type model struct {
	state
	committed state
	// chainedReadOnly is set if AND CHAIN has started the transaction read-only, which an error does not undo.
	chainedReadOnly bool
	status          byte // of ReadyForQuery
	queried         bool
	batch           bool // in a query string of several statements
	savepoints      []savepoint
	cursors         map[string]*cursor
	opened          int
	prepared        bool

	// The current exchange:
	want    []string
	onError []byte // for each line of want, the status if an error takes its place
	commits []commit
	failed  bool
	warning string
}

// result is the outcome of a statement: an error code, or rows and a command tag.
type result struct {
	code, tag string
	rows      []string
}

func failure(code string) result { return result{code: code} }

func counted(command string, rows []string) result {
	return result{tag: fmt.Sprint(command, " ", len(rows)), rows: rows}
}

func (m *model) inBlock() bool { return m.status != 'I' || m.batch }

// statusAfterError returns the status that an error would lead to now.
func (m *model) statusAfterError() byte {
	if m.status == 'I' {
		return 'I'
	}
	return 'E'
}

func (m *model) expect(onError byte, lines ...string) {
	for _, line := range lines {
		m.want, m.onError = append(m.want, line), append(m.onError, onError)
	}
}

// end ends the transaction.
func (m *model) end(keep bool) {
	if keep {
		m.name, m.readOnly = m.nameAfterCommit, false
		m.committed = m.state
		m.commits = append(m.commits, commit{m.keys, len(m.want)})
	}
	m.state, m.status, m.savepoints, m.queried = m.committed, 'I', nil, false
	m.chainedReadOnly = false
	maps.DeleteFunc(m.cursors, func(_ string, c *cursor) bool {
		c.held = c.held || keep && c.hold
		return !c.held
	})
}

// fail applies an error. The server skips the rest of the exchange.
func (m *model) fail(code string) {
	m.expect(m.statusAfterError(), "error "+code)
	m.failed = true
	switch n := len(m.savepoints); {
	case m.status == 'I':
		m.end(false)
	case n > 0:
		m.status, m.state = 'E', m.savepoints[n-1].state
	default:
		m.status, m.state = 'E', m.committed
		m.readOnly = m.chainedReadOnly
	}
}

// run predicts a statement. describe is set if the server sends its columns, or NoData. With a limit
// the client executes the portal until it is no longer suspended.
func (m *model) run(s statement, describe bool, limit int) {
	if m.failed {
		return
	}
	if m.status == 'E' && !s.endsAborted {
		m.fail("25P02")
		return
	}
	onError := m.statusAfterError()
	commits := strings.HasPrefix(s.sql, "COMMIT")
	if commits {
		onError = 'I'
	}
	m.queried, m.warning = m.queried || s.query, ""
	r := s.apply(m)
	if r.code != "" {
		m.fail(r.code)
		return
	}
	if s.hasRows {
		m.expect(onError, "columns")
	} else if describe {
		m.expect(onError, "no data")
	}
	if m.warning != "" {
		m.expect(onError, "warning "+m.warning)
	}
	if limit > 0 && s.hasRows { // two Execute messages: one with the limit, one for the rest
		n := min(limit, len(r.rows))
		m.expect(onError, r.rows[:n]...)
		if n == limit {
			m.expect(onError, "suspended")
		} else {
			m.expect(onError, "tag "+r.tag)
		}
		r.rows, r.tag = r.rows[n:], withCount(r.tag, len(r.rows)-n)
	}
	m.expect(onError, r.rows...)
	if n := len(m.commits); commits && n > 0 && r.tag == "COMMIT" {
		m.commits[n-1].ack = len(m.want)
	}
	m.expect(onError, "tag "+r.tag)
}

// withCount replaces the row count of a tag, if it has one.
func withCount(tag string, n int) string {
	if command := strings.TrimRight(tag, "0123456789"); command != tag {
		return fmt.Sprint(command, n)
	}
	return tag
}

// sync ends an exchange.
func (m *model) sync() {
	if m.status == 'I' {
		m.end(true)
	}
	m.expect(m.statusAfterError(), fmt.Sprintf("ready %c %s", m.status, m.name))
}

// findSavepoint returns the index of the innermost savepoint with a name, or an error code.
func (m *model) findSavepoint(name string) (int, string) {
	if m.status == 'I' {
		return 0, "25P01"
	}
	for i, s := range slices.Backward(m.savepoints) {
		if s.name == name {
			return i, ""
		}
	}
	return 0, "3B001"
}

// rowsFrom returns the response lines for the keys that are at least low.
func (m *model) rowsFrom(low int) (rows []string) {
	for _, k := range m.keys {
		if k >= low {
			rows = append(rows, fmt.Sprint("row ", k))
		}
	}
	return rows
}

// insert adds keys, or returns an error code.
func (m *model) insert(keys ...int) string {
	if m.readOnly {
		return "25006"
	}
	all := slices.Sorted(slices.Values(slices.Concat(m.keys, keys)))
	if len(slices.Compact(slices.Clone(all))) < len(all) {
		return "23505"
	}
	m.keys = all
	return ""
}

// open creates a cursor over the session's rows, or returns an error code.
func (m *model) open(name string, c cursor) string {
	if m.cursors[name] != nil {
		return "42P03"
	}
	m.opened++
	c.Rows, c.number = m.rowsFrom(0), m.opened
	m.cursors[name] = &c
	return ""
}
