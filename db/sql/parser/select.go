package parser

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// startsQuery reports whether the parenthesis at index i encloses a query, not an expression or a join.
func (p *parser) startsQuery(i int) bool {
	if t := &p.toks[i]; t.kind != op || t.text != "(" {
		return false
	}
	first := i
	for p.toks[i].kind == op && p.toks[i].text == "(" {
		if i++; i-first > MaxNesting {
			return false // the limit ends the statement soon
		}
	}
	if t := &p.toks[i]; t.kind != word || t.text != "select" && t.text != "values" && t.text != "with" && t.text != "table" {
		return false
	}
	// ((SELECT 1) + 1) is an expression: each inner pair must be followed by what continues a query.
	for i--; i > first; i-- {
		end := p.toks[i].match
		if end == 0 {
			return true
		}
		switch n := &p.toks[end+1]; n.text {
		case ")", "union", "intersect", "except", "order", "limit", "offset", "fetch", "for":
		default:
			return false
		}
	}
	return true
}

// parenQuery reads a query in parentheses.
func (p *parser) parenQuery() *tree.Select {
	p.enter()
	defer p.leave()
	p.expectOp("(")
	s := p.query()
	p.expectOp(")")
	return s
}

// query reads a whole query: WITH, set operations, ORDER BY, LIMIT and locks.
func (p *parser) query() *tree.Select {
	return p.queryWith(p.pos(), p.with())
}

// queryWith reads a query behind its WITH.
func (p *parser) queryWith(pos tree.Pos, with *tree.With) *tree.Select {
	p.enter()
	defer p.leave()
	inner := p.setOp(0)
	s := &tree.Select{Pos: pos, With: with}
	p.clauses(s)
	if s.With == nil && s.OrderBy == nil && s.Limit == nil && s.Offset == nil && s.Locking == nil {
		return inner
	}
	s.Body = body(inner)
	return s
}

// body is what a query consists of if it has no clauses of its own, else the query itself.
func body(s *tree.Select) tree.Body {
	if s.With == nil && s.OrderBy == nil && s.Limit == nil && s.Offset == nil && s.Locking == nil {
		return s.Body
	}
	return s
}

// clauses reads what follows the last SELECT of a query, in any order.
func (p *parser) clauses(s *tree.Select) {
	for p.err == nil {
		switch pos := p.pos(); {
		case p.is("order", "by"):
			if s.OrderBy != nil {
				p.failAt(pos, sqlstate.SyntaxError, "multiple ORDER BY clauses not allowed")
			}
			s.OrderBy = p.orderBy()
		case p.accept("limit"):
			if s.Limit != nil {
				p.failAt(pos, sqlstate.SyntaxError, "multiple LIMIT clauses not allowed")
			}
			if !p.accept("all") {
				s.Limit = p.expr()
			}
			if p.isOp(",") {
				p.failAt(pos, sqlstate.SyntaxError, "LIMIT #,# syntax is not supported")
				p.err.Hint = "Use separate LIMIT and OFFSET clauses."
			}
		case p.accept("offset"):
			if s.Offset != nil {
				p.failAt(pos, sqlstate.SyntaxError, "multiple OFFSET clauses not allowed")
			}
			s.Offset = p.expr()
			if !p.accept("rows") {
				p.accept("row")
			}
		case p.is("fetch", "first"), p.is("fetch", "next"):
			p.at += 2
			p.fetchFirst(s)
		case p.accept("for", "read", "only"):
		case p.is("for"):
			s.Locking = append(s.Locking, p.locking())
		default:
			return
		}
	}
}

// fetchFirst reads the number of rows of FETCH FIRST.
func (p *parser) fetchFirst(s *tree.Select) {
	s.Limit = &tree.NumLit{Pos: p.pos(), Text: "1"}
	if !p.is("row") && !p.is("rows") {
		s.Limit = p.climb(precUnary, false)
	}
	if !p.accept("rows") {
		p.expect("row")
	}
	if p.accept("with", "ties") {
		s.Ties = true
		return
	}
	p.expect("only")
}

