package checker

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// Bounds of the search when Options leave them 0. Its cost grows with what is
// open at once, not with time on a clock, so it is bounded by work: the same
// history is decided, or not, on every machine.
const (
	defaultMaxOps         = 5_000
	defaultMaxConcurrency = 14
	defaultMaxSteps       = 400_000
	defaultSample         = 16
	// unlimitedSteps takes days, and leaves room to multiply it without overflow.
	unlimitedSteps = 1 << 42
	// pictureOps is as much as Porcupine's page shows without becoming sluggish.
	pictureOps = 1_500
)

func (o *Options) bounds() (ops, concurrency, steps int) {
	or := func(n, d int) int {
		if n == 0 {
			return d
		}
		return n
	}
	return or(o.MaxOps, defaultMaxOps), or(o.MaxConcurrency, defaultMaxConcurrency), min(or(o.MaxSteps, defaultMaxSteps), unlimitedSteps)
}

// searchInput is what the model is handed: the actions of one operation on one
// key. The model interprets actions itself, one after another, and shares none
// of the sweep's reduction: two deciders that share code share its bugs.
type searchInput struct {
	op      *history.Op
	actions []history.Action
}

func inputOf(o porcupine.Operation) *searchInput { return o.Input.(*searchInput) }

// changesState reports whether the operation writes if it takes effect.
func (in *searchInput) changesState() bool {
	return in.op.Outcome != history.Fail && slices.ContainsFunc(in.actions, func(a history.Action) bool { return a.F.Writes() })
}

// searchKey is the history of one key as the search sees it.
type searchKey struct {
	key    string
	ops    []porcupine.Operation
	inits  history.Value
	failed map[keyValue]*history.Op // that tried to write a value
	// selfLimiting are open compare-and-sets whose expected value is written only once. They cannot
	// apply twice, so a search need not remember whether they have.
	selfLimiting map[*searchInput]bool
	// closedBy holds, for each write that the reductions closed, the operation that observed it.
	closedBy map[*searchInput]porcupine.Operation
	// small caches the result of reduced.
	small *searchKey
	// refutation returns the counterexample of the method that found a violation, if it has one.
	refutation func() *counterexample
}

// searchKeys takes a history apart for the search.
func searchKeys(h *history.History, o *Options) []*searchKey {
	universe := o.Universe
	if universe == nil {
		universe = namedKeys(h)
	}
	clients := map[string]int{}
	by := map[string]*searchKey{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Stale {
			continue
		}
		if _, ok := clients[op.Client]; !ok {
			clients[op.Client] = len(clients)
		}
		order, per := actionsByKey(op, universe)
		for _, name := range order {
			actions := relevant(op, per[name])
			k := by[name]
			if k == nil {
				k = &searchKey{key: name, inits: o.initial(name)}
				by[name] = k
			}
			if op.Outcome == history.Fail {
				k.noteFailed(op, per[name])
			}
			if len(actions) == 0 {
				continue
			}
			ret := op.Return
			if op.Outcome == history.Info {
				ret = math.MaxInt64
			}
			k.ops = append(k.ops, porcupine.Operation{ClientId: clients[op.Client], Input: &searchInput{op, actions}, Call: op.Call, Return: ret})
		}
	}
	var out []*searchKey
	for _, k := range by {
		if len(k.ops) > 0 {
			out = append(out, k)
		}
	}
	sort.Slice(out, func(i, j int) bool { return out[i].key < out[j].key })
	return out
}

// actionsByKey lists the actions of one operation by key; a scan becomes a read
// of each key that it covered.
func actionsByKey(op *history.Op, universe []string) ([]string, map[string][]history.Action) {
	per := map[string][]history.Action{}
	var order []string
	add := func(a history.Action) {
		if per[a.Key] == nil {
			order = append(order, a.Key)
		}
		per[a.Key] = append(per[a.Key], a)
	}
	for _, a := range op.Actions {
		if a.F != history.Scan {
			add(a)
			continue
		}
		if op.Outcome != history.OK {
			continue
		}
		found := map[string]history.Value{}
		for _, name := range universe {
			found[name] = history.NoKey()
		}
		if rows := a.Arg.Rows(); rows != nil {
			clear(found)
			for _, r := range rows {
				found[r.Key] = history.NoKey()
			}
		}
		for _, r := range a.Result.Rows() {
			found[r.Key] = r.Value
		}
		names := make([]string, 0, len(found))
		for name := range found {
			names = append(names, name)
		}
		sort.Strings(names)
		for _, name := range names {
			add(history.Action{F: history.Read, Key: name, Result: found[name]})
		}
	}
	return order, per
}

