package scenarios

import "simulacrum/cluster/survey"

// Survey returns the periodic survey of ranges and leases, or nil if the scenario has none. It must
// be read between events.
func (v *Visitors) Survey() *survey.Survey { return v.x.survey }

// Retries returns how many automatic retries the gateway has made for an open connection. It is 0
// if the scenario does not observe SQL clients.
func (v *Visitors) Retries(conn uint64) int {
	if c := v.conns[conn]; c != nil && c.follower != nil {
		return c.follower.retries
	}
	return 0
}

// Retrying implements conn.Injector.
func (i injector) Retrying() { i.retries++ }
