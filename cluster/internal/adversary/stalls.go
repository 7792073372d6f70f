package adversary

import (
	"time"

	"simulacrum/sim"
)

const (
	// maxTimePerBatch is the average above which moves are kept short.
	maxTimePerBatch = 40 * time.Millisecond
	// quotaInterval is the time after which a kind of stall is allowed again, whatever the average.
	quotaInterval = 12 * time.Second
)

// mayStall reports whether a move may stop clients for seconds. Such moves would otherwise fill the run.
func (x *Test) mayStall() bool {
	return time.Duration(x.sim.Now()) < maxHold+time.Duration(x.earlierBatches)*maxTimePerBatch
}

// quotas has a quota for each kind of step that always stalls. On several nodes the short moves alone
// use up the time of mayStall, so without a quota these steps would occur only at the start of a run.
type quotas struct {
	restarts, powerCuts, stops quota
	catchUps                   quota // see awaitReplicas
}

// quota allows one step in each quotaInterval.
type quota struct{ next sim.Time }

func (q *quota) use(now sim.Time) { q.next = now.Add(quotaInterval) }

// affords reports whether there is time for a step that stalls. The caller must use the quota if it
// makes the step.
func (x *Test) affords(q quota) bool { return x.mayStall() || q.next <= x.sim.Now() }
