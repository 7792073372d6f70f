package plan

import (
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
)

// String is the join as SQL calls it.
func (k JoinKind) String() string {
	return [...]string{"inner", "left", "right", "full", "semi", "anti"}[k]
}

// String is the operation as SQL calls it.
func (k SetKind) String() string { return [...]string{"union", "intersect", "except"}[k] }

// String is the statement's name.
func (o MutateOp) String() string { return [...]string{"insert", "update", "upsert", "delete"}[o] }

func indexName(t *catalog.Table, ix *catalog.Index) string {
	if ix.ID == t.Indexes[0].ID {
		return t.Name + "@primary"
	}
	return t.Name + "@" + ix.Name
}

func aliased(t *catalog.Table, name string) string {
	if name != "" && name != t.Name {
		return " as " + name
	}
	return ""
}

// title is a node's first line.
//
//house:flat one case a node
func (e *explainer) title(n Node) string {
	switch n := n.(type) {
	case *Scan:
		s := "scan "
		if n.Reverse {
			s = "reverse scan "
		}
		s += indexName(n.Table, n.Index) + aliased(n.Table, n.Name)
		if n.Spans != nil {
			s += " " + e.spans(n.Spans)
		}
		if n.Limit > 0 {
			s += " limit " + strconv.FormatInt(n.Limit, 10)
		}
		return s
	case *IndexJoin:
		return "index-join " + n.Table.Name
	case *HomeFirst:
		return "locality-optimized-search"
	case *LookupJoin:
		if n.HomeFirst {
			return n.Kind.String() + "-join (locality-optimized lookup " + indexName(n.Table, n.Index) + ")"
		}
		return n.Kind.String() + "-join (lookup " + indexName(n.Table, n.Index) + ")"
	case *Gather:
		return e.gathered(n)
	case *VirtualScan:
		return "virtual scan " + n.Table.Name
	case *Values:
		return "values, " + plural(len(n.Rows), "row")
	case *Filter:
		return "filter " + e.expr(n.Cond)
	case *Project:
		return "project " + e.projected(n)
	case *HashJoin:
		return n.Kind.String() + "-join (hash) " + e.keys(n.LeftKeys, n.RightKeys)
	case *MergeJoin:
		return n.Kind.String() + "-join (merge) " + e.keys(n.LeftKeys, n.RightKeys)
	case *LoopJoin:
		return n.Kind.String() + "-join (loop)"
	case *Apply:
		return n.Kind.String() + "-join (apply)"
	case *GroupBy:
		s := "group-by (hash)"
		if n.Streaming {
			s = "group-by (streaming)"
		}
		if len(n.Keys) == 0 {
			s = "aggregate"
		}
		return strings.TrimSpace(s + " " + e.cols(n.Keys))
	case *Distinct:
		s := "distinct (hash) "
		if n.Streaming {
			s = "distinct (streaming) "
		}
		return s + e.cols(n.Keys)
	case *Sort:
		s := "sort " + e.order(n.By)
		if n.Limit > 0 {
			s = "top " + strconv.FormatInt(n.Limit, 10) + " " + e.order(n.By)
		}
		if n.Prefix > 0 {
			s += " (sorted already by " + e.order(n.By[:n.Prefix]) + ")"
		}
		return s
	case *Limit:
		return e.limit(n)
	case *SetOp:
		if n.All {
			return n.Kind.String() + "-all"
		}
		return n.Kind.String()
	case *Window:
		return "window"
	case *ProjectSet:
		return "project-set"
	case *Ordinality:
		return "ordinality"
	case *OneRow:
		return "one row at most"
	case *With:
		return "with &" + strconv.Itoa(int(n.Buffer)) + " (" + n.Name + ")"
	case *Buffer:
		return "with-scan &" + strconv.Itoa(int(n.ID)) + " (" + n.Name + ")"
	case *Recursive:
		return "recursive &" + strconv.Itoa(int(n.Buffer)) + " (" + n.Name + ")"
	case *LockRows:
		return n.String()
	case *RowLoop:
		if n.Mutation.Triggers == nil {
			return "on-conflict &" + strconv.Itoa(int(n.Buffer))
		}
		return "row-triggers &" + strconv.Itoa(int(n.Buffer)) + " (" + n.Event.Names()[0] + " ON " + n.Mutation.Table.Name + ")"
	case *Mutate:
		s := n.Op.String() + " " + n.Table.Name
		if n.Blind {
			s += " (blind)"
		} else if n.Delegated {
			s += " (delegated)"
		}
		return s
	}
	return "unknown"
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return strconv.Itoa(n) + " " + what + "s"
}

func (e *explainer) keys(l, r []scalar.Col) string {
	out := make([]string, len(l))
	for i := range l {
		out[i] = e.col(l[i]) + " = " + e.col(r[i])
	}
	return strings.Join(out, " AND ")
}

func (e *explainer) projected(n *Project) string {
	out := make([]string, len(n.Exprs))
	for i, x := range n.Exprs {
		out[i] = e.expr(x)
		if v, ok := x.(*scalar.Var); !ok || v.Col != n.B.Cols[i].ID {
			out[i] += " as " + e.col(n.B.Cols[i].ID)
		}
	}
	return strings.Join(out, ", ")
}

