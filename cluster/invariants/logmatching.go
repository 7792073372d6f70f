package invariants

import (
	"bytes"

	"simulacrum/cluster"
	"simulacrum/db/replica"
)

// comparedEntries is the number of entries at the end of each log that a sample compares. Earlier ones
// have mostly been applied, and logCommand has compared those.
const comparedEntries = 3

// tailReader is a replica of the current build.
type tailReader interface {
	LogTail(n int) []replica.LogEntry
}

// checkLogsMatch checks Raft's Log Matching property on the replicas of one range: entries with the
// same index and term have the same command, whether or not they are committed.
func (w *Watcher) checkLogsMatch(replicas []cluster.Replica) {
	type position struct{ index, term uint64 }
	type held struct {
		replica.LogEntry
		by cluster.Replica
	}
	first := map[position]held{}
	for _, r := range replicas {
		log, ok := r.(tailReader)
		if !ok {
			continue
		}
		for _, e := range log.LogTail(comparedEntries) {
			at := position{e.Index, e.Term}
			if other, ok := first[at]; !ok {
				first[at] = held{e, r}
			} else if !bytes.Equal(other.Data, e.Data) {
				w.divergence("r%d: the logs of %s and %s differ at index %d of term %d\n%s\n%s",
					r.RangeID(), other.by.Self(), r.Self(), e.Index, e.Term, other.Command, e.Command)
			}
		}
	}
}
