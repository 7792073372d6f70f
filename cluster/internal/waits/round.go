package waits

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// Cluster is implemented by cluster.Cluster.
type Cluster interface {
	nemesis.Target
	Sim() *sim.Sim
	ServerOf(id kv.NodeID) *server.Server
}

// Endpoint is a process in which a session can run.
type Endpoint struct {
	Process env.Process
	RPC     *rpc.Node
	DB      *kv.DB
}

// Config describes the cluster under test.
type Config struct {
	Cluster Cluster
	// Machines are those of the nodes 1, 2 and so on.
	Machines []*sim.Machine
	// Clients names the machines that the test may use and crash. Each runs one session at a time.
	Clients []string
	// Connect returns the process of a client, whose DB then uses only the given gateway.
	Connect func(client, gateway string) Endpoint
	// CatchUp returns a function that reports whether all replicas have applied what any has applied by now.
	CatchUp   func() (done func() bool)
	MaxOffset time.Duration
	// WeakLevels is set if SQL transactions get the isolation level that they request.
	WeakLevels bool
}

const (
	// pollInterval is how often the test looks at pending calls.
	pollInterval = 100 * time.Millisecond
	// maxLogged is the number of steps that an error lists.
	maxLogged = 150
	// roundTripPercent is the share of rounds before which round trips are counted. The count hardly
	// depends on chance, and its ranges make the rest of the run dearer.
	roundTripPercent = 1
)

// Test runs rounds on one cluster.
type Test struct {
	Config
	model
	round
	sim         *sim.Sim
	rng         *rand.Rand
	nodes       []nemesis.Place
	wrapped     []*server.Server // by node, the incarnation whose transport is intercepted
	unavailable kv.NodeID        // 0 if all nodes are healthy
	lockedKey   keys.Key         // of the latest batch that took a lock on user data
	inserted    int              // the number of rows that sessions were drawn to add
	names       int              // the number of names that schema changes have used
	catalog     catalogWatch
	trips       *tripCounter // nil unless a call is being measured
	calls       int
	events      []event
	violation   error
}

// round is the state of one round.
type round struct {
	sessions          []*session
	faults            []env.Task
	requestFault      requestFault
	requestFaultsLeft int
	disturbed         bool // a fault may have made calls fail
	hadOutage         bool
	ordered           bool // waiters must keep their order
	stallsLeft        int  // commits of schema changes that may still be delayed
	// If recordsLocks is set, the steps of all sessions start one at a time, and locks lists them.
	recordsLocks bool
	locks        lockHistory
	nextArrival  sim.Time
}

// event is a line of the log. It is formatted only after a violation.
type event struct {
	at     sim.Time
	format string
	args   []any
}

// New returns a test of a cluster without data.
func New(cfg Config) *Test {
	s, nodes := cfg.Cluster.Sim(), cfg.Cluster.Topology().Nodes
	x := &Test{Config: cfg, sim: s, rng: s.Rand("waits"), nodes: nodes, wrapped: make([]*server.Server, len(nodes)), lockedKey: key(0)}
	x.bounds = newBounds(s.World(), cfg.MaxOffset)
	return x
}

// Progress returns the number of calls so far, and the first violation.
func (x *Test) Progress() (calls int, violation error) { return x.calls, x.violation }

// Run creates the tables, and runs rounds until there is a violation. t must belong to no node.
func (x *Test) Run(t env.Task) {
	x.require(t, x.failover, "the nodes have not started", func() bool { return len(x.healthyNodes()) == len(x.nodes) })
	x.requireService(t, x.failover, "the start")
	setup := x.addSession(0, x.Clients[0])
	setup.level, setup.ending = serializable, autocommit
	setup.steps = []step{{operation: operation{sql: initialSchema() + x.drawRelatedTables()}}}
	x.recoveredAt = x.sim.Now().Add(x.orphan) // the nodes create the system tables, and spread their leases
	x.finishRound(t)
	for x.violation == nil && t.Err() == nil {
		x.interceptTransports()
		if x.changers > 0 {
			x.requireSettledSchema(t)
		}
		if !x.hadOutage && x.chance(roundTripPercent) {
			x.requireFewRoundTrips(t)
		}
		if x.hadOutage {
			x.drawInspection()
		} else {
			x.drawRound()
		}
		x.finishRound(t)
	}
}

// finishRound judges the round until all its sessions and faults have ended, and have no more effect.
func (x *Test) finishRound(t env.Task) {
	busy := func(s *session) bool { return !s.done || s.pending != nil || x.sim.Now() < s.activeUntil }
	for t.Sleep(pollInterval) == nil {
		x.noteLeadership(x.sim.Now(), x.leaseholdersLead())
		x.report(x.check(x.sim.Now()))
		x.faults = slices.DeleteFunc(x.faults, env.Task.Done)
		if slices.ContainsFunc(x.sessions, busy) && x.violation == nil {
			continue
		}
		x.requestFaultsLeft, x.stallsLeft = 0, 0
		if len(x.faults) == 0 && x.sim.Now() > x.recoveredAt {
			break
		}
	}
	x.report(x.locks.check())
	for _, name := range x.Clients {
		x.Cluster.Start(name)
	}
	_ = t.Sleep(x.prompt) // the gateways release the locks of closed connections
}

// report records the first violation, with the steps that led to it. err may be nil.
func (x *Test) report(err error) {
	if err == nil || x.violation != nil {
		return
	}
	var b strings.Builder
	for _, e := range x.events[max(0, len(x.events)-maxLogged):] {
		fmt.Fprintf(&b, "\n  %s %s", e.at, fmt.Sprintf(e.format, e.args...))
	}
	x.violation = fmt.Errorf("%w\nat %s, after these steps:%s", err, x.sim.Now(), &b)
}

// log records a step. The arguments must not change afterwards.
func (x *Test) log(format string, args ...any) {
	if len(x.events) == 2*maxLogged {
		x.events = slices.Delete(x.events, 0, maxLogged)
	}
	x.events = append(x.events, event{x.sim.Now(), format, args})
	if x.sim.Recording() {
		x.sim.Remark(format, args...)
	}
}

// await reports whether done returns true within a limit.
func (x *Test) await(t env.Task, limit time.Duration, done func() bool) bool {
	for end := x.sim.Now().Add(limit); !done() && x.sim.Now() < end; {
		if err := t.Sleep(pollInterval); err != nil {
			break
		}
	}
	return done()
}

// require reports a violation unless done returns true within a limit.
func (x *Test) require(t env.Task, limit time.Duration, failure string, done func() bool) {
	if !x.await(t, limit, done) {
		x.report(fmt.Errorf("%s within %v", failure, limit))
	}
}

// goOn runs fn on a running node. The result reports whether fn has returned.
func (x *Test) goOn(node kv.NodeID, fn func(env.Task)) (done func() bool) {
	return x.Cluster.ServerOf(node).Env().Go("waits test", fn).Done
}

func (x *Test) nodeName(node kv.NodeID) string { return x.nodes[node-1].Name }

func (x *Test) otherNodes(node kv.NodeID) (names []string) {
	for i, p := range x.nodes {
		if kv.NodeID(i+1) != node {
			names = append(names, p.Name)
		}
	}
	return names
}

func (x *Test) isHealthy(node kv.NodeID) bool {
	return node != x.unavailable && x.Cluster.ServerOf(node) != nil
}

func (x *Test) healthyNodes() (nodes []kv.NodeID) {
	for i := range x.nodes {
		if node := kv.NodeID(i + 1); x.isHealthy(node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
