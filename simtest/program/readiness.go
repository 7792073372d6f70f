package program

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/world"
)

// The values of Program.WaitFor that are not the name of a program.
const (
	waitForFirst    = "first-node"
	waitForPrevious = "previous-node"
)

// readyStep is the time between two looks whether a node is ready.
const readyStep = 100 * time.Millisecond

// nodeStart is how far one node has come with its start, over all its processes.
type nodeStart struct {
	spec      *Program
	processes int // that have started
	// everReady is set once any process of the node was ready, and initialized once one was on its
	// present disk.
	everReady, initialized bool
	lostDisk               bool
	awaited                string // the node for which it still waits, or ""

	earlyExits int           // see failureDetector.startedTooEarly
	lastExit   time.Duration // of the latest failure, in the time of the run
	lastError  string
}

func (s *nodeStart) setReady() { s.everReady, s.initialized = true, true }

// startOf returns the state of a node's start.
func (m *monitor) startOf(node string) *nodeStart {
	if m.starts[node] == nil {
		m.starts[node] = &nodeStart{}
	}
	return m.starts[node]
}

// checkReadiness returns an error if the keys that say when the program is ready do not fit.
func (p *Program) checkReadiness() error {
	if p.Ready != "" && p.ReadyLog != "" {
		return errors.New("ready and ready-log both say when a node is ready: keep one")
	}
	if _, err := regexp.Compile(p.ReadyLog); err != nil {
		return fmt.Errorf("ready-log: %w", err)
	}
	return nil
}

// checkWaits returns an error if a program waits for one that does not exist, never shows that it is
// ready, or in turn waits for it.
func (all parts) checkWaits() error {
	for _, p := range all.programs() {
		chain := []string{p.Name}
		for waiter := p; waiter.WaitFor != ""; {
			awaited, withinProgram := waiter, waiter.WaitFor == waitForFirst || waiter.WaitFor == waitForPrevious
			if !withinProgram {
				versions := all.named(waiter.WaitFor)
				if versions == nil {
					return fmt.Errorf("wait-for = %q: use %q, %q or the name of another [[program]]", waiter.WaitFor, waitForFirst, waitForPrevious)
				}
				awaited = versions[0].spec
			}
			if len(awaited.Ports) == 0 && awaited.ReadyLog == "" {
				return fmt.Errorf("wait-for = %q: nothing shows when that is ready: give it ports or ready-log", waiter.WaitFor)
			}
			if withinProgram {
				break
			}
			if slices.Contains(chain, awaited.Name) {
				return fmt.Errorf("wait-for: the programs %s wait for each other: remove one wait-for", strings.Join(append(chain, awaited.Name), ", "))
			}
			chain, waiter = append(chain, awaited.Name), awaited
		}
	}
	return nil
}

// awaitedNodes returns the nodes that must have been ready before the node of e starts.
func (p *Program) awaitedNodes(e env.Env) []string {
	own := nodesOf(e, p.Name)
	i := slices.Index(own, e.Name())
	switch {
	case p.WaitFor == "":
		return nil
	case p.WaitFor != waitForFirst && p.WaitFor != waitForPrevious:
		return nodesOf(e, p.WaitFor)
	case i == 0:
		return nil
	case p.WaitFor == waitForFirst || i < 0: // the spare before this one may never start
		return own[:1]
	}
	return own[i-1 : i]
}

// awaitTurn waits until the nodes of wait-for have been ready. They need not be ready now, since a
// supervisor restarts a process whatever the state of its peers.
func (p *process) awaitTurn(t env.Task, e env.Env) error {
	m := monitorOf(e)
	own := m.startOf(e.Name())
	own.spec = p.spec
	if world.DiskWasLost(e) {
		own.initialized, own.lostDisk = false, true
	}
	for _, node := range p.spec.awaitedNodes(e) {
		if m.startOf(node).everReady {
			continue
		}
		own.awaited = node
		world.Write(e, fmt.Appendf(nil, "--- waiting until %s is ready\n", node))
		for !m.startOf(node).everReady {
			if err := t.Sleep(readyStep); err != nil {
				return err
			}
		}
	}
	own.awaited = ""
	own.processes++
	return nil
}

