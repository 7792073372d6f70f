package rules

import (
	"slices"
	"strings"

	"simulacrum/sim/env"
)

// Rule is one rule of the database.
type Rule struct {
	Text  string
	Probe env.Probe // several rules may share one
}

// All returns the rules, ordered by subject.
func All() []Rule { return slices.Clone(table) }

// Probes returns the probes that this package declares.
func Probes() (probes []env.Probe) {
	for _, r := range table {
		if strings.HasPrefix(string(r.Probe), Prefix) && !slices.Contains(probes, r.Probe) {
			probes = append(probes, r.Probe)
		}
	}
	return probes
}

// table names the probes of other packages by their text, because those packages import this one.
var table = []Rule{
	// Storage and the Raft log.
	{"A replica acknowledges only synced entries", "replica: append written, before sync"},
	{"A failed sync crashes the process", LogWriteFailed},
	{"After a crash the log is a prefix, and a torn tail is distinguished from corruption", "storage: log ended in a torn record"},
	{"Every state that a power loss can leave recovers, with any combination of features", "storage: log replayed, before its table is written"},
	{"A filter contains every key of its table, and does not hide range deletions", DeletionDespiteFilter},
	{"All versions of a key have one filter prefix", PrefixFilterWritten},
	{"A block from another file or offset is refused", ChecksumMismatch},
	{"A merge keeps a tombstone while an older run may hold the key", TombstoneKept},
	{"Compaction keeps to its rate, and writes stall when it falls behind", WriteStall},
	{"An encrypted disk has no plain text, and a wrong key is refused", EncryptedDiskOpened},
	{"A key rotation keeps the key of every file that exists, or that a power loss may bring back", KeyRotated},
	{"A replica that lost acknowledged entries does not start", LostLogRefused},
	{"An append truncates the conflicting tail", "replica: log tail replaced"},
	{"A command's writes and the applied state are one batch", LoadedWithUnappliedEntries},
	{"Only commands of the current leaseholder apply", "replica: command rejected, of another lease"},
	{"Proposals that wait for log space reach Raft in lease-index order", ProposalQueued},
	{"A re-proposed command applies at most once", "replica: command rejected, copy or overtaken"},
	{"A snapshot replaces the whole state", "replica: snapshot installed, before sync"},
	{"A log is truncated only below the durably applied index", "replica: truncation held until applied state is durable"},
	{"A lagging follower catches up by log or by snapshot, whichever is smaller", "replica: catches up by the log"},
	{"A store limits its concurrent incoming snapshots", TooManySnapshots},
	{"A snapshot of any size is installed atomically and in bounded memory", "store: part of a snapshot written to the disk"},
	{"A snapshot over a long-distance link nearly reaches the configured rate", SnapshotWindowGrown},
	{"A leader quiesces only followers that have caught up", QuiescenceDelayed},
	{"Entries and vote requests that were lost with a connection are resent when it is restored", ResentAfterReconnect},

	// Splits and merges.
	{"A split applies on every replica atomically with its commit", "replica: split applied, before anybody knows"},
	{"Both sides of a split inherit the reads, locks and abort span", ReadsSplit},
	{"A load-based split leaves half of the requests on each side", "store: range divided, since it was too busy"},
	{"A merge applies on every replica atomically with its commit, after the right side has frozen and durably applied its log", "replica: merge applied, before anybody knows"},
	{"The right side of a merge serves nothing under any leaseholder until the outcome is known", "replica: request waits for a merge"},
	{"The merged range inherits the reads of the right side", ReadsMerged},
	{"Writes of the right side before a merge stay uncertain, also after a split or a snapshot", UncertaintyWidenedByMerge},
	{"A replica that was subsumed while the left side lagged is removed by the snapshot or by replica GC, even after further splits", "replica: taken in by a snapshot"},
	{"A merge begins only when all replicas of the left side are initialized", MergeWaitsForReplica},
	{"A merge does not produce a range that would soon split again", LargeMergeRefused},
	{"The liveness range is never frozen by a merge", LivenessMergeRefused},
	{"Small neighbours are colocated before they merge", "store: replicas of a right side moved to where those of the left side are"},
	{"A frozen range waits only for its own merge", MergeOutcomeLookedUp},

	// Replication changes.
	{"A change of voters uses a joint configuration, except when it adds a single voter", "replica: joint configuration entered"},
	{"The leaseholder stays a voter until it has transferred the lease", "change: lease moved, the rest handed over"},
	{"Learners and non-voters count in no quorum", "change: learner caught up, before it votes"},
	{"A configuration change is logged together with the commit index", CommitIndexLogged},
	{"A replication change completes or is rolled back, whichever node crashes", "change: failed, learners taken back"},
	{"A decommissioning node gets no new replica, and is decommissioned only when it has none", "change: no replica for a node that is to leave"},
	{"A lease transfer does not leave a replication change half done", "change: the lease comes back from one that leaves"},
	{"No lease goes to a replica that is being demoted", TransferToNonVoterRefused},
	{"A lease request is rejected if its target is not a voter when it applies", "replica: lease request rejected, for one without a vote"},
	{"A removed replica leaves only a tombstone and is not recreated", "store: message to a replica that was removed"},
	{"No replica reverts a term or a vote, and each term has one leader", LoadedWithVote},
	{"An uninitialized voter can vote, and keeps its term and vote when it is initialized", "store: vote of a replica that is not there synced, before it is told"},
	{"Replicas created by concurrent snapshots do not overlap", OverlappingSnapshotRefused},
	{"A replica that missed its removal discovers it", "store: left-over replica removed"},
	{"A follower responds to a leader that is not in its descriptor yet", UnknownPeerAnswered},

	// Leases.
	{"A leaseholder stops serving a maximum clock offset before its support ends", "replica: request in the lease's stasis"},
	{"A replica neither votes nor campaigns while it supports a leader, also after a restart", VoteWithheld},
	{"Support that has ended never returns in the same epoch", SupportEnded},
	{"The right side of a split keeps its leaseholder beyond all that was served", "replica: lease extended"},
	{"A restarted node never reuses an epoch", EpochRaisedAtRestart},
	{"A new leaseholder receives the read summary of its predecessor", "replica: lease transferred"},
	{"A leader that has called on a successor serves nothing more in its term", "replica: leadership handed to the leaseholder"},
	{"Leases follow the workload", LeaseFollowedRequests},
	{"Nodes measure and gossip their round trips", RoundTripsGossiped},
	{"A leader without the support of a quorum steps down", SteppedDown},
	{"A slow store that keeps its leases loses its support", SupportWithdrawn},
	{"A leaseholder without a quorum holds no requests", RefusedWithoutQuorum},
	{"Of two replicas that campaign at once, one withdraws", CampaignWithdrawn},
	{"A store that is far slower than its peers sheds its leases", SlowStoreShedLease},
	{"A lease is revoked before it is transferred", "replica: lease revoked, before transfer"},
	{"A lease is transferred only to a replica that has caught up", TransferTargetLags},
	{"A draining node transfers its leases and leaderships before it stops", DrainTransferredLease},
	{"A draining node respects lease preferences", DrainUsedPreferences},
	{"A new leaseholder writes above all reads served under earlier leases", WriteBelowLeaseStart},
	{"A node serves nothing above its persisted clock bound, and waits for that bound after a restart", WaitedForClockBound},
	{"A restarted node does not use a lease whose reads it has forgotten", "replica: lease of an earlier incarnation found"},

	// Closed timestamps and follower reads.
	{"No leaseholder writes at or below the closed timestamp", WriteBelowClosed},
	{"The closed timestamp stays below evaluated commands that are not proposed yet, within the lease, and fixed while the range is frozen", ClosingHeldBack},
	{"A re-proposed command lies above the closed timestamp, or is evaluated again", "replica: command evaluated again, its timestamp is closed"},
	{"A follower uses a closed timestamp only after it has applied the corresponding index", ClosedUpdateDeferred},
	{"Idle ranges close timestamps only while they have readers", ClosingStopped},
	{"A lagging or failed replica does not delay the redirect to the leaseholder", "kvclient: redirected to another leaseholder"},
	{"A range with global_reads closes future timestamps, its writers wait, and every region reads locally", "replica: read of the present served without the lease"},

	// Transactions.
	{"No version is written at or below an existing one", WriteTooOld},
	{"No value is written below another transaction's read, under any range or lease", "replica: write moved above reads"},
	{"Conflicting requests acquire latches in arrival order", LatchWait},
	{"The read of a conditional write is protected by its intent and needs no refresh", ReadCoveredByIntent},
	{"Requests wait for locks in order and make progress", "concurrency: waits for a lock"},
	{"A span is cleared only if it has no readable version and no lock", ClearRefused},
	{"A transaction record follows its state machine", EndTxnRefused},
	{"A transaction that has read for a long time is not expired when it first writes", LateFirstWrite},
	{"A transaction that retries after a failed commit is not expired", HeartbeatResumed},
	{"A restart begins at the present", "txn: next epoch"},
	{"A transaction whose refreshes keep failing locks those reads", StarvingReadLocked},
	{"A transaction that may have been aborted stops reading", RecordQueriedAfterRead},
	{"Recovery decides a staging transaction from its in-flight writes", "txn: writes in flight asked for, before the record is told"},
	{"A read counts even if the write that made it is rolled back", RolledBackWriteNoted},
	{"A client learns the outcome of a commit during which the leaseholder crashed", "txn: a commit in doubt has taken effect"},
	{"A session step executes once, after all earlier steps", "session: step answered from memory"},
	{"A request resolves the locks that it meets concurrently", LocksResolvedConcurrently},
	{"An intent fails a refresh only if its transaction is still pending", FinishedLockResolvedWithoutWait},

	// Weak isolation levels.
	{"Each READ COMMITTED statement takes a snapshot, and a cursor keeps its own", StatementSnapshot},
	{"A commit is acknowledged only after the oracle's clock has passed it", CommitPublished},
	{"Without the oracle, snapshots and commits wait out the maximum clock offset", OracleUnavailable},
	{"A weak transaction commits above all earlier snapshots, and never in one phase", CommitAboveSnapshot},
	{"A reader passes an intent only after pushing its writer above the snapshot", ReadPassedWriter},
	{"Weak readers cannot starve a serializable writer", RefreshedAheadOfReaders},
	{"A weak transaction's released locks count as reads at its commit timestamp", ReleasedLockMarkedRead},
	{"A lease transfer neither aborts a weak transaction nor drops its locks", RecordCreatedEarly},
	{"A weak commit that misses its deadline asks for a new one", CommitDeadlineRenewed},
	{"A rollback to a savepoint, and a failed batch, release their locks and never commit", LocksReleasedAtSavepoint},
	{"One waiter of a deadlock gives up, and its transaction survives", DeadlockVictimChosen},
	{"A row that changed before it was locked is checked again in its newest version", RowRechecked},
	{"A lock follows its row to a new primary key, and not to the key's next row", RowFollowed},
	{"REPEATABLE READ cannot lock or write a row that has changed since its snapshot", RowChangedSinceSnapshot},
	{"SKIP LOCKED skips before LIMIT counts, and only the gateway takes locks", LockedRowSkipped},
	{"A foreign key check locks the parent at every level", KeyShareLocked},
	{"Cascades and searches for children see rows above the statement's snapshot", ChildrenReadAtLatest},
	{"Uniqueness without a single key waits for uncommitted duplicates", UniqueCheckProbed},
	{"ON CONFLICT acts on the newest row, and a repeated attempt leaves no effects", ConflictRetried},
	{"A deferred check takes its locks and its snapshot at commit", DeferredCheckLocked},

	// Routing.
	{"Requests of a batch are grouped only if one descriptor covers them", RangeInTwoGroups},
	{"Requests for one key stay in order, even if descriptors change while the batch is divided", GroupsJoined},
	{"If a meta record is missing, the lookup asks the replicas of the next range", NextRangeAsked},
	{"A lookup finds a range by an unresolved meta intent, and no change begins until earlier intents are resolved", RangeFoundByIntent},
	{"A request is served only within the bounds of its range", RequestOutOfBounds},
	{"Range lookups do not block on meta intents", "kvclient: index behind what is known"},
	{"Gossip about the first range overrides a stale replica", FirstRangeCorrected},
	{"The first range is gossiped even while it is idle", FirstRangeWoken},
	{"An ambiguous result stays ambiguous", "kvclient: outcome of an attempt unknown"},
	{"A connection that breaks while in use is redialled at once", Redialed},
	{"A request goes around a broken link, through other replicas", BatchProxied},
	{"A node that reaches no majority of a range's voters sends through a node without a replica", BatchRelayed},
	{"A gateway leaves a silent replica when another has the lease", AttemptAbandoned},
	{"Heartbeats and votes do not wait behind the log entries of other ranges", RaftBacklogBypassed},

	// Placement.
	{"A live voter is removed only if an up-to-date quorum remains", RemovalRisksQuorum},
	{"No replication change lowers the number of failures that a range survives", ChangePostponed},
	{"No placement decision is undone by the next one", "allocator: replica moved for balance"},
	{"Repairs and moves for diversity run concurrently, and rebalancing moves one at a time", RepairsRunConcurrently},
	{"Replicas move to a neighbour for a merge only if that neighbour stays in place", ColocationPostponed},
	{"A nearly full disk sheds replicas regardless of balance and diversity, and gets none until it has space", MovedForDiskSpace},
	{"The space of a removed replica on such a disk is reclaimed at once", SpaceReclaimed},
	{"A range refuses writes of user data unless a quorum of its voters has disk space", WriteRefusedForSpace},
	{"A follower on a nearly full disk takes no entries while a quorum has more space", FollowerPausedForSpace},
	{"All stores use the latest placement configuration, and move nothing before they receive it", PlacementConfigReplaced},
	{"A range is placed by the span configuration of its start key", MovedBySpanConfig},
	{"A range splits at the boundary of a span configuration, even if it is small or quiesced", "store: range divided, since it is placed by parts"},
	{"Ranges with different span configurations never merge", MergeAcrossConfigsRefused},
	{"A cluster-wide configuration does not override those of spans", SpanConfigsKept},
	{"Leaseholders that see the same gossip do not all move replicas at once", MoveSkipped},
	{"A store corrects stale statistics for its own recent moves", OwnMoveCounted},
	{"The load of a range is known soon after a lease transfer, a split or a merge", LoadReset},
	{"Replicas are spread over racks when no wider spread is possible", PlacedAmongRacks},
	{"Constraints on all replicas are never traded for other goals", ConstraintsDecided},

	// Nodes, disks and clocks.
	{"An address belongs to the node that claimed it last", AddressClaimedTwice},
	{"Nodes measure clock offsets even without other traffic", PeerDialedForClock},
	{"Replicas have equal contents, and a node whose replica differs from the majority crashes", "consistency: replicas differ"},
	{"A node that cannot read its disk crashes, and restarts until it can", DiskReadFailed},
	{"A lost write at the end of a log is detected, with the sync marker", LogEndsBeforeMarker},
	{"A replica with a damaged block is replaced, and the block is dropped only under a durable deletion", "storage: damaged block discarded"},
	{"Two replicas of a range never share a node, and one disk of several fails alone", "server: store went offline"},
	{"Corrupt bytes are never served or dropped as a torn tail: the node crashes and is replaced by one with an empty disk", ChecksumMismatch},
	{"A clock rejects readings that are too far ahead", "rpc: clock reading refused"},
	{"A node whose clock exceeds the maximum offset crashes", "server: own clock strayed"},

	// SQL.
	{"A point query needs no transaction and sees the schema changes of other nodes", PointQuerySawSchemaChange},
	{"A cursor does not see later writes of its transaction", CursorSnapshot},
	{"A schema change step waits until older descriptor versions are unused", SchemaStepWaits},
	{"A backfill starts only when every node maintains the new column or index", BackfillWaits},
	{"A bulk backfill writes only keys without a version or a lock, for rows that were read above the GC threshold", BackfillSkippedKey},
	{"A SQL transaction commits within its descriptor lease, or verifies that its descriptors are current", "sql: lease over before the commit"},
	{"Columns and indexes are swapped only while no node holds a descriptor lease", "sql: leases are over for a change"},
	{"An open transaction with schema changes blocks no others, unless rows depend on the changes", SchemaChangeDeferred},
	{"An open transaction delays a job by seconds at most", LeaseGraceEnded},
	{"A multi-region unique index becomes public only after the rows of all regions are validated", UniqueValidatedAcrossRegions},
	{"Dropped data is cleared as a span after its GC TTL", "sql: a dropped span cleared"},
}
