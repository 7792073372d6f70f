package conn

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

// Conn is a connection. It is for one task at a time; Cancel is for others.
type Conn struct {
	s        *Server
	id       uint64
	session  schema.Session
	settings *scalar.Settings
	plans    *search.Config
	values   map[string]string // session variables, as SHOW prints them
	defaults map[string]string // that the client began with

	readOnly    bool // of new transactions
	apart       bool // each statement of a text is a transaction of its own
	safeUpdates bool
	timeout     time.Duration
	lockTimeout time.Duration
	memory      int64 // bytes that a statement may hold
	buffer      int64 // bytes of results that are held back
	// generation counts changes of session variables: plans depend on them.
	generation uint64

	txn        *txn // nil: none
	lastCommit hlc.Timestamp
	out        *hold
	told       []Column // what the client takes the columns of the statement under way to be; nil: it does not know
	prepared   map[string]*statement
	portals    map[string]*portal
	cursors    map[string]*portal
	opening    bool                  // the query under way is for a portal or cursor
	opened     *exec.Cursor          // and this is it, if its rows need not be read at once
	cache      map[string]*statement // of statements by their text
	templates  map[string]*statement // by their text with placeholders for its numbers
	scratch    []byte                // where such a text is made
	sequences  map[uint64]int64      // last values of nextval, for currval
	lastSeq    uint64
	task       env.Task        // of the statement that runs
	showed     bool            // planning has run a statement of FROM [SHOW ...]
	own        map[string]bool // session variables that SET has changed
	followed   int64           // one more than the version of the catalog whose cluster settings the session follows
	stale      bool            // the last attempt took old descriptors for the newest
	tries      int             // of a change of the schema that had to begin anew
	gone       func() bool     // reports that the client has left; nil: it cannot
	whole      bool            // the next attempt changes the schema in one transaction
	fills      bool            // the next step of the job concerns rows, and not the schema
	spare      *lease.Claim    // for the next transaction; nil: none
	within     exec.Within
	counted    kv.TxnID // see counting

	deadline    time.Duration // of the statement that runs, or ran last, by the monotonic clock; 0: none
	connected   int64         // microseconds since 1970
	current     *statement    // that runs, or ran last; nil: none yet
	began       int64         // when that began, in microseconds since 1970
	served      uint64        // statements by now
	priority    string        // of the transaction prioritized, as SHOW prints it
	prioritized *txn

	// For an Observer:
	follower   Follower    // nil: the connection is not followed
	statements []Statement // of the transaction
	call       int         // how many of them are of earlier calls
	cut        bool
	canceled   bool
	running    env.Task // of the statement that runs, or nil
	closed     bool
	temporary  bool // there are temporary tables
	saves      int  // savepoints that there were when the present call began
}

func newConn(s *Server, id uint64, o Options) *Conn {
	c := &Conn{s: s, id: id, settings: scalar.DefaultSettings(), values: map[string]string{}, defaults: map[string]string{}, memory: 64 << 20, buffer: 16 << 10,
		prepared: map[string]*statement{}, portals: map[string]*portal{}, cursors: map[string]*portal{}, cache: map[string]*statement{}, sequences: map[uint64]int64{}, own: map[string]bool{}}
	c.session = schema.Session{User: o.User, Database: o.Database, SearchPath: []string{"$user", "public"}, Temporary: temporarySchema(s.Node(), id)}
	if c.session.User == "" {
		c.session.User = schema.Root
	}
	if c.session.Database == "" {
		c.session.Database = "defaultdb"
	}
	c.settings.User, c.settings.Database = c.session.User, c.session.Database
	c.settings.Region = s.region()
	c.connected = s.cfg.Env.Wall() / 1000
	c.plans = &search.Config{Settings: c.settings, Trip: c.tripTo, TripTo: c.tripToRegion, Show: func(s any) ([]string, []*types.Type, [][]types.Datum, error) {
		return c.inFrom(c.task, s.(tree.Statement))
	}}
	for _, v := range s.variables {
		c.values[v.name] = v.value
	}
	c.values["session_user"], c.values["session_authorization"], c.values["database"] = c.session.User, c.session.User, c.session.Database
	c.values["node_id"], c.values["session_id"] = strconv.Itoa(int(s.cfg.Node)), c.sessionID()
	if c.session.User != schema.Root {
		c.values["is_superuser"] = "off"
	}
	c.defaults["database"] = c.session.Database
	if s.cfg.Observer != nil && id != 0 { // 0: the node's own work
		c.follower = s.cfg.Observer.Connected(s.cfg.Name, o.Client)
	}
	return c
}

