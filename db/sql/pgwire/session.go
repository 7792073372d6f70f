package pgwire

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/internal/notify"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Limits of one client.
const (
	MaxMessage = 16 << 20         // bytes
	LoginTime  = 10 * time.Second // from the first byte until the client has logged in
)

// Config configures the protocol on one node.
type Config struct {
	Env env.Env
	RPC *rpc.Node
	SQL *conn.Server
	// Address returns the endpoint of a node, to which cancel requests are forwarded.
	Address func(kv.NodeID) string
	// RequirePasswords makes every user authenticate with SCRAM-SHA-256.
	RequirePasswords bool
}

// server serves the clients of one node.
type server struct {
	Config
	cancelable map[backendKey]*conn.Conn // the open connections; only looked up
}

// Register makes a node serve streams of StreamKind.
func Register(cfg Config) {
	srv := &server{Config: cfg, cancelable: map[backendKey]*conn.Conn{}}
	cfg.RPC.HandleStreams(StreamKind, srv.serve)
}

// session is one client's connection.
type session struct {
	srv *server
	t   env.Task
	in  *input
	out *output
	c   *conn.Conn
	key backendKey
	// skipping is set after an error in the extended protocol. Messages are ignored until Sync.
	skipping bool
	// fatal is an error after which the connection must close.
	fatal error
}

func (srv *server) serve(t env.Task, _ string, s *rpc.Stream, first env.Message) {
	x := &session{srv: srv, t: t, in: &input{p: srv.Env, t: t, s: s, buf: slices.Clip(first.(*Bytes).Data)}}
	x.out = &output{p: srv.Env, t: t, s: s, flushBytes: int(srv.Env.Knob(knobFlushBytes))}
	before := t.SetDeadline(srv.Env.Mono() + LoginTime)
	if !x.start() {
		return
	}
	t.SetDeadline(before)
	defer x.c.Close(t)
	defer delete(srv.cancelable, x.key)
	x.c.ServedBy(t)
	for x.fatal == nil && x.out.err == nil {
		var m pgproto3.FrontendMessage
		if m, x.fatal = x.receive(); x.fatal == nil {
			x.handle(m)
		}
		x.fatal = cmp.Or(x.c.Terminated(t), x.fatal)
	}
	x.disconnect(x.fatal)
}

// receive waits for the next message. The idle timeouts apply between ReadyForQuery and that message.
func (x *session) receive() (pgproto3.FrontendMessage, error) {
	limit, timeout := x.c.IdleTimeout()
	idle := x.out.idle
	if x.out.idle = false; !idle {
		return x.in.next()
	}
	if limit != 0 {
		defer x.c.StartTimer(limit)()
		defer x.t.SetDeadline(x.t.SetDeadline(x.srv.Env.Mono() + limit))
	}
	var m pgproto3.FrontendMessage
	err := x.forwardNotifications()
	if err == nil {
		m, err = x.in.next()
	}
	if limit != 0 && errors.Is(err, env.ErrDeadline) {
		return nil, timeout
	}
	return m, err
}

// forwardNotifications sends notifications to a client that listens, until its next message begins to arrive.
func (x *session) forwardNotifications() error {
	for x.c.Listening() {
		if err := cmp.Or(x.sendNotifications(), x.out.flush(), x.t.Err()); err != nil {
			return err
		}
		before := x.t.SetDeadline(env.DeadlineBy(x.t, x.srv.Env.Mono()+notify.PollInterval/2))
		err := x.in.fill(1)
		if x.t.SetDeadline(before); !errors.Is(err, env.ErrDeadline) || before != 0 && before <= x.srv.Env.Mono() {
			return err
		}
	}
	return nil
}

func (x *session) sendNotifications() error {
	list, err := x.c.Notifications()
	for _, n := range list {
		x.out.send(&pgproto3.NotificationResponse{PID: n.PID, Channel: n.Channel, Payload: n.Payload})
	}
	return err
}

// disconnect reports to the client why its connection ends, if the reason is a SQL error.
func (x *session) disconnect(reason error) {
	if e, ok := errors.AsType[*sqlstate.Error](reason); ok {
		x.out.sendError("FATAL", e)
		x.out.flush()
	}
}

