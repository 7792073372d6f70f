package differential

import (
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/checker/history"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/scenarios/internal/corpus"
	"simulacrum/workloads/driver"
)

// Dial opens a byte stream to a server of the PostgreSQL protocol.
type Dial = func() (io.ReadWriteCloser, error)

const (
	codeConnection       = "08006"
	codeRetry            = "40001"
	codeDeadlock         = "40P01"
	codeLockNotAvailable = "55P03"
)

// session is a connection to the database under test or to a reference.
type session struct{ *wire.Conn }

// connect opens a session as root. settings has alternating names and values.
func connect(dial Dial, database string, settings ...string) (session, error) {
	stream, err := dial()
	if err != nil {
		return session{}, err
	}
	s := session{wire.NewConn(stream)}
	settings = append([]string{"user", "root", "database", database, "extra_float_digits", "1"}, settings...)
	r, err := s.Call(wire.Startup(pgproto3.ProtocolVersion30, settings...))
	if err == nil {
		err = errorOf(r)
	}
	if err != nil {
		s.Close()
	}
	return s, err
}

func errorOf(r *wire.Response) error {
	if r.Code == "" {
		return nil
	}
	return &driver.SQLError{Code: r.Code, Err: errors.New(r.Message)}
}

// execOnce runs a statement in a session of its own.
func execOnce(dial Dial, database, sql string) error {
	s, err := connect(dial, database)
	if err != nil {
		return err
	}
	defer s.Close()
	return errorOf(s.query(sql, ""))
}

// InTxn reports whether a transaction is open.
func (s session) InTxn() bool { return s.Status != 'I' }

// query runs a text, with input as the data of COPY. A lost connection gives a fatal response.
func (s session) query(sql, input string) *wire.Response {
	var r *wire.Response
	err := s.Send(&pgproto3.Query{String: sql})
	if err == nil {
		r, err = s.Receive(func(m pgproto3.BackendMessage) error {
			if _, ok := m.(*pgproto3.CopyInResponse); ok {
				return s.Send(&pgproto3.CopyData{Data: []byte(input)}, &pgproto3.CopyDone{})
			}
			return nil
		})
	}
	if err != nil {
		return &wire.Response{Code: codeConnection, Message: err.Error(), Fatal: true}
	}
	return r
}

// exec runs a statement. Many generated statements fail, so a savepoint keeps an open transaction usable.
func (s session) exec(statement *corpus.Statement) *wire.Response {
	// PostgreSQL cannot roll SET CONSTRAINTS back once its savepoint has been released.
	_, setsConstraints := statement.Tree.(*tree.SetConstraints)
	if s.Status != 'T' || statement.ControlsTransaction() || setsConstraints {
		return s.query(statement.SQL, statement.Input)
	}
	return s.execInSavepoint(statement, false)
}

// execInSavepoint runs a statement, and rolls it back if it fails or undo is set.
func (s session) execInSavepoint(statement *corpus.Statement, undo bool) *wire.Response {
	started := s.query("SAVEPOINT corpus_step", "")
	if started.Code != "" {
		return started
	}
	r := s.query(statement.SQL, statement.Input)
	if r.Fatal {
		return r
	}
	end := "RELEASE corpus_step"
	if undo || r.Code != "" {
		end = "ROLLBACK TO corpus_step; " + end
	}
	ended := s.query(end, "")
	if ended.Code != "" && !interrupted(r) {
		return ended
	}
	return r
}

// try returns the response that exec would return, and undoes the statement.
func (s session) try(statement *corpus.Statement) *wire.Response {
	switch s.Status {
	case 'T':
		return s.execInSavepoint(statement, true)
	case 'E':
		return s.exec(statement)
	}
	s.query("BEGIN", "")
	defer s.query("ROLLBACK", "")
	r := s.query(statement.SQL, statement.Input)
	if r.Code != "" {
		return r
	}
	checked := s.query("SET CONSTRAINTS ALL IMMEDIATE", "")
	if checked.Code != "" {
		return checked
	}
	return r
}

// execOrTry calls try if undo is set, and otherwise exec.
func (s session) execOrTry(statement *corpus.Statement, undo bool) *wire.Response {
	if undo {
		return s.try(statement)
	}
	return s.exec(statement)
}

// lastCommit returns the timestamp of the last commit, or zero if the server has reported none.
func (s session) lastCommit() (at history.Timestamp) {
	//determinism:ok Sscanf stores through these pointers and prints nothing
	_, _ = fmt.Sscanf(s.Parameters["commit_timestamp"], "%d,%d", &at.Wall, &at.Logical)
	return at
}

// interrupted reports whether a fault or contention has caused the response.
func interrupted(r *wire.Response) bool {
	return r.Fatal || excuse.Claimable(r.Code) && !raisedCondition.MatchString(r.Message)
}

// raisedCondition matches the message of a RAISE that only names a condition, such as serialization_failure.
var raisedCondition = regexp.MustCompile(`^([a-z]+(_[a-z]+)+|[0-9A-Z]{5})$`)

// aborted reports whether an interruption has certainly rolled the transaction back.
func aborted(r *wire.Response) bool { return r.Code == codeRetry || r.Code == codeDeadlock }
