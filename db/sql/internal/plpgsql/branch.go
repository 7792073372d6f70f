package plpgsql

import (
	"strconv"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// conditional is IF or CASE.
type conditional struct {
	// operand is the expression after CASE, if any. It is evaluated once, into the hidden variable.
	operand  *query
	hidden   *variable
	branches []branch
	// mustMatch is set for CASE, which fails if no branch is taken.
	mustMatch bool
}

// branch is a list of statements with its condition, which is nil for ELSE.
type branch struct {
	condition *query
	body      []statement
}

func (c *compiler) branch(condition *query) branch {
	c.expect("then")
	return branch{condition, c.statements()}
}

func (c *compiler) endConditional(s *conditional, keyword string) *conditional {
	if c.accept("else") {
		s.branches = append(s.branches, branch{body: c.statements()})
	}
	c.expect("end", keyword)
	return s
}

func (c *compiler) ifStatement() *conditional {
	s := &conditional{}
	for more := true; more; more = c.accept("elsif", "elseif") {
		s.branches = append(s.branches, c.branch(c.expression("then")))
	}
	return c.endConditional(s, "if")
}

func (c *compiler) caseStatement() *conditional {
	s := &conditional{mustMatch: true}
	if !c.is("when") {
		s.operand = c.expression("when")
		s.hidden = c.declare("CASE operand "+strconv.Itoa(len(c.fn.variables)), types.UnknownType)
	}
	c.expect("when")
	for more := true; more; more = c.accept("when") {
		if s.operand == nil {
			s.branches = append(s.branches, c.branch(c.expression("then")))
			continue
		}
		list := c.sqlText(c.expressionTokens("then"))
		s.branches = append(s.branches, c.branch(c.parseSQL(`SELECT "`+s.hidden.name+`" IN (`+list+")")))
	}
	return c.endConditional(s, "case")
}

func (s *conditional) exec(f *frame) jump {
	if s.operand != nil {
		f.values[s.hidden.slot] = f.eval(s.operand)
	}
	for _, b := range s.branches {
		if b.condition == nil || f.isTrue(b.condition) {
			return f.execAll(b.body)
		}
	}
	if s.mustMatch {
		f.check(sqlstate.New(codeCaseNotFound, "case not found").WithHint("CASE statement is missing ELSE part."))
	}
	return jump{}
}

// exit is EXIT or CONTINUE.
type exit struct {
	jump      jump
	condition *query
}

func (c *compiler) exit(kind jumpKind) *exit {
	label, target := "", c.scope
	if isIdentifier(c.peek(0)) {
		label = c.identifier()
	}
	for target != nil && (label == "" && !target.loop || label != "" && target.label != label) {
		target = target.parent
	}
	switch {
	case target == nil && label != "":
		c.failf(sqlstate.SyntaxError, "there is no label %q attached to any block or loop enclosing this statement", label)
	case target == nil && kind == exitJump:
		c.failf(sqlstate.SyntaxError, "EXIT cannot be used outside a loop, unless it has a label")
	case target == nil:
		c.failf(sqlstate.SyntaxError, "CONTINUE cannot be used outside a loop")
	case kind == continueJump && !target.loop:
		c.failf(sqlstate.SyntaxError, "block label %q cannot be used in CONTINUE", label)
	}
	s := &exit{jump: jump{kind, target}}
	if c.accept("when") {
		s.condition = c.expression(";")
	}
	return s
}

func (s *exit) exec(f *frame) jump {
	if s.condition == nil || f.isTrue(s.condition) {
		return s.jump
	}
	return jump{}
}
