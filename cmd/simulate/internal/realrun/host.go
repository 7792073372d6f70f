package realrun

import (
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/server"
	"simulacrum/internal/host/cputime"
	"simulacrum/internal/node"
	"simulacrum/internal/node/socket"
	"simulacrum/sim"
	"simulacrum/simtest/world"
)

// Hosts implements cluster.HostFactory. The running program must have the subcommand node.
type Hosts struct{}

// host implements cluster.Host. Other goroutines than the simulation's only call post.
type host struct {
	cfg     cluster.HostConfig
	program string
	scratch *node.Scratch
	proxy   net.Listener
	cluster node.Cluster
	journal *os.File
	entries *node.JournalReader
	cores   *cores // nil unless cfg.OneCore

	inputs chan func()
	closed chan struct{}
	began  time.Time // T+0; zero before the first Drive

	members   map[string]*member // the latest incarnation of each node
	unflushed []*socket.Writer
	endedCPU  time.Duration
}

// member is one incarnation of a node.
type member struct {
	standIn *world.Env
	cfg     node.Config
	process *node.Process // nil until it is launched
	address string        // "" until it serves
	dead    chan struct{} // closed with the stand-in

	offset           time.Duration // of the stand-in's clock, as the process knows it
	paused, stopping bool
}

// NewHost implements cluster.HostFactory.
func (Hosts) NewHost(cfg cluster.HostConfig) (_ cluster.Host, err error) {
	if err := node.CheckSystem(); err != nil {
		return nil, err
	}
	h := &host{cfg: cfg, inputs: make(chan func(), 1024), closed: make(chan struct{}), members: map[string]*member{}}
	if h.program, err = os.Executable(); err != nil {
		return nil, err
	}
	if h.scratch, err = node.NewScratch(); err != nil {
		return nil, err
	}
	if h.proxy, err = listen(); err != nil {
		h.scratch.Remove()
		return nil, err
	}
	if h.journal, err = os.Create(filepath.Join(h.scratch.Dir, "journal")); err == nil && cfg.OneCore {
		h.cores, err = reserveCore()
	}
	if err != nil {
		h.Close()
		return nil, err
	}
	h.entries = node.NewJournalReader(h.journal)
	go socket.Serve(h.proxy, h.serveProxy)
	return h, nil
}