// maxCached is how many statements a connection remembers by their text.
const maxCached = 1000

// parse reads the statements of a text, or remembers them.
func (c *Conn) parse(sql string) ([]*statement, error) {
	if s := c.cache[sql]; s != nil {
		return []*statement{s}, nil
	}
	all, err := parser.Parse(sql)
	if err != nil {
		return nil, err
	}
	out := make([]*statement, len(all))
	for i := range all {
		virtual.Expand(&all[i])
		out[i] = &statement{tree: all[i].Tree, text: all[i].Text, params: all[i].Params}
	}
	if len(out) == 1 && out[0].cacheable() {
		if len(c.cache) >= maxCached {
			clear(c.cache)
		}
		c.cache[sql] = out[0]
	}
	return out, nil
}

// Query runs the statements of a string in order, up to the first that fails. Those outside of explicit transactions are one
// transaction together, as in PostgreSQL.
func (c *Conn) Query(t env.Task, sql string, out Sink) error {
	c.start(out)
	if c.txn == nil {
		if s, args := c.template(sql); s != nil {
			return c.single(t, s, args, true)
		}
	}
	all, err := c.parse(sql)
	if err != nil {
		return c.fail(t, err)
	}
	if len(all) == 0 {
		return out.Done("")
	}
	before := c.txn
	if before == nil && len(all) == 1 {
		defer c.learn(sql, all[0])
	}
	first := 0 // the statement from which the transaction can be run again
	if c.txn != nil && c.txn.ran > 0 {
		first = -1
	}
	for i := 0; i < len(all); i++ {
		had := c.txn
		last := i == len(all)-1 || c.apart
		err := c.run(t, all[i], nil, last)
		if err == nil && last && c.txn != nil && !c.txn.explicit {
			err = c.commit(t)
		}
		if c.txn == nil && err == nil {
			if err = c.out.flush(); err != nil { // what is committed is told
				return c.fail(t, err)
			}
			c.out.sent, first = false, i+1
			continue
		}
		if err != nil {
			if first >= 0 && c.again(t, err) {
				c.out.drop()
				if c.txn != nil && c.txn != before { // its BEGIN is run again too
					c.txn.explicit, c.txn.saves = false, nil
				}
				i = first - 1
				continue
			}
			return c.fail(t, err)
		}
		if had == nil && first < 0 {
			first = i
		}
	}
	return c.finish(t)
}

// start prepares for the statements of one call.
func (c *Conn) start(out Sink) {
	if c.out == nil {
		c.out = &hold{}
	}
	c.out.drop()
	c.out.out, c.out.limit, c.out.size, c.out.sent = out, c.buffer, 0, false
	c.canceled, c.saves, c.told = false, 0, nil
	if c.txn == nil {
		c.statements = nil
	} else {
		c.saves = len(c.txn.saves)
	}
	c.call = len(c.statements)
}

// finish hands out what is left of a call that succeeded, and commits what was not in an explicit transaction.
func (c *Conn) finish(t env.Task) error {
	if c.txn != nil && !c.txn.explicit {
		if err := c.commit(t); err != nil {
			return c.fail(t, err)
		}
	}
	if err := c.out.flush(); err != nil {
		return c.fail(t, err)
	}
	if c.txn != nil && c.txn.ran > 0 {
		c.txn.told = true
	}
	return nil
}

