package memo

import (
	"math"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// Props are what all expressions of a group have in common.
type Props struct {
	Out     ColSet // columns it gives
	Outer   ColSet // columns of outer queries that it refers to
	NotNull ColSet
	Const   ColSet // columns with the same value in all rows
	// Keys are sets of columns of which no two rows have the same values, NULLs being equal. The empty set: one row at most.
	Keys []ColSet
	lax  []ColSet // keys as soon as their columns are not NULL
	deps []dep
	// Equal are pairs of columns that are equal in each row.
	Equal    [][2]scalar.Col
	Min, Max float64 // bounds of the number of rows
	Rows     float64 // estimated
	Volatile bool    // may not be left out, repeated or moved across another volatile one
	Mutates  bool
}

// dep says that rows with equal values of from have equal values of to.
type dep struct{ from, to ColSet }

const maxKeys = 8

// Closure returns all columns that the values of cols determine.
func (p *Props) Closure(cols ColSet) ColSet {
	cols = cols.Union(p.Const)
	for {
		before := cols
		for _, e := range p.Equal {
			if cols.Has(e[0]) != cols.Has(e[1]) {
				cols = cols.With(e[0]).With(e[1])
			}
		}
		for _, d := range p.deps {
			if d.from.In(cols) {
				cols = cols.Union(d.to)
			}
		}
		for _, k := range p.Keys {
			if k.In(cols) {
				return cols.Union(p.Out)
			}
		}
		if cols.Equal(before) {
			return cols
		}
	}
}

// IsKey tells whether no two rows have the same values of cols.
func (p *Props) IsKey(cols ColSet) bool {
	if p.Max <= 1 {
		return true
	}
	cols = p.Closure(cols)
	for _, k := range p.Keys {
		if k.In(cols) {
			return true
		}
	}
	return false
}

// Same tells whether two columns are equal in each row.
func (p *Props) Same(a, b scalar.Col) bool {
	if a == b {
		return true
	}
	if len(p.Equal) == 0 {
		return false
	}
	return p.EqualTo(a).Has(b)
}

// EqualTo returns the columns that equal c in each row, c included.
func (p *Props) EqualTo(c scalar.Col) ColSet {
	s := SetOf(c)
	for changed := true; changed; {
		changed = false
		for _, e := range p.Equal {
			if s.Has(e[0]) != s.Has(e[1]) {
				s = s.With(e[0]).With(e[1])
				changed = true
			}
		}
	}
	return s
}

func (p *Props) addKey(k ColSet) {
	k = p.reduce(k)
	for _, o := range p.Keys {
		if o.In(k) {
			return
		}
	}
	if len(p.Keys) < maxKeys {
		p.Keys = append(p.Keys, k)
	}
}

// reduce leaves out columns that are constant.
func (p *Props) reduce(k ColSet) ColSet {
	if p.Const.Empty() {
		return k
	}
	return k.Minus(p.Const)
}

// inherit takes over what holds for a subset of the rows of q as well.
func (p *Props) inherit(q *Props) {
	p.Out, p.NotNull, p.Const = q.Out, q.NotNull, q.Const
	p.Keys, p.lax, p.deps, p.Equal = q.Keys[:len(q.Keys):len(q.Keys)], q.lax, q.deps[:len(q.deps):len(q.deps)], q.Equal[:len(q.Equal):len(q.Equal)]
	p.Max = q.Max
	p.above(q)
}

// above takes over what every expression above q has.
func (p *Props) above(q *Props) {
	p.Outer = p.Outer.Union(q.Outer)
	p.Volatile = p.Volatile || q.Volatile
	p.Mutates = p.Mutates || q.Mutates
}

// uses notes the columns of an expression that is computed over columns in.
func (p *Props) uses(in ColSet, conds ...Cond) {
	for i := range conds {
		if !conds[i].Cols.In(in) {
			p.Outer = p.Outer.Union(conds[i].Cols.Minus(in))
		}
		p.Volatile = p.Volatile || conds[i].Vol
	}
}

func (p *Props) usesExpr(in ColSet, list ...scalar.Expr) {
	for _, e := range list {
		if e != nil {
			p.uses(in, NewCond(e))
		}
	}
}

// project keeps what can be said of the columns out alone.
func (p *Props) project(out ColSet) {
	if out.Equal(p.Out) {
		return
	}
	kept := p.Keys
	p.Keys = nil
	for _, k := range kept {
		if k.In(out) {
			p.Keys = append(p.Keys, k)
		} else if r, ok := p.replace(k, out); ok {
			p.Keys = append(p.Keys, r)
		}
	}
	lax := p.lax
	p.lax = nil
	for _, k := range lax {
		if k.In(out) {
			p.lax = append(p.lax, k)
		}
	}
	deps := p.deps
	p.deps = nil
	for _, d := range deps {
		if to := d.to.Intersect(out); d.from.In(out) && !to.Empty() {
			p.deps = append(p.deps, dep{d.from, to})
		}
	}
	equal := p.Equal
	p.Equal = nil
	for _, e := range equal {
		if out.Has(e[0]) && out.Has(e[1]) {
			p.Equal = append(p.Equal, e)
		}
	}
	p.Const = p.Const.Intersect(out)
	p.NotNull = p.NotNull.Intersect(out)
	p.Out = out
}

// replace writes a key with columns of out that are equal to its own.
func (p *Props) replace(k, out ColSet) (ColSet, bool) {
	var r ColSet
	for _, c := range k.List() {
		if !out.Has(c) {
			same := p.EqualTo(c).Intersect(out)
			if same.Empty() {
				return r, false
			}
			c = same.List()[0]
		}
		r.Add(c)
	}
	return r, true
}

// filter adds what holds for rows that fulfil the conditions.
func (p *Props) filter(conds Conds) {
	for i := range conds {
		c := &conds[i]
		p.NotNull = p.NotNull.Union(Rejects(c.X, p.Out))
		if e, ok := c.X.(*scalar.Compare); ok && (e.Op == scalar.EQ || e.Op == scalar.IsNotDistinctFrom) {
			p.equate(e)
		}
		if n, ok := c.X.(*scalar.IsNull); ok && !n.Not && AsVar(n.X) != 0 && p.Out.Has(AsVar(n.X)) && n.X.Type().Family != types.TupleFamily {
			p.Const = p.Const.With(AsVar(n.X))
		}
	}
	for _, k := range p.lax {
		if k.In(p.NotNull) {
			p.addKey(k)
		}
	}
	if !p.Const.Empty() && len(p.Keys) > 0 {
		keys := p.Keys
		p.Keys = nil
		for _, k := range keys {
			if p.Closure(ColSet{}).Intersect(k).Equal(k) {
				k = ColSet{}
			}
			p.addKey(k)
		}
	}
	p.one()
}

// one notes that a relation whose key is empty has one row at most.
func (p *Props) one() {
	for _, k := range p.Keys {
		if k.Empty() {
			p.Max = min(p.Max, 1)
		}
	}
	if p.Max <= 1 {
		p.Keys = []ColSet{{}}
		p.Const = p.Out
	}
}

func (p *Props) equate(e *scalar.Compare) {
	l, r := AsVar(e.Left), AsVar(e.Right)
	in := func(c scalar.Col) bool { return c != 0 && p.Out.Has(c) }
	switch {
	case in(l) && in(r) && l != r:
		p.Equal = append(p.Equal, [2]scalar.Col{l, r})
		if p.Const.Has(l) || p.Const.Has(r) {
			p.Const = p.Const.With(l).With(r)
		}
	case in(l) && fixed(e.Right, p.Out):
		p.Const = p.Const.Union(p.EqualTo(l))
	case in(r) && fixed(e.Left, p.Out):
		p.Const = p.Const.Union(p.EqualTo(r))
	}
}

// fixed tells whether an expression has the same value for all rows of a relation with columns out.
func fixed(e scalar.Expr, out ColSet) bool {
	c := NewCond(e)
	return !c.Vol && !c.Cols.Intersects(out)
}

// derive computes the properties of a new expression.
//
//house:flat dispatch over all relational expressions
func (m *Memo) derive(e Rel, p *Props) {
	p.Max = math.Inf(1)
	switch e := e.(type) {
	case *Scan:
		m.deriveScan(e, p)
	case *Values:
		m.deriveValues(e, p)
	case *Select:
		in := e.Input.Props()
		p.inherit(in)
		p.uses(in.Out, e.On...)
		p.filter(e.On)
		p.Rows = m.filterRows(e.Input, e.On)
	case *Project:
		m.deriveProject(e, p)
	case *Join:
		m.deriveJoin(e, p)
	case *GroupBy:
		m.deriveGroupBy(e, p)
	case *DistinctOn:
		in := e.Input.Props()
		p.inherit(in)
		p.addKey(e.Keys)
		p.one()
		p.Min = min(in.Min, 1)
		p.Rows = m.distinctRows(e.Input, e.Keys)
	case *SetOp:
		m.deriveSetOp(e, p)
	case *Limit:
		m.deriveLimit(e, p)
	case *Window:
		in := e.Input.Props()
		p.inherit(in)
		p.Min, p.Rows = in.Min, in.Rows
		p.Out = in.Out
		for _, f := range e.Funcs {
			p.Out = p.Out.With(f.Col)
			p.usesExpr(in.Out, append([]scalar.Expr{f.Filter, f.Frame.Start.Offset, f.Frame.End.Offset}, f.Args...)...)
			if f.Func != nil && (f.Func.Name == "row_number" || f.Func.Name == "rank" || f.Func.Name == "dense_rank") {
				p.NotNull = p.NotNull.With(f.Col)
			}
		}
	case *ProjectSet:
		m.deriveProjectSet(e, p)
	case *Ordinality:
		in := e.Input.Props()
		p.inherit(in)
		p.Out, p.NotNull = in.Out.With(e.Col), in.NotNull.With(e.Col)
		p.Min, p.Rows = in.Min, in.Rows
		p.addKey(SetOf(e.Col))
	case *Barrier:
		in := e.Input.Props()
		p.inherit(in)
		p.Min, p.Rows = in.Min, in.Rows
	case *OneRow:
		in := e.Input.Props()
		p.inherit(in)
		p.Min, p.Max, p.Rows = in.Min, min(in.Max, 1), min(in.Rows, 1)
		p.one()
	case *With:
		p.inherit(e.Input.Props())
		p.above(e.Value.Props())
		p.Min, p.Rows = e.Input.Props().Min, e.Input.Props().Rows
	case *WithScan:
		p.Out, p.NotNull, p.Rows = SetOf(e.Cols...), e.NotNull, max(e.Rows, 1)
	case *Recursive:
		p.Out = SetOf(e.Cols...)
		p.above(e.Initial.Props())
		p.above(e.Step.Props())
		p.Rows = e.Initial.Props().Rows * 10
	case *Mutate:
		m.deriveMutate(e, p)
	case *LockRows:
		deriveLockRows(e, p)
	case *RowLoop:
		deriveRowLoop(e, p)
	}
	p.Rows = min(max(p.Rows, p.Min), max(p.Max, 0))
}

func (m *Memo) deriveScan(e *Scan, p *Props) {
	byID := make([]scalar.Col, e.Table.NextColumn+1)
	for _, f := range e.Fetch {
		p.Out.Add(f.Col)
		if int(f.Column) < len(byID) {
			byID[f.Column] = f.Col
		}
	}
	for i := range e.Table.Columns {
		c := &e.Table.Columns[i]
		if c.NotNull && c.State == catalog.Public && int(c.ID) < len(byID) && byID[c.ID] != 0 {
			p.NotNull.Add(byID[c.ID])
		}
	}
	for i := range e.Table.Indexes {
		ix := &e.Table.Indexes[i]
		if i > 0 && (!ix.Unique || ix.Predicate != "" || ix.State != catalog.Public) {
			continue
		}
		m.scanKey(ix.Columns, byID, p)
		if ix.Implicit > 0 { // unique in all regions together: see build's checks
			m.scanKey(ix.Named(), byID, p)
		}
	}
	p.Rows = m.table(e.Table).rows
	p.Volatile = e.Locking.Strength > 0
	p.one()
}

func (m *Memo) scanKey(cols []catalog.IndexColumn, byID []scalar.Col, p *Props) {
	var key ColSet
	for _, c := range cols {
		if int(c.Column) >= len(byID) || byID[c.Column] == 0 {
			return
		}
		key.Add(byID[c.Column])
	}
	if len(cols) == 0 {
		return
	}
	if key.In(p.NotNull) {
		p.addKey(key)
	} else {
		p.lax = append(p.lax, key)
	}
}

func (m *Memo) deriveValues(e *Values, p *Props) {
	p.Out = SetOf(e.Cols...)
	p.NotNull = p.Out
	for _, r := range e.Rows {
		for i, x := range r {
			if c, ok := x.(*scalar.Const); !ok || c.Value == nil {
				p.NotNull = p.NotNull.Minus(SetOf(e.Cols[i]))
				p.usesExpr(ColSet{}, x)
			}
		}
	}
	n := float64(len(e.Rows))
	p.Min, p.Max, p.Rows = n, n, n
	p.one()
}

func (m *Memo) deriveProject(e *Project, p *Props) {
	in := e.Input.Props()
	p.inherit(in)
	p.Min, p.Rows = in.Min, in.Rows
	out := e.Pass
	all := in.Out
	for _, it := range e.Items {
		c := NewCond(it.X)
		p.uses(in.Out, c)
		out, all = out.With(it.Col), all.With(it.Col)
		if !Nullable(it.X, in.NotNull) {
			p.NotNull = p.NotNull.With(it.Col)
		}
		switch {
		case AsVar(it.X) != 0 && in.Out.Has(AsVar(it.X)):
			p.Equal = append(p.Equal, [2]scalar.Col{AsVar(it.X), it.Col})
		case c.Vol:
		case !c.Cols.Intersects(in.Out):
			p.Const = p.Const.With(it.Col)
		case !m.Distinguishes(it.X, c.Cols.Intersect(in.Out)):
			p.deps = append(p.deps, dep{c.Cols.Intersect(in.Out), SetOf(it.Col)})
		}
	}
	p.Out = all
	p.project(out)
	p.one()
}
