package replica

import "simulacrum/db/batcheval"

// maxSpareCalls bounds the calls that a store keeps for reuse after a burst of requests.
const maxSpareCalls = 64

// takeCall returns an empty call with one reference. With its evaluator a call is the largest
// allocation of a request, so the store reuses calls.
func (cfg *Config) takeCall() *call {
	n := len(cfg.spareCalls)
	if n == 0 {
		return &call{refs: 1, evaluator: new(batcheval.Evaluator)}
	}
	c := cfg.spareCalls[n-1]
	cfg.spareCalls, c.refs = cfg.spareCalls[:n-1], 1
	return c
}

// unref drops a reference to c. The task that serves the call holds one, and so does its
// proposal until it is settled: either may outlive the other.
func (c *call) unref() {
	cfg := c.r.cfg
	if c.refs--; c.refs > 0 || c.ticket != nil || len(cfg.spareCalls) == maxSpareCalls {
		return
	}
	c.evaluator.Reset()
	*c = call{evaluator: c.evaluator}
	cfg.spareCalls = append(cfg.spareCalls, c)
}
