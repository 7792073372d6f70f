package replica

import "go.etcd.io/raft/v3/raftpb"

// LogEntry describes an entry of a Raft log, for debugging and for checks.
type LogEntry struct {
	Index, Term uint64
	Committed   bool
	// Command summarizes Data, the encoded entry.
	Command string
	// Data belongs to the log, and must not be modified.
	Data []byte
}

// LogTail returns up to n of the log's last entries. It reads only the entry cache, because a read
// from the engine would change the run.
func (r *Replica) LogTail(n int) []LogEntry {
	var tail []LogEntry
	for _, e := range r.log.cache[max(0, len(r.log.cache)-n):] {
		tail = append(tail, LogEntry{Index: e.Index, Term: e.Term, Committed: e.Index <= r.hard.Commit, Command: describeEntry(&e), Data: e.Data})
	}
	return tail
}

func describeEntry(e *raftpb.Entry) string {
	switch {
	case e.Type != raftpb.EntryNormal:
		return "configuration change"
	case len(e.Data) == 0:
		return "empty"
	}
	var c Command
	if err := c.Decode(e.Data); err != nil {
		return "cannot be decoded: " + err.Error()
	}
	return c.String()
}