// conditions returns those that hold for a new process of a node. An operator repeats a first start
// until it succeeds, and never lets a node that has lost its disk found a second cluster.
func (p *process) conditions(e env.Env) []string {
	s, node, start := monitorOf(e).startOf(e.Name()), ifOtherNode, ifFirstStart
	if nodesOf(e, p.spec.Name)[0] == e.Name() && !s.lostDisk {
		node = ifFirstNode
	}
	if s.initialized {
		start = ifRestart
	}
	return []string{node, start}
}

// readinessWatcher finds out when one process is ready.
type readinessWatcher struct {
	start   *nodeStart
	line    *regexp.Regexp // nil: the output does not matter
	unbound []uint16       // the ports that decide, and on which it does not listen yet
}

// watchReadiness starts to watch a new process of a node.
func (p *process) watchReadiness(e env.Env) *readinessWatcher {
	w := &readinessWatcher{start: monitorOf(e).startOf(e.Name())}
	// The request is sent only if something depends on it. Otherwise the ports stand in for it.
	needsRequest := p.spec.readyProtocol(p.protocol) != "" && (p.isAwaited || p.spec.dependsOnStart())
	switch {
	case w.start.initialized:
	case p.spec.ReadyLog != "":
		w.line = regexp.MustCompile(p.spec.ReadyLog)
	case needsRequest:
		e.Go("ready", func(t env.Task) { w.poll(t, e, p) })
	case len(p.spec.Ports) > 0:
		w.unbound = slices.Clone(p.spec.Ports)
	default:
		w.start.setReady()
	}
	return w
}

// poll sends the request of ready from the node itself, as the probe of a container does.
func (w *readinessWatcher) poll(t env.Task, e env.Env, p *process) {
	conns := NewConns(t, e, time.Second)
	defer conns.closeIdle()
	for t.Sleep(readyStep) == nil {
		if p.spec.answersReady(conns, e.Name(), p.protocol) {
			w.start.setReady()
			return
		}
	}
}

// bound records that the process listens on a port.
func (w *readinessWatcher) bound(port uint16) {
	if !slices.Contains(w.unbound, port) {
		return
	}
	w.unbound = slices.DeleteFunc(w.unbound, func(p uint16) bool { return p == port })
	if len(w.unbound) == 0 {
		w.start.setReady()
	}
}

// wroteLine records a line of the process's output.
func (w *readinessWatcher) wroteLine(line []byte) {
	if w.line != nil && w.line.Match(line) {
		w.line = nil
		w.start.setReady()
	}
}

// readyProtocol returns the protocol of the request in Ready, or "" if there is none to send.
func (p *Program) readyProtocol(clientProtocol string) string {
	switch {
	case p.Ready == "" || len(p.Ports) == 0:
		return ""
	case httpRequest.MatchString(p.Ready):
		return protocolHTTP
	case clientProtocol == protocolLine || clientProtocol == protocolRedis:
		return clientProtocol
	}
	return ""
}

// answersReady reports whether a node answers the request of Ready without an error.
func (p *Program) answersReady(conns *Conns, node, clientProtocol string) bool {
	protocol := p.readyProtocol(clientProtocol)
	status, _, err := conns.send(protocol, node, p.Ports[0], p.Ready)
	return err == nil && (status < 400 || protocol == protocolRedis && status == redisNil)
}

// awaitReady waits until all nodes have started, or until the fault window opens.
func awaitReady(t env.Task, c *simtest.Client, programs []*Program, protocol string) {
	conns := NewConns(t, c, time.Second)
	for _, node := range world.Topology(c.Env).Nodes {
		p := programs[slices.IndexFunc(programs, func(p *Program) bool { return p.Name == node.Program })]
		for !p.isReady(c, conns, node.Name, protocol) && c.Mono() < c.Start() {
			if t.Sleep(readyStep) != nil {
				return
			}
		}
	}
}

// isReady reports whether a client can begin to use a node.
func (p *Program) isReady(c *simtest.Client, conns *Conns, node, protocol string) bool {
	if p.ReadyLog != "" {
		return monitorOf(c.Env).startOf(node).everReady
	}
	if p.readyProtocol(protocol) != "" {
		return p.answersReady(conns, node, protocol)
	}
	for _, port := range p.Ports {
		conn, err := conns.Dial(node, port)
		if err != nil {
			return false
		}
		_ = conn.Close()
	}
	return true
}
