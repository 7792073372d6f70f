package simtest

import (
	"errors"
	"fmt"
	"time"

	"simulacrum/checker"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// maxKeepAliveWait covers the idle times of keep-alives in Go's libraries, which are 15 s to a minute,
// but not the two hours of Linux.
const maxKeepAliveWait = 2 * time.Minute

const keepAliveRemark = "a replica caught up later than the liveness bound, after a TCP keep-alive had ended a half-open connection"

// retryAfterKeepAlives repeats a check that has failed with lag, while half-open connections can explain
// that. Such a connection is the remainder of a fault, so the liveness bound starts again when a
// keep-alive ends it. It returns lag unless the members catch up within such a bound.
func (r *replicaCheck) retryAfterKeepAlives(t env.Task, check func() error, lag error) error {
	run := r.operator.run
	target, ok := run.Deployment.Target().(interface{ Network() *network.Network })
	if !ok {
		return lag
	}
	deadline := r.sim().Now().Add(maxKeepAliveWait)
	for err := lag; ; err = check() {
		now := r.sim().Now()
		lastEnded, pending := target.Network().HalfOpen(deadline)
		withinBound := lastEnded != 0 && now <= min(lastEnded, deadline).Add(run.Liveness)
		if !isLag(err) && withinBound {
			r.remarks.Add(checker.Detail, keepAliveRemark)
			r.excused = fmt.Sprintf("; a lag until %.1f s after healing is excused, because a keep-alive had to end a half-open connection (%v)",
				(time.Duration(now) - run.Healed).Seconds(), lag)
			return err
		}
		mayRecover := withinBound || pending && now < deadline
		if !isLag(err) || !mayRecover || t.Sleep(retryPause) != nil {
			return lag
		}
	}
}

// isLag reports whether a result of checkProgress is a violation.
func isLag(err error) bool { return err != nil && !errors.Is(err, errNotCompared) }
