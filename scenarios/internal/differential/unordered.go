package differential

import (
	"simulacrum/db/sql/tree"
	"simulacrum/scenarios/internal/corpus"
)

// rowChanger is an UPDATE or a DELETE within a statement.
type rowChanger struct {
	name  string // in WITH; empty for the main part
	table string
	body  tree.Node // without its own WITH
}

// rowChangers returns the updates and deletions of a statement in the order of its text.
func rowChangers(s tree.Statement) (all []rowChanger) {
	add := func(name string, part tree.Statement) {
		switch part := part.(type) {
		case *tree.Update:
			body := *part
			body.With = nil
			all = append(all, rowChanger{name, part.Table.Name.Table, &body})
		case *tree.Delete:
			body := *part
			body.With = nil
			all = append(all, rowChanger{name, part.Table.Name.Table, &body})
		}
	}
	tree.Walk(s, func(n tree.Node) {
		if cte, ok := n.(*tree.CTE); ok {
			add(cte.Name, cte.Query)
		}
	})
	add("", s)
	return all
}

func (c rowChanger) reads(name string) (found bool) {
	tree.Walk(c.body, func(n tree.Node) {
		ref, ok := n.(*tree.TableRef)
		found = found || ok && ref.Name.Table == name
	})
	return found
}

// hasUnorderedWrites reports whether two parts of a statement update or delete rows of one table, and
// the later one does not read the result of the earlier one. Either may then be the first to reach a
// row: see "Data-Modifying Statements in WITH" in PostgreSQL's manual.
func hasUnorderedWrites(s *corpus.Statement) bool {
	changers := rowChangers(s.Tree)
	for i, later := range changers {
		for _, earlier := range changers[:i] {
			if earlier.table == later.table && !later.reads(earlier.name) {
				return true
			}
		}
	}
	return false
}
