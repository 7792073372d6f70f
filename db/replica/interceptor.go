package replica

import "go.etcd.io/raft/v3/raftpb"

// Interceptors lets a simulator interfere with the Raft traffic of replicas. Real nodes have none.
type Interceptors interface {
	// ForReplica is called once for each replica, before its state is loaded.
	ForReplica(r Intercepted) Interceptor
}

// Interceptor is called at three points of one replica's Raft loop. Its methods must not wait.
type Interceptor interface {
	// Receive is called just before Raft steps a message, and reports whether to deliver it.
	Receive(m *Message) (deliver bool)
	// Appended is called when entries are added to the log, before they are synced.
	Appended(entries []raftpb.Entry)
	// Applied is called after committed entries have been applied.
	Applied()
}

// Intercepted is a replica with the additional access that its Interceptor needs.
type Intercepted struct{ *Replica }

// Config returns the configuration that the replica shares with the others of its store.
func (r Intercepted) Config() *Config { return r.cfg }

// Ticks returns the number of Raft ticks so far.
func (r Intercepted) Ticks() int { return r.ticks }

// ChangesRange reports whether an entry holds a split, a merge or a change of replicas.
func ChangesRange(e raftpb.Entry) bool {
	kind := entryKind(&e)
	return changesConf(e) || kind == KindSplit || kind == KindMerge
}