// handle serves one message.
//
//house:flat one case for each message
func (x *session) handle(m pgproto3.FrontendMessage) {
	switch m.(type) {
	case *pgproto3.Sync:
		x.skipping = false
	case *pgproto3.Terminate:
		x.fatal = io.EOF
	}
	if x.skipping {
		return
	}
	switch m := m.(type) {
	case *pgproto3.Query:
		x.respond(x.query(m.String))
	case *pgproto3.Parse:
		x.extended(x.parse(m))
	case *pgproto3.Bind:
		x.extended(x.bind(m))
	case *pgproto3.Describe:
		x.extended(x.describe(m))
	case *pgproto3.Execute:
		x.extended(x.execute(m))
	case *pgproto3.Close:
		x.extended(x.close(m))
	case *pgproto3.Flush:
		x.out.flush()
	case *pgproto3.Sync:
		x.respond(x.c.Sync(x.t))
	case *pgproto3.FunctionCall:
		x.respond(x.c.Fail(x.t, sqlstate.New(sqlstate.FeatureNotSupported, "function calls by message are not supported").WithHint("Use SELECT.")))
	case *pgproto3.CopyData, *pgproto3.CopyDone, *pgproto3.CopyFail:
		// The client sent these before it learned that its COPY had failed.
	}
}

// respond ends a simple query or a Sync.
func (x *session) respond(err error) {
	if x.c.Terminated(x.t) != nil {
		return
	}
	if err != nil {
		x.out.sendError("ERROR", sqlstate.As(err))
	}
	if x.fatal == nil {
		if x.c.Listening() { // a client may stop reading at ReadyForQuery
			_ = x.sendNotifications() // forwardNotifications gets the error again
		}
		x.out.ready()
	}
}

// extended ends a message of the extended protocol. An error is flushed at once, because a following
// Flush will be skipped.
func (x *session) extended(err error) {
	if err == nil || x.c.Terminated(x.t) != nil {
		x.out.flushIfFull()
		return
	}
	x.out.sendError("ERROR", sqlstate.As(err))
	if x.skipping = true; !x.in.syncFollows() {
		x.out.flush()
	}
}

// query runs a string of statements. It replaces the unnamed statement and portal.
func (x *session) query(sql string) error {
	if err := checkEncoding(sql); err != nil {
		return x.c.Fail(x.t, err)
	}
	x.c.CloseStatement("")
	x.c.ClosePortal("")
	x.out.formats = nil
	return x.c.Query(x.t, sql, &copier{x.out, x})
}

func (x *session) parse(m *pgproto3.Parse) error {
	if m.Name == "" {
		x.c.CloseStatement("")
	}
	if err := checkEncoding(m.Query); err != nil {
		return x.c.Fail(x.t, err)
	}
	var params []*types.Type
	for _, oid := range m.ParameterOIDs {
		params = append(params, parameterType(oid, x.c.Format().Postgres))
	}
	return x.acknowledge(&pgproto3.ParseComplete{}, x.c.Prepare(x.t, m.Name, m.Query, params))
}

// acknowledge sends m unless there is an error, which it returns.
func (x *session) acknowledge(m pgproto3.BackendMessage, err error) error {
	if err == nil {
		x.out.send(m)
	}
	return err
}

// parameterType returns the type that a client declares for a placeholder, or nil if it is to be inferred.
// sysbench declares "char" for whole strings, and bit values carry their own length.
func parameterType(oid uint32, postgres bool) *types.Type {
	if !postgres && (oid == types.OIDJSON || oid == types.ArrayOf(types.RawJSONType).OID) {
		return nil // json means JSONB, but the client sends the binary format of json
	}
	switch oid {
	case 0, types.OIDUnknown:
		return nil
	case types.OIDChar:
		return types.StringType
	case types.OIDBit:
		return types.VarBitType
	}
	return types.ByOID(oid)
}

