package differential

import (
	"slices"
	"strings"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/base/lists"
	"simulacrum/scenarios/internal/corpus"
)

// related returns the statements that can have influenced the result of last: those that share an
// object with it, directly or through others, and those that change the session.
func related(earlier []*corpus.Statement, last *corpus.Statement) []*corpus.Statement {
	var routines, unreached, reached []string
	for _, s := range earlier {
		unreached = append(unreached, s.Defines())
		if _, ok := s.Tree.(*tree.CreateRoutine); ok {
			routines = append(routines, s.Defines())
		}
	}
	objects := slices.Clone(unreached)
	earlier = lists.Filter(earlier, func(s *corpus.Statement) bool { return !s.IsQuery() || s.Mentions(routines...) || hasBuiltInEffect(s) })
	if last.ControlsTransaction() || last.Mentions("constraints") {
		return earlier // it runs the deferred checks of any table
	}
	for pending := []*corpus.Statement{last}; len(pending) > 0; pending = pending[1:] {
		mentioned := func(name string) bool { return pending[0].Mentions(name) }
		found := lists.Filter(unreached, mentioned)
		unreached = slices.DeleteFunc(unreached, mentioned)
		reached = append(reached, found...)
		pending = append(pending, lists.Filter(earlier, func(s *corpus.Statement) bool { return s.Mentions(found...) })...)
	}
	return lists.Filter(earlier, func(s *corpus.Statement) bool {
		_, isSet := s.Tree.(*tree.Set)
		return isSet || s.Mentions(reached...) || !s.Mentions(objects...)
	})
}

// hasBuiltInEffect reports whether a statement calls a built-in function that changes state.
func hasBuiltInEffect(s *corpus.Statement) bool {
	usesLargeObjects := slices.ContainsFunc(s.Words, func(w string) bool { return strings.HasPrefix(w, "lo_") && w != "lo_get" })
	return s.Mentions("set_config", "setval", "nextval", "lowrite", "loread") || usesLargeObjects || usesAdvisoryLocks(s)
}

func usesAdvisoryLocks(s *corpus.Statement) bool {
	return slices.ContainsFunc(s.Words, func(w string) bool { return strings.Contains(w, "_advisory_") })
}

// onlyReads reports whether the statement changes nothing, not even through a function.
func (d *Difference) onlyReads() bool {
	return d.IsQuery() && !hasBuiltInEffect(d.Statement) && !slices.ContainsFunc(d.Related, func(s *corpus.Statement) bool {
		_, isRoutine := s.Tree.(*tree.CreateRoutine)
		return isRoutine && !s.Mentions("trigger") && s.Mentions("insert", "update", "delete", "table", "execute", "open", "set")
	})
}

// filtersRows reports whether the statement reads rows and may discard some of them.
func (d *Difference) filtersRows() bool {
	return d.Mentions("from", "update") && d.Mentions("where", "join", "having", "limit", "exists")
}

// readsViewWithSubquery reports whether the statement names a view with a subquery. Whether that
// raises an error depends on the plan, as for a subquery of the statement itself.
func (d *Difference) readsViewWithSubquery() bool {
	return slices.ContainsFunc(d.Related, func(s *corpus.Statement) bool {
		view, ok := s.Tree.(*tree.CreateView)
		return ok && !view.Materialized && d.Mentions(s.Defines()) && strings.Contains(tree.String(view.Query), "(SELECT ")
	})
}
