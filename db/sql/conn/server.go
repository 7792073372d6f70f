package conn

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"simulacrum/db/hlc"
	"simulacrum/db/internal/admission"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/internal/gateways"
	"simulacrum/db/sql/internal/notify"
	"simulacrum/db/sql/jobs"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/db/version"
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
	// Announce makes all nodes call News soon. It is nil if there are no other nodes.
	Announce func()
	// Topology says where ranges are; nil: it is not known, and SHOW RANGES names no leaseholders.
	Topology Topology
	// TTL is how long the past can be read.
	TTL time.Duration
	// Flows runs parts of queries on other nodes. If it is nil, everything runs on the gateway.
	Flows *flow.Flows
	// Epochs ties descriptor leases and advisory locks to node liveness. It may be nil.
	Epochs lease.Epochs
	// Admission admits new transactions. It may be nil.
	Admission *admission.Queue
	// Isolation selects the levels of transactions.
	Isolation kv.IsolationPolicy
	// Publish is kvclient.Txns.Publish. If it is nil and levels are honored, each read uses a transaction.
	Publish func(t env.Task, commit hlc.Timestamp) bool
	// ClientClock is the source of now() and its relatives. If it is nil, they use the node's clocks.
	ClientClock ClientClock
	// Defaults precede Options.Defaults in every connection.
	Defaults [][2]string
	// Version is the node's gate, and Members finalizes upgrades. Without both, the newest version is active.
	Version *version.Gate
	Members jobs.Members
}

// Server creates the connections of a node and holds what they share.
type Server struct {
	cfg      Config
	catalogs schema.Cache
	virtual  virtual.Cache
	jobs     *jobs.Registry
	stats    admin.Refresher
	locks    *advisory.Manager
	peers    *gateways.Peers
	notifier notify.Sender
	rand     *rand.Rand              // see random
	latency  *hdrhistogram.Histogram // see Latency

	loginSecret []byte // see schema.LoginSecret; nil before the first login with a password

	conns        []*Conn // open connections, oldest first
	opened       uint64  // number of connections so far
	started      int64   // wall time
	lastRowID    int64
	txidsDeleted int64 // wall time; see deleteOldTxids

	claims           int           // number of claims so far
	announced        time.Duration // time of the last announcement by the monotonic clock, or 0
	announcePending  bool          // a timer will send the next announcement
	placementResumed bool
}

// NewServer returns the SQL server of a node. It does nothing until a client connects.
func NewServer(cfg Config) *Server {
	if cfg.ClientClock == nil {
		cfg.ClientClock = clusterClock{}
	}
	s := &Server{cfg: cfg, started: cfg.Env.Wall(), notifier: notify.Sender{Env: cfg.Env, DB: cfg.DB, Clock: cfg.Clock}}
	s.catalogs.ReadKnobs(cfg.Env)
	s.catalogs.UseGate(cfg.Version)
	s.peers = &gateways.Peers{Env: cfg.Env, Self: cfg.Node}
	s.peers.Directory = cfg.Topology
	listMethod.Handle(s.peers, s.serveList)
	signalMethod.Handle(s.peers, s.serveSignal)
	s.locks = advisory.NewManager(advisory.Config{Env: cfg.Env, DB: cfg.DB, Clock: cfg.Clock, Name: cfg.Name, Epochs: cfg.Epochs, Peers: s.peers})
	stepper, _ := cfg.Observer.(jobs.Stepper)
	s.jobs = jobs.NewRegistry(jobs.Config{
		Env: cfg.Env, DB: cfg.DB, Clock: cfg.Clock, Holder: cfg.Name, Catalogs: &s.catalogs, Announce: s.announce,
		NewSession: func() jobs.Session { return jobSession{newConn(s, 0, Options{})} }, Stepper: stepper, Members: cfg.Members,
	})
	s.stats = admin.Refresher{Env: cfg.Env, Run: func(t env.Task, sql string) error { return s.queryAsRoot(t, "", discardRows, sql) }}
	if cfg.Clock != nil && lease.Online(cfg.Env) {
		s.catalogs.Use(&schema.Online{Env: cfg.Env, DB: cfg.DB, Clock: cfg.Clock, Name: cfg.Name, TTL: cfg.TTL, JobID: s.rowID, Loaded: s.descriptorsLoaded, Epochs: cfg.Epochs})
	}
	return s
}

// random returns the node's random stream for SQL, which is created on first use. It must be
// unpredictable, because UUIDs and the salts and keys of pgcrypto come from it.
func (s *Server) random() *rand.Rand {
	if s.rand == nil {
		s.rand = env.Secrets(s.cfg.Env, "sql")
	}
	return s.rand
}

// Node returns the ID of the gateway.
func (s *Server) Node() uint32 { return uint32(s.cfg.Node) }

// Name returns Config.Name.
func (s *Server) Name() string { return s.cfg.Name }

// Cancel cancels the statement of each open connection whose number equals id in the bits of mask.
func (s *Server) Cancel(id, mask uint64) {
	for _, c := range s.conns {
		if c.id&mask == id {
			c.Cancel()
		}
	}
}

