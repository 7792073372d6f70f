package recorded

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// inputs lists the parts of a history and the options that a model consumes. Everything else is
// named as ignored or refused, so a model that omits an entry cannot drop input silently.
type inputs struct {
	steps    map[history.F]stepInputs
	features feature
}

// stepInputs are the kinds of values that a model accepts in an action. Zero means that it does
// not consume the value.
type stepInputs struct{ arg, expect, result kinds }

// kinds is a set of history.Kind.
type kinds uint8

const (
	missing kinds = 1 << history.None
	absent  kinds = 1 << history.Absent
	scalar  kinds = 1 << history.IntKind
	list    kinds = 1 << history.ListKind
	rows    kinds = 1 << history.RowsKind

	anyValue = absent | scalar | list
)

func (k kinds) String() string {
	var names []string
	for kind, name := range []string{history.Absent: "nil", history.IntKind: "a single value", history.ListKind: "a list", history.RowsKind: "rows"} {
		if name != "" && k&(1<<kind) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " or ")
}

// feature is a set of optional inputs.
type feature uint16

const (
	timestamps feature = 1 << iota
	finalReads
	// atomicKeys: the actions of an operation on several keys are checked together.
	atomicKeys
	// checksStale and skipsStale say what the model does with historical reads. With neither it
	// would mistake them for current ones.
	checksStale
	skipsStale
	// failedResults: what an unsuccessful operation found counts.
	failedResults
	stepsOption
	skewedOption
	partialOption
	consistencyOption
)

func (in inputs) has(f feature) bool { return in.features&f != 0 }

// inputs returns what the model consumes.
func (m Model) inputs() inputs {
	type steps = map[history.F]stepInputs
	const (
		r, w, cas, inc, add = history.Read, history.Write, history.CAS, history.Increment, history.Add
		del, scan, app, deq = history.Delete, history.Scan, history.Append, history.Dequeue
		searched            = skipsStale | failedResults | stepsOption | partialOption
		transactional       = timestamps | atomicKeys | checksStale | failedResults | skewedOption | partialOption | consistencyOption
	)
	keyValue := func(written, read kinds) steps {
		return steps{r: {result: read}, w: {arg: written}, app: {arg: scalar | list}, cas: {written, written, written | missing},
			inc: {arg: scalar, result: scalar | missing}, scan: {arg: rows | missing, result: rows | absent | read&missing}}
	}
	sets := steps{r: {result: list | absent}, add: {arg: scalar}, w: {arg: scalar}}
	counters := steps{r: {result: anyValue}, inc: {arg: scalar, result: scalar | missing}}
	queues := steps{app: {arg: scalar}, deq: {result: anyValue}}
	switch m.Name {
	case "register", "cas-register", "etcd-register":
		return inputs{keyValue(anyValue, anyValue), searched | skewedOption | timestamps}
	case "kv", "mutex":
		return inputs{keyValue(anyValue, anyValue), searched | skewedOption}
	case "multi-register":
		return inputs{keyValue(anyValue, anyValue), searched | atomicKeys}
	case "fifo-queue":
		return inputs{queues, searched | skewedOption}
	case "total-queue":
		return inputs{queues, partialOption}
	case "list-append", "rw-register", "g2":
		return inputs{keyValue(anyValue, anyValue|missing), transactional}
	case "bank", "bank-negative-allowed":
		return inputs{steps{r: {result: anyValue | missing}, cas: {expect: anyValue}, scan: {arg: rows | missing, result: rows | missing}}, atomicKeys | checksStale | partialOption}
	case "long-fork":
		return inputs{steps{r: {result: anyValue | missing}, w: {arg: anyValue | missing}, scan: {arg: rows | missing, result: rows | missing}}, atomicKeys | checksStale | partialOption}
	case "set":
		return inputs{sets, finalReads | skipsStale | partialOption}
	case "set-full", "broadcast":
		return inputs{sets, finalReads | partialOption}
	case "comments":
		return inputs{sets, checksStale | partialOption}
	case "counter":
		return inputs{counters, finalReads | skipsStale | skewedOption | partialOption}
	case "pn-counter":
		counters[inc] = stepInputs{arg: scalar}
		return inputs{counters, finalReads | skipsStale | skewedOption | partialOption}
	case "unique-ids":
		return inputs{steps{r: {result: scalar}}, checksStale}
	case "sequential":
		return inputs{steps{r: {result: rows}}, checksStale | partialOption}
	case "monotonic":
		return inputs{steps{r: {result: rows}, add: {arg: scalar | missing}}, partialOption}
	case "kafka":
		return inputs{steps{app: {arg: scalar, result: scalar | missing}, scan: {result: rows}}, atomicKeys | failedResults | partialOption}
	case "watch", "lease":
		const all = missing | anyValue | rows // their packages validate the values
		in := inputs{steps{r: {arg: all, result: all}, w: {arg: all, result: all}, del: {result: all}}, atomicKeys | partialOption}
		if m.Name == "lease" {
			in.steps[r], in.steps[del], in.steps[add] = stepInputs{result: all}, stepInputs{arg: all}, in.steps[w]
		}
		return in
	}
	return inputs{}
}

