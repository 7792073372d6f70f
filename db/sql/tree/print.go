package tree

import (
	"fmt"
	"strconv"
	"strings"
)

// Node is anything that the parser makes: a statement, an expression, a part of FROM, a type.
type Node interface{ Position() int }

// String prints a node as SQL on one line. What it prints parses back to the same tree, but for positions.
// Catalog entries are stored in this form, and SHOW CREATE shows it.
func String(n Node) string {
	p := &printer{}
	p.node(n)
	return p.b.String()
}

// printer collects text. put is its one way to write: strings are taken as they are, names get their quotes.
type printer struct{ b strings.Builder }

type (
	name  string   // quoted if it must be
	text  string   // a string literal
	names []string // with commas
	paren []string // names in parentheses; nothing if there are none
)

// put writes each part after the other.
func (p *printer) put(parts ...any) {
	for _, x := range parts {
		switch x := x.(type) {
		case string:
			p.b.WriteString(x)
		case name:
			p.b.WriteString(Quote(string(x)))
		case text:
			p.b.WriteString(QuoteText(string(x)))
		case names:
			each(p, x, func(n string) { p.put(name(n)) })
		case paren:
			if len(x) > 0 {
				p.put("(", names(x), ")")
			}
		case int64:
			p.b.WriteString(strconv.FormatInt(x, 10))
		case Node:
			p.node(x)
		default:
			p.b.WriteString(fmt.Sprint(x))
		}
	}
}

// each writes a list with commas.
func each[T any](p *printer, list []T, write func(T)) {
	for i, x := range list {
		if i > 0 {
			p.put(", ")
		}
		write(x)
	}
}

// list writes nodes with commas.
func list[T Node](p *printer, nodes []T) {
	each(p, nodes, func(n T) { p.node(n) })
}

// when returns s if b holds.
func when(b bool, s string) string {
	if b {
		return s
	}
	return ""
}

// word returns a word with a blank before it, or nothing.
func word(s string) string { return when(s != "", " "+s) }

// node writes a node of any kind.
func (p *printer) node(n Node) {
	switch n := n.(type) {
	case *TypeName:
		p.typeName(n)
	case TableName:
		p.tableName(n)
	case *TableName:
		p.tableName(*n)
	case *TableRef, *SubqueryRef, *JoinExpr, *FuncRef, *StatementRef:
		p.tableExpr(n)
	case *Select:
		p.query(n)
	case *SelectCore, *SetOp, *Values:
		p.body(n)
	case *Tuning:
		p.put(n.Text)
	case *TuneTable:
		p.tuneTable(n)
	default:
		if !p.expr(n) && !p.mutation(n) && !p.session(n) && !p.definition(n) && !p.change(n) && !p.routine(n) && !p.trigger(n) &&
			!p.security(n) && !p.derived(n) {
			p.put(fmt.Sprintf("/* no text for %T */", n))
		}
	}
}

func (p *printer) tableName(n TableName) {
	if n.ID != 0 {
		p.put("[", int64(n.ID), "]")
		return
	}
	if n.Catalog != "" {
		p.put(name(n.Catalog), ".")
	}
	if n.Schema != "" || n.Catalog != "" {
		p.put(name(n.Schema), ".")
	}
	if n.Table == "*" {
		p.put("*")
		return
	}
	p.put(name(n.Table))
}

// typeNames are the names that CockroachDB shows for PostgreSQL's.
var typeNames = map[string]string{
	"int8": "INT8", "int4": "INT4", "int2": "INT2", "text": "STRING", "bytea": "BYTES", "numeric": "DECIMAL", "float8": "FLOAT8", "float4": "FLOAT4",
	"bool": "BOOL", "char": "CHAR", "varchar": "VARCHAR", "bit": "BIT", "varbit": "VARBIT", "date": "DATE", "time": "TIME", "timetz": "TIMETZ",
	"timestamp": "TIMESTAMP", "timestamptz": "TIMESTAMPTZ", "interval": "INTERVAL", "uuid": "UUID", "inet": "INET", "jsonb": "JSONB", "json": "JSON",
	"oid": "OID", "name": "NAME", "serial": "SERIAL", "serial2": "SERIAL2", "serial4": "SERIAL4", "serial8": "SERIAL8",
}

func (p *printer) typeName(t *TypeName) {
	if t.OfColumn {
		joined(p, t.Name, ".")
		p.put("%TYPE")
		return
	}
	last := t.Name[len(t.Name)-1]
	known, ok := typeNames[last]
	switch {
	case len(t.Name) == 1 && ok:
		p.put(known)
	case len(t.Name) == 1 && last == `"char"`:
		p.put(last)
	default:
		joined(p, t.Name, ".")
	}
	if t.Interval != "" {
		p.put(" ", t.Interval)
	}
	if len(t.Mods) > 0 && !(len(t.Mods) == 1 && t.Mods[0] == 1 && (last == "char" || last == "bit")) {
		p.put("(")
		each(p, t.Mods, func(n int64) { p.put(n) })
		p.put(")")
	}
	if t.Collate != "" {
		p.put(" COLLATE ", name(t.Collate))
	}
	p.put(strings.Repeat("[]", t.Dims))
}

// joined writes names with another separator than a comma.
func joined(p *printer, list []string, separator string) {
	for i, n := range list {
		if i > 0 {
			p.put(separator)
		}
		p.put(name(n))
	}
}
