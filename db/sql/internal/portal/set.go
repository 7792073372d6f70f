package portal

import (
	"cmp"
	"maps"
	"slices"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

// Set holds the prepared statements and portals of a session, by name. The zero value is empty.
type Set struct {
	statements map[string]*Statement
	portals    map[string]*Portal
	created    uint64 // number of portals ever added
	// journal lists the changes of statements since the last Checkpoint, so that a retry can undo them.
	journal []replaced
}

type replaced struct {
	name string
	old  *Statement // nil if the name was free
}

// Statement returns a prepared statement.
func (s *Set) Statement(name string) (*Statement, error) {
	if st := s.statements[name]; st != nil {
		return st, nil
	}
	return nil, sqlstate.New(sqlstate.InvalidSQLStatementName, "prepared statement %q does not exist", name)
}

// AddStatement stores a prepared statement. Only the unnamed statement can be replaced.
func (s *Set) AddStatement(name string, st *Statement) error {
	old := s.statements[name]
	if name != "" && old != nil {
		return sqlstate.New(sqlstate.DuplicatePreparedStatement, "prepared statement %q already exists", name)
	}
	if s.statements == nil {
		s.statements = map[string]*Statement{}
	}
	s.statements[name], s.journal = st, append(s.journal, replaced{name, old})
	return nil
}

// CloseStatement removes a prepared statement, if it exists. Its portals stay valid.
func (s *Set) CloseStatement(name string) {
	if old := s.statements[name]; old != nil {
		s.journal = append(s.journal, replaced{name, old})
		delete(s.statements, name)
	}
}

// CloseStatements removes all prepared statements that have a name.
func (s *Set) CloseStatements() {
	for _, p := range s.Statements() {
		s.CloseStatement(p.Name)
	}
}

// Statements lists the prepared statements that have a name, for pg_prepared_statements.
func (s *Set) Statements() (all []virtual.Prepared) {
	for _, name := range slices.Sorted(maps.Keys(s.statements)) {
		if st := s.statements[name]; name != "" {
			all = append(all, virtual.Prepared{Name: name, Text: cmp.Or(st.Definition, st.Text), Params: st.Params(), FromSQL: st.Definition != ""})
		}
	}
	return all
}

// Portal returns a portal or cursor, or nil.
func (s *Set) Portal(name string) *Portal { return s.portals[name] }

// AddPortal stores a portal. Only the unnamed portal can be replaced.
func (s *Set) AddPortal(name string, p *Portal) error {
	if name != "" && s.portals[name] != nil {
		return sqlstate.New(sqlstate.DuplicateCursor, "cursor %q already exists", name)
	}
	s.ClosePortal(name)
	if s.portals == nil {
		s.portals = map[string]*Portal{}
	}
	s.created++
	s.portals[name], p.Name, p.sequence = p, name, s.created
	return nil
}

// ClosePortal removes a portal, if it exists.
func (s *Set) ClosePortal(name string) {
	if p := s.portals[name]; p != nil {
		p.closeSource()
		delete(s.portals, name)
	}
}

// names returns the names of all portals. They are sorted because closing a portal can remove spill
// files, and the order of disk operations must be deterministic.
func (s *Set) names() []string {
	if len(s.portals) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(s.portals))
}

// Portals returns all portals, sorted by name.
func (s *Set) Portals() (all []*Portal) {
	for _, name := range s.names() {
		all = append(all, s.portals[name])
	}
	return all
}

// ClosePortals removes the portals for which remove returns true.
func (s *Set) ClosePortals(remove func(*Portal) bool) {
	for _, name := range s.names() {
		if remove(s.portals[name]) {
			s.ClosePortal(name)
		}
	}
}

// Mark separates the portals that existed at some moment from later ones.
type Mark uint64

// Mark returns a mark for a savepoint.
func (s *Set) Mark() Mark { return Mark(s.created) }

// RollbackTo closes the portals that were created after a mark. Older ones keep their positions.
func (s *Set) RollbackTo(m Mark) {
	s.ClosePortals(func(p *Portal) bool { return p.sequence > uint64(m) })
}

// Checkpoint returns the mark from which a transaction may be retried. It invalidates earlier checkpoints.
func (s *Set) Checkpoint() Mark {
	clear(s.journal)
	s.journal = s.journal[:0]
	return s.Mark()
}

// Rewind undoes everything since the last checkpoint. The transaction must not have read anything before it.
func (s *Set) Rewind(checkpoint Mark) {
	s.RollbackTo(checkpoint)
	for _, p := range s.Portals() {
		if p.source != nil { // it reads in the attempt that has failed
			p.Reset()
		}
	}
	for _, r := range slices.Backward(s.journal) {
		if s.statements[r.name] = r.old; r.old == nil {
			delete(s.statements, r.name)
		}
	}
	s.journal = s.journal[:0]
}

// NeedsPersist reports whether a WITH HOLD cursor still has to read rows before the commit.
func (s *Set) NeedsPersist() bool {
	return slices.ContainsFunc(s.Portals(), func(p *Portal) bool { return p.Hold && p.source != nil })
}

// Persist reads the remaining rows of WITH HOLD cursors. It must be called before the commit.
func (s *Set) Persist(t env.Task) error {
	for _, p := range s.Portals() {
		if !p.Hold {
			continue
		}
		if err := p.materialize(t); err != nil {
			return err
		}
	}
	return nil
}

// EndTransaction closes the portals of the transaction. WITH HOLD cursors survive a commit, and all
// later transactions.
func (s *Set) EndTransaction(committed bool) {
	s.ClosePortals(func(p *Portal) bool {
		p.held = p.held || committed && p.Hold && p.Status == Open
		return !p.held
	})
}
