package interleave

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/sqlscan"
)

// maxRecorded limits the bytes of a recording. Later transactions are left out.
const maxRecorded = 256 << 20

// Recorder keeps the transactions of a suite, in the order of their ends. Its proxy needs
// pgproxy.Config.KeepData, and must be closed before Search.
type Recorder struct {
	mu   sync.Mutex
	txns []*txn
	size int
}

// txn is a recorded transaction.
type txn struct {
	conn          uint64
	before, after *session
	steps         []*step // with BEGIN and its end, unless it is one committed statement
	committed     bool
	// guarded is set if its session had an advisory lock, which would keep a second request out.
	guarded      bool
	inTest       bool // see testsIn; it has no times
	began, ended time.Time
}

// session is the state of a connection between transactions.
type session struct {
	login    pgproxy.Login
	settings []*step
	key      string // equal for equal states
}

// with returns the state after a committed statement.
func (s *session) with(st *step) *session {
	setsForSession := st.Kind == sqlscan.Setting && !st.Is(1, "local", "transaction", "constraints")
	callsSetConfig := slices.Contains(st.Calls, "set_config") && len(st.Tables) == 0
	if !setsForSession && !callsSetConfig {
		return s
	}
	settings := slices.DeleteFunc(slices.Clone(s.settings), func(old *step) bool { return old.Text == st.Text })
	return newSession(s.login, append(settings, st))
}

func newSession(login pgproxy.Login, settings []*step) *session {
	return &session{login, settings, fmt.Sprint(login, settings)}
}

// Observe returns the observer of a connection.
func (r *Recorder) Observe(c *pgproxy.Conn) pgproxy.Observer {
	return &connRecorder{recorder: r, id: c.ID, pid: c.PID, session: newSession(c.Login, nil)}
}

type connRecorder struct {
	pgproxy.Passive
	recorder *Recorder
	id       uint64
	pid      uint32
	session  *session
	locks    int // advisory locks of the session
	open     []*step
	began    time.Time
}

// AfterStatement implements pgproxy.Observer.
func (c *connRecorder) AfterStatement(s *pgproxy.Statement) {
	if c.open == nil {
		c.began = time.Now()
	}
	for _, name := range s.Calls {
		switch name {
		case "pg_advisory_lock", "pg_try_advisory_lock":
			c.locks++
		case "pg_advisory_unlock":
			c.locks = max(0, c.locks-1)
		case "pg_advisory_unlock_all":
			c.locks = 0
		}
	}
	if isReplayed(s) {
		c.open = append(c.open, &step{Statement: s, pid: c.pid})
	}
}

// isReplayed reports whether a statement can matter to later ones, and is safe to repeat. A recorded
// process ID may belong to another session by then.
func isReplayed(s *pgproxy.Statement) bool {
	omitted := func(name string) bool {
		return strings.HasSuffix(name, "_backend") || name == "pg_sleep" && len(s.Tables) == 0
	}
	switch {
	case len(s.Tokens) == 0, s.Is(0, "listen", "unlisten", "show", "deallocate"), slices.ContainsFunc(s.Calls, omitted):
		return false
	case s.Kind == sqlscan.Data && !s.Writes:
		return !s.Is(0, "copy") && !sqlscan.UsesCatalog(s.Text)
	}
	return s.Kind != sqlscan.Commit && s.Kind != sqlscan.Rollback
}

// AfterCommit implements pgproxy.Observer.
func (c *connRecorder) AfterCommit() error {
	c.end(true)
	return nil
}

// Rollback implements pgproxy.Observer.
func (c *connRecorder) Rollback() { c.end(false) }

func (c *connRecorder) end(committed bool) {
	x := &txn{conn: c.id, before: c.session, steps: c.open, committed: committed, guarded: c.locks > 0, began: c.began, ended: time.Now()}
	c.open = nil
	if len(x.steps) == 0 {
		return
	}
	size := 0
	for _, s := range x.steps {
		const perToken = 48
		size += len(s.Text) + perToken*len(s.Tokens) + s.Kept + len(bytes.Join(s.Params, nil))
		if committed {
			c.session = c.session.with(s)
		}
	}
	x.after = c.session
	// The replay sends one statement at a time, so an implicit transaction with several needs a block, as
	// does one that is rolled back. A statement that both reads and writes gets one, so that another can
	// run before its commit.
	first := x.steps[0]
	readsAndWrites := first.Writes && first.reads()
	needsBlock := len(x.steps) > 1 || !committed || readsAndWrites
	if needsBlock && first.Kind != sqlscan.Begin {
		x.steps = slices.Insert(x.steps, 0, controlStep("BEGIN"))
	}
	if !committed { // it may have advanced sequences
		x.steps = append(x.steps, controlStep("ROLLBACK"))
	} else if x.steps[0].Kind == sqlscan.Begin {
		x.steps = append(x.steps, controlStep("COMMIT"))
	}
	r := c.recorder
	r.mu.Lock()
	defer r.mu.Unlock()
	r.size += size
	if r.size <= maxRecorded {
		r.txns = append(r.txns, x)
	}
}
