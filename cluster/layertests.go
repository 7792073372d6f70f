package cluster

import (
	"errors"
	"time"

	"simulacrum/cluster/internal/adversary"
	"simulacrum/cluster/internal/layertest"
	"simulacrum/sim/env"
)

// roundPoll is how often a client checks whether its round of a layer's test has ended.
const roundPoll = 2 * time.Millisecond

// LayerTest returns a function that runs one round of the test of a layer, such as "mvcc", in the process of
// the first node, where faults reach it. mismatch is the error of layertest.Test.Round, and err is set
// if the process is down or dies. Any client may call the function.
func (s *Session) LayerTest(layer string) func(t env.Task) (calls int, mismatch, err error) {
	choices := &s.client.cluster.Swarm
	test := map[string]layertest.Test{
		"engine": &layertest.Engine{Swarm: choices, Host: engineHost{s.client.cluster.nodes[0]}},
		"mvcc":   &layertest.MVCC{Swarm: choices}, "evaluation": &layertest.Evaluation{Swarm: choices},
		"concurrency": layertest.Concurrency{}, "raft-log": &layertest.RaftLog{},
	}[layer]
	n := s.client.cluster.nodes[0]
	var busy env.Env // the incarnation in which a round is running
	var unreported int
	var failure error
	return func(t env.Task) (calls int, mismatch, err error) {
		e := n.env
		if e != nil && e.Alive() && busy != e && failure == nil {
			busy = e
			e.Go(layer+" test", func(t env.Task) {
				unreported, failure = test.Round(t, e, n.cluster.sim.Rand(layer+" test"))
				busy = nil
			})
		}
		for err = t.Sleep(roundPoll); err == nil && busy == e && e.Alive(); {
			err = t.Sleep(roundPoll)
		}
		if e == nil || !e.Alive() {
			err = errors.New(n.Name() + " is down")
		}
		calls, unreported = unreported, 0
		return calls, failure, err
	}
}

// AdversaryTest is like LayerTest for the test of the package adversary, which uses all nodes. It needs
// an invariants.Watcher as the cluster's observer. withFaults is called at the start of each round.
func (s *Session) AdversaryTest(withFaults func() bool) func(t env.Task) (calls int, mismatch, err error) {
	c := s.client.cluster
	watcher, ok := c.cfg.Observer.(interface {
		adversary.CommitLog
		adversary.Replicas
	})
	if !ok {
		return func(env.Task) (int, error, error) { return 0, nil, errors.New("the test needs the check invariants") }
	}
	cfg := adversary.Config{Cluster: c, Commits: watcher, Replicas: watcher, MaxOffset: c.cfg.MaxOffset, Swarm: &c.Swarm}
	for _, n := range c.nodes {
		cfg.Machines = append(cfg.Machines, n.machine.Machine)
	}
	for _, e := range raceEvents() {
		cfg.Events = append(cfg.Events, e.name)
	}
	cfg.Delayed = &c.delayed
	test := adversary.New(cfg)
	var round *env.Promise[struct{}]
	var unreported int
	var failure error
	return func(t env.Task) (calls int, mismatch, err error) {
		if round == nil || round.Ready() && failure == nil {
			round = new(env.Promise[struct{}])
			c.sim.Go("adversary test", func(t env.Task) {
				unreported, failure = test.Round(t, withFaults())
				round.Resolve(struct{}{}, nil)
			})
		}
		_, err = round.Wait(t, "round", -1)
		calls, unreported = unreported, 0
		return calls, failure, err
	}
}
