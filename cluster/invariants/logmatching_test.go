package invariants

import (
	"testing"

	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// replicaWithLog is a replica whose log has one entry.
type replicaWithLog struct {
	cluster.Replica
	entry replica.LogEntry
}

func (replicaWithLog) RangeID() kv.RangeID              { return 1 }
func (replicaWithLog) Self() kv.ReplicaDescriptor       { return kv.ReplicaDescriptor{} }
func (r replicaWithLog) LogTail(int) []replica.LogEntry { return []replica.LogEntry{r.entry} }

func TestLogsMatch(t *testing.T) {
	first := replicaWithLog{entry: replica.LogEntry{Index: 7, Term: 2, Data: []byte("a")}}
	for _, c := range []struct {
		name   string
		second replica.LogEntry
		broken bool
	}{
		{"known to be committed on one", replica.LogEntry{Index: 7, Term: 2, Data: []byte("a"), Committed: true}, false},
		{"overwritten by a later leader", replica.LogEntry{Index: 7, Term: 3, Data: []byte("b")}, false},
		{"a longer log", replica.LogEntry{Index: 8, Term: 2, Data: []byte("b")}, false},
		{"two commands of one leader", replica.LogEntry{Index: 7, Term: 2, Data: []byte("b")}, true},
	} {
		w := &Watcher{}
		w.checkLogsMatch([]cluster.Replica{first, replicaWithLog{entry: c.second}})
		if broken := len(w.problems) > 0; broken != c.broken {
			t.Errorf("%s: problems = %q", c.name, w.problems)
		}
	}
}
