package parser

import (
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

func join(words []string) string { return strings.Join(words, " ") }

// privileges are the words that may stand before ON in a GRANT.
var privileges = set(`all select insert update delete truncate references trigger usage create connect temporary temp execute drop grant
	zoneconfig rule backup restore changefeed`)

// grant reads GRANT and REVOKE. target reads what follows ON.
func (p *parser) grant(pos tree.Pos, target func(*tree.Grant)) *tree.Grant {
	s := &tree.Grant{Pos: pos, Revoke: p.is("revoke")}
	p.at++
	if s.Revoke {
		s.Option = p.accept("grant", "option", "for") || p.accept("admin", "option", "for")
	}
	roles := true
	for i := p.at; i < len(p.toks); i++ {
		if t := p.toks[i]; t.kind == word && t.text == "on" {
			roles = false
		}
	}
	if roles {
		s.Roles = p.roleNames()
	} else {
		p.privilegeList(s)
		p.expect("on")
		target(s)
	}
	if s.Revoke {
		p.expect("from")
	} else {
		p.expect("to")
	}
	s.To = p.roleNames()
	if !s.Revoke {
		s.Option = p.accept("with", "grant", "option") || p.accept("with", "admin", "option")
	} else {
		s.Cascade = p.accept("cascade")
		s.Restrict = !s.Cascade && p.accept("restrict")
	}
	return s
}

func (p *parser) roleNames() []string {
	list := []string{p.roleName()}
	for p.acceptOp(",") {
		list = append(list, p.roleName())
	}
	return list
}

func (p *parser) privilegeList(s *tree.Grant) {
	for p.err == nil {
		t := p.tok()
		if p.is("set") || p.is("alter", "system") {
			p.unsupported(p.pos(), "a privilege on a parameter")
		}
		if t.kind != word || !privileges[t.text] {
			p.unexpected()
			return
		}
		p.at++
		if t.text == "all" {
			p.accept("privileges")
		}
		if p.isOp("(") {
			s.Columns = append(s.Columns, tree.ColumnPrivilege{Privilege: upper(t.text), Columns: p.columns()})
		} else {
			s.Privileges = append(s.Privileges, upper(t.text))
		}
		if !p.acceptOp(",") {
			return
		}
	}
}

// otherGrantTargets are the kinds of objects that PostgreSQL has privileges on, and this database lacks.
var otherGrantTargets = set(`language large tablespace parameter`)

// grantTarget reads what the privileges are for.
func (p *parser) grantTarget(s *tree.Grant) {
	s.On = "TABLE"
	switch {
	case p.accept("all", "tables", "in", "schema"):
		s.On = "ALL TABLES IN SCHEMA"
	case p.accept("all", "sequences", "in", "schema"):
		s.On = "ALL SEQUENCES IN SCHEMA"
	case p.is("all", "functions", "in", "schema"), p.is("all", "procedures", "in", "schema"), p.is("all", "routines", "in", "schema"):
		s.On = "ALL " + upper(p.peek(1).text) + " IN SCHEMA"
		p.at += 4
	case p.isRoutineKind() && p.peek(1).kind != op && !p.matches(p.at+1, []string{"to"}) && !p.matches(p.at+1, []string{"from"}):
		s.On, s.Routines = p.routineKind(), p.routineRefs("ROUTINE")
		return
	case p.is("all"):
		p.unsupported(p.pos(), "a privilege on ALL "+upper(p.peek(1).text))
	case p.is("foreign"), p.tok().kind == word && otherGrantTargets[p.tok().text] && p.peek(1).kind != op && !p.matches(p.at+1, []string{"to"}) && !p.matches(p.at+1, []string{"from"}):
		p.unsupported(p.pos(), "a privilege on a "+upper(p.tok().text))
	default:
		for _, k := range []string{"table", "database", "schema", "sequence", "type", "domain"} {
			if p.is(k) && p.peek(1).kind != eof && p.peek(1).text != "," && (k != "domain" || p.peek(1).text != "to" && p.peek(1).text != "from") {
				p.at++
				s.On = upper(strings.Replace(k, "domain", "type", 1))
				break
			}
		}
	}
	for p.err == nil {
		s.Names = append(s.Names, p.pattern())
		if !p.acceptOp(",") {
			return
		}
	}
}

// pattern reads the name of a table, *, or schema.*.
func (p *parser) pattern() tree.TableName {
	n := tree.TableName{Pos: p.pos()}
	if p.acceptOp("*") {
		n.Table = "*"
		return n
	}
	parts := []string{p.name()}
	for p.acceptOp(".") {
		if p.acceptOp("*") {
			parts = append(parts, "*")
			break
		}
		parts = append(parts, p.label())
	}
	if len(parts) > 3 {
		p.unexpected()
		return n
	}
	return tableOf(n.Pos, parts)
}

// password parses the value of the option PASSWORD of s.
func (p *parser) password(s *tree.CreateRole) tree.Option {
	o := tree.Option{Name: "password"}
	switch {
	case slices.ContainsFunc(s.Options, func(earlier tree.Option) bool { return earlier.Name == o.Name }):
		p.failAt(p.pos(), sqlstate.SyntaxError, "conflicting or redundant options")
	case p.accept("null"):
	case p.tok().kind == param:
		if placeholder, ok := p.param(*p.tok()).(*tree.Param); ok {
			s.PasswordParam = placeholder.N
		}
	default:
		o.Value = p.textOrName()
		s.EmptyPassword = o.Value == ""
	}
	return o
}

// databaseOption reads an option of CREATE DATABASE. As in PostgreSQL, CONNECTION LIMIT is
// another spelling of connection_limit.
func (p *parser) databaseOption() tree.Option {
	if !p.accept("connection", "limit") {
		return p.option()
	}
	p.acceptOp("=")
	return tree.Option{Name: "connection_limit", Value: p.optionValue()}
}
