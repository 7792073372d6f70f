package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"simulacrum/db/gossip"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/version"
	"simulacrum/internal/node/realenv"
	"simulacrum/internal/node/socket"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

var (
	errStopped = errors.New("the node has stopped")
	// ErrDecommissioned is returned by Wait when the node has left its cluster.
	ErrDecommissioned = errors.New("the node was decommissioned")
)

// Node is a node in this process.
type Node struct {
	cfg      Config
	log      *logger
	store    *store
	security *security
	listener net.Listener
	world    *realenv.World
	proc     *realenv.Proc
	routes   atomic.Pointer[map[string]string]
	startup  startup
	founded  bool // this start creates the cluster

	// These fields belong to the event loop.
	server   *server.Server
	draining bool
	relays   map[*relay]struct{}
	leaving  map[kv.NodeID]string // the progress of each decommissioning that this node was asked for
}

// New returns a node that has not started. If l is nil, it will listen on cfg.Listen.
func New(cfg Config, l net.Listener, log func(line string)) *Node {
	n := &Node{cfg: cfg, listener: l, log: &logger{print: log}, relays: map[*relay]struct{}{}, leaving: map[kv.NodeID]string{}}
	n.startup.done = make(chan struct{})
	n.world = realenv.NewWorld(realenv.Config{Seed: randomID(), Knobs: withWatermark(cfg.Knobs), Dial: n.dial, Log: func(_, line string) {
		if line != "fatal: "+errStopped.Error() && line != "fatal: "+ErrDecommissioned.Error() {
			log(line)
		}
	}})
	n.world.SetClockOffset(cfg.ClockOffset)
	n.routes.Store(&cfg.Routes)
	return n
}

// Start opens the store, joins or creates a cluster if the store is empty, and returns when the node
// serves. Mistakes of the user, and a full or damaged store, are a *run.UsageError.
func (n *Node) Start(ctx context.Context) error {
	defer close(n.startup.done)
	err := n.start(ctx)
	if err == nil {
		return nil
	}
	n.startup.err = n.store.explain(err)
	if n.proc != nil {
		n.proc.Kill(errStopped)
	}
	// A new store has served no client. That of a joined node stays, since the cluster has issued its ID.
	if n.store != nil && n.store.wasEmpty && (n.founded || !n.store.hasIdentityFile()) {
		n.store.discard()
	}
	n.Close()
	return n.startup.err
}

func (n *Node) start(ctx context.Context) (err error) {
	if n.security, err = nodeSecurity(&n.cfg); err != nil {
		return err
	}
	address, err := n.cfg.listenAddress()
	if err != nil {
		return err
	}
	if n.store, err = openStore(n.cfg.Store); err != nil {
		return err
	}
	if err := n.listen(address); err != nil {
		return err
	}
	listening := time.Now()
	go n.serve()
	if err := n.identify(ctx); err != nil {
		return err
	}
	cfg, err := n.serverConfig()
	if err == nil && !n.store.Bootstrapped {
		err = n.store.bootstrap(cfg, n.cfg.Knobs)
	}
	if err != nil {
		return err
	}
	n.proc = n.world.StartIn(n.store.path(engineFolder), n.Address(), func(env.Env) {})
	if err := n.call(ctx, func(t env.Task) error { return n.startServer(t, cfg) }); err != nil {
		return err
	}
	if n.founded {
		if err := n.checkNotExpected(ctx, listening); err != nil {
			return err
		}
	}
	if _, err := os.Stat(n.store.path(PasswordFile)); err == nil && n.store.Encrypted {
		n.log.printf("warning: %s is not encrypted; note the password, and remove the file", n.store.path(PasswordFile))
	}
	return nil
}

func (n *Node) startServer(t env.Task, cfg server.Config) (err error) {
	n.server, err = server.Start(t, n.proc, cfg)
	if err != nil {
		return err
	}
	n.proc.Go("node: watch", n.watch)
	return n.ensurePassword(t)
}

// passwordSetKey marks an engine whose cluster has had its first password for root.
var passwordSetKey = keys.StoreKey("root-password-set")

// ensurePassword sets root's first password. The engine records that too, so that an older copy of
// the identity file cannot cause a second one.
func (n *Node) ensurePassword(t env.Task) error {
	engine := n.server.Engine()
	if _, done, err := engine.Get(passwordSetKey); done || err != nil {
		return err
	}
	if n.store.NeedsPassword {
		if _, err := n.resetPassword(t); err != nil {
			return err
		}
	}
	b := engine.NewBatch()
	b.Put(passwordSetKey, nil)
	return engine.CommitDurably(t, b, "node: password set")
}

// listen opens the port, and settles the advertised address.
func (n *Node) listen(address *net.TCPAddr) (err error) {
	if n.listener == nil {
		if n.listener, err = net.Listen("tcp", address.String()); err != nil {
			return &run.UsageError{What: err.Error(), Remedy: "choose another address with -listen"}
		}
	}
	host, _, _ := net.SplitHostPort(n.cfg.Listen)
	_, port, _ := net.SplitHostPort(n.listener.Addr().String())
	n.cfg.Advertise = cmp.Or(n.cfg.Advertise, net.JoinHostPort(host, port))
	return n.security.checkAddress(n.cfg.Advertise)
}

