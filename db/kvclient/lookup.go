package kvclient

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// lookup returns the range at the start of the op's span, or at its end if o.below is set. fresh
// reports whether this call has read it from the meta ranges, and not only from the cache. A
// lookup that runs out of time while meta ranges answer continues in the background.
func (o *op) lookup() (e *entry, fresh bool, err *kv.Error) {
	for {
		if e := o.cached(); e != nil {
			return e, fresh, nil
		}
		if err := o.expired(); err != nil {
			return nil, false, err
		}
		o.behind = nil // of an earlier read
		scans := o.r.metaScans
		err := o.read()
		if err != nil && o.expired() != nil && o.r.metaScans > scans {
			o.r.finishLookup(o.span, o.below)
		}
		if err != nil && !err.Refused() && err.Kind != kv.Ambiguous {
			return nil, false, err
		}
		fresh = true
		if o.cached() != nil {
			continue
		}
		if e := o.behind; e != nil {
			o.behind = nil
			return e, fresh, nil
		}
		// Nobody knows the range, for now: meta2 may be about to change.
		if err == nil {
			err = kv.Errorf(kv.NodeUnavailable, "no descriptor for %s in meta2", o.span)
		}
		o.last = refusal{answer: err}
		if err := o.pause(); err != nil {
			return nil, false, err
		}
	}
}

// finishLookup repeats the lookup of a span in the background, one at a time. Over slow links, a
// sender with a short deadline, such as the node's heartbeat, would otherwise never fill the cache.
func (r *Router) finishLookup(span keys.Span, below bool) {
	if r.finishing {
		return
	}
	r.finishing = true
	scan := &kv.ScanRequest{Key: span.Key.Clone(), EndKey: span.End().Clone()} // the sender may reuse its keys
	r.p.Go("range lookup: finish", func(t env.Task) {
		o := r.newOp(t, &kv.BatchRequest{Requests: []kv.Request{scan}}, r.p.Mono()+r.set.timeout)
		o.below = below
		_, _, _ = o.lookup() // after an error, the next sender tries again
		r.finishing = false
	})
}

// cached is the entry that holds, by what is known, the beginning of the op's span,
// or its end. Of keys up to those of meta1 there is always one.
func (o *op) cached() *entry {
	r := o.r
	var e *entry
	var inMeta1, inMeta2 bool
	var at keys.Span // a part of meta2 that the range holds, if it is the first
	if o.below {
		e = r.cache.findBelow(o.span.EndKey)
		inMeta1, inMeta2 = !keys.Meta2.Less(o.span.EndKey), !keys.Meta2End.Less(o.span.EndKey)
		at = keys.Span{Key: keys.Meta2, EndKey: o.span.EndKey}
	} else {
		e = r.cache.find(o.span.Key)
		inMeta1, inMeta2 = o.span.Key.Less(keys.Meta2), o.span.Key.Less(keys.Meta2End)
		at = keys.Span{Key: o.span.Key}
	}
	if e != nil && len(e.desc.StartKey) == 0 {
		// A replica that was left behind may have said where the first range was once.
		if first := r.firstRange().desc; first.Generation > e.desc.Generation && r.cache.insert(first) {
			r.p.Probe(rules.FirstRangeCorrected)
			return o.cached()
		}
	}
	if e != nil || !inMeta2 {
		return e
	}
	if first := r.firstRange(); inMeta1 || first.desc.ContainsSpan(at) {
		return first
	}
	return nil
}

// firstRange is an entry for the range that holds meta1, for when the cache has
// none. It is not part of the cache, where newer entries of other ranges that this
// descriptor overlaps, being old, would keep it out.
func (r *Router) firstRange() *entry {
	d := r.cfg.FirstRange()
	if r.firstSeen != nil && r.firstSeen.Generation > d.Generation {
		d = r.firstSeen
	}
	if r.first == nil || d.Generation > r.first.desc.Generation {
		r.first = &entry{desc: d}
	}
	return r.first
}

// insert takes a descriptor into the cache. Of the first range the newest that was ever
// seen is remembered, since there is nowhere to look it up.
func (r *Router) insert(d *kv.RangeDescriptor) (news bool) {
	r.remember(d)
	return r.cache.insert(d)
}

func (r *Router) remember(d *kv.RangeDescriptor) {
	if d != nil && len(d.StartKey) == 0 && (r.firstSeen == nil || d.Generation > r.firstSeen.Generation) {
		r.firstSeen = d
	}
}

// evict removes e from the cache, so that the next request looks its range up.
func (r *Router) evict(e *entry) {
	known := r.cache.evict(e)
	if r.first == e {
		r.first, known = nil, true
	}
	if known {
		r.evicted.insert(e.desc)
		r.remember(e.desc)
	}
}

// read has the descriptors at and above the span's beginning brought into the
// cache. Of several tasks that want the same only one reads, and the others wait.
// The error of a read that another made is none of theirs: they look again.
func (o *op) read() *kv.Error {
	r := o.r
	from, end := o.metaSpan()
	if flight := r.flights[string(from)]; flight != nil {
		r.p.Probe(ProbeCoalesced)
		if _, err := flight.Wait(o.t, "range lookup", max(o.deadline-r.p.Mono(), 0)); err != nil {
			return o.timeout(err)
		}
		return nil
	}
	flight := &env.Promise[struct{}]{}
	r.flights[string(from)] = flight
	err := o.readMeta(keys.Span{Key: from, EndKey: end})
	delete(r.flights, string(from))
	flight.Resolve(struct{}{}, nil)
	return err
}

