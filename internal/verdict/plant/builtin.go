package plant

import (
	"cmp"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/lease"
	"simulacrum/checker/txn"
	"simulacrum/checker/verify"
	"simulacrum/checker/watch"
	"simulacrum/internal/verdict/proof"
)

// crossCheckSteps bounds Porcupine in a trial that stored versions already decide.
const crossCheckSteps = 5_000

// Registers runs and verifies checker.Registers, and checker.Witness if there are stored versions.
func Registers(h *history.History, o checker.Options) []checker.Verdict {
	x := NewIndex(h, Options{Keys: o.Keys, Initial: o.Initial, Stored: o.Versions != nil})
	forKey := func(key string) checker.Options {
		narrow := o
		if key != "" {
			narrow.Keys, narrow.Versions = []string{key}, versionsOf(o.Versions, key)
			if o.Versions != nil {
				narrow.MaxSteps = crossCheckSteps
			}
		}
		return narrow
	}
	verdicts := x.Run(Check{Anomalies: ReadAnomalies(!o.SkewExceeded), Scope: scopeFor(o.Versions), Judge: func(h *history.History, key string) []checker.Verdict {
		return checker.Registers(h, forKey(key)).Verdicts
	}})
	x.SetLinearizable(&verdicts[0], o.SkewExceeded)
	if o.Versions == nil {
		x.CountReadBack(verdicts)
		return verdicts
	}
	witness := x.Run(Check{Anomalies: ReadAnomalies(true), Scope: KeyWrites, Judge: func(h *history.History, key string) []checker.Verdict {
		o := forKey(key)
		return []checker.Verdict{checker.Witness(h, o.Versions, o)}
	}})
	proof.FromTimestamps(h, witness, o.Versions)
	return append(verdicts, witness...)
}

// scopeFor returns KeyWrites if there are stored versions, each of which needs its write.
func scopeFor(versions []checker.Version) Scope {
	if versions != nil {
		return KeyWrites
	}
	return KeyPrefix
}

// versionsOf returns the versions of a key, or all if key is empty. It returns nil only for nil.
func versionsOf(versions []checker.Version, key string) []checker.Version {
	if key == "" || versions == nil {
		return versions
	}
	own := []checker.Version{}
	for _, v := range versions {
		if v.Key == key {
			own = append(own, v)
		}
	}
	return own
}

// Counter runs and verifies checker.Counter.
func Counter(h *history.History, o checker.Options) []checker.Verdict {
	judge := func(h *history.History) checker.Verdict { return checker.Counter(h, o) }
	return runAccumulated(NewIndex(h, CounterOptions(h, o)), judge)
}

// CounterOptions returns how checker.Counter interprets a history.
func CounterOptions(h *history.History, o checker.Options) Options {
	options := Options{Keys: o.Keys, Initial: o.Initial, Write: history.Increment}
	if o.Initial == nil {
		options.Initial = func(string) history.Value { return history.Int(0) }
	}
	if !o.SkewExceeded {
		return options
	}
	// With clocks out of bounds, only the reads that begin after the last increment are judged.
	lastCall := map[string]int64{}
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if a.F == history.Increment && h.Ops[i].Outcome != history.Fail {
				lastCall[a.Key] = max(lastCall[a.Key], h.Ops[i].Call)
			}
		}
	}
	options.Judged = func(op *history.Op) bool {
		return !slices.ContainsFunc(op.Actions, func(a history.Action) bool { return op.Call <= lastCall[a.Key] })
	}
	return options
}

// Set runs and verifies checker.SetDurable.
func Set(h *history.History, o checker.Options) []checker.Verdict {
	judge := func(h *history.History) checker.Verdict { return checker.SetDurable(h, o) }
	return runAccumulated(NewIndex(h, Options{Keys: o.Keys, Write: history.Add}), judge)
}

// RegisterTransactions runs and verifies the checks of transactions on registers. If strict is set,
// they include txn.Strict.
func RegisterTransactions(h *history.History, o graph.Options, strict bool) []checker.Verdict {
	return transactions(h, graph.Registers, o, strict)
}

// ListTransactions is RegisterTransactions for lists.
func ListTransactions(h *history.History, o graph.Options, strict bool) []checker.Verdict {
	return transactions(h, graph.ListAppend, o, strict)
}

