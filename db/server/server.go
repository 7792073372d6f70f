package server

import (
	"fmt"
	"time"

	"simulacrum/db/gossip"
	"simulacrum/db/hlc"
	"simulacrum/db/internal/admission"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/liveness"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/rpc"
	"simulacrum/db/session"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/pgwire"
	"simulacrum/db/storage"
	"simulacrum/db/storage/crypt"
	"simulacrum/db/store"
	"simulacrum/db/version"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Config is what a node needs to know before it can ask anybody.
type Config struct {
	NodeID    kv.NodeID
	MaxOffset time.Duration // how far two clocks of the cluster differ at most
	// Ranges are those that a new cluster begins with, the first of which holds the
	// index of all. A node whose disk is empty writes its part of them.
	Ranges []*kv.RangeDescriptor
	// Initial holds the data that some of Ranges begin with. It may be nil.
	Initial map[kv.RangeID]store.InitialData
	// Cluster tells this cluster from others that it could reach by mistake.
	Cluster gossip.ClusterID
	// Join are the endpoints of some nodes, the own one among them or not. One that is up
	// is enough to learn of all others.
	Join     []string
	Locality placement.Locality
	// Placement is what is wanted of all ranges, until an operator wants something else: see
	// Configure. It is the same for all nodes, and text as placement.ParseLayout reads it.
	Placement string
	Observer  replica.Observer    // may be nil
	Schema    conn.SchemaObserver // is told of the descriptors that transactions use and make; may be nil
	Clients   conn.Observer       // is told what the connections of SQL clients do; may be nil
	// RaftInterceptors and InterceptAttempts let a simulator forge, drop and delay messages. Both are
	// nil on real nodes.
	RaftInterceptors  replica.Interceptors
	InterceptAttempts kvclient.Interceptor
	// NewBoundaryFilter lets a simulator give each engine a filter. It is nil on real nodes.
	NewBoundaryFilter func() storage.BoundaryFilter
	// Decommissioned is called when the node has found that it does not belong to the
	// cluster any more, and has stopped. It may be nil.
	Decommissioned func()
	// StoreKeys turn on encryption at rest. The first is the current store key, and the others are
	// earlier ones that the disk may still use.
	StoreKeys []crypt.Key
	// MoreDisks are the node's disks after that of its environment. Each disk holds one store.
	MoreDisks []vfs.FS
	// RequirePasswords makes all users of the PostgreSQL protocol authenticate, including root. The
	// internal SQL protocol is always trusted, so only nodes and operators may reach the RPC port.
	RequirePasswords bool
	// Isolation selects the levels of SQL transactions.
	Isolation kv.IsolationPolicy
	// ClientClock is the time that SQL shows to clients. It may be nil.
	ClientClock conn.ClientClock
	// SessionDefaults are the session variables of SQL clients, unless they or their roles set others.
	SessionDefaults [][2]string

	// JoinVersion is the version of the member that admitted this node, read after the admission. It is
	// 0 for the initial nodes, which use the knob cluster.version.
	JoinVersion version.Version
	// Admitted returns all node IDs that were issued. A finalization must know of nodes that have no
	// liveness record yet. It may be nil in a cluster that is never upgraded.
	Admitted func(env.Task) ([]kv.NodeID, error)
	// NewestVersion, if not 0, makes the node support no later version, like an older build.
	NewestVersion version.Version
	// Activating is called before a version is stored, also at each start. It may be nil.
	Activating func(version.Version) error
	// WaitingForClock is called with the time for which Start waits until the clock has passed the
	// timestamps of the previous process. It may be nil.
	WaitingForClock func(time.Duration)
}

// Server is one incarnation of a node.
type Server struct {
	bulky     []bulkyRange
	env       env.Env
	cfg       Config
	clock     *hlc.Clock
	gate      version.Gate
	disks     []*localStore
	rpc       *rpc.Node
	router    *kvclient.Router
	txns      *kvclient.Txns
	admission *admission.Queue // nil if admission control is off
	db        *kv.DB           // for what the node does by itself
	sessions  *session.Gateway
	sql       *conn.Server
	flows     *flow.Flows
	first     *kv.RangeDescriptor // the range that holds the index, as gossip says
	gossip    *gossip.Gossip
	liveness  *liveness.Liveness
	peers     peers
	rollback  *rollbackGuard // nil without storage.WatermarkKnob
	stores    stores
	layout    *placement.Layout // of all ranges, as gossip says; nil: it has not said so yet
	wanted    *placement.Layout // layout.Effective()
	wantedAt  hlc.Timestamp     // the version of that
	asking    bool              // it reads that, since gossip has not said so
	follow
	tableSplits tableSplits
	far         map[kv.TxnID]int // requests to other regions, by transactions of SQL clients; looked up only
	stopping    bool
	closing     bool                   // nothing is served any more, and nothing written
	ended       *env.Promise[struct{}] // resolved when Stop returns; nil until the first call of Stop

	started         bool          // Start has returned
	unwinding       bool          // a store has failed, and its caller has not reached Guard yet
	incarnation     int64         // of the process
	lastIncarnation uint32        // of any store on a node with several disks
	clockBound      hlc.Timestamp // the latest that is durable
}

// Start boots the node on its disk and returns when it serves. An error means that a disk cannot be
// used. With a *version.UnsupportedError, no file has changed.
func Start(t env.Task, e env.Env, cfg Config) (*Server, error) {
	s := &Server{cfg: cfg, first: cfg.Ranges[0], clock: hlc.NewClock(e, cfg.MaxOffset), admission: admission.New(e)}
	err := s.openDisks(t, e)
	if err != nil {
		return nil, err
	}
	e = s.env
	if err := s.startRollbackGuard(t); err != nil {
		return nil, err
	}
	if err := s.waitForClock(t); err != nil {
		return nil, err
	}
	s.rpc = rpc.New(e, s.clock)
	s.peers.init(cfg.NodeID, e.Name(), s.commitToAll)
	for _, d := range s.disks {
		if err := s.peers.load(d.engine, cfg.NodeID); err != nil {
			return nil, err
		}
	}
	// The router is younger than the store, because it delivers to the store as well.
	anywhere := (*anywhere)(s)
	txns := kvclient.NewTxns(e, s.clock, anywhere, cfg.NodeID)
	room := replica.ReadTunables(e).MaxCommandBytes
	txns.Fit(room)
	s.txns = txns
	s.db = kv.NewDB(anywhere, 1).WithTxns(txns).WithRoom(room)
	if err := s.openStores(t); err != nil {
		return nil, err
	}
	if o, ok := cfg.Observer.(replica.RuleObserver); ok {
		txns.CheckRules(o.RuleBroken)
	}
	if o, ok := cfg.Observer.(kvclient.Observer); ok {
		txns.Observe(o)
	}
	batches := kvclient.NewTransport(e, s.rpc, cfg.NodeID, kv.SenderFunc(s.send), s.peers.address)
	s.router = kvclient.NewRouter(e, regional{batches, s}, kvclient.Config{
		Self: cfg.NodeID, FirstRange: s.firstRange, Clock: s.clock, Intercept: cfg.InterceptAttempts,
		Ahead:       func(k keys.Key) bool { return s.wanted != nil && s.wanted.Ahead(k) },
		Nodes:       func() []kv.NodeID { return s.peers.ids },
		WatchLeases: true,
	})
	kvclient.ServeStore(e, s.rpc, kv.SenderFunc(s.admitAndSend))
	kvclient.ServeProxy(e, s.rpc, kv.SenderFunc(s.admitAndSend), batches)
	kvclient.ServeGateway(e, s.rpc, kv.SenderFunc(s.sendViaGateway))
	s.sessions = session.Serve(e, s.rpc, txns, cfg.NodeID, s.incarnation)
	s.flows = flow.Serve(flow.Config{Env: e, RPC: s.rpc, DB: s.db, Node: cfg.NodeID, Address: s.peers.address, Holder: s.router.Holder, Forget: s.router.Forget})
	s.sql = conn.NewServer(conn.Config{Env: e, DB: s.db, Node: cfg.NodeID, Clock: s.clock, Observer: cfg.Clients, Schema: cfg.Schema, Isolation: cfg.Isolation, ClientClock: cfg.ClientClock,
		Name: fmt.Sprintf("%s/%d", e.Name(), s.incarnation), Announce: s.announceSchema, Topology: (*topology)(s), Defaults: cfg.SessionDefaults,
		Flows: s.flows, TTL: store.TTL(e), Epochs: (*epochs)(s), Admission: s.admission, Publish: txns.Publish,
		Version: &s.gate, Members: (*allMembers)(s)})
	s.sql.Serve(s.rpc)
	pgwire.Register(pgwire.Config{Env: e, RPC: s.rpc, SQL: s.sql, Address: s.peers.address, RequirePasswords: cfg.RequirePasswords})
	s.serveTransport()
	s.rpc.Handle(versionKind, s.serveVersion)
	s.startGossip()
	s.startLiveness()
	s.rpc.Listen()
	e.Go("server: clock check", s.watchClock)
	e.Go("server: clock bound", s.keepClockBound)
	s.started = true
	return s, nil
}

// firstRange is the newest descriptor that is known here of the range that holds the index.
// One's own replica of it may be left over from before it went elsewhere.
func (s *Server) firstRange() *kv.RangeDescriptor {
	if r := s.Replica(s.first.RangeID); r != nil && r.Desc().Generation >= s.first.Generation {
		return r.Desc()
	}
	return s.first
}

func (s *Server) send(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	br := s.sendToStore(t, ba)
	s.liveness.Served(ba, br)
	return br
}

// anywhere is a server as the kv.RangeSender of the store's own batches, of transactions and of SQL.
type anywhere Server

// Send implements kv.Sender.
func (s *anywhere) Send(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	return s.router.Send(t, ba)
}

// SendWithin implements kv.RangeSender.
func (s *anywhere) SendWithin(t env.Task, ba *kv.BatchRequest) (*kv.BatchResponse, bool) {
	return s.router.SendWithin(t, ba)
}

func (s *Server) sendViaGateway(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	if s.stopping {
		return kv.ErrorResponse(kv.Errorf(kv.NodeUnavailable, "n%d is stopping", s.cfg.NodeID))
	}
	via := *ba
	via.Gateway = s.cfg.NodeID
	return s.router.Send(t, &via)
}

// clockCheckEvery is how often a node compares its clock with those of its peers.
const clockCheckEvery = time.Second

// watchClock ends the node when its clock has strayed from those of most others.
func (s *Server) watchClock(t env.Task) {
	for s.connect(); t.Sleep(clockCheckEvery) == nil; s.connect() {
		if err := s.rpc.CheckOffsets(); err != nil {
			s.env.Probe(probeClockStrayed)
			s.env.Fatal(err)
		}
	}
}

// Store returns the node's first store that is online. See also Stores and StoreOf.
func (s *Server) Store() *store.Store { return s.anyOnline().store }

// Engine returns the engine of Store.
func (s *Server) Engine() *storage.Engine { return s.anyOnline().engine }

// Env is what the node's process runs on.
func (s *Server) Env() env.Env { return s.env }

// SQL is the node as a gateway for SQL.
func (s *Server) SQL() *conn.Server { return s.sql }

// Flows are the parts of queries that nodes run for each other.
func (s *Server) Flows() *flow.Flows { return s.flows }

// DB is a handle whose transactions this node coordinates.
func (s *Server) DB() *kv.DB { return s.db }

// RPC returns the node's endpoint. A stream that it opens to Env().Name() stays in the process.
func (s *Server) RPC() *rpc.Node { return s.rpc }

// Clock is the node's hybrid clock.
func (s *Server) Clock() *hlc.Clock { return s.clock }

// Router returns the sender below the node's transaction coordinators.
func (s *Server) Router() kv.Sender { return s.router }

// String describes the node for people.
func (s *Server) String() string {
	text := fmt.Sprintf("n%d at %s\n", s.cfg.NodeID, s.clock.Last())
	for _, d := range s.disks {
		if d.failure != nil {
			text += fmt.Sprintf("s%d is offline: %v\n", d.id, d.failure)
		} else {
			text += fmt.Sprintf("%s\n%s", d.engine, d.store)
		}
	}
	return text
}
