package store

import (
	"time"

	"simulacrum/sim/env"
)

// The tunables of a store.
var (
	knobSnapRate      = env.Knob{Name: "snapshot.rate", Default: 32 << 20, Min: 64 << 10, Max: 1 << 30, Doc: "bytes a second at which one snapshot is sent"}
	knobSnapSenders   = env.Knob{Name: "snapshot.senders", Default: 2, Min: 1, Max: 16, Doc: "snapshots that a store sends at once"}
	knobSnapReceivers = env.Knob{Name: "snapshot.receivers", Default: 2, Min: 1, Max: 16, Doc: "snapshots that a store receives at once"}
	knobSnapMemory    = env.Knob{Name: "snapshot.memory.bytes", Default: 8 << 20, Min: 256, Max: 64 << 20, Doc: "bytes of a snapshot that its receiver holds in memory; more goes to the disk"}
	knobSnapIdle      = env.Knob{Name: "snapshot.idle", Default: int64(10 * time.Second), Min: int64(2 * time.Second), Max: int64(time.Minute), Time: true, Doc: "time without a chunk after which an incomplete snapshot is dropped"}

	knobClosedInterval = env.Knob{Name: "closed.interval", Default: int64(200 * time.Millisecond), Min: int64(10 * time.Millisecond), Max: int64(10 * time.Second), Time: true, Doc: "time between closed timestamp updates for idle ranges with follower reads, and for ranges with global_reads"}

	knobRecoveryBatch = env.Knob{Name: "txn.recovery.batch", Default: 128, Min: 1, Max: 10_000, Doc: "writes in flight that a recovery asks for in one batch"}
	knobResolveBatch  = env.Knob{Name: "txn.resolve.batch", Default: 100, Min: 1, Max: 10_000, Doc: "locks that are resolved by one batch"}
	knobResolveSpan   = env.Knob{Name: "txn.resolve.span", Default: 5000, Min: 1, Max: 100_000, Doc: "locks in a span that are resolved by one batch"}
	knobCleanupTasks  = env.Knob{Name: "txn.cleanup.tasks", Default: 16, Min: 1, Max: 1000, Doc: "ended transactions that a store cleans up after at once"}
	knobCleanupQueue  = env.Knob{Name: "txn.cleanup.queue", Default: 1000, Min: 0, Max: 100_000, Doc: "ended transactions that are queued for cleanup; further ones are left to conflicting requests"}
	knobCleanupTries  = env.Knob{Name: "txn.cleanup.tries", Default: 3, Min: 1, Max: 20, Doc: "attempts to clean up after a transaction"}
	knobCleanupDelay  = env.Knob{Name: "txn.cleanup.delay", Default: 0, Min: 0, Max: int64(2 * time.Second), Time: true, Doc: "delay before the locks and the record of an ended transaction are cleaned up"}
	knobTxnPause      = env.Knob{Name: "txn.pause", Default: int64(50 * time.Millisecond), Min: int64(time.Millisecond), Max: int64(5 * time.Second), Time: true, Doc: "pause before a push, or a cleanup, is tried again; doubles, up to 16 times that"}

	knobGCTTL      = env.Knob{Name: "gc.ttl", Default: int64(4 * time.Hour), Min: int64(10 * time.Second), Max: int64(48 * time.Hour), Time: true, Doc: "how long old versions are kept, which limits historical reads and the age of transactions"}
	knobGCInterval = env.Knob{Name: "gc.interval", Default: int64(time.Minute), Min: int64(100 * time.Millisecond), Max: int64(time.Hour), Time: true, Doc: "time between a store's garbage collection scans"}
	knobGCBatch    = env.Knob{Name: "gc.batch", Default: 256, Min: 1, Max: 10_000, Doc: "keys whose garbage one command removes"}
	knobGCNotes    = env.Knob{Name: "gc.abort_notes", Default: int64(time.Minute), Min: int64(10 * time.Second), Max: int64(48 * time.Hour), Time: true, Doc: "how long abort span entries are kept; it should be several times txn.expiration"}
)

// The tunables of splits.
var (
	knobRangeMax      = env.Knob{Name: "range.max.bytes", Default: 512 << 20, Min: 256, Max: 16 << 30, Doc: "bytes above which a range splits"}
	knobSplitInterval = env.Knob{Name: "range.split.interval", Default: int64(time.Second), Min: int64(10 * time.Millisecond), Max: int64(time.Hour), Time: true, Doc: "time between a store's scans for ranges to split"}
)