// transactions judges a history by its dependencies and by its timestamps. Two more verdicts say
// whether these checks agree, and whether package verify confirms their evidence. The examples of
// violations are completed after that.
func transactions(h *history.History, decide graphCheck, o graph.Options, strict bool) []checker.Verdict {
	forKey := func(key string) txn.Options {
		if key == "" {
			return txn.Options{Universe: o.Universe, Versions: o.Versions}
		}
		return txn.Options{Universe: []string{key}, Versions: versionsOf(o.Versions, key)}
	}
	g := decide(h, o)
	w, order := txn.Witness(h, forKey(""))
	evidence, second := verify.Confirm(h, &g, o), verify.ConfirmWitness(h, &w, order, o)
	if evidence.Valid == checker.OK && (second.Valid != checker.OK || g.Verdict.Confirmed == "") {
		evidence = second // one verdict on both: what was refused, or else what was confirmed
	}
	stored := o.Versions != nil
	x := NewIndex(h, Options{Stored: stored})
	dependencies := Check{Anomalies: ReadAnomalies(stored && !o.SkewExceeded && !HasDeletes(h)), Scope: scopeFor(o.Versions), Judge: func(h *history.History, key string) []checker.Verdict {
		narrow, part := o, forKey(key)
		narrow.Universe, narrow.Versions, narrow.CausalReverse = part.Universe, part.Versions, false
		return []checker.Verdict{decide(h, narrow).Verdict}
	}}
	timestamps := Check{Anomalies: ReadAnomalies(stored), Scope: KeyWrites, Judge: func(h *history.History, key string) []checker.Verdict {
		v, _ := txn.Witness(h, forKey(key))
		return []checker.Verdict{v}
	}}
	verdicts := slices.Concat(x.Verify(dependencies, g.Verdict), x.Verify(timestamps, w), []checker.Verdict{txn.Agreement(g, w), evidence})
	levels := runLevels(x, decide, o, g.Verdict.Check == "list-append")
	if o.SkewExceeded {
		levels.record(&verdicts[0], "serializable")
	} else {
		levels.record(&verdicts[0], "no-stale-reads", "strong-session-serializable", "serializable")
	}
	proveDependencies(h, verdicts[:1], decide, o)
	proof.FromTimestamps(h, verdicts[1:2], o.Versions)
	if !strict {
		return verdicts
	}
	// The search ignores timestamps, so it needs an index of its own.
	search := NewIndex(h, Options{}).Run(Check{Anomalies: ReadAnomalies(true), Scope: KeyPrefix, Judge: func(h *history.History, key string) []checker.Verdict {
		return []checker.Verdict{txn.Strict(h, forKey(key))}
	}})[0]
	if search.Valid == checker.Violation {
		search.Details = []string{strictExample(h, decide, o.Universe)}
	}
	levels.record(&search, "strict-serializable", "no-stale-reads", "strong-session-serializable", "serializable")
	return append(verdicts, search)
}

// runLevels returns the Levels of a run's history. They know the levels from snapshot isolation up.
func runLevels(x *Index, decide graphCheck, o graph.Options, lists bool) *Levels {
	return &Levels{Index: x, Lists: lists, Session: o.Session, Decide: func(excerpt *history.History, level string) checker.Valid {
		at := graph.Options{Session: o.Session, AllRealTime: level == "strict-serializable"}
		at.NoRealTime = !at.AllRealTime && level != "no-stale-reads"
		at.NoSessions = at.NoRealTime && level != "strong-session-serializable"
		if level == "snapshot-isolation" {
			at.Isolation = graph.SnapshotIsolation
		}
		return decide(excerpt, at).Verdict.Valid
	}}
}

// record sets the Consistency of a verified verdict on the first of the levels. The user chose a
// workload and not a level, so a weaker tested level does not change the outcome.
func (l *Levels) record(v *checker.Verdict, levels ...string) {
	v.SetChecked(levels[0])
	if v.Valid == checker.OK && v.Sensitivity != nil {
		v.Consistency.Tested = cmp.Or(l.Strongest(levels...), "read-committed")
	}
}

