package memo

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// Format prints an expression as a tree of its normal forms. Columns have their names; conditions and computed columns are in the order of their
// text, so that equal normal forms print the same however they were reached.
func (m *Memo) Format(e Rel) []string {
	l := m.line(e)
	return l.Print()
}

func (m *Memo) name(c scalar.Col) string {
	meta := &m.cols[c]
	switch {
	case meta.Name != "":
		return meta.Name
	case meta.Table != nil:
		return meta.Table.Column(meta.Column).Name
	}
	return "?"
}

func (m *Memo) list(cols []scalar.Col) string {
	out := make([]string, len(cols))
	for i, c := range cols {
		out[i] = m.name(c)
	}
	return strings.Join(out, ", ")
}

func (m *Memo) set(s ColSet) string {
	out := strings.Split(m.list(s.List()), ", ")
	slices.Sort(out)
	return strings.Join(out, ", ")
}

func (m *Memo) text(e scalar.Expr) string { return scalar.String(e, m.name) }

func (m *Memo) orderText(o []plan.Order) string {
	out := make([]string, len(o))
	for i, x := range o {
		out[i] = "+" + m.name(x.Col)
		if x.Desc {
			out[i] = "-" + m.name(x.Col)
		}
	}
	return strings.Join(out, ",")
}

// conds adds conditions and the subqueries in them.
func (m *Memo) conds(l *plan.Line, on Conds) {
	lines := make([]plan.Line, 0, len(on))
	for _, c := range on {
		x := plan.Line{Text: m.text(c.X)}
		m.subqueries(&x, c.X)
		lines = append(lines, x)
	}
	slices.SortStableFunc(lines, func(a, b plan.Line) int { return strings.Compare(a.Text, b.Text) })
	l.Add(lines...)
}

func (m *Memo) subqueries(l *plan.Line, e scalar.Expr) {
	scalar.Walk(e, func(x scalar.Expr) bool {
		if q, ok := x.(*scalar.Subquery); ok {
			if r, ok := q.Input.(Rel); ok {
				l.Add(plan.Line{Text: "subquery", Kids: []plan.Line{m.line(r)}})
			}
		}
		return true
	})
}

// line prints one expression with all below it.
//
//house:flat one case an operator
func (m *Memo) line(e Rel) plan.Line {
	l := plan.Line{}
	switch e := e.(type) {
	case *Scan:
		l.Text = "scan " + e.Name + " (" + m.set(e.Props().Out) + ")"
	case *Values:
		l.Text = fmt.Sprintf("values (%s), %d rows", m.list(e.Cols), len(e.Rows))
		for i, r := range e.Rows {
			if i < 3 {
				out := make([]string, len(r))
				for j, x := range r {
					out[j] = m.text(x)
				}
				l.Add(plan.Line{Text: "(" + strings.Join(out, ", ") + ")"})
			}
		}
	case *Select:
		l.Text = "select"
		m.conds(&l, e.On)
	case *Project:
		l.Text = "project (" + m.set(e.Pass) + ")"
		items := slices.Clone(e.Items)
		slices.SortStableFunc(items, func(a, b Item) int { return strings.Compare(m.text(a.X), m.text(b.X)) })
		for _, it := range items {
			k := plan.Line{Text: m.name(it.Col) + " = " + m.text(it.X)}
			m.subqueries(&k, it.X)
			l.Add(k)
		}
	case *Join:
		l.Text = e.Kind.String() + "-join"
		if e.Right.Props().Outer.Intersects(e.Left.Props().Out) {
			l.Text += " (apply)"
		}
		m.conds(&l, e.On)
	case *GroupBy:
		l.Text = "group-by (" + m.set(e.Keys) + ")"
		for _, a := range e.Aggs {
			args := make([]string, len(a.Args))
			for i, x := range a.Args {
				args[i] = m.text(x)
			}
			k := a.Func.Name + "(" + strings.Join(args, ", ") + ")"
			if a.Distinct {
				k = "distinct " + k
			}
			l.Add(plan.Line{Text: m.name(a.Col) + " = " + k})
		}
	case *DistinctOn:
		l.Text = "distinct-on (" + m.set(e.Keys) + ") " + m.orderText(e.Order)
	case *SetOp:
		l.Text = e.Kind.String() + " (" + m.list(e.Cols) + ")"
	case *Limit:
		l.Text = "limit"
		if e.Count != nil {
			l.Text += " " + m.text(e.Count)
		}
		if e.Offset != nil {
			l.Text += " offset " + m.text(e.Offset)
		}
		if len(e.Order) > 0 {
			l.Text += " by " + m.orderText(e.Order)
		}
	case *Window:
		l.Text = "window partition (" + m.list(e.Partition) + ") order " + m.orderText(e.Order)
		for _, f := range e.Funcs {
			l.Add(plan.Line{Text: m.name(f.Col)})
		}
	case *ProjectSet:
		l.Text = "project-set"
	case *Ordinality:
		l.Text = "ordinality"
	case *Barrier:
		l.Text = "barrier"
	case *OneRow:
		l.Text = "one-row"
	case *With:
		l.Text = "with " + e.Name
	case *WithScan:
		l.Text = "with-scan " + e.Name + " (" + m.list(e.Cols) + ")"
	case *Recursive:
		l.Text = "recursive " + e.Name
	case *LockRows:
		l.Text = e.Spec.String()
	case *RowLoop:
		l.Text = "row-triggers " + e.Spec.Mutation.Table.Name
	case *Mutate:
		l.Text = e.Spec.Op.String() + " " + e.Spec.Table.Name
	}
	for _, in := range Inputs(e) {
		l.Add(m.line(in))
	}
	return l
}

// FormatGroups prints all groups that e needs, with their members, its own first.
func (m *Memo) FormatGroups(e Rel) []string {
	var out []string
	seen := map[*Group]bool{}
	var visit func(e Rel)
	visit = func(e Rel) {
		g := GroupOf(e)
		if seen[g] {
			return
		}
		seen[g] = true
		p := &g.Props
		out = append(out, fmt.Sprintf("G%d: %.0f rows, columns (%s)", g.ID, p.Rows, m.set(p.Out)))
		for _, x := range g.Members {
			l := m.line(x)
			ids := ""
			for _, in := range Inputs(x) {
				ids += fmt.Sprintf(" G%d", GroupOf(in).ID)
			}
			out = append(out, "  "+l.Text+ids)
		}
		for _, x := range g.Members {
			for _, in := range Inputs(x) {
				visit(in)
			}
		}
	}
	visit(e)
	return out
}
