package store

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// splitQueue divides the ranges that the store tends and that have grown too large, or in which a
// part of the layout begins or ends. Now and then it looks at those that are awake, and owns a
// task only while it divides one: one at a time. All ranges are looked at when the layout has changed.
type splitQueue struct {
	s        *Store
	maxBytes int64
	interval time.Duration
	next     time.Duration // Mono, when it looks again
	running  bool
	asleep   []*replica.Replica // those that were to be divided when they went to sleep, or are since then
	whole    []indivisible
	layout   *placement.Layout // by which asleep was made
}

// indivisible is a range that is too large and cannot be divided: one key, however many its
// versions, is in one range. To find that out the whole of it is read.
type indivisible struct {
	r    *replica.Replica
	size int64 // when it was looked at last
}

// regrown is the part by which such a range has grown when it is looked at again.
const regrown = 8

func (q *splitQueue) init(s *Store) {
	p := s.cfg.Env
	q.s, q.maxBytes, q.interval = s, p.Knob(&knobRangeMax), env.Duration(p, &knobSplitInterval)
	q.next = p.Mono() + q.interval
}

// splitPatience is how long one range may keep the others waiting.
const splitPatience = 10 * time.Second

// tick begins to divide, if something is too large.
func (q *splitQueue) tick() {
	if q.running || q.s.cfg.DB == nil || q.s.cfg.Env.Mono() < q.next {
		return
	}
	q.next = q.s.cfg.Env.Mono() + q.interval
	if now := q.s.allocator.wanted(); now != q.layout {
		q.layout = now
		for _, r := range q.s.replicas {
			q.slept(r)
		}
	}
	q.asleep = slices.DeleteFunc(q.asleep, func(r *replica.Replica) bool { return !q.divides(r) || q.s.Replica(r.RangeID()) != r })
	q.whole = slices.DeleteFunc(q.whole, func(w indivisible) bool { return !q.tooLarge(w.r) || w.r.Gone() })
	if !slices.ContainsFunc(q.s.awake, q.due) && !slices.ContainsFunc(q.asleep, q.due) {
		return
	}
	q.running = true
	q.s.cfg.Env.Go("store: splits", func(t env.Task) {
		for _, r := range q.s.replicas {
			if q.s.stopped || t.Err() != nil || !q.due(r) {
				continue
			}
			k, why := q.where(t, r)
			if k == nil {
				continue
			}
			t.SetDeadline(q.s.cfg.Env.Mono() + splitPatience)
			switch _, err := q.s.divide(t, r, k, q.s.reshape(r, placement.Split, why)); {
			case err != nil:
				q.s.cfg.Env.Log("split of r%d at %s: %v", r.RangeID(), k, err)
			case why.Cause == placement.Parted:
				q.s.cfg.Env.Probe(ProbeSplitByLayout)
			default:
				q.s.cfg.Env.Probe(probeSplitBySize)
			}
			t.SetDeadline(0)
		}
		q.running, q.next = false, q.s.cfg.Env.Mono()+q.interval
	})
}

// where returns the key at which to split a range and the reason, or nil if it cannot be split.
func (q *splitQueue) where(t env.Task, r *replica.Replica) (keys.Key, *placement.Reason) {
	if k := q.boundary(r); k != nil {
		return k, &placement.Reason{Cause: placement.Parted}
	}
	k, err := findSplitKey(&scanPacer{s: q.s, t: t}, q.s.cfg.Engine, r.Desc())
	if err != nil {
		q.s.cfg.Env.Log("split of r%d: %v", r.RangeID(), q.s.readFailed(err))
		return nil, nil
	}
	size := r.State().Stats.Total()
	if k == nil {
		q.whole = slices.DeleteFunc(q.whole, func(w indivisible) bool { return w.r == r })
		q.whole = append(q.whole, indivisible{r, size})
	}
	return k, &placement.Reason{Cause: placement.TooLarge, Amount: size, Limit: q.maxBytes}
}

// slept is called when a replica has gone to sleep. It does not grow until it wakes, and
// need not be looked at: the ranges that sleep are many.
func (q *splitQueue) slept(r *replica.Replica) {
	if q.divides(r) && !slices.Contains(q.asleep, r) {
		q.asleep = append(q.asleep, r)
	}
}

// boundary is where the range must be divided, since another part of the layout begins.
func (q *splitQueue) boundary(r *replica.Replica) keys.Key {
	if q.layout == nil {
		return nil
	}
	return q.layout.Boundary(r.Desc().Span())
}

func (q *splitQueue) divides(r *replica.Replica) bool { return q.tooLarge(r) || q.boundary(r) != nil }

func (q *splitQueue) tooLarge(r *replica.Replica) bool { return r.State().Stats.Total() > q.maxBytes }

func (q *splitQueue) due(r *replica.Replica) bool {
	if q.boundary(r) != nil {
		return r.Tends()
	}
	return q.tooLarge(r) && r.Tends() && !slices.ContainsFunc(q.whole, func(w indivisible) bool {
		return w.r == r && r.State().Stats.Total() < w.size+w.size/regrown
	})
}

// findSplitKey is SplitKey with pauses. Writes during them only make the split less even.
func findSplitKey(pacer *scanPacer, rd storage.Reader, d *kv.RangeDescriptor) (keys.Key, error) {
	s := d.Span()
	if s.Key.Less(keys.Meta2) {
		s.Key = keys.Meta2
	}
	lo, hi := mvcc.EncodeSpan(s)
	var total, before int64 // before counts the bytes below the current entry
	if err := pacer.scan(rd, lo, hi, func(_ []byte, size int) bool { total += int64(size); return true }); err != nil {
		return nil, err
	}
	var last, best keys.Key
	var bestImbalance int64
	var decodeErr error
	err := pacer.scan(rd, lo, hi, func(encoded []byte, size int) bool {
		var k keys.Key
		imbalance := max(total-2*before, 2*before-total)
		if k, _, decodeErr = mvcc.DecodeKey(encoded); decodeErr != nil || best != nil && imbalance >= bestImbalance {
			return false
		}
		if before > 0 && !k.Equal(last) && kv.CheckSplitKey(k) == nil {
			best, bestImbalance = append(best[:0], k...), imbalance
		}
		last, before = append(last[:0], k...), before+int64(size)
		return true
	})
	if err = cmp.Or(err, decodeErr); err != nil || best.Equal(d.StartKey) {
		return nil, err
	}
	return best, nil
}
