package sessions

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/wire"
)

// Schema creates the table that all sessions share.
const Schema = "CREATE TABLE IF NOT EXISTS session_rows (owner INT8, k INT8, v TEXT, PRIMARY KEY (owner, k))"

// maxKey bounds the keys of a session, so that inserts collide.
const maxKey = 24

// statement is a SQL statement and its effect on the model.
type statement struct {
	sql string
	// arg is the value of $1, or 0 if there is none. The simple protocol substitutes it.
	arg int
	// data follows the statement, for COPY FROM.
	data                        []pgproto3.FrontendMessage
	hasRows, query, endsAborted bool
	apply                       func(*model) result
}

// generator draws the statements of one session.
type generator struct {
	*rand.Rand
	owner   int64
	names   *sqlname.Names // of savepoints, cursors, prepared statements and the side table
	enabled []func(*generator) statement
}

func newGenerator(r *rand.Rand, owner int64) *generator {
	type kind = func(*generator) statement
	g := &generator{Rand: r, owner: owner, names: sqlname.New(uint64(owner)), enabled: []kind{(*generator).control, (*generator).control, (*generator).write, (*generator).read}}
	optional := []kind{(*generator).savepoint, (*generator).variable, (*generator).mode, (*generator).prepared, (*generator).cursor, (*generator).copyRows, (*generator).failing}
	for _, k := range optional {
		for range r.IntN(3) {
			g.enabled = append(g.enabled, k)
		}
	}
	if r.IntN(6) == 0 { // schema changes are slow and make other sessions retry
		g.enabled = append(g.enabled, (*generator).ddl)
	}
	return g
}

func (g *generator) statement() statement { return g.enabled[g.IntN(len(g.enabled))](g) }

func (g *generator) pick(options ...string) string { return options[g.IntN(len(options))] }

func (g *generator) key() int { return 1 + g.IntN(maxKey) }

// selectKeys returns the query for the session's keys that satisfy a condition.
func selectKeys(owner int64, condition string) string {
	return fmt.Sprintf("SELECT k FROM session_rows WHERE owner = %d%s ORDER BY k", owner, condition)
}

// chain returns COMMIT AND CHAIN or ROLLBACK AND CHAIN.
func (g *generator) chain() statement {
	command := g.pick("COMMIT", "ROLLBACK")
	return statement{sql: command + " AND CHAIN", endsAborted: true, apply: func(m *model) result {
		if m.status == 'I' {
			return result{code: "25P01"}
		}
		tag, readOnly := command, m.readOnly
		if m.status == 'E' {
			tag = "ROLLBACK"
		}
		m.end(tag == "COMMIT")
		m.status, m.readOnly, m.chainedReadOnly = 'T', readOnly, readOnly
		return result{tag: tag}
	}}
}

func (g *generator) control() statement {
	if g.IntN(10) == 0 {
		return g.chain()
	}
	sql := g.pick("BEGIN", "BEGIN", "BEGIN", "COMMIT", "COMMIT", "ROLLBACK")
	return statement{sql: sql, endsAborted: sql != "BEGIN", apply: func(m *model) result {
		switch {
		case sql == "BEGIN" && m.status == 'T':
			m.warning = "25001"
		case sql == "BEGIN":
			m.status = 'T'
		case m.status == 'E':
			m.end(false)
			return result{tag: "ROLLBACK"}
		default:
			if m.status == 'I' {
				m.warning = "25P01"
			}
			m.end(sql == "COMMIT")
		}
		return result{tag: sql}
	}}
}

func (g *generator) savepoint() statement {
	command, name := g.pick("SAVEPOINT", "SAVEPOINT", "RELEASE", "ROLLBACK TO", "ROLLBACK TO"), g.pick("a", "a", "b")
	return statement{sql: command + " " + g.names.Of(name), endsAborted: command == "ROLLBACK TO", apply: func(m *model) result {
		i, code := m.findSavepoint(name)
		switch {
		case command == "SAVEPOINT" && m.status != 'I':
			m.savepoints = append(m.savepoints, savepoint{name, m.state, m.opened})
		case code != "":
			return failure(code)
		case command == "RELEASE":
			m.readOnly, m.savepoints = m.savepoints[i].state.readOnly, m.savepoints[:i]
		default:
			s := m.savepoints[i]
			m.state, m.status, m.savepoints = s.state, 'T', m.savepoints[:i+1]
			maps.DeleteFunc(m.cursors, func(_ string, c *cursor) bool { return c.number > s.cursors })
			return result{tag: "ROLLBACK"}
		}
		return result{tag: command}
	}}
}

