package recorded

import (
	"fmt"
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

// limitUnwritten makes a pass unknown if it rests on too many assumed writes. The models of
// transactions accept values that no operation wrote, since another tool may have loaded its keys
// before the test. That explains one value of each key, and few reads after it was overwritten.
func limitUnwritten(h *history.History, o Options, v *checker.Verdict) {
	s := originsOf(h)
	overwrittenAt := map[string]int64{}
	for value, op := range s.writers { //determinism:ok a minimum does not depend on the order
		if at, found := overwrittenAt[value.Key]; !found || op.End() < at {
			overwrittenAt[value.Key] = op.End()
		}
	}
	var fs []checker.Finding
	loaded := map[string]int64{}
	lateReads, lateUnwritten, changes := 0, 0, false
	s.eachRead(func(op *history.Op, key string, values []int64) {
		at, written := overwrittenAt[key]
		// A read without times may have come after the write.
		late := written && (at < op.Call || op.Timing == history.SessionOnly)
		if late {
			lateReads++
		}
		if len(values) == 0 {
			return
		}
		// The last element identifies the version of a list. Zero is the usual initial value.
		n := values[len(values)-1]
		isInitial := n == 0 || o.initial != nil && o.initial.Equal(history.Int(n))
		if isInitial || s.writers[origin.Value{Key: key, N: n}] != nil {
			return
		}
		if late {
			lateUnwritten++
		}
		before, known := loaded[key]
		changes = changes || known && before != n
		loaded[key] = n
		fs = append(fs, finding(key, origin.Unwritten.Describe(strconv.FormatInt(n, 10)), op))
	})
	if changes || 2*lateUnwritten > lateReads {
		plant.Withdraw(v, checker.Unknown, fmt.Sprintf("initial values cannot explain %s of what no operation wrote", checker.Plural(len(fs), "read")))
		v.Details = slices.Insert(v.Details, 0, fs[0].Text+"\nAdd -partial false if the history is complete, -partial true if it lacks writes, or -initial VALUE.")
	}
}
