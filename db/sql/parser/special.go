package parser

import (
	"strings"

	"simulacrum/db/sql/tree"
)

// special reads the calls that have a syntax of their own; nil for all others.
func (p *parser) special(t token, pos tree.Pos) tree.Expr {
	name := []string{t.text}
	begin := p.at
	p.at += 2
	f := &tree.Func{Pos: pos, Name: name}
	switch t.text {
	case "cast", "annotate_type", "treat":
		return p.cast(t, pos)
	case "extract", "extract_duration":
		f.Args = []tree.Expr{&tree.StrLit{Pos: p.pos(), Value: p.extractField()}}
		if !p.acceptOp(",") {
			p.expect("from")
		}
		f.Args = append(f.Args, p.expr())
	case "position":
		sub := p.exprB()
		if !p.accept("in") {
			p.at = begin
			return nil
		}
		f.Name, f.Args = []string{"strpos"}, []tree.Expr{p.expr(), sub}
	case "overlay":
		f.Args = []tree.Expr{p.expr()}
		if p.acceptOp(",") {
			f.Args = append(f.Args, p.exprs()...)
			break
		}
		p.expect("placing")
		f.Args = append(f.Args, p.expr())
		p.expect("from")
		f.Args = append(f.Args, p.expr())
		if p.accept("for") {
			f.Args = append(f.Args, p.expr())
		}
	case "substring":
		p.substring(f)
	case "normalize":
		if f.Args = []tree.Expr{p.expr()}; p.acceptOp(",") {
			f.Args = append(f.Args, &tree.StrLit{Pos: p.pos(), Value: upper(p.extractField())})
		}
	case "trim":
		p.trim(f)

	default:
		p.at = begin
		return nil
	}
	p.expectOp(")")
	return f
}

func (p *parser) cast(t token, pos tree.Pos) tree.Expr {
	x := p.expr()
	if t.text == "annotate_type" {
		p.expectOp(",")
	} else {
		p.expect("as")
	}
	typ := p.typeName()
	p.expectOp(")")
	if t.text == "annotate_type" {
		return &tree.Annotate{Pos: pos, X: x, Type: typ}
	}
	return &tree.Cast{Pos: pos, X: x, Type: typ}
}

func (p *parser) extractField() string {
	if t := p.tok(); t.kind == str {
		p.at++
		return strings.ToLower(t.text)
	}
	return p.label()
}

func (p *parser) substring(f *tree.Func) {
	if p.isOp(")") {
		return
	}
	f.Args = []tree.Expr{p.expr()}
	switch {
	case p.acceptOp(","):
		f.Args = append(f.Args, p.exprs()...)
	case p.accept("from"):
		f.Args = append(f.Args, p.expr())
		if p.accept("for") {
			f.Args = append(f.Args, p.expr())
		}
	case p.accept("similar"):
		f.Args = append(f.Args, p.expr())
		p.expect("escape")
		f.Args = append(f.Args, p.expr())
	case p.accept("for"):
		length := p.expr()
		from := tree.Expr(&tree.NumLit{Pos: f.Pos, Text: "1"})
		if p.accept("from") {
			from = p.expr()
		}
		f.Args = append(f.Args, from, length)
	}
}

func (p *parser) trim(f *tree.Func) {
	f.Name[0] = "btrim"
	switch {
	case p.accept("leading"):
		f.Name[0] = "ltrim"
	case p.accept("trailing"):
		f.Name[0] = "rtrim"
	default:
		p.accept("both")
	}
	if p.accept("from") {
		f.Args = p.exprs()
		return
	}
	first := p.expr()
	if p.accept("from") {
		f.Args = append([]tree.Expr{p.expr()}, first)
		return
	}
	f.Args = []tree.Expr{first}
	if p.acceptOp(",") {
		f.Args = append(f.Args, p.exprs()...)
	}
}
