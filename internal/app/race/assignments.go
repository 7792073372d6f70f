package race

import (
	"regexp"
	"slices"

	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// assignments are the columns that one execution of a statement updates.
type assignments struct {
	args []types.Datum
	all  []string
	// overwritten are those whose new value comes from the client, and whose old value is not tested.
	overwritten []string
}

// modificationStamp matches the columns that frameworks set with every update. The last writer is
// meant to win there.
var modificationStamp = regexp.MustCompile(`(?i)^(last|date)?_?(updated?|modified)_?(at|on|by|date|time)?$`)

func (s *Statement) assignments() *assignments {
	if s.assigned == nil {
		args, _ := s.Args()
		s.assigned = assignmentsOf(s.Text, args)
	}
	return s.assigned
}

func assignmentsOf(sql string, args []types.Datum) *assignments {
	a := &assignments{args: args}
	tree.Walk(parse(sql), func(node tree.Node) {
		switch n := node.(type) {
		case *tree.Update:
			a.add(n.Set, n.Where)
		case *tree.Insert:
			if n.OnConflict != nil {
				a.add(n.OnConflict.Update, n.OnConflict.Where)
			} else if n.Upsert {
				a.add([]*tree.Assignment{{Columns: n.Columns}}, nil)
			}
		}
	})
	return a
}

func (a *assignments) add(set []*tree.Assignment, where tree.Expr) {
	tested := columnsOf(where)
	for _, item := range set {
		x := a.simplify(item.X)
		for _, column := range item.Columns {
			if _, isColumn := x.(*tree.ColumnRef); isColumn && slices.Contains(columnsOf(x), column) {
				continue // it keeps its value
			}
			a.all = append(a.all, column)
			if a.isClientValue(x, column) && len(item.Subscripts)+len(item.Fields) == 0 && !slices.Contains(tested, column) && !modificationStamp.MatchString(column) {
				a.overwritten = append(a.overwritten, column)
			}
		}
	}
}

// simplify removes casts, and the branches that the arguments rule out. Statements for partial
// updates look like SET n = COALESCE($1, n) or SET n = CASE WHEN $1 THEN $2 ELSE n END.
func (a *assignments) simplify(x tree.Expr) tree.Expr {
	switch n := x.(type) {
	case *tree.Cast:
		return a.simplify(n.X)
	case *tree.Param:
		if n.N > len(a.args) {
			break
		}
		switch value := a.args[n.N-1].(type) {
		case nil:
			return &tree.NullLit{}
		case types.Bool:
			return &tree.BoolLit{Value: bool(value)}
		}
	case *tree.Func:
		if n.Name[len(n.Name)-1] != "coalesce" {
			break
		}
		for _, arg := range n.Args {
			if _, null := a.simplify(arg).(*tree.NullLit); !null {
				return a.simplify(arg)
			}
		}
	case *tree.Case:
		for _, when := range n.Whens {
			if cond, known := a.simplify(when.Cond).(*tree.BoolLit); !known || n.X != nil {
				return x
			} else if cond.Value {
				return a.simplify(when.Then)
			}
		}
		return a.simplify(n.Else)
	}
	return x
}

// isClientValue reports whether x may give a column a value that does not depend on the stored row.
func (a *assignments) isClientValue(x tree.Expr, column string) bool {
	switch n := x.(type) {
	case *tree.Func:
		return len(n.Args) > 0 && len(columnsOf(x)) == 0 // not now(), for example
	case *tree.Case: // a bulk update selects each row's value by its key
		tests := func(w tree.When) bool { return slices.Contains(append(columnsOf(w.Cond), columnsOf(n.X)...), column) }
		return !slices.ContainsFunc(n.Whens, tests) && slices.ContainsFunc(n.Whens, func(w tree.When) bool { return a.isClientValue(a.simplify(w.Then), column) })
	}
	return len(columnsOf(x)) == 0
}
