package plpgsql

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// A cursor variable holds the name of a SQL cursor, which the statements of this file operate on.

func isCursor(t *types.Type) bool { return t.OID == types.OIDRefCursor }

// boundCursor is the definition of a variable that is declared with CURSOR FOR.
type boundCursor struct {
	params []*variable
	query  *query
	scroll scrollOption
}

// scrollOption records SCROLL or NO SCROLL.
type scrollOption struct{ scroll, noScroll bool }

func (c *compiler) scrollOption() scrollOption {
	if c.accept("no") {
		c.expect("scroll")
		return scrollOption{noScroll: true}
	}
	return scrollOption{scroll: c.accept("scroll")}
}

func (c *compiler) declareCursor(name string) *variable {
	b := &boundCursor{scroll: c.scrollOption()}
	c.expect("cursor")
	c.openScope(name, false)
	if c.accept("(") {
		for more := true; more; more = c.accept(",") {
			b.params = append(b.params, c.declare(c.newName(), c.dataType()))
		}
		c.expect(")")
	}
	c.expectOneOf("is", "for")
	b.query = c.query("", c.expressionTokens(";"))
	c.closeScope()
	v := c.declare(name, types.RefCursorType)
	v.cursor = b
	return v
}

func (c *compiler) cursorVariable() *variable {
	parts := c.dottedName()
	r, ok := c.scope.resolve(parts)
	switch {
	case !ok:
		c.failf(sqlstate.SyntaxError, "%q is not a known variable", strings.Join(parts, "."))
		return c.fn.found
	case r.field != "" || c.is("["):
		c.failf(sqlstate.DatatypeMismatch, "cursor variable must be a simple variable")
	case !isCursor(r.v.typ):
		c.failf(sqlstate.DatatypeMismatch, "variable %q must be of type cursor or refcursor", r.v.name)
	}
	return r.v
}

// cursorName returns the value of a cursor variable, which must not be NULL.
func (f *frame) cursorName(v *variable) string {
	name, ok := f.values[v.slot].datum.(types.String)
	if !ok {
		f.failf(sqlstate.NullValueNotAllowed, "cursor variable %q is null", v.name)
	}
	return string(name)
}

// runCommand runs a cursor command that has no parameters.
func (f *frame) runCommand(command tree.Statement) *Rows {
	return f.run(&Statement{Tree: command, Text: tree.String(command)}, nil, 0)
}

// open is OPEN.
type open struct {
	cursor *variable
	args   []*query // in the order of the parameters of a bound cursor
	source rowSource
	scroll scrollOption
}

func (c *compiler) open() *open {
	v := c.cursorVariable()
	if v.cursor != nil {
		return c.openBound(v)
	}
	s := &open{cursor: v, scroll: c.scrollOption()}
	c.expect("for")
	if c.accept("execute") {
		s.source = c.dynamicQuery(";")
	} else {
		s.source = c.query("", c.expressionTokens(";"))
	}
	return s
}

// openBound parses the arguments of a bound cursor, which can be positional or named.
func (c *compiler) openBound(v *variable) *open {
	params := v.cursor.params
	s := &open{cursor: v, args: make([]*query, len(params)), source: v.cursor.query, scroll: v.cursor.scroll}
	switch given := c.accept("("); {
	case given && len(params) == 0:
		c.failf(sqlstate.SyntaxError, "cursor %q has no arguments", v.name)
	case !given && len(params) > 0:
		c.failf(sqlstate.SyntaxError, "cursor %q has arguments", v.name)
	}
	for n := range params {
		i := n
		if matches(c.peek(1), ":=") {
			name := c.identifier()
			c.next()
			if i = slices.IndexFunc(params, func(p *variable) bool { return p.name == name }); i < 0 {
				c.failf(sqlstate.SyntaxError, "cursor %q has no argument named %q", v.name, name)
				break
			}
		}
		if s.args[i] != nil {
			c.failf(sqlstate.SyntaxError, "value for parameter %q of cursor %q specified more than once", params[i].name, v.name)
		}
		s.args[i] = c.expression(",", ")")
		switch closed, last := c.next().Text == ")", n == len(params)-1; {
		case closed && !last:
			c.failf(sqlstate.SyntaxError, "not enough arguments for cursor %q", v.name)
		case last && !closed:
			c.failf(sqlstate.SyntaxError, "too many arguments for cursor %q", v.name)
		}
	}
	return s
}

func (s *open) exec(f *frame) jump {
	for i, q := range s.args {
		f.store(s.cursor.cursor.params[i], f.eval(q))
	}
	if len(s.args) > 0 { // PostgreSQL assigns the arguments with SELECT INTO
		f.rowCount = 1
		f.setFound(true)
	}
	statement, args := s.source.bind(f)
	name, named := f.values[s.cursor.slot].datum.(types.String)
	if !named && s.cursor.constant {
		f.check(constantError(s.cursor))
	}
	if f.err != nil {
		return jump{}
	}
	query, ok := statement.Tree.(*tree.Select)
	if !ok && returnsRows(statement.Tree) {
		f.failf(sqlstate.FeatureNotSupported, "a cursor for %s is not supported", firstWord(statement.Text))
	} else if !ok {
		f.check(notAQuery(statement))
	}
	if !named {
		session := f.host.Session()
		session.unnamedCursors++
		name = types.String(fmt.Sprintf("<unnamed portal %d>", session.unnamedCursors))
	}
	declare := *statement
	declare.Tree, declare.Prepared = &tree.DeclareCursor{Name: string(name), Scroll: s.scroll.scroll, NoScroll: s.scroll.noScroll, Query: query}, nil
	f.run(&declare, args, 0)
	f.store(s.cursor, value{name, types.RefCursorType})
	return jump{}
}