// OpError reports a part of an operation that a model cannot consume and must not ignore.
type OpError struct {
	ID           int // of the operation
	What, Remedy string
}

// Error implements error.
func (e *OpError) Error() string { return e.What }

// ledger accounts for the fields of one history.
type ledger struct {
	inputs
	model string
	// ignored cannot change the verdict. unjudged could, and leaves a pass unknown.
	ignored, unjudged history.Ignored
	refused           *OpError // the first
}

func (l *ledger) refuse(op *history.Op, what, remedy string) {
	if l.refused == nil {
		l.refused = &OpError{op.ID, fmt.Sprintf("op %d of %s %s", op.ID, op.Client, what), remedy}
	}
}

// Ignored returns what a history contains that cannot change the verdict, each with its count.
func (m Model) Ignored(h *history.History) []string { return m.account(h).ignored.List() }

// IgnoredOptions returns the flags of simulate check that are set in o and that the model does not
// use on a history.
func (m Model) IgnoredOptions(h *history.History, o Options) (flags []string) {
	in := m.inputsFor(m.own(h) != nil)
	for _, option := range []struct {
		flag string
		set  bool
		feature
	}{
		{"-anomalies", o.Anomalies != "", consistencyOption},
		{"-consistency", o.Consistency != "" || o.NoRealTime, consistencyOption},
		{"-partial", o.Incomplete, partialOption},
		{"-skewed", o.Skewed, skewedOption},
		{"-steps", o.Steps != 0 && o.Steps != DefaultSteps, stepsOption},
	} {
		if option.set && !in.has(option.feature) {
			flags = append(flags, "flag "+option.flag)
		}
	}
	if o.HasMinReadBack && !m.countsReadBack() {
		flags = append(flags, "flag -min-read-back")
	}
	return flags
}

// inputsFor returns the model's inputs. In a run's own history, some models also check their keys
// as rw-register does.
func (m Model) inputsFor(own bool) inputs {
	if own && slices.Contains([]string{"bank", "bank-negative-allowed", "long-fork", "sequential", "monotonic"}, m.Name) {
		return Model{Name: "rw-register"}.inputs()
	}
	return m.inputs()
}

// account compares each field of a history with the model's inputs.
func (m Model) account(h *history.History) *ledger {
	own := m.own(h) != nil
	l := &ledger{inputs: m.inputsFor(own), model: m.Name, ignored: history.Ignored{}, unjudged: history.Ignored{}}
	lastReads := lastAcknowledgedReads(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Etcd == nil || op.Etcd.Revision == 0 && op.Outcome == history.OK { // judgeEtcdStore checks the others whole
			l.operation(op)
		}
		for _, a := range op.Actions {
			if own && !slices.Contains(ownParts(m.Name), partOf(a.Key)) {
				l.ignored["steps on the keys */"+partOf(a.Key)]++
			} else if what := m.unjudgedStep(op, a); what != "" && !own {
				l.unjudged[what]++
			} else if what := m.ignoredStep(op, a, lastReads[a.Key]); what != "" && !own {
				l.ignored[what]++
			} else {
				l.action(op, a)
			}
		}
	}
	if own {
		// The run has checked these operations in the same way.
		maps.Copy(l.ignored, l.unjudged)
		l.refused, l.unjudged = nil, nil
	}
	return l
}