func (g *generator) write() statement {
	k := g.key()
	if g.IntN(4) == 0 {
		sql := fmt.Sprintf("DELETE FROM session_rows WHERE owner = %d AND k >= $1", g.owner)
		return statement{sql: sql, arg: k, query: true, apply: func(m *model) result {
			if m.readOnly {
				return failure("25006")
			}
			n := len(m.rowsFrom(k))
			m.keys = m.keys[:len(m.keys)-n]
			return result{tag: fmt.Sprint("DELETE ", n)}
		}}
	}
	returning := g.pick("", " RETURNING k")
	sql := fmt.Sprintf("INSERT INTO session_rows VALUES (%d, $1)%s", g.owner, returning)
	return statement{sql: sql, arg: k, query: true, hasRows: returning != "", apply: func(m *model) result {
		r := result{code: m.insert(k), tag: "INSERT 0 1"}
		if returning != "" {
			r.rows = []string{fmt.Sprint("row ", k)}
		}
		return r
	}}
}

func (g *generator) read() statement {
	k, operator := g.key(), g.pick("=", ">=")
	return statement{sql: selectKeys(g.owner, " AND k "+operator+" $1"), arg: k, query: true, hasRows: true, apply: func(m *model) result {
		rows := m.rowsFrom(k)
		if operator == "=" {
			rows = rows[:len(rows)-len(m.rowsFrom(k+1))]
		}
		return counted("SELECT", rows)
	}}
}

func (g *generator) failing() statement {
	sql, code, _ := strings.Cut(g.pick("SELECT 1 / 0;22012", "SELECT * FROM missing_table;42P01", "SET missing_variable = 1;42704"), ";")
	return statement{sql: sql, query: code != "42704", apply: func(*model) result { return failure(code) }}
}

func (g *generator) variable() statement {
	command, value := g.pick("SET", "SET", "SET LOCAL", "RESET", "SHOW"), g.pick("x", "y", "z")
	sql := command + " application_name"
	if strings.HasPrefix(command, "SET") {
		sql += " = " + value
	}
	return statement{sql: sql, hasRows: command == "SHOW", apply: func(m *model) result {
		switch command {
		case "SHOW":
			return result{tag: command, rows: []string{"row " + m.name}}
		case "RESET":
			m.name, m.nameAfterCommit = "", ""
			return result{tag: command}
		case "SET":
			m.nameAfterCommit = value
		default:
			if !m.inBlock() {
				m.warning = "25P01"
			}
		}
		m.name = value
		return result{tag: "SET"}
	}}
}

func (g *generator) mode() statement {
	mode := g.pick("ONLY", "WRITE")
	return statement{sql: "SET TRANSACTION READ " + mode, apply: func(m *model) result {
		if mode == "WRITE" && m.readOnly && (m.queried || len(m.savepoints) > 0) {
			return failure("25001")
		}
		if m.readOnly = mode == "ONLY"; !m.inBlock() {
			m.warning = "25P01"
		}
		return result{tag: "SET"}
	}}
}

// sideTable returns the identifier of the table that only this session changes.
func (g *generator) sideTable() string {
	return g.names.Containing(fmt.Sprint("session_side_", g.owner))
}

func (g *generator) ddl() statement {
	command := g.pick("CREATE TABLE", "CREATE TABLE", "DROP TABLE", "ALTER TABLE")
	suffix := map[string]string{"CREATE TABLE": " (a INT8)", "ALTER TABLE": " ADD COLUMN IF NOT EXISTS b INT8"}[command]
	return statement{sql: command + " " + g.sideTable() + suffix, query: true, apply: func(m *model) result {
		switch {
		case m.readOnly:
			return failure("25006")
		case command == "CREATE TABLE" && m.sideTable:
			return failure("42P07")
		case command != "CREATE TABLE" && !m.sideTable:
			return failure("42P01")
		}
		m.sideTable = command != "DROP TABLE"
		return result{tag: command}
	}}
}

func (g *generator) prepared() statement {
	command, k := g.pick("PREPARE", "EXECUTE", "EXECUTE", "DEALLOCATE"), g.key()
	suffix := map[string]string{"PREPARE": " (INT8) AS " + selectKeys(g.owner, " AND k >= $1"), "EXECUTE": fmt.Sprintf(" (%d)", k)}[command]
	return statement{sql: command + " " + g.names.Of("q") + suffix, query: true, hasRows: command == "EXECUTE", apply: func(m *model) result {
		switch {
		case command == "PREPARE" && m.prepared:
			return failure("42P05")
		case command != "PREPARE" && !m.prepared:
			return failure("26000")
		case command == "EXECUTE":
			return counted("SELECT", m.rowsFrom(k))
		}
		m.prepared = command == "PREPARE"
		return result{tag: command}
	}}
}

