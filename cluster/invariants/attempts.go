package invariants

import (
	"time"

	"simulacrum/checker"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
)

var _ kvclient.Observer = (*Watcher)(nil)

// ObserveTxn implements kvclient.Observer.
func (w *Watcher) ObserveTxn(gateway kv.NodeID, maxOffset time.Duration) kvclient.AttemptObserver {
	observer := w.attempts.Observe(watchedRun{w}, gateway, maxOffset)
	if w.Narrator != nil {
		return w.Narrator.Follow(observer)
	}
	return observer
}

// AttemptVerdicts returns the verdicts on the reads and restarts of all attempts of transactions.
func (w *Watcher) AttemptVerdicts() []checker.Verdict { return w.attempts.Verdicts() }

// watchedRun implements attempts.Run.
type watchedRun struct{ w *Watcher }

func (r watchedRun) Moment() (at string, event uint64) {
	s := r.w.cluster.Sim()
	return s.Now().String(), s.Events()
}

func (r watchedRun) ReadsMayBeStale() bool { return !r.w.ClocksWithin() }
