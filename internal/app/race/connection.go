package race

import (
	"slices"
	"time"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/verdict/observed"
)

// Tracker follows the connections of one application.
type Tracker struct {
	now       func() time.Duration
	shapes    map[string]*shape // by fingerprint
	byText    map[string]*shape // a cache, since fingerprints are expensive
	writers   []*Txn            // that have committed
	active    []*Connection     // those with an open transaction
	clients   []*Connection     // those whose responses are reported
	used      []*Connection     // those that have sent a statement
	deadlocks []Deadlock
	clock     int64      // see Remote
	scheduler *Scheduler // nil unless connections are held
}

// NewTracker returns a Tracker that reads the true time from now.
func NewTracker(now func() time.Duration) *Tracker {
	return &Tracker{now: now, shapes: map[string]*shape{}, byText: map[string]*shape{}}
}

// Close frees the transactions.
func (t *Tracker) Close() { *t = Tracker{now: t.now} }

// Connection records the statements of one connection.
type Connection struct {
	tracker   *Tracker
	client    string
	request   int64
	current   *Statement // the last one that used data
	open      *Txn
	restarted bool // see Restart
	ddl       bool // the open transaction changes the schema, so holding it would stop all others
	last      *Txn // that has ended and has steps

	inUse     period     // from its first statement to its last statement or commit
	firstLock *Statement // the first that only takes a lock, or nil

	pid      uint32     // of its server process; 0 unless its responses are reported
	latest   *Statement // of any kind
	response Arrival    // before the next response
}

// Connect returns the record of a new connection.
func (t *Tracker) Connect(client string) *Connection { return &Connection{tracker: t, client: client} }

// BeginRequest marks that the following statements, which the named client sends, do not depend on
// the earlier ones.
func (c *Connection) BeginRequest(client string) {
	c.client = client
	c.request++
}

// Arrival is a connection at a place. Its Place is zero if the connection cannot be held at this step.
type Arrival struct {
	Place
	// Likely is set between a read and a write of one request, where most races are. Connections are
	// held at the other places only if a fault names them.
	Likely bool

	conn      *Connection
	statement *Statement
	txn       *Txn // may be nil
}

// Transaction returns the statements of the transaction that use data, up to the current one.
func (a Arrival) Transaction() (all []conn.Statement) {
	if a.txn != nil {
		for _, s := range a.txn.steps {
			all = append(all, s.Statement.Statement)
		}
	}
	return append(all, a.statement.Statement)
}

func (c *Connection) arrival(p Place, s *Statement, likely bool) Arrival {
	return Arrival{Place: p, Likely: likely, conn: c, statement: s, txn: c.open}
}

// maxCachedTexts limits Tracker.byText.
const maxCachedTexts = 1000

func (t *Tracker) shapeOf(sql string) *shape {
	if cached := t.byText[sql]; cached != nil {
		return cached
	}
	fingerprint := Fingerprint(sql)
	if t.shapes[fingerprint] == nil {
		t.shapes[fingerprint] = newShape(fingerprint, sql)
	}
	if len(t.byText) == maxCachedTexts {
		clear(t.byText)
	}
	t.byText[sql] = t.shapes[fingerprint]
	return t.shapes[fingerprint]
}

// StartStatement records a statement that is about to run, and returns the arrival before it.
func (c *Connection) StartStatement(s conn.Statement, session conn.SessionInfo) Arrival {
	t := c.tracker
	sh := t.shapeOf(s.Text)
	statement := &Statement{Statement: s, shape: sh, client: c.client, started: t.now(), session: session, request: c.request}
	if session.InBlock || c.open != nil {
		statement.earlier = c.latest
	}
	c.noteUse(statement)
	c.latest = statement
	c.ddl = c.ddl || s.IsDDL()
	t.scheduler.noteStatement(statement)
	if sh.data {
		c.current = statement
	} else if c.open == nil {
		c.current = nil
	}
	if c.ddl || !sh.data && !sh.opaque {
		return Arrival{}
	}
	shared := sh.usesUserTables || sh.opaque
	before, after := Place{Statement: sh.place}, Place{Statement: sh.place, Response: true}
	// Inside a block, a late response without rows equals a hold before the next statement.
	if t.scheduler.aimsAt(after) || shared && (!session.InBlock || len(sh.results) > 0) {
		c.expectResponse(after, statement)
	}
	likely := sh.data && slices.ContainsFunc(c.steps(), func(earlier *step) bool {
		if len(earlier.reads())+len(earlier.writes()) == 0 {
			return false
		}
		readsBack := earlier.shape.writes && earlier.shape.sharesTable(sh)
		return sh.writes || sh.locks || readsBack || earlier.txn == c.open && len(sh.tables) > 0
	})
	if !likely && !shared && !t.scheduler.aimsAt(before) {
		return Arrival{}
	}
	return c.arrival(before, statement, likely)
}