// The tunables of the allocator.
var (
	knobAllocator = env.Knob{Name: "allocator.interval", Default: int64(10 * time.Minute), Min: 0, Max: int64(time.Hour), Time: true, Doc: "time in which a store checks the placement of all its replicas and leases once, apart from checks after events; 0 turns the allocator off"}
	// A repair is four transactions and mostly waits for other nodes. The knobs snapshot.senders and
	// snapshot.receivers limit the data in flight. Moves for balance run one at a time.
	knobRepairs     = env.Knob{Name: "allocator.repairs", Default: 16, Min: 8, Max: 64, Doc: "ranges that a store repairs at the same time"}
	knobTableRanges = env.Knob{Name: "range.split.tables", Default: 100, Min: 0, Max: 10_000, Doc: "replicas on a store up to which each new SQL table gets a range of its own; 0: tables share ranges"}
	knobLoadWindow  = env.Knob{Name: "allocator.load.window", Default: int64(30 * time.Second), Min: int64(time.Second), Max: int64(time.Hour), Time: true, Doc: "time over which the load of a range is counted"}
)

// The tunables of changes of replicas.
var knobReplicaGC = env.Knob{Name: "replicagc.interval", Default: int64(12 * time.Hour), Min: 0, Max: int64(24 * time.Hour), Time: true, Doc: "time in which a store checks once whether each of its replicas was removed from its range; 0: never"}

// The tunables of merges. Where ranges are laid out by hand, as most simulations do, they are to
// stay: whoever wants them to merge says below which size.
var knobRangeMin = env.Knob{Name: "range.min.bytes", Default: 0, Min: 0, Max: 4 << 30, Doc: "bytes below which a range merges with its right neighbour; 0: no merges"}

// The tunables of the consistency queue.
var (
	knobConsistency  = env.Knob{Name: "consistency.interval", Default: int64(24 * time.Hour), Min: 0, Max: int64(48 * time.Hour), Time: true, Doc: "time in which the replicas of each range are compared once; 0: never"}
	knobChecksumRate = env.Knob{Name: "consistency.rate", Default: 8 << 20, Min: 16 << 10, Max: 1 << 30, Doc: "bytes a second that one checksum reads"}
)

// Knobs lists the tunables of this room.
func Knobs() []*env.Knob {
	return []*env.Knob{&knobClosedInterval, &knobSnapRate, &knobSnapSenders, &knobSnapReceivers, &knobSnapMemory, &knobSnapIdle,
		&knobRecoveryBatch, &knobResolveBatch, &knobCleanupTasks, &knobCleanupQueue, &knobCleanupTries, &knobCleanupDelay, &knobTxnPause,
		&knobGCTTL, &knobGCInterval, &knobGCBatch, &knobGCNotes, &knobRangeMax, &knobSplitInterval, &knobAllocator, &knobLoadWindow, &knobReplicaGC,
		&knobRangeMin, &knobConsistency, &knobChecksumRate, &knobResolveSpan, &knobRepairs, &knobTableRanges}
}

// txnSettings are the knobs of transactions in force.
type txnSettings struct {
	recoveryBatch, resolveBatch, resolveSpan int
	cleanupTasks, cleanupQueue, cleanupTries int
	cleanupDelay, pause                      time.Duration
}

func readTxnSettings(p env.Process) txnSettings {
	return txnSettings{
		recoveryBatch: int(p.Knob(&knobRecoveryBatch)), resolveBatch: int(p.Knob(&knobResolveBatch)), resolveSpan: int(p.Knob(&knobResolveSpan)),
		cleanupTasks: int(p.Knob(&knobCleanupTasks)), cleanupQueue: int(p.Knob(&knobCleanupQueue)), cleanupTries: int(p.Knob(&knobCleanupTries)),
		cleanupDelay: env.Duration(p, &knobCleanupDelay), pause: env.Duration(p, &knobTxnPause),
	}
}

