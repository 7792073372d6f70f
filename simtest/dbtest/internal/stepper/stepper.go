package stepper

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/internal/app/outside"
	"simulacrum/scenarios"
)

// Stepper is one run.
type Stepper struct {
	session *session
	cache   *Cache // may be nil
	node    *node  // the run's position in the cache
	unsent  []step // answered by the cache, and not yet executed by the session
}

// New prepares a run, which starts with the first Step. It must be called outside of a bubble, and
// the caller must call Close. Runs that share a cache, which may be nil, must have the same options
// whenever they have the same scenario.
func New(r *scenarios.Resolved, opt scenarios.Options, cache *Cache) *Stepper {
	s := &Stepper{cache: cache, session: &session{steps: make(chan step), replies: make(chan Reply), answers: map[uint64]answers{}, turns: map[string]int{}}}
	if cache != nil {
		s.node = cache.root(fmt.Sprint(r.Seed, r.Scenario.Topology, r.Knobs))
	}
	go s.session.serve(r, opt)
	return s
}

// Step advances the run to a time, delivers the inputs, and continues to the first output or for a
// millisecond. The first step takes no inputs, and returns when the cluster serves. No step may follow
// a reply with an Outcome.
func (s *Stepper) Step(at time.Duration, inputs []outside.Input) Reply {
	s.unsent = append(s.unsent, step{at, inputs})
	if s.cache == nil {
		return s.execute()
	}
	var text strings.Builder
	for i := range inputs {
		fmt.Fprintln(&text, inputs[i].String())
	}
	key := edge{s.node, at, text.String()}
	s.node = s.cache.nodes[key]
	if s.node == nil {
		s.node = s.cache.add(key, s.execute())
	}
	return s.node.reply
}

// execute sends the unsent steps to the session, and returns the reply to the last.
func (s *Stepper) execute() (reply Reply) {
	for _, next := range s.unsent {
		s.session.steps <- next
		reply = <-s.session.replies
	}
	s.unsent = s.unsent[:0]
	return reply
}

// Close stops the run if it is not over, and waits for its goroutine.
func (s *Stepper) Close() {
	close(s.session.steps)
	for range s.session.replies {
	}
}

const (
	maxCacheBytes = 64 << 20
	nodeBytes     = 160 // roughly, of a node with its edge, or of a recorded input
)

// Cache is a trie of the steps of earlier runs, with their replies. The zero Cache is empty.
type Cache struct {
	nodes map[edge]*node
	bytes int
}

type edge struct {
	from   *node
	at     time.Duration
	inputs string
}

type node struct{ reply Reply }

// root returns the node at which the runs of a scenario start. It empties a full cache.
func (c *Cache) root(scenario string) *node {
	if c.nodes == nil || c.bytes > maxCacheBytes {
		*c = Cache{nodes: map[edge]*node{}}
	}
	key := edge{inputs: scenario}
	if n := c.nodes[key]; n != nil {
		return n
	}
	return c.add(key, Reply{})
}

func (c *Cache) add(key edge, reply Reply) *node {
	n := &node{reply}
	if c.bytes > maxCacheBytes {
		return n
	}
	c.nodes[key] = n
	c.bytes += nodeBytes + len(key.inputs)
	for _, out := range reply.Outputs {
		c.bytes += cap(out.Data)
	}
	if reply.Outcome != nil {
		for _, in := range reply.Outcome.Inputs {
			c.bytes += nodeBytes + len(in.Data)
		}
	}
	return n
}
