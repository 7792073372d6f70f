package pgwire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/rpc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// input splits a client's bytes into messages. It does the framing itself, rather than through
// pgproto3.Backend, so that the session can see what has arrived without waiting for more.
//
// Violations of the protocol are errors of type *sqlstate.Error. All other errors are the stream's.
type input struct {
	p   env.Process
	t   env.Task
	s   *rpc.Stream
	buf []byte // received and not yet consumed; shared with the sender, so never modified
}

// maxStartup is PostgreSQL's limit for the first message, in bytes.
const maxStartup = 10_000

// fill waits until n bytes are buffered. An error consumes nothing.
func (in *input) fill(n int) error {
	for len(in.buf) < n {
		m, err := in.s.Recv(in.t)
		if errors.Is(err, rpc.ErrStreamClosed) {
			return io.ErrUnexpectedEOF
		}
		if err != nil {
			return err
		}
		if data := m.(*Bytes).Data; len(in.buf) == 0 {
			in.buf = slices.Clip(data)
		} else {
			in.buf = append(in.buf, data...)
		}
	}
	return nil
}

// take consumes n bytes.
func (in *input) take(n int) ([]byte, error) {
	if err := in.fill(n); err != nil {
		return nil, err
	}
	b := in.buf[:n:n]
	in.buf = in.buf[n:]
	return b, nil
}

func violation(format string, args ...any) error {
	return sqlstate.New(sqlstate.ProtocolViolation, format, args...)
}

// startup returns the body of the first message: a version or request code, and what follows it.
func (in *input) startup() ([]byte, error) {
	if err := in.fill(4); err != nil {
		return nil, err
	}
	n := int(int32(binary.BigEndian.Uint32(in.buf))) - 4
	if n < 4 || n > maxStartup {
		return nil, violation("invalid length of startup packet: %d", n)
	}
	b, err := in.take(4 + n)
	if err != nil {
		return nil, err
	}
	return b[4:], nil
}

// next waits for the next message.
func (in *input) next() (pgproto3.FrontendMessage, error) {
	if err := in.fill(5); err != nil {
		return nil, err
	}
	m, n := newMessage(in.buf[0]), int64(int32(binary.BigEndian.Uint32(in.buf[1:])))-4
	switch {
	case m == nil:
		return nil, violation("invalid frontend message type %d", in.buf[0])
	case n < 0:
		return nil, violation("invalid message length: %d", n+4)
	case n > MaxMessage:
		return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "a message of %d bytes is longer than the %d MiB that are allowed", n, MaxMessage>>20)
	}
	b, err := in.take(5 + int(n))
	if err != nil {
		return nil, err
	}
	in.p.Charge(env.ClassWire, int64(len(b)))
	if err := m.Decode(b[5:]); err != nil {
		return nil, violation("%v", err)
	}
	return m, nil
}

// syncFollows reports whether the next message has already arrived and is a Sync.
func (in *input) syncFollows() bool { return bytes.HasPrefix(in.buf, []byte("S\x00\x00\x00\x04")) }

// newMessage returns an empty message of the given type, or nil.
func newMessage(kind byte) pgproto3.FrontendMessage {
	switch kind {
	case 'Q':
		return &pgproto3.Query{}
	case 'P':
		return &pgproto3.Parse{}
	case 'B':
		return &pgproto3.Bind{}
	case 'D':
		return &pgproto3.Describe{}
	case 'E':
		return &pgproto3.Execute{}
	case 'C':
		return &pgproto3.Close{}
	case 'H':
		return &pgproto3.Flush{}
	case 'S':
		return &pgproto3.Sync{}
	case 'X':
		return &pgproto3.Terminate{}
	case 'F':
		return &pgproto3.FunctionCall{}
	case 'd':
		return &pgproto3.CopyData{}
	case 'c':
		return &pgproto3.CopyDone{}
	case 'f':
		return &pgproto3.CopyFail{}
	}
	return nil
}