// identify assigns a new store to a cluster, and checks that an old one is not pointed at another cluster.
func (n *Node) identify(ctx context.Context) error {
	s := n.store
	peers := slices.DeleteFunc(slices.Clone(n.cfg.Join), func(a string) bool { return a == n.Address() })
	switch {
	case s.Node != 0:
		return cmp.Or(n.cfg.checkAgainst(s), n.checkPeers(peers, peerCheckTime))
	case len(n.cfg.Join) == 0:
		s.identity = identity{Node: 1, Cluster: n.cfg.newCluster(), NeedsPassword: true}
		n.founded = true
		n.log.print("creating a new cluster, because the store is empty and there is no -join")
	case len(peers) == 0:
		return s.refuse("the store is empty, and -join names only this node", "drop -join to create a cluster")
	default:
		joined, err := n.join(ctx, peers)
		if err != nil {
			return err
		}
		s.identity = identity{Node: joined.Node, Cluster: joined.Cluster, JoinVersion: joined.Version}
	}
	s.Encrypted = len(n.cfg.StoreKeys) > 0
	if err := n.cfg.checkAgainst(s); err != nil {
		return err
	}
	return s.save()
}

func (n *Node) serverConfig() (server.Config, error) {
	c := n.store.Cluster
	cfg := server.Config{
		NodeID: n.store.Node, Cluster: gossip.ClusterID(c.ID), MaxOffset: c.MaxOffset, Placement: c.Placement, Isolation: c.Isolation,
		Join: n.cfg.Join, Locality: n.cfg.Locality, StoreKeys: n.cfg.StoreKeys, RequirePasswords: !n.cfg.Trust,
		Admitted: n.admitted, Activating: n.store.raiseFormat, WaitingForClock: n.waitingForClock,
		Decommissioned: func() {
			n.store.Decommissioned = true
			n.proc.Fatal(cmp.Or(n.store.save(), ErrDecommissioned))
		},
	}
	if n.store.Node > c.Founders {
		cfg.JoinVersion = cmp.Or(n.store.JoinVersion, version.V1)
	}
	if c.Dialect != "" {
		cfg.SessionDefaults = [][2]string{{"dialect", c.Dialect}}
	}
	if n.cfg.Journal != "" {
		file, err := os.OpenFile(n.cfg.Journal, os.O_WRONLY|os.O_APPEND, 0)
		if err != nil {
			return cfg, err
		}
		cfg.Observer = journalWriter{file, func(err error) { n.proc.Fatal(err) }}
	}
	var err error
	cfg.Ranges, err = c.initialRanges()
	return cfg, err
}

// call runs fn in a task of the node and waits for it. The task is canceled with the context.
func (n *Node) call(ctx context.Context, fn func(env.Task) error) error {
	result := make(chan error, 1)
	n.proc.Post(func() {
		n.proc.Go("node: call", func(t env.Task) {
			defer context.AfterFunc(ctx, func() { n.proc.Post(func() { t.Cancel(ctx.Err()) }) })()
			result <- fn(t)
		})
	})
	select {
	case err := <-result:
		return err
	case <-n.proc.Done():
		return n.proc.Reason()
	}
}

// resetPassword sets a random password for root, and passes it to the store.
func (n *Node) resetPassword(t env.Task) (string, error) {
	c, err := client.Open(t, n.server.RPC(), n.Address(), conn.Options{})
	if err != nil {
		return "", err
	}
	defer c.Close()
	password := rand.Text() // letters and digits only
	if _, err := c.Exec(t, "ALTER ROLE root LOGIN PASSWORD '"+password+"' VALID UNTIL 'infinity'"); err != nil {
		return "", fmt.Errorf("setting the password of root: %w", err)
	}
	if err := n.store.savePassword(password); err != nil {
		return "", err
	}
	n.store.NeedsPassword = false
	return password, n.store.save()
}

// dial connects to another node of the cluster.
func (n *Node) dial(peer string) (net.Conn, error) {
	address := peer
	if routes := *n.routes.Load(); routes != nil {
		if address = routes[peer]; address == "" {
			return nil, env.ErrRefused
		}
	}
	c, err := n.security.dial(address, socket.Hello{From: n.Address(), To: peer, Cluster: n.store.Cluster.ID})
	if err != nil && isRefusal(err) {
		n.log.limited("cannot connect to %s: %v", peer, err)
	}
	return c, err
}

// ID returns the node's ID.
func (n *Node) ID() kv.NodeID { return n.store.Node }

// Founded reports whether Start has created a cluster.
func (n *Node) Founded() bool { return n.founded }

// Address returns the advertised address.
func (n *Node) Address() string { return n.cfg.Advertise }

// Stop starts to shut the node down. With drain, it first hands its leases to other nodes.
func (n *Node) Stop(drain bool) {
	n.proc.Post(func() {
		if n.draining {
			return
		}
		n.draining = true
		n.proc.Go("node: stop", func(t env.Task) {
			if drain {
				n.warnOfStop()
				n.server.Drain(t)
			}
			n.server.Stop(t)
			n.proc.Fatal(errStopped)
		})
	})
}

// Wait returns when the node has ended, and calls Close. The error is nil after Stop, and a
// *run.UsageError if the store is full or damaged.
func (n *Node) Wait() error {
	<-n.proc.Done()
	n.Close()
	if err := n.proc.Reason(); err != errStopped {
		return n.store.explain(err)
	}
	return nil
}

// Close ends the node at once, as a crash would, and releases its port and its store.
func (n *Node) Close() {
	if n.listener != nil {
		n.listener.Close()
	}
	if n.proc != nil {
		n.proc.Kill(errStopped)
	}
	if n.store != nil {
		n.store.unlock()
	}
}
