package conn

import (
	"errors"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"simulacrum/db/internal/admission"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// admitTransaction waits for admission at BEGIN, or before the first query or mutation of an implicit
// transaction. Later statements do not wait, because the transaction may hold locks.
func (c *Conn) admitTransaction(t env.Task) error {
	if c.txn != nil || c.id == 0 {
		return nil
	}
	priority := admission.Normal
	switch c.vars.Modes().Priority {
	case "low":
		priority = admission.Low
	case "high":
		priority = admission.High
	}
	err := c.s.cfg.Admission.Admit(t, priority)
	if errors.Is(err, admission.ErrOverloaded) {
		// Not 40001: clients retry that at once, which would add to the load.
		return sqlstate.New(sqlstate.InsufficientResources, "node %d is overloaded: the transaction has had no effect; retry it after a pause", c.s.cfg.Node)
	}
	return err
}

// maxRecordedLatency is the upper limit of Server.Latency. Longer statements are recorded as that.
const maxRecordedLatency = time.Hour

// Latency returns the histogram of the durations of this node's queries and mutations, in
// microseconds. Each attempt counts. The caller must not change it.
func (s *Server) Latency() *hdrhistogram.Histogram {
	if s.latency == nil {
		s.latency = hdrhistogram.New(1, maxRecordedLatency.Microseconds(), 2)
	}
	return s.latency
}

// recordLatency records a statement that began at the given monotonic time.
func (s *Server) recordLatency(began time.Duration) {
	_ = s.Latency().RecordValue(min(s.cfg.Env.Mono()-began, maxRecordedLatency).Microseconds()) // the value is in range
}
