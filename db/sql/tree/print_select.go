package tree

// bare reports whether a query consists of its body alone.
func (s *Select) bare() bool {
	return s.With == nil && s.OrderBy == nil && s.Limit == nil && s.Offset == nil && s.Locking == nil
}

func (p *printer) query(s *Select) {
	p.with(s.With)
	if inner, ok := s.Body.(*Select); ok {
		p.put("(", inner, ")")
	} else {
		p.put(s.Body)
	}
	p.orderBy(s.OrderBy)
	if s.Limit != nil && !s.Ties {
		p.put(" LIMIT ", s.Limit)
	}
	if s.Offset != nil {
		p.put(" OFFSET ", s.Offset)
	}
	if s.Ties {
		p.put(" FETCH FIRST ")
		p.at(s.Limit, bindPrimary)
		p.put(" ROWS WITH TIES")
	}
	for _, l := range s.Locking {
		p.put(" FOR ", l.Strength)
		if l.Of != nil {
			p.put(" OF ")
			list(p, l.Of)
		}
		p.put(when(l.NoWait, " NOWAIT"), when(l.SkipLocked, " SKIP LOCKED"))
	}
}

func (p *printer) with(w *With) {
	if w == nil {
		return
	}
	p.put("WITH ", when(w.Recursive, "RECURSIVE "))
	each(p, w.CTEs, func(c *CTE) {
		p.put(name(c.Name), paren(c.Columns), " AS ")
		if c.Materialized != nil {
			p.put(when(!*c.Materialized, "NOT "), "MATERIALIZED ")
		}
		p.put("(", c.Query, ")")
	})
	p.put(" ")
}

// body writes what a query orders and limits.
func (p *printer) body(b Node) {
	switch b := b.(type) {
	case *Values:
		p.put("VALUES ")
		each(p, b.Rows, func(row []Expr) {
			p.put("(")
			list(p, row)
			p.put(")")
		})
	case *SetOp:
		p.side(b.Left, setLevel(b))
		p.put(" ", b.Kind, when(b.All, " ALL"), " ")
		p.side(b.Right, setLevel(b)+1)
	case *SelectCore:
		p.core(b)
	}
}

func setLevel(o *SetOp) int {
	if o.Kind == "INTERSECT" {
		return 1
	}
	return 0
}

// side writes one side of a set operation, in parentheses where it would end or bind otherwise.
func (p *printer) side(s *Select, min int) {
	o, isOp := s.Body.(*SetOp)
	if !s.bare() || isOp && setLevel(o) < min {
		p.put("(", s, ")")
		return
	}
	p.put(s)
}

// fitsTableSyntax reports whether a query that was written as TABLE t still means that. Schema
// changes add aliases to stored queries, and expand their stars.
func (s *SelectCore) fitsTableSyntax() bool {
	ref, isTable := s.From[0].(*TableRef)
	if !isTable || ref.Alias.Name != "" || len(s.Items) != 1 {
		return false
	}
	_, isStar := s.Items[0].X.(*Star)
	return isStar
}

func (p *printer) core(s *SelectCore) {
	if s.TableOnly && s.fitsTableSyntax() {
		p.put("TABLE ", s.From[0])
		return
	}
	p.put("SELECT")
	if s.DistinctOn != nil {
		p.put(" DISTINCT ON (")
		list(p, s.DistinctOn)
		p.put(")")
	}
	p.put(when(s.Distinct, " DISTINCT"))
	if len(s.Items) > 0 {
		p.put(" ")
		p.items(s.Items)
	}
	if s.From != nil {
		p.put(" FROM ")
		p.from(s.From)
	}
	if s.Where != nil {
		p.put(" WHERE ", s.Where)
	}
	if s.GroupBy != nil {
		p.put(" GROUP BY ")
		list(p, s.GroupBy)
	}
	if s.Having != nil {
		p.put(" HAVING ", s.Having)
	}
	for i, w := range s.Windows {
		p.put(when(i == 0, " WINDOW "), when(i > 0, ", "), name(w.Name), " AS ")
		p.window(w)
	}
}

func (p *printer) items(list []SelectItem) {
	each(p, list, func(i SelectItem) {
		p.put(i.X)
		if i.As != "" {
			p.put(" AS ", name(i.As))
		}
	})
}

func (p *printer) returning(list []SelectItem) {
	if list != nil {
		p.put(" RETURNING ")
		p.items(list)
	}
}

// from writes the items of FROM, and the timestamp that the first one keeps for all.
func (p *printer) from(items []TableExpr) {
	list(p, items)
	if x := asOf(items[0]); x != nil {
		p.put(" AS OF SYSTEM TIME ", x)
	}
}

func asOf(t TableExpr) Expr {
	for {
		switch x := t.(type) {
		case *TableRef:
			return x.AsOf
		case *JoinExpr:
			t = x.Left
		default:
			return nil
		}
	}
}

