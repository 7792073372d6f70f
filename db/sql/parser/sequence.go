package parser

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// optionReader reads the options of one sequence, each of which may be given once.
type optionReader struct {
	p       *parser
	options tree.SequenceOptions
	given   map[string]bool
}

func (p *parser) newOptionReader() *optionReader {
	return &optionReader{p: p, given: map[string]bool{}}
}

// sequenceOptions reads the options of CREATE SEQUENCE and ALTER SEQUENCE.
func (p *parser) sequenceOptions() tree.SequenceOptions {
	r := p.newOptionReader()
	for r.next() {
	}
	return r.options
}

// next reads an option, and reports whether there was one.
func (r *optionReader) next() bool {
	p, o := r.p, &r.options
	pos, option := p.pos(), p.tok().text
	if option == "no" {
		option = p.peek(1).text
	}
	value := func() *int64 {
		n := p.integer()
		return &n
	}
	switch {
	case p.accept("as"):
		o.As = p.typeName()
	case p.accept("increment"):
		p.accept("by")
		o.Increment = value()
	case p.accept("minvalue"):
		o.MinValue = value()
	case p.accept("maxvalue"):
		o.MaxValue = value()
	case p.accept("no", "minvalue"):
		o.NoMin = true
	case p.accept("no", "maxvalue"):
		o.NoMax = true
	case p.is("no", "cycle"), p.is("cycle"):
		cycle := !p.accept("no")
		p.at++
		o.Cycle = &cycle
	case p.accept("start"):
		p.accept("with")
		o.Start = value()
	case p.accept("restart"):
		if t := p.tok(); p.accept("with") || t.kind == number || t.kind == op && t.text == "-" {
			o.Restart = value()
		} else {
			o.RestartIt = true
		}
	case p.accept("cache"):
		o.Cache = value()
	case p.accept("owned", "by"):
		o.OwnedBy = p.dotted(4)
	case p.accept("virtual"):
		o.Virtual = true
	default:
		return false
	}
	r.once(pos, option)
	return p.err == nil
}

func (r *optionReader) once(pos tree.Pos, option string) {
	if r.given[option] {
		r.p.failAt(pos, sqlstate.SyntaxError, "conflicting or redundant options")
	}
	r.given[option] = true
}

// identityKind reads ALWAYS or BY DEFAULT.
func (p *parser) identityKind() string {
	if p.accept("always") {
		return "ALWAYS"
	}
	p.expect("by", "default")
	return "BY DEFAULT"
}

// identity reads the definition of an identity column after GENERATED.
func (p *parser) identity() (kind string, options *tree.SequenceOptions) {
	kind = p.identityKind()
	p.expect("as")
	p.expect("identity")
	if !p.acceptOp("(") {
		return kind, nil
	}
	r := p.newOptionReader()
	for p.err == nil {
		if pos := p.pos(); p.accept("sequence", "name") {
			n := p.tableName()
			r.options.Name = &n
			r.once(pos, "name")
		} else if !r.next() {
			break
		}
	}
	p.expectOp(")")
	return kind, &r.options
}

// settableOptions are the words that may follow SET when an identity column is altered.
var settableOptions = set(`generated increment minvalue maxvalue no cycle start cache`)

// altersIdentity reports whether SET GENERATED, SET of a sequence option or RESTART comes next.
func (p *parser) altersIdentity() bool {
	return p.is("restart") || p.is("set") && p.peek(1).kind == word && settableOptions[p.peek(1).text]
}

func (p *parser) alterIdentity(c *tree.AlterColumn) {
	r := p.newOptionReader()
	for p.err == nil && p.altersIdentity() {
		p.accept("set")
		if pos := p.pos(); p.accept("generated") {
			c.Identity = p.identityKind()
			r.once(pos, "generated")
		} else if !r.next() {
			p.unexpected()
		}
	}
	c.Action, c.Sequence = "SET IDENTITY", &r.options
}
