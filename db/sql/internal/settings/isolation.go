package settings

import (
	"strings"
	"time"

	"simulacrum/db/sql/sqlstate"
)

const defaultIsolationVariable = "default_transaction_isolation"

// Isolation returns the level at which the open transaction, or the next one, runs:
// "read committed", "repeatable read" or "serializable".
func (s *Session) Isolation() string {
	if !s.honorsLevels {
		return "serializable"
	}
	return s.RequestedIsolation()
}

// RequestedIsolation returns the level that the client expects. In the PostgreSQL dialect that is
// READ COMMITTED, unless the client or the cluster has named another.
func (s *Session) RequestedIsolation() string {
	m := s.Modes()
	switch m.isolation {
	case "read committed", "read uncommitted":
		return "read committed"
	case "repeatable read", "snapshot":
		return "repeatable read"
	}
	if s.Eval.Postgres && !m.isolationStated && !s.effective(lookup(defaultIsolationVariable)).isSet {
		return "read committed"
	}
	return "serializable"
}

func (s *Session) parseIsolation(text string) (string, error) {
	return oneOf(nil, "serializable", "snapshot", "repeatable read", "read committed", "read uncommitted")(s, text)
}

// shownIsolation returns what SHOW prints for a requested level.
func (s *Session) shownIsolation(level string) string {
	if !s.honorsLevels {
		return "serializable"
	}
	return level
}

func applyIsolation(s *Session, text string) (string, error) {
	level, err := s.parseIsolation(text)
	if err == nil {
		s.defaultModes.isolation = level
	}
	return s.shownIsolation(level), err
}

// noteIsolation notifies the client if the level that it has requested is upgraded.
func (s *Session) noteIsolation(level string) {
	if !s.honorsLevels && !strings.EqualFold(level, "serializable") {
		s.Notice("isolation level %s is upgraded to SERIALIZABLE", strings.ToUpper(level))
	}
}

// setIsolationMode sets the level of the open transaction.
func setIsolationMode(s *Session, text *string) error {
	if text == nil {
		return nil
	}
	level, err := s.parseIsolation(*text)
	m := &s.current.modes
	switch {
	case err != nil:
		return (&variable{name: "transaction_isolation"}).explain(err, *text)
	case !s.honorsLevels || level == m.isolation:
	case s.queried:
		return sqlstate.New(sqlstate.ActiveTransaction, "SET TRANSACTION ISOLATION LEVEL must be called before any query")
	case len(s.savepoints) > 0:
		return sqlstate.New(sqlstate.ActiveTransaction, "SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction")
	}
	m.isolation, m.isolationStated = level, true
	s.noteIsolation(level)
	return nil
}

func applyDeadlockTimeout(s *Session, text string) (string, error) {
	var d time.Duration
	shown, err := duration(func(*Session) *time.Duration { return &d })(s, text)
	if err != nil {
		return "", err
	}
	if d < time.Millisecond {
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "deadlock_timeout must be at least 1ms")
	}
	s.DeadlockTimeout = d
	return shown, nil
}