func (l *ledger) operation(op *history.Op) {
	if !op.TS.IsZero() && !l.has(timestamps) {
		l.ignored["timestamps of operations"]++
	}
	if op.Kind == history.FinalRead && (!l.has(finalReads) || writes(op)) {
		l.ignored["field :final?"]++
	}
	if len(op.Actions) == 0 && op.Kind != history.Assign && op.Kind != history.Subscribe {
		l.ignored["operations without steps"]++
	}
	if !l.has(atomicKeys) && slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.Key != op.Actions[0].Key }) {
		l.unjudged["atomicity of operations on several keys"]++
	}
	switch {
	case !op.Stale:
	case writes(op):
		l.refuse(op, "writes, but is marked stale", "mark only historical reads as stale")
	case l.has(skipsStale):
		l.unjudged["reads of the past"]++
	case !l.has(checksStale):
		l.refuse(op, "is marked stale, but the model "+l.model+" would check it as a current read", "remove the mark or the operation")
	}
}

func (l *ledger) action(op *history.Op, a history.Action) {
	in := l.steps[a.F]
	if op.Outcome != history.OK {
		in.result |= missing
		observes := op.Outcome == history.Info || op.Err == history.ConditionFailed || failedCAS(op)
		if !a.Result.IsNone() && !(observes && l.has(failedResults)) {
			l.ignored["results of unsuccessful operations"]++
			a.Result = history.Value{}
		}
	} else if a.Result.IsNone() && !a.F.Writes() {
		l.ignored["reads without a result"]++
	} else if a.F == history.CAS {
		in.result = 0 // its success already says what it found
	}
	for _, field := range [...]struct {
		name     string
		value    history.Value
		accepted kinds
	}{{"argument", a.Arg, in.arg}, {"condition", a.Expect, in.expect}, {"result", a.Result, in.result}} {
		kind := kinds(1) << field.value.Kind()
		switch {
		case kind&cmp.Or(field.accepted, missing) != 0:
		case field.accepted&^missing != 0:
			l.refuse(op, fmt.Sprintf("has %s as the %s of %s on key %q, where the model %s needs %s", cmp.Or(kind.String(), "nothing"), field.name, a.F, a.Key, l.model, field.accepted),
				"correct the operation, or choose another model with -model")
		case field.name == "condition":
			l.refuse(op, fmt.Sprintf("has a condition on %s, which the model %s would ignore", a.F, l.model), "write a conditional update as cas, or remove expect")
		default:
			l.ignored[field.name+" of "+a.F.String()]++
		}
	}
}

// checkLockValues returns an error if a violation depends on ignoring the values of acquires and
// releases. Taking them for the names of locks is no alternative: if they name the holders, every
// history would pass.
func checkLockValues(h *history.History, judge func(*history.History) []checker.Verdict) error {
	hasValue := func(op history.Op) bool {
		return len(op.Actions) == 1 && op.Actions[0].Key == history.LockKey && strings.HasPrefix(op.Text, history.LockValue)
	}
	first := slices.IndexFunc(h.Ops, hasValue)
	if first < 0 {
		return nil
	}
	separate := &history.History{Ops: slices.Clone(h.Ops), Words: h.Words}
	for i, op := range separate.Ops {
		if hasValue(op) {
			separate.Ops[i].Actions = slices.Clone(op.Actions)
			separate.Ops[i].Actions[0].Key = op.Text
		}
	}
	if checker.Worst(judge(separate)...) == checker.Violation {
		return nil
	}
	value := strings.TrimPrefix(h.Ops[first].Text, history.LockValue)
	return &OpError{h.Ops[first].ID, ":value was ignored, but decides the verdict: the history is invalid for one lock, and not if each :value names its own lock",
		fmt.Sprintf("if it names the lock, write :key %s or :value [%[1]s nil]; otherwise write :value nil", value)}
}

func writes(op *history.Op) bool {
	return slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F.Writes() })
}
