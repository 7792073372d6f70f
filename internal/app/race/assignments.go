package race

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// assignments are the columns that one execution of a statement updates.
type assignments struct {
	args   []types.Datum
	tables []string // that it updates
	all    []string
	// overwritten are those whose new value comes from the client, and whose old value is not tested.
	overwritten []string
	// guarded are those whose new value comes from the client, and whose old value is tested.
	guarded []string
	// combined are those whose new value combines the stored one with the client's, as greatest(n, $1)
	// and d || $1 do.
	combined []string
	// parts has the JSON path, subscript or field of each column that is assigned only in part.
	parts map[string]string
	// clientTables are the aliases of the sources that hold the client's values, as in FROM (VALUES ...) v.
	clientTables []string
}

func (s *Statement) assignments() *assignments {
	if s.assigned == nil {
		args, _ := s.Args()
		s.assigned = assignmentsOf(s.Text, args)
	}
	return s.assigned
}

// assignmentsOf returns the assignments of a statement with the given arguments.
func assignmentsOf(sql string, args []types.Datum) *assignments {
	a := &assignments{args: args, parts: map[string]string{}}
	root := parse(sql)
	tree.Walk(root, func(node tree.Node) {
		switch n := node.(type) {
		case *tree.Update:
			a.clientTables = clientTablesOf(n.From)
			a.tables = append(a.tables, n.Table.Name.Table)
			a.add(n.Set, columnsOf(n.Where, append(otherTables(root, n), a.clientTables...)...))
		case *tree.Insert:
			if n.OnConflict != nil && n.OnConflict.Update != nil {
				a.tables = append(a.tables, n.Table.Table)
				a.add(n.OnConflict.Update, columnsOf(n.OnConflict.Where))
			} else if n.Upsert {
				a.add([]*tree.Assignment{{Columns: n.Columns}}, nil)
			}
		}
	})
	return a
}

func updatedName(n *tree.Update) string { return cmp.Or(n.Table.Alias.Name, n.Table.Name.Table) }

func insertedName(n *tree.Insert) string { return cmp.Or(n.Alias, n.Table.Table) }

// usesColumn reports whether an expression names a column of the target row outside of its subqueries.
func usesColumn(x tree.Expr, target, column string) (uses bool) {
	nested := map[tree.Node]bool{}
	tree.Walk(x, func(node tree.Node) {
		switch n := node.(type) {
		case *tree.Select:
			tree.Walk(n, func(inner tree.Node) { nested[inner] = true })
		case *tree.ColumnRef:
			last := len(n.Parts) - 1
			ofTarget := !nested[n] && (last == 0 || n.Parts[last-1] == target)
			uses = uses || ofTarget && n.Parts[last] == column
		}
	})
	return uses
}

// readsRows reports whether a node names a table or a column.
func readsRows(root tree.Node) (reads bool) {
	tree.Walk(root, func(node tree.Node) {
		switch node.(type) {
		case *tree.TableRef, *tree.ColumnRef:
			reads = true
		}
	})
	return reads
}

// otherTables returns the names of the tables that an update only reads. It returns nil if the
// statement also reads the updated table, since any of those names may then stand for its rows.
func otherTables(root tree.Node, update *tree.Update) (names []string) {
	readsTarget := false
	tree.Walk(root, func(node tree.Node) {
		if t, ok := node.(*tree.TableRef); ok && t.Pos != update.Table.Pos {
			names = append(names, cmp.Or(t.Alias.Name, t.Name.Table))
			readsTarget = readsTarget || t.Name.Table == update.Table.Name.Table
		}
	})
	if readsTarget {
		return nil
	}
	return names
}

// clientTablesOf returns the aliases of the sources that read no stored rows.
func clientTablesOf(from []tree.TableExpr) (aliases []string) {
	for _, source := range from {
		if readsRows(source) {
			continue
		}
		switch n := source.(type) {
		case *tree.SubqueryRef:
			aliases = append(aliases, n.Alias.Name)
		case *tree.FuncRef:
			aliases = append(aliases, n.Alias.Name)
		}
	}
	return aliases
}

