package wire

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/verdict/excuse"
)

// Conn is a connection. Callers send requests with Send or Write.
type Conn struct {
	io.ReadWriteCloser
	// Status is the transaction status of the last ReadyForQuery.
	Status byte
	// Parameters holds the last ParameterStatus of each variable, by its name in lower case.
	Parameters map[string]string
	// Cancel is the request that cancels the connection's statement.
	Cancel pgproto3.CancelRequest

	reader *pgproto3.Frontend
}

// NewConn returns a connection that has sent nothing yet.
func NewConn(stream io.ReadWriteCloser) *Conn {
	return &Conn{ReadWriteCloser: stream, Parameters: map[string]string{}, reader: pgproto3.NewFrontend(stream, stream)}
}

// Startup encodes a startup message from alternating names and values, in the given order.
// pgproto3 would write them in map order, which differs from run to run.
func Startup(version uint32, parameters ...string) []byte {
	body := strings.Join(append(slices.Clip(parameters), "\x00"), "\x00")
	header := binary.BigEndian.AppendUint32(nil, uint32(8+len(body)))
	return append(binary.BigEndian.AppendUint32(header, version), body...)
}

// Encode returns the bytes of messages.
func Encode(messages ...pgproto3.FrontendMessage) (data []byte) {
	for _, m := range messages {
		var err error
		if data, err = m.Encode(data); err != nil {
			panic(fmt.Sprintf("wire: encoding a %T: %v", m, err))
		}
	}
	return data
}

// BinaryCopyHeader is the signature of binary COPY, with no flags and no extension.
const BinaryCopyHeader = "PGCOPY\n\xff\r\n\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00"

// BinaryCopy returns rows in the binary format of COPY. A nil value is NULL.
func BinaryCopy(rows [][][]byte) []byte {
	out := []byte(BinaryCopyHeader)
	for _, row := range rows {
		out = binary.BigEndian.AppendUint16(out, uint16(len(row)))
		for _, v := range row {
			length := int32(len(v))
			if v == nil {
				length = -1
			}
			out = append(binary.BigEndian.AppendUint32(out, uint32(length)), v...)
		}
	}
	return append(out, 0xff, 0xff)
}

// Send sends messages in one write.
func (c *Conn) Send(messages ...pgproto3.FrontendMessage) error {
	_, err := c.Write(Encode(messages...))
	return err
}

// Call sends a request and returns its response.
func (c *Conn) Call(request []byte) (*Response, error) {
	if _, err := c.Write(request); err != nil {
		return &Response{}, err
	}
	return c.Receive(nil)
}

// Receive reads up to ReadyForQuery, a fatal error or a request for authentication. It passes each
// message to visit, unless that is nil. With an error it returns the part that has arrived.
func (c *Conn) Receive(visit func(pgproto3.BackendMessage) error) (*Response, error) {
	r := &Response{}
	for {
		m, err := c.reader.Receive()
		if err == nil && visit != nil {
			err = visit(m)
		}
		if err != nil || c.handle(m, r) {
			return r, err
		}
	}
}

// handle adds a message to a response and reports whether it is the last one.
func (c *Conn) handle(m pgproto3.BackendMessage, r *Response) bool {
	switch m := m.(type) {
	case *pgproto3.NegotiateProtocolVersion:
		r.Negotiated = true
	case *pgproto3.AuthenticationSASL:
		r.SASL = strings.Join(m.AuthMechanisms, " ")
		return true
	case *pgproto3.AuthenticationSASLContinue:
		r.SASL = string(m.Data)
		return true
	case *pgproto3.AuthenticationSASLFinal:
		r.SASL = string(m.Data)
	case *pgproto3.BackendKeyData:
		c.Cancel = pgproto3.CancelRequest{ProcessID: m.ProcessID, SecretKey: bytes.Clone(m.SecretKey)}
	case *pgproto3.ParameterStatus:
		c.Parameters[strings.ToLower(m.Name)] = m.Value
	case *pgproto3.RowDescription:
		r.Columns, r.OIDs, r.Rows = []string{}, nil, nil
		for _, f := range m.Fields {
			r.Columns, r.OIDs = append(r.Columns, string(f.Name)), append(r.OIDs, f.DataTypeOID)
		}
	case *pgproto3.DataRow:
		row := make([][]byte, len(m.Values))
		for i, v := range m.Values {
			row[i] = bytes.Clone(v)
		}
		r.Rows = append(r.Rows, row)
	case *pgproto3.CommandComplete:
		r.Tag = string(m.CommandTag)
	case *pgproto3.CopyData:
		r.Copied = append(r.Copied, m.Data...)
	case *pgproto3.NoticeResponse:
		r.Notices = append(r.Notices, m.Message)
	case *pgproto3.ErrorResponse:
		if r.Code == "" {
			r.Code, r.Message, r.Position, r.Where = m.Code, m.Message, int(m.Position), m.Where
		}
		r.Fatal = m.Severity == "FATAL"
		return r.Fatal
	case *pgproto3.ReadyForQuery:
		c.Status = m.TxStatus
		return true
	}
	return false
}

// Transient reports whether faults or concurrent sessions can cause an error with this SQLSTATE in
// a session that holds no advisory locks and waits in no cycle.
func Transient(code string) bool {
	const terminated = "57P01"
	return excuse.Claimable(code) && code != terminated && !excuse.Deadlock.Covers(code)
}