// cursor returns a statement about cursor "s", which can scroll, or cursor "f", which cannot.
func (g *generator) cursor() statement {
	name := g.pick("s", "f")
	switch g.IntN(7) {
	case 0, 1:
		scroll, hold := map[string]string{"s": "SCROLL", "f": "NO SCROLL"}[name], g.pick("WITH", "WITHOUT")
		sql := fmt.Sprintf("DECLARE %s %s CURSOR %s HOLD FOR %s", g.names.Of(name), scroll, hold, selectKeys(g.owner, " AND k >= $1"))
		return statement{sql: sql, arg: 1, query: true, apply: func(m *model) result {
			if hold == "WITHOUT" && !m.inBlock() {
				return failure("25P01")
			}
			return result{code: m.open(name, cursor{scroll: name == "s", hold: hold == "WITH"}), tag: "DECLARE CURSOR"}
		}}
	case 2:
		return statement{sql: "CLOSE " + g.names.Of(name), query: true, apply: func(m *model) result {
			if m.cursors[name] == nil {
				return failure("34000")
			}
			delete(m.cursors, name)
			return result{tag: "CLOSE CURSOR"}
		}}
	}
	return g.fetch(name)
}

func (g *generator) fetch(name string) statement {
	command, direction, n := g.pick("FETCH", "FETCH", "MOVE"), "FORWARD", 1+g.IntN(3)
	if name == "s" {
		direction = g.pick("FORWARD", "FORWARD", "BACKWARD", "ABSOLUTE", "RELATIVE")
	}
	count := fmt.Sprint(n)
	if g.IntN(4) == 0 && strings.HasSuffix(direction, "WARD") {
		count, n = "ALL", maxKey+1
	}
	return statement{sql: strings.Join([]string{command, direction, count, "FROM", g.names.Of(name)}, " "), hasRows: command == "FETCH", apply: func(m *model) result {
		c := m.cursors[name]
		if c == nil {
			return failure("34000")
		}
		var r result
		switch direction {
		case "FORWARD":
			r = counted(command, c.Scan(1, n))
		case "BACKWARD":
			r = counted(command, c.Scan(-1, n))
		case "ABSOLUTE":
			r = counted(command, c.MoveTo(n))
		case "RELATIVE":
			r = counted(command, c.MoveTo(c.Position+n))
		}
		if command == "MOVE" {
			r.rows = nil
		}
		return r
	}}
}

func (g *generator) copyRows() statement {
	if g.IntN(3) == 0 {
		sql := fmt.Sprintf("COPY (%s) TO STDOUT (FORMAT %s)", selectKeys(g.owner, ""), g.pick("text", "csv"))
		return statement{sql: sql, query: true, apply: func(m *model) result { return counted("COPY", m.rowsFrom(0)) }}
	}
	format := g.pick("text", "csv", "binary")
	s := statement{sql: fmt.Sprintf("COPY session_rows FROM STDIN (FORMAT %s)", format), query: true}
	var keys []int
	for range g.IntN(4) {
		keys = append(keys, g.key())
	}
	abort := g.IntN(8) == 0
	if s.data = []pgproto3.FrontendMessage{&pgproto3.CopyFail{Message: "aborted"}}; !abort {
		s.data = nil
		for part := range slices.Chunk(g.copyData(format, keys), 1+g.IntN(40)) {
			s.data = append(s.data, &pgproto3.CopyData{Data: part})
		}
		s.data = append(s.data, &pgproto3.CopyDone{})
	}
	s.apply = func(m *model) result {
		if abort && !m.readOnly {
			return failure("57014")
		}
		return result{code: m.insert(keys...), tag: fmt.Sprint("COPY ", len(keys))}
	}
	return s
}

// copyData encodes rows with the given keys.
func (g *generator) copyData(format string, keys []int) (b []byte) {
	newline := g.pick("\n", "\r\n", "\r")
	var rows [][][]byte
	for _, k := range keys {
		switch format {
		case "text":
			b = fmt.Appendf(b, "%d\t%d\t%s%s", g.owner, k, g.pick(`\N`, "", `a\tb\\`, `\x41\101é`), newline)
		case "csv":
			b = fmt.Appendf(b, "%d,%d,%s%s", g.owner, k, g.pick("", `""`, `"a,""b"""`, "\"two\nlines\""), newline)
		default:
			owner, key := binary.BigEndian.AppendUint64(nil, uint64(g.owner)), binary.BigEndian.AppendUint64(nil, uint64(k))
			rows = append(rows, [][]byte{owner, key, [][]byte{nil, []byte("ab")}[g.IntN(2)]})
		}
	}
	if format == "binary" {
		return wire.BinaryCopy(rows)
	}
	return b
}
