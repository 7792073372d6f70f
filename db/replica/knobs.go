package replica

import (
	"time"

	"simulacrum/db/batcheval"
	"simulacrum/sim/env"
)

// The tunables of a replica.
var (
	knobTick        = env.Knob{Name: "raft.tick", Default: int64(500 * time.Millisecond), Min: int64(50 * time.Millisecond), Max: int64(time.Second), Time: true, Doc: "time between Raft ticks"}
	knobCommitDelay = env.Knob{Name: "raft.commit.delay", Default: int64(10 * time.Millisecond), Min: 0, Max: int64(200 * time.Millisecond), Time: true, Doc: "time that a leader waits for entries to send a higher commit index with; 0: sends it at once"}
	knobHeartbeat   = env.Knob{Name: "raft.heartbeat.ticks", Default: 2, Min: 1, Max: 3, Doc: "ticks between heartbeats"}
	knobElection    = env.Knob{Name: "raft.election.ticks", Default: 4, Min: 4, Max: 20, Doc: "ticks without a leader before a follower campaigns, at least; at most twice as many"}
	knobMessage     = env.Knob{Name: "raft.message.bytes", Default: 32 << 10, Min: 1, Max: 1 << 20, Doc: "bytes of entries in one append message"}
	// With fewer in flight, of one entry each, a group across an ocean replicates fewer
	// entries than its nodes write to prove that they live (region-failure-repaired, seed 104, at commit 0779300).
	knobInflight     = env.Knob{Name: "raft.inflight", Default: 128, Min: 8, Max: 512, Doc: "maximum append messages in flight to one follower"}
	knobUncommitted  = env.Knob{Name: "raft.uncommitted.bytes", Default: 16 << 20, Min: 1 << 10, Max: 64 << 20, Doc: "bytes of uncommitted entries above which the leader drops proposals"}
	knobApply        = env.Knob{Name: "raft.apply.bytes", Default: 64 << 10, Min: 1, Max: 4 << 20, Doc: "bytes of entries that are applied in one batch"}
	knobEntryCache   = env.Knob{Name: "raft.entry.cache.bytes", Default: 256 << 10, Min: 0, Max: 16 << 20, Doc: "bytes of recent log entries that a replica keeps in memory"}
	knobRepropose    = env.Knob{Name: "raft.repropose.ticks", Default: 4, Min: 1, Max: 20, Doc: "ticks after which a proposal without an outcome is proposed again; one tick if other requests wait for it"}
	knobLogSize      = env.Knob{Name: "raft.log.bytes", Default: 16 << 20, Min: 1 << 10, Max: 64 << 20, Doc: "bytes of log above which the leader truncates it"}
	knobLogKeep      = env.Knob{Name: "raft.log.keep.factor", Default: 4, Min: 1, Max: 16, Doc: "how many times raft.log.bytes the log may reach for followers that are down"}
	knobLogStale     = env.Knob{Name: "raft.log.stale.bytes", Default: 64 << 10, Min: 1 << 10, Max: 64 << 20, Doc: "bytes of log that start a truncation of what all replicas have"}
	knobQuiesceAfter = env.Knob{Name: "raft.quiesce.ticks", Default: 6, Min: 1, Max: 1 << 30, Doc: "ticks without a request after which an idle range may quiesce"}
	knobLease        = env.Knob{Name: "lease.duration", Default: int64(2 * time.Second), Min: int64(time.Second), Max: int64(20 * time.Second), Time: true, Doc: "how long a store supports another after its heartbeat, besides the maximum clock offset; four heartbeats are sent in this time"}
	// What a transaction writes after longer than that is moved up, and it has to refresh all it has
	// read: with a tenth of a second nobody who talks across an ocean gets a commit through where
	// others write too (lose-node-forever, seed 3, at commit 3f49e4a).
	knobClosedLag  = env.Knob{Name: "closed.lag", Default: int64(3 * time.Second), Min: int64(time.Second), Max: int64(30 * time.Second), Time: true, Doc: "how far the closed timestamp lags behind the present; any replica can serve reads below it"}
	knobClosedLead = env.Knob{Name: "closed.lead", Default: int64(300 * time.Millisecond), Min: int64(10 * time.Millisecond), Max: int64(2 * time.Second), Time: true, Doc: "how far beyond the maximum clock offset a range with global reads is closed, to cover the propagation delay"}
	knobMaxCommand = env.Knob{Name: "replica.command.bytes", Default: 8 << 20, Min: 64 << 10, Max: 32 << 20, Doc: "bytes above which a batch's writes are refused"}
	knobSnapChunk  = env.Knob{Name: "snapshot.chunk.bytes", Default: 256 << 10, Min: 256, Max: 8 << 20, Doc: "bytes of a snapshot in its first message; those that follow are larger"}
)

