// Tinyraft is the system on which -search is measured: one register, replicated on three nodes by a
// minimal Raft. A run takes a few milliseconds, so a bug that needs thousands of runs can be found
// many times. The folder bugs has such bugs as patches; internal/tools/mutants/doc.go has the command.
package main

import (
	"errors"
	"math/rand/v2"
	"time"

	"simulacrum/checker/history"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
)

func main() { simtest.Main(systems()...) }

// timing has the intervals of nodes and clients.
type timing struct {
	heartbeat time.Duration
	election  time.Duration // a node waits for up to twice as long
	think     time.Duration // the longest pause between two requests
	request   time.Duration // the timeout of a request
}

// systems returns two deployments. Elections seldom overlap in the first, and often in the second.
func systems() simtest.Systems {
	const ms = time.Millisecond
	return simtest.Systems{
		system("lan", timing{200 * ms, 500 * ms, 500 * ms, 500 * ms}, []simtest.Region{{Zones: 3, Nodes: 1, Clients: 2}}),
		system("wan", timing{100 * ms, 150 * ms, 300 * ms, 450 * ms}, []simtest.Region{
			{Name: "us-east-1", Nodes: 1, Clients: 1}, {Name: "us-east-2", Nodes: 1, Clients: 1}, {Name: "us-west-2", Nodes: 1},
		}),
	}
}

func system(name string, tm timing, regions []simtest.Region) *simtest.System {
	return &simtest.System{
		Name:     name,
		Doc:      "one register on three nodes, replicated by a minimal Raft",
		Regions:  regions,
		Node:     func(t env.Task, e env.Env) error { return serve(t, e, tm) },
		Client:   func(t env.Task, c *simtest.Client) error { return newSession(c, tm).work(t) },
		Probe:    func(t env.Task, c *simtest.Client, _ string) error { return newSession(c, tm).probe(t) },
		Probes:   []env.Probe{probeLeader, probeCampaign, probeVoted, probeAppended, probeTruncated, probeCommitted},
		Faults:   []nemesis.Family{nemesis.Process, nemesis.Power, nemesis.Network},
		Duration: 6 * time.Second,
		Recovery: 10 * time.Second,
		Timeout:  tm.election,
	}
}

var errNotLeader = errors.New("not the leader")

// session sends one request at a time. It stays with a node until a request fails.
type session struct {
	*simtest.Client
	timing   timing
	net      *transport
	rng      *rand.Rand
	node     string
	id       int // of the current request
	response *env.Promise[message]
}

func newSession(c *simtest.Client, tm timing) *session {
	s := &session{Client: c, timing: tm, rng: c.Rand("client")}
	s.net = newTransport(c.Env, func(_ env.Conn, m message) {
		if m.id == s.id && !s.response.Ready() {
			s.response.Resolve(m, nil)
		}
	})
	return s
}

// call reads or writes the register, and records the operation.
func (s *session) call(t env.Task, kind int) error {
	if s.node == "" {
		s.node = s.Nodes[s.rng.IntN(len(s.Nodes))]
	}
	s.id, s.response = 1+s.rng.IntN(1<<30), &env.Promise[message]{}
	action := history.Action{F: history.Read, Key: "k"}
	if kind == msgWrite {
		action.F, action.Arg = history.Write, history.Int(int64(s.id))
	}
	op := s.Begin(s.node, action)
	s.net.send(s.node, message{kind: kind, id: s.id})
	m, err := s.response.Wait(t, "response", s.timing.request)
	switch {
	case err != nil:
		s.Unknown(op, err)
		s.node = ""
		return err
	case m.kind == msgNotLeader:
		s.Failed(op, errNotLeader)
		s.node = ""
		return errNotLeader
	case kind == msgRead && m.value == 0:
		op.Actions[0].Result = history.NoKey()
	case kind == msgRead:
		op.Actions[0].Result = history.Int(int64(m.value))
	}
	s.OK(op)
	return nil
}

// work reads and writes at random. It reads its first acknowledged write back, so that a run with
// few successful requests still has something to check.
func (s *session) work(t env.Task) error {
	readBack := false
	for !s.Done() {
		kind := []int{msgRead, msgWrite}[s.rng.IntN(2)]
		err := s.call(t, kind)
		if err == nil && kind == msgWrite && !readBack {
			readBack = s.call(t, msgRead) == nil
		}
		t.Sleep(time.Duration(s.rng.Int64N(int64(s.timing.think))))
	}
	return nil
}

// probe tries each node until one serves a read and a write.
func (s *session) probe(t env.Task) error {
	for _, s.node = range s.Nodes {
		if s.call(t, msgRead) == nil {
			return s.call(t, msgWrite)
		}
	}
	return errNotLeader
}