// HasDeletes reports whether a history deletes a key. Package graph then does not find every lost
// write, because it leaves the reads that wrongly find such a key absent to txn.Witness.
func HasDeletes(h *history.History) bool {
	deletes := func(a history.Action) bool { return a.F == history.Delete || a.F.Writes() && a.Arg.IsAbsent() }
	return slices.ContainsFunc(h.Ops, func(op history.Op) bool { return slices.ContainsFunc(op.Actions, deletes) })
}

// Bank runs and verifies txn.Bank.
func Bank(h *history.History, o txn.BankOptions) []checker.Verdict {
	return runOne(h, WrongTotal(true), func(h *history.History) checker.Verdict { return txn.Bank(h, o) })
}

// Forks runs and verifies txn.LongFork.
func Forks(h *history.History, universe []string) []checker.Verdict {
	return runOne(h, LongFork(), func(h *history.History) checker.Verdict { return txn.LongFork(h, universe) })
}

// Predicate runs and verifies txn.Predicate.
func Predicate(h *history.History, universe []string, group func(key string) string) []checker.Verdict {
	return runOne(h, SecondInsert(), func(h *history.History) checker.Verdict { return txn.Predicate(h, universe, group) })
}

// Monotonic runs and verifies txn.Monotonic.
func Monotonic(h *history.History) []checker.Verdict {
	return runOne(h, RepeatedWrite(), txn.Monotonic)
}

// Sequential runs and verifies txn.Sequential.
func Sequential(h *history.History, universe []string, parse func(key string) (family string, position int, ok bool)) []checker.Verdict {
	return runOne(h, MissingEarlierKey(parse), func(h *history.History) checker.Verdict { return txn.Sequential(h, universe, parse) })
}

// Watches runs and verifies watch.Check.
func Watches(h *history.History, o watch.Options) ([]checker.Verdict, error) {
	return runParsed(NewIndex(h, Options{Judged: HasEvents}), Duplicate(), func(h *history.History) ([]checker.Verdict, error) { return watch.Check(h, o) })
}

// HasEvents reports whether a watcher received more than notices of progress.
func HasEvents(op *history.Op) bool {
	return slices.ContainsFunc(op.Actions[0].Result.Rows(), func(row history.Row) bool { return row.Value.Kind() == history.ListKind })
}

// Leases runs and verifies lease.Check.
func Leases(h *history.History, o lease.Options) ([]checker.Verdict, error) {
	return runParsed(NewIndex(h, Options{}), UnwrittenValue(), func(h *history.History) ([]checker.Verdict, error) { return lease.Check(h, o) })
}

// runAccumulated runs a check of counters or sets. It verifies a pass and proves a violation.
func runAccumulated(x *Index, judge func(*history.History) checker.Verdict) []checker.Verdict {
	verdicts := x.Run(Check{Anomalies: ReadAnomalies(true), Scope: KeyWrites, Judge: single(judge)})
	proof.FromOperations(x.history, verdicts, func(part *history.History) []checker.Verdict { return []checker.Verdict{judge(part)} })
	return verdicts
}

// runOne runs a check with one verdict. It verifies a pass and proves a violation.
func runOne(h *history.History, a Anomaly, judge func(*history.History) checker.Verdict) []checker.Verdict {
	verdicts := NewIndex(h, Options{}).Run(Check{Anomalies: []Anomaly{a}, Judge: single(judge)})
	proof.FromFinding(h, verdicts, func(part *history.History) []checker.Verdict { return []checker.Verdict{judge(part)} })
	return verdicts
}

// runParsed is runOne for a check that returns an error for a malformed history.
func runParsed(x *Index, a Anomaly, judge func(*history.History) ([]checker.Verdict, error)) ([]checker.Verdict, error) {
	verdicts, err := judge(x.history)
	if err != nil {
		return verdicts, err
	}
	proof.FromFinding(x.history, verdicts, func(part *history.History) []checker.Verdict {
		again, _ := judge(part) // a malformed part proves nothing
		return again
	})
	return x.Verify(Check{Anomalies: []Anomaly{a}, Judge: func(h *history.History, _ string) []checker.Verdict {
		planted, _ := judge(h) // an error comes without verdicts, and so counts as a miss
		return planted
	}}, verdicts...), nil
}

func single(judge func(*history.History) checker.Verdict) func(*history.History, string) []checker.Verdict {
	return func(h *history.History, _ string) []checker.Verdict { return []checker.Verdict{judge(h)} }
}
