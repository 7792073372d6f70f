package kv

import (
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
)

// Header is what concerns a batch as a whole.
type Header struct {
	// RangeID is where the batch is meant to go. Whoever routes sets it.
	RangeID RangeID

	// Timestamp is that of the versions to be read, for a batch that only reads.
	// Zero: whoever serves it chooses, and that is the only choice for other batches.
	Timestamp hlc.Timestamp

	// NotBefore allows whoever is asked to choose the timestamp of a batch that only reads, as
	// long as it is no earlier than this one: the nearest replica may then answer at once, as
	// of when it can, locks or no locks (a read of bounded staleness). Zero: it is not allowed.
	NotBefore hlc.Timestamp

	// Gateway is the node at which the batch entered the cluster.
	Gateway NodeID

	// CanForwardReadTS allows the leaseholder to execute the batch of a transaction
	// that has read nothing before at a higher timestamp than it asks for. Whoever
	// divides a batch among ranges takes the permission back.
	CanForwardReadTS bool
	// AsyncConsensus asks the leaseholder to acknowledge the writes of a transaction
	// once they are evaluated and proposed. They may yet come to nothing, which a
	// QueryIntent finds out.
	AsyncConsensus bool
	// WaitPolicy says what is done about the locks of others.
	WaitPolicy WaitPolicy

	// ID tells commands apart in traces. It has no other effect: in particular it
	// does not make a command safe to send twice.
	ID uint64

	// MaxKeys and MaxBytes limit what all scans of the batch together return. A scan
	// that is cut short says where to resume. The limit on bytes counts keys and
	// values and lets the row that crosses it through. 0: no limit.
	MaxKeys, MaxBytes int64

	// Deadline is the time left when the batch was sent, 0: unknown. It is a
	// duration and no moment, because clocks differ.
	Deadline time.Duration

	// Txn is the transaction that sends the batch, nil: none. It states the timestamps.
	Txn *Txn
	// Settled lets the intents of Txn drop the values that no read or rollback needs.
	Settled Settled
	// LockTimeout is how long to wait for any one lock of others before failing with
	// LockConflict; 0: as long as it takes.
	LockTimeout time.Duration
	// Waited is the time since the batch was first sent. It keeps the batch's place in lock queues
	// across splits, lease changes and time-outs. Only transactions with MixedLevels send it.
	Waited time.Duration
	// Patient has the gateway wait for locks of others beyond the default time of a batch, as long as the task has time: a client that
	// states no limit may be waiting for another client that thinks. A leaseholder is sought for several times the default time. It stays at the gateway.
	Patient bool
	// RecordFirst writes the transaction's record before a batch that locks, and not with the first
	// heartbeat, until which a lease transfer would abort the transaction. It stays at the gateway.
	RecordFirst bool
	// CanRenewDeadline keeps a weak transaction active if its commit misses the deadline. It stays at
	// the gateway.
	CanRenewDeadline bool
}

// Flags of the header's extension: what most batches do not have costs them nothing,
// not even the byte of these flags, which the count of requests announces.
const (
	headerTxn byte = 1 << iota
	headerCanForward
	headerAsync
	headerLockTimeout

	headerPolicyShift = 4 // three bits

	headerNotBefore byte = 1 << 7

	// settledPolicy takes the place of the wait policy if that follows the flags, together with Settled.
	settledPolicy = 7
)

func (h *Header) extension() byte {
	if h.Txn == nil && !h.CanForwardReadTS && !h.AsyncConsensus && h.LockTimeout == 0 && h.WaitPolicy == 0 && h.NotBefore.IsEmpty() {
		return 0
	}
	flags := byte(h.WaitPolicy) << headerPolicyShift
	if h.isSettled() {
		flags = settledPolicy << headerPolicyShift
	}
	if h.Txn != nil {
		flags |= headerTxn
	}
	if h.CanForwardReadTS {
		flags |= headerCanForward
	}
	if h.AsyncConsensus {
		flags |= headerAsync
	}
	if h.LockTimeout != 0 {
		flags |= headerLockTimeout
	}
	if !h.NotBefore.IsEmpty() {
		flags |= headerNotBefore
	}
	return flags
}

func (h *Header) isSettled() bool { return h.Txn != nil && h.Settled != Settled{} }

func (h *Header) sizeExtension() int {
	flags := h.extension()
	if flags == 0 {
		return 0
	}
	n := codec.SizeByte
	if h.isSettled() {
		n += codec.SizeByte + h.Settled.size()
	}
	if h.Txn != nil {
		n += h.Txn.Size()
		if h.Txn.MixedLevels {
			n += codec.SizeVarint(int64(h.Waited))
		}
	}
	if h.LockTimeout != 0 {
		n += codec.SizeVarint(int64(h.LockTimeout))
	}
	if !h.NotBefore.IsEmpty() {
		n += h.NotBefore.Size()
	}
	return n
}

func (h *Header) appendExtension(b []byte) []byte {
	flags := h.extension()
	if flags == 0 {
		return b
	}
	b = append(b, flags)
	if h.isSettled() {
		b = h.Settled.encode(append(b, byte(h.WaitPolicy)))
	}
	if h.Txn != nil {
		b = h.Txn.Encode(b)
		if h.Txn.MixedLevels {
			b = codec.AppendVarint(b, int64(h.Waited))
		}
	}
	if h.LockTimeout != 0 {
		b = codec.AppendVarint(b, int64(h.LockTimeout))
	}
	if !h.NotBefore.IsEmpty() {
		b = h.NotBefore.Encode(b)
	}
	return b
}

func (h *Header) decodeExtension(r *codec.Reader) {
	flags := r.Byte()
	policy := flags &^ headerNotBefore >> headerPolicyShift
	if policy == settledPolicy {
		if policy, h.Settled = r.Byte(), decodeSettled(r); h.Settled == (Settled{}) || flags&headerTxn == 0 {
			r.Fail(codec.ErrNotCanonical)
		}
	}
	if flags == 0 || WaitPolicy(policy) >= numWaitPolicies {
		r.Failf("kv: unknown flags of a batch %x", flags)
		return
	}
	h.WaitPolicy = WaitPolicy(policy)
	h.CanForwardReadTS, h.AsyncConsensus = flags&headerCanForward != 0, flags&headerAsync != 0
	if flags&headerTxn != 0 {
		if h.Txn = DecodeTxn(r); h.Txn != nil && h.Txn.MixedLevels {
			h.Waited = time.Duration(r.Varint())
		}
	}
	if flags&headerLockTimeout != 0 {
		if h.LockTimeout = time.Duration(r.Varint()); h.LockTimeout == 0 {
			r.Fail(codec.ErrNotCanonical)
		}
	}
	if flags&headerNotBefore != 0 {
		if h.NotBefore = hlc.Decode(r); h.NotBefore.IsEmpty() {
			r.Fail(codec.ErrNotCanonical)
		}
	}
}
