package concurrency

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/internal/fuzztest"
	"simulacrum/db/keys"
)

func letter(i int) keys.Key { return keys.Key{0x10, 'a' + byte(i)} }

func txnID(n int) (id keys.TxnID) { id[0] = byte(n); return id }

func at(n int) hlc.Timestamp { return hlc.Timestamp{Wall: int64(n)} }

func drawSpan(t *rapid.T) keys.Span {
	lo := rapid.IntRange(0, 9).Draw(t, "lo")
	var s keys.Span
	switch rapid.IntRange(0, 2).Draw(t, "shape") {
	case 0:
		s = keys.Span{Key: letter(lo)}
	case 1:
		s = keys.Span{Key: letter(lo), EndKey: letter(rapid.IntRange(lo+1, 10).Draw(t, "hi"))}
	default:
		return keys.Span{Key: keys.TxnRecordKey(letter(lo), txnID(1))}
	}
	if rapid.IntRange(0, 5).Draw(t, "above") == 0 {
		s.Key = s.Key.Next()
	}
	return s
}

var wholeRange = keys.Span{Key: letter(0), EndKey: letter(11)}

// A page exceeds its size by at most one mark, which can cut a span into three.
func TestTimestampCacheIsBounded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		page, pages := rapid.Int64Range(1, 400).Draw(t, "page"), rapid.IntRange(1, 3).Draw(t, "pages")
		c := NewTimestampCache(CacheLimits{PageBytes: page, Pages: pages}, hlc.Timestamp{})
		for range 50 {
			c.Add(drawSpan(t), at(rapid.IntRange(1, 30).Draw(t, "ts")), txnID(rapid.IntRange(0, 3).Draw(t, "txn")))
			if limit := int64(pages) * (page + 3*(spanMarkBytes+60)); c.Bytes() > limit {
				t.Fatalf("%d bytes, want at most %d", c.Bytes(), limit)
			}
		}
	})
}

// However little room there is, what was not read of late does not count as read of late:
// transactions would begin anew for ever.
func TestTimestampCacheRetains(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limits := CacheLimits{
			PageBytes: rapid.Int64Range(1, 2000).Draw(t, "page"),
			Pages:     rapid.IntRange(2, 5).Draw(t, "pages"),
			Retention: time.Duration(rapid.IntRange(1, 50).Draw(t, "retention")),
		}
		c, now := NewTimestampCache(limits, hlc.Timestamp{}), 1000
		for range rapid.IntRange(1, 300).Draw(t, "reads") {
			now += rapid.IntRange(0, 5).Draw(t, "pause")
			past := rapid.SampledFrom([]int{0, 0, 0, 1, 30, 500}).Draw(t, "past")
			c.Add(drawSpan(t), at(now-past), txnID(1))
			if low := c.LowWater().Wall; low > int64(now)-int64(limits.Retention) {
				t.Fatalf("at %d everything up to %d is forgotten\n%s", now, low, c)
			}
		}
	})
}

// Two transactions that read a key at one timestamp own it neither: each must write
// above it. One that is alone may write at its own read.
func TestEqualTimestampsOfTwoOwners(t *testing.T) {
	c := NewTimestampCache(CacheLimits{PageBytes: 1 << 10, Pages: 2}, at(5))
	k := keys.Span{Key: letter(0)}
	c.Add(k, at(10), txnID(1))
	if m := c.Max(k); m.Allows(at(10), txnID(1)) != at(10) || m.Allows(at(10), txnID(2)) != at(10).Next() || m.Allows(at(10), txnID(0)) != at(10).Next() {
		t.Errorf("read by one: %s", m)
	}
	c.Add(keys.Span{Key: letter(0), EndKey: letter(3)}, at(10), txnID(2))
	if m := c.Max(k); m.Allows(at(10), txnID(1)) != at(10).Next() || m.Allows(at(10), txnID(2)) != at(10).Next() {
		t.Errorf("read by two: %s", m)
	}
	if m := c.Max(keys.Span{Key: letter(7)}); m != (ReadMark{TS: at(5)}) || m.Allows(at(5), txnID(1)) != at(5).Next() {
		t.Errorf("low-water mark: %s", m)
	}
}