// Knobs lists the tunables of this room.
func Knobs() []*env.Knob {
	return []*env.Knob{&knobTick, &knobCommitDelay, &knobHeartbeat, &knobElection, &knobMessage, &knobInflight, &knobUncommitted,
		&knobApply, &knobEntryCache, &knobRepropose, &knobLogSize, &knobLogKeep, &knobLogStale, &knobQuiesceAfter, &knobLease,
		&knobClosedLag, &knobClosedLead, &knobMaxCommand, &knobSnapChunk}
}

// Tunables are the values in force, read once for a store: the hot path asks for
// them too often to look each up by name.
type Tunables struct {
	Tick, CommitDelay              time.Duration
	HeartbeatTicks, ElectionTicks  int
	MaxMessageBytes, MaxApplyBytes int64
	MaxUncommittedBytes            int64
	MaxInflight                    int
	EntryCacheBytes                int64
	ReproposeTicks                 int
	LogBytes, LogKeepFactor        int64
	LogStaleBytes                  int64
	QuiesceTicks                   int
	LeaseDuration                  time.Duration
	ClosedLag, ClosedLead          time.Duration
	MaxCommandBytes                int64
	SnapshotChunkBytes             int64
}

// ReadTunables reads the values in force.
func ReadTunables(p env.Process) *Tunables {
	t := &Tunables{
		Tick:                env.Duration(p, &knobTick),
		CommitDelay:         env.Duration(p, &knobCommitDelay),
		HeartbeatTicks:      int(p.Knob(&knobHeartbeat)),
		ElectionTicks:       int(p.Knob(&knobElection)),
		MaxMessageBytes:     p.Knob(&knobMessage),
		MaxApplyBytes:       p.Knob(&knobApply),
		MaxUncommittedBytes: p.Knob(&knobUncommitted),
		MaxInflight:         int(p.Knob(&knobInflight)),
		EntryCacheBytes:     p.Knob(&knobEntryCache),
		ReproposeTicks:      int(p.Knob(&knobRepropose)),
		LogBytes:            p.Knob(&knobLogSize),
		LogKeepFactor:       p.Knob(&knobLogKeep),
		LogStaleBytes:       p.Knob(&knobLogStale),
		QuiesceTicks:        int(p.Knob(&knobQuiesceAfter)),
		LeaseDuration:       env.Duration(p, &knobLease),
		ClosedLag:           env.Duration(p, &knobClosedLag),
		ClosedLead:          env.Duration(p, &knobClosedLead),
		MaxCommandBytes:     p.Knob(&knobMaxCommand),
		SnapshotChunkBytes:  p.Knob(&knobSnapChunk),
	}
	return t
}

