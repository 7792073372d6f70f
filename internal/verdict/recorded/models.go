package recorded

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/proof"
)

// Model is a way to judge a history.
type Model struct {
	Name string
	// Doc is one line for a list of models.
	Doc string
	// Shape is how the events of Jepsen's histories are to be read for it.
	Shape history.Shape
	does  []history.F
	judge func(*history.History, Options) []checker.Verdict
}

// Models lists all models, in the order in which they are shown.
func Models() []Model {
	r, w, cas, inc, add := history.Read, history.Write, history.CAS, history.Increment, history.Add
	del, scan, app, deq := history.Delete, history.Scan, history.Append, history.Dequeue
	registers := []history.F{r, w, cas, inc, del, scan}
	return []Model{
		{"register", "each key linearizable: read, write, increment, delete", history.Registers, registers, judgeRegisters},
		{"cas-register", "the same with compare-and-set; a failed one observed nothing", history.Registers, registers, judgeRegisters},
		{"etcd-register", "the same; a failed compare-and-set found another value", history.Registers, registers, judgeEtcd},
		{"kv", "each key linearizable: get, put, append", history.Strings, []history.F{r, w, cas, del, app, scan}, judgeKV},
		{"multi-register", "transactions of reads and writes, each linearizable as a whole", history.Transactions, []history.F{r, w}, judgeSeveral},
		{"mutex", "each lock is held by one client at a time: acquire, release", history.Registers, []history.F{cas}, judgeMutex},
		{"list-append", "transactions of appends and reads, serializable", history.Transactions, []history.F{r, app, scan}, judgeLists},
		{"rw-register", "transactions of reads and of writes of unique values, serializable", history.Transactions, []history.F{r, w, cas, del, scan}, judgeTransactions},
		{"bank", "every read of all accounts has the same total; no negative balance", history.Accounts, []history.F{r, w, cas, inc, del, scan}, judgeBank},
		{"bank-negative-allowed", "the same, and accounts may be overdrawn", history.Accounts, []history.F{r, w, cas, inc, del, scan}, judgeDebts},
		{"long-fork", "reads of groups of keys, each written once, agree on the order of writes", history.Transactions, []history.F{r, w, scan}, judgeLongFork},
		{"g2", "transactions that insert only if a predicate matches nothing (jsonl only)", history.Transactions, []history.F{r, w, scan}, judgeTransactions},
		{"set", "the final read has every acknowledged element and no unexpected one", history.Sets, []history.F{r, add}, judgeSet},
		{"set-full", "the same across all reads: an element that was present is not lost", history.Sets, []history.F{r, add}, judgeSetFull},
		{"broadcast", "Maelstrom's broadcast: set-full, and each final read has every acknowledged message", history.Sets, []history.F{r, add}, judgeSetFull},
		{"kafka", "Maelstrom's kafka: polls return the messages of each log in order, none lost or duplicated", history.Logs, []history.F{app, scan}, judgeKafka},
		{"counter", "each increment counts exactly once", history.Counters, []history.F{r, inc}, judgeCounter},
		{"pn-counter", "an eventually consistent counter: only reads marked :final? true are checked", history.Counters, []history.F{r, inc}, judgePNCounter},
		{"unique-ids", "generated ids are unique", history.Registers, []history.F{r}, judgeUniqueIDs},
		{"total-queue", "every enqueued element is dequeued, and no other; in any order, possibly twice", history.Queues, []history.F{app, deq}, judgeTotalQueue},
		{"fifo-queue", "a linearizable queue: first in, first out", history.Queues, []history.F{app, deq}, judgeQueue},
		{"comments", "a read that sees a write sees all writes that ended before that write began", history.Sets, []history.F{r, w, add}, judgeComments},
		{"sequential", "a client writes the parts (subkeys) of a key in order; no read sees a gap in them", history.Sequences, []history.F{r, w, scan}, judgeSequential},
		{"monotonic", "values increase with their timestamps in the last read, none lost or duplicated", history.Rising, []history.F{r, w, add}, judgeMonotonic},
		{"watch", "watchers receive changes in revision order, without gaps (jsonl only)", history.Registers, []history.F{r, w, del}, judgeWatches},
		{"lease", "leases last for their TTL, and their keys are deleted with them (jsonl only)", history.Registers, []history.F{r, w, add, del}, judgeLeases},
	}
}

