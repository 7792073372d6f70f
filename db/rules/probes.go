package rules

import "simulacrum/sim/env"

// Prefix begins the name of every probe that this package declares.
const Prefix = "rule: "

// The probes that only measure whether a rule has decided something.
const (
	// Storage and the Raft log.
	LogWriteFailed             env.Probe = Prefix + "log write or sync failed"
	DeletionDespiteFilter      env.Probe = Prefix + "range deletion found in a table that the filter skips"
	PrefixFilterWritten        env.Probe = Prefix + "table written with a prefix filter"
	ChecksumMismatch           env.Probe = Prefix + "block failed its checksum"
	TombstoneKept              env.Probe = Prefix + "tombstone kept for an older table"
	WriteStall                 env.Probe = Prefix + "writes stalled for compaction"
	EncryptedDiskOpened        env.Probe = Prefix + "encrypted disk opened"
	KeyRotated                 env.Probe = Prefix + "data key rotated"
	LostLogRefused             env.Probe = Prefix + "replica with lost entries refused"
	LoadedWithUnappliedEntries env.Probe = Prefix + "replica loaded with unapplied entries"
	ProposalQueued             env.Probe = Prefix + "proposal queued behind dropped ones"
	TooManySnapshots           env.Probe = Prefix + "snapshot refused, too many at once"
	SnapshotWindowGrown        env.Probe = Prefix + "snapshot window grown"
	QuiescenceDelayed          env.Probe = Prefix + "quiescence delayed by a lagging follower"
	ResentAfterReconnect       env.Probe = Prefix + "Raft message resent after a reconnect"

	// Splits and merges.
	ReadsSplit                env.Probe = Prefix + "timestamp cache split"
	ReadsMerged               env.Probe = Prefix + "timestamp caches merged"
	UncertaintyWidenedByMerge env.Probe = Prefix + "uncertainty interval widened by a merge"
	MergeWaitsForReplica      env.Probe = Prefix + "merge waits for an uninitialized replica"
	LargeMergeRefused         env.Probe = Prefix + "merge refused, too large or too busy"
	LivenessMergeRefused      env.Probe = Prefix + "merge of the liveness range refused"
	MergeOutcomeLookedUp      env.Probe = Prefix + "merge outcome read from the meta range"

	// Replication changes.
	CommitIndexLogged          env.Probe = Prefix + "commit index logged with a configuration change"
	TransferToNonVoterRefused  env.Probe = Prefix + "lease transfer to a non-voter refused"
	LoadedWithVote             env.Probe = Prefix + "replica loaded with a vote"
	OverlappingSnapshotRefused env.Probe = Prefix + "snapshot refused, overlaps one in progress"
	UnknownPeerAnswered        env.Probe = Prefix + "message sent to a peer outside the descriptor"

	// Leases.
	ExpirationStasis       env.Probe = Prefix + "request in the stasis of an expiration-based lease"
	EpochRaisedAtRestart   env.Probe = Prefix + "epoch incremented at a restart"
	LeaseStartRaised       env.Probe = Prefix + "lease start raised above a liveness record"
	LeaseFollowedRequests  env.Probe = Prefix + "lease moved towards requests"
	RoundTripsGossiped     env.Probe = Prefix + "round trips gossiped"
	QuiescedWithEpochLease env.Probe = Prefix + "quiesced with an epoch-based lease"
	StoreStalled           env.Probe = Prefix + "store stalled"
	RefusedWithoutQuorum   env.Probe = Prefix + "request refused without a quorum"
	EpochResigned          env.Probe = Prefix + "epoch resigned"
	LeaseKindChanged       env.Probe = Prefix + "kind of lease changed"
	CampaignWithdrawn      env.Probe = Prefix + "campaign withdrawn for a rival"
	SlowStoreShedLease     env.Probe = Prefix + "lease moved off a slow store"
	TransferTargetLags     env.Probe = Prefix + "lease transfer target lags"
	DrainTransferredLease  env.Probe = Prefix + "lease transferred by a drain"
	DrainUsedPreferences   env.Probe = Prefix + "drain chose a successor under lease preferences"
	WriteBelowLeaseStart   env.Probe = Prefix + "write moved above the lease start"
	WaitedForClockBound    env.Probe = Prefix + "restart waits for the clock bound"

	// Closed timestamps and follower reads.
	WriteBelowClosed     env.Probe = Prefix + "write moved above the closed timestamp"
	ClosingHeldBack      env.Probe = Prefix + "closed timestamp held below an evaluated command"
	ClosedUpdateDeferred env.Probe = Prefix + "closed timestamp deferred until its index applies"
	ClosingStopped       env.Probe = Prefix + "closing stopped without readers"

	// Transactions.
	WriteTooOld                     env.Probe = Prefix + "write met a newer version"
	LatchWait                       env.Probe = Prefix + "request waited for a latch"
	ReadCoveredByIntent             env.Probe = Prefix + "read covered by its intent"
	ClearRefused                    env.Probe = Prefix + "clearing of a span refused"
	EndTxnRefused                   env.Probe = Prefix + "EndTxn refused by the record's state"
	LateFirstWrite                  env.Probe = Prefix + "first write after a heartbeat interval"
	HeartbeatResumed                env.Probe = Prefix + "heartbeat resumed for a retry"
	RolledBackWriteNoted            env.Probe = Prefix + "rolled-back write recorded as a read"
	LocksResolvedConcurrently       env.Probe = Prefix + "many locks resolved concurrently"
	FinishedLockResolvedWithoutWait env.Probe = Prefix + "non-waiting request resolved a finished transaction's lock"

	// Weak isolation levels.
	StatementSnapshot        env.Probe = Prefix + "weak transaction took a snapshot"
	CommitPublished          env.Probe = Prefix + "commit published to the timestamp oracle"
	OracleUnavailable        env.Probe = Prefix + "timestamp oracle did not answer"
	CommitAboveSnapshot      env.Probe = Prefix + "weak transaction took its commit timestamp"
	ReadPassedWriter         env.Probe = Prefix + "read passed a pushed writer"
	RefreshedAheadOfReaders  env.Probe = Prefix + "refreshed ahead of weak readers"
	ReleasedLockMarkedRead   env.Probe = Prefix + "released lock recorded as a read"
	RecordCreatedEarly       env.Probe = Prefix + "record created with the first lock"
	CommitDeadlineRenewed    env.Probe = Prefix + "commit deadline renewed"
	LocksReleasedAtSavepoint env.Probe = Prefix + "rolled-back locks released"
	DeadlockVictimChosen     env.Probe = Prefix + "waiter gave up to break a deadlock"
	RowRechecked             env.Probe = Prefix + "changed row rechecked"
	RowFollowed              env.Probe = Prefix + "moved row followed"
	RowChangedSinceSnapshot  env.Probe = Prefix + "row changed since the transaction's snapshot"
	LockedRowSkipped         env.Probe = Prefix + "locked row skipped"
	KeyShareLocked           env.Probe = Prefix + "row locked FOR KEY SHARE"
	ChildrenReadAtLatest     env.Probe = Prefix + "referencing rows read at a new snapshot"
	UniqueCheckProbed        env.Probe = Prefix + "uniqueness checked against intents"
	ConflictRetried          env.Probe = Prefix + "ON CONFLICT retried at a new snapshot"
	DeferredCheckLocked      env.Probe = Prefix + "deferred constraint checked under locks"

	// Routing.
	RangeInTwoGroups    env.Probe = Prefix + "two descriptors of one range in a batch"
	GroupsJoined        env.Probe = Prefix + "overlapping parts of a batch joined"
	NextRangeAsked      env.Probe = Prefix + "lookup asks the next range"
	RangeFoundByIntent  env.Probe = Prefix + "range found by a meta intent"
	RequestOutOfBounds  env.Probe = Prefix + "request outside the range refused"
	FirstRangeCorrected env.Probe = Prefix + "cached first range replaced from gossip"
	FirstRangeWoken     env.Probe = Prefix + "idle first range woken for gossip"
	Redialed            env.Probe = Prefix + "broken connection redialled"
	BatchProxied        env.Probe = Prefix + "batch served through a proxy"
	AttemptAbandoned    env.Probe = Prefix + "attempt at a former leaseholder abandoned"
	RaftBacklogBypassed env.Probe = Prefix + "urgent Raft messages bypassed a backlog"

	// Placement.
	RemovalRisksQuorum        env.Probe = Prefix + "voter kept for the quorum"
	ChangePostponed           env.Probe = Prefix + "change postponed to keep fault tolerance"
	RepairsRunConcurrently    env.Probe = Prefix + "urgent queue work runs concurrently"
	ColocationPostponed       env.Probe = Prefix + "colocation for a merge postponed"
	MovedForDiskSpace         env.Probe = Prefix + "replica moved for disk space"
	WriteRefusedForSpace      env.Probe = Prefix + "write refused for disk space"
	FollowerPausedForSpace    env.Probe = Prefix + "follower paused for disk space"
	SpaceReclaimed            env.Probe = Prefix + "space of a removed replica reclaimed"
	PlacementConfigReplaced   env.Probe = Prefix + "placement configuration replaced"
	MovedBySpanConfig         env.Probe = Prefix + "moved under a span configuration"
	MergeAcrossConfigsRefused env.Probe = Prefix + "merge across span configurations refused"
	SpanConfigsKept           env.Probe = Prefix + "span configurations kept by a cluster-wide change"
	MoveSkipped               env.Probe = Prefix + "move for load skipped at random"
	OwnMoveCounted            env.Probe = Prefix + "statistics corrected for a recent move"
	LoadReset                 env.Probe = Prefix + "load statistics reset for a new leaseholder"
	PlacedAmongRacks          env.Probe = Prefix + "replica placed in a cluster with racks"
	ConstraintsDecided        env.Probe = Prefix + "constraints forced or prevented a move"

	// Nodes, disks and clocks.
	AddressClaimedTwice env.Probe = Prefix + "address claimed by two nodes"
	PeerDialedForClock  env.Probe = Prefix + "peer dialled to measure its clock"
	DiskReadFailed      env.Probe = Prefix + "disk read failed"
	LogEndsBeforeMarker env.Probe = Prefix + "log ends before the sync marker"

	// SQL.
	PointQuerySawSchemaChange    env.Probe = Prefix + "point query saw a schema change"
	CursorSnapshot               env.Probe = Prefix + "cursor opened on a snapshot"
	SchemaStepWaits              env.Probe = Prefix + "schema change waits for older leases"
	BackfillWaits                env.Probe = Prefix + "backfill waits for older leases"
	BackfillSkippedKey           env.Probe = Prefix + "backfill skipped a written key"
	SchemaChangeDeferred         env.Probe = Prefix + "schema change buffered until commit"
	LeaseGraceEnded              env.Probe = Prefix + "replaced descriptor lease ended after its grace period"
	UniqueValidatedAcrossRegions env.Probe = Prefix + "unique index validated across regions"
)
