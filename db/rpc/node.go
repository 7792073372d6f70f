package rpc

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/sim/env"
)

var (
	knobPingInterval = &env.Knob{Name: "rpc.ping_interval", Default: int64(time.Second), Min: int64(100 * time.Millisecond), Max: int64(5 * time.Second),
		Time: true, Doc: "time between pings of a connection"}
	knobPingTimeout = &env.Knob{Name: "rpc.ping_timeout", Default: int64(2 * time.Second), Min: int64(1500 * time.Millisecond), Max: int64(20 * time.Second),
		Time: true, Doc: "a connection that is silent for this long after a ping is closed"}
	knobIdle = &env.Knob{Name: "rpc.idle", Default: int64(time.Minute), Min: int64(2 * time.Second), Max: int64(time.Hour),
		Time: true, Doc: "a connection unused for this long is closed"}
	knobBackoffMin = &env.Knob{Name: "rpc.backoff_min", Default: int64(50 * time.Millisecond), Min: int64(time.Millisecond), Max: int64(time.Second),
		Time: true, Doc: "time until the next attempt to connect, after the first failure"}
	knobBackoffMax = &env.Knob{Name: "rpc.backoff_max", Default: int64(time.Second), Min: int64(10 * time.Millisecond), Max: int64(30 * time.Second),
		Time: true, Doc: "time until the next attempt to connect, after many failures"}
	knobMaxCalls = &env.Knob{Name: "rpc.max_calls", Default: 1024, Min: 16, Max: 1 << 20,
		Doc: "calls of one kind that a server has in progress at most"}
	knobMaxBytes = &env.Knob{Name: "rpc.max_bytes", Default: 128 << 20, Min: 1 << 20, Max: 1 << 34,
		Doc: "bytes of requests of one kind that a server has in progress at most"}
	knobMaxHeld = &env.Knob{Name: "rpc.max_held", Default: 1024, Min: 16, Max: 1 << 20,
		Doc: "maximum frames that are buffered while a connection is established"}
	knobOffsetCheck = &env.Knob{Name: "rpc.offset_check", Default: 1, Min: 0, Max: 1,
		Doc: "1: a node exits if its clock is too far from those of most peers"}
	knobOffsetPercent = &env.Knob{Name: "rpc.offset_percent", Default: 80, Min: 50, Max: 100,
		Doc: "the clock distance at which a node exits, in percent of the maximum offset"}
)

// Knobs lists the tunables of the room.
func Knobs() []*env.Knob {
	return []*env.Knob{knobPingInterval, knobPingTimeout, knobIdle, knobBackoffMin, knobBackoffMax,
		knobMaxCalls, knobMaxBytes, knobMaxHeld, knobOffsetCheck, knobOffsetPercent}
}

// Rare points of the room.
const (
	ProbeOverloaded   env.Probe = "rpc: refused a call, overloaded"
	ProbeExpired      env.Probe = "rpc: call arrived after its deadline"
	ProbeClockRefused env.Probe = "rpc: clock reading refused"
	ProbePingTimeout  env.Probe = "rpc: half-open connection closed"
	ProbeLateAnswer   env.Probe = "rpc: answer to a call that was given up"
	ProbeLostCall     env.Probe = "rpc: connection broke under a call"
	ProbeStreamSilent env.Probe = "rpc: half-open connection with streams closed"
)

// Probes lists the rare points of the room.
func Probes() []env.Probe {
	return []env.Probe{ProbeOverloaded, ProbeExpired, ProbeClockRefused, ProbePingTimeout, ProbeLateAnswer, ProbeLostCall, ProbeStreamSilent}
}

// Handler answers a request. t is the task of the call and has its deadline. The
// request and the answer are immutable. A nil answer leaves the caller in doubt.
type Handler func(t env.Task, from string, request env.Message) env.Message

// OnewayHandler takes a one-way message, in a callback.
type OnewayHandler func(from string, m env.Message)

// Node is one process's end of all calls.
type Node struct {
	parts map[env.Conn][]byte // of frames that are still arriving; looked up only
	e     env.Env
	clock *hlc.Clock
	name  string
	rand  *rand.Rand // of backoff

	pingInterval, pingTimeout, idle time.Duration
	backoffMin, backoffMax          time.Duration
	maxCalls, maxHeld               int
	maxBytes                        int64

	kinds    [256]*Kind
	handlers [256]Handler
	oneways  [256]OnewayHandler

	onClosed      func(peer string)              // may be nil
	onReconnected func(peer string, class Class) // may be nil

	streams    map[uint8]StreamHandler // by kind
	lastStream uint64                  // the ID of the last that was opened here
	accepted   map[env.Conn]*accepted  // connections of others that are watched

	peers   map[string]*peer
	ordered []*peer // by name
	// measuredPeers are those of them whose clocks were measured of late, by name: in the
	// end a node has talked to everybody, and should not look at all of them each second.
	measuredPeers []*peer
	calls         callTable
	load          map[loadKey]*load // looked up only
	stats         Stats
	stopped       bool
}

// load is what a server has in progress of one kind. Each kind has limits of its
// own: were they shared, calls of clients that wait for other nodes could keep the
// calls of those nodes out, which wait for nobody.
type load struct {
	calls     int
	bytes     int64
	unlimited bool // only the limit on bytes applies: see Kind.Unblocks
}

type loadKey struct {
	kind     uint8
	urgent   bool
	unblocks bool
}

