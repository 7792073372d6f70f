package parser

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// intoClause is the INTO of a SELECT. The statement is parsed as CREATE TABLE AS.
type intoClause struct {
	core  *tree.SelectCore
	table *tree.CreateTable
}

func (p *parser) selectInto(core *tree.SelectCore) {
	table := &tree.CreateTable{Pos: p.pos()}
	if p.into != nil {
		p.misplacedInto(table.Pos)
		return
	}
	p.at++
	// These words are not reserved: in SELECT 1 INTO temp, "temp" is the name of the table.
	if next := p.peek(1); next.kind == quoted || next.kind == word && (next.class != tree.Reserved || next.text == "table") {
		if p.accept("local") || p.accept("global") {
			if !p.is("temp") && !p.is("temporary") {
				p.unexpected()
			}
		}
		if table.Temporary = p.accept("temp") || p.accept("temporary"); !table.Temporary && p.accept("unlogged") {
			p.ignore("UNLOGGED", "all writes are replicated")
		}
	}
	p.accept("table")
	table.Name = p.tableName()
	p.into = &intoClause{core, table}
}

// applyInto returns CREATE TABLE AS for a statement whose first SELECT has INTO, and else s.
func (p *parser) applyInto(s tree.Statement) tree.Statement {
	if p.into == nil {
		return s
	}
	table := p.into.table
	switch s := s.(type) {
	case *tree.Select:
		if firstCore(s) == p.into.core {
			table.Pos, table.Source = s.Pos, s
			return table
		}
	case *tree.Explain, *tree.Prepare:
		p.unsupported(table.Pos, "SELECT INTO within EXPLAIN or PREPARE")
	}
	p.misplacedInto(table.Pos)
	return s
}

func (p *parser) misplacedInto(pos tree.Pos) {
	p.failAt(pos, sqlstate.SyntaxError, "SELECT ... INTO is not allowed here")
}

// firstCore returns the leftmost SELECT of a query, or nil if that is VALUES.
func firstCore(s *tree.Select) *tree.SelectCore {
	for {
		switch b := s.Body.(type) {
		case *tree.SelectCore:
			return b
		case *tree.Select:
			s = b
		case *tree.SetOp:
			s = b.Left
		default:
			return nil
		}
	}
}