// The rare points of this room.
const (
	probeAppendUnsynced    env.Probe = "replica: append written, before sync"
	probeAppliedUnacked    env.Probe = "replica: applied, before ack"
	probeEvaluated         env.Probe = "replica: evaluated, before proposing"
	probeLeaseMoved        env.Probe = "replica: lease moved between evaluation and proposal"
	probeReproposed        env.Probe = "replica: proposal proposed again"
	probeNewLeaseIndex     env.Probe = "replica: proposal given a new lease index"
	probeRejectedLease     env.Probe = "replica: command rejected, of another lease"
	probeRejectedIndex     env.Probe = "replica: command rejected, copy or overtaken"
	probeRejectedPrevious  env.Probe = "replica: lease request rejected, overtaken"
	probeRejectedHolder    env.Probe = "replica: lease request rejected, for one without a vote"
	probeAmbiguous         env.Probe = "replica: deadline passed with the proposal in flight"
	probeLeaseAcquired     env.Probe = "replica: lease acquired"
	probeLeaseExtended     env.Probe = "replica: lease extended"
	probeLeaseRevoked      env.Probe = "replica: lease revoked, before transfer"
	probeLeaseTransferred  env.Probe = "replica: lease transferred"
	probeLeaseStasis       env.Probe = "replica: request in the lease's stasis"
	probeLeaseProscribed   env.Probe = "replica: lease of an earlier incarnation found"
	probeLeaseTooShort     env.Probe = "replica: request beyond the lease"
	probeLeadershipFollows env.Probe = "replica: leadership handed to the leaseholder"
	probeCampaign          env.Probe = "replica: campaign"
	probeForgetLeader      env.Probe = "replica: forgot a leader that leads no more"
	probeLogConflict       env.Probe = "replica: log tail replaced"
	probeTruncated         env.Probe = "replica: truncated log"
	ProbeLogCatchUp        env.Probe = "replica: catches up by the log"
	probeTruncationHeld    env.Probe = "replica: truncation held until applied state is durable"
	probeQuiesced          env.Probe = "replica: quiesced"
	probeWoke              env.Probe = "replica: woke"
	probeSnapshotInstalled env.Probe = "replica: snapshot installed, before sync"
	probeSnapshotIgnored   env.Probe = "replica: snapshot ignored"
	probeAckedEarly        env.Probe = "replica: write acknowledged, before it is replicated"
	probePrevented         env.Probe = "replica: write prevented, since it was not found"
	probeStaged            env.Probe = "replica: staged, before ack"
	probeSplit             env.Probe = "replica: split applied, before anybody knows"
	probeMerge             env.Probe = "replica: merge applied, before anybody knows"
	probeSubsumed          env.Probe = "replica: frozen for a merge, before ack"
	probeFrozenByLease     env.Probe = "replica: frozen, since the lease came in the middle of a merge"
	probeFrozenWait        env.Probe = "replica: request waits for a merge"
	probeThawed            env.Probe = "replica: thawed, the merge is aborted"
	probeSubsumedBySnap    env.Probe = "replica: taken in by a snapshot"
	probeChanged           env.Probe = "replica: change of replicas applied, before consensus goes by it"
	probeJoint             env.Probe = "replica: joint configuration entered"
	probeStillborn         env.Probe = "replica: split without a right side, which was removed before"
	probeRemoved           env.Probe = "replica: removed, before anybody knows"
	ProbeServedClosed      env.Probe = "replica: read served without the lease"
	ProbeServedPresent     env.Probe = "replica: read of the present served without the lease"
	probeNotClosed         env.Probe = "replica: read of what is not closed here yet"
	probeClosedLocked      env.Probe = "replica: read of what is closed met a lock"
	probeClosedOver        env.Probe = "replica: command evaluated again, its timestamp is closed"
)

// Probes lists the rare points of this package and of batcheval. Swarms draw them by
// position: new ones go to the end.
func Probes() []env.Probe {
	return []env.Probe{probeAppendUnsynced, probeAppliedUnacked, probeEvaluated, probeLeaseMoved, probeReproposed,
		probeNewLeaseIndex, probeRejectedLease, probeRejectedIndex, probeRejectedPrevious, probeRejectedHolder, probeAmbiguous,
		probeLeaseAcquired, probeLeaseExtended, probeLeaseRevoked, probeLeaseTransferred, probeLeaseStasis,
		probeLeaseProscribed, probeLeaseTooShort, probeLeadershipFollows, probeCampaign, probeForgetLeader, probeLogConflict,
		probeTruncated, ProbeLogCatchUp, probeTruncationHeld, probeQuiesced, probeWoke, probeSnapshotInstalled,
		probeSnapshotIgnored, batcheval.ProbeClockBehindWrites, probeAckedEarly, batcheval.ProbeWriteForwarded, batcheval.ProbeForwarded,
		batcheval.ProbeUncertain, probePrevented, batcheval.ProbeAbortSpan, batcheval.ProbeRecordRefused, probeStaged, batcheval.ProbeStagingVoid,
		batcheval.ProbeRollbackStaging, batcheval.ProbeRecovered, batcheval.ProbeOnePhase, probeSplit, probeMerge,
		probeSubsumed, probeFrozenByLease, probeFrozenWait, probeThawed, probeSubsumedBySnap,
		probeChanged, probeJoint, probeRemoved, probeStillborn, ProbeServedClosed, ProbeServedPresent, probeNotClosed, probeClosedLocked, probeClosedOver}
}