// queryAsRoot runs statements, each as a transaction, in a session of its own.
func (s *Server) queryAsRoot(t env.Task, database string, emit func(*types.Batch) error, statements ...string) error {
	s.opened++
	c := newConn(s, s.opened, Options{Database: database})
	c.internal = true
	defer c.Close(t)
	for _, sql := range statements {
		if err := c.Query(t, sql, rowSink{rows: emit}); err != nil {
			return err
		}
	}
	return nil
}

// Options are what a client says when it connects.
type Options struct {
	User     string // "" is root
	Database string // "" is defaultdb
	// Settings are session variables by name, which RESET goes back to.
	Settings [][2]string
	// Defaults are like Settings, but the defaults stored for the database and the role override them.
	Defaults [][2]string
	// Client names the connection at the client's end, for an Observer.
	Client string

	authenticated bool // User has proved its identity, so Open must not try a similar name
}

// Open creates a connection. It fails with 3D000 if the database does not exist, and with 28000 if the
// user does not.
func (s *Server) Open(t env.Task, o Options) (*Conn, error) {
	s.opened++
	c := newConn(s, s.opened, o)
	o.Settings = withDumpDialect(o.Settings)
	limit := -1
	if err := c.vars.SetDefaults(c.observed.withDefaults(slices.Concat(s.cfg.Defaults, o.Defaults, o.Settings))); err != nil {
		return nil, err
	}
	if o.User != "" || o.Database != "" || c.vars.Schema.User != schema.Root { // the default user and database always exist
		cat, err := c.login(t)
		user, db := schema.TruncateName(o.User), schema.TruncateName(o.Database)
		if o.authenticated {
			user = o.User
		}
		if err != nil && (user != o.User || db != o.Database) {
			o.User, o.Database = user, db // as the PostgreSQL dialect has created them
			return s.Open(t, o)
		}
		if err == nil {
			limit = schema.AccessOf(cat).ConnectionLimit(c.vars.LoginUser())
			err = c.applyStoredDefaults(cat, o.Settings)
		}
		if err != nil {
			return nil, err
		}
	}
	c.vars.Report(true, func(string, string) {}) // later reports are relative to these values
	s.conns = append(s.conns, c)
	c.locks.Open()
	if err := (guard{c, t}).checkConnectionLimit(limit); err != nil {
		c.Close(t)
		return nil, err
	}
	return c, nil
}

// withDumpDialect selects the PostgreSQL dialect for pg_dump, which cannot read the catalogs of the
// default one. The client's own settings come later, and so take precedence.
func withDumpDialect(client [][2]string) [][2]string {
	if slices.Contains(client, [2]string{"application_name", "pg_dump"}) {
		return append([][2]string{{"dialect", "postgresql"}}, client...)
	}
	return client
}

// login checks the user and the database, and returns the catalog that it has read. It does not wait for
// an open transaction that has changed the schema, but reads below its timestamp. It does wait for a staging
// one, whose change may have been acknowledged.
func (c *Conn) login(t env.Task) (cat *schema.Catalog, err error) {
	check := func(tx *kv.TxnHandle) (err error) {
		if cat, err = c.s.catalogs.Open(t, tx, &c.vars.Schema, nil); err != nil {
			return err
		}
		c.vars.FollowCluster(cat)
		return c.admitUser(cat)
	}
	err = c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
		tx.SetWaitPolicy(kv.WaitError)
		return check(tx)
	})
	if e := kv.AsError(err); e != nil && e.Kind == kv.LockConflict {
		if !e.MetStagingTxn() {
			err = c.checkLoginBefore(t, e.Detail.Locks, check)
		}
		if err != nil { // the user or database may be newer
			err = c.s.cfg.DB.Txn(t, check)
		}
	}
	if err != nil {
		return nil, translate(err, false)
	}
	return cat, nil
}

// checkLoginBefore reads at a time before the holders of the locks started.
func (c *Conn) checkLoginBefore(t env.Task, locks []kv.Lock, check func(*kv.TxnHandle) error) error {
	return c.s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) error {
		ts := tx.ReadTimestamp()
		for _, l := range locks {
			ts = ts.Backward(l.Txn.MinTS.Backward(l.Txn.WriteTS).Prev())
		}
		if err := tx.FixTimestamp(t, ts); err != nil {
			return err
		}
		tx.SetWaitPolicy(kv.WaitError)
		return check(tx)
	})
}

// rowIDEpoch is the origin of unique_rowid in nanoseconds. It is that of CockroachDB, so that values
// have the same length.
const rowIDEpoch = 1420070400e9

// rowID returns a value that is unique in the cluster: the hybrid clock in units of 10 µs, and the node ID.
func (s *Server) rowID() int64 {
	now := (s.cfg.Clock.Now().Wall - rowIDEpoch) / 10_000
	s.lastRowID = max(s.lastRowID+1, now)
	return s.lastRowID<<15 | int64(s.cfg.Node)&(1<<15-1)
}

// PrintKey prints a table key as a path of names and values. ok is false if the node does not know the table.
func (s *Server) PrintKey(k keys.Key) (text string, ok bool) {
	if t := s.catalogs.Find(k); t != nil {
		return row.Print(t, k), true
	}
	return "", false
}

// TableOf returns the newest descriptor that the server has for the table of a key, or nil.
func (s *Server) TableOf(k keys.Key) *catalog.Table { return s.catalogs.Find(k) }

// String describes the server for people.
func (s *Server) String() string { return fmt.Sprintf("%d SQL connections", len(s.conns)) }
