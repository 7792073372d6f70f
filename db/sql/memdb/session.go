package memdb

import (
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// session implements the functions for which expressions need a connection.
type session struct {
	db     *DB
	c      *exec.Context
	random uint64
}

func (s *session) Random() uint64      { s.random += 0x9e3779b97f4a7c15; return s.random }
func (s *session) ClockMicros() int64  { return 1e15 }
func (s *session) Sleep(float64) error { return nil }
func (s *session) Subquery(c *scalar.Context, q *scalar.Subquery) (types.Datum, error) {
	return s.c.Subquery(c, q)
}

func unsupported(what string) error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported in memory", what)
}

func (s *session) Sequence(f string, _ []types.Datum) (types.Datum, error) {
	if f != "unique_rowid" {
		return nil, unsupported(f)
	}
	s.db.nextID++
	return types.Int(s.db.nextID), nil
}
func (s *session) Catalog(f string, _ []types.Datum) (types.Datum, error) { return nil, unsupported(f) }
func (s *session) Setting(name string, _ *string, _ bool) (string, error) {
	return "", unsupported(name)
}
