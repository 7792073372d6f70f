package parser

import (
	"strings"

	"simulacrum/db/sql/tree"
)

// from reads the items of a FROM clause, and AS OF SYSTEM TIME behind them.
func (p *parser) from() []tree.TableExpr {
	list := p.tableExprs()
	if x := p.asOf(); x != nil && len(list) > 0 {
		if r := firstTable(list[0]); r != nil {
			r.AsOf = x
		} else {
			p.unsupported(tree.Pos(x.Position()), "AS OF SYSTEM TIME without a table as the first item of FROM")
		}
	}
	return list
}

// firstTable is the leftmost table of an item of FROM: where the timestamp of the statement is kept.
func firstTable(t tree.TableExpr) *tree.TableRef {
	for {
		switch x := t.(type) {
		case *tree.TableRef:
			return x
		case *tree.JoinExpr:
			t = x.Left
		default:
			return nil
		}
	}
}

// asOf reads AS OF SYSTEM TIME, if it is there.
func (p *parser) asOf() tree.Expr {
	if !p.accept("as", "of", "system", "time") {
		return nil
	}
	return p.expr()
}

func (p *parser) tableExprs() []tree.TableExpr {
	list := []tree.TableExpr{p.joined()}
	for p.acceptOp(",") {
		list = append(list, p.joined())
	}
	return list
}

// joined reads a table and the joins behind it.
func (p *parser) joined() tree.TableExpr {
	p.enter()
	defer p.leave()
	left := p.table()
	for p.err == nil {
		j := &tree.JoinExpr{Pos: p.pos(), Kind: "INNER", Left: left}
		begin := p.at
		j.Natural = p.accept("natural")
		if p.accept("cross") {
			j.Kind = "CROSS"
		} else if k := p.oneOf("left", "right", "full"); k != "" {
			j.Kind = k
			p.accept("outer")
		} else {
			p.accept("inner")
		}
		j.Hint = p.oneOf("hash", "merge", "lookup")
		if !p.accept("join") {
			if p.at != begin {
				p.unexpected()
			}
			return left
		}
		// a JOIN b JOIN c ON x ON y: what follows the right side may belong to it.
		if j.Natural || j.Kind == "CROSS" {
			j.Right = p.table()
		} else {
			j.Right = p.rightSide()
			p.condition(j)
		}
		left = j
		p.grow()
	}
	return left
}

// rightSide reads the right side of a join that needs a condition: a table, or joins that have theirs already.
func (p *parser) rightSide() tree.TableExpr {
	right := p.table()
	if p.is("on") || p.is("using") {
		return right
	}
	p.enter()
	defer p.leave()
	for p.err == nil && !p.is("on") && !p.is("using") {
		j := &tree.JoinExpr{Pos: p.pos(), Kind: "INNER", Left: right, Natural: p.accept("natural")}
		if p.accept("cross") {
			j.Kind = "CROSS"
		} else if k := p.oneOf("left", "right", "full"); k != "" {
			j.Kind = k
			p.accept("outer")
		} else {
			p.accept("inner")
		}
		p.expect("join")
		if j.Natural || j.Kind == "CROSS" {
			j.Right = p.table()
		} else {
			j.Right = p.rightSide()
			p.condition(j)
		}
		right = j
	}
	return right
}

func (p *parser) condition(j *tree.JoinExpr) {
	if p.accept("using") {
		j.Using = p.columns()
		if !p.is("as", "of", "system") && p.accept("as") {
			j.UsingAlias = p.name()
		}
		return
	}
	p.expect("on")
	j.On = p.expr()
}

// table reads one item of FROM without joins behind it.
func (p *parser) table() tree.TableExpr {
	pos := p.pos()
	lateral := p.accept("lateral")
	switch {
	case p.startsQuery(p.at):
		s := &tree.SubqueryRef{Pos: pos, Query: p.parenQuery(), Lateral: lateral}
		s.Ordinality = p.accept("with", "ordinality")
		s.Alias = p.alias()
		return s
	case p.isOp("(") && !lateral:
		p.at++
		x := p.joined()
		p.expectOp(")")
		return p.aliased(x)
	case p.isOp("["):
		return p.bracket(pos)
	case p.accept("rows", "from"):
		f := &tree.FuncRef{Pos: pos, RowsFrom: true, Lateral: lateral}
		p.expectOp("(")
		f.Funcs = p.exprs()
		p.expectOp(")")
		f.Ordinality = p.accept("with", "ordinality")
		f.Alias = p.alias()
		return f
	}
	if lateral || p.callsFunction() {
		f := &tree.FuncRef{Pos: pos, Funcs: []tree.Expr{p.postfix()}, Lateral: lateral}
		f.Ordinality = p.accept("with", "ordinality")
		f.Alias = p.alias()
		return f
	}
	r := p.tableRef()
	r.Ordinality = p.accept("with", "ordinality")
	r.Alias = p.alias()
	if p.is("tablesample") {
		p.unsupported(p.pos(), "TABLESAMPLE")
	}
	return &r
}

