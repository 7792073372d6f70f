package pgproxy

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/app/sqlscan"
)

// The states of a transaction, as in ReadyForQuery.
const statusIdle, statusInBlock, statusFailed = 'I', 'T', 'E'

// maxPending limits the messages that are kept for the server.
const maxPending = 256

// Conn is a client's connection and its counterpart at the server.
type Conn struct {
	ID    uint64 // counts from 1
	PID   uint32 // of the server process
	Login Login

	config         *Config
	observer       Observer
	ctx            context.Context
	client, server *stream
	err            error // why the connection is ending; afterwards nothing is sent

	prepared, portals map[string]*Statement
	described         []*Statement // those whose ParameterDescription is outstanding
	pending           int          // unanswered Parse, Bind, Describe and Close messages
	// failure is the error of the current request. Its remaining messages are skipped.
	failure    *pgproto3.ErrorResponse
	reported   bool // the observer has received failure
	completion int  // the size of the last message for the client if that is CommandComplete, or 0

	status      byte
	open        bool // the observer has seen a statement of a transaction, but not its end
	intercepted bool // the implicit transaction must not commit before the observer knows
	announced   bool // BeforeCommit has been called

	idle, dropWhenIdle atomic.Bool

	canceler *pgconn.PgConn // only for cancel requests
	request  context.Context
	mu       sync.Mutex
	cancel   context.CancelFunc // of request
}

// check records the first error, and reports whether the connection is still usable.
func (c *Conn) check(err error) bool {
	if c.err == nil {
		c.err = err
	}
	return c.err == nil
}

// ok reports whether the current request is to continue.
func (c *Conn) ok() bool { return c.err == nil && c.failure == nil }

// cancelRequest interrupts the statement, which is either at the server or with the observer. The
// lock makes the next statement wait until the server has taken the request.
func (c *Conn) cancelRequest(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancel()
	_ = c.canceler.CancelRequest(ctx) // a cancel request has no response
}

func (c *Conn) run() {
	c.idle.Store(true)
	for c.err == nil {
		from := ready(c.client, c.server)
		switch m := from.next(); {
		case m == nil:
			c.check(io.EOF)
		case from == c.server: // a notification, or the reason why the server closes the connection
			c.client.forward(m)
			c.check(c.client.flush())
		default:
			c.dispatch(m)
		}
	}
	c.rollback()
}

func (c *Conn) dispatch(m message) {
	c.idle.Store(false)
	if c.request.Err() != nil { // a cancel request does not apply to later statements
		c.mu.Lock()
		c.request, c.cancel = context.WithCancel(c.ctx)
		c.mu.Unlock()
	}
	switch kind := m.kind(); {
	case kind == 'X':
		c.server.forward(m)
		c.check(cmp.Or(c.server.flush(), io.EOF))
	case kind == 'S':
		c.sync()
	case c.failure != nil, kind == 'd', kind == 'c', kind == 'f': // the server would ignore it too
	case kind == 'Q':
		c.query(m)
	case kind == 'E':
		c.execute(m)
	case kind == 'H':
		c.settle()
		c.deliver()
	case kind == 'F': // a function call, as for large objects
		c.server.forward(m)
		c.finishRequest(c.awaitReady())
	default:
		c.define(m)
	}
	// A client may wait for an error before it sends Sync.
	if c.failure != nil && len(c.client.received) == 0 {
		c.deliver()
	}
}

// newStatement applies Config.Rewrite. If that refuses the statement, the request fails.
func (c *Conn) newStatement(scanned *sqlscan.Statement) *Statement {
	s := &Statement{Statement: scanned, rewritten: scanned.Text}
	if as := s.Index("as"); s.Is(0, "prepare") && as > 0 {
		c.prepared[s.Name(1)] = &Statement{Statement: sqlscan.Scan(s.Text[s.Tokens[as].End:])}
	} else if p := c.prepared[s.Name(1)]; s.Is(0, "execute") && p != nil {
		s.Kind, s.Writes, s.Locks, s.Tables, s.Targets, s.Calls = p.Kind, p.Writes, p.Locks, p.Tables, p.Targets, p.Calls
	}
	if c.config.Rewrite != nil && c.ok() {
		var err error
		s.rewritten, err = c.config.Rewrite(scanned)
		c.fail(err, abortTransaction)
	}
	return s
}

// define queues a Parse, Bind, Describe or Close.
func (c *Conn) define(m message) {
	switch m.kind() {
	case 'P':
		var p pgproto3.Parse
		c.check(p.Decode(m.body()))
		s := c.newStatement(sqlscan.Scan(p.Query))
		if !c.ok() {
			return
		}
		s.ParamOIDs, p.Query = p.ParameterOIDs, s.rewritten
		c.prepared[p.Name] = s
		c.server.send(&p)
		m = nil
	case 'B':
		var b pgproto3.Bind
		c.check(b.Decode(m.body()))
		delete(c.portals, b.DestinationPortal)
		if p := c.prepared[b.PreparedStatement]; p != nil {
			c.portals[b.DestinationPortal] = &Statement{
				Statement: p.Statement, ParamOIDs: p.ParamOIDs, Params: b.Parameters, ParamFormats: b.ParameterFormatCodes, ResultFormats: b.ResultFormatCodes,
			}
			if rewrite := c.config.RewriteParams; rewrite != nil && rewrite(p.Statement, b.Parameters) {
				c.server.send(&b)
				m = nil
			}
		}
	case 'D':
		var d pgproto3.Describe
		c.check(d.Decode(m.body()))
		if d.ObjectType == 'S' {
			c.described = append(c.described, cmp.Or(c.prepared[d.Name], &Statement{}))
		}
	case 'C':
		var closed pgproto3.Close
		c.check(closed.Decode(m.body()))
		if closed.ObjectType == 'S' {
			delete(c.prepared, closed.Name)
		}
	default:
		c.check(fmt.Errorf("unknown message %q", m.kind()))
	}
	c.server.forward(m)
	c.pending++
	if c.pending > maxPending && !c.client.nextIs('E') {
		c.settle()
	}
}