// relevant drops what says nothing: reads of unknown outcome, failures that saw
// nothing. What a failed condition found becomes a read.
func relevant(op *history.Op, actions []history.Action) []history.Action {
	switch op.Outcome {
	case history.OK:
		return actions
	case history.Info:
		for _, a := range actions {
			if a.F.Writes() {
				return actions
			}
		}
		return nil
	}
	if op.Err != history.ConditionFailed {
		return nil
	}
	var out []history.Action
	for _, a := range actions {
		if !a.Result.IsNone() {
			out = append(out, history.Action{F: history.Read, Key: a.Key, Result: a.Result})
		} else if a.F == history.CAS && len(op.Actions) == 1 {
			out = append(out, a)
		}
		if a.F.Writes() {
			break // what it found from here on is its own, and has gone with it
		}
	}
	return out
}

// search decides one key within the bounds.
func (k *searchKey) search(o *Options) KeyResult {
	_, _, maxSteps := o.bounds()
	r, done := k.bounded(o)
	if !done {
		k.decide(&r, maxSteps)
	}
	if r.Valid == Violation && r.Why == "" {
		r.Why, r.Witness = k.explain(maxSteps)
	}
	return r
}

// bounded is the result as far as it takes no search: a key out of bounds is unknown, and a
// read of what no client wrote is a violation.
func (k *searchKey) bounded(o *Options) (r KeyResult, done bool) {
	maxOps, maxConcurrency, _ := o.bounds()
	ops := k.reduced().ops
	r = KeyResult{Key: k.key, Ops: len(ops), Concurrency: searchConcurrency(ops)}
	if r.Why, r.Witness = k.phantom(); r.Why != "" {
		r.Valid = Violation
		return r, true
	}
	completed := slices.DeleteFunc(slices.Clone(ops), isOpen)
	switch inFlight := searchConcurrency(completed); {
	case r.Ops > maxOps:
		r.Why = fmt.Sprintf("it has %d operations, and the search is limited to %d", r.Ops, maxOps)
	case inFlight > maxConcurrency:
		r.Why = fmt.Sprintf("%d operations are in flight at once, and the search is limited to %d", inFlight, maxConcurrency)
	}
	return r, r.Why != ""
}

// isOpen reports whether an operation may take effect at any time after its call.
func isOpen(o porcupine.Operation) bool { return o.Return == math.MaxInt64 }

// Porcupine is tried last on a key with more operations, or more open ones, than these. Its memory
// grows with the square of the former, and its work doubles with each of the latter.
const (
	maxOpsForPorcupine  = 5_000
	maxOpenForPorcupine = 8
)

func (k *searchKey) isLong() bool { return len(k.ops) > maxOpsForPorcupine }

// decide tries each method with a budget of steps. If none finishes, the key is unknown.
func (k *searchKey) decide(r *KeyResult, maxSteps int) {
	r.Valid, r.Steps, r.Why = Unknown, 0, ""
	small := k.reduced()
	limit := ""
	byPorcupine := func() {
		steps := 0
		if porcupine.CheckOperations(small.model(&steps, maxSteps), small.ops) {
			r.Valid = OK // a linearization was found, whatever it cost
		} else if steps <= maxSteps {
			r.Valid = Violation
		}
		r.Steps += steps
	}
	byValues := func() {
		if wrong, decided := small.decideByValues(); wrong != nil {
			r.Valid = Violation
			k.refutation = func() *counterexample { return wrong }
		} else if decided {
			r.Valid = OK
		}
	}
	byFrontier := func() {
		found := small.follow(maxSteps)
		r.Valid, limit = found.valid, found.limit
		r.Steps += found.steps
		if found.valid == Violation {
			k.refutation = func() *counterexample { return small.shrink(found) }
		}
	}
	methods := []func(){byPorcupine, byValues, byFrontier}
	if k.isLong() || len(small.ops)-len(slices.DeleteFunc(slices.Clone(small.ops), isOpen)) > maxOpenForPorcupine {
		methods = []func(){byValues, byFrontier, byPorcupine}
	}
	for _, method := range methods {
		method()
		if r.Valid != Unknown {
			return
		}
	}
	const remedy = "use fewer clients for each key, or unique values"
	r.Why = fmt.Sprintf("the search took more than %d steps; raise that limit, %s", maxSteps, remedy)
	if limit != "" {
		r.Why = limit + "; " + remedy
	}
}

