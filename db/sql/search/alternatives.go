package search

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Alternatives are the plans of one statement, such that every candidate of every memo group is
// part of one of them. They must all return the same result.
//
// A candidate cannot run by itself: it may refer to outer columns and buffers, and its rows need not
// be determined unless the whole statement's are. So the operators on one path from the root to its
// group are planned again on top of it, and all other groups use their cheapest plans.
//
// A statement with placeholders has the alternatives with open placeholders, followed by those with
// their values.
type Alternatives struct {
	list []alternative
}

// alternative is one offer, and the search that has made it.
type alternative struct {
	search *recorder
	offer  *offer
}

// Alternatives searches the statement without pruning, and returns its plans.
func (p *Prepared) Alternatives(cfg *Config, cat catalog.Reader, args []types.Datum) (*Alternatives, error) {
	if p.alternatives != nil {
		return p.alternatives, nil
	}
	if err := p.checkArgs(args); err != nil {
		return nil, err
	}
	all := &Alternatives{}
	if len(p.Params) == 0 && len(p.root.Cascades) == 0 && p.fixed == nil {
		all.add(cfg, cat, p.memo, cfg.factory(p.memo), p.root, false)
		p.alternatives = all
		return all, nil
	}
	searchCopy := func(value func(*scalar.Placeholder) scalar.Expr) {
		m := p.memo.Clone()
		f := cfg.factory(m)
		all.add(cfg, cat, m, f, copyRoot(f, p.root, value), value != nil)
	}
	if searchCopy(nil); len(p.Params) > 0 {
		searchCopy(bind(args))
	}
	return all, nil
}

// add searches one memo and appends its alternatives, from the root downwards. bound is set if
// values have replaced its placeholders.
func (a *Alternatives) add(cfg *Config, cat catalog.Reader, m *memo.Memo, f *norm.Factory, root *build.Root, bound bool) {
	o, top := newOptimizer(cfg, m, f), &recording{}
	r := &recorder{o: o, bound: bound, offers: map[key][]*offer{}, consumers: map[key]*offer{}, current: top}
	r.statement = func() *plan.Plan { return o.statement(cfg, cat, root) }
	o.recorder = r
	r.statement()
	cfg.charge(m)

	var queue []key
	reach := func(inputs []key, consumer *offer) {
		for _, k := range inputs {
			if _, reached := r.consumers[k]; !reached {
				r.consumers[k], queue = consumer, append(queue, k)
			}
		}
	}
	reach(top.inputs, nil)
	for i := 0; i < len(queue); i++ {
		for _, x := range r.offers[queue[i]] {
			// A cheapest offer is already part of its consumer's plan. It is repeated only so that
			// its table accesses are reported.
			if x.cand != o.best[x.key] || r.consumers[x.key] == nil || len(r.accesses(x, x.conditions)) > 0 {
				a.list = append(a.list, alternative{r, x})
			} else {
				r.consumers[x.key].included = append(r.consumers[x.key].included, x)
			}
			reach(x.inputs, x)
		}
	}
}

// Len returns the number of alternatives.
func (a *Alternatives) Len() int { return len(a.list) }

// Plan returns alternative n, counted from 1, and how the candidate that it stands for reads tables.
// The plan of a query fails if the candidate's rows lack a property of its group, or the order that it claims.
func (a *Alternatives) Plan(n int) (*plan.Plan, []Access, error) {
	if n < 1 || n > len(a.list) {
		return nil, nil, sqlstate.New(sqlstate.UndefinedObject, "alternative plan %d does not exist: the statement has %d", n, len(a.list)).
			WithHint("SET optimizer_alternative = 0 selects the cheapest plan.")
	}
	r, x := a.list[n-1].search, a.list[n-1].offer
	conditions, accesses := x.conditions, r.accesses(x, x.conditions)
	for {
		consumer, cheapest := r.consumers[x.key], r.o.best[x.key]
		r.o.best[x.key] = x.cand
		if consumer == nil {
			r.current = &recording{}
			p := r.statement()
			r.o.best[x.key] = cheapest
			if !p.Mutation { // keys need not hold until the statement has checked them
				p.Verifiers = map[plan.Node]func(*plan.Base) plan.Verifier{}
				a.list[n-1].offer.addVerifiers(p)
			}
			return p, accesses, nil
		}
		above := r.replan(consumer, x.key)
		if _, ok := above.member.(*memo.Limit); ok { // a limit may rewrite the scan below it
			accesses = append(accesses, r.accesses(above, conditions)...)
		}
		r.o.best[x.key], x = cheapest, above
	}
}

