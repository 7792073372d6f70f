package plan

import (
	"fmt"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
)

// Detail is how much Explain shows.
type Detail struct {
	Rows    bool // estimated rows and cost of each node
	Columns bool // columns and order of each node
	// Note adds a line to a node, such as what EXPLAIN ANALYZE measured; nil: none.
	Note func(Node) string
	// Share adds to what a node reads for a Gather, such as what EXPLAIN ANALYZE measured; nil: nothing.
	Share func(n *Gather, node int32) string
}

// Explain prints a plan as a tree, one string a line: what a node reads from stands below it, to the right. Checks and cascades follow the rows that
// they look at.
func Explain(p *Plan, d Detail) []string {
	e := &explainer{d: d, names: map[scalar.Col]name{}, count: map[string]int{}}
	e.learn(p.Root)
	for _, c := range p.Checks {
		e.learn(c.Input)
	}
	root := e.node(p.Root)
	for _, c := range p.Checks {
		root.Add(Line{Text: c.title(), Kids: []Line{e.node(c.Input)}})
	}
	for _, c := range p.Cascades {
		root.Add(Line{Text: "cascade " + c.Name})
	}
	return root.Print()
}

// Line is a line of a tree, with those that belong to it.
type Line struct {
	Text string
	Kids []Line
}

// Add puts lines below l.
func (l *Line) Add(k ...Line) { l.Kids = append(l.Kids, k...) }

// Print returns the tree with its branches drawn, one string a line.
func (l *Line) Print() []string {
	var out []string
	l.print("", "", &out)
	return out
}

func (l *Line) print(first, rest string, out *[]string) {
	*out = append(*out, first+l.Text)
	for i := range l.Kids {
		a, b := " ├── ", " │    "
		if i == len(l.Kids)-1 {
			a, b = " └── ", "      "
		}
		l.Kids[i].print(rest+a, rest+b, out)
	}
}

// name is what a column is called: by its table too if another column has the same name.
type name struct{ table, col string }

type explainer struct {
	d     Detail
	names map[scalar.Col]name
	count map[string]int
	later int // columns without a name are numbered
}

// learn collects the names of all columns.
func (e *explainer) learn(n Node) {
	for _, in := range n.Inputs() {
		e.learn(in)
	}
	table, fetch := "", []Fetch(nil)
	var t *catalog.Table
	switch n := n.(type) {
	case *Scan:
		table, fetch, t = n.Name, n.Fetch, n.Table
	case *IndexJoin:
		table, fetch, t = n.Table.Name, n.Fetch, n.Table
	case *LookupJoin:
		table, fetch, t = n.Table.Name, n.Fetch, n.Table
	case *VirtualScan:
		table, fetch, t = n.Table.Name, n.Fetch, n.Table
	}
	for _, f := range fetch {
		if c := t.Column(f.Column); c != nil {
			e.call(f.Col, table, c.Name)
		}
	}
	for _, c := range n.Base().Cols {
		e.call(c.ID, "", c.Name)
	}
}

func (e *explainer) call(c scalar.Col, table, col string) {
	if _, ok := e.names[c]; ok {
		return
	}
	if col == "" {
		e.later++
		col = "c" + strconv.Itoa(e.later)
	}
	e.names[c] = name{table, col}
	e.count[col]++
}

func (e *explainer) col(c scalar.Col) string {
	n, ok := e.names[c]
	if !ok {
		return "@" + strconv.Itoa(int(c))
	}
	if e.count[n.col] > 1 && n.table != "" {
		return n.table + "." + n.col
	}
	return n.col
}

func (e *explainer) cols(list []scalar.Col) string {
	out := make([]string, len(list))
	for i, c := range list {
		out[i] = e.col(c)
	}
	return strings.Join(out, ", ")
}

func (e *explainer) order(o []Order) string {
	out := make([]string, len(o))
	for i, x := range o {
		out[i] = "+" + e.col(x.Col)
		if x.Desc {
			out[i] = "-" + e.col(x.Col)
		}
		if x.NullsLast != x.Desc {
			out[i] += " nulls " + map[bool]string{true: "last", false: "first"}[x.NullsLast]
		}
	}
	return strings.Join(out, ",")
}

// Span prints a part of an index: ["b" - "c"), [/1/2].
func (e *explainer) span(s *Span) string {
	part := func(list []scalar.Expr) string {
		out := make([]string, len(list))
		for i, x := range list {
			out[i] = strings.ReplaceAll(e.expr(x), "'", `"`)
		}
		return strings.Join(out, "/")
	}
	start, end := part(s.Start), part(s.End)
	open, shut := "[", "]"
	if s.StartOut {
		open = "("
	}
	if s.EndOut || end == "" {
		shut = ")"
	}
	if start == end && !s.StartOut && !s.EndOut {
		return "[" + start + "]"
	}
	return strings.ReplaceAll(open+start+" - "+end+shut, "[ - ", "( - ")
}

func (e *explainer) spans(list []Span) string {
	var out []string
	for i := range list {
		if i == 8 && len(list) > 10 {
			out = append(out, fmt.Sprintf("... %d more", len(list)-8))
			break
		}
		out = append(out, e.span(&list[i]))
	}
	return strings.Join(out, " ")
}

func (e *explainer) expr(x scalar.Expr) string {
	return scalar.String(x, e.col)
}

// filter adds a condition, and the plans of the subqueries in it.
func (e *explainer) filter(l *Line, what string, x scalar.Expr) {
	if x == nil {
		return
	}
	l.Add(Line{Text: what + " " + e.expr(x)})
	e.subplans(l, x)
}

func (e *explainer) subplans(l *Line, list ...scalar.Expr) {
	for _, x := range list {
		scalar.Walk(x, func(y scalar.Expr) bool {
			q, ok := y.(*scalar.Subquery)
			if !ok {
				return true
			}
			if p, ok := q.Input.(*Subplan); ok {
				e.learn(p.Root)
				how := "subquery, for each row"
				if p.Once {
					how = "subquery, once"
				}
				l.Add(Line{Text: how, Kids: []Line{e.node(p.Root)}})
			}
			return true
		})
	}
}

// node prints a node with everything below it.
func (e *explainer) node(n Node) Line {
	l := Line{Text: e.title(n)}
	b := n.Base()
	if e.d.Columns {
		out := make([]string, len(b.Cols))
		for i, c := range b.Cols {
			out[i] = e.col(c.ID)
		}
		l.Add(Line{Text: "columns (" + strings.Join(out, ", ") + ")"})
		if len(b.Ordering) > 0 {
			l.Add(Line{Text: "ordering " + e.order(b.Ordering)})
		}
	}
	if e.d.Rows {
		l.Add(Line{Text: fmt.Sprintf("rows %s, cost %.1f ms", count(b.Rows), b.Cost/1e6)})
	}
	if e.d.Note != nil {
		if s := e.d.Note(n); s != "" {
			l.Add(Line{Text: s})
		}
	}
	e.details(&l, n)
	for _, in := range n.Inputs() {
		l.Add(e.node(in))
	}
	return l
}

func count(rows float64) string {
	if rows < 10 && rows != float64(int64(rows)) {
		return strconv.FormatFloat(rows, 'f', 1, 64)
	}
	return strconv.FormatFloat(rows, 'f', 0, 64)
}
