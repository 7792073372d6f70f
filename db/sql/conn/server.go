package conn

import (
	"fmt"
	"math/rand/v2"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// Config is what the connections of one node share.
type Config struct {
	Env   env.Env
	DB    *kv.DB // whose transactions are coordinated on this node
	Node  kv.NodeID
	Name  string // of this incarnation of the node, such as "n3/2"
	Clock *hlc.Clock
	// Observer is told what connections do; nil: there is none.
	Observer Observer
	// Schema is told which versions of descriptors transactions use and make; nil: there is none.
	Schema SchemaObserver
	// Announce has all nodes call News soon, this one included or not; nil: there are no others.
	Announce func()
	// Topology says where ranges are; nil: it is not known, and SHOW RANGES names no leaseholders.
	Topology Topology
	// TTL is how long the past can be read.
	TTL time.Duration
	// Flows has parts of queries run on other nodes; nil: all is run here.
	Flows *flow.Flows
}

// Server makes connections, and knows those that are open.
type Server struct {
	cfg       Config
	variables []variable
	catalogs  schema.Cache
	rand      *rand.Rand
	conns     []*Conn // open ones, in the order in which they came
	opened    uint64
	lastRowID int64
	features  map[string]int64 // how often statements used them: see count

	jobs      []*working    // schema changes that this node works on
	watcher   env.Task      // looks for those of silent nodes; nil: there are none
	claims    int           // that were ever made
	announced time.Duration // by the monotonic clock; 0: never
	reminded  bool          // see remind
	refreshes refreshes
}

// NewServer returns the SQL side of a node. It does nothing until a client connects.
func NewServer(cfg Config) *Server {
	s := &Server{cfg: cfg}
	s.catalogs.ReadKnobs(cfg.Env)
	if cfg.Clock != nil && lease.Online(cfg.Env) {
		s.catalogs.Use(&schema.Online{Env: cfg.Env, DB: cfg.DB, Clock: cfg.Clock, Name: cfg.Name, TTL: cfg.TTL, JobID: s.rowID, Loaded: s.watch})
	}
	return s
}

// prepare makes what all connections share.
func (s *Server) prepare() {
	if s.variables == nil {
		s.variables, s.rand = variables(), s.cfg.Env.Rand("sql")
	}
}

// Options are what a client says when it connects.
type Options struct {
	User     string // "" is root
	Database string // "" is defaultdb
	// Settings are session variables by name, which RESET goes back to.
	Settings [][2]string
	// Client names the connection at the client's end, for an Observer.
	Client string
}

// Open makes a connection: 3D000 without the database, 28000 without the user.
func (s *Server) Open(t env.Task, o Options) (*Conn, error) {
	s.prepare()
	s.opened++
	c := newConn(s, s.opened, o)
	if err := c.set("database", &c.session.Database); err != nil {
		return nil, err
	}
	for _, p := range o.Settings {
		if err := c.set(p[0], &p[1]); err != nil {
			return nil, err
		}
		c.defaults[p[0]] = c.values[p[0]]
	}
	if o.User != "" || o.Database != "" { // what is there by itself need not be looked for
		if err := c.admit(t); err != nil {
			return nil, err
		}
	}
	s.conns = append(s.conns, c)
	return c, nil
}

// admit fails if the user or the database does not exist. While another client's transaction has changed the schema and goes on, a login
// does not wait for it: it reads the schema at a time just below that transaction's.
func (c *Conn) admit(t env.Task) error {
	err := c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
		tx.SetWaitPolicy(kv.WaitError)
		return c.admitted(t, tx)
	})
	if e := kv.AsError(err); e != nil && e.Kind == kv.LockConflict {
		if err = c.admitBefore(t, e.Detail.Locks); err != nil { // what is new since then may be meant
			err = c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error { return c.admitted(t, tx) })
		}
	}
	if err != nil {
		return translate(err, false)
	}
	return nil
}

func (c *Conn) admitted(t env.Task, tx *kv.TxnHandle) error {
	cat, err := c.s.catalogs.Open(t, tx, &c.session, nil)
	if err != nil {
		return err
	}
	return cat.Admit()
}

// admitBefore looks at the time just before the transactions began that hold the locks.
func (c *Conn) admitBefore(t env.Task, locks []kv.Lock) error {
	return c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
		ts := tx.ReadTimestamp()
		for _, l := range locks {
			ts = ts.Backward(l.Txn.MinTS.Backward(l.Txn.WriteTS).Prev())
		}
		if err := tx.FixTimestamp(t, ts); err != nil {
			return err
		}
		tx.SetWaitPolicy(kv.WaitError)
		return c.admitted(t, tx)
	})
}

// collect removes what no statement can reach, in a task of its own. If the node dies meanwhile some of it stays.
func (s *Server) collect(garbage []keys.Span) {
	if len(garbage) == 0 {
		return
	}
	s.cfg.Env.Go("sql: remove dropped data", func(t env.Task) {
		for _, g := range garbage {
			for more := true; more; {
				rest, err := s.removeSome(t, g)
				if err != nil {
					return
				}
				if more = !rest.IsPoint(); more {
					g = rest
				}
			}
		}
	})
}

// removeSome deletes the first keys of a span, and returns the rest. No reader minds in how many steps they go, so a transaction, which writes each
// key twice, is only for spans that cross ranges.
func (s *Server) removeSome(t env.Task, g keys.Span) (rest keys.Span, err error) {
	h, request := kv.Header{MaxKeys: kv.DefaultPage}, &kv.DeleteRangeRequest{Key: g.Key, EndKey: g.EndKey}
	for {
		br, err := s.cfg.DB.Batch(t, h, request)
		e := kv.AsError(err)
		switch {
		case e == nil:
			return kv.ResumeOf(br.Responses[0]), nil
		case e.Kind == kv.BatchCrossesRanges:
			err = s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
				br, err := tx.Batch(t, h, request)
				if err == nil {
					rest = kv.ResumeOf(br.Responses[0])
				}
				return err
			})
			return rest, err
		case !e.Ambiguous() || t.Err() != nil:
			return rest, err
		}
	}
}

// split has ranges begin at the keys.
func (s *Server) split(t env.Task, at []keys.Key) error {
	for _, k := range at {
		if _, err := s.cfg.DB.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: k, SplitKey: k}); err != nil {
			return sqlstate.New(sqlstate.RangeUnavailable, "the range cannot be split: %s", err)
		}
	}
	return nil
}

// rowIDEpoch is when unique_rowid began to count, in nanoseconds: as in CockroachDB, so that numbers have its length.
const rowIDEpoch = 1420070400e9

// rowID returns a number that no node gives again: ten microseconds of the hybrid clock, and the node.
func (s *Server) rowID() int64 {
	now := (s.cfg.Clock.Now().Wall - rowIDEpoch) / 10_000
	s.lastRowID = max(s.lastRowID+1, now)
	return s.lastRowID<<15 | int64(s.cfg.Node)&(1<<15-1)
}

// PrintKey prints a key of a table as a path of names and values, by the newest tables that the node has heard of; ok is false if the
// key's is not among them.
func (s *Server) PrintKey(k keys.Key) (text string, ok bool) {
	if t := s.catalogs.Find(k); t != nil {
		return row.Print(t, k), true
	}
	return "", false
}

// String describes the server for people.
func (s *Server) String() string { return fmt.Sprintf("%d SQL connections", len(s.conns)) }
