package pgwire

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/hlc"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

var knobFlushBytes = &env.Knob{Name: "sql.wire.flush.bytes", Default: 32 << 10, Min: 16, Max: 32 << 10,
	Doc: "how many bytes of messages for a PostgreSQL client are collected before they are sent"}

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return []*env.Knob{knobFlushBytes} }

// output collects messages for the client. It is the conn.Sink of every statement.
type output struct {
	p          env.Process
	t          env.Task
	s          *rpc.Stream
	c          *conn.Conn
	buf        []byte
	sent       int64   // messages
	err        error   // of the stream: nothing more can be sent
	formats    []int16 // result format codes of the running portal
	flushBytes int
	idle       bool // the last message was ReadyForQuery

	reportCommits  bool
	reportedCommit hlc.Timestamp
}

func (o *output) send(m pgproto3.BackendMessage) {
	b, err := m.Encode(o.buf)
	if err != nil {
		o.sendError("ERROR", sqlstate.New(sqlstate.ProgramLimitExceeded, "the answer does not fit into a message: %v", err))
		return
	}
	o.buf = b
}

// flush sends what is collected. What was sent must not change, so the next bytes get new memory.
func (o *output) flush() error {
	if o.err == nil && o.c != nil && o.c.Cut() {
		o.err = env.ErrReset
	}
	if o.err == nil && len(o.buf) > 0 {
		o.p.Charge(env.ClassWire, int64(len(o.buf)))
		o.err = o.s.Send(o.t, &Bytes{Data: o.buf})
		o.sent++
		o.buf = nil
	}
	return o.err
}

func (o *output) flushIfFull() error {
	if len(o.buf) >= o.flushBytes {
		return o.flush()
	}
	return o.err
}

// Columns implements conn.Sink.
func (o *output) Columns(cols []conn.Column) error {
	o.describe(cols, nil)
	return o.err
}

// describe sends a RowDescription with the given format codes, or NoData if cols is nil.
func (o *output) describe(cols []conn.Column, formats []int16) {
	if cols == nil {
		o.send(&pgproto3.NoData{})
		return
	}
	d := pgproto3.RowDescription{}
	for i, c := range cols {
		f := pgproto3.FieldDescription{
			Name: []byte(c.Name), TableOID: uint32(c.Table), TableAttributeNumber: uint16(c.Attr),
			DataTypeOID: c.Type.OID, DataTypeSize: size(c.Type), TypeModifier: virtual.Modifier(c.Type), Format: format(formats, i),
		}
		d.Fields = append(d.Fields, f)
	}
	o.send(&d)
}

// format is that of column or parameter i: none given is text, one is for all.
func format(formats []int16, i int) int16 {
	switch {
	case len(formats) == 1:
		return formats[0]
	case i < len(formats):
		return formats[i]
	}
	return 0
}

// size is the length of values in bytes, -1 if it varies.
func size(t *types.Type) int16 {
	switch t.Family {
	case types.BoolFamily:
		return 1
	case types.IntFamily, types.FloatFamily:
		return int16(t.Width / 8)
	case types.OIDFamily, types.DateFamily:
		return 4
	case types.TimeFamily, types.TimestampFamily, types.TimestampTZFamily:
		return 8
	case types.TimeTZFamily:
		return 12
	case types.IntervalFamily, types.UUIDFamily:
		return 16
	}
	return -1
}

// Rows implements conn.Sink.
func (o *output) Rows(b *types.Batch) error {
	f := o.c.Format()
	for i := range b.N {
		at := len(o.buf)
		o.buf = append(o.buf, 'D', 0, 0, 0, 0, byte(len(b.Cols)>>8), byte(len(b.Cols)))
		for k, v := range b.Cols {
			if v.IsNull(i) {
				o.buf = append(o.buf, 0xff, 0xff, 0xff, 0xff)
				continue
			}
			from := len(o.buf)
			o.buf = append(o.buf, 0, 0, 0, 0)
			if format(o.formats, k) == 1 && (v.Type.OID != types.OIDBPChar || v.Type.Collate != nil) { // a padded CHAR is alike in both
				o.buf = types.AppendBinary(o.buf, v.Get(i), v.Type)
			} else {
				o.buf = appendText(o.buf, v, i, f)
			}
			binary.BigEndian.PutUint32(o.buf[from:], uint32(len(o.buf)-from-4))
		}
		if len(o.buf)-at > MaxMessage {
			o.buf = o.buf[:at]
			return sqlstate.New(sqlstate.ProgramLimitExceeded, "a row of more than %d MiB cannot be sent", MaxMessage>>20)
		}
		binary.BigEndian.PutUint32(o.buf[at+1:], uint32(len(o.buf)-at-1))
		if err := o.flushIfFull(); err != nil {
			return err
		}
	}
	return o.err
}

// appendText is types.AppendText, without a datum for the common types.
func appendText(b []byte, v *types.Vec, row int, f *types.Format) []byte {
	switch v.Type.Family {
	case types.IntFamily:
		return strconv.AppendInt(b, v.Words[row], 10)
	case types.StringFamily:
		if v.Type.OID != types.OIDBPChar {
			return append(b, v.Text[row]...)
		}
	}
	return types.AppendText(b, v.Get(row), v.Type, f)
}

// Done implements conn.Sink.
func (o *output) Done(tag string) error {
	if tag == "" {
		o.send(&pgproto3.EmptyQueryResponse{})
	} else {
		o.send(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
	}
	return o.err
}

// Notice implements conn.Sink.
func (o *output) Notice(n *sqlstate.Error) {
	e := response(n)
	severity := "NOTICE"
	if n.Severity != "" {
		severity = n.Severity
	} else if n.Code != sqlstate.Successful {
		severity = "WARNING"
	}
	e.Severity, e.SeverityUnlocalized = severity, severity
	o.send((*pgproto3.NoticeResponse)(e))
}

// FlushNotices sends the collected messages while a statement is still running.
func (o *output) FlushNotices() {
	_ = o.flush() // o.err fails the next write
}

// Parameter implements conn.Sink.
func (o *output) Parameter(name, value string) {
	o.send(&pgproto3.ParameterStatus{Name: name, Value: value})
}

func (o *output) sendError(severity string, err *sqlstate.Error) {
	e := response(err)
	e.Severity, e.SeverityUnlocalized = severity, severity
	o.send(e)
}

func response(e *sqlstate.Error) *pgproto3.ErrorResponse {
	return &pgproto3.ErrorResponse{
		Code: string(e.Code), Message: e.Message, Detail: e.Detail, Hint: e.Hint, Position: int32(e.Position),
		SchemaName: e.Schema, TableName: e.Table, ColumnName: e.Column, DataTypeName: e.DataType, ConstraintName: e.Constraint,
		Where: e.Context, Routine: e.Routine,
	}
}

// ready sends changed variables and ReadyForQuery, and flushes.
func (o *output) ready() {
	o.c.ReportParameters(o)
	if at := o.c.Committed(); o.reportCommits && at != o.reportedCommit {
		o.reportedCommit = at
		o.Parameter(CommitParameter, fmt.Sprintf("%d,%d", at.Wall, at.Logical))
	}
	o.send(&pgproto3.ReadyForQuery{TxStatus: byte(o.c.Status())})
	o.c.Answer(o.sent + 1)
	o.idle = true
	o.flush()
}
