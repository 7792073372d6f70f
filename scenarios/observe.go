package scenarios

import "simulacrum/cluster/survey"

// Survey returns the periodic survey of ranges and leases, or nil if the scenario has none. It must
// be read between events.
func (v *Visitors) Survey() *survey.Survey { return v.x.survey }

// Restarts returns how many retryable errors the transactions of an open connection have had,
// whether the gateway retried them or returned them to the client. Only transactions that are
// observed for the checks are counted.
func (v *Visitors) Restarts(conn uint64) int {
	if c := v.conns[conn]; c != nil && c.follower != nil {
		return c.follower.restarts
	}
	return 0
}