func (p *parser) locking() *tree.Locking {
	p.expect("for")
	l := &tree.Locking{}
	switch {
	case p.accept("no", "key", "update"):
		l.Strength = "NO KEY UPDATE"
	case p.accept("key", "share"):
		l.Strength = "KEY SHARE"
	case p.accept("share"):
		l.Strength = "SHARE"
	default:
		p.expect("update")
		l.Strength = "UPDATE"
	}
	if p.accept("of") {
		for _, n := range p.tableNames() {
			l.Of = append(l.Of, &n)
		}
	}
	if p.accept("skip", "locked") {
		l.SkipLocked = true
	} else {
		l.NoWait = p.accept("nowait")
	}
	return l
}

// setOp reads queries with UNION, EXCEPT and INTERSECT between them. INTERSECT binds tighter (1) than the others (0).
func (p *parser) setOp(min int) *tree.Select {
	left := p.operand()
	outer := p.height
	for p.err == nil {
		pos := p.pos()
		level := 0
		switch {
		case p.is("intersect"):
			level = 1
		case !p.is("union") && !p.is("except"):
			return left
		}
		if level < min {
			return left
		}
		o := &tree.SetOp{Pos: pos, Kind: p.oneOf("union", "except", "intersect"), Left: left}
		o.All = p.accept("all")
		if !o.All {
			p.accept("distinct")
		}
		o.Right = p.setOp(level + 1)
		left = &tree.Select{Pos: tree.Pos(left.Position()), Body: o}
		p.grow()
	}
	p.height = max(outer, p.height)
	return left
}

// operand reads one side of a set operation.
func (p *parser) operand() *tree.Select {
	pos := p.pos()
	s := &tree.Select{Pos: pos}
	switch {
	case p.isOp("("):
		return p.parenQuery()
	case p.accept("values"):
		s.Body = p.values(pos)
	case p.accept("table"):
		all := &tree.SelectCore{Pos: pos, Items: []tree.SelectItem{{X: &tree.Star{Pos: pos}}}}
		if s.Body = all; p.isOp("[") {
			all.From = []tree.TableExpr{p.bracket(p.pos())}
			break
		}
		only := p.accept("only")
		n := p.tableName()
		p.acceptOp("*")
		r := &tree.TableRef{Pos: n.Pos, Name: n, Only: only}
		if all.TableOnly = !p.acceptOp("@"); !all.TableOnly {
			p.indexHint(r)
		}
		all.From = []tree.TableExpr{r}
	default:
		p.expect("select")
		s.Body = p.core(pos)
	}
	return s
}

func (p *parser) values(pos tree.Pos) *tree.Values {
	v := &tree.Values{Pos: pos}
	for {
		p.expectOp("(")
		row := p.exprs()
		p.expectOp(")")
		v.Rows = append(v.Rows, row)
		if len(row) != len(v.Rows[0]) && p.err == nil {
			p.failAt(tree.Pos(row[0].Position()), sqlstate.SyntaxError, "VALUES lists must all be the same length")
		}
		if !p.acceptOp(",") {
			return v
		}
	}
}

// followsItems are the words that may stand behind the list of a SELECT, and so behind SELECT if the list is empty.
var followsItems = set(`from where group having window order limit offset fetch for union intersect except into`)

// core reads a SELECT behind its first word.
func (p *parser) core(pos tree.Pos) *tree.SelectCore {
	s := &tree.SelectCore{Pos: pos}
	switch {
	case p.accept("distinct", "on"):
		p.expectOp("(")
		s.DistinctOn = p.exprs()
		p.expectOp(")")
	case p.accept("distinct"):
		s.Distinct = true
	default:
		p.accept("all")
	}
	if t := p.tok(); t.kind != eof && !p.isOp(")") && !(t.kind == word && followsItems[t.text]) {
		s.Items = p.items()
	}
	if p.is("into") {
		p.selectInto(s)
	}
	if p.accept("from") {
		s.From = p.from()
	}
	if p.accept("where") {
		s.Where = p.expr()
	}
	if p.accept("group", "by") {
		p.accept("all")
		s.GroupBy = p.grouping()
	}
	if p.accept("having") {
		s.Having = p.expr()
	}
	if p.accept("window") {
		for {
			at := p.pos()
			name := p.name()
			p.expect("as")
			w := p.window(at)
			w.Name = name
			s.Windows = append(s.Windows, w)
			if !p.acceptOp(",") {
				break
			}
		}
	}
	return s
}

