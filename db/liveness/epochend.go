package liveness

import (
	"cmp"
	"slices"

	"simulacrum/db/gossip"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

// epochEnd records that a node's epochs up to one are over, and that no heartbeat of theirs has
// exceeded a timestamp. Expirations never decrease, so any record of a later epoch gives such a bound.
type epochEnd struct {
	epoch int64
	bound hlc.Timestamp
}

// rememberedEpochs limits entry.ends. An older epoch gets a later, but still correct, bound.
const rememberedEpochs = 16

// noteEnd keeps the earliest bound that is known for an epoch.
func (e *entry) noteEnd(end epochEnd) {
	i, found := slices.BinarySearchFunc(e.ends, end, func(a, b epochEnd) int { return cmp.Compare(a.epoch, b.epoch) })
	if found {
		e.ends[i].bound = e.ends[i].bound.Backward(end.bound)
		return
	}
	e.ends = slices.Insert(e.ends, i, end)
	e.ends = e.ends[max(0, len(e.ends)-rememberedEpochs):]
}

// EpochEnd reports whether a node's epoch is known to be over, and if so returns a timestamp that no
// heartbeat of that epoch has exceeded. The timestamp decreases if the node learns a tighter bound.
func (l *Liveness) EpochEnd(n kv.NodeID, epoch int64) (_ hlc.Timestamp, ended bool) {
	if e := l.entry(n); e != nil {
		for _, end := range e.ends {
			if end.epoch >= epoch {
				return end.bound, true
			}
		}
	}
	return hlc.Timestamp{}, false
}

// InheritedExpiration returns a timestamp that no heartbeat of this node's earlier incarnations has
// exceeded. It is known from the first heartbeat on, and empty if there were none.
func (l *Liveness) InheritedExpiration() (_ hlc.Timestamp, known bool) {
	return l.inherited, l.beats > 0
}

// publishEpochEnd gossips the record that the first heartbeat after a restart has replaced. Otherwise
// nodes would use that heartbeat's later expiration, and the old epoch's locks would last too long.
func (l *Liveness) publishEpochEnd(last Seen) {
	if err := l.cfg.Gossip.PublishVersion(gossip.EpochEndKey(l.self), last.Encode(nil), last.Version, 0); err != nil {
		l.e.Log("liveness: the end of %s cannot be published: %v", &last.Record, err)
	}
}

// hearEpochEnd receives what publishEpochEnd has published.
func (l *Liveness) hearEpochEnd(x gossip.Info) {
	last, err := DecodeRecord(x.Value)
	if err != nil {
		l.e.Log("liveness: gossip of %s: %v", x.Key, err)
		return
	}
	l.learn(Seen{Record: last, Version: x.Version})
	l.entry(last.NodeID).noteEnd(epochEnd{last.Epoch, last.Expiration})
}