func (x *session) bind(m *pgproto3.Bind) error {
	err := x.c.BindWith(x.t, m.DestinationPortal, m.PreparedStatement, m.ResultFormatCodes, func(params []*types.Type) ([]types.Datum, error) {
		return decodeParameters(m, params, x.c.Format())
	})
	return x.acknowledge(&pgproto3.BindComplete{}, err)
}

// decodeParameters checks the format codes of a Bind message and returns its values.
func decodeParameters(m *pgproto3.Bind, params []*types.Type, f *types.Format) (args []types.Datum, err error) {
	if n := len(m.ParameterFormatCodes); n > 1 && n != len(m.Parameters) {
		return nil, violation("bind message has %d parameter formats but %d parameters", n, len(m.Parameters))
	}
	if len(m.Parameters) != len(params) {
		return nil, violation("bind message supplies %d parameters, but prepared statement %q requires %d", len(m.Parameters), m.PreparedStatement, len(params))
	}
	for _, code := range slices.Concat(m.ParameterFormatCodes, m.ResultFormatCodes) {
		if code != pgproto3.TextFormat && code != pgproto3.BinaryFormat {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unsupported format code: %d", code)
		}
	}
	args = make([]types.Datum, len(params))
	for i, p := range m.Parameters {
		switch {
		case p == nil:
		case format(m.ParameterFormatCodes, i) == pgproto3.BinaryFormat:
			args[i], err = types.ParseBinary(bytes.Clone(p), params[i])
			if s, text := args[i].(types.String); text && err == nil {
				err = checkEncoding(string(s))
			}
		default:
			text := string(p)
			if err = checkEncoding(text); err == nil {
				if args[i], err = types.ParseText(text, params[i], f); err != nil && params[i].Family == types.OIDFamily && params[i].OID != types.OIDOID {
					args[i], err = types.String(text), nil // a name, which BindWith looks up
				}
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return args, nil
}

// checkEncoding returns an error if a text is not UTF-8 or has a zero byte.
func checkEncoding(s string) error {
	if utf8.ValidString(s) && strings.IndexByte(s, 0) < 0 {
		return nil
	}
	for i, r := range s {
		if _, n := utf8.DecodeRuneInString(s[i:]); r == 0 || r == utf8.RuneError && n == 1 {
			return sqlstate.New(sqlstate.CharacterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\": 0x%02x", s[i])
		}
	}
	return nil
}

func (x *session) describe(m *pgproto3.Describe) error {
	switch m.ObjectType {
	case 'P':
		cols, err := x.c.DescribePortal(x.t, m.Name)
		if err == nil {
			x.out.describe(cols, x.c.Formats(m.Name))
		}
		return err
	case 'S':
		d, err := x.c.Describe(x.t, m.Name)
		if err != nil {
			return err
		}
		var p pgproto3.ParameterDescription
		for _, t := range d.Params {
			p.ParameterOIDs = append(p.ParameterOIDs, t.OID)
		}
		x.out.send(&p)
		x.out.describe(d.Columns, nil)
		return nil
	}
	return x.c.Fail(x.t, violation("invalid DESCRIBE message subtype %d", m.ObjectType))
}

func (x *session) close(m *pgproto3.Close) error {
	switch m.ObjectType {
	case 'P':
		x.c.ClosePortal(m.Name)
	case 'S':
		x.c.CloseStatement(m.Name)
	default:
		return x.c.Fail(x.t, violation("invalid CLOSE message subtype %d", m.ObjectType))
	}
	x.out.send(&pgproto3.CloseComplete{})
	return nil
}

// execute runs a portal. If a Sync has already arrived behind it, the transaction can commit together
// with its last write; that Sync then finds nothing to commit. COPY FROM ignores such a Sync.
func (x *session) execute(m *pgproto3.Execute) error {
	x.out.formats = x.c.Formats(m.Portal)
	out, limit := &copier{x.out, x}, max(int32(m.MaxRows), 0)
	if limit == 0 && x.in.syncFollows() && !x.c.ReadsCopyData(m.Portal) {
		return x.c.ExecuteSync(x.t, m.Portal, out)
	}
	suspended, err := x.c.Execute(x.t, m.Portal, int64(limit), out)
	if suspended {
		x.out.send(&pgproto3.PortalSuspended{})
	}
	return err
}