func (p *printer) grouping(g *GroupingSet) {
	if g.Kind == "EMPTY" {
		p.put("()")
		return
	}
	p.put(when(g.Kind == "SETS", "GROUPING SETS"), when(g.Kind != "SETS", g.Kind), " (")
	each(p, g.Sets, func(set []Expr) {
		if len(set) == 1 {
			p.put(set[0])
			return
		}
		p.put("(")
		list(p, set)
		p.put(")")
	})
	p.put(")")
}

// orderBy writes ORDER BY with a blank before it, or nothing.
func (p *printer) orderBy(list []*Order) {
	for i, o := range list {
		p.put(when(i == 0, " ORDER BY "), when(i > 0, ", "))
		switch {
		case o.Index != nil && o.IndexName == "primary":
			p.put("PRIMARY KEY ", o.Index)
		case o.Index != nil:
			p.put("INDEX ", o.Index, "@", name(o.IndexName))
		default:
			p.put(o.X)
		}
		p.put(when(o.Desc, " DESC"))
		if o.NullsFirst != nil {
			p.put(when(*o.NullsFirst, " NULLS FIRST"), when(!*o.NullsFirst, " NULLS LAST"))
		}
	}
}

// tableExpr writes an item of FROM.
func (p *printer) tableExpr(t Node) {
	switch t := t.(type) {
	case *TableRef:
		p.tableRef(t)
	case *SubqueryRef:
		p.put(when(t.Lateral, "LATERAL "), "(", t.Query, ")", when(t.Ordinality, " WITH ORDINALITY"))
		p.alias(t.Alias)
	case *FuncRef:
		p.put(when(t.Lateral, "LATERAL "), when(t.RowsFrom, "ROWS FROM ("))
		each(p, t.Funcs, func(x Expr) {
			if c, ok := x.(*Cast); ok { // FROM does not accept the form with ::
				p.put("CAST(", c.X, " AS ", c.Type, ")")
			} else {
				p.put(x)
			}
		})
		p.put(when(t.RowsFrom, ")"), when(t.Ordinality, " WITH ORDINALITY"))
		p.alias(t.Alias)
	case *StatementRef:
		p.put("[", t.Statement, "]", when(t.Ordinality, " WITH ORDINALITY"))
		p.alias(t.Alias)
	case *JoinExpr:
		p.join(t)
	}
}

func (p *printer) join(j *JoinExpr) {
	p.put(j.Left, " ", when(j.Natural, "NATURAL "), j.Kind, word(j.Hint), " JOIN ")
	if _, ok := j.Right.(*JoinExpr); ok {
		p.put("(", j.Right, ")")
	} else {
		p.put(j.Right)
	}
	if j.On != nil {
		p.put(" ON ", j.On)
	}
	if j.Using != nil {
		p.put(" USING ", paren(j.Using))
	}
	if j.UsingAlias != "" {
		p.put(" AS ", name(j.UsingAlias))
	}
}

func (p *printer) tableRef(t *TableRef) {
	if t.ColumnIDs == nil {
		p.put(when(t.Only, "ONLY "), t.Name)
	} else {
		p.put("[", int64(t.Name.ID), "(")
		for i, id := range t.ColumnIDs {
			p.put(when(i > 0, ", "), id)
		}
		p.put(")]")
	}
	switch {
	case t.NoJoin || t.Hints != nil:
		p.hints(t)
	case t.IndexID != 0:
		p.put("@[", int64(t.IndexID), "]")
	case t.Index != "":
		p.put("@", name(t.Index))
	}
	p.put(when(t.Ordinality, " WITH ORDINALITY"))
	if t.Alias.Name == t.Name.Table && t.Alias.Columns == nil { // the name that the table has anyway
		return
	}
	p.alias(t.Alias)
}

func (p *printer) hints(t *TableRef) {
	list := append([]string{}, t.Hints...)
	if t.NoJoin {
		list = append(list, "NO_INDEX_JOIN")
	}
	p.put("@{")
	switch {
	case t.IndexID != 0:
		p.put("FORCE_INDEX=[", int64(t.IndexID), "],")
	case t.Index != "":
		p.put("FORCE_INDEX=", name(t.Index), ",")
	}
	each(p, list, func(h string) { p.put(h) })
	p.put("}")
}

func (p *printer) alias(a Alias) {
	if a.Name == "" && a.Columns == nil {
		return
	}
	p.put(" AS ")
	if a.Name != "" {
		p.put(name(a.Name))
	}
	if a.Types == nil {
		p.put(paren(a.Columns))
		return
	}
	p.put("(")
	for i, c := range a.Columns {
		p.put(when(i > 0, ", "), name(c), " ", a.Types[i])
	}
	p.put(")")
}
