package layertest

import (
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
)

// cacheTest compares a timestamp cache with the highest read of each key. With tiny limits the cache may
// answer too high, but its answers never decrease.
type cacheTest struct {
	*bench
	cache  *concurrency.TimestampCache
	limits concurrency.CacheLimits
	exact  bool // nothing is evicted

	keys  []keys.Key
	reads []concurrency.ReadMark // by key
	// tombstones and pushes are the markers of markedTxn, by its anchor.
	tombstones, pushes []concurrency.ReadMark
}

func markedTxn() keys.TxnID { return keys.TxnID{9} }

func checkTimestampCache(b *bench) {
	x := &cacheTest{bench: b, keys: b.points(), exact: b.rng.IntN(2) == 0}
	x.limits = concurrency.CacheLimits{PageBytes: 1 + b.rng.Int64N(600), Pages: 1 + b.rng.IntN(3), Retention: time.Duration(b.rng.IntN(2) * 5)}
	if x.exact {
		x.limits.Pages = 1 << 20
	}
	for _, marks := range []*[]concurrency.ReadMark{&x.reads, &x.tombstones, &x.pushes} {
		*marks = make([]concurrency.ReadMark, len(x.keys))
	}
	x.cache = concurrency.NewTimestampCache(x.limits, hlc.Timestamp{})
	noteInput(b.env, x.limits)
	b.log("a timestamp cache with %+v", x.limits)
	b.run([]action{{12, x.add}, {3, x.mark}, {1, x.raiseLowWater}, {1, x.transfer}, {1, x.splitAndMerge}}, x.check)
}

// joinMarks returns the higher mark. Two readers at one timestamp leave it without an owner.
func joinMarks(a, b concurrency.ReadMark) concurrency.ReadMark {
	switch {
	case a.TS.Less(b.TS):
		return b
	case a.TS == b.TS && a.Txn != b.Txn:
		return concurrency.ReadMark{TS: a.TS}
	}
	return a
}

func (x *cacheTest) drawMark() concurrency.ReadMark {
	ts := hlc.Timestamp{Wall: int64(1 + x.calls/4 + x.rng.IntN(6))}
	if x.rng.IntN(4) == 0 {
		ts = ts.Next()
	}
	return concurrency.ReadMark{TS: ts, Txn: keys.TxnID{byte(x.rng.IntN(4))}}
}

func (x *cacheTest) add() {
	s, m := x.drawSpan(), x.drawMark()
	x.log("add %s at %s", s, m)
	x.cache.Add(s, m.TS, m.Txn)
	for i, k := range x.keys {
		if s.ContainsKey(k) {
			x.reads[i] = joinMarks(x.reads[i], m)
		}
	}
}

func (x *cacheTest) mark() {
	i, m := x.rng.IntN(len(x.keys)), x.drawMark()
	if x.rng.IntN(2) == 0 {
		x.log("tombstone of %s at %s", x.keys[i], m)
		x.cache.MarkTombstone(x.keys[i], markedTxn(), m.TS, m.Txn)
		x.tombstones[i] = joinMarks(x.tombstones[i], m)
	} else {
		x.log("push of %s to %s", x.keys[i], m.TS)
		x.cache.MarkPushed(x.keys[i], markedTxn(), m.TS)
		x.pushes[i].TS = x.pushes[i].TS.Forward(m.TS)
	}
}

func (x *cacheTest) raiseLowWater() { x.raise(x.cache, 0) }

// raise raises the low-water mark of a cache that has the keys from an index on.
func (x *cacheTest) raise(c *concurrency.TimestampCache, from int) {
	low := concurrency.ReadMark{TS: x.drawMark().TS}
	x.log("raise the low-water mark from %s on to %s", x.keys[from], low.TS)
	c.RaiseLowWater(low.TS)
	for _, marks := range [][]concurrency.ReadMark{x.reads, x.tombstones, x.pushes} {
		for i := from; i < len(marks); i++ {
			marks[i] = joinMarks(marks[i], low)
		}
	}
}

func (x *cacheTest) summaryBytes() int {
	if x.exact {
		return 1 << 20
	}
	return 1 + x.rng.IntN(300)
}

// summarize returns a summary as another replica decodes it.
func (x *cacheTest) summarize(c *concurrency.TimestampCache, span keys.Span) concurrency.ReadSummary {
	limit := x.summaryBytes()
	s := c.Summary(span, limit)
	encoded := s.Encode(nil)
	if len(encoded) != s.Size() || len(s.Marks) > 0 && len(encoded) > limit {
		x.fail("a summary has %d bytes, the size %d and the limit %d", len(encoded), s.Size(), limit)
	}
	r := codec.NewReader(encoded)
	s = concurrency.DecodeReadSummary(r)
	x.succeeded(r.Done())
	return s
}

func (x *cacheTest) restore(s concurrency.ReadSummary) {
	x.cache = concurrency.NewTimestampCache(x.limits, hlc.Timestamp{})
	x.cache.Apply(s)
}

func (x *cacheTest) transfer() {
	x.log("transfer the lease")
	x.restore(x.summarize(x.cache, keys.Span{Key: letter(0), EndKey: letter(x.letters)}))
}

// splitAndMerge merges either the caches, as a leaseholder does, or the summaries, as a follower does.
func (x *cacheTest) splitAndMerge() {
	i := 1 + x.rng.IntN(len(x.keys)-1)
	left, right := keys.Span{Key: letter(0), EndKey: x.keys[i]}, keys.Span{Key: x.keys[i], EndKey: letter(x.letters)}
	x.log("split at %s and merge", right.Key)
	other := x.cache.Split(right)
	if x.cache = x.cache.Split(left); x.rng.IntN(2) == 0 {
		x.raise(other, i)
	}
	if x.rng.IntN(2) == 0 {
		x.cache.Merge(right, x.summarize(other, right))
		return
	}
	s := x.summarize(x.cache, left)
	s.Merge(right, x.summarize(other, right), x.summaryBytes())
	x.restore(s)
}

func (x *cacheTest) check() {
	compare := func(what string, s keys.Span, got concurrency.ReadMark, want *concurrency.ReadMark) {
		if got != *want && (x.exact || joinMarks(got, *want) != got) {
			x.fail("%s of %s is %s, want %s\n%s", what, s, got, *want, x.cache)
		}
		*want = got
	}
	span := x.drawSpan()
	var inSpan concurrency.ReadMark
	for i, k := range x.keys {
		point := keys.Span{Key: k}
		compare("the highest read", point, x.cache.Max(point), &x.reads[i])
		compare("the tombstone", point, x.cache.Tombstone(k, markedTxn()), &x.tombstones[i])
		compare("the push", point, concurrency.ReadMark{TS: x.cache.MinCommit(k, markedTxn())}, &x.pushes[i])
		if span.ContainsKey(k) {
			inSpan = joinMarks(inSpan, x.reads[i])
		}
	}
	compare("the highest read", span, x.cache.Max(span), &inSpan)
}
