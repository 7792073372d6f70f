package pgwire

import (
	"io"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
)

// copier adds the COPY subprotocol to an output.
type copier struct {
	*output
	x *session
}

var _ conn.Copier = (*copier)(nil)

func copyFormats(columns int, binary bool) (overall byte, each []uint16) {
	each = make([]uint16, columns)
	if binary {
		overall = 1
		for i := range each {
			each[i] = 1
		}
	}
	return overall, each
}

// CopyIn implements conn.Copier.
func (c *copier) CopyIn(columns int, binary bool) (io.Reader, error) {
	overall, each := copyFormats(columns, binary)
	c.send(&pgproto3.CopyInResponse{OverallFormat: overall, ColumnFormatCodes: each})
	return &copyReader{x: c.x}, c.flush()
}

// CopyOut implements conn.Copier.
func (c *copier) CopyOut(columns int, binary bool) error {
	overall, each := copyFormats(columns, binary)
	c.send(&pgproto3.CopyOutResponse{OverallFormat: overall, ColumnFormatCodes: each})
	return c.err
}

// CopyData implements conn.Copier.
func (c *copier) CopyData(b []byte) error {
	c.send(&pgproto3.CopyData{Data: b})
	return c.flushIfFull()
}

// CopyEnd implements conn.Copier.
func (c *copier) CopyEnd() error {
	c.send(&pgproto3.CopyDone{})
	return c.err
}

// copyReader is the data that a client sends for COPY FROM STDIN.
type copyReader struct {
	x    *session
	rest []byte
	err  error
}

func (r *copyReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		m, err := r.x.in.next()
		if err != nil {
			if r.err = err; r.x.t.Err() == nil { // not a timeout or cancellation of the statement
				r.err, r.x.fatal = sqlstate.New(sqlstate.ConnectionException, "COPY from stdin failed: %v", err), err
			}
			continue
		}
		switch m := m.(type) {
		case *pgproto3.CopyData:
			r.rest = m.Data
		case *pgproto3.CopyDone:
			r.err = io.EOF
		case *pgproto3.CopyFail:
			r.err = sqlstate.New(sqlstate.QueryCanceled, "COPY from stdin failed: %s", m.Message)
		case *pgproto3.Flush, *pgproto3.Sync:
			// Drivers send these after Execute, before they know that COPY has started.
		default:
			r.err = sqlstate.New(sqlstate.ProtocolViolation, "unexpected message %T during COPY from stdin", m)
			r.x.fatal = violation("terminating connection because protocol synchronization was lost")
		}
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}