// metaSpan is where in meta2, or for keys of meta2 in meta1, the wanted descriptor is
// the first. The range that holds a key has an end above it; the one that holds the keys
// below k has an end at k or above.
func (o *op) metaSpan() (from, end keys.Key) {
	if o.below {
		from, end, _ = keys.MetaKeyBelow(o.span.EndKey)
		return from, end
	}
	s, _ := keys.MetaSpan(o.span.Key)
	return s.Key, s.EndKey
}

// scanMeta reads s, a span of meta2 or of meta1, from range to range if it is in several, until
// visit has seen enough.
func (o *op) scanMeta(s keys.Span, wait kv.WaitPolicy, visit func([]kv.KeyValue) (enough bool)) *kv.Error {
	r, h := o.r, kv.Header{Gateway: o.r.cfg.Self, ID: o.ba.ID, MaxKeys: o.r.set.prefetch, WaitPolicy: wait}
	for s.Key.Less(s.EndKey) {
		_, part, err := r.next(o.t, h, &kv.ScanRequest{Key: s.Key, EndKey: s.EndKey}, o.deadline)
		if err != nil {
			return err
		}
		br, crosses := r.newOp(o.t, &kv.BatchRequest{Header: h, Requests: []kv.Request{part}}, o.deadline).send()
		if crosses {
			continue // the range was split meanwhile: look again
		}
		if br.Err != nil {
			return br.Err
		}
		r.metaScans++
		if rows, _ := kv.ScanResult(br.Responses[0]); visit(rows) {
			return nil
		}
		s.Key = part.Span().EndKey
	}
	return nil
}

// readMeta reads the first descriptors of s, a span of meta2 or of meta1, into the cache.
//
// It reads what is committed and passes intents, which are those of splits and the like
// under way. To wait for them would be to wait in a circle: they are pushed at the record
// of their transaction, which is in the range that is being changed, and that has to be
// looked up. What is committed is enough, since it is one change behind at most: somebody
// whom it names has applied the next one, and tells.
//
// The entries of one change become visible one after the other. If the right side of a split
// is there, and the left side not yet, the index has nothing about the keys of the
// left one. Its descriptor is in an intent, whose resolution needs the transaction record on that
// left side (internal/tools/mutants/bugs/lost-by-its-neighbours.patch). If the intent is gone, the replicas
// of the next range may have the descriptor (scenario half-an-index).
func (o *op) readMeta(s keys.Span) *kv.Error {
	var earlier []*kv.RangeDescriptor
	r := o.r
	return o.scanMeta(s, kv.WaitCommitted, func(rows []kv.KeyValue) bool {
		for i, row := range rows {
			d, err := kv.ParseDescriptor(row.Value)
			if err != nil {
				r.p.Log("descriptor at %s: %v", row.Key, err)
				continue
			}
			// An outdated record can also claim the keys of earlier ones, which may have left its replicas.
			// The cache would accept it if it has refused those.
			if isSuperseded(d, earlier) {
				continue
			}
			earlier = append(earlier, d)
			if !r.insert(d) && o.wants(d) {
				r.p.Probe(ProbeBehind)
				o.behind = &entry{desc: r.cache.gap(d, o.span, o.below)}
			}
			if i == 0 && !o.wants(d) && o.cached() == nil {
				r.p.Probe(ProbeMissing)
				if o.behind = o.provisional(keys.Span{Key: s.Key, EndKey: row.Key}); o.behind == nil {
					r.p.Probe(rules.NextRangeAsked)
					o.behind = &entry{desc: r.cache.below(d, o.span, o.below)}
				}
			}
		}
		return len(rows) > 0
	})
}

// isSuperseded reports whether d overlaps a newer descriptor among others.
func isSuperseded(d *kv.RangeDescriptor, others []*kv.RangeDescriptor) bool {
	return slices.ContainsFunc(others, func(o *kv.RangeDescriptor) bool { return o.Generation > d.Generation && o.Span().Overlaps(d.Span()) })
}

// provisional is the wanted range by an entry in a part of the index that nobody has resolved yet;
// nil if there is none. Of several the newest counts: others were given up.
func (o *op) provisional(s keys.Span) *entry {
	var best *kv.RangeDescriptor
	err := o.scanMeta(s, kv.WaitProvisional, func(rows []kv.KeyValue) bool {
		for _, row := range rows {
			if d, err := kv.ParseDescriptor(row.Value); err == nil && o.wants(d) {
				o.r.resolveEntry(row.Key)
				if best == nil || best.Generation < d.Generation {
					best = d
				}
			}
		}
		return false
	})
	if err != nil || best == nil {
		return nil
	}
	o.r.p.Probe(rules.RangeFoundByIntent)
	return &entry{desc: o.r.cache.gap(best, o.span, o.below)}
}

// resolveEntry has an intent in the index resolved, if the change that it is of is over: whoever
// reads what waits for nobody sees to that, and now the record can be found.
func (r *Router) resolveEntry(k keys.Key) {
	if slices.ContainsFunc(r.settling, k.Equal) {
		return // or each lookup that this takes would begin another
	}
	r.settling = append(r.settling, k)
	r.p.Go("range lookup: settle", func(t env.Task) {
		r.Send(t, &kv.BatchRequest{Header: kv.Header{Gateway: r.cfg.Self, WaitPolicy: kv.WaitError}, Requests: []kv.Request{&kv.GetRequest{Key: k}}})
		r.settling = slices.DeleteFunc(r.settling, k.Equal)
	})
}

// wants reports that the range holds the beginning of the op's span, or its end.
func (o *op) wants(d *kv.RangeDescriptor) bool {
	if o.below {
		return d.StartKey.Less(o.span.EndKey) && !d.EndKey.Less(o.span.EndKey)
	}
	return d.ContainsKey(o.span.Key)
}