// Markers of a record concern that record alone, and survive a lease transfer.
func TestRecordMarkers(t *testing.T) {
	c := NewTimestampCache(CacheLimits{PageBytes: 1 << 10, Pages: 2}, at(5))
	c.MarkPushed(letter(1), txnID(1), at(20))
	c.MarkTombstone(letter(1), txnID(2), at(30), txnID(2))
	next := NewTimestampCache(CacheLimits{PageBytes: 1 << 10, Pages: 2}, at(1))
	next.Apply(c.Summary(wholeRange, 1<<10))
	for _, c := range []*TimestampCache{c, next} {
		for _, x := range []struct{ got, want string }{
			{c.MinCommit(letter(1), txnID(1)).String(), at(20).String()},
			{c.MinCommit(letter(1), txnID(2)).String(), at(5).String()},
			{c.Tombstone(letter(1), txnID(1)).String(), at(5).String()},
			{c.Tombstone(letter(1), txnID(2)).String(), at(30).String() + " by 02000000"},
		} {
			if x.got != x.want {
				t.Errorf("%s, must be %s\n%s", x.got, x.want, c)
			}
		}
	}
}

// What counts as read in the range to the right does so after a merge, over there and
// at the records of that side, and not on this side.
func TestMergedLowWater(t *testing.T) {
	left, right := NewTimestampCache(CacheLimits{PageBytes: 1 << 10, Pages: 2}, at(5)), NewTimestampCache(CacheLimits{PageBytes: 1 << 10, Pages: 2}, at(9))
	span := keys.Span{Key: letter(5), EndKey: letter(11)}
	left.Merge(span, right.Summary(span, 1<<10))
	for _, x := range []struct {
		key  keys.Key
		want int
	}{{letter(1), 5}, {letter(7), 9}, {keys.TxnRecordKey(letter(1), txnID(1)), 5}, {keys.TxnRecordKey(letter(7), txnID(1)), 9}} {
		if got := left.Max(keys.Span{Key: x.key}); got.TS != at(x.want) {
			t.Errorf("%s: %s, must be %s", x.key, got, at(x.want))
		}
	}
}

// A decoder takes whatever bytes.
func FuzzReadSummary(f *testing.F) {
	c := NewTimestampCache(CacheLimits{PageBytes: 1 << 10, Pages: 2}, at(5))
	c.Add(keys.Span{Key: letter(1), EndKey: letter(4)}, at(9), txnID(3))
	s := c.Summary(wholeRange, 1<<10)
	f.Add(s.Encode(nil))
	f.Fuzz(fuzztest.Target(func(t *testing.T, b []byte) {
		r := codec.NewReader(b)
		s := DecodeReadSummary(r)
		if r.Done() == nil && !bytes.Equal(s.Encode(nil), b) {
			t.Fatalf("%x is not canonical", b)
		}
	}))
}

func benchKeys(n int) []keys.Key {
	var ks []keys.Key
	for i := range n {
		ks = append(ks, keys.Key(fmt.Sprintf("\x10key%06d", i*7919%n)))
	}
	return ks
}

func BenchmarkTimestampCache(b *testing.B) {
	ks := benchKeys(4096)
	full := func() *TimestampCache {
		c := NewTimestampCache(CacheLimits{PageBytes: 64 << 10, Pages: 4}, at(1))
		for i, k := range ks {
			c.Add(keys.Span{Key: k}, at(i+2), txnID(1))
		}
		return c
	}
	b.Run("add point", func(b *testing.B) {
		b.ReportAllocs()
		c := full()
		for i := 0; b.Loop(); i++ {
			c.Add(keys.Span{Key: ks[i%len(ks)]}, at(i+10_000), txnID(2))
		}
	})
	b.Run("add span", func(b *testing.B) {
		b.ReportAllocs()
		c := full()
		end := keys.Key("\x10kez")
		for i := 0; b.Loop(); i++ {
			k := ks[i%len(ks)]
			c.Add(keys.Span{Key: k, EndKey: end}, at(i+10_000), txnID(2))
		}
	})
	b.Run("max point", func(b *testing.B) {
		b.ReportAllocs()
		c := full()
		for i := 0; b.Loop(); i++ {
			c.Max(keys.Span{Key: ks[i%len(ks)]})
		}
	})
	b.Run("max span of 10", func(b *testing.B) {
		b.ReportAllocs()
		c := full()
		var spans []keys.Span
		for i := range 1000 {
			spans = append(spans, keys.Span{Key: keys.Key(fmt.Sprintf("\x10key%06d", i)), EndKey: keys.Key(fmt.Sprintf("\x10key%06d", i+10))})
		}
		for i := 0; b.Loop(); i++ {
			c.Max(spans[i%len(spans)])
		}
	})
}
