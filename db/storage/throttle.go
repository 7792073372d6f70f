package storage

import (
	"time"

	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// behind reports whether flushes have outrun a compaction that is in progress. Without one there
// is nothing to wait for: compaction may be turned off, or lack space.
func (e *Engine) behind() bool {
	return e.compacting && len(e.state.levels[0]) >= e.limits.level0+e.limits.stallTables
}

// throttle makes the compaction task wait as long as n bytes take at the configured rate. The
// limit does not apply while writes are stalled, or while a caller is waiting for the result.
func (e *Engine) throttle(t env.Task, n int64) {
	if e.limits.rate == 0 {
		return
	}
	until := e.env.Mono() + time.Duration(n*int64(time.Second)/e.limits.rate)
	for !e.behind() && !e.closing && !e.wantAll && !e.reclaims {
		left := until - e.env.Mono()
		if left <= 0 || t.Park("storage: compaction rate limit", left) != nil {
			return
		}
	}
}

// stallWrites makes the log task wait while compaction is behind. Commit never blocks, so writers
// are slowed down by late acknowledgements of their syncs. The wait is bounded because the same log
// carries Raft votes and liveness heartbeats.
func (e *Engine) stallWrites(t env.Task) {
	if !e.behind() || e.limits.stallMax == 0 {
		return
	}
	start := e.env.Mono()
	e.stalled = true
	e.stats.Stalls++
	e.env.Probe(rules.WriteStall)
	for e.behind() && !e.closing {
		left := start + e.limits.stallMax - e.env.Mono()
		if left <= 0 || t.Park("storage: write stall", left) != nil {
			break
		}
	}
	e.stalled = false
	e.stats.StallTime += e.env.Mono() - start
}

// endStall wakes a stalled log task if compaction has caught up.
func (e *Engine) endStall() {
	if e.stalled && !e.behind() {
		e.wal.task.Wake()
	}
}
