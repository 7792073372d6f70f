package recorded

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
)

// judgeAndVerify runs a model's check. If that passes, it runs it again with a planted anomaly, and
// requires that the history test the requested level and enough of its writes.
func (m Model) judgeAndVerify(h *history.History, o Options, judge func(*history.History, Options) []checker.Verdict) []checker.Verdict {
	check, options := m.planting(h, o)
	check.Judge = func(h *history.History, _ string) []checker.Verdict {
		verdicts := judge(h, o)
		if o.Incomplete && checker.Worst(verdicts...) == checker.Violation {
			return m.allowForMissing(h, o, judge, verdicts)
		}
		return verdicts
	}
	x := plant.NewIndex(h, options)
	verdicts := x.Run(check)
	first := &verdicts[0]
	if plant.Passed(verdicts) && lacksTimes(h) {
		testLevelsInSessions(h, options, o, verdicts)
	} else if plant.Passed(verdicts) {
		testLevels(h, x, &o, verdicts)
	}
	if m.isOneOf("register", "cas-register", "etcd-register", "kv", "multi-register") {
		x.SetLinearizable(first, o.Skewed && m.Name != "multi-register")
	}
	if m.Name == "watch" {
		countWatched(h, verdicts)
	} else if m.countsReadBack() {
		x.CountReadBack(verdicts)
		requireCountedWrites(h, o, verdicts)
	}
	if first.Valid != checker.Violation && first.Valid != checker.Unknown && m.inputs().has(finalReads) && o.minReadBack() > 0 {
		requireFinalReads(h, first, m.isOneOf("set", "broadcast"))
	}
	plant.RequireReadBack(verdicts, o.minReadBack(), "-min-read-back")
	if plant.Passed(verdicts) {
		m.requireActivity(h, x, o, first)
	}
	return verdicts
}

// requireActivity withdraws or qualifies a pass if the clients never did what the model is about.
func (m Model) requireActivity(h *history.History, x *plant.Index, o Options, v *checker.Verdict) {
	if gap := checker.UnansweredKind(h); gap != "" && m.Name != "etcd-register" { // there a failure is a result
		v.Remarks.Add(checker.Detail, gap)
	}
	switch {
	case m.isOneOf("long-fork", "comments") && !x.FindsValue():
		v.Sensitivity = nil
		plant.Withdraw(v, checker.Vacuous, "nothing to check: no read returned a write; read again after the system has caught up")
	case m.Name == "fifo-queue" && slices.ContainsFunc(h.Ops, failedAsEmpty):
		v.Remarks.Add(checker.AmbiguousFailure, "dequeues that failed because the queue was empty were not checked; record them as :ok with the value nil")
	case m.Name == "mutex":
		requireContention(h, v)
	case m.Name == "broadcast" && o.minReadBack() > 0:
		requireConvergence(h, v)
	}
}

// countsReadBack reports whether the model has a floor on the writes that are read back. The others
// either require that of every write, or do not look at single writes.
func (m Model) countsReadBack() bool {
	return !m.isOneOf("total-queue", "kafka", "lease", "mutex", "unique-ids", "sequential")
}

func (m Model) isOneOf(names ...string) bool { return slices.Contains(names, m.Name) }

// planting returns the anomalies of a model, and how it interprets a history. A model that is
// missing here never passes.
func (m Model) planting(h *history.History, o Options) (plant.Check, plant.Options) {
	options := plant.Options{Initial: o.initialValue(), FailuresObserve: m.Name == "etcd-register"}
	for _, f := range []history.F{history.Append, history.Add} {
		if slices.Contains(m.does, f) {
			options.Write = f
		}
	}
	whole := func(anomalies ...plant.Anomaly) (plant.Check, plant.Options) {
		return plant.Check{Anomalies: anomalies}, options
	}
	reads := func(scope plant.Scope, durable bool) (plant.Check, plant.Options) {
		// An operation that the history lacks could explain a loss.
		return plant.Check{Anomalies: plant.ReadAnomalies(durable && !o.Incomplete), Scope: scope}, options
	}
	switch m.Name {
	case "register", "cas-register", "etcd-register", "kv", "multi-register":
		return reads(plant.KeyPrefix, !o.Skewed)
	case "list-append", "rw-register", "g2":
		check, _ := reads(plant.KeyPrefix, findsLostWrites(h, o))
		check.Anomalies = append(check.Anomalies, plant.UnwrittenValue(), plant.Duplicate())
		check.Narrowed = o.Anomalies != "" || !o.requires("read-committed")
		return check, options
	case "set":
		return reads(plant.KeyWrites, true)
	case "set-full", "broadcast":
		options.Judged = func(op *history.Op) bool { return len(op.Actions) == 1 }
		return reads(plant.KeyWrites, true)
	case "counter", "pn-counter":
		options = plant.CounterOptions(h, search(o))
		if current := options.Judged; m.Name == "pn-counter" {
			options.Judged = func(op *history.Op) bool { return op.Kind == history.FinalRead && (current == nil || current(op)) }
		}
		return reads(plant.KeyWrites, true)
	case "total-queue":
		return whole(plant.LostWrite(), plant.UnwrittenValue())
	case "fifo-queue":
		return whole(plant.Overtaking())
	case "mutex":
		return whole(plant.SecondHolder())
	case "bank", "bank-negative-allowed":
		// elle-cli publishes a single read as a valid history of this model.
		if m.Name == "bank-negative-allowed" && len(h.Ops) == 1 {
			return whole(plant.InvalidBalance())
		}
		return whole(plant.WrongTotal(o.Total != nil || o.own))
	case "long-fork":
		return whole(plant.LongFork())
	case "unique-ids":
		return whole(plant.RepeatedResult())
	case "comments":
		return whole(plant.MissingEarlierElement())
	case "sequential":
		if m.own(h) != nil {
			return whole(plant.MissingEarlierKey(ownFamily))
		}
		return whole(plant.MissingEarlierSubkey())
	case "monotonic":
		if m.own(h) != nil {
			options.Write = history.Write // a run keeps the maximum in a register, and has no set
			return whole(plant.RepeatedWrite())
		}
		last := lastAcknowledgedRead(h)
		options.Judged = func(op *history.Op) bool { return op == last }
		return whole(plant.Duplicate())
	case "kafka":
		options.Keys = []string{} // a poll is no scan of all keys, and must not be indexed as one
		return whole(plant.Duplicate())
	case "watch":
		options.Judged = plant.HasEvents
		return whole(plant.Duplicate())
	case "lease":
		return whole(plant.UnwrittenValue())
	}
	return whole()
}

// findsLostWrites reports whether the check of transactions rejects every read that misses an
// acknowledged write.
func findsLostWrites(h *history.History, o Options) bool {
	return o.requires(noStaleReads) && o.Anomalies == "" && !o.Skewed && !plant.HasDeletes(h)
}

// requires reports whether one of the requested consistency models implies the given one.
func (o *Options) requires(model string) bool {
	return slices.ContainsFunc(o.Consistency.List(), func(requested string) bool { return Implies(requested, model) })
}