// decideByValues applies the methods that match reads to writes and need no search.
func (k *searchKey) decideByValues() (wrong *counterexample, decided bool) {
	if wrong := k.overwrittenRead(); wrong != nil {
		return wrong, true
	}
	if wrong, decided := k.zones(); decided {
		return wrong, true
	}
	return k.uniqueQueue()
}

// withoutUnobserved returns k without the operations that the reductions drop. The others keep
// their recorded values and times, for display.
func (k *searchKey) withoutUnobserved() *searchKey {
	kept := map[*history.Op]bool{}
	for _, o := range k.reduced().ops {
		kept[o.Input.(*searchInput).op] = true
	}
	ops := slices.DeleteFunc(slices.Clone(k.ops), func(o porcupine.Operation) bool { return !kept[o.Input.(*searchInput).op] })
	return &searchKey{key: k.key, inits: k.inits, ops: ops}
}

func searchConcurrency(ops []porcupine.Operation) int {
	k := keyHistory{ops: make([]keyOp, len(ops))}
	for i, o := range ops {
		k.ops[i] = keyOp{call: o.Call, end: o.Return}
	}
	return k.concurrency()
}

// prefix is the beginning of a key's history, up to the call of its n-th
// operation.
func (k *searchKey) prefix(n int) *searchKey {
	if len(k.ops) <= n {
		return k
	}
	ops := append([]porcupine.Operation{}, k.ops...)
	sort.SliceStable(ops, func(i, j int) bool { return ops[i].Call < ops[j].Call })
	k = &searchKey{key: k.key, inits: k.inits, ops: ops}
	return k.until(ops[n-1].Call)
}

// until is a key's history up to a moment: what was still open then is open for
// good, if it writes, and is left out, if it only reads. A history that was cut so
// is linearizable if the whole is.
func (k *searchKey) until(until int64) *searchKey {
	p := &searchKey{key: k.key, inits: k.inits}
	for _, o := range k.ops {
		if o.Call > until {
			continue
		}
		if o.Return > until {
			in := o.Input.(*searchInput)
			writes := false
			for _, a := range in.actions {
				writes = writes || a.F.Writes()
			}
			if !writes || in.op.Outcome == history.Fail {
				continue
			}
			open := *in.op
			open.Outcome = history.Info
			o.Input, o.Return = &searchInput{&open, in.actions}, math.MaxInt64
		}
		p.ops = append(p.ops, o)
	}
	return p
}

// The search begins with firstSteps for each key, and goes on with stepsGrow times as
// many for those that are not decided.
const (
	firstSteps = 10_000
	stepsGrow  = 8
)

// Porcupine decides by search whether each key is linearizable in any order,
// within the bounds of the options. A key out of bounds is unknown. One key that is not
// linearizable decides the history, so that the search goes on only as long as there is
// none: the cheapest violation is found first.
func Porcupine(h *history.History, o Options) (Verdict, []KeyResult) {
	want := map[string]bool{}
	for _, k := range o.Keys {
		want[k] = true
	}
	keys := searchKeys(h, &o)
	if o.Keys != nil {
		keys = slices.DeleteFunc(keys, func(k *searchKey) bool { return !want[k.key] })
	}
	v, results := searchAll(keys, &o)
	v.Anomalies = registerAnomalies(h, &o, results, func(string) bool { return true })
	return v, results
}

