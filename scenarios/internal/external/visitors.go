package external

import (
	"bytes"
	"errors"
	"fmt"
	"hash/fnv"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/survey"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/pgwire"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/outside"
	"simulacrum/nemesis"
	"simulacrum/nemesis/faultspec"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
)

// Outside is where a run's inputs from outside come from: programs that are connected now, or the record of a session.
type Outside interface {
	// Join is called once, when the run is laid out.
	Join(v *Visitors)
	// Next says how far the run may go now, at most to limit, and what comes in at that moment, as one event.
	Next(limit sim.Time) (at sim.Time, inputs []outside.Input)
	// Out is handed what the cluster sends to a connection, and nil when the cluster has closed it.
	Out(conn uint64, data []byte)
}

// unreadLimit is how many bytes a connection may be sent beyond what its program has read.
const unreadLimit = 4 << 20

// Visitors are the connections of outside programs within a run. Each has a task on the client machine of its region, which carries bytes between
// the program and its gateway.
type Visitors struct {
	run   Config
	sim   *sim.Sim
	conns map[uint64]*visitor
	// streams are the connections that have one, by its name: gateways know them by that. Looked up only.
	streams   map[string]*visitor
	faults    *inject.Faults
	cut       *Commit // see Cut
	cuts      int
	requested int   // the number of requested faults
	requestOf []int // the position of each injection among them
	starts    []inject.Start
	delayed   []env.Task // those that wait for the end of a delay
	ended     bool
	// delivered counts the pieces of client input that reached an open connection.
	delivered int
	// Digest covers every byte that went in or out, with its moment.
	Digest uint64
}

// visitor is one connection.
type visitor struct {
	owner  *Visitors
	id     uint64
	in     env.Queue[[]byte] // nil: the program has closed it
	stream *rpc.Stream
	queued int64 // bytes of in
	unread int64 // bytes that the program was sent and has not taken
	reader env.Task

	// When the program asked what is not answered yet, for the transactions that come of it:
	answered bool     // all that it asked
	ask, was sim.Time // of the first request since all was answered, and the one before that
	piped    int      // it asked again before it was answered: was counts
	received int64    // messages from the gateway
	follower *txnwatch.Follower
	retries  int // automatic retries by the gateway

	idle         bool // outside a transaction, with no request in progress
	dropWhenIdle bool
	aborted      bool // the program knows that its transaction block has failed
	isCut        bool // before a statement, so that it gets no further response

	gateway    string
	request    inject.Request // the last statement or commit, until it is answered
	responding bool           // the response to it has begun
	faults     int            // how many were injected at its points
	delay      time.Duration  // injected, and not yet begun
}

func (c *visitor) name() string { return fmt.Sprintf("c%d", c.id) }

// noteRequest records that the program has sent bytes.
func (c *visitor) noteRequest(now sim.Time) {
	switch {
	case !c.answered:
		// The request is pipelined, so its transaction may begin after the next response.
		c.piped = 2
		return
	case c.piped > 0:
		c.piped--
	}
	c.answered, c.ask, c.was = false, now, c.ask
}

// RequestTime implements txnwatch.ExternalClient.
func (c *visitor) RequestTime() sim.Time {
	if c.piped > 0 {
		return c.was
	}
	return c.ask
}

// Cluster is the cluster of the run, to be looked at between events.
func (v *Visitors) Cluster() *cluster.Cluster { return v.run.Cluster }

// Now is the virtual time of the run, and Events the number of events until now.
func (v *Visitors) Now() sim.Time { return v.sim.Now() }

// Events: see Now.
func (v *Visitors) Events() uint64 { return v.sim.Events() }

// TimerLimit returns the virtual time that the run must not pass at a time of the host, so that the
// clients' timeouts do not expire early.
func (v *Visitors) TimerLimit(host time.Time) time.Duration {
	return v.run.Clock.Limit(host.UnixMicro())
}

// Queued is how many bytes of a connection the cluster has not taken yet.
func (v *Visitors) Queued(conn uint64) int64 {
	if c := v.conns[conn]; c != nil {
		return c.queued
	}
	return 0
}

// Faults are those that are in force or over.
func (v *Visitors) Faults() []nemesis.Report { return v.run.Life.Nemesis.Reports() }

// CheckSpec returns an error if a fault cannot be injected in this run.
func (v *Visitors) CheckSpec(f faultspec.Spec) error {
	err := f.Validate()
	if err == nil && f.Action == faultspec.ClusterFault {
		_, err = v.clusterFault(f)
	}
	if err == nil && f.Action == faultspec.Hold && !v.run.Races.Active() {
		err = errors.New("the session does not track races: start a new one with -isolation read-committed")
	}
	return err
}

// clusterFault returns the fault of the nemesis that carries out a ClusterFault at this moment.
func (v *Visitors) clusterFault(spec faultspec.Spec) (f nemesis.Fault, err error) {
	now := time.Duration(v.sim.Now())
	if spec.Cluster != nil {
		f = *spec.Cluster
		f.At.T = now
		err = f.Validate()
	} else {
		f, err = nemesis.Parse(fmt.Sprintf("at T+%s %s", now, spec.Plan))
	}
	if err == nil {
		// The release that recorded a session without marks treated all faults as drawn ones.
		s := v.run.Life.Scenario
		f.Drawn = s.Seed != 0 && !s.Faults.MarksDrawn && f.CanBeDrawn()
		_, err = (&nemesis.Plan{Faults: []nemesis.Fault{f}}).Check(v.run.Cluster.Topology())
	}
	return f, err
}

