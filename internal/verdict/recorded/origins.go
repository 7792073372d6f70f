package recorded

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/origin"
	"simulacrum/internal/verdict/plant"
)

// origins applies the rule of package origin to a history.
type origins struct {
	h       *history.History
	writers origin.Writers
	// open holds the keys with a write whose value is not known, and which thus explains any read.
	open map[string]bool
}

func originsOf(h *history.History) *origins {
	s := &origins{h: h, writers: origin.Writers{}, open: map[string]bool{}}
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			if !a.F.Writes() || a.F == history.Dequeue || a.F == history.Delete {
				continue
			}
			if a.Arg.IsNone() && op.Outcome != history.Fail {
				s.open[a.Key] = true
			}
			for _, n := range elementsOf(a.Arg) {
				s.writers.Add(origin.Value{Key: a.Key, N: n}, op)
			}
		}
	}
	return s
}

// eachRead calls visit for each key that a successful operation read, with the values that it found.
func (s *origins) eachRead(visit func(op *history.Op, key string, values []int64)) {
	for i := range s.h.Ops {
		op := &s.h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		for _, a := range op.Actions {
			switch a.F {
			case history.CAS:
				visit(op, a.Key, elementsOf(a.Expect))
			case history.Scan:
				for _, row := range a.Result.Rows() {
					visit(op, row.Key, elementsOf(row.Value))
				}
			case history.Read, history.Dequeue:
				visit(op, a.Key, elementsOf(a.Result))
				for _, row := range a.Result.Rows() {
					visit(op, a.Key, elementsOf(row.Value))
				}
			}
		}
	}
}

// findings returns the reads of values with one of the given flaws.
func (s *origins) findings(flaws origin.Flaw, initial *history.Value) (fs []checker.Finding) {
	s.eachRead(func(op *history.Op, key string, values []int64) {
		for _, n := range values {
			v := origin.Value{Key: key, N: n}
			flaw := s.writers.Check(v, op.Return) & flaws
			if flaw != 0 && !s.open[key] && (initial == nil || !initial.Equal(history.Int(n))) {
				fs = append(fs, flawedRead(key, flaw.Describe(strconv.FormatInt(n, 10)), op, s.writers[v]))
			}
		}
	})
	return fs
}

// flawedRead returns the finding for a read and its writer, which may be nil.
func flawedRead(key, text string, reader, writer *history.Op) checker.Finding {
	if writer == nil {
		return finding(key, text, reader)
	}
	return finding(key, text, reader, writer)
}

// impossibleReads returns the reads that no write explains.
func impossibleReads(h *history.History, o Options) []checker.Finding {
	s := originsOf(h)
	return s.findings(o.flaws(s.writers), nil)
}

// flaws returns those that no missing operation can explain. Values are written once, and some tools
// record no writes at all.
func (o *Options) flaws(recorded origin.Writers) origin.Flaw {
	if o.Incomplete || o.Partial && len(recorded) == 0 {
		return origin.Failed | origin.Future
	}
	return origin.Any
}

// judgeFutureReads rejects a read that ended before the write of its value began. The graph of
// dependencies finds the other flaws under their own names, but this one only with real-time edges.
// Without times, it rejects the reads that must have ended so early because of the sessions' order.
func judgeFutureReads(h *history.History, o Options) []checker.Verdict {
	if o.requires(noStaleReads) && !o.Skewed || !o.wanted("future-read") {
		return nil
	}
	var fs []checker.Finding
	if o.sessionsOnly {
		fs = futureReadCycle(h, o.initial)
	} else {
		fs = originsOf(h).findings(origin.Future, o.initial)
	}
	if len(fs) == 0 {
		return nil
	}
	return conclude(checker.Verdict{Check: "future-read"}, fs, "", "", true)
}

// assumeLoaded lets a register start with a value that was read and that no operation wrote, since another
// tool may have loaded its keys before the test. Where that cannot explain the reads of the key, such a value
// remains an anomaly. The assumption gets a remark, which leaves a pass unjudged unless it is the usual zero.
func (o *Options) assumeLoaded(h *history.History) (remarks checker.Remarks) {
	s, refuted := originsOf(h), map[string]bool{}
	overwrittenAt := map[string]int64{}
	for value, op := range s.writers { //determinism:ok a minimum does not depend on the order
		if at, found := overwrittenAt[value.Key]; !found || op.End() < at {
			overwrittenAt[value.Key] = op.End()
		}
	}
	o.loaded = map[string]history.Value{}
	mayBeStale, deletes := !o.requires(noStaleReads) || o.Skewed || lacksTimes(h), plant.HasDeletes(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			n, isValue := a.Result.Int()
			switch at, overwritten := overwrittenAt[a.Key]; {
			case a.F != history.Read || op.Outcome != history.OK || a.Result.IsNone() || isValue && s.writers[origin.Value{Key: a.Key, N: n}] != nil:
			case !isValue:
				refuted[a.Key] = refuted[a.Key] || !deletes
			case !o.loaded[a.Key].IsNone():
			case overwritten && at < op.Call && !mayBeStale && n != 0:
				refuted[a.Key] = true
			default:
				o.loaded[a.Key] = a.Result
			}
		}
	}
	maps.DeleteFunc(o.loaded, func(key string, _ history.Value) bool { return refuted[key] })
	if len(o.loaded) == 0 {
		return nil
	}
	keys, topic := slices.Sorted(maps.Keys(o.loaded)), checker.Detail
	example := slices.IndexFunc(keys, func(key string) bool { return !o.loaded[key].Equal(history.Int(0)) })
	if example >= 0 {
		topic = checker.UnwrittenValue
	}
	key := keys[max(example, 0)]
	remarks.Add(topic, fmt.Sprintf("values that no operation wrote were taken as the initial ones of %s, such as %s at %s", checker.Plural(len(keys), "key"), o.loaded[key], key))
	return remarks
}