func listen() (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") }

// must ends the run with an internal error. A verdict would blame the database for a failure of the machine.
func must(err error) {
	if err != nil {
		panic(fmt.Errorf("-real: %w", err))
	}
}

// Start implements cluster.Host. The process is launched by Drive.
func (h *host) Start(standIn *world.Env, cfg server.Config) {
	name := standIn.Name()
	m := &member{standIn: standIn, dead: make(chan struct{}), cfg: node.Config{
		Store: filepath.Join(h.scratch.Dir, name), Advertise: name, Join: cfg.Join, Locality: cfg.Locality,
		Trust: !cfg.RequirePasswords, StoreKeys: cfg.StoreKeys, Knobs: h.cfg.Knobs,
	}}
	if h.cfg.Applied != nil {
		m.cfg.Journal = h.journal.Name()
	}
	if h.cluster.ID == 0 {
		h.cluster = node.NewCluster(cfg, h.cfg.Nodes)
	}
	if h.members[name] == nil {
		must(node.CreateStore(m.cfg.Store, h.cluster, cfg, h.cfg.Knobs))
	}
	h.members[name] = m
	standIn.OnDeath(func() {
		close(m.dead)
		h.kill(m)
	})
}

func (h *host) launch(m *member) {
	l, err := listen()
	must(err)
	defer l.Close()
	m.cfg.Routes, m.cfg.ClockOffset = h.routes(), h.clockOffset(m)
	h.cores.onReserved(func() {
		m.process, err = node.StartProcess(h.program, m.cfg, l, func(line string) {
			h.post(m.dead, func() { m.standIn.Log("%s", line) })
		})
	})
	must(err)
	go func(p *node.Process) {
		select {
		case <-p.Ready():
			h.within(m, func() {
				m.address = l.Addr().String()
				h.relayTo(m)
				h.publishRoutes()
			})
		case <-p.Done():
		}
		reason := "stopped"
		if err := p.Err(); err != nil {
			reason = "fatal: " + err.Error()
		}
		h.post(m.dead, func() {
			h.cfg.Sim.Schedule(0, "real node exited", func() {
				if m.standIn.Alive() {
					m.standIn.Machine().Kill(reason)
				}
			})
		})
	}(m.process)
}

func (h *host) kill(m *member) {
	if m.process != nil {
		m.process.Kill()
		h.endedCPU += m.process.CPUTime()
		m.process, m.address = nil, ""
		h.publishRoutes()
	}
}

// routes returns the address at which nodes dial each other. A node that is down has none, since
// another program may take its port.
func (h *host) routes() map[string]string {
	routes := map[string]string{}
	for name, m := range h.members {
		if routes[name] = m.address; !h.cfg.Direct {
			routes[name] = h.proxy.Addr().String()
		}
	}
	return routes
}

func (h *host) publishRoutes() {
	routes := h.routes()
	for _, m := range h.members {
		if m.process != nil && !m.paused && !maps.Equal(routes, m.cfg.Routes) {
			m.cfg.Routes = routes
			m.process.SetRoutes(routes)
		}
	}
}

// clockOffset returns what a process must add to the machine's clock to get its stand-in's.
func (h *host) clockOffset(m *member) time.Duration {
	m.offset = m.standIn.Machine().Clock().Offset()
	return time.Duration(m.standIn.Wall() - int64(h.cfg.Sim.Now()) - h.began.UnixNano())
}

// follow does to each process what has been done to its stand-in. A stopped process gets no orders,
// since they could fill its pipe.
func (h *host) follow() {
	for _, m := range h.members {
		if !m.standIn.Alive() {
			continue
		}
		if m.process == nil {
			h.launch(m)
		}
		machine := m.standIn.Machine()
		if !machine.Paused() && machine.Clock().Offset() != m.offset {
			m.process.SetClockOffset(h.clockOffset(m))
		}
		if machine.Paused() != m.paused {
			m.paused = !m.paused
			m.process.SetPaused(m.paused)
			h.publishRoutes()
		}
	}
}

// Stop implements cluster.Host.
func (h *host) Stop(name string, drain bool) bool {
	m := h.members[name]
	if m == nil || !m.standIn.Alive() || m.stopping {
		return false
	}
	if m.stopping = true; m.address == "" {
		m.standIn.Machine().Kill("stopped while starting")
	} else {
		m.process.Stop(drain)
	}
	return true
}

// lead is how far virtual time may be ahead of the wall clock. Go's timers cannot wait so briefly.
const lead = 20 * time.Microsecond

// Drive implements cluster.Host.
func (h *host) Drive(to sim.Time, step func(sim.Time)) {
	if h.began.IsZero() {
		h.began = time.Now()
	}
	s, timer := h.cfg.Sim, time.NewTimer(0)
	defer timer.Stop()
	wall := func() sim.Time { return sim.Time(time.Since(h.began)) }
	advance := func(at sim.Time) { step(max(s.Now(), min(at, to))) }
	for s.Now() < to && !s.Halted() {
		next, ok := s.NextAt()
		if !ok || next > to {
			next = to
		}
		if wait := next.Sub(wall()); wait > lead {
			h.flush()
			timer.Reset(wait)
			select {
			case <-timer.C:
			case input := <-h.inputs:
				advance(wall())
				input()
			}
		} else {
			advance(max(next, wall()))
		}
		for range len(h.inputs) {
			(<-h.inputs)()
		}
		h.follow()
		if len(h.unflushed) > maxUnflushed {
			h.flush()
		}
	}
	h.flush()
	must(h.entries.ReadNew(h.cfg.Applied))
}

// maxUnflushed is how many messages a busy run collects before it writes them.
const maxUnflushed = 16

func (h *host) flush() {
	for _, w := range h.unflushed {
		w.Flush()
	}
	h.unflushed = h.unflushed[:0]
}

// post has fn called between two events, unless canceled is closed first.
func (h *host) post(canceled <-chan struct{}, fn func()) {
	select {
	case h.inputs <- fn:
	case <-canceled:
	case <-h.closed:
	}
}

// within runs fn as an event of a stand-in, and reports whether it has run. It waits, because events
// of one instant run in random order.
func (h *host) within(m *member, fn func()) bool {
	done := make(chan struct{})
	h.post(m.dead, func() {
		m.standIn.After(0, "real node", func() {
			defer close(done)
			fn()
		})
	})
	select {
	case <-done:
		return true
	case <-m.dead:
	case <-h.closed:
	}
	return false
}

// CPUTime implements cluster.Host.
func (h *host) CPUTime() time.Duration {
	total := h.endedCPU
	for _, m := range h.members {
		if m.process != nil {
			used, _ := cputime.Of(m.process.PID())
			total += used
		}
	}
	return total
}

// Close implements cluster.Host.
func (h *host) Close() {
	close(h.closed)
	h.proxy.Close()
	h.journal.Close()
	for _, m := range h.members {
		h.kill(m)
	}
	h.cores.release()
	h.scratch.Remove()
}
