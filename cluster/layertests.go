package cluster

import (
	"errors"
	"time"

	"simulacrum/cluster/internal/layertest"
	"simulacrum/sim/env"
)

// roundPoll is how often a client checks whether its round of a layer's test has ended.
const roundPoll = 2 * time.Millisecond

// LayerTest returns a function that runs one round of the test of "engine" or "mvcc" in the process of
// the first node, where faults reach it. mismatch is the error of layertest.Test.Round, and err is set
// if the process is down or dies. Any client may call the function.
func (s *Session) LayerTest(layer string) func(t env.Task) (calls int, mismatch, err error) {
	test := map[string]layertest.Test{"engine": &layertest.Engine{}, "mvcc": &layertest.MVCC{}}[layer]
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
