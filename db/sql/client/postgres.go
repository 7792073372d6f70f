package client

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/hlc"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/pgwire"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// postgres implements the protocols PostgresSimple and PostgresExtended.
type postgres struct {
	extended   bool
	statements map[string]*statement // by the caller's name; looked up only
	format     types.Format          // of the session, as far as the server reports it

	unread  []byte
	ready   conn.Ready // what the next ReadyForQuery reports
	pending *statement // being described
	inBatch bool       // the request ends with Sync
	columns []pgproto3.FieldDescription
	types   []*types.Type // of columns
}

// statement is a prepared statement. Only PostgresExtended asks for its description.
type statement struct {
	name    string // on the server
	params  []uint32
	formats []int16 // of the result columns
}

func newPostgres(p Protocol) *postgres {
	return &postgres{extended: p == PostgresExtended, statements: map[string]*statement{}, format: types.DefaultFormat()}
}

func encode(messages ...pgproto3.FrontendMessage) env.Message {
	var data []byte
	for _, m := range messages {
		var err error
		if data, err = m.Encode(data); err != nil {
			panic(fmt.Sprintf("client: a request does not fit into a %T: %v", m, err))
		}
	}
	return &pgwire.Bytes{Data: data}
}

// connect encodes the startup message itself, because pgproto3 writes its parameters in map order.
func (p *postgres) connect(o conn.Options) (*rpc.Kind, env.Message) {
	data := binary.BigEndian.AppendUint32(make([]byte, 4), pgproto3.ProtocolVersion30)
	own := [][2]string{{"user", cmp.Or(o.User, "root")}, {"database", cmp.Or(o.Database, "defaultdb")}, {pgwire.ReportCommits, "on"}}
	for _, s := range slices.Concat(own, o.Settings) {
		data = append(data, s[0]+"\x00"+s[1]+"\x00"...)
	}
	data = append(data, 0)
	binary.BigEndian.PutUint32(data, uint32(len(data)))
	return pgwire.StreamKind, &pgwire.Bytes{Data: data}
}

func (p *postgres) query(sql string) env.Message {
	// A semicolon may separate statements, of which Parse takes only one.
	if p.inBatch = p.extended && !strings.Contains(sql, ";"); !p.inBatch {
		return encode(&pgproto3.Query{String: sql})
	}
	return encode(&pgproto3.Parse{Query: sql}, &pgproto3.Bind{}, &pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{}, &pgproto3.Sync{})
}

func (p *postgres) prepare(name, sql string) env.Message {
	s := p.statement(name)
	messages := []pgproto3.FrontendMessage{&pgproto3.Close{ObjectType: 'S', Name: s.name}, &pgproto3.Parse{Name: s.name, Query: sql}}
	if s.params, s.formats = nil, nil; p.extended {
		p.pending, messages = s, append(messages, &pgproto3.Describe{ObjectType: 'S', Name: s.name})
	}
	return encode(append(messages, &pgproto3.Sync{})...)
}

// statement returns the statement of a name. Callers use whole SQL texts as names, so the server gets a short one.
func (p *postgres) statement(name string) *statement {
	if p.statements[name] == nil {
		p.statements[name] = &statement{name: "client_" + strconv.Itoa(len(p.statements))}
	}
	return p.statements[name]
}

func (p *postgres) run(name string, args []types.Datum) env.Message {
	s := p.statement(name)
	bind := &pgproto3.Bind{PreparedStatement: s.name, ResultFormatCodes: s.formats}
	for i, d := range args {
		var oid uint32
		if i < len(s.params) {
			oid = s.params[i]
		}
		value, format := encodeValue(d, oid)
		bind.Parameters, bind.ParameterFormatCodes = append(bind.Parameters, value), append(bind.ParameterFormatCodes, format)
	}
	p.inBatch = true
	return encode(bind, &pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{}, &pgproto3.Sync{})
}

func (p *postgres) receive(t env.Task, s *rpc.Stream) (*conn.Response, error) {
	for {
		kind, body, ok := p.peek()
		if !ok {
			m, err := s.Recv(t)
			if err != nil {
				return nil, err
			}
			p.unread = append(p.unread, m.(*pgwire.Bytes).Data...)
			continue
		}
		if kind == 'D' {
			if rows := p.readRows(); p.ready.Err == nil {
				return &conn.Response{Rows: rows}, nil
			}
			continue
		}
		p.unread = p.unread[5+len(body):]
		if kind == 'G' {
			refusal := []pgproto3.FrontendMessage{&pgproto3.CopyFail{Message: "the client has no COPY data"}}
			if p.inBatch { // the server ignored the first Sync
				refusal = append(refusal, &pgproto3.Sync{})
			}
			if err := s.Send(t, encode(refusal...)); err != nil {
				return nil, err
			}
		}
		if r := p.handle(kind, body); r != nil {
			return r, nil
		}
	}
}

// peek returns the next message if all of it has arrived.
func (p *postgres) peek() (kind byte, body []byte, ok bool) {
	if len(p.unread) < 5 {
		return 0, nil, false
	}
	end := 1 + int(binary.BigEndian.Uint32(p.unread[1:]))
	if len(p.unread) < end {
		return 0, nil, false
	}
	return p.unread[0], p.unread[5:end:end], true
}

