package settings

import (
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Modes are the characteristics of a transaction.
type Modes struct {
	ReadOnly bool
	Priority string // "low", "normal" or "high"
	// Historical is set by AS OF SYSTEM TIME. Such a transaction cannot become read-write.
	Historical bool
	// Deferrable is only reported. In PostgreSQL it affects read-only transactions alone.
	Deferrable bool

	isolation       string // as requested, in lower case
	isolationStated bool   // by this transaction
}

// Modes returns the modes of the open transaction, or of the next one.
func (s *Session) Modes() Modes { return s.current.modes }

// NoteQuery records that the transaction has run a query.
func (s *Session) NoteQuery() { s.queried = true }

// SetHistorical makes the rest of the transaction read-only, for AS OF SYSTEM TIME.
func (s *Session) SetHistorical() {
	s.current.modes.ReadOnly, s.current.modes.Historical = true, true
	for i := range s.savepoints {
		s.savepoints[i].modes.ReadOnly, s.savepoints[i].modes.Historical = true, true
	}
}

// Chain applies the modes of the previous transaction to a new one, except for AS OF SYSTEM TIME.
func (s *Session) Chain(m Modes) {
	m.Historical = false
	s.current.modes, s.start.modes = m, m
}

// SetModes applies the clauses of BEGIN or SET TRANSACTION, except AS OF SYSTEM TIME.
func (s *Session) SetModes(m *tree.Modes) error {
	if m.ReadOnly != nil {
		if err := s.setReadOnly(*m.ReadOnly); err != nil {
			return err
		}
	}
	if m.Deferrable != nil {
		if err := s.setDeferrable(*m.Deferrable); err != nil {
			return err
		}
	}
	if m.Priority != "" {
		s.current.modes.Priority = strings.ToLower(m.Priority)
	}
	if m.Isolation != "" {
		return setIsolationMode(s, &m.Isolation)
	}
	return nil
}

// SetDefaultModes applies the clauses of SET SESSION CHARACTERISTICS.
func (s *Session) SetDefaultModes(m *tree.Modes) error {
	if m.AsOf != nil {
		return sqlstate.New(sqlstate.FeatureNotSupported, "AS OF SYSTEM TIME cannot be a default of the session").WithHint("Use BEGIN AS OF SYSTEM TIME.")
	}
	list := [][2]string{{"isolation", m.Isolation}, {"priority", m.Priority}}
	if m.ReadOnly != nil {
		list = append(list, [2]string{"read_only", onOff(*m.ReadOnly)})
	}
	if m.Deferrable != nil {
		list = append(list, [2]string{"deferrable", onOff(*m.Deferrable)})
	}
	for _, p := range list {
		if p[1] == "" {
			continue
		}
		if err := s.Set("default_transaction_"+p[0], &p[1], false); err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) setReadOnly(readOnly bool) error {
	m := &s.current.modes
	switch {
	case readOnly || !m.ReadOnly:
	case m.Historical:
		return sqlstate.New(sqlstate.ActiveTransaction, "a transaction with AS OF SYSTEM TIME cannot be read-write")
	case len(s.savepoints) > 0:
		return sqlstate.New(sqlstate.ActiveTransaction, "cannot set transaction read-write mode inside a read-only transaction")
	case s.queried:
		return sqlstate.New(sqlstate.ActiveTransaction, "transaction read-write mode must be set before any query")
	}
	m.ReadOnly = readOnly
	return nil
}

func (s *Session) setDeferrable(deferrable bool) error {
	switch {
	case len(s.savepoints) > 0:
		return sqlstate.New(sqlstate.ActiveTransaction, "SET TRANSACTION [NOT] DEFERRABLE cannot be called within a subtransaction")
	case s.queried:
		return sqlstate.New(sqlstate.ActiveTransaction, "SET TRANSACTION [NOT] DEFERRABLE must be called before any query")
	case deferrable:
		s.Notice("DEFERRABLE is accepted without effect: the transaction can still fail with a serialization error")
	}
	s.current.modes.Deferrable = deferrable
	return nil
}

// boolMode returns the setter of a Boolean variable that stands for a transaction mode.
func boolMode(name string, set func(*Session, bool) error) func(*Session, *string) error {
	return func(s *Session, text *string) error {
		if text == nil {
			return set(s, false)
		}
		on, err := parseBool(*text)
		if err != nil {
			return (&variable{name: name}).explain(err, *text)
		}
		return set(s, on)
	}
}
