// Package norm makes normal forms: a relational expression that is built through its Factory comes out as
// an equivalent one to which no normalization rule applies.
//
// A rule is a Go function with a name. Each can be switched off, which changes plans and never
// results, and the order in which rules are tried does not change the normal form.
package norm

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// Config is what a session says of normalization.
type Config struct {
	Off map[string]bool // names of rules that are off
	// Eval computes constant expressions; nil: none is computed.
	Eval func(scalar.Expr) (types.Datum, error)
	// Shuffle permutes the rules of an operator before they are tried; nil: they are tried as listed.
	Shuffle func(n int, swap func(i, j int))
}

// Rule rewrites relational expressions.
type Rule struct {
	Name  string
	Op    memo.Op
	Apply func(f *Factory, e memo.Rel) memo.Rel // nil: does not apply
}

// ScalarRule rewrites scalar expressions, whose arguments are in normal form.
type ScalarRule struct {
	Name  string
	Apply func(f *Factory, e scalar.Expr) scalar.Expr // nil: does not apply
}

// maxDepth limits how many rules may be at work within one another. Rules that undo each other reach it.
const maxDepth = 5000

// Factory builds expressions in normal form.
type Factory struct {
	M *memo.Memo
	// Visit, if not nil, sees each operation of Expr before the rules do, and may replace it.
	Visit func(scalar.Expr) scalar.Expr
	cfg   Config
	ruleSet
	used   map[string]int
	stack  []string
	loop   []string
	budget int
}

// ruleSet holds the rules that are on, by operator. It is not changed once it is made.
type ruleSet struct {
	rules   [memo.BarrierOp + 1][]*Rule
	scalars []*ScalarRule
}

func rulesWithout(off map[string]bool) ruleSet {
	var s ruleSet
	for _, r := range Rules() {
		if !off[r.Name] {
			s.rules[r.Op] = append(s.rules[r.Op], r)
		}
	}
	for _, r := range ScalarRules() {
		if !off[r.Name] {
			s.scalars = append(s.scalars, r)
		}
	}
	return s
}

// allRules serves all sessions that have switched off none.
var allRules = rulesWithout(nil)

// New returns a factory for one statement.
func New(m *memo.Memo, cfg Config) *Factory {
	f := &Factory{M: m, cfg: cfg, used: map[string]int{}, budget: 2_000_000, ruleSet: allRules}
	if len(cfg.Off) > 0 || cfg.Shuffle != nil {
		f.ruleSet = rulesWithout(cfg.Off)
	}
	if cfg.Shuffle != nil {
		for _, l := range f.rules {
			cfg.Shuffle(len(l), func(i, j int) { l[i], l[j] = l[j], l[i] })
		}
		cfg.Shuffle(len(f.scalars), func(i, j int) { f.scalars[i], f.scalars[j] = f.scalars[j], f.scalars[i] })
	}
	return f
}

// Used tells how often each rule applied.
func (f *Factory) Used() map[string]int { return f.used }

// Loop names the rules that reached the depth limit; nil if none did. Rewriting has ended there, and the result is right.
func (f *Factory) Loop() []string { return f.loop }

// enter begins the application of a rule; it returns false when rewriting has ended.
func (f *Factory) enter(name string) bool {
	f.budget--
	if f.loop != nil {
		return false
	}
	if len(f.stack) >= maxDepth || f.budget < 0 {
		f.loop = slices.Clone(f.stack[max(len(f.stack)-8, 0):])
		return false
	}
	f.stack = append(f.stack, name)
	return true
}

func (f *Factory) leave() { f.stack = f.stack[:len(f.stack)-1] }

// Add returns the normal form of e, which has no group yet.
func (f *Factory) Add(e memo.Rel) memo.Rel {
	for _, r := range f.rules[e.Op()] {
		if !f.enter(r.Name) {
			break
		}
		n := r.Apply(f, e)
		f.leave()
		if n != nil {
			f.used[r.Name]++
			return n
		}
	}
	return f.M.Add(e)
}

// Expr returns the normal form of a scalar expression.
func (f *Factory) Expr(e scalar.Expr) scalar.Expr {
	if e == nil {
		return nil
	}
	switch e.(type) {
	case *scalar.Const, *scalar.Var, *scalar.Placeholder:
		return e
	}
	if e = memo.Map(e, f.Expr); f.Visit != nil {
		e = f.Visit(e)
	}
	return f.top(e)
}

