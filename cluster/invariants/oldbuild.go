package invariants

import (
	"simulacrum/cluster"
	"simulacrum/db/hlc"
	"simulacrum/db/replica"
)

var _ cluster.OldObserver = (*Watcher)(nil)

// oldBuildCaveat names what the verdict does not cover.
const oldBuildCaveat = "; the reads, votes and memory of nodes on the old build were not checked"

// OldApplied implements cluster.OldObserver.
func (w *Watcher) OldApplied(r cluster.Replica, index uint64, c *replica.Command, why replica.Rejection) {
	w.oldBuild = true
	w.logCommand(r, index, c, why)
}

// OldSynced implements cluster.OldObserver.
func (w *Watcher) OldSynced(r cluster.Replica, index uint64) { w.noteSynced(r, index) }

// OldCloses implements cluster.OldObserver.
func (w *Watcher) OldCloses(r cluster.Replica, ts hlc.Timestamp) { w.noteClosed(r, ts) }