// maelstromNames maps the workloads of Maelstrom to the models that have other names.
var maelstromNames = map[string]string{
	"g-set": "set-full", "g-counter": "pn-counter", "lin-kv": "cas-register", "txn-list-append": "list-append", "txn-rw-register": "rw-register",
}

// Find returns the model with a name, which may be that of a workload of Maelstrom.
func Find(name string) (Model, error) {
	var names []string
	for _, m := range Models() {
		if m.Name == cmp.Or(maelstromNames[name], name) {
			return m, nil
		}
		names = append(names, m.Name)
	}
	return Model{}, fmt.Errorf("no model %q; use one of %s", name, strings.Join(names, " "))
}

// Judge checks a history. It returns an *OpError for an operation that the model cannot consume,
// and another error for options that do not apply. If operations lack times, it uses only the order
// that is known.
func (m Model) Judge(h *history.History, o Options) ([]checker.Verdict, error) {
	judge := m.judge
	if own := m.own(h); own != nil {
		h, judge, o.own = own, m.judgeOwn, true
	}
	if m.inputs().has(finalReads) {
		judge = withFinalReads(judge, m.Shape == history.Sets)
	}
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if !slices.Contains(m.does, a.F) {
				what := fmt.Sprintf("the model %s does not support %s, which op %d of %s does to key %q", m.Name, a.F, h.Ops[i].ID, h.Ops[i].Client, a.Key)
				return nil, &OpError{h.Ops[i].ID, what, "choose another model with -model, or some of the keys with -keys"}
			}
		}
	}
	inputs := m.account(h)
	if inputs.refused != nil {
		return nil, inputs.refused
	}
	var remarks checker.Remarks
	for _, what := range inputs.unjudged.List() {
		remarks.Add(checker.UnjudgedOperations, "the model "+m.Name+" does not check the "+what)
	}
	if (o.Consistency != "" || o.Anomalies != "") && (m.Name == "multi-register" || m.Name == "long-fork" && m.own(h) == nil) {
		remarks.Add(checker.UnusedFlag, "-consistency and -anomalies do not apply to the model "+m.Name)
	}
	if err := m.Accepts(o); err != nil {
		return nil, err
	}
	if err := m.consistent(&o); err != nil {
		return nil, err
	}
	h, err := m.withInitial(h, &o)
	if err != nil {
		return nil, err
	}
	if o.Steps == 0 {
		o.Steps = DefaultSteps
	}
	o.Partial = o.Partial || o.Incomplete
	if m.Name == "rw-register" && o.Partial && !o.Incomplete && o.initial == nil {
		remarks.Merge(o.assumeLoaded(h)...)
	}
	if o.Duplicates {
		h = withoutDuplicates(h)
	}
	recorded := h
	h, unordered := withClientOrder(withFailedConditions(h))
	if lacksTimes(h) {
		h, judge = m.withKnownOrder(h, judge)
		unordered = 0 // each session is checked in its order
	}
	vs := m.judgeAndVerify(h, o, judge)
	vs = append(vs, judgeRevisions(h)...)
	if checker.Worst(vs...) == checker.Violation {
		recheck := func(part *history.History) []checker.Verdict {
			o := o
			if o.loaded != nil { // a proof must hold by itself
				o.assumeLoaded(part)
			}
			return append(judge(part, o), judgeRevisions(part)...)
		}
		if err := checkLockValues(h, recheck); err != nil {
			return nil, err
		}
		if err := m.checkCASErrors(h, recheck); err != nil {
			return nil, err
		}
		proof.Complete(h, vs, recheck)
	}
	vs = append(vs, judgeEtcdStore(recorded, o)...)
	if unordered > 0 {
		remarks.Add(checker.UnknownOrder, "the order of "+checker.Plural(unordered, "call")+" at the time of the same client's last return was not checked")
	}
	if checker.Worst(vs...) == checker.OK { // nothing else needs a qualification
		if !o.Partial && !o.own {
			remarks.Merge(m.checkUnknownErrors(h, o, judge)...)
		}
		vs[0].Remarks.Merge(remarks...)
		vs = checker.Settle(vs, nil, o.Waive)
	}
	for i := range vs {
		vs[i].Speak(h.Words)
	}
	return vs, nil
}