// Canonical returns a factory for the same memo that has all rules in their usual order. Use it to
// compare expressions where a session's choice of rules must not change the meaning of a statement.
func (f *Factory) Canonical() *Factory {
	if len(f.cfg.Off) == 0 && f.cfg.Shuffle == nil {
		return f
	}
	canonical := New(f.M, Config{Eval: f.cfg.Eval})
	canonical.Visit = f.Visit
	return canonical
}

// Top returns the normal form of an expression whose arguments are in normal form.
func (f *Factory) Top(e scalar.Expr) scalar.Expr { return f.top(e) }

// top normalizes an expression whose arguments are in normal form.
func (f *Factory) top(e scalar.Expr) scalar.Expr {
	for _, r := range f.scalars {
		if !f.enter(r.Name) {
			return e
		}
		n := r.Apply(f, e)
		f.leave()
		if n != nil {
			f.used[r.Name]++
			return n
		}
	}
	return e
}

// Conds returns the normal form of conditions.
func (f *Factory) Conds(e ...scalar.Expr) memo.Conds {
	var out memo.Conds
	for _, x := range e {
		if x != nil {
			out = append(out, memo.CondsOf(f.Expr(x))...)
		}
	}
	return out
}

// Select builds a filter.
func (f *Factory) Select(in memo.Rel, on memo.Conds) memo.Rel {
	if len(on) == 0 {
		return in
	}
	return f.Add(&memo.Select{Input: in, On: on})
}

// Project builds a projection.
func (f *Factory) Project(in memo.Rel, pass memo.ColSet, items []memo.Item) memo.Rel {
	return f.Add(&memo.Project{Input: in, Pass: pass, Items: items})
}

// Barrier keeps the expressions above in from seeing the rows that it removes.
func (f *Factory) Barrier(in memo.Rel) memo.Rel { return f.Add(&memo.Barrier{Input: in}) }

// Join builds a join.
func (f *Factory) Join(kind plan.JoinKind, l, r memo.Rel, on memo.Conds) memo.Rel {
	return f.Add(&memo.Join{Kind: kind, Left: l, Right: r, On: on})
}

// Empty is a relation without rows.
func (f *Factory) Empty(out memo.ColSet) memo.Rel {
	return f.M.Add(&memo.Values{Cols: out.List()})
}

// Replace replaces columns in e, those that subqueries refer to included, and normalizes what changed.
func (f *Factory) Replace(e scalar.Expr, by map[scalar.Col]scalar.Expr) scalar.Expr {
	switch e := e.(type) {
	case nil:
		return nil
	case *scalar.Var:
		if x, ok := by[e.Col]; ok {
			return x
		}
		return e
	case *scalar.Const, *scalar.Placeholder:
		return e
	case *scalar.Subquery:
		n := *e
		n.Left = f.Replace(e.Left, by)
		in, ok := e.Input.(memo.Rel)
		if !ok {
			return e
		}
		r := f.ReplaceRel(in, by)
		if r == in && n.Left == e.Left {
			return e
		}
		n.Input, n.Outer = r, r.Props().Outer.List()
		return f.top(&n)
	}
	n := memo.Map(e, func(x scalar.Expr) scalar.Expr { return f.Replace(x, by) })
	if n == e {
		return e
	}
	return f.top(n)
}

// ReplaceRel replaces references to columns of outer queries in e.
func (f *Factory) ReplaceRel(e memo.Rel, by map[scalar.Col]scalar.Expr) memo.Rel {
	hit := false
	for _, c := range e.Props().Outer.List() {
		if _, ok := by[c]; ok {
			hit = true
		}
	}
	if !hit {
		return e
	}
	return f.Add(memo.Rebuild(e,
		func(r memo.Rel) memo.Rel { return f.ReplaceRel(r, by) },
		func(x scalar.Expr) scalar.Expr { return f.Replace(x, by) }))
}

// ReplaceConds replaces columns in conditions.
func (f *Factory) ReplaceConds(on memo.Conds, by map[scalar.Col]scalar.Expr) memo.Conds {
	return on.Map(func(x scalar.Expr) scalar.Expr { return f.Replace(x, by) })
}

func itemMap(items []memo.Item) map[scalar.Col]scalar.Expr {
	by := make(map[scalar.Col]scalar.Expr, len(items))
	for _, it := range items {
		by[it.Col] = it.X
	}
	return by
}

func itemCols(items []memo.Item) memo.ColSet {
	var s memo.ColSet
	for _, it := range items {
		s.Add(it.Col)
	}
	return s
}

// Rules are all normalization rules of relational expressions, in the order in which they are tried.
func Rules() []*Rule {
	return slices.Concat(selectRules(), projectRules(), joinRules(), groupRules(), limitRules(), otherRules(), subqueryRules())
}