// decode reports whether body is a valid encoding of m.
func (p *postgres) decode(m pgproto3.BackendMessage, body []byte) bool {
	err := m.Decode(body)
	if err != nil {
		p.malformed("%v", err)
	}
	return err == nil
}

// malformed fails the request with an internal error, since the server has a bug.
func (p *postgres) malformed(format string, args ...any) {
	p.ready.Err = sqlstate.New(sqlstate.Internal, "malformed response: "+format, args...)
}

// handle processes a message other than DataRow. It returns nil if the caller need not see it.
func (p *postgres) handle(kind byte, body []byte) *conn.Response {
	switch kind {
	case 'T':
		if m := new(pgproto3.RowDescription); p.decode(m, body) {
			return p.describe(m.Fields)
		}
	case 't':
		if m := new(pgproto3.ParameterDescription); p.decode(m, body) && p.pending != nil {
			p.pending.params = m.ParameterOIDs
		}
	case 'C', 'I':
		tag := strings.TrimSuffix(string(body), "\x00")
		return &conn.Response{Done: &tag}
	case 'S':
		if m := new(pgproto3.ParameterStatus); p.decode(m, body) {
			p.parameter(m.Name, m.Value)
		}
	case 'N':
		if m := new(pgproto3.ErrorResponse); p.decode(m, body) {
			return &conn.Response{Notice: errorOf(m)}
		}
	case 'E':
		if m := new(pgproto3.ErrorResponse); p.decode(m, body) {
			p.ready.Err = cmp.Or(p.ready.Err, errorOf(m))
			if m.Severity == "FATAL" && p.ready.Server == "" { // the login failed, and no ReadyForQuery follows
				return p.finish(conn.Idle)
			}
		}
	case 'H':
		p.ready.Err = sqlstate.New(sqlstate.FeatureNotSupported, "the client does not read the output of COPY")
	case 'Z':
		if m := new(pgproto3.ReadyForQuery); p.decode(m, body) {
			return p.finish(conn.Status(m.TxStatus))
		}
	}
	return nil
}

func (p *postgres) finish(status conn.Status) *conn.Response {
	ready := p.ready
	ready.Status, p.ready.Err, p.pending = status, nil, nil
	return &conn.Response{Ready: &ready}
}

func (p *postgres) parameter(name, value string) {
	switch name {
	case pgwire.GatewayParameter:
		p.ready.Server = value
	case pgwire.CommitParameter:
		first, second, _ := strings.Cut(value, ",")
		wall, badWall := strconv.ParseInt(first, 10, 64)
		logical, badLogical := strconv.ParseInt(second, 10, 32)
		if badWall != nil || badLogical != nil {
			p.malformed("commit timestamp %q", value)
		}
		p.ready.Commit = hlc.Timestamp{Wall: wall, Logical: int32(logical)}
	case "DateStyle":
		p.format.DateStyle = value
	case "IntervalStyle":
		p.format.IntervalStyle = value
	}
}

func (p *postgres) describe(fields []pgproto3.FieldDescription) *conn.Response {
	p.columns, p.types = fields, nil
	columns := []conn.Column{}
	for _, f := range fields {
		typ := decodedType(f.DataTypeOID)
		p.types, columns = append(p.types, typ), append(columns, conn.Column{Name: string(f.Name), Type: typ})
		if p.pending != nil {
			p.pending.formats = append(p.pending.formats, formatOf(typ))
		}
	}
	return &conn.Response{Columns: columns}
}

// readRows consumes the DataRow messages that have arrived, up to the size of a batch.
func (p *postgres) readRows() *types.Batch {
	b := &types.Batch{}
	for _, typ := range p.types {
		b.Cols = append(b.Cols, types.NewVec(typ, 0))
	}
	var m pgproto3.DataRow
	for ; b.N < types.MaxBatch; b.N++ {
		kind, body, ok := p.peek()
		if !ok || kind != 'D' {
			break
		}
		if p.unread = p.unread[5+len(body):]; !p.decode(&m, body) {
			break
		}
		if len(m.Values) != len(b.Cols) {
			p.malformed("a row has %d values, but its description has %d columns", len(m.Values), len(b.Cols))
			break
		}
		for i, value := range m.Values {
			d, err := decodeValue(value, p.types[i], p.columns[i].Format, &p.format)
			if err != nil {
				p.malformed("value %q of column %q: %v", value, p.columns[i].Name, err)
			}
			b.Cols[i].Append(d)
		}
	}
	return b
}

func errorOf(m *pgproto3.ErrorResponse) *sqlstate.Error {
	return &sqlstate.Error{
		Code: sqlstate.Code(m.Code), Message: m.Message, Detail: m.Detail, Hint: m.Hint, Position: int(m.Position),
		Schema: m.SchemaName, Table: m.TableName, Column: m.ColumnName, DataType: m.DataTypeName, Constraint: m.ConstraintName,
	}
}