// recorder keeps the offers of a search. Its note methods do nothing if it is nil.
type recorder struct {
	o         *optimizer
	statement func() *plan.Plan // plans the root from the cached plans of its groups
	bound     bool
	offers    map[key][]*offer
	// consumers holds, for each group and need, an offer that reads it, or nil for a root.
	consumers map[key]*offer
	current   *recording
}

// offer is a candidate for one group and need, and how it was made.
type offer struct {
	*cand
	key     key
	rel     memo.Rel // the expression whose plan was requested
	need    need
	member  memo.Rel // the member of its group that the candidate implements
	ordinal int      // among the offers of the member
	inputs  []key
	// included are the offers among its inputs that are no alternatives by themselves.
	included []*offer
	// conditions are those on the table that the candidate reads itself, if it reads one.
	conditions memo.Conds
}

// addVerifiers makes p check the rows of x and of the offers that it includes.
func (x *offer) addVerifiers(p *plan.Plan) {
	p.Verifiers[x.node] = x.key.g.Props.Verifier
	for _, input := range x.included {
		input.addVerifiers(p)
	}
}

// recording collects the offers of one member.
type recording struct {
	offers     []*offer
	inputs     []key // requested since the last offer
	conditions memo.Conds
}

// record implements a member and keeps its offers.
func (r *recorder) record(k key, member memo.Rel, s *slot) {
	r.offers[k] = append(r.offers[k], r.implement(k, member, s)...)
}

// implement returns the offers of a member.
func (r *recorder) implement(k key, member memo.Rel, s *slot) []*offer {
	outer, own := r.current, &recording{}
	r.current = own
	r.o.implement(member, s)
	r.current = outer
	for i, x := range own.offers {
		x.key, x.rel, x.need, x.member, x.ordinal = k, s.e, s.n, member, i
	}
	return own.offers
}

// replan makes the offer x again, now that the cached plan of one of its inputs has changed. The new
// input may have another order, in which case the member makes other offers.
func (r *recorder) replan(x *offer, input key) *offer {
	offers := r.implement(x.key, x.member, &slot{o: r.o, e: x.rel, n: x.need})
	reads := func(y *offer) bool { return slices.Contains(y.inputs, input) }
	if x.ordinal < len(offers) && reads(offers[x.ordinal]) {
		return offers[x.ordinal]
	}
	if i := slices.IndexFunc(offers, reads); i >= 0 {
		return offers[i]
	}
	return x
}

// noteInput records that the next offer reads a group.
func (r *recorder) noteInput(k key) {
	if r != nil {
		r.current.inputs = append(r.current.inputs, k)
	}
}

// noteConditions records the conditions on the table that the next offers read.
func (r *recorder) noteConditions(filter, join memo.Conds) {
	if r != nil {
		r.current.conditions = slices.Concat(filter, join)
	}
}

// noteOffer records a candidate. If it has requested no inputs, it shares those of the previous one.
func (r *recorder) noteOffer(c *cand) {
	if r == nil {
		return
	}
	now := r.current
	x := &offer{cand: c, inputs: now.inputs, conditions: now.conditions}
	if n := len(now.offers); x.inputs == nil && n > 0 {
		x.inputs = now.offers[n-1].inputs
	}
	now.offers, now.inputs = append(now.offers, x), nil
}