// errCommit is an error of a commit, whose outcome may be unknown.
type errCommit struct{ error }

func (e errCommit) Unwrap() error { return e.error }

// fail ends a call with an error: an implicit transaction is rolled back, an explicit one waits for that. What was done before stays told.
func (c *Conn) fail(t env.Task, err error) error {
	if c.canceled && timedOut(err) {
		err = errCanceled
	}
	var e errCommit
	out := translate(err, errors.As(err, &e))
	x := c.txn
	if x != nil && x.commits {
		x.unknown = uncertain(err)
	}
	switch {
	case x == nil:
	case !x.explicit:
		c.rollback(t)
	case x.released:
	case x.failed == nil && out.Code != sqlstate.ActiveTransaction:
		x.failed = err
	}
	c.out.undo()
	c.out.flush()
	return out
}

// warn sends a warning beside the results.
func (c *Conn) warn(code sqlstate.Code, format string, args ...any) {
	c.out.add(event{notice: sqlstate.New(code, format, args...)})
}

// Status is that of the transaction.
func (c *Conn) Status() Status {
	switch {
	case c.txn == nil || !c.txn.explicit:
		return Idle
	case c.txn.failed != nil:
		return Failed
	}
	return InTxn
}

// Committed is the timestamp of the last transaction that committed, zero before the first.
func (c *Conn) Committed() hlc.Timestamp { return c.lastCommit }

// Format is how values are written for this client.
func (c *Conn) Format() *types.Format { return &c.settings.Format }

// Setting returns a session variable, such as "server_version"; ok is false if there is none.
func (c *Conn) Setting(name string) (value string, ok bool) {
	if v := c.variable(name); v != nil {
		name = v.name
	}
	if name == "transaction_read_only" && c.txn != nil {
		return map[bool]string{false: "off", true: "on"}[c.txn.readOnly], true
	}
	if name == "transaction_priority" && c.txn != nil && c.txn == c.prioritized {
		return c.priority, true
	}
	if name == farRequests {
		return c.far(), true
	}
	if value, ok = c.values[name]; !ok {
		value, ok = foreign[strings.ToLower(name)]
	}
	return value, ok
}

// WhenGone has the connection ask whether its client has left, before it runs a transaction again or waits for long: others would meet the
// locks of a transaction whose outcome no client hears.
func (c *Conn) WhenGone(gone func() bool) { c.gone = gone }

// left reports that the client has left.
func (c *Conn) left() bool { return c.gone != nil && c.gone() }

// Cancel ends the statement that runs, with 57014, also while it waits for a lock. Any task may call it.
func (c *Conn) Cancel() {
	c.canceled = true
	if c.running != nil {
		c.running.Cancel(errCanceled)
	}
}

// Close rolls back what is open and forgets the connection.
func (c *Conn) Close(t env.Task) {
	if c.closed {
		return
	}
	c.rollback(t)
	c.dropTemporary(t) // if it fails another connection of this name does it
	c.closed = true
	c.closeAll(c.portals, 0)
	c.s.conns = slices.DeleteFunc(c.s.conns, func(o *Conn) bool { return o == c })
}

// limitTime has the task's waits end when the statement's time is over, or when it is canceled. The function that it returns undoes that.
func (c *Conn) limitTime(t env.Task) (undo func()) {
	if c.running != nil { // within another statement, whose limit holds
		return func() {}
	}
	c.running = t
	before := t.SetDeadline(0)
	t.SetDeadline(before)
	if c.deadline = 0; c.timeout != 0 {
		c.deadline = c.s.cfg.Env.Mono() + c.timeout
		t.SetDeadline(env.DeadlineBy(t, c.deadline))
	}
	return func() {
		c.running = nil
		t.SetDeadline(before)
		if c.canceled {
			t.Cancel(nil)
		}
	}
}
