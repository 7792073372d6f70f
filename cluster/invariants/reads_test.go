package invariants

import (
	"testing"

	"pgregory.net/rapid"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// oneRead is a read as it was answered.
type oneRead struct {
	span keys.Span
	mark readMark
}

func anyRead(rt *rapid.T) oneRead {
	names := rapid.SampledFrom([]string{"a", "b", "b\x00", "c", "d"})
	s := keys.Span{Key: keys.Key(names.Draw(rt, "key"))}
	if end := keys.Key(names.Draw(rt, "end")); s.Key.Less(end) {
		s.EndKey = end
	}
	return oneRead{s, readMark{ts: hlc.Timestamp{Wall: rapid.Int64Range(1, 9).Draw(rt, "ts")}, by: anyReader(rt)}}
}

func anyReader(rt *rapid.T) keys.TxnID { return keys.TxnID{rapid.ByteRange(0, 3).Draw(rt, "who")} }

// TestReads claims: whatever was read, of keys and of spans, a value lies beneath a read of
// somebody else if and only if one of all the reads says so.
func TestReads(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newReads()
		all := rapid.SliceOfN(rapid.Custom(anyRead), 0, 12).Draw(rt, "reads")
		for _, one := range all {
			r.add(one.span, one.mark)
		}
		for _, k := range []string{"", "a", "a\x00", "b", "b\x00", "b\x00\x00", "c", "d", "e"} {
			ts, by := hlc.Timestamp{Wall: rapid.Int64Range(1, 10).Draw(rt, "written")}, anyReader(rt)
			want := false
			for _, one := range all {
				others := one.mark.by != by || by == keys.TxnID{}
				want = want || one.span.ContainsKey(keys.Key(k)) && others && (ts.Less(one.mark.ts) || ts == one.mark.ts && by != keys.TxnID{})
			}
			if m, got := r.above(keys.Key(k), ts, by); got != want {
				rt.Fatalf("%q at %v by %x: beneath %v %t, want %t, of %v", k, ts, by[0], m, got, want, all)
			}
		}
	})
}

// TestUntold claims: a summary that has all reads leaves nothing untold, and one that lacks
// what nobody else has read as late does.
func TestUntold(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newReads()
		told := concurrency.ReadSummary{Low: hlc.Timestamp{Wall: rapid.Int64Range(0, 9).Draw(rt, "low")}}
		for _, one := range rapid.SliceOfN(rapid.Custom(anyRead), 0, 12).Draw(rt, "reads") {
			r.add(one.span, one.mark)
			told.Marks = append(told.Marks, concurrency.SpanRead{Span: one.span, ReadMark: concurrency.ReadMark{TS: one.mark.ts}})
		}
		all := keys.Span{Key: keys.Min, EndKey: keys.Max}
		if wrong := r.untold(all, &told); wrong != "" {
			rt.Fatalf("everything was told, but %s", wrong)
		}
		late := anyRead(rt)
		late.mark.ts.Wall += 10
		r.add(late.span, late.mark)
		if r.untold(all, &told) == "" {
			rt.Fatalf("nobody was told of %v", late)
		}
		if s := (keys.Span{Key: keys.Key("e"), EndKey: keys.Max}); r.untold(s, &told) != "" {
			rt.Fatal("what was read elsewhere is no matter of the span")
		}
	})
}

// A range that has written after it stopped for a merge is found.
func TestWritesAfterTheStopAreFound(t *testing.T) {
	var reads concurrency.ReadSummary
	for last, want := range map[uint64]int{7: 0, 8: 1} {
		w := New()
		m := replica.Merge{MergeTrigger: kv.MergeTrigger{Subsumed: kv.SubsumeResponse{LeaseIndex: 7, Reads: reads.Encode(nil)}}}
		if w.checkFreeze(&rangeLog{id: 9, lastWrite: last}, &m); len(w.problems) != want {
			t.Errorf("stopped at 7, last write at %d: %v", last, w.problems)
		}
	}
}
