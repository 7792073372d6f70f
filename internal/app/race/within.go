package race

import (
	"maps"
	"slices"

	"simulacrum/db/sql/tree"
)

// This file finds lost updates within one statement, as in SET n = (SELECT n + 1 ...). After it waits
// for a lock, a statement reads its target row again, but its other sources keep their snapshot.
// So the new value is evaluated with and without the other commit, and compared with the stored one.

// valueQuery is a query whose results include the value that a statement assigns to a column.
type valueQuery struct{ column, query string }

// withinStatements returns a candidate for each value that the victim has computed from a query on
// a snapshot without the other's commit, for a row that both have written.
func withinStatements(victim, other *Txn) (all []*race) {
	for _, s := range victim.steps {
		if !s.shape.hasSources() {
			continue
		}
		snapshot := oldestSnapshot(other.TS, s)
		lost := s.overwrittenStep(other)
		if snapshot == other.TS || lost == nil {
			continue
		}
		for _, v := range valueQueries(s.Text) {
			m := &missedWrite{read: s, write: lost, snapshot: snapshot, query: v.query}
			all = append(all, &race{kind: LostUpdate, victim: victim, missed: m, write: s, column: v.column, later: []*step{s}})
		}
	}
	return all
}

func (r *race) isWithinStatement() bool { return r.missed.query != "" }

// overwrittenStep returns a step of other that has written a key that s writes, or nil.
func (s *step) overwrittenStep(other *Txn) *step {
	for _, w := range s.writes() {
		if lost := other.writesIn(w.Key, ""); !w.Undone && len(lost) > 0 {
			return lost[0].by
		}
	}
	return nil
}

// judgeQuery compares the stored value with the results of the race's valueQuery.
func (row sharedRow) judgeQuery() {
	column, q := row.race.column, &row.race.missed.question
	// Only the last writer leaves the state on which a serial order would have run the statement.
	if !row.ours.isUpdate() || !maps.Equal(row.theirs.After, row.ours.Before) {
		return
	}
	changed := row.theirs.columns()
	if !row.isDirect() && len(changed) == 1 { // a view may rename the column
		column = changed[0]
	}
	occurrences := func(rows [][]string) int {
		return len(slices.DeleteFunc(slices.Concat(rows...), func(cell string) bool { return !sameValue(cell, row.ours.After[column]) }))
	}
	stale, serial := occurrences(q.Before), occurrences(q.After)
	isOutdated := row.first.Before[column] != row.ours.Before[column]
	// The stored value is that of the commit, so it may come from another statement.
	isReassigned := slices.ContainsFunc(row.race.victim.writesIn(row.ours.Key, ""), func(w writtenKey) bool {
		return w.by != row.write && slices.Contains(w.by.assignments().all, column) && w.by.shape != row.write.shape
	})
	switch {
	case !isOutdated:
	case !isReassigned && serial >= max(stale, 1):
	case !isReassigned && serial == 0 && stale > 0:
		row.markLost(column)
	case !row.write.shape.locks: // for example, the query fails or depends on the transaction's own writes
		row.markDoubtful(queryDoubt)
	}
}

// valueQueries returns a query for each column that a statement replaces with a value from stored rows.
func valueQueries(sql string) (all []valueQuery) {
	root := parse(sql)
	var with *tree.With
	add := func(set []*tree.Assignment, target string, from []tree.TableExpr, where tree.Expr) {
		for _, item := range set {
			for i, column := range item.Columns {
				x := valueOf(item, i)
				fromRows := readsRows(x) || callsUserFunction(x)
				if fromRows && !usesColumn(x, target, column) {
					core := &tree.SelectCore{Items: []tree.SelectItem{{X: x}}, From: from, Where: where}
					all = append(all, valueQuery{column, withoutLocks(&tree.Select{With: with, Body: core})})
				}
			}
		}
	}
	tree.Walk(root, func(node tree.Node) {
		switch n := node.(type) {
		case *tree.Select:
			if n == root {
				with = withQueries(nil, n.With)
			}
		case *tree.Update:
			with = withQueries(with, n.With)
			add(n.Set, updatedName(n), append([]tree.TableExpr{&n.Table}, n.From...), n.Where)
		case *tree.Insert:
			with = withQueries(with, n.With)
			if n.OnConflict != nil && n.Source != nil {
				first := len(all)
				excluded := &tree.SubqueryRef{Query: n.Source, Alias: tree.Alias{Name: "excluded", Columns: n.Columns}}
				add(n.OnConflict.Update, insertedName(n), []tree.TableExpr{excluded}, nil)
				// Without a list of columns, only the catalog knows which result goes to which.
				for i := first; i < len(all) && len(n.Columns) == 0; i++ {
					all[i].query = withoutLocks(&tree.Select{With: with, Body: n.Source})
				}
			}
		}
	})
	return all
}

// withQueries returns outer, extended by the WITH queries of inner that do not write. Both may be nil.
func withQueries(outer, inner *tree.With) *tree.With {
	var all tree.With
	for _, with := range []*tree.With{outer, inner} {
		if with == nil {
			continue
		}
		all.Recursive = all.Recursive || with.Recursive
		for _, cte := range with.CTEs {
			if _, isQuery := cte.Query.(*tree.Select); isQuery {
				all.CTEs = append(all.CTEs, cte)
			}
		}
	}
	if len(all.CTEs) == 0 {
		return nil
	}
	return &all
}

// valueOf returns the expression for column i of an assignment such as (a, b) = (1, 2).
func valueOf(item *tree.Assignment, i int) tree.Expr {
	if len(item.Columns) == 1 {
		return item.X
	}
	switch n := item.X.(type) {
	case *tree.Row:
		if i < len(n.Items) {
			return n.Items[i]
		}
	case *tree.Subquery:
		core := &tree.SelectCore{
			Items: []tree.SelectItem{{X: &tree.ColumnRef{Parts: item.Columns[i : i+1]}}},
			From:  []tree.TableExpr{&tree.SubqueryRef{Query: n.Query, Alias: tree.Alias{Name: "assigned", Columns: item.Columns}}},
		}
		return &tree.Subquery{Kind: n.Kind, Query: &tree.Select{Body: core}}
	}
	return item.X
}