// add records the assignments of one SET clause, whose WHERE tests the given columns.
func (a *assignments) add(set []*tree.Assignment, tested []string) {
	for _, item := range set {
		for _, column := range item.Columns {
			part, x := a.splitPart(item, column)
			if a.isColumn(x, column) {
				continue // it keeps its value
			}
			a.all = append(a.all, column)
			a.parts[column] += part
			fromClient := a.isClientValue(x, column)
			chooses := a.choosesClientValue(x, column)
			_, isCase := x.(*tree.Case)
			switch {
			case !fromClient && chooses && isCase:
				a.guarded = append(a.guarded, column)
			case !fromClient && (chooses || a.mergesClientValue(x, column)):
				a.combined = append(a.combined, column)
			case !fromClient:
			case slices.Contains(tested, column):
				a.guarded = append(a.guarded, column)
			default:
				a.overwritten = append(a.overwritten, column)
			}
		}
	}
}

func (a *assignments) storedColumns(x tree.Expr) []string { return columnsOf(x, a.clientTables...) }

func (a *assignments) isColumn(x tree.Expr, column string) bool {
	_, isReference := x.(*tree.ColumnRef)
	return isReference && slices.Contains(a.storedColumns(x), column)
}

// splitPart returns the part of a column that an assignment changes, or "" for the whole, and its new value.
func (a *assignments) splitPart(item *tree.Assignment, column string) (part string, value tree.Expr) {
	value = a.simplify(item.X)
	var path []tree.Expr
	for _, s := range item.Subscripts {
		path = append(path, s.Low, s.High)
	}
	call, isCall := value.(*tree.Func)
	setsField := isCall && call.Name[len(call.Name)-1] == "jsonb_set" && len(call.Args) >= 3
	if setsField && a.isColumn(a.simplify(call.Args[0]), column) {
		path = append(path, call.Args[1])
		value = a.simplify(call.Args[2])
	}
	part = strings.Join(item.Fields, ".")
	for _, step := range slices.DeleteFunc(path, func(x tree.Expr) bool { return x == nil }) {
		if len(columnsOf(step)) > 0 { // the place depends on the row, as in an append
			value = step
		}
		part += "/" + tree.String(step)
		tree.Walk(step, func(node tree.Node) {
			if p, ok := node.(*tree.Param); ok && p.N <= len(a.args) {
				part += fmt.Sprint("=", a.args[p.N-1])
			}
		})
	}
	return part, value
}

// mergesClientValue reports whether x has the form d || $1, which replaces fields of a JSON object.
func (a *assignments) mergesClientValue(x tree.Expr, column string) bool {
	op, ok := x.(*tree.Binary)
	return ok && op.Op == "||" && a.isColumn(a.simplify(op.Left), column) && len(a.storedColumns(op.Right)) == 0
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

// choosesClientValue reports whether x decides by the stored value whether to take the client's, as
// greatest(n, $1) does. A compare-and-set in CASE does not count, since it takes no outdated value.
func (a *assignments) choosesClientValue(x tree.Expr, column string) bool {
	isClients := func(x tree.Expr) bool { return a.isClientValue(a.simplify(x), column) }
	isOther := func(x tree.Expr) bool { return !isClients(x) && !a.isColumn(a.simplify(x), column) }
	var choices []tree.Expr
	switch n := x.(type) {
	case *tree.Func:
		if name := n.Name[len(n.Name)-1]; name == "greatest" || name == "least" {
			choices = n.Args
		}
	case *tree.Case:
		for _, when := range n.Whens {
			if n.X != nil || equalityTest.MatchString(tree.String(when.Cond)) {
				return false
			}
			choices = append(choices, when.Then)
		}
		choices = append(choices, n.Else)
	}
	return slices.ContainsFunc(choices, isClients) && !slices.ContainsFunc(choices, isOther)
}

// equalityTest matches a printed condition that tests for equality or its opposite.
var equalityTest = regexp.MustCompile(` (=|<>|!=|DISTINCT FROM) `)

// isClientValue reports whether x may give a column a value that does not depend on the stored row.
func (a *assignments) isClientValue(x tree.Expr, column string) bool {
	switch n := x.(type) {
	case *tree.Func:
		return len(n.Args) > 0 && len(a.storedColumns(x)) == 0 // not now(), for example
	case *tree.Case: // a bulk update selects each row's value by its key
		tests := func(w tree.When) bool {
			return slices.Contains(append(a.storedColumns(w.Cond), a.storedColumns(n.X)...), column)
		}
		return !slices.ContainsFunc(n.Whens, tests) && slices.ContainsFunc(n.Whens, func(w tree.When) bool { return a.isClientValue(a.simplify(w.Then), column) })
	}
	return len(a.storedColumns(x)) == 0
}
