package invariants

import (
	"fmt"
	"slices"

	"simulacrum/cluster"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
)

// CheckIndex compares the index with the descriptors of the ranges, both ways: each range has
// its entries, and no entry is left over. An entry whose intent nobody has resolved says one of
// two things, and one of them has to be right.
//
// Ranges may still be written to, divided and merged: what changes a descriptor writes the
// entries first, so that a replica which has applied as much as any has them. Others are behind,
// and are not looked at. It returns how many entries were compared; 0 says that the index is
// nowhere to be read.
func (w *Watcher) CheckIndex() int64 {
	before := w.indexed
	var due []entry
	for _, d := range w.Ranges() {
		for _, k := range keys.MetaKeys(d.StartKey, d.EndKey) {
			due = append(due, entry{k, d.String()})
		}
	}
	for _, holder := range w.Ranges() {
		part := keys.Span{Key: holder.StartKey, EndKey: holder.EndKey}
		if part.Key.Less(keys.Meta1) {
			part.Key = keys.Meta1
		}
		if keys.Meta2End.Less(part.EndKey) {
			part.EndKey = keys.Meta2End
		}
		if !part.Key.Less(part.EndKey) {
			continue // it holds nothing of the index
		}
		for _, r := range w.foremost(holder) {
			w.checkPart(r, part, due)
		}
	}
	return w.indexed - before
}

// entry is what the index must say at a key: the range that ends there, "" for none.
type entry struct {
	key keys.Key
	is  string
}

// foremost returns the replicas of a range that have applied as much as any, except those of an old build.
func (w *Watcher) foremost(d *kv.RangeDescriptor) []*replica.Replica {
	var all []*replica.Replica
	var index uint64
	w.visitStaying(d, func(r cluster.Replica) bool {
		if r == nil || r.State().AppliedIndex < index {
			return true
		}
		if r.State().AppliedIndex > index {
			index, all = r.State().AppliedIndex, nil
		}
		if own, ok := r.(*replica.Replica); ok {
			all = append(all, own)
		}
		return true
	})
	return all
}

// checkPart looks at a part of the index on one node: at the entries that are due there, and
// at whatever else stands.
func (w *Watcher) checkPart(r *replica.Replica, part keys.Span, due []entry) {
	id, s := r.Self().NodeID, r.Engine()
	stand, err := standing(s, part)
	if err != nil {
		w.unread(err, id, fmt.Sprintf("n%d: the index", id))
	}
	here := slices.DeleteFunc(slices.Clone(due), func(e entry) bool { return e.key.Less(part.Key) || !e.key.Less(part.EndKey) })
	for _, k := range stand {
		if !slices.ContainsFunc(due, func(e entry) bool { return e.key.Equal(k) }) {
			here = append(here, entry{key: k})
		}
	}
	for _, e := range here {
		w.indexed++
		says, err := saidAt(s, e.key)
		switch {
		case err != nil:
			w.unread(err, id, fmt.Sprintf("n%d: the entry at %s", id, e.key))
		case slices.Contains(says, e.is):
		case e.is == "":
			w.problem("n%d: the meta ranges hold %q at %s, where no range ends", id, says, e.key)
		default:
			w.problem("n%d: the meta ranges hold %q at %s, but the range is %s", id, says, e.key, e.is)
		}
	}
}

// standing are the keys of a span that have any version, deleted ones included.
func standing(s *storage.Engine, span keys.Span) ([]keys.Key, error) {
	var all []keys.Key
	lo, hi := mvcc.EncodeSpan(span)
	it := s.NewIter(lo, hi)
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		k, _, _, err := mvcc.DecodeVersion(it.Key(), it.Value())
		if err != nil {
			return all, err
		}
		if n := len(all); n == 0 || !all[n-1].Equal(k) {
			all = append(all, k.Clone())
		}
	}
	return all, it.Err()
}

// saidAt is what the index says at a key: what is committed, and what an intent would
// make of it; "" where that is nothing.
func saidAt(s *storage.Engine, k keys.Key) ([]string, error) {
	var all []string
	add := func(v mvcc.Value) error {
		if !v.Exists {
			all = append(all, "")
			return nil
		}
		d, err := kv.ParseDescriptor(v.Bytes)
		if err == nil {
			all = append(all, d.String())
		}
		return err
	}
	v, err := mvcc.Get(s, k, hlc.Max, mvcc.ReadOptions{Committed: true})
	if err == nil {
		err = add(v)
	}
	if err != nil {
		return nil, err
	}
	lo, hi := mvcc.EncodeSpan(keys.Span{Key: k})
	it := s.NewIter(lo, hi)
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		_, v, bare, err := mvcc.DecodeVersion(it.Key(), it.Value())
		if err != nil {
			return nil, err
		}
		if !bare { // the newest
			return all, add(v)
		}
	}
	return all, it.Err()
}
