package stepper

import (
	"errors"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/outside"
	"simulacrum/nemesis/faultspec"
	"simulacrum/scenarios"
	"simulacrum/sim"
)

const (
	// lookahead is how far a step may run beyond its start. The application's timers are not known, so
	// a request that follows one reaches the cluster up to that much late.
	lookahead = time.Millisecond
	bootPoll  = 50 * time.Millisecond
	bootLimit = 5 * time.Minute
)

// step asks the session to advance to a time and to take inputs there.
type step struct {
	at     time.Duration
	inputs []outside.Input
}

// Output is what the cluster has sent to a connection. Data is nil if it has closed it.
type Output struct {
	Conn uint64
	Data []byte
}

// Reply is the result of a step. It must not be changed.
type Reply struct {
	Now, NextEvent time.Duration
	Outputs        []Output
	// Voters are the nodes that vote in each range. Only the first reply has them.
	Voters [][]string
	// Places are those that the application has reached, and Starts the faults that have begun, both
	// since the start of the run.
	Places []faultspec.Place
	Starts []inject.Start
	// Outcome is set if the run is over, after an outside.End or because a node has panicked.
	Outcome *Outcome
}

// answers counts the outputs of a connection, for outside.Input.Answers and Since.
type answers struct {
	count uint64
	last  time.Duration
}

// session implements scenarios.Outside.
type session struct {
	steps   chan step
	replies chan Reply

	visitors *scenarios.Visitors
	traffic  *inject.Traffic // nil while the cluster boots
	isSetup  bool
	current  step
	outputs  []Output
	answers  map[uint64]answers
	turns    map[string]int // of each region's load balancer
	recorded []outside.Input
	err      error
}

// serve makes the run once the first step arrives.
func (s *session) serve(r *scenarios.Resolved, opt scenarios.Options) {
	defer close(s.replies)
	if _, ok := <-s.steps; !ok {
		return
	}
	opt.Outside = s
	s.isSetup = opt.OnSnapshot != nil
	result, err := scenarios.Run(r, opt)
	s.replies <- Reply{Outcome: s.outcome(result, errors.Join(err, s.err))}
}

// Join implements scenarios.Outside.
func (s *session) Join(v *scenarios.Visitors) { s.visitors = v }

// Out implements scenarios.Outside.
func (s *session) Out(conn uint64, data []byte) {
	s.answers[conn] = answers{s.answers[conn].count + 1, time.Duration(s.visitors.Now())}
	s.outputs = append(s.outputs, Output{conn, data})
}

// Next implements scenarios.Outside. It completes the current step, and then waits for another.
func (s *session) Next(limit sim.Time) (sim.Time, []outside.Input) {
	kernel := s.visitors.Cluster().Sim()
	now := kernel.Now()
	var voters [][]string
	if s.traffic == nil {
		if now > sim.Time(bootLimit) {
			s.err = errors.New("the cluster did not start: check the knobs")
			kernel.Halt()
		}
		if !s.serving() {
			return min(limit, now.Add(bootPoll)), nil
		}
		s.traffic = s.visitors.WatchTraffic()
		voters = s.voters()
	}
	for {
		start := sim.Time(s.current.at)
		if now < start {
			return min(limit, start), nil
		}
		if len(s.current.inputs) > 0 {
			return now, s.takeInputs()
		}
		next, _ := kernel.NextAt() // the nemesis always has a timer
		if len(s.outputs) == 0 && next <= start.Add(lookahead) {
			return min(limit, next), nil
		}
		s.replies <- Reply{Now: time.Duration(now), NextEvent: time.Duration(next), Outputs: s.outputs, Voters: voters, Places: s.traffic.Places, Starts: s.visitors.Starts()}
		s.outputs, voters = nil, nil
		var ok bool
		s.current, ok = <-s.steps
		if !ok {
			kernel.Halt()
			return now, nil
		}
	}
}

// serving reports whether all nodes run and the first range has a leaseholder, so that the first
// request does not wait for an election.
func (s *session) serving() bool {
	c := s.visitors.Cluster()
	if !c.Ready() {
		return false
	}
	for _, n := range c.Nodes() {
		if slices.Contains(c.Leases(n.Name()), "r1") {
			return true
		}
	}
	return false
}

// voters returns the voting nodes of each initial range.
func (s *session) voters() (groups [][]string) {
	c := s.visitors.Cluster()
	for _, d := range c.Ranges() {
		var group []string
		for _, r := range d.Replicas {
			if r.Type != kv.NonVoter {
				group = append(group, c.Nodes()[r.NodeID-1].Name())
			}
		}
		groups = append(groups, group)
	}
	return groups
}

// takeInputs completes and records the inputs of the current step.
func (s *session) takeInputs() []outside.Input {
	now := time.Duration(s.visitors.Now())
	inputs := slices.Clone(s.current.inputs)
	s.current.inputs = nil
	for i := range inputs {
		in := &inputs[i]
		in.At, in.Events = now, s.visitors.Events()
		if in.Kind == outside.Open {
			in.Node = s.gateway(in.From)
			s.answers[in.Conn] = answers{last: now}
		} else if a, ok := s.answers[in.Conn]; ok {
			in.Answers, in.Since = a.count, now-a.last
		}
	}
	s.recorded = append(s.recorded, inputs...)
	return inputs
}

// gateway returns the node for a new connection from a region. In a case, the nodes take turns.
func (s *session) gateway(region string) string {
	c := s.visitors.Cluster()
	nodes := c.NearestAlive(region)
	if len(nodes) == 0 {
		return c.Nodes()[0].Name() // the connection fails there
	}
	if s.isSetup {
		return nodes[0] // a schema change would wait seconds for the leases of other gateways
	}
	turn := s.turns[region]
	s.turns[region]++
	return nodes[turn%len(nodes)]
}
