package weak

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// model is a consistency model as rules on a commit order.
type model struct {
	rules []rule
	// commitsInSessionOrder selects the transactions that must commit in the order of their session.
	commitsInSessionOrder func(*txn) bool
	// mayMissOwnWrites: a transaction need not see its own writes.
	mayMissOwnWrites bool
}

// modelNamed returns the model with a name, or nil.
func modelNamed(name string) *model {
	sees := func(v visibility) rule { return staleReads(v.seesAll) }
	of := func(rules ...rule) *model { return &model{rules: rules} }
	isUpdate := func(t *txn) bool { return len(t.writes) > 0 }
	all := func(*txn) bool { return true }
	switch name {
	case "cursor-stability":
		return of(staleReads(noLostUpdate))
	case "monotonic-atomic-view":
		return of(sees(visibility{soFar: true}))
	case "read-atomic":
		return of(sees(visibility{}))
	case "strong-session-monotonic-atomic-view":
		return &model{rules: []rule{sees(visibility{soFar: true})}, commitsInSessionOrder: all}
	case "strong-session-read-atomic":
		return &model{rules: []rule{sees(visibility{}), readYourWrites}, commitsInSessionOrder: all}
	case "rola":
		return of(staleReads(noLostUpdate), sees(visibility{}))
	case "causal-cerone":
		return of(sees(visibility{transitive: true}))
	case "monotonic-view":
		return of(sees(visibility{transitive: true, writes: true, soFar: true}))
	case "consistent-view", "forward-consistent-view", "parallel-snapshot-isolation":
		return of(sees(visibility{transitive: true, writes: true}))
	case "update-serializable":
		return of(staleReads(serialUpdates), sees(visibility{transitive: true, writes: true, updateReads: true}))
	case "prefix":
		return of(staleReads(visibility{}.readsPrefix))
	case "monotonic-snapshot-read":
		return of(staleReads(visibility{writes: true, soFar: true}.readsPrefix))
	case "causal":
		return &model{rules: []rule{sees(visibility{transitive: true, sessions: true})}, commitsInSessionOrder: all}
	case "pram":
		return &model{rules: []rule{readYourWrites, monotonicReads, monotonicWrites, pipelinedWrites}, commitsInSessionOrder: isUpdate}
	case "read-your-writes":
		return of(readYourWrites)
	case "monotonic-reads":
		return &model{rules: []rule{monotonicReads}, mayMissOwnWrites: true}
	case "monotonic-writes":
		return &model{rules: []rule{monotonicWrites}, commitsInSessionOrder: isUpdate, mayMissOwnWrites: true}
	case "writes-follow-reads":
		return &model{rules: []rule{commitsFollowReads, writesFollowReads}, mayMissOwnWrites: true}
	}
	return nil
}

// Options describe a history that satisfies read committed.
type Options struct {
	// Lists is set for transactions of appends, and clear for transactions on registers.
	Lists bool
	// Committed are the IDs of the transactions that took effect: those that were acknowledged,
	// and those of unknown outcome whose writes were read.
	Committed []int
	// Initial returns the value of a register before the first write; nil means absent.
	Initial func(key string) history.Value
	// Session returns the name of an operation's session, or "" for none. Nil means one session
	// for each client and gateway.
	Session func(*history.Op) string
	// MaxSteps bounds the search; 0 means DefaultSteps.
	MaxSteps int64
}

// DefaultSteps bounds a search to a few seconds.
const DefaultSteps = 200_000_000

// Check decides whether a history satisfies the named model. The figures of a violation carry the
// names of its anomalies. The verdict is unknown if the search runs out of steps or memory.
func Check(h *history.History, name string, o Options) checker.Verdict {
	v := checker.Verdict{Check: name}
	m := modelNamed(name)
	if m == nil {
		v.Summary = fmt.Sprintf("no consistency model %q", name)
		return v
	}
	ts, err := load(h, &o)
	if err != nil {
		v.Summary = err.Error()
		return v
	}
	if ts.ownWriteMissed != nil && !m.mayMissOwnWrites {
		return explain(name, &cause{violations: []*violation{ts.ownWriteMissed}})
	}
	limit := cmp.Or(o.MaxSteps, DefaultSteps)
	s := &search{transactions: ts, model: m, stepsLeft: limit}
	refutation, decided := s.run()
	switch {
	case !decided && s.bytes > maxSearchBytes:
		v.Summary = fmt.Sprintf("the search for a commit order that satisfies %s needs more than %d MB", name, maxSearchBytes>>20)
	case !decided:
		v.Summary = fmt.Sprintf("the search for a commit order that satisfies %s took more than %d steps", name, limit)
	case refutation != nil:
		return explain(name, refutation)
	default:
		v.Valid, v.Summary = checker.OK, fmt.Sprintf("%s holds for %s", name, checker.Plural(len(ts.txns), "transaction"))
	}
	return v
}

// explain returns the verdict for a refutation: one cycle for each order that the commits could have.
func explain(name string, why *cause) checker.Verdict {
	v := checker.Verdict{Check: name, Valid: checker.Violation}
	var names []string
	var text strings.Builder
	var ops []*history.Op
	if len(why.violations) > 1 {
		fmt.Fprintf(&text, "Every order of the commits violates %s.\n", name)
	}
	for _, x := range why.violations {
		f := checker.Figure{Name: x.name, Caption: x.caption()}
		fmt.Fprintf(&text, "%s: %s\n", x.name, f.Caption)
		for _, d := range x.cycle {
			edge := checker.FigureEdge{From: d.from.op.ID, To: d.to.op.ID, Kind: kindNames[d.kind], Via: -1, Text: d.text()}
			if d.key != nil {
				edge.Key = d.key.name
			}
			f.Ops, f.Edges = append(f.Ops, edge.From), append(f.Edges, edge)
			fmt.Fprintf(&text, "  %s → %s  %-8s %s\n", d.from, d.to, edge.Kind, edge.Text)
			if !slices.Contains(ops, d.from.op) {
				ops, v.Ops = append(ops, d.from.op), append(v.Ops, edge.From)
			}
		}
		for _, proof := range x.proofs {
			fmt.Fprintf(&text, "  %s commits before %s:", proof[0].from, proof[len(proof)-1].to)
			for i, d := range proof {
				fmt.Fprintf(&text, "%s %s", ";"[:min(i, 1)], d.text())
			}
			text.WriteString("\n")
		}
		if v.Figures = append(v.Figures, f); !slices.Contains(names, x.name) {
			names = append(names, x.name)
		}
	}
	if why.truncated {
		text.WriteString("Further cases are not shown.\n")
	}
	for _, op := range ops {
		fmt.Fprintf(&text, "  T%d: %s\n", op.ID, op)
	}
	v.Summary = fmt.Sprintf("violates %s: %s", name, strings.Join(names, ", "))
	v.Details = []string{strings.TrimSuffix(text.String(), "\n")}
	return v
}

func (v *violation) caption() string {
	if len(v.cycle) == 1 {
		return "a transaction contradicts itself."
	}
	var cases []string
	for _, p := range v.cases {
		cases = append(cases, fmt.Sprintf("%s commits before %s", p.first, p.second))
	}
	if len(cases) == 0 {
		return "these dependencies form a cycle."
	}
	return "these dependencies form a cycle if " + strings.Join(cases, " and ") + "."
}
