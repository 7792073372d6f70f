package live

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/outside"
	"simulacrum/internal/app/pgtrack"
)

// MaxClients is how many connections there may be at once.
const MaxClients = 1000

// FirstPort is the usual Config.Port.
const FirstPort = 15430

// door is a port: of one node, or of the balancer of a region.
type door struct {
	s      *Session
	region string // where the program stands
	node   string // "": balanced over the nearest living nodes
	port   int
	l      net.Listener // nil: closed, as that of a node whose process is dead
	turn   int
}

// listen opens the ports.
func (s *Session) listen() error {
	var regions []string
	for _, n := range s.resolved.Topology.Nodes {
		if len(regions) == 0 || regions[len(regions)-1] != n.Region {
			regions = append(regions, n.Region)
		}
	}
	if len(s.resolved.Topology.Nodes) > 99 && s.cfg.Port != 0 {
		return errors.New("a region has a hundred ports: let the cluster have at most 99 nodes, or take any free ports")
	}
	for i, region := range regions {
		s.doors = append(s.doors, &door{s: s, region: region, port: s.cfg.Port + 100*i})
		for k, n := range s.resolved.Topology.Nodes {
			s.doors = append(s.doors, &door{s: s, region: region, node: n.Name, port: s.cfg.Port + 100*i + k + 1})
		}
	}
	for _, d := range s.doors {
		if s.cfg.Port == 0 {
			d.port = 0
		}
		if err := d.open(); err != nil {
			return fmt.Errorf("%w; another session may be running: choose other ports with -listen", err)
		}
	}
	return nil
}

func (d *door) open() error {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(d.port)))
	if err != nil {
		return err
	}
	d.port = l.Addr().(*net.TCPAddr).Port
	d.l = l
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			d.s.accept(d, c)
		}
	}()
	return nil
}

// watchDoors closes the ports of nodes whose process is dead: who connects there is refused, as by a real one. It runs between two steps.
func (s *Session) watchDoors() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.doors {
		if d.node == "" {
			continue
		}
		switch alive := s.v.Cluster().Alive(d.node); {
		case alive && d.l == nil:
			d.open() // if another program has taken the port meanwhile, the next look tries again
		case !alive && d.l != nil:
			d.l.Close()
			d.l = nil
		}
	}
}

// shut closes all ports.
func (s *Session) shut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.doors {
		if d.l != nil {
			d.l.Close()
		}
	}
	s.doors = nil
	if s.web != nil {
		s.web.Close()
	}
}

// URL is how a program in a region connects to its nearest nodes; "" is the first region.
func (s *Session) URL(region string) string { return s.url(region, "") }

// NodeURL is how a program in the first region connects to a node.
func (s *Session) NodeURL(node string) string { return s.url("", node) }

func (s *Session) url(region, node string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.doors {
		if (region == "" || d.region == region) && d.node == node {
			user := url.User("root")
			if password := s.resolved.Scenario.Workload.RootPassword; password != "" {
				user = url.UserPassword("root", password)
			}
			direct := fmt.Sprintf("postgres://%s@127.0.0.1:%d/defaultdb?sslmode=disable", user, d.port)
			return cmp.Or(s.proxies[direct], direct)
		}
	}
	return ""
}

// client is the connection of a program.
type client struct {
	s    *Session
	id   uint64
	conn net.Conn

	mu    sync.Mutex
	some  *sync.Cond
	queue [][]byte
	over  bool

	// Of the simulation's goroutine alone:
	answers uint64
	last    time.Duration
	awaits  bool
	thinks  bool
	tracker pgtrack.Tracker
	retries int // of Visitors.Retries, as of the last finished statement
}

// accept takes in a connection.
func (s *Session) accept(d *door, c net.Conn) {
	s.mu.Lock()
	node := d.node
	if len(s.conns) >= MaxClients {
		s.mu.Unlock()
		refuse(c, sqlstate.TooManyConnections, "sorry, too many clients already")
		return
	}
	s.lastID++
	x := &client{s: s, id: s.lastID, conn: c}
	x.some = sync.NewCond(&x.mu)
	s.conns[x.id] = x
	s.mu.Unlock()
	enter := func(node string) {
		s.push(outside.Input{Conn: x.id, Kind: outside.Open, Node: node, From: d.region})
		go x.read()
		go x.write()
	}
	if node != "" {
		enter(node)
		return
	}
	go func() {
		if s.between(func() { node = s.nearest(d) }) != nil || node == "" {
			refuse(c, sqlstate.CannotConnectNow, "no node of the cluster is up")
			s.mu.Lock()
			delete(s.conns, x.id)
			s.mu.Unlock()
			return
		}
		enter(node)
	}()
}

// nearest picks a living node of the balancer's region, or of another, in turn.
func (s *Session) nearest(d *door) string {
	near := s.v.Cluster().NearestAlive(d.region)
	if len(near) == 0 {
		return ""
	}
	d.turn++
	return near[d.turn%len(near)]
}

func refuse(c net.Conn, code sqlstate.Code, message string) {
	defer c.Close()
	e := &pgproto3.ErrorResponse{Severity: "FATAL", SeverityUnlocalized: "FATAL", Code: string(code), Message: message}
	if b, err := e.Encode(nil); err == nil {
		c.Write(b)
	}
}

// piece is the most that one input carries.
const piece = 64 << 10

func (c *client) read() {
	buf := make([]byte, piece)
	sent := 0
	for {
		n, err := c.conn.Read(buf)
		if n > 0 {
			c.s.push(outside.Input{Conn: c.id, Kind: outside.Bytes, Data: append([]byte(nil), buf[:n]...)})
			if sent += n; sent > mostQueued/4 {
				c.pause()
				sent = 0
			}
		}
		if err != nil {
			c.s.push(outside.Input{Conn: c.id, Kind: outside.Close})
			c.end()
			return
		}
	}
}

// mostQueued is how much of what a program sends may wait within the simulation.
const mostQueued = 4 << 20

// pause holds back a program that sends faster than the cluster takes.
func (c *client) pause() {
	for full := true; full; {
		if c.s.between(func() { full = c.s.v.Queued(c.id) > mostQueued }) != nil {
			return
		}
	}
}

// send queues output; nil closes the connection once all of it is written.
func (c *client) send(b []byte) {
	c.mu.Lock()
	if b == nil {
		c.over = true
	} else {
		c.queue = append(c.queue, b)
	}
	c.mu.Unlock()
	c.some.Signal()
}

func (c *client) end() { c.send(nil) }

// reset has the end of the connection look as that of a process that died with work in hand.
func (c *client) reset() {
	if tcp, ok := c.conn.(*net.TCPConn); ok {
		tcp.SetLinger(0)
	}
}

// told is after how many bytes the simulation learns that the program has read them.
const told = 1 << 20

func (c *client) write() {
	defer c.conn.Close()
	taken := int64(0)
	for {
		c.mu.Lock()
		for len(c.queue) == 0 && !c.over {
			c.some.Wait()
		}
		queue := c.queue
		c.queue = nil
		c.mu.Unlock()
		if len(queue) == 0 {
			return
		}
		for _, b := range queue {
			if _, err := c.conn.Write(b); err != nil {
				return
			}
			if taken += int64(len(b)); taken >= told {
				c.s.push(outside.Input{Conn: c.id, Kind: outside.Taken, N: taken})
				taken = 0
			}
		}
	}
}