// withInitial sets the initial value of the keys, from -initial or else from the file's format. It
// returns h, or a copy that can hold that value.
func (m Model) withInitial(h *history.History, o *Options) (*history.History, error) {
	switch {
	case o.Initial != "":
		h = withWords(h)
		initial, _ := history.ParseValue(o.Initial, m.Shape, h.Words) // Accepts has parsed it
		o.initial = &initial
	case h.Initial.IsNone():
	case m.isOneOf(modelsWithInitial()...):
		o.initial = &h.Initial
	default:
		return nil, fmt.Errorf("keys start at %s in this format, which the model %s does not support; use -model rw-register", h.Initial, m.Name)
	}
	return h, nil
}

// modelsWithInitial returns the names of the models whose keys can have an initial value.
func modelsWithInitial() []string {
	return []string{"register", "cas-register", "etcd-register", "kv", "multi-register", "rw-register", "counter", "pn-counter"}
}

// withWords returns h, or a copy that can hold words if h has none.
func withWords(h *history.History) *history.History {
	if h.Words != nil {
		return h
	}
	with := *h
	with.Words = &history.Words{}
	return &with
}

// Accepts returns an error if an option is malformed or does not apply to the model.
func (m Model) Accepts(o Options) error {
	if o.Total != nil && m.Shape != history.Accounts {
		return fmt.Errorf("-total applies to the models bank and bank-negative-allowed, not to %s", m.Name)
	}
	if o.Duplicates && !m.isOneOf("set", "set-full", "broadcast") {
		return fmt.Errorf("-duplicates applies to the models set, set-full and broadcast, not to %s", m.Name)
	}
	if !(0 <= o.MinReadBack && o.MinReadBack <= 100) {
		return fmt.Errorf("-min-read-back is %g; use a percentage from 0 to 100", o.MinReadBack)
	}
	if o.Initial == "" {
		return m.consistent(&o)
	}
	models := modelsWithInitial()
	if !slices.Contains(models, m.Name) {
		return fmt.Errorf("-initial does not apply to the model %s; it applies to %s", m.Name, strings.Join(models, ", "))
	}
	initial, err := history.ParseValue(o.Initial, m.Shape, &history.Words{})
	if err != nil {
		return fmt.Errorf("-initial: %w", err)
	}
	if _, err := strconv.ParseInt(o.Initial, 10, 64); err != nil && m.Shape == history.Counters {
		return fmt.Errorf("-initial: a counter starts at an integer, not at %s", o.Initial)
	}
	if initial.Kind() == history.ListKind && m.Name == "rw-register" {
		return fmt.Errorf("-initial: the model rw-register needs a single value, not the list %s", o.Initial)
	}
	return m.consistent(&o)
}

// Only returns the part of a history whose keys match a pattern, in which * stands for
// any text; the empty pattern matches all. Of a scan that says what it covered the
// keys that match are left; another stands or goes by the key at which it began.
func Only(h *history.History, pattern string) *history.History {
	if pattern == "" {
		return h
	}
	match := regexp.MustCompile("(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*") + "$").MatchString
	rows := func(v history.Value) history.Value {
		if v.Kind() != history.RowsKind {
			return v
		}
		return history.Rows(slices.DeleteFunc(slices.Clone(v.Rows()), func(r history.Row) bool { return !match(r.Key) })...)
	}
	out := &history.History{Words: h.Words, Warnings: h.Warnings, Untimed: h.Untimed, Initial: h.Initial}
	for _, op := range h.Ops {
		var kept []history.Action
		for _, a := range op.Actions {
			switch {
			case a.F == history.Scan && a.Arg.Kind() == history.RowsKind:
				a.Arg, a.Result = rows(a.Arg), rows(a.Result)
				if len(a.Arg.Rows()) > 0 {
					kept = append(kept, a)
				}
			case a.F == history.Scan && a.Key == "" && isPoll(a):
				a.Result = rows(a.Result)
				kept = append(kept, a)
			case match(a.Key):
				kept = append(kept, a)
			}
		}
		if len(kept) > 0 || op.Kind == history.Assign || op.Kind == history.Subscribe {
			op.Actions = kept
			out.Ops = append(out.Ops, op)
		}
	}
	return out
}
