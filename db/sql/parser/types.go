package parser

import (
	"strings"

	"simulacrum/db/sql/tree"
)

// synonyms maps names of types to the one that trees use: PostgreSQL's own. INT and INTEGER have 64 bits, as in CockroachDB.
var synonyms = map[string]string{
	"int": "int8", "integer": "int8", "bigint": "int8", "int64": "int8", "smallint": "int2",
	"boolean": "bool", "string": "text", "bytes": "bytea", "blob": "bytea",
	"dec": "numeric", "decimal": "numeric", "real": "float4",
	"character": "char", "nchar": "char",
	"serial8": "serial8", "bigserial": "serial8", "smallserial": "serial2",
}

// Ints lists the types of a tree that were written as INT, INTEGER or SERIAL.
type Ints []*tree.TypeName

// SetWidth sets the types to 32 bits if narrow is set, and otherwise to 64. It changes the tree, so that
// expressions that are printed and stored keep their width in every later session.
func (l Ints) SetWidth(narrow bool) {
	for _, n := range l {
		if !n.Sized {
			continue
		}
		switch serial := strings.HasPrefix(n.Name[0], "serial"); {
		case serial && narrow:
			n.Name[0] = "serial4"
		case serial:
			n.Name[0] = "serial"
		case narrow:
			n.Name[0] = "int4"
		default:
			n.Name[0] = "int8"
		}
	}
}

// builtinWords are the keywords that begin a type which has more than one word, or modifiers, before a literal.
var builtinWords = set(`bigint bit boolean char character dec decimal float int integer national nchar numeric precision real smallint time
	timestamp varchar double timestamptz timetz varbit`)

// typeTail are the words that may follow them.
var typeTail = set(`varying with without time zone precision character char`)

// typeName reads a type with its modifiers and dimensions.
func (p *parser) typeName() *tree.TypeName {
	pos := p.pos()
	setof := p.accept("setof")
	t := p.simpleType()
	if setof {
		p.unsupported(pos, "SETOF")
	}
	if p.is("collate") && t.Dims == 0 {
		p.at++
		t.Collate = p.collation()
	}
	if p.accept("array") {
		t.Dims = 1
		if p.acceptOp("[") {
			p.integer()
			p.expectOp("]")
		}
	}
	for p.isOp("[") {
		p.at++
		if !p.isOp("]") {
			p.integer()
		}
		p.expectOp("]")
		t.Dims++
	}
	if t.Collate == "" && p.accept("collate") {
		t.Collate = p.collation()
	}
	return t
}

// simpleType reads a type without dimensions.
func (p *parser) simpleType() *tree.TypeName {
	t := *p.tok()
	n := &tree.TypeName{Pos: tree.Pos(t.pos)}
	if t.kind == quoted {
		n.Name = p.typeParts()
		p.mods(n)
		return n
	}
	if t.kind != word || t.class == tree.Reserved {
		p.unexpected()
		return n
	}
	if p.peek(1).text == "." && p.peek(1).kind == op {
		n.Name = p.typeParts()
		p.mods(n)
		return n
	}
	p.at++
	name := t.text
	switch name {
	case "national":
		if !p.accept("character") {
			p.expect("char")
		}
		name = "char"
	case "double":
		p.expect("precision")
		name = "float8"
	}
	if n.Sized = name == "int" || name == "integer" || name == "serial"; n.Sized {
		p.ints = append(p.ints, n)
	}
	if to, ok := synonyms[name]; ok {
		name = to
	}
	n.Name = []string{name}
	switch name {
	case "char", "bit":
		if p.accept("varying") {
			n.Name[0] = "var" + name
		}
		p.mods(n)
		if len(n.Mods) == 0 && (name == "char" || name == "bit") && n.Name[0] == name {
			n.Mods = []int64{1}
		}
	case "bpchar": // unlike CHAR, it has no default length
		if p.mods(n); len(n.Mods) > 0 {
			n.Name[0] = "char"
		}
	case "float":
		p.mods(n)
		n.Name[0] = "float8"
		if len(n.Mods) > 0 && (n.Mods[0] < 1 || n.Mods[0] > 53) {
			break // resolving the type reports the precision
		}
		if len(n.Mods) > 0 && n.Mods[0] <= 24 {
			n.Name[0] = "float4"
		}
		n.Mods = nil
	case "time", "timestamp":
		p.mods(n)
		if p.accept("with", "time", "zone") {
			n.Name[0] += "tz"
		} else {
			p.accept("without", "time", "zone")
		}
	case "interval":
		p.intervalFields(n)
		if n.Mods == nil {
			p.mods(n)
		}
	default:
		p.mods(n)
	}
	return n
}

// typeParts reads a type name that has quotes or a schema. It drops the schema pg_catalog, unless
// that would change the type.
func (p *parser) typeParts() []string {
	first := p.tok()
	single := first.kind == quoted
	parts := []string{first.text}
	p.at++
	for p.acceptOp(".") {
		single = p.tok().kind == quoted
		parts = append(parts, p.label())
	}
	last := parts[len(parts)-1]
	if len(parts) > 1 && parts[len(parts)-2] != "pg_catalog" {
		return parts
	}
	if len(parts) > 1 && last == "json" {
		return parts[len(parts)-2:] // without its schema, the name means jsonb in CockroachDB's dialect
	}
	if single && last == "char" {
		return []string{`"char"`}
	}
	if to, ok := synonyms[last]; ok && !single {
		last = to
	}
	return []string{last}
}

// mods reads (n) or (p, s), if they are there.
func (p *parser) mods(n *tree.TypeName) {
	if !p.isOp("(") {
		return
	}
	p.at++
	n.Mods = []int64{p.integer()}
	for p.acceptOp(",") {
		n.Mods = append(n.Mods, p.integer())
	}
	p.expectOp(")")
}

// intervalFields reads YEAR, DAY TO SECOND(3) and the like.
func (p *parser) intervalFields(n *tree.TypeName) {
	n.Interval = p.oneOf("year", "month", "day", "hour", "minute", "second")
	if n.Interval == "" {
		return
	}
	if p.accept("to") {
		to := p.oneOf("month", "day", "hour", "minute", "second")
		if to == "" {
			p.unexpected()
		}
		n.Interval += " TO " + to
	}
	if p.isOp("(") && len(n.Interval) >= 6 && n.Interval[len(n.Interval)-6:] == "SECOND" {
		p.mods(n)
	}
}