// The rare points of this room.
const (
	probeSnapHalf     env.Probe = "store: snapshot half received"
	probeSnapComplete env.Probe = "store: snapshot received, before it is installed"
	probeSnapStaged   env.Probe = "store: part of a snapshot written to the disk"
	probeSnapAgain    env.Probe = "store: chunk of a snapshot sent again"
	probeSnapRefused  env.Probe = "store: snapshot refused"
	probeSnapFailed   env.Probe = "store: snapshot could not be sent"
	probeSnapDropped  env.Probe = "store: half a snapshot dropped"

	probeRecovery           env.Probe = "txn: recovery begun"
	probeRecoveryShared     env.Probe = "txn: recovery joined by another who waits"
	probeRecoveryAsked      env.Probe = "txn: writes in flight asked for, before the record is told"
	probeRecoveryFailed     env.Probe = "txn: recovery failed, for now"
	probeRecoveryMoot       env.Probe = "txn: recovery moot, the transaction has moved on"
	probeRecoveredCommitted env.Probe = "txn: recovered as committed"
	probeRecoveredAborted   env.Probe = "txn: recovered as aborted"
	probeResolveResumed     env.Probe = "txn: locks of a span resolved piece by piece"
	probeCleanupDropped     env.Probe = "txn: cleanup dropped, too many wait"
	probeCleanupGivenUp     env.Probe = "txn: cleanup given up"
	probeAbandonedEnded     env.Probe = "txn: abandoned one ended for its record"
	probeRecordRemovable    env.Probe = "txn: locks resolved, before the record is removed"
	probeRecordRemoved      env.Probe = "txn: record removed"

	ProbeGCRaised        env.Probe = "gc: threshold raised, before anything is removed"
	probeGCDivided       env.Probe = "gc: command too large, divided"
	probeGCRecord        env.Probe = "gc: old record found"
	probeGCNotes         env.Probe = "gc: old notes found in the abort span"
	probeAbsent          env.Probe = "store: message to a replica that is not there"
	probeAbsentVoted     env.Probe = "store: vote of a replica that is not there synced, before it is told"
	probeSplitBySize     env.Probe = "store: range divided, since it was too large"
	probeBorn            env.Probe = "store: snapshot made a replica"
	probeMergeSubsumed   env.Probe = "store: right side of a merge frozen, before its replicas are asked"
	probeMergeCaughtUp   env.Probe = "store: replicas of a right side caught up, before the merge commits"
	probeMergeFailed     env.Probe = "store: merge given up"
	probeMergeRecordGone env.Probe = "store: merge found committed, though its record is gone"
	probeMergeAligned    env.Probe = "store: replicas of a right side moved to where those of the left side are"
	probeMergeBySize     env.Probe = "store: small range took in its neighbour"
	ProbeSplitByLoad     env.Probe = "store: range divided, since it was too busy"
	ProbeSplitByLayout   env.Probe = "store: range divided, since it is placed by parts"
	probeSplitLost       env.Probe = "store: split overtaken by another change"
	probeGCRefused       env.Probe = "gc: refused, the range has changed"

	probeQueueFailed  env.Probe = "queue: work on a range failed, for now"
	probeQueueStuck   env.Probe = "queue: a range cannot be helped while the cluster is as it is"
	probeQueueUnstuck env.Probe = "queue: the cluster has changed, those that were stuck come again"

	ProbeReplicaGC       env.Probe = "store: left-over replica removed"
	probeSuspect         env.Probe = "store: replica suspected of being left over"
	probeSucceeded       env.Probe = "store: replica removed for the one after it"
	probeBuried          env.Probe = "store: message to a replica that was removed"
	probeLearnerThere    env.Probe = "change: learner caught up, before it votes"
	probeChangeTakenBack env.Probe = "change: failed, learners taken back"
	probeChangeJoint     env.Probe = "change: joint, before it is left"
	probeChangeHanded    env.Probe = "change: lease moved, the rest handed over"
	probeChangeLease     env.Probe = "change: the lease comes back from one that leaves"
	probeChangeLost      env.Probe = "change: overtaken by another"
	probeChangeUnwelcome env.Probe = "change: no replica for a node that is to leave"
	probeChangeMade      env.Probe = "change: a step was made, though nobody could tell"

	probeReplicas       env.Probe = "allocator: number of replicas mended"
	probeDeadReplaced   env.Probe = "allocator: dead replica replaced"
	probeDecommissioned env.Probe = "allocator: replica taken off a store that leaves"
	probeTidied         env.Probe = "allocator: half a change of replicas finished"
	probeRebalanced     env.Probe = "allocator: replica moved for balance"
	probeLeaseMoved     env.Probe = "allocator: lease moved"

	probeChecksum env.Probe = "consistency: state fixed, before its checksum is computed"
	probeCompared env.Probe = "consistency: replicas compared"
	probeDiverged env.Probe = "consistency: replicas differ"
)

// Probes lists the rare points of this room.
func Probes() []env.Probe {
	return []env.Probe{probeSnapHalf, probeSnapComplete, probeSnapStaged, probeSnapAgain, probeSnapRefused, probeSnapFailed, probeSnapDropped,
		probeRecovery, probeRecoveryShared, probeRecoveryAsked, probeRecoveryFailed, probeRecoveryMoot, probeRecoveredCommitted,
		probeRecoveredAborted, probeResolveResumed, probeCleanupDropped, probeCleanupGivenUp, probeAbandonedEnded,
		probeRecordRemovable, probeRecordRemoved,
		ProbeGCRaised, probeGCDivided, probeGCRecord, probeGCNotes, probeGCRefused, probeAbsent, probeAbsentVoted, probeBorn, probeSplitLost, probeMergeSubsumed, probeMergeCaughtUp, probeMergeFailed, probeMergeRecordGone, probeSplitBySize,
		probeQueueFailed, probeQueueStuck, probeQueueUnstuck,
		ProbeReplicaGC, probeSuspect, probeSucceeded, probeBuried, probeLearnerThere, probeChangeTakenBack, probeChangeJoint, probeChangeHanded, probeChangeLease, probeChangeLost, probeChangeUnwelcome, probeChangeMade,
		probeReplicas, probeDeadReplaced, probeDecommissioned, probeTidied, probeRebalanced, probeLeaseMoved,
		probeMergeAligned, probeMergeBySize, ProbeSplitByLoad, ProbeSplitByLayout,
		probeChecksum, probeCompared, probeDiverged, ProbeDamagedReplica}
}