// expectResponse sets the place before the next response. A batch of statements has only one.
func (c *Connection) expectResponse(p Place, s *Statement) {
	if !c.tracker.scheduler.aimsAt(c.response.Place) {
		c.response = c.arrival(p, s, false)
	}
}

// StartCommit returns the arrival before the commit that is about to be sent. A lone INSERT of values
// is a likely place only beside another transaction, since fixtures have many.
func (c *Connection) StartCommit() Arrival {
	if c.ddl {
		return Arrival{}
	}
	if c.open == nil || len(c.open.steps) == 0 {
		return c.startOpaqueCommit()
	}
	s := c.current
	for _, earlier := range c.open.steps {
		if earlier.shape.writes || earlier.shape.locks {
			s = earlier.Statement
		}
	}
	c.expectResponse(Place{Statement: s.shape.place, Commit: s.session.InBlock, Response: true}, c.current)
	plainInsert := s.shape.insertsValues && !s.session.InBlock && len(c.open.steps) == 1
	return c.arrival(Place{Statement: s.shape.place, Commit: true}, c.current, !plainInsert || len(c.tracker.active) > 1)
}

// startOpaqueCommit is StartCommit for a transaction without steps, such as a lone COPY.
func (c *Connection) startOpaqueCommit() Arrival {
	for s := c.latest; s != nil; s = s.earlier {
		if s.shape.opaque {
			c.expectResponse(Place{Statement: s.shape.place, Commit: s.session.InBlock, Response: true}, s)
			return c.arrival(Place{Statement: s.shape.place, Commit: true}, s, false)
		}
	}
	return Arrival{}
}

// Response is what a client is about to be sent.
type Response struct {
	PID    uint32        // of the server process, in the response to the login
	Code   sqlstate.Code // of an error
	Detail string
}

// StartResponse records that the server has answered, and returns the arrival before the delivery.
func (c *Connection) StartResponse(r Response) Arrival {
	t := c.tracker
	if r.PID != 0 {
		c.pid = r.PID
		t.clients = append(t.clients, c)
	}
	for s := c.latest; s != nil && s.answered == 0; s = s.earlier {
		s.answered = t.now()
	}
	if r.Code == sqlstate.DeadlockDetected && c.latest != nil {
		t.noteDeadlock(c, r.Detail)
	}
	a := c.response
	c.response = Arrival{}
	return a
}

// steps returns those of the connection's current request.
func (c *Connection) steps() []*step {
	if c.open != nil && len(c.open.steps) > 0 {
		return c.open.request()
	}
	if c.current != nil {
		return linked(c.last, c.current)
	}
	if c.last != nil { // only its response is outstanding
		return c.last.request()
	}
	return nil
}

// Begin records the start of a transaction. The caller keeps x up to date.
func (c *Connection) Begin(x *observed.Txn) {
	if c.open == nil {
		c.tracker.active = append(c.tracker.active, c)
	}
	c.open = &Txn{Txn: x, previous: c.last}
}

// Restart records that the attempt has failed. Its statements are kept for reports until another
// attempt begins.
func (c *Connection) Restart() { c.restarted = true }

// NoteBatch attributes the transaction's next reads and writes to the current statement.
func (c *Connection) NoteBatch() {
	x := c.open
	if x == nil || c.current == nil {
		return
	}
	if c.restarted {
		x.steps, c.restarted = nil, false
	}
	n := len(x.steps)
	if n > 0 && x.steps[n-1].Statement == c.current {
		return
	}
	c.current.txn = x
	x.steps = append(x.steps, &step{Statement: c.current, firstRead: len(x.Reads), firstWrite: len(x.Writes)})
	if n > 0 {
		x.steps[n-1].next = x.steps[n]
	}
}

// End records the end of the open transaction.
func (c *Connection) End() {
	t, x := c.tracker, c.open
	t.active = slices.DeleteFunc(t.active, func(other *Connection) bool { return other == c })
	t.scheduler.noteEnd(c)
	c.inUse.to = t.now()
	c.open, c.current, c.ddl = nil, nil, false
	if x == nil || len(x.steps) == 0 {
		return
	}
	if c.last, x.ended = x, t.now(); x.TS.IsZero() {
		return
	}
	if x.indexWrites(); len(x.written) > 0 {
		t.writers = append(t.writers, x)
		t.scheduler.noteCommit(x)
	}
}