// fetch is FETCH or MOVE.
type fetch struct {
	command tree.Fetch // without the cursor's name and the value of count
	count   *query
	cursor  *variable
	targets targets
}

func (c *compiler) fetch(move bool) *fetch {
	s := &fetch{command: tree.Fetch{Move: move, Direction: "NEXT", Count: 1}}
	if v, _ := c.scope.lookup(c.peekName()); v == nil || !isCursor(v.typ) && !matches(c.peek(1), "into", ";") {
		c.direction(s)
	}
	s.cursor = c.cursorVariable()
	if move {
		return s
	}
	c.expect("into")
	s.targets = c.targetList()
	if d := s.command.Direction; s.command.All || s.count != nil && (d == "FORWARD" || d == "BACKWARD") {
		c.failf(sqlstate.FeatureNotSupported, "FETCH statement cannot return multiple rows")
	}
	return s
}

// direction parses the direction of FETCH or MOVE, and the FROM or IN that follows.
func (c *compiler) direction(s *fetch) {
	switch {
	case c.is("from", "in"):
	case c.is("next", "prior", "first", "last"):
		s.command.Direction = strings.ToUpper(c.next().Text)
	case c.is("absolute", "relative"):
		s.command.Direction = strings.ToUpper(c.next().Text)
		s.count = c.expression("in", "from")
	default:
		s.command.Direction = "FORWARD"
		if c.is("forward", "backward") {
			s.command.Direction = strings.ToUpper(c.next().Text)
		}
		if s.command.All = c.accept("all"); !s.command.All && !c.is("from", "in") {
			s.count = c.expression("in", "from")
		}
	}
	c.expectOneOf("from", "in")
}

func (s *fetch) exec(f *frame) jump {
	command := s.command
	command.Name = f.cursorName(s.cursor)
	if s.count != nil {
		n, ok := f.cast(f.eval(s.count), types.Int4Type).(types.Int)
		if command.Count = int64(n); !ok {
			f.failf(sqlstate.NullValueNotAllowed, "relative or absolute cursor position is null")
		}
	}
	rows := f.runCommand(&command)
	if s.targets != nil {
		(&into{targets: s.targets}).store(f, rows, false, nil)
	}
	f.rowCount = rows.Count
	f.setFound(rows.Count > 0)
	return jump{}
}

// closeCursor is CLOSE.
type closeCursor struct{ cursor *variable }

func (s *closeCursor) exec(f *frame) jump {
	name := f.cursorName(s.cursor)
	if name == "" { // the empty name would close all cursors
		f.failf(sqlstate.InvalidCursorName, `cursor "" does not exist`)
	}
	f.runCommand(&tree.CloseCursor{Name: name})
	return jump{}
}

// cursorLoop is FOR over a bound cursor.
type cursorLoop struct {
	loop
	open   *open
	record *variable
	// readAhead is set if the body can end the transaction, which would close the cursor.
	readAhead bool
}

func (c *compiler) cursorLoop(label, name string) *cursorLoop {
	v := c.cursorVariable()
	if v.cursor == nil {
		c.failf(sqlstate.SyntaxError, "cursor FOR loop must use a bound cursor variable")
		return nil
	}
	s := &cursorLoop{open: c.openBound(v)}
	c.expect("loop")
	scope, commits := c.openScope(label, true), c.commits
	s.record = c.declare(name, types.RecordType)
	s.loop = c.loopBody(scope)
	s.readAhead = c.commits > commits && (c.fn.def.Kind == KindProcedure || c.fn.def.Kind == KindInline)
	return s
}

func (s *cursorLoop) exec(f *frame) jump {
	slot := s.open.cursor.slot
	unnamed := f.values[slot].datum == nil
	s.open.exec(f)
	name := f.cursorName(s.open.cursor)
	rows := &Rows{}
	if s.readAhead {
		rows = f.runCommand(&tree.Fetch{Direction: "FORWARD", All: true, Name: name})
		f.runCommand(&tree.CloseCursor{Name: name})
	}
	j := s.runFor(f, func() bool {
		if !s.readAhead {
			rows = f.runCommand(&tree.Fetch{Direction: "NEXT", Count: 1, Name: name})
		}
		if len(rows.Values) == 0 {
			return false
		}
		f.storeRow(targets{{v: s.record}}, rows.rowType(), rows.Values[0])
		rows.Values = rows.Values[1:]
		return true
	})
	if !s.readAhead {
		f.runCommand(&tree.CloseCursor{Name: name})
	}
	if unnamed {
		f.values[slot].datum = nil
	}
	return j
}
