package parser

import (
	"slices"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// createTrigger reads CREATE TRIGGER from CONSTRAINT or TRIGGER on.
func (p *parser) createTrigger(pos tree.Pos, replace bool) tree.Statement {
	s := &tree.CreateTrigger{Pos: pos, Replace: replace, Constraint: p.accept("constraint")}
	p.expect("trigger")
	s.Name = p.name()
	switch {
	case p.accept("after"):
		s.Timing = "AFTER"
	case s.Constraint:
		p.unexpected()
	case p.accept("before"):
		s.Timing = "BEFORE"
	default:
		p.expect("instead", "of")
		s.Timing = "INSTEAD OF"
	}
	p.triggerEvents(s)
	p.expect("on")
	s.Table = p.tableName()
	if s.Constraint {
		p.constraintTrigger(s)
	} else {
		p.transitionTables(s)
		if p.accept("for") {
			p.accept("each")
			if s.ForEachRow = p.accept("row"); !s.ForEachRow {
				p.expect("statement")
			}
		}
	}
	if p.accept("when") {
		p.expectOp("(")
		s.When = p.expr()
		p.expectOp(")")
	}
	p.expect("execute")
	if !p.accept("procedure") {
		p.expect("function")
	}
	s.Function = p.tableName()
	s.Args = p.triggerArgs()
	return s
}

func (p *parser) triggerEvents(s *tree.CreateTrigger) {
	for more := true; more && p.err == nil; more = p.accept("or") {
		at := p.pos()
		event := p.oneOf("insert", "update", "delete", "truncate")
		switch {
		case event == "":
			p.unexpected()
		case slices.Contains(s.Events, event):
			p.failAt(at, sqlstate.SyntaxError, "duplicate trigger events specified")
		case event == "UPDATE" && p.accept("of"):
			s.Columns = p.names()
		}
		s.Events = append(s.Events, event)
	}
}

// constraintTrigger reads the clauses between the table and WHEN of a constraint trigger.
func (p *parser) constraintTrigger(s *tree.CreateTrigger) {
	if p.accept("from") {
		from := p.tableName()
		s.From = &from
	}
	d := &tree.ConstraintDef{Pos: p.pos(), Kind: "TRIGGER"}
	if p.constraintState(d); d.NotValid {
		p.failAt(d.Pos, sqlstate.FeatureNotSupported, "TRIGGER constraints cannot be marked NOT VALID")
	}
	p.expect("for", "each", "row")
	s.Deferrable, s.ForEachRow = d.Deferrable, true
	if s.Replace {
		p.unsupported(s.Pos, "CREATE OR REPLACE CONSTRAINT TRIGGER")
	}
}

// transitionTables reads the REFERENCING clause, if there is one.
func (p *parser) transitionTables(s *tree.CreateTrigger) {
	for more := p.accept("referencing"); more && p.err == nil; more = p.is("old") || p.is("new") {
		at, name := p.pos(), &s.NewTable
		which := p.oneOf("old", "new")
		if which == "OLD" {
			name = &s.OldTable
		}
		switch {
		case which == "":
			p.unexpected()
		case p.is("row"):
			p.unsupported(at, "ROW variable naming in the REFERENCING clause")
		case *name != "":
			p.failAt(at, sqlstate.InvalidObjectDefinition, "%s TABLE cannot be specified multiple times", which)
		}
		p.expect("table")
		p.accept("as")
		*name = p.name()
	}
}

// triggerArgs reads the arguments of a trigger function. Each is a literal or a word, and becomes text.
func (p *parser) triggerArgs() []string {
	p.expectOp("(")
	var args []string
	for more := !p.isOp(")"); more && p.err == nil; more = p.acceptOp(",") {
		if p.isOp("-") {
			p.unexpected()
		}
		args = append(args, p.optionValue())
	}
	p.expectOp(")")
	return args
}

func (p *parser) dropTrigger(pos tree.Pos) tree.Statement {
	s := &tree.DropTrigger{Pos: pos, IfExists: p.ifExists(), Name: p.name()}
	p.expect("on")
	s.Table = p.tableName()
	p.oneOf("cascade", "restrict") // nothing can depend on a trigger
	return s
}

func (p *parser) alterTrigger(pos tree.Pos) tree.Statement {
	s := &tree.RenameTrigger{Pos: pos, Name: p.name()}
	p.expect("on")
	s.Table = p.tableName()
	p.expect("rename", "to")
	s.To = p.name()
	return s
}

// enable reads the commands of ALTER TABLE that begin with ENABLE or DISABLE.
func (p *parser) enable(pos tree.Pos) tree.AlterCommand {
	c := &tree.EnableTrigger{Pos: pos, Mode: p.oneOf("enable", "disable")}
	if p.accept("row", "level", "security") {
		return &tree.EnableRowSecurity{Pos: pos, Enable: c.Mode == "ENABLE"}
	}
	role := ""
	if c.Mode == "ENABLE" {
		role = p.oneOf("replica", "always")
	}
	if p.is("rule") {
		p.unsupported(pos, "ALTER TABLE ... "+c.Mode+" RULE")
	}
	p.expect("trigger")
	if role != "" {
		c.Mode += " " + role
	} else {
		c.Group = p.oneOf("all", "user")
	}
	if c.Group == "" {
		c.Name = p.name()
	}
	return c
}
