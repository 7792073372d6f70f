package access

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/wire"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

// recorder keeps the bytes that are read from a stream.
type recorder struct {
	io.ReadWriteCloser
	received []byte
}

func (r *recorder) Read(p []byte) (int, error) {
	n, err := r.ReadWriteCloser.Read(p)
	r.received = append(r.received, p[:n]...)
	return n, err
}

// session is a user's connection. It reconnects after a failure.
type session struct {
	server   sessions.Server
	user     string
	stream   recorder
	conn     *wire.Conn // nil if it is not connected
	lastUsed int64      // when its last episode ended
}

func (s *session) close() {
	if s.conn != nil {
		s.conn.Close()
		s.conn = nil
	}
}

// call sends a request. It returns an error, and disconnects, only if a fault has prevented an answer.
func (s *session) call(request []byte) (*wire.Response, error) {
	r, err := s.conn.Call(request)
	if err == nil && (r.Fatal || wire.Transient(r.Code)) {
		err = &driver.SQLError{Code: r.Code, Err: errors.New(r.Message)}
	}
	if err != nil {
		s.close()
	}
	return r, err
}

// query is call for a query string. It logs in if necessary.
func (s *session) query(sql string) (*wire.Response, error) {
	if s.conn == nil {
		stream, err := s.server.Dial()
		if err != nil {
			return nil, err
		}
		s.stream.ReadWriteCloser = stream
		s.conn = wire.NewConn(&s.stream)
		if _, err := s.call(wire.Startup(pgproto3.ProtocolVersion30, "user", s.user, "database", "defaultdb", "dialect", "postgresql")); err != nil {
			return nil, err
		}
	}
	return s.call(wire.Encode(&pgproto3.Query{String: sql}))
}

// run sends the requests of an episode, and returns all bytes that have arrived, also after a fault.
func (s *session) run(episode string, pause func()) (received []byte, err error) {
	s.stream.received = nil
	for i, sql := range strings.Split(episode, " ;; ") {
		if i > 0 {
			pause()
		}
		if _, err := s.query(sql); err != nil {
			return s.stream.received, err
		}
	}
	if s.conn.Status != 'I' {
		_, err = s.query("ROLLBACK")
	}
	return s.stream.received, err
}

// findMark returns the bytes around a mark, or nil. It also finds the mark in lower case, and in
// hexadecimal, as keys are printed.
func findMark(received []byte, mark string) []byte {
	const context = 80
	inHex := hex.EncodeToString([]byte(mark))
	for _, form := range []string{mark, strings.ToLower(mark), inHex, strings.ToUpper(inHex)} {
		if at := bytes.Index(received, []byte(form)); at >= 0 {
			return received[max(at-context, 0):min(at+context, len(received))]
		}
	}
	return nil
}
