package pgproxy

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/app/sqlscan"
)

// The states of a transaction, as in ReadyForQuery.
const statusIdle, statusInBlock, statusFailed = 'I', 'T', 'E'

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
	pending           []definition
	unsynced          bool       // no Sync has followed the last message of the extended protocol
	sent              editedText // the simple query that is at the server
	withheld          withheld

	parameters     map[string]string // as reported to the client
	syntax         sqlscan.Syntax
	hadOtherSyntax bool // a ROLLBACK or RESET may bring back a syntax other than the default

	// failure is the error of the current request. Its remaining messages are skipped.
	failure    *pgproto3.ErrorResponse
	reported   bool // the observer has received failure
	completion int  // the size of the last message for the client if that is CommandComplete, or 0

	status      byte
	open        bool // the observer has seen a statement of a transaction, but not its end
	intercepted bool // the implicit transaction must not commit before the observer knows
	announced   bool // BeforeCommit has been called
	ahead       bool // see ServerIsAhead

	idle, dropWhenIdle atomic.Bool

	canceler *pgconn.PgConn // only for cancel requests
	request  context.Context
	mu       sync.Mutex
	cancel   context.CancelFunc // of request
}

// ServerIsAhead reports whether the server has been sent the step of the observer's current call or,
// in AfterCommit, a later one. The observer must then return no error. Only its methods may call this.
func (c *Conn) ServerIsAhead() bool { return c.ahead }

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
			c.notifyIfIdle()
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
		c.passThrough(m)
	default:
		c.define(m)
	}
	// A client may wait for an error before it sends Sync.
	if c.failure != nil && len(c.client.received) == 0 {
		c.deliver()
	}
}

// passThrough runs a request that the observer does not follow.
func (c *Conn) passThrough(m message) {
	c.settle()
	if c.ok() { // otherwise the server would skip it
		c.server.forward(m)
		c.awaitImplicitCommit()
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
	answered := definition{sent: c.sent}
	if len(c.pending) > 0 {
		answered = c.pending[0]
	}
	switch m.kind() {
	case 'A', 'S':
		c.relayAsync(m)
		return
	case '1', '2', '3', 'n', 'T':
		c.pending = c.pending[min(1, len(c.pending)):]
	case 't':
		var d pgproto3.ParameterDescription
		if d.Decode(m.body()) == nil && answered.described != nil {
			answered.described.ParamOIDs = d.ParameterOIDs
		}
	case 'N':
		m = answered.sent.restorePosition(m)
	case 'E':
		m = answered.sent.restorePosition(m)
		c.discardPending()
		c.failure = &pgproto3.ErrorResponse{}
		c.check(c.failure.Decode(m.body()))
	}
	c.client.forward(m)
	c.completion = 0
	if m.kind() == 'C' {
		c.completion = len(m)
	}
	// A client may wait for a notice while its statement runs.
	if len(c.client.outgoing) > bufferSize && c.completion == 0 || m.kind() == 'N' {
		c.check(c.client.flush())
	}
}

// settle waits for the responses to the queued messages.
func (c *Conn) settle() {
	if len(c.pending) > 0 {
		c.server.send(&pgproto3.Flush{})
	}
	for len(c.pending) > 0 && c.ok() {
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
		if m.kind() == 'G' { // of a statement that the scanner has missed
			c.copyIn(&Statement{})
		}
	}
	return statusIdle
}

// existsCodes are the SQLSTATEs of the notices that a schema, a relation or another object exists already.
var existsCodes = []string{"42P06", "42P07", "42710"}

// awaitResult relays messages up to the end of a statement, and records its result.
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
		case 'N':
			var notice pgproto3.NoticeResponse
			if notice.Decode(m.body()) == nil && slices.Contains(existsCodes, notice.Code) {
				s.Existed = true
			}
		case 'G':
			c.copyIn(s)
		case 'C', 'I':
			s.Tag = m.tag()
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
	c.release(status == statusIdle)
	c.client.send(&pgproto3.ReadyForQuery{TxStatus: status})
	c.deliver()
	c.failure, c.reported = nil, false
	c.sent, c.ahead = editedText{}, false
	// In PostgreSQL 18, the implicit transaction of a pipeline outlasts a simple query, and looks like a block.
	c.unsynced = c.unsynced && status != statusIdle
	c.idle.Store(status == statusIdle)
	if status == statusIdle && c.dropWhenIdle.Load() {
		c.check(ErrCut)
	}
}

// deliver sends the queued messages to the client, unless the observer cuts the connection.
func (c *Conn) deliver() {
	if c.err != nil || len(c.client.outgoing) == 0 {
		return
	}
	unreported := c.failure
	if c.reported {
		unreported = nil
	}
	c.check(c.observer.BeforeResponse(c.request, unreported))
	c.reported, c.completion = c.failure != nil, 0
	if c.err == nil {
		c.check(c.client.flush())
	}
}