// Deliver applies inputs after a delay, in one event. Events of one instant run in a drawn order,
// which would reorder the bytes of a connection.
func (v *Visitors) Deliver(after time.Duration, inputs []outside.Input) {
	v.sim.Schedule(after, harness.OutsideInput, func() {
		for i := range inputs {
			v.take(&inputs[i])
		}
	})
}

// note adds bytes to the trace and to the digest.
func (v *Visitors) note(label string, conn uint64, data []byte) {
	h := fnv.New64a()
	h.Write(data)
	v.sim.Note(label, conn, h.Sum64())
	v.Digest = (v.Digest ^ h.Sum64() ^ conn<<40 ^ uint64(v.sim.Now())) * 1099511628211
}

// take applies one input.
func (v *Visitors) take(in *outside.Input) {
	v.note("outside", in.Conn<<8|uint64(in.Kind), in.Data)
	c := v.conns[in.Conn]
	switch in.Kind {
	case outside.Open:
		v.open(in)
	case outside.Bytes:
		if c != nil {
			v.delivered++
			c.idle = false
			if in.NewRequest && c.follower != nil {
				c.follower.Unlink()
			}
			c.noteRequest(v.sim.Now())
			c.queued += int64(len(in.Data))
			// The work that these bytes cause is attributed to the connection.
			v.sim.Begin(harness.ClientErrand(c.name()))
			c.in.Push(in.Data)
			v.sim.Begin(nil)
		}
	case outside.Close:
		if c != nil {
			c.in.Push(nil)
		}
	case outside.Taken:
		if c != nil {
			c.unread -= in.N
			if c.reader != nil {
				c.reader.Wake()
			}
		}
	case outside.Fault:
		if f, err := in.FaultSpec(); err == nil { // it was checked before it was recorded
			v.arm(f)
		}
	case outside.Heal:
		v.faults.Heal()
		v.endDelays()
		v.run.Life.Nemesis.EndFaults()
	case outside.Clock:
		v.run.Clock.Set(in.N)
	case outside.End:
		v.ended = true
		v.endDelays()
	}
}

// open begins a connection from the client machine of a region.
func (v *Visitors) open(in *outside.Input) {
	c := &visitor{owner: v, id: in.Conn, gateway: in.Node, answered: true}
	v.conns[in.Conn] = c
	s := v.session(in.From)
	if s == nil {
		v.shut(c)
		return
	}
	node := in.Node
	s.Env().Go("visitor", func(t env.Task) {
		defer v.shut(c)
		first, err := c.in.Pop(t, "visitor: first bytes", -1)
		if err != nil || first == nil {
			return
		}
		c.queued -= int64(len(first))
		c.stream, err = s.Postgres(node, first)
		if err != nil {
			return
		}
		v.streams[c.stream.Name()] = c
		defer c.stream.Close()
		c.reader = s.Env().Go("visitor: answers", func(t env.Task) { v.answers(t, c) })
		for {
			b, err := c.in.Pop(t, "visitor: bytes", -1)
			c.queued -= int64(len(b))
			if err != nil || b == nil {
				return
			}
			if err := c.stream.Send(t, &pgwire.Bytes{Data: b}); err != nil {
				return
			}
		}
	})
}

// answers forwards the gateway's messages as fast as the program reads them, unless a fault interferes.
func (v *Visitors) answers(t env.Task, c *visitor) {
	for {
		m, err := c.stream.Recv(t)
		if err != nil {
			c.in.Push(nil)
			return
		}
		b := m.(*pgwire.Bytes).Data
		if c.follower != nil {
			err = c.follower.BeforeResponse(t, responseOf(b))
		}
		if err != nil {
			return
		}
		if !c.respond(t, b) {
			c.in.Push(nil)
			return
		}
		c.received++
		if c.follower != nil {
			answered := c.follower.Received(c.received)
			c.answered = c.answered || answered
		}
		c.idle = bytes.HasSuffix(b, []byte(readyAndIdle))
		c.aborted = bytes.HasSuffix(b, []byte(readyAndAborted))
		if c.idle && c.dropWhenIdle {
			c.in.Push(nil)
		}
		for c.unread > unreadLimit {
			if err := t.Park("visitor: the program reads", -1); err != nil {
				return
			}
		}
	}
}

func (v *Visitors) session(region string) *cluster.Session {
	for _, p := range v.run.Life.Topology.Clients {
		if s := v.run.Sessions[p.Name]; s != nil && (region == p.Region || region == "") {
			return s
		}
	}
	return nil
}

// shut tells the program that its connection is over.
func (v *Visitors) shut(c *visitor) {
	if v.conns[c.id] != c {
		return
	}
	delete(v.conns, c.id)
	if c.stream != nil && v.streams[c.stream.Name()] == c { // after a restart of the client machine names come again
		delete(v.streams, c.stream.Name())
	}
	v.note("to outside", c.id, nil)
	v.run.Outside.Out(c.id, nil)
}

// Survey returns the periodic survey of ranges and leases, or nil if the scenario has none. It must
// be read between events.
func (v *Visitors) Survey() *survey.Survey { return v.run.Survey }

// Retries returns how many automatic retries the gateway has made for an open connection. It is 0
// if the scenario does not observe SQL clients.
func (v *Visitors) Retries(conn uint64) int {
	if c := v.conns[conn]; c != nil {
		return c.retries
	}
	return 0
}

// Holding reports whether a connection is being held for a race.
func (v *Visitors) Holding() bool { return v.run.Races.Holding() }

// RootPasswordSet reports whether the attempt to store the scenario's password has ended, and returns
// the error if the database has refused it. It reports true for a scenario without a password.
func (v *Visitors) RootPasswordSet() (bool, error) { return v.run.RootPasswordSet() }