// items reads the list of a SELECT or a RETURNING.
func (p *parser) items() []tree.SelectItem {
	var list []tree.SelectItem
	for {
		i := tree.SelectItem{X: p.expr()}
		if p.accept("as") {
			i.As = p.label()
		} else if t := p.tok(); t.kind == quoted || t.kind == word && !needsAs[t.text] {
			i.As = p.label()
		}
		list = append(list, i)
		if !p.acceptOp(",") {
			return list
		}
	}
}

// grouping reads the items of GROUP BY.
func (p *parser) grouping() []tree.Expr {
	var list []tree.Expr
	for {
		list = append(list, p.groupItem())
		if !p.acceptOp(",") {
			return list
		}
	}
}

func (p *parser) groupItem() tree.Expr {
	p.enter()
	defer p.leave()
	g := &tree.GroupingSet{Pos: p.pos()}
	switch {
	case p.isOp("(") && p.peek(1).text == ")":
		p.at += 2
		g.Kind = "EMPTY"
		return g
	case p.is("rollup") && p.peek(1).text == "(", p.is("cube") && p.peek(1).text == "(":
		g.Kind = p.oneOf("rollup", "cube")
	case p.accept("grouping", "sets"):
		g.Kind = "SETS"
	default:
		return p.expr()
	}
	p.expectOp("(")
	for _, x := range p.grouping() {
		switch x := x.(type) {
		case *tree.Row:
			g.Sets = append(g.Sets, x.Items)
		case *tree.GroupingSet:
			if x.Kind == "EMPTY" {
				g.Sets = append(g.Sets, nil)
				continue
			}
			g.Sets = append(g.Sets, []tree.Expr{x})
		default:
			g.Sets = append(g.Sets, []tree.Expr{x})
		}
	}
	p.expectOp(")")
	return g
}

// orderBy reads ORDER BY, if it is there.
func (p *parser) orderBy() []*tree.Order {
	if !p.accept("order", "by") {
		return nil
	}
	var list []*tree.Order
	for {
		list = append(list, p.order())
		if !p.acceptOp(",") {
			return list
		}
	}
}

// orderByExprs reads the ORDER BY of an aggregate or a window, which cannot name an index.
func (p *parser) orderByExprs() []*tree.Order {
	list := p.orderBy()
	for _, o := range list {
		if o.Index != nil {
			p.unsupported(o.Pos, "ordering an aggregate or a window by an index")
		}
	}
	return list
}

func (p *parser) order() *tree.Order {
	o := &tree.Order{Pos: p.pos()}
	switch {
	case p.accept("primary", "key"):
		n := p.tableName()
		o.Index, o.IndexName = &n, "primary"
	case p.is("index") && p.peek(1).kind == word && p.peek(1).class == tree.Plain && p.peek(1).text != "nulls":
		p.at++
		n := p.tableName()
		p.expectOp("@")
		o.Index, o.IndexName = &n, p.name()
	default:
		o.X = p.expr()
	}
	if p.accept("using") {
		t := p.tok().text
		if o.Desc = t == ">"; !o.Desc && t != "<" {
			if p.tok().kind == op || p.is("operator") {
				p.unsupported(p.pos(), "ORDER BY USING an operator other than < and >")
			}
			p.unexpected()
			return o
		}
		p.at++
	} else if o.Desc = p.accept("desc"); !o.Desc {
		p.accept("asc")
	}
	if p.accept("nulls") {
		first := p.accept("first")
		if !first {
			p.expect("last")
		}
		o.NullsFirst = &first
	}
	return o
}

// with reads WITH, if it is there.
func (p *parser) with() *tree.With {
	if !p.accept("with") {
		return nil
	}
	w := &tree.With{Recursive: p.accept("recursive")}
	for {
		c := &tree.CTE{Pos: p.pos(), Name: p.name(), Columns: p.optColumns()}
		p.expect("as")
		if not := p.is("not", "materialized"); not || p.is("materialized") {
			p.accept("not")
			p.at++
			yes := !not
			c.Materialized = &yes
		}
		p.expectOp("(")
		p.enter()
		c.Query = p.statement()
		p.leave()
		p.expectOp(")")
		w.CTEs = append(w.CTEs, c)
		if !p.acceptOp(",") {
			return w
		}
	}
}
