package settings

import (
	"maps"
	"slices"

	"simulacrum/db/sql/catalog"
)

// Override applies the SET clauses of a routine until restore is called. As in PostgreSQL, a
// variable that the routine assigns with a plain SET keeps that value afterwards.
func (s *Session) Override(config []catalog.Field) (restore func(), err error) {
	before := s.current.entries
	for _, f := range config {
		if err = s.Set(f.Name, &f.Value, true); err != nil {
			break
		}
	}
	after := s.current.entries
	s.overrides++
	restore = func() {
		s.overrides--
		for _, name := range slices.Sorted(maps.Keys(after)) {
			named := slices.ContainsFunc(config, func(f catalog.Field) bool { return f.Name == name })
			old, now := before[name], s.current.entries[name]
			assigned := now.afterCommit != old.afterCommit || now.routineSets > old.routineSets
			if (named || after[name] != old) && !assigned {
				v, _ := s.find(name, false) // it was just set
				s.store(v, old.current, true)
			}
		}
	}
	if err != nil {
		restore()
		return nil, err
	}
	return restore, nil
}

// RunAs makes a user the current one until restore is called, for SECURITY DEFINER and for jobs.
// SET ROLE and its relatives fail meanwhile, since they would regain the session's privileges.
func (s *Session) RunAs(user string) (restore func()) {
	become := func(user string) {
		if user != s.Schema.User {
			s.Schema.User, s.Eval.User = user, user
			s.generation++ // privileges are checked when a statement is planned
		}
	}
	before, wasFixed := s.Schema.User, s.userFixed
	s.userFixed = true
	become(user)
	return func() {
		become(before)
		s.userFixed = wasFixed
	}
}