// loadOf returns the load that a request counts toward.
func (n *Node) loadOf(f *frame) *load {
	key := loadKey{kind: f.kind, urgent: n.kinds[f.kind].isUrgent(f.payload)}
	if unblocks := n.kinds[f.kind].Unblocks; unblocks != nil {
		key.unblocks = unblocks(f.payload)
	}
	if n.load[key] == nil {
		n.load[key] = &load{unlimited: key.unblocks}
	}
	return n.load[key]
}

// Stats counts what happened since the node was made.
type Stats struct {
	Calls, Served, Oneways                int64 // calls made, requests handled, one-way messages sent
	Frames                                int64 // of streams, sent
	Dials, Broken                         int64 // connections begun, and ended by a fault
	Overloaded, Expired, Dropped          int64 // requests refused for load or lateness, one-way messages not sent
	ClockRefused, PingTimeouts, LateReply int64
}

// New returns the node of a process. It accepts nothing until Listen. A client
// outside the cluster has no clock (nil): it gives out no readings and takes none
// in, so that it does not carry the time of a stray node to the others.
func New(e env.Env, clock *hlc.Clock) *Node {
	return &Node{
		e: e, clock: clock, name: e.Name(), rand: e.Rand("rpc.backoff"),
		pingInterval: env.Duration(e, knobPingInterval), pingTimeout: env.Duration(e, knobPingTimeout),
		idle:       env.Duration(e, knobIdle),
		backoffMin: env.Duration(e, knobBackoffMin), backoffMax: env.Duration(e, knobBackoffMax),
		load: map[loadKey]*load{}, maxCalls: int(e.Knob(knobMaxCalls)), maxBytes: e.Knob(knobMaxBytes), maxHeld: int(e.Knob(knobMaxHeld)),
		peers: make(map[string]*peer),
	}
}

// Stats is what happened so far.
func (n *Node) Stats() Stats { return n.stats }

// Handle has calls of kind k answered by h.
func (n *Node) Handle(k *Kind, h Handler) {
	n.register(k)
	n.handlers[k.ID] = h
}

// HandleOneway has one-way messages of kind k given to h.
func (n *Node) HandleOneway(k *Kind, h OnewayHandler) {
	n.register(k)
	n.oneways[k.ID] = h
}

func (n *Node) register(k *Kind) {
	if old := n.kinds[k.ID]; old != nil && old != k || k.ID == 0 {
		panic(fmt.Sprintf("rpc: kind %d of %s is 0 or taken", k.ID, k.Name))
	}
	n.kinds[k.ID] = k
}

// Listen begins to accept connections.
func (n *Node) Listen() {
	n.e.Listen(func(env.Conn) env.Handler {
		if n.stopped {
			return nil
		}
		return (*server)(n)
	})
}

// Stop closes the connections to all peers and makes no new ones. Calls in
// progress end.
func (n *Node) Stop() {
	n.stopped = true
	for _, p := range n.ordered {
		for _, l := range p.links {
			if l.conn != nil {
				l.conn.close(ErrStopped)
			}
		}
	}
}

// peer finds or makes the state about a peer.
func (n *Node) peer(name string) *peer {
	p := n.peers[name]
	if p == nil {
		p = &peer{name: name}
		for c := range p.links {
			p.links[c] = &link{node: n, peer: p, class: Class(c)}
		}
		n.peers[name] = p
		i := sort.Search(len(n.ordered), func(i int) bool { return n.ordered[i].name >= name })
		n.ordered = append(n.ordered, nil)
		copy(n.ordered[i+1:], n.ordered[i:])
		n.ordered[i] = p
	}
	return p
}

// Healthy reports that a connection to the peer stands and answered of late. To a
// peer that was never called, or not for long, there is none.
func (n *Node) Healthy(to string) bool {
	if to == n.name {
		return true
	}
	p := n.peers[to]
	if p == nil {
		return false
	}
	return slices.ContainsFunc(n.pingedLinks(p), func(l *link) bool {
		c := l.conn
		return c != nil && c.ready && n.e.Mono()-c.heardAt < n.pingInterval+n.pingTimeout
	})
}

// pingedLinks returns the links that show whether p is healthy: the system link, or all links of
// a client, which dials no system connection unless it has calls of that class.
func (n *Node) pingedLinks(p *peer) []*link {
	if n.clock == nil {
		return p.links[:]
	}
	return p.links[:System+1]
}

// Failing reports that the last attempt to connect failed, or the last connection
// broke, and that none stands now.
func (n *Node) Failing(to string) bool {
	p := n.peers[to]
	return p != nil && slices.ContainsFunc(n.pingedLinks(p), func(l *link) bool { return l.failures > 0 })
}

// Release says that the caller has no more use for the connection to a peer. If nobody else
// uses it soon, it is closed, long before it would be for being idle. It applies to the system
// connection of a node, and to all connections of a client.
func (n *Node) Release(to string) {
	p := n.peers[to]
	if p == nil {
		return
	}
	p.links[System].wantedAt = n.e.Mono() - redialFor*n.pingInterval
	for _, l := range n.pingedLinks(p) {
		if c := l.conn; c != nil {
			c.usedAt = min(c.usedAt, n.e.Mono()-n.idle+releaseWithin*n.pingInterval)
		}
	}
}

// releaseWithin is how many pings a connection that was released has for others to use it.
const releaseWithin = 3

// Connect begins to connect to a peer, so that its health becomes known, or says that the
// connection which stands is of use, so that it is not closed for having nothing to carry.
func (n *Node) Connect(to string) {
	if to == n.name {
		return
	}
	if c, err := n.peer(to).links[System].get(); err == nil {
		c.usedAt = n.e.Mono()
	}
}
