package parser

import (
	"strconv"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// primary reads an expression without operators. field tells whether .name may follow, as behind parentheses.
func (p *parser) primary() (x tree.Expr, field bool) {
	t := *p.tok()
	pos := tree.Pos(t.pos)
	switch t.kind {
	case number:
		p.at++
		return &tree.NumLit{Pos: pos, Text: t.text}, false
	case str:
		p.at++
		return &tree.StrLit{Pos: pos, Value: t.text}, false
	case byteStr:
		p.at++
		return &tree.BytesLit{Pos: pos, Value: t.text, Plain: p.lex.src[t.start] == 'b'}, false
	case bitStr:
		p.at++
		return &tree.BitLit{Pos: pos, Bits: t.text}, false
	case param:
		return p.param(t), true
	case quoted:
		return p.named(), false
	case word:
		return p.keyword(t, pos)
	case op:
		switch t.text {
		case "(":
			if d, ok := tree.DialectBefore(p.lex.src[:t.start]); ok {
				return &tree.InDialect{Pos: pos, Dialect: d, X: p.paren(pos)}, true
			}
			return p.paren(pos), true
		case "*":
			p.at++
			return &tree.Star{Pos: pos}, false
		}
	}
	p.unexpected()
	return nil, false
}

func (p *parser) param(t token) tree.Expr {
	n, err := strconv.Atoi(t.text)
	if err != nil || n < 1 || n > 65535 {
		p.failAt(tree.Pos(t.pos), sqlstate.UndefinedParameter, "there is no parameter $%s: they count from 1 to 65535", t.text)
		return nil
	}
	p.at++
	p.params = max(p.params, n)
	return &tree.Param{Pos: tree.Pos(t.pos), N: n}
}

// paren reads what stands in parentheses: a subquery, an expression or a row.
func (p *parser) paren(pos tree.Pos) tree.Expr {
	if p.startsQuery(p.at) {
		return &tree.Subquery{Pos: pos, Query: p.parenQuery()}
	}
	p.at++
	if p.acceptOp(")") {
		return &tree.Row{Pos: pos}
	}
	x := p.expr()
	if p.acceptOp(")") {
		return x
	}
	if r, ok := x.(*tree.Row); ok && p.accept("as") { // CockroachDB: ((a, b) AS x, y)
		r.Labels = p.labels()
		p.expectOp(")")
		return r
	}
	row := &tree.Row{Pos: pos, Items: []tree.Expr{x}}
	if !p.isOp(",") {
		p.unexpected()
	}
	for p.acceptOp(",") {
		if p.isOp(")") { // CockroachDB: (1,) is a row of one
			break
		}
		row.Items = append(row.Items, p.expr())
	}
	p.expectOp(")")
	return row
}

func (p *parser) labels() []string {
	list := []string{p.label()}
	for p.acceptOp(",") {
		list = append(list, p.label())
	}
	return list
}

// withoutParens are the functions that are called without parentheses.
var withoutParens = set(`current_date current_time current_timestamp localtime localtimestamp current_user current_role session_user user
	current_catalog current_schema`)

// keyword reads an expression that begins with a word.
func (p *parser) keyword(t token, pos tree.Pos) (x tree.Expr, field bool) {
	next := p.peek(1)
	call := next.kind == op && next.text == "("
	switch t.text {
	case "null":
		p.at++
		return &tree.NullLit{Pos: pos}, false
	case "true", "false":
		p.at++
		return &tree.BoolLit{Pos: pos, Value: t.text == "true"}, false
	case "default":
		p.at++
		return &tree.DefaultLit{Pos: pos}, false
	case "case":
		return p.caseOf(pos), false
	case "array":
		if next.text == "[" && next.kind == op {
			p.at++
			return p.array(pos), false
		}
		if call && p.startsQuery(p.at+1) {
			p.at++
			return &tree.Subquery{Pos: pos, Kind: tree.ArraySubquery, Query: p.parenQuery()}, false
		}
	case "exists":
		if call && p.startsQuery(p.at+1) {
			p.at++
			return &tree.Subquery{Pos: pos, Kind: tree.ExistsSubquery, Query: p.parenQuery()}, false
		}
	case "row":
		if call {
			return p.row(pos), true
		}
	case "interval":
		if x := p.interval(pos); x != nil {
			return x, false
		}
	}
	if p.is("collation", "for") {
		p.at += 2
		return &tree.Func{Pos: pos, Name: []string{"pg_collation_for"}, Args: p.keyValues()}, false
	}
	if withoutParens[t.text] && !(call && t.class != tree.Reserved) {
		return p.bare(t, pos), false
	}
	if call {
		if unsupportedFunctions[t.text] {
			p.unsupported(pos, upper(t.text))
			return nil, false
		}
		if x := p.special(t, pos); x != nil {
			return x, false
		}
	}
	if t.class == tree.Reserved || t.class == tree.TypeFunc && !call {
		p.unexpected()
		return nil, false
	}
	if x := p.typedLiteral(pos); x != nil {
		return x, false
	}
	return p.named(), false
}

// bare reads CURRENT_DATE and the like. A precision, as in CURRENT_TIMESTAMP(3), is an argument.
func (p *parser) bare(t token, pos tree.Pos) tree.Expr {
	p.at++
	f := &tree.Func{Pos: pos, Name: []string{t.text}}
	if t.text == "current_role" {
		f.Name[0] = "current_user"
	}
	if p.acceptOp("(") {
		if !p.isOp(")") {
			f.Args = []tree.Expr{p.expr()}
		}
		p.expectOp(")")
	}
	return f
}

func (p *parser) caseOf(pos tree.Pos) tree.Expr {
	p.at++
	c := &tree.Case{Pos: pos}
	if !p.is("when") {
		c.X = p.expr()
	}
	for p.accept("when") {
		w := tree.When{Cond: p.expr()}
		p.expect("then")
		w.Then = p.expr()
		c.Whens = append(c.Whens, w)
	}
	if len(c.Whens) == 0 {
		p.unexpected()
	}
	if p.accept("else") {
		c.Else = p.expr()
	}
	p.expect("end")
	return c
}

// array reads [a, b], whose items may be arrays without the word ARRAY.
func (p *parser) array(pos tree.Pos) tree.Expr {
	p.enter()
	defer p.leave()
	p.expectOp("[")
	a := &tree.ArrayLit{Pos: pos}
	for p.err == nil && !p.isOp("]") {
		if p.isOp("[") {
			a.Items = append(a.Items, p.array(p.pos()))
		} else {
			a.Items = append(a.Items, p.expr())
		}
		if !p.acceptOp(",") {
			break
		}
	}
	p.expectOp("]")
	return a
}

func (p *parser) row(pos tree.Pos) tree.Expr {
	p.at += 2
	r := &tree.Row{Pos: pos, Explicit: true}
	if !p.isOp(")") {
		r.Items = p.exprs()
	}
	p.expectOp(")")
	return r
}

// typedLiteral reads type 'literal', if that is what comes next.
func (p *parser) typedLiteral(pos tree.Pos) tree.Expr {
	// Only names of types with a string behind them: the type itself must be a short one.
	i := 1
	if builtinWords[p.tok().text] {
		for n := p.peek(i); n.kind == word && typeTail[n.text]; n = p.peek(i) {
			i++
		}
		if n := p.peek(i); n.kind == op && n.text == "(" && n.match > 0 {
			i = int(n.match) + 1 - p.at
			for n := p.peek(i); n.kind == word && typeTail[n.text]; n = p.peek(i) {
				i++
			}
		}
	} else {
		for p.peek(i).text == "." && p.peek(i+1).kind == word {
			i += 2
		}
	}
	if p.peek(i).kind != str {
		return nil
	}
	t := p.simpleType()
	return &tree.Cast{Pos: pos, Type: t, X: &tree.StrLit{Pos: p.pos(), Value: p.stringLit()}}
}

// interval reads INTERVAL '1' DAY, INTERVAL(3) '1.2345', or nothing.
func (p *parser) interval(pos tree.Pos) tree.Expr {
	n := p.peek(1)
	if n.text == "(" && n.match > 0 && p.toks[min(int(n.match)+1, len(p.toks)-1)].kind != str {
		return nil
	}
	if n.text != "(" && n.kind != str {
		return nil
	}
	p.at++
	t := &tree.TypeName{Pos: pos, Name: []string{"interval"}}
	if p.acceptOp("(") {
		t.Mods = []int64{p.integer()}
		p.expectOp(")")
	}
	x := &tree.StrLit{Pos: p.pos(), Value: p.stringLit()}
	if t.Mods == nil {
		p.intervalFields(t)
	}
	return &tree.Cast{Pos: pos, X: x, Type: t}
}

// named reads a column, a column with its table, table.*, or a call.
func (p *parser) named() tree.Expr {
	pos := p.pos()
	t := p.tok()
	if t.kind != quoted && (t.kind != word || t.class == tree.Reserved) {
		p.unexpected()
		return nil
	}
	parts := []string{p.label()}
	for p.isOp(".") && len(parts) < 4 {
		p.at++
		if p.acceptOp("*") {
			return &tree.Star{Pos: pos, Parts: parts}
		}
		parts = append(parts, p.label())
	}
	if p.isOp("(") {
		return p.call(pos, parts)
	}
	return &tree.ColumnRef{Pos: pos, Parts: parts}
}

// call reads the arguments of a function, and what may follow them.
func (p *parser) call(pos tree.Pos, name []string) tree.Expr {
	if len(name) > 2 {
		name = name[len(name)-2:]
	}
	f := &tree.Func{Pos: pos, Name: name}
	p.expectOp("(")
	if p.isOp("*") && p.peek(1).text == ")" {
		p.at++
		f.Star = true
	} else if !p.isOp(")") {
		f.Distinct = p.accept("distinct")
		if !f.Distinct {
			p.accept("all")
		}
		p.args(f)
		f.OrderBy = p.orderByExprs()
	}
	p.expectOp(")")
	p.aggregate(f)
	return f
}

func (p *parser) args(f *tree.Func) {
	for {
		f.Variadic = p.accept("variadic")
		f.Args = append(f.Args, p.argument())
		if f.Variadic || !p.acceptOp(",") {
			return
		}
	}
}

// aggregate reads WITHIN GROUP, FILTER and OVER.
func (p *parser) aggregate(f *tree.Func) {
	if p.accept("within", "group") {
		p.expectOp("(")
		f.Within = p.orderByExprs()
		p.expectOp(")")
	}
	if p.is("filter") && p.peek(1).text == "(" {
		p.at += 2
		p.expect("where")
		f.Filter = p.expr()
		p.expectOp(")")
	}
	if !p.is("over") {
		return
	}
	pos := p.pos()
	p.at++
	if p.isOp("(") {
		f.Over = p.window(pos)
		return
	}
	f.Over = &tree.Window{Pos: pos, Name: p.name(), Ref: true}
}

// window reads what a window is, in parentheses.
func (p *parser) window(pos tree.Pos) *tree.Window {
	w := &tree.Window{Pos: pos}
	p.expectOp("(")
	if p.isName() && !p.is("partition") && !p.is("rows") && !p.is("range") && !p.is("groups") {
		w.Base = p.name()
	}
	if p.accept("partition", "by") {
		w.PartitionBy = p.exprs()
	}
	w.OrderBy = p.orderByExprs()
	if mode := p.oneOf("rows", "range", "groups"); mode != "" {
		w.Frame = p.frame(mode)
	}
	p.expectOp(")")
	return w
}

func (p *parser) frame(mode string) *tree.Frame {
	f := &tree.Frame{Mode: mode, End: tree.Bound{Kind: tree.CurrentRow}}
	if p.accept("between") {
		f.Start = p.bound()
		p.expect("and")
		f.End = p.bound()
	} else {
		f.Start = p.bound()
	}
	if p.accept("exclude") {
		switch {
		case p.accept("no", "others"):
		case p.accept("current", "row"):
			f.Exclude = "CURRENT ROW"
		default:
			if f.Exclude = p.oneOf("group", "ties"); f.Exclude == "" {
				p.unexpected()
			}
		}
	}
	return f
}

func (p *parser) bound() tree.Bound {
	switch {
	case p.accept("unbounded", "preceding"):
		return tree.Bound{Kind: tree.UnboundedPreceding}
	case p.accept("unbounded", "following"):
		return tree.Bound{Kind: tree.UnboundedFollowing}
	case p.accept("current", "row"):
		return tree.Bound{Kind: tree.CurrentRow}
	}
	b := tree.Bound{Kind: tree.Preceding, Offset: p.expr()}
	if !p.accept("preceding") {
		p.expect("following")
		b.Kind = tree.Following
	}
	return b
}