func (e *explainer) limit(n *Limit) string {
	var parts []string
	if n.Count != nil {
		parts = append(parts, "limit "+e.expr(n.Count))
	}
	if n.Offset != nil {
		parts = append(parts, "offset "+e.expr(n.Offset))
	}
	if len(n.Ties) > 0 {
		parts = append(parts, "with ties by "+e.order(n.Ties))
	}
	return strings.Join(parts, " ")
}

// details adds what a node's title does not say.
//
//house:flat one case a node
func (e *explainer) details(l *Line, n Node) {
	switch n := n.(type) {
	case *Scan:
		e.filter(l, "filter", n.Filter)
		e.locking(l, n.Locking)
	case *IndexJoin:
		e.filter(l, "filter", n.Filter)
		e.locking(l, n.Locking)
	case *LookupJoin:
		out := make([]string, len(n.Key))
		for i, x := range n.Key {
			if i == 0 && n.Each != nil {
				out[0] = n.Table.Column(n.Index.Columns[0].Column).Name + " IN " + e.exprs(n.Each)
				continue
			}
			id := n.Index.Suffix
			name := ""
			if i < len(n.Index.Columns) {
				name = n.Table.Column(n.Index.Columns[i].Column).Name
			} else {
				name = n.Table.Column(id[i-len(n.Index.Columns)]).Name
			}
			out[i] = name + " = " + e.expr(x)
		}
		l.Add(Line{Text: "key " + strings.Join(out, " AND ")})
		e.filter(l, "on", n.On)
		e.locking(l, n.Locking)
	case *Gather:
		e.shares(l, n)
	case *VirtualScan:
		e.filter(l, "filter", n.Filter)
	case *Values:
		for i, r := range n.Rows {
			if i == 5 && len(n.Rows) > 6 {
				l.Add(Line{Text: "..."})
				break
			}
			out := make([]string, len(r))
			for j, x := range r {
				out[j] = e.expr(x)
			}
			l.Add(Line{Text: "(" + strings.Join(out, ", ") + ")"})
			e.subplans(l, r...)
		}
	case *Filter:
		e.subplans(l, n.Cond)
	case *Project:
		e.subplans(l, n.Exprs...)
	case *HashJoin:
		e.filter(l, "on", n.On)
	case *MergeJoin:
		e.filter(l, "on", n.On)
	case *LoopJoin:
		e.filter(l, "on", n.On)
	case *Apply:
		e.filter(l, "on", n.On)
	case *GroupBy:
		for i, a := range n.Aggs {
			l.Add(Line{Text: e.aggregate(&a) + " as " + e.col(n.B.Cols[len(n.Keys)+i].ID)})
		}
	case *Window:
		e.window(l, n)
	case *ProjectSet:
		for _, f := range n.Funcs {
			out := make([]string, len(f.Args))
			for i, x := range f.Args {
				out[i] = e.expr(x)
			}
			name := "value"
			if f.Func != nil {
				name = f.Func.Name
			}
			l.Add(Line{Text: name + "(" + strings.Join(out, ", ") + ") as " + e.cols(f.Cols)})
		}
	case *Mutate:
		for _, c := range n.Checks {
			l.Add(Line{Text: "check " + c.Check.Name})
		}
	}
}

func (e *explainer) locking(l *Line, k Locking) {
	if k.Strength == 0 {
		return
	}
	s := "locks for share"
	if k.Strength == 2 {
		s = "locks for update"
	}
	if k.NoWait {
		s += ", no wait"
	}
	if k.SkipLocked {
		s += ", skip locked"
	}
	l.Add(Line{Text: s})
}

func (e *explainer) aggregate(a *Agg) string {
	out := make([]string, len(a.Args))
	for i, x := range a.Args {
		out[i] = e.expr(x)
	}
	s := strings.Join(out, ", ")
	if a.Distinct {
		s = "distinct " + s
	}
	if len(a.OrderBy) > 0 {
		s += " order by " + e.order(a.OrderBy)
	}
	s = a.Func.Name + "(" + s + ")"
	if a.Filter != nil {
		s += " filter " + e.expr(a.Filter)
	}
	return s
}

func (e *explainer) window(l *Line, n *Window) {
	if len(n.PartitionBy) > 0 {
		l.Add(Line{Text: "partition by " + e.cols(n.PartitionBy)})
	}
	if len(n.By) > 0 {
		l.Add(Line{Text: "order by " + e.order(n.By)})
	}
	first := len(n.B.Cols) - len(n.Funcs)
	for i, f := range n.Funcs {
		out := make([]string, len(f.Args))
		for j, x := range f.Args {
			out[j] = e.expr(x)
		}
		name := ""
		if f.Func != nil {
			name = f.Func.Name
		} else {
			name = f.Agg.Name
		}
		l.Add(Line{Text: name + "(" + strings.Join(out, ", ") + ") as " + e.col(n.B.Cols[first+i].ID)})
	}
}
