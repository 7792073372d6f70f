package replica

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/codec"
	"simulacrum/db/kv"
)

// Message is a raft message with its address. The entries' data is shared with
// the sender's log and never changed; the slice that holds them is the message's
// own, because the library appends to what it is handed.
type Message struct {
	RangeID  kv.RangeID
	From, To kv.ReplicaDescriptor
	Raft     raftpb.Message
	// Epoch is that of the promise by which a responding follower is bound to its leader, or 0.
	Epoch int64
	// Quiesce marks a heartbeat by which the leader says that nothing is left to
	// do: a follower at exactly its term and commit index goes to sleep with it.
	Quiesce bool
	// Wake carries no raft message: the sender asks a quiesced replica to wake.
	Wake bool
	// Absent carries no raft message: the sender's store has no such replica.
	Absent bool
	// Removed carries no raft message: as the sender knows, the range has no replica To
	// any more.
	Removed bool
	// Follows carries no raft message: the sender is read, and wants to hear what is closed.
	Follows bool
	// Closed carries no raft message: it closes more of the past. Of no TS: there is none.
	Closed ClosedUpdate
}

// Flags of a message that carries no raft message.
const (
	flagWake byte = 1 << iota
	flagAbsent
	flagRemoved
	flagFollows
	flagClosed
	messageFlags
)

// Size is the length of Encode's output.
func (m *Message) Size() int {
	n := m.Raft.Size()
	all := codec.SizeVarint(int64(m.RangeID)) + m.From.Size() + m.To.Size() + codec.SizeVarint(m.Epoch) + 2*codec.SizeBool +
		codec.SizeUvarint(uint64(n)) + n
	if !m.Closed.TS.IsEmpty() {
		all += m.Closed.Size()
	}
	return all
}

// Encode appends the message.
func (m *Message) Encode(b []byte) []byte {
	b = codec.AppendVarint(b, int64(m.RangeID))
	b = m.To.Encode(m.From.Encode(b))
	b = codec.AppendBool(codec.AppendVarint(b, m.Epoch), m.Quiesce)
	var flags byte
	if m.Wake {
		flags |= flagWake
	}
	if m.Absent {
		flags |= flagAbsent
	}
	if m.Removed {
		flags |= flagRemoved
	}
	if m.Follows {
		flags |= flagFollows
	}
	if !m.Closed.TS.IsEmpty() {
		b = m.Closed.Encode(append(b, flags|flagClosed))
	} else {
		b = append(b, flags)
	}
	n := m.Raft.Size()
	b = slices.Grow(codec.AppendUvarint(b, uint64(n)), n)
	end := len(b) + n
	if _, err := m.Raft.MarshalToSizedBuffer(b[len(b):end]); err != nil {
		panic(err) // the library's encoder has no way to fail
	}
	return b[:end]
}

// DecodeMessage reads what Encode wrote.
func DecodeMessage(r *codec.Reader) Message {
	m := Message{RangeID: kv.RangeID(r.Varint()), From: kv.DecodeReplicaDescriptor(r), To: kv.DecodeReplicaDescriptor(r)}
	m.Epoch, m.Quiesce = r.Varint(), r.Bool()
	flags := r.Byte()
	if flags >= messageFlags {
		r.Failf("replica: unknown flags of a message %x", flags)
	}
	m.Wake, m.Absent, m.Removed = flags&flagWake != 0, flags&flagAbsent != 0, flags&flagRemoved != 0
	m.Follows = flags&flagFollows != 0
	if flags&flagClosed != 0 {
		if m.Closed = decodeClosedUpdate(r); m.Closed.TS.IsEmpty() {
			r.Fail(codec.ErrNotCanonical)
		}
	}
	body := r.View()
	if err := checkRaftFields(body); err != nil {
		r.Fail(err)
	}
	if r.Err() == nil {
		if err := m.Raft.Unmarshal(body); err != nil {
			r.Fail(err)
		}
	}
	return m
}

// checkRaftFields returns an error if an encoded raftpb.Message has the field Responses or a later
// one. Responses holds nested messages, which Raft only passes to local storage, and Unmarshal
// would recurse through them until the stack overflows.
func checkRaftFields(body []byte) error {
	const responsesField, varint, lengthDelimited = 14, 0, 2
	r := codec.MakeReader(body)
	for r.Len() > 0 {
		switch tag := r.Byte(); {
		case tag>>3 < responsesField && tag&7 == varint:
			r.Uvarint()
		case tag>>3 < responsesField && tag&7 == lengthDelimited:
			r.View()
		default:
			r.Failf("replica: unexpected tag %#x in a Raft message", tag)
		}
	}
	return r.Err()
}

// String prints the message on one line, without data.
func (m *Message) String() string {
	s := fmt.Sprintf("r%d %d->%d ", m.RangeID, m.From.ReplicaID, m.To.ReplicaID)
	if m.Wake {
		return s + "wake"
	}
	if m.Absent {
		return s + "absent"
	}
	if m.Removed {
		return s + "removed"
	}
	if m.Follows {
		return s + "follows"
	}
	if u := &m.Closed; !u.TS.IsEmpty() {
		return s + fmt.Sprintf("closed to %s at lease index %d, lease #%d", u.TS, u.LeaseIndex, u.Sequence)
	}
	p := &m.Raft
	s += fmt.Sprintf("%s term %d index %d/%d commit %d", p.Type, p.Term, p.Index, p.LogTerm, p.Commit)
	if len(p.Entries) > 0 {
		s += fmt.Sprintf(" entries [%d, %d]", p.Entries[0].Index, p.Entries[len(p.Entries)-1].Index)
	}
	if p.Reject {
		s += fmt.Sprintf(" rejected, hint %d", p.RejectHint)
	}
	if m.Quiesce {
		s += " quiesce"
	}
	return s
}
