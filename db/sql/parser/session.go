package parser

import (
	"simulacrum/db/sql/tree"
)

// transaction reads the statements that begin and end transactions; nil for all others.
func (p *parser) transaction(first string, pos tree.Pos) tree.Statement {
	begin := p.at
	p.at++
	switch first {
	case "begin", "start":
		if first == "start" {
			p.expect("transaction")
		} else {
			p.work()
		}
		return &tree.Begin{Pos: pos, Modes: p.modes()}
	case "commit", "end":
		p.work()
		return &tree.Commit{Pos: pos, Chain: p.chain()}
	case "rollback", "abort":
		p.work()
		s := &tree.Rollback{Pos: pos}
		if p.accept("to") {
			p.accept("savepoint")
			s.To = p.name()
		} else {
			s.Chain = p.chain()
		}
		return s
	case "savepoint":
		return &tree.Savepoint{Pos: pos, Name: p.name()}
	case "release":
		p.accept("savepoint")
		return &tree.Release{Pos: pos, Name: p.name()}
	}
	p.at = begin
	return nil
}

func (p *parser) work() {
	if !p.accept("work") {
		p.accept("transaction")
	}
}

// chain reads AND [NO] CHAIN and reports whether a new transaction is to start.
func (p *parser) chain() bool { return !p.accept("and", "no", "chain") && p.accept("and", "chain") }

// modes reads the modes of a transaction, with or without commas.
func (p *parser) modes() tree.Modes {
	var m tree.Modes
	for p.err == nil {
		switch {
		case p.accept("isolation", "level"):
			switch {
			case p.accept("read", "committed"):
				m.Isolation = "READ COMMITTED"
			case p.accept("read", "uncommitted"):
				m.Isolation = "READ UNCOMMITTED"
			case p.accept("repeatable", "read"):
				m.Isolation = "REPEATABLE READ"
			case p.accept("snapshot"):
				m.Isolation = "SNAPSHOT"
			default:
				p.expect("serializable")
				m.Isolation = "SERIALIZABLE"
			}
		case p.accept("priority"):
			if m.Priority = p.oneOf("low", "normal", "high"); m.Priority == "" {
				p.unexpected()
			}
		case p.is("read"):
			p.at++
			only := p.accept("only")
			if !only {
				p.expect("write")
			}
			m.ReadOnly = &only
		case p.is("as", "of"):
			m.AsOf = p.asOf()
		case p.is("deferrable"), p.is("not", "deferrable"):
			yes := !p.accept("not")
			p.at++
			m.Deferrable = &yes
		default:
			return m
		}
		p.acceptOp(",")
	}
	return m
}

// set reads SET and RESET of every kind.
func (p *parser) set(pos tree.Pos) tree.Statement {
	if p.accept("reset") {
		s := &tree.Set{Pos: pos, Reset: true, Cluster: p.accept("cluster", "setting")}
		s.Name = p.variable()
		return s
	}
	p.at++
	switch {
	case p.accept("transaction"):
		return &tree.SetTransaction{Pos: pos, Modes: p.modes()}
	case p.accept("session", "characteristics", "as", "transaction"):
		return &tree.SetTransaction{Pos: pos, Session: true, Modes: p.modes()}
	case p.accept("session", "transaction"):
		return &tree.SetTransaction{Pos: pos, Modes: p.modes()}
	case p.accept("constraints"):
		s := &tree.SetConstraints{Pos: pos}
		if !p.accept("all") {
			s.Names = p.tableNames()
		}
		if s.Deferred = p.accept("deferred"); !s.Deferred {
			p.expect("immediate")
		}
		return s
	}
	s := &tree.Set{Pos: pos}
	switch {
	case p.accept("cluster", "setting"):
		s.Cluster = true
	case p.accept("local"):
		s.Local = true
	case !p.is("session", "authorization"):
		p.accept("session")
	}
	return p.setting(s)
}

// storedSetting reads the SET or RESET clause of ALTER DATABASE and ALTER ROLE.
func (p *parser) storedSetting() *tree.Set {
	s := &tree.Set{Pos: p.pos()}
	if s.Reset = p.accept("reset"); s.Reset {
		s.Name = p.variable()
		return s
	}
	p.expect("set")
	return p.setting(s)
}

// setting reads name = values.
func (p *parser) setting(s *tree.Set) *tree.Set {
	if next := p.peek(1); p.is("schema") && next.text != "=" && (next.kind != word || next.text != "to") {
		p.at++
		s.Name, s.Values = "search_path", []tree.Expr{p.settingValue()}
		return s
	}
	s.Name = p.variable()
	if s.Name == "time zone" || s.Name == "names" {
		if s.Name == "names" {
			s.Name = "client_encoding"
		} else {
			s.Name = "timezone"
		}
	} else if !p.acceptOp("=") && !p.accept("to") && s.Name != "session_authorization" && s.Name != "role" {
		p.expect("to")
	}
	if p.accept("default") {
		s.Reset = true
		return s
	}
	for p.err == nil {
		s.Values = append(s.Values, p.settingValue())
		if !p.acceptOp(",") {
			break
		}
	}
	return s
}

// variable reads the name of a session variable or cluster setting.
func (p *parser) variable() string {
	switch {
	case p.accept("time", "zone"):
		return "time zone"
	case p.accept("session", "authorization"):
		return "session_authorization"
	case p.accept("transaction", "isolation", "level"):
		return "transaction_isolation"
	}
	name := lower(p.label())
	for p.acceptOp(".") {
		name += "." + lower(p.label())
	}
	return name
}

// settingValue reads an expression, or a word that stands for itself.
func (p *parser) settingValue() tree.Expr {
	t := *p.tok()
	next := p.peek(1)
	alone := next.kind == eof || next.kind == op && next.text == ","
	if (t.kind == word || t.kind == quoted) && alone && t.text != "null" && t.text != "true" && t.text != "false" {
		p.at++
		return &tree.StrLit{Pos: tree.Pos(t.pos), Value: t.text}
	}
	return p.expr()
}

// explainOptions are those that EXPLAIN takes without parentheses.
var explainOptions = set(`analyze analyse verbose opt distsql vec plan debug types`)

func (p *parser) explain(pos tree.Pos) tree.Statement {
	p.at++
	s := &tree.Explain{Pos: pos}
	for p.tok().kind == word && explainOptions[p.tok().text] {
		s.Options = append(s.Options, explainOption(p.label()))
	}
	if p.isOp("(") && !p.startsQuery(p.at) {
		p.at++
		for p.err == nil {
			o := explainOption(p.label())
			if !p.isOp(",") && !p.isOp(")") {
				if v := upper(p.optionValue()); v == "FALSE" || v == "OFF" || v == "0" {
					o = ""
				} else if o == "FORMAT" {
					o += " " + v
				}
			}
			if o != "" {
				s.Options = append(s.Options, o)
			}
			if !p.acceptOp(",") {
				break
			}
		}
		p.expectOp(")")
	}
	s.Statement = p.statement()
	return s
}

func explainOption(word string) string {
	if word == "analyse" {
		word = "analyze"
	}
	return upper(word)
}