// aliased gives a name to a join in parentheses: (a JOIN b) AS c.
func (p *parser) aliased(x tree.TableExpr) tree.TableExpr {
	pos := p.pos()
	ordinality := p.accept("with", "ordinality")
	a := p.alias()
	if a.Name == "" && !ordinality {
		return x
	}
	star := []tree.SelectItem{{X: &tree.Star{Pos: pos}}}
	q := &tree.Select{Pos: pos, Body: &tree.SelectCore{Pos: pos, Items: star, From: []tree.TableExpr{x}}}
	return &tree.SubqueryRef{Pos: pos, Query: q, Ordinality: ordinality, Alias: a}
}

// callsFunction reports whether a function, or another expression that needs no table, comes next.
func (p *parser) callsFunction() bool {
	t := p.tok()
	if t.kind == word && t.class == tree.Reserved {
		return withoutParens[t.text] || t.text == "cast"
	}
	i := 1
	for p.peek(i).kind == op && p.peek(i).text == "." {
		i += 2
	}
	n := p.peek(i)
	return n.kind == op && n.text == "(" && (t.kind == word || t.kind == quoted)
}

// tableRef reads a table with an index or hints behind it.
func (p *parser) tableRef() tree.TableRef {
	r := tree.TableRef{Pos: p.pos()}
	r.Only = p.accept("only")
	paren := r.Only && p.acceptOp("(")
	r.Name = p.tableName()
	if paren {
		p.expectOp(")")
	}
	p.acceptOp("*")
	if p.acceptOp("@") {
		p.indexHint(&r)
	}
	return r
}

// indexHint reads what follows t@: a name, [1] or {...}.
func (p *parser) indexHint(r *tree.TableRef) {
	switch {
	case p.acceptOp("["):
		r.IndexID = uint64(p.integer())
		p.expectOp("]")
	case p.acceptOp("{"):
		for p.err == nil {
			p.hint(r)
			if !p.acceptOp(",") {
				break
			}
		}
		p.expectOp("}")
	default:
		if p.accept("primary") {
			r.Index = "primary"
			return
		}
		r.Index = p.name()
	}
}

func (p *parser) hint(r *tree.TableRef) {
	h := p.label()
	switch h {
	case "no_index_join":
		r.NoJoin = true
		return
	case "force_index":
		p.expectOp("=")
		if p.acceptOp("[") {
			r.IndexID = uint64(p.integer())
			p.expectOp("]")
			return
		}
		r.Index = p.label()
		return
	}
	if p.acceptOp("=") {
		h += "=" + p.label()
	}
	p.ignore("index hint "+upper(h), "only FORCE_INDEX and NO_INDEX_JOIN are followed")
	r.Hints = append(r.Hints, strings.ToUpper(h))
}

// bracket reads [SHOW ...], [INSERT ... RETURNING ...] and [53 AS t].
func (p *parser) bracket(pos tree.Pos) tree.TableExpr {
	p.at++
	if p.tok().kind == number {
		r := &tree.TableRef{Pos: pos, Name: tree.TableName{Pos: pos, ID: uint64(p.integer())}}
		if p.acceptOp("(") { // columns by their numbers
			for more := true; more && p.err == nil; more = p.acceptOp(",") {
				r.ColumnIDs = append(r.ColumnIDs, p.integer())
			}
			p.expectOp(")")
		}
		if p.accept("as") {
			r.Alias.Name, r.Alias.Columns = p.name(), p.optColumns()
		}
		p.expectOp("]")
		if p.acceptOp("@") {
			p.indexHint(r)
		}
		r.Ordinality = p.accept("with", "ordinality")
		if a := p.alias(); a.Name != "" {
			r.Alias = a
		}
		return r
	}
	p.enter()
	defer p.leave()
	s := &tree.StatementRef{Pos: pos, Statement: p.statement()}
	p.expectOp("]")
	p.refs = append(p.refs, s)
	s.Ordinality = p.accept("with", "ordinality")
	s.Alias = p.alias()
	return s
}

// alias reads [AS] name [(columns)], or nothing.
func (p *parser) alias() tree.Alias {
	var a tree.Alias
	if p.is("as", "of", "system") {
		return a
	}
	if p.accept("as") {
		if p.isOp("(") { // AS (a INT, b TEXT)
			p.definitions(&a)
			return a
		}
		a.Name = p.name()
	} else if t := p.tok(); t.kind == quoted || t.kind == word && (t.class == tree.Plain || t.class == tree.ColName) && !followsTable[t.text] {
		a.Name = p.name()
	} else {
		return a
	}
	if p.isOp("(") {
		p.definitions(&a)
	}
	return a
}

// followsTable are words that may be names, but that continue the statement where they follow a table.
var followsTable = set(`set hash merge lookup values returning split unsplit`)

// definitions reads (a, b) or (a INT, b TEXT).
func (p *parser) definitions(a *tree.Alias) {
	p.expectOp("(")
	for p.err == nil {
		a.Columns = append(a.Columns, p.name())
		if !p.isOp(",") && !p.isOp(")") {
			a.Types = append(a.Types, p.typeName())
		}
		if !p.acceptOp(",") {
			break
		}
	}
	p.expectOp(")")
	if a.Types != nil && len(a.Types) != len(a.Columns) {
		p.unexpected()
	}
}