// searchAll searches keys with rising numbers of steps.
func searchAll(keys []*searchKey, o *Options) (Verdict, []KeyResult) {
	_, _, maxSteps := o.bounds()
	var results []KeyResult
	var open []int
	bad := false
	for i, k := range keys {
		r, done := k.bounded(o)
		if !done {
			open = append(open, i)
		}
		bad = bad || r.Valid == Violation
		results = append(results, r)
	}
	for steps := min(firstSteps, maxSteps); len(open) > 0 && !bad; steps = min(steps*stepsGrow, maxSteps) {
		left := open[:0]
		for _, i := range open {
			budget := steps
			if keys[i].isLong() {
				budget = maxSteps // a restart would cost more than it can save
			}
			keys[i].decide(&results[i], budget)
			bad = bad || results[i].Valid == Violation
			if results[i].Valid == Unknown && budget < maxSteps {
				left = append(left, i)
			}
		}
		if open = left; steps == maxSteps {
			break
		}
	}
	explained := 0
	for i := range results {
		r := &results[i]
		if r.Valid == Violation && r.Why == "" && explained < maxDetails {
			r.Why, r.Witness = keys[i].explain(max(r.Steps, firstSteps))
			explained++
		}
		if r.Valid == Unknown && r.Why == "" {
			r.Why = "not searched, because another key already has a violation"
		}
	}
	v := searchVerdict(results)
	if i := slices.IndexFunc(results, func(r KeyResult) bool { return r.Valid == Violation }); i >= 0 && len(results[i].Witness) <= maxListed {
		v.Illustrate([]Figure{{Name: v.Check, Caption: "Key " + results[i].Key + ": these operations have no linearization.", Ops: results[i].Witness}})
	}
	return v, results
}

func searchVerdict(results []KeyResult) Verdict {
	v := Verdict{Check: "porcupine", Valid: OK}
	var good, bad, unknown, steps int
	var open []string // told behind the violations
	for _, r := range results {
		steps += r.Steps
		switch r.Valid {
		case OK:
			good++
		case Violation:
			bad++
			v.Details = append(v.Details, fmt.Sprintf("Key %s: its %d operations have no linearization. %s", r.Key, r.Ops, r.Why))
			if len(v.Ops) == 0 && len(r.Witness) > 0 {
				v.WrongOps = r.Witness[:1]
			}
			if bad <= maxDetails {
				v.Ops = append(v.Ops, r.Witness...)
			}
		default:
			unknown++
			open = append(open, fmt.Sprintf("Key %s is unknown: %s.", r.Key, r.Why))
		}
	}
	v.Details = append(v.Details, open...)
	if len(v.Details) > maxDetails {
		v.Details = append(v.Details[:maxDetails:maxDetails], fmt.Sprintf("%d further keys are not shown.", len(v.Details)-maxDetails))
	}
	v.Counts = []Count{{"keys", int64(len(results))}, {"linearizable", int64(good)}, {"not linearizable", int64(bad)}, {"unknown", int64(unknown)}, {"steps", int64(steps)}}
	switch {
	case bad > 0:
		v.Valid, v.Summary = Violation, fmt.Sprintf("%s of %d not linearizable in any order", plural(bad, "key"), len(results))
	case unknown > 0:
		v.Valid, v.Summary = Unknown, fmt.Sprintf("%s of %d undecided within the search limits", plural(unknown, "key"), len(results))
	case good == 0:
		v.Valid, v.Summary = Vacuous, "no key to search"
	default:
		v.Summary = fmt.Sprintf("a linearization exists for each of %s", plural(good, "key"))
	}
	return v
}

// Picture writes Porcupine's page for one key: its operations as bars by client
// and how far they can be put in order. Long histories show their first 1,500
// operations. The page is one file without links.
func Picture(w io.Writer, h *history.History, o Options, key string) error {
	for _, k := range searchKeys(h, &o) {
		if k.key != key {
			continue
		}
		steps := 0
		_, _, maxSteps := o.bounds()
		k = k.prefix(pictureOps).withoutUnobserved()
		m := k.model(&steps, maxSteps)
		_, info := porcupine.CheckOperationsVerbose(m, k.ops, 0)
		// Drawing replays the order found; those steps are not part of the search.
		steps = 0
		return porcupine.Visualize(k.model(&steps, unlimitedSteps), info, w)
	}
	return errors.New("the history has no operation on key " + key)
}
