package pgproxy

import (
	"context"
	"encoding/hex"
	"errors"
	"regexp"
	"sync"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/internal/app/sqlscan"
)

// ErrCut makes the proxy close a connection without a response.
var ErrCut = errors.New("the connection is cut")

// Observer follows one connection, from one goroutine. Its methods may block until their context is
// done, which a cancel request also causes. A *sqlstate.Error fails the statement or the commit, and
// any other error cuts the connection.
type Observer interface {
	// Intercepts reports whether the implicit commit after a statement of the extended protocol must
	// wait for BeforeCommit.
	Intercepts(s *Statement) bool
	// Splits reports whether the statements of a simple query are to be sent one at a time, and their
	// implicit commit after them. Otherwise the server may be ahead: see Conn.ServerIsAhead.
	Splits(statements []*Statement) bool
	// NotSplit is called if a query is sent whole nevertheless, because its meaning could change.
	NotSplit(statements []*Statement, why string)
	BeforeStatement(ctx context.Context, s *Statement) error
	// AfterStatement is called once s has its result.
	AfterStatement(s *Statement)
	// BeforeCommit is followed by AfterCommit or Rollback.
	BeforeCommit(ctx context.Context) error
	AfterCommit() error
	Rollback()
	// BeforeResponse receives the error in the response, or nil. Any error that it returns cuts the connection.
	BeforeResponse(ctx context.Context, failure *pgproto3.ErrorResponse) error
}

// Passive is an Observer that does nothing.
type Passive struct{}

// Intercepts implements Observer.
func (Passive) Intercepts(*Statement) bool { return false }

// Splits implements Observer.
func (Passive) Splits([]*Statement) bool { return false }

// NotSplit implements Observer.
func (Passive) NotSplit([]*Statement, string) {}

// BeforeStatement implements Observer.
func (Passive) BeforeStatement(context.Context, *Statement) error { return nil }

// AfterStatement implements Observer.
func (Passive) AfterStatement(*Statement) {}

// BeforeCommit implements Observer.
func (Passive) BeforeCommit(context.Context) error { return nil }

// AfterCommit implements Observer.
func (Passive) AfterCommit() error { return nil }

// Rollback implements Observer.
func (Passive) Rollback() {}

// BeforeResponse implements Observer.
func (Passive) BeforeResponse(context.Context, *pgproto3.ErrorResponse) error { return nil }

// MaxKept limits the bytes of rows and of COPY data that are kept for one statement.
const MaxKept = 4 << 20

// Statement is one execution of a statement.
type Statement struct {
	*sqlscan.Statement
	Params                      [][]byte
	ParamOIDs                   []uint32 // may be fewer than Params
	ParamFormats, ResultFormats []int16  // as in Bind
	InBlock                     bool     // the client's BEGIN has opened the transaction
	Aborted                     bool     // an earlier error has failed that transaction

	Tag  string // of CommandComplete
	Code string // the SQLSTATE of an error
	// Existed is set if the server has skipped a CREATE with IF NOT EXISTS.
	Existed bool
	// Rows and CopyData are kept with Config.KeepData. Partial is set if some are missing.
	Rows     [][][]byte
	CopyData []byte
	Kept     int // bytes of both
	Partial  bool

	edits   sqlscan.Edits // of Config.Rewrite
	started bool
}

// ParamType returns the type of parameter i, or 0 if the server infers it, and its format.
func (s *Statement) ParamType(i int) (oid uint32, format int16) {
	if i < len(s.ParamOIDs) {
		oid = s.ParamOIDs[i]
	}
	if n := len(s.ParamFormats); n > 0 {
		format = s.ParamFormats[min(i, n-1)]
	}
	return oid, format
}

// Param returns parameter i as text.
func (s *Statement) Param(i int) string {
	oid, format := s.ParamType(i)
	return Text(s.Params[i], oid, format)
}

var passwordClause = regexp.MustCompile(`(?i)(\bpassword\s+)e?'(?:[^']|'')*'`)

// Redacted returns the text without the password of a role or a user mapping.
func (s *Statement) Redacted() string {
	if s.Kind != sqlscan.DDL && s.Kind != sqlscan.Procedure {
		return s.Text
	}
	return passwordClause.ReplaceAllString(s.Text, "$1'xxxxx'")
}

// typeMaps has the codecs of the built-in types. A pgtype.Map is not safe for concurrent use.
var typeMaps = sync.Pool{New: func() any { return pgtype.NewMap() }}

// Text returns a value in the text format, or in hexadecimal if it cannot be converted.
func Text(value []byte, oid uint32, format int16) string {
	switch {
	case value == nil:
		return "NULL"
	case format == pgtype.TextFormatCode:
		return string(value)
	}
	if text := convert(value, oid, format, pgtype.TextFormatCode); text != nil {
		return string(text)
	}
	return `\x` + hex.EncodeToString(value)
}

// Encode returns a text in the given format, or nil if it cannot be converted.
func Encode(text string, oid uint32, format int16) []byte {
	if format == pgtype.TextFormatCode {
		return []byte(text)
	}
	return convert([]byte(text), oid, pgtype.TextFormatCode, format)
}

func convert(value []byte, oid uint32, from, to int16) []byte {
	m := typeMaps.Get().(*pgtype.Map)
	defer typeMaps.Put(m)
	t, ok := m.TypeForOID(oid)
	if !ok {
		return nil
	}
	decoded, err := t.Codec.DecodeValue(m, oid, from, value)
	if err != nil {
		return nil
	}
	converted, _ := m.Encode(oid, to, decoded, []byte{}) // nil after an error
	return converted
}
