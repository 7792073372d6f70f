package store

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// The index says which ranges there are: each has an entry at its end in meta2, or in meta1 if
// it holds a part of meta2 (keys.MetaKeys). Whoever changes a range writes its entries in the
// same transaction.

// enter writes a range's entries.
func enter(t env.Task, tx *kv.TxnHandle, d *kv.RangeDescriptor) error {
	for _, k := range keys.MetaKeys(d.StartKey, d.EndKey) {
		if err := tx.Put(t, k, d.Encode(nil)); err != nil {
			return err
		}
	}
	return nil
}

// clearIndex has what earlier changes have left unresolved in the part of the index that a range
// covers resolved, before the range changes again. Nobody else would come by: each change writes
// the entries at the ends of its own ranges. And later it may be too late: to resolve it takes the
// record of the change, and to find that, the index.
func clearIndex(t env.Task, tx *kv.TxnHandle, d *kv.RangeDescriptor) error {
	for _, part := range keys.MetaWithin(d.StartKey, d.EndKey) {
		if _, err := tx.Scan(t, part.Key, part.EndKey, 0); err != nil {
			return err
		}
	}
	return nil
}

// putIndex writes the entries of the whole, and deletes those of the two that it has not.
func putIndex(t env.Task, tx *kv.TxnHandle, left, right, whole *kv.RangeDescriptor) error {
	if err := clearIndex(t, tx, whole); err != nil {
		return err
	}
	entries := keys.MetaKeys(whole.StartKey, whole.EndKey)
	for _, d := range []*kv.RangeDescriptor{left, right} {
		for _, k := range keys.MetaKeys(d.StartKey, d.EndKey) {
			if slices.ContainsFunc(entries, k.Equal) {
				continue
			}
			if _, err := tx.Del(t, k); err != nil {
				return err
			}
		}
	}
	return enter(t, tx, whole)
}

// lookup is the descriptor of the range that holds k, as the index says at this moment.
// With WaitBlock it is no hint: a change under way is waited for.
func (s *Store) lookup(t env.Task, k keys.Key, wait kv.WaitPolicy) (*kv.RangeDescriptor, *kv.Error) {
	at, ok := keys.MetaSpan(k)
	if !ok {
		return nil, kv.Errorf(kv.BadRequest, "%s is in the first range, which is in no index", k)
	}
	br, err := s.cfg.DB.Batch(t, kv.Header{MaxKeys: 1, WaitPolicy: wait}, &kv.ScanRequest{Key: at.Key, EndKey: at.EndKey})
	if err != nil {
		return nil, kv.AsError(err)
	}
	rows, _ := kv.ScanResult(br.Responses[0])
	if len(rows) == 0 {
		return nil, kv.Errorf(kv.NodeUnavailable, "the index has nothing about %s", k)
	}
	d, err := kv.ParseDescriptor(rows[0].Value)
	if err != nil {
		s.cfg.Env.Fatal(err)
	}
	if !d.ContainsKey(k) {
		// The index is in several ranges, which are read one after the other: a split was
		// committed in between, and its left side not seen (internal/tools/mutants/bugs/index-in-parts.patch).
		return nil, kv.Errorf(kv.NodeUnavailable, "the index has %s where there is to be %s: it is being changed", d, k)
	}
	return d, nil
}

// descriptor is that of the range which holds k, as was last committed. A change under way is
// not waited for: it may be a merge that waits for a replica here, whose place is taken by
// one that is to be removed (internal/tools/mutants/bugs/waits-for-its-place.patch). It is taken from the index, so
// that ranges which nobody uses are left asleep; but that of the first range, which is in no index.
func (s *Store) descriptor(t env.Task, k keys.Key) (*kv.RangeDescriptor, *kv.Error) {
	if _, ok := keys.MetaSpan(k); ok {
		return s.lookup(t, k, kv.WaitCommitted)
	}
	v, e := s.committed(t, keys.RangeDescriptorKey(keys.Min))
	if e != nil {
		return nil, e
	}
	d, err := kv.ParseDescriptor(v)
	if err != nil {
		s.cfg.Env.Fatal(err)
	}
	return d, nil
}

// committed is what is committed at a key, whatever change of it is under way.
func (s *Store) committed(t env.Task, k keys.Key) ([]byte, *kv.Error) {
	br, err := s.cfg.DB.Batch(t, kv.Header{WaitPolicy: kv.WaitCommitted}, &kv.GetRequest{Key: k})
	if err != nil {
		return nil, kv.AsError(err)
	}
	return br.Responses[0].(*kv.GetResponse).Value, nil
}

// settle has a lock resolved whose holder is no more: to meet it is enough.
func (s *Store) settle(t env.Task, k keys.Key) {
	if _, err := s.cfg.DB.Batch(t, kv.Header{WaitPolicy: kv.WaitError}, &kv.GetRequest{Key: k}); err != nil {
		s.cfg.Env.Log("what is left at %s: %v", k, err)
	}
}
