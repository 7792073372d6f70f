package replica

import (
	"encoding/binary"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/codec"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// CommandID identifies a command through all the copies of it that enter the log.
// The upper half is node and incarnation, so that no two are ever alike and a
// restarted process never takes an old command's outcome for a new one's.
type CommandID uint64

// MakeCommandIDBase is the first identity of an incarnation of a node's store.
func MakeCommandIDBase(node kv.NodeID, incarnation uint32) CommandID {
	return CommandID(uint64(node)&0xfff<<52 | uint64(incarnation)&0xfffff<<32)
}

// String prints the node, the incarnation and the number within it.
func (id CommandID) String() string {
	return fmt.Sprintf("n%d.%d.%d", id>>52, id>>32&0xfffff, uint32(id))
}

// Kind is what a command does when it applies.
type Kind uint8

// The kinds of commands. An entry without data is Raft's own and does nothing.
const (
	KindWrite    Kind = iota + 1 // write a batch of versions
	KindLease                    // replace the lease
	KindTruncate                 // let replicas drop the head of their logs
	KindSplit                    // a write that divides the range as well
	KindMerge                    // a write that takes in the range to the right as well
	KindChange                   // a write that changes the replicas as well
	KindChecksum                 // have each replica compute a checksum of its state
	numKinds
)

var kindNames = [...]string{KindWrite: "write", KindLease: "lease", KindTruncate: "truncate", KindSplit: "split", KindMerge: "merge", KindChange: "change", KindChecksum: "checksum"}

// String is the kind's name.
func (k Kind) String() string {
	if k == 0 || k >= numKinds {
		return fmt.Sprintf("kind(%d)", uint8(k))
	}
	return kindNames[k]
}

// Command is what a log entry carries.
type Command struct {
	ID   CommandID
	Kind Kind
	// LeaseSequence is that of the lease under which the proposer evaluated. The
	// command applies only while that lease is the current one.
	LeaseSequence int64
	// MaxLeaseIndex must exceed the lease applied index when the command applies,
	// and becomes it. Each is used at most once under one lease, so that of many
	// copies only the first applies. Zero for lease requests, which have no part
	// in this.
	MaxLeaseIndex uint64
	// Closed is how far the range is closed: nothing is written at or below it by any command of
	// a higher lease index. Empty: this command says nothing about it.
	Closed hlc.Timestamp
	// What writes: the timestamp of the versions that clients write (that of evaluation,
	// if there are none), what the batch adds to the range's statistics, and the
	// storage batch, by its representation.
	WriteTS hlc.Timestamp
	// GCThreshold is what the range's threshold is raised to; empty: it stays.
	GCThreshold  hlc.Timestamp
	Stats        mvcc.Stats
	Batch        []byte
	Split        *Split              // KindSplit
	Merge        *Merge              // KindMerge
	Change       *kv.RangeDescriptor // KindChange: the descriptor after it
	Commits      []Commit            // transactions that the batch commits
	Lease        LeaseChange
	TruncateTo   uint64 // KindTruncate: the last index that may go
	TruncateTerm uint64 // the term of that entry
	// Compact selects the header of version 2.
	Compact bool
}

// writes reports that the command has a batch.
func (c *Command) writes() bool {
	return c.Kind == KindWrite || c.Kind == KindSplit || c.Kind == KindMerge || c.Kind == KindChange
}

// LeaseChange asks for Next in place of exactly the lease that PrevSequence and
// PrevProposed name. A request that was overtaken by another names a lease that is
// gone, and does nothing.
type LeaseChange struct {
	Next         kv.Lease
	PrevSequence int64
	PrevProposed hlc.Timestamp
	Transfer     bool
	// Reads is what the holder tells the next one about the reads that it has served.
	// Only of a transfer: who takes a lease that has run out knows nothing.
	Reads concurrency.ReadSummary
}

// The first byte of a command selects its header:
//
//	commandVersion | kind | u64 ID | u64 lease sequence    | u64 lease index
//	compactCommand | kind | u64 ID | varint lease sequence | uvarint lease index
const (
	commandVersion = 1
	compactCommand = 2
)

// Offsets in the header. The last two apply only to that of version 1.
const (
	offKind       = 1
	offID         = 2
	offSequence   = 10
	offLeaseIndex = 18
	commandHeader = 26
)

var errCommand = errors.New("replica: malformed command")

func (c *Command) appendHeader(b []byte) []byte {
	fixed := binary.LittleEndian.AppendUint64
	if c.Compact {
		b = fixed(append(b, compactCommand, byte(c.Kind)), uint64(c.ID))
		return codec.AppendUvarint(codec.AppendVarint(b, c.LeaseSequence), c.MaxLeaseIndex)
	}
	b = fixed(append(b, commandVersion, byte(c.Kind)), uint64(c.ID))
	return fixed(fixed(b, uint64(c.LeaseSequence)), c.MaxLeaseIndex)
}

// decodeHeader resets c to the header of b. It returns a reader for the rest, which holds any error.
func (c *Command) decodeHeader(b []byte) (r codec.Reader) {
	fixed := binary.LittleEndian.Uint64
	switch {
	case len(b) >= offSequence && b[0] == compactCommand:
		r = codec.MakeReader(b[offSequence:])
		*c = Command{Compact: true, LeaseSequence: r.Varint(), MaxLeaseIndex: r.Uvarint()}
	case len(b) >= commandHeader && b[0] == commandVersion:
		r = codec.MakeReader(b[commandHeader:])
		*c = Command{LeaseSequence: int64(fixed(b[offSequence:])), MaxLeaseIndex: fixed(b[offLeaseIndex:])}
	default:
		r.Fail(errCommand)
		return r
	}
	c.Kind, c.ID = Kind(b[offKind]), CommandID(fixed(b[offID:]))
	return r
}

// Encode appends the command.
func (c *Command) Encode(b []byte) []byte {
	b = c.appendHeader(b)
	b = c.Closed.Encode(b)
	if c.writes() {
		b = encodeCommits(c.Stats.Encode(c.GCThreshold.Encode(c.WriteTS.Encode(b))), c.Commits)
	}
	switch c.Kind {
	case KindWrite, KindChecksum:
	case KindSplit:
		b = c.Split.RightStats.Encode(c.Split.Right.Encode(c.Split.Left.Encode(b)))
	case KindMerge:
		b = c.Merge.RightStats.Encode(c.Merge.MergeTrigger.Encode(b))
	case KindChange:
		b = c.Change.Encode(b)
	case KindLease:
		b = c.Lease.Next.Encode(b)
		b = codec.AppendVarint(b, c.Lease.PrevSequence)
		b = c.Lease.PrevProposed.Encode(b)
		if b = codec.AppendBool(b, c.Lease.Transfer); c.Lease.Transfer {
			b = c.Lease.Reads.Encode(b)
		}
	case KindTruncate:
		b = codec.AppendUvarint(b, c.TruncateTo)
		b = codec.AppendUvarint(b, c.TruncateTerm)
	default:
		panic("replica: encoding a command of no kind")
	}
	if c.writes() {
		b = append(b, c.Batch...)
	}
	return b
}

// entryKind returns the kind of the command in a normal entry without decoding it. It returns 0 for
// empty entries and configuration changes.
func entryKind(e *raftpb.Entry) Kind {
	if e.Type != raftpb.EntryNormal || len(e.Data) <= offKind {
		return 0
	}
	return Kind(e.Data[offKind])
}

// withLeaseIndex returns a copy of an encoded command with another lease index. The original is shared
// with logs and messages, and must not change.
func withLeaseIndex(data []byte, index uint64) []byte {
	var c Command
	body := c.decodeHeader(data)
	c.MaxLeaseIndex = index
	return append(c.appendHeader(make([]byte, 0, commandHeader+body.Len())), body.Rest()...)
}

// Decode parses b into c. The batch shares b's memory.
func (c *Command) Decode(b []byte) error {
	r := c.decodeHeader(b)
	if r.Err() != nil {
		return errCommand
	}
	c.Closed = hlc.Decode(&r)
	if c.writes() {
		c.WriteTS, c.GCThreshold = hlc.Decode(&r), hlc.Decode(&r)
		c.Stats = mvcc.DecodeStats(&r)
		c.Commits = decodeCommits(&r)
	}
	switch c.Kind {
	case KindWrite, KindChecksum:
	case KindSplit:
		c.Split = &Split{SplitTrigger: kv.SplitTrigger{Left: *kv.DecodeRangeDescriptor(&r), Right: *kv.DecodeRangeDescriptor(&r)}}
		c.Split.RightStats = mvcc.DecodeStats(&r)
	case KindMerge:
		c.Merge = &Merge{MergeTrigger: *kv.DecodeMergeTrigger(&r), RightStats: mvcc.DecodeStats(&r)}
	case KindChange:
		c.Change = kv.DecodeRangeDescriptor(&r)
	case KindLease:
		c.Lease.Next = kv.DecodeLease(&r)
		c.Lease.PrevSequence = r.Varint()
		c.Lease.PrevProposed = hlc.Decode(&r)
		if c.Lease.Transfer = r.Bool(); c.Lease.Transfer {
			c.Lease.Reads = concurrency.DecodeReadSummary(&r)
		}
	case KindTruncate:
		c.TruncateTo = r.Uvarint()
		c.TruncateTerm = r.Uvarint()
	default:
		return errCommand
	}
	if c.writes() {
		c.Batch = r.Rest()
	}
	return r.Done()
}

// String prints the command for people.
func (c *Command) String() string {
	switch c.Kind {
	case KindLease:
		how := "request"
		if c.Lease.Transfer {
			how = "transfer"
		}
		return fmt.Sprintf("lease %s to %s in place of #%d", how, c.Lease.Next, c.Lease.PrevSequence)
	case KindSplit:
		return fmt.Sprintf("split at %s, r%d begins, lease #%d index %d", c.Split.Right.StartKey, c.Split.Right.RangeID, c.LeaseSequence, c.MaxLeaseIndex)
	case KindMerge:
		return fmt.Sprintf("merge at %s, r%d ends, lease #%d index %d", c.Merge.Right.StartKey, c.Merge.Right.RangeID, c.LeaseSequence, c.MaxLeaseIndex)
	case KindChange:
		return fmt.Sprintf("change to %s, lease #%d index %d", c.Change, c.LeaseSequence, c.MaxLeaseIndex)
	case KindTruncate:
		return fmt.Sprintf("truncate to %d lease #%d index %d", c.TruncateTo, c.LeaseSequence, c.MaxLeaseIndex)
	}
	return fmt.Sprintf("%s %d bytes lease #%d index %d", c.Kind, len(c.Batch), c.LeaseSequence, c.MaxLeaseIndex)
}