// receive sends the queued messages to the server, and returns its next message. It returns nil if
// the connection has ended.
func (c *Conn) receive() message {
	if c.err != nil {
		return nil
	}
	// If the server has left, its last message says why, so the errors of writes are ignored.
	if len(c.server.outgoing) > minBufferSize {
		// The responses to the first messages may block the server before it has read the last.
		_ = c.server.flushWhileReceiving()
	} else {
		_ = c.server.flush()
	}
	m := c.server.next()
	if m == nil {
		c.deliver()
		c.check(io.EOF)
	}
	return m
}

// relay queues a message for the client, and updates the state of the request.
func (c *Conn) relay(m message) {
	c.completion = 0
	c.client.forward(m)
	switch m.kind() {
	case '1', '2', '3', 'n', 'T':
		c.pending = max(0, c.pending-1)
	case 't':
		var d pgproto3.ParameterDescription
		if d.Decode(m.body()) == nil && len(c.described) > 0 {
			c.described[0].ParamOIDs = d.ParameterOIDs
			c.described = c.described[1:]
		}
	case 'C':
		c.completion = len(m)
	case 'E':
		c.failure, c.pending, c.described = &pgproto3.ErrorResponse{}, 0, nil
		c.check(c.failure.Decode(m.body()))
	}
	// A client may wait for a notice while its statement runs.
	if len(c.client.outgoing) > bufferSize && c.completion == 0 || m.kind() == 'N' {
		c.check(c.client.flush())
	}
}

// settle waits for the responses to the queued messages.
func (c *Conn) settle() {
	if c.pending > 0 {
		c.server.send(&pgproto3.Flush{})
	}
	for c.pending > 0 && c.ok() {
		if m := c.receive(); m != nil {
			c.relay(m)
		}
	}
}

// awaitReady relays messages up to ReadyForQuery, and returns the status in that.
func (c *Conn) awaitReady() byte {
	for m := c.receive(); m != nil; m = c.receive() {
		if m.kind() == 'Z' && len(m.body()) == 1 {
			return m.body()[0]
		}
		c.relay(m)
	}
	return statusIdle
}

// awaitResult relays messages up to the end of a statement.
func (c *Conn) awaitResult(s *Statement) {
	for c.ok() {
		m := c.receive()
		if m == nil {
			return
		}
		if m.kind() == 'Z' { // the server has found fewer statements in the query
			c.server.received = slices.Concat(m, c.server.received)
			return
		}
		c.relay(m)
		switch m.kind() {
		case 'D':
			var row pgproto3.DataRow
			if c.keeps(s, m) && row.Decode(m.body()) == nil {
				s.Rows = append(s.Rows, row.Values)
			}
		case 'G':
			c.copyIn(s)
		case 'C', 'I':
			s.Tag = strings.TrimSuffix(string(m.body()), "\x00")
			return
		case 's':
			s.Partial = true
			return
		}
	}
}

// keeps reports whether a row or a piece of COPY data is to be kept, and accounts for it.
func (c *Conn) keeps(s *Statement, m message) bool {
	if !c.config.KeepData || s.Kept+len(m) > MaxKept {
		s.Partial = true
		return false
	}
	s.Kept += len(m)
	return true
}

// copyIn forwards the data of COPY FROM STDIN until the client or the server ends it. The server may
// send a notice for each row, so its messages are read during each write.
func (c *Conn) copyIn(s *Statement) {
	c.check(c.client.flush())
	for c.ok() {
		from := ready(c.client, c.server)
		switch m := from.next(); {
		case m == nil:
			c.check(io.EOF)
		case from == c.server:
			c.relay(m)
		case m.kind() == 'd':
			if c.keeps(s, m) {
				s.CopyData = append(s.CopyData, m.body()...)
			}
			c.server.forward(m)
			if len(c.client.received) == 0 {
				c.check(c.server.flushWhileReceiving())
			}
		case m.kind() != 'S' && m.kind() != 'H':
			c.server.forward(m)
			c.server.send(&pgproto3.Flush{})
			c.check(c.server.flushWhileReceiving())
			return
		}
	}
}

// finishRequest answers a Query or a Sync.
func (c *Conn) finishRequest(status byte) {
	c.status = status
	if status == statusIdle {
		c.rollback() // if the transaction is still open for the observer, it has failed
		clear(c.portals)
	}
	c.client.send(&pgproto3.ReadyForQuery{TxStatus: status})
	c.deliver()
	c.failure, c.reported = nil, false
	c.idle.Store(status == statusIdle)
	if status == statusIdle && c.dropWhenIdle.Load() {
		c.check(ErrCut)
	}
}

// deliver sends the queued messages to the client, once the observer allows it.
func (c *Conn) deliver() {
	if c.err != nil || len(c.client.outgoing) == 0 {
		return
	}
	if c.reported {
		c.observer.BeforeResponse(c.request, nil)
	} else {
		c.observer.BeforeResponse(c.request, c.failure)
	}
	c.reported, c.completion = c.failure != nil, 0
	c.check(c.client.flush())
}
