package plpgsql

import (
	"simulacrum/db/sql/sqlstate"
)

// statement is a PL/pgSQL statement with its place in the source.
type statement struct {
	line   int
	name   string // for the context of errors
	action action
}

// action is the executable part of a statement. exec reports failure in f.err.
type action interface {
	exec(f *frame) jump
}

// jump is a transfer of control. The zero value continues with the next statement.
type jump struct {
	kind   jumpKind
	target *scope // of EXIT and CONTINUE
}

type jumpKind uint8

const (
	noJump jumpKind = iota
	exitJump
	continueJump
	returnJump
)

// statements parses statements up to a keyword that ends the list.
func (c *compiler) statements() (list []statement) {
	if c.depth++; c.depth > MaxNesting {
		c.failf(sqlstate.StatementTooComplex, "PL/pgSQL statements nest deeper than %d levels", MaxNesting)
	}
	for !c.atEnd() && !c.is("end", "else", "when") && (!c.is("elsif", "elseif", "exception") || c.atAssignment()) {
		s := statement{line: c.line()}
		s.name, s.action = c.statement()
		c.expect(";")
		if s.action != nil {
			list = append(list, s)
		}
	}
	c.depth--
	return list
}

// statement parses one statement without its semicolon. The action of NULL is nil.
func (c *compiler) statement() (name string, a action) {
	if c.atAssignment() {
		return "assignment", c.assignment()
	}
	switch label := c.label(); {
	case c.is("declare", "begin"):
		return "statement block", c.block(label)
	case c.accept("loop"):
		return "LOOP", &whileLoop{loop: c.loopBody(c.openScope(label, true))}
	case c.accept("while"):
		return "WHILE", c.whileLoop(label)
	case c.accept("for"):
		return c.forLoop(label)
	case c.accept("foreach"):
		return "FOREACH over array", c.arrayLoop(label)
	case label != "":
		c.unexpected()
	case c.accept("null"):
	case c.accept("if"):
		return "IF", c.ifStatement()
	case c.accept("case"):
		return "CASE", c.caseStatement()
	case c.accept("exit"):
		return "EXIT", c.exit(exitJump)
	case c.accept("continue"):
		return "CONTINUE", c.exit(continueJump)
	case c.accept("return"):
		return c.returnStatement()
	case c.accept("raise"):
		return "RAISE", c.raise()
	case c.accept("assert"):
		return "ASSERT", c.assert()
	case c.accept("get"):
		return c.diagnostics()
	default:
		return c.databaseStatement()
	}
	return "", nil
}

// databaseStatement parses a statement that runs SQL.
func (c *compiler) databaseStatement() (name string, a action) {
	switch {
	case c.accept("perform"):
		return "PERFORM", &perform{c.query("SELECT ", c.until(";"))}
	case c.accept("execute"):
		return "EXECUTE", c.execute()
	case c.is("call"):
		return "CALL", c.call()
	case c.is("do"):
		c.commits++
		return "DO", c.sqlStatement()
	case c.accept("commit"):
		return "COMMIT", c.endTransaction(true)
	case c.accept("rollback"):
		return "ROLLBACK", c.endTransaction(false)
	case c.accept("open"):
		return "OPEN", c.open()
	case c.accept("fetch"):
		return "FETCH", c.fetch(false)
	case c.accept("move"):
		return "MOVE", c.fetch(true)
	case c.accept("close"):
		return "CLOSE", &closeCursor{c.cursorVariable()}
	case !isIdentifier(c.peek(0)):
		c.unexpected()
	}
	return "SQL statement", c.sqlStatement()
}

// execAll runs statements until one fails or jumps.
func (f *frame) execAll(list []statement) jump {
	for i := range list {
		s := &list[i]
		if f.err != nil {
			break
		}
		f.location = location{s.line, s.name}
		if !f.check(f.host.Yield()) {
			break
		}
		if j := s.action.exec(f); j.kind != noJump && f.err == nil {
			return j
		}
	}
	return jump{}
}
