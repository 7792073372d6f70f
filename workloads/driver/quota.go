package driver

import (
	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Quota is implemented by workloads that need a minimum of completed work for their checks. If a
// slow set-up or the faults left too little, the run lets the clients continue for a bounded time.
type Quota interface {
	// BelowQuota reports whether the checks would be vacuous if the clients stopped now.
	BelowQuota(h *history.History) bool
}

// BelowQuota implements Quota.
func (w *Transactional) BelowQuota(h *history.History) bool {
	if q, ok := w.Script.(Quota); ok && q.BelowQuota(h) {
		return true
	}
	return w.vacuity(h).Valid == checker.Vacuous
}

// ReportProgress calls c.Progress, if there is one.
func (c *Client) ReportProgress() {
	if c.Progress != nil {
		c.Progress()
	}
}
