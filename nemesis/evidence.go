package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// When a repetition begins, the runner lists what it must act on, according to the scope of its kind.
// The kind's effect then records evidence for each item. An item without any was not carried out.

// scope selects the items for which a kind records evidence.
type scope uint8

const (
	eachEndpoint scope = iota + 1
	eachSelector       // of ranges, as the fault spells it
	asAWhole           // a set of links, a task or a setting: the one item is wholeFault
)

const wholeFault = ""

// evidence is what one repetition of a fault did to one item.
type evidence struct {
	item string
	// part is the range that the evidence is about, if the item stands for several.
	part string
	// effects is how often the fault made a difference there. If count is not nil, it may still change.
	effects int64
	count   func() int64
	late    bool // it may change even after the repetition has ended
	// standing marks a condition, such as a cut or an error rate. It was carried out once it was in
	// place, whether or not an operation met it at this item.
	standing bool
	whyNot   string // the reason if there are no effects
	certain  bool   // that reason holds for every seed
}

func (e evidence) carriedOut() bool { return e.standing || e.effects > 0 }

// settled returns the evidence with its effects so far.
func (e evidence) settled() evidence {
	if e.count != nil {
		e.effects, e.count = e.count(), nil
	}
	return e
}

func (o *occurrence) record(e evidence) { o.evidence = append(o.evidence, e) }

// recordAction records whether an immediate action on an endpoint took place.
func (o *occurrence) recordAction(name string, done bool, whyNot string) {
	e := evidence{item: name, whyNot: whyNot}
	if done {
		e.effects = 1
	}
	o.record(e)
}

// await counts and records a request whose outcome comes later. x.reason explains a failure.
func (o *occurrence) await(x *running, item string, e Effect) {
	x.later(e)
	o.record(evidence{item: item, count: e.Count, late: true, whyNot: x.reason})
}

// settleEvidence stops counting for a repetition that has ended.
func (o *occurrence) settleEvidence() {
	for i, e := range o.evidence {
		if !e.late {
			o.evidence[i] = e.settled()
		}
	}
}

// itemsOf returns what a repetition that begins now must act on. A place or "all" does not include
// nodes that have not joined or have left, nor those to which the kind does not apply.
func (r *Runner) itemsOf(f Fault) []string {
	d := kinds[f.Kind]
	switch d.evidence {
	case eachSelector:
		return f.Who[0]
	case eachEndpoint:
		all := r.topo.group(f.Who[0], false)
		items := slices.DeleteFunc(slices.Clone(all), func(name string) bool {
			e := r.endpoint(name)
			exempt := e.spare != d.spares || e.gone || e.leaving || d.exempts != nil && d.exempts(r.topo, name)
			return exempt && !slices.Contains(f.Who[0], name)
		})
		if len(items) == 0 {
			return all
		}
		return items
	}
	return []string{wholeFault}
}

// Shortfall is how a fault differed from its line in the plan. The zero Shortfall means that it did not.
type Shortfall struct {
	What, Remedy string
	// ByChance is set if another seed may carry the fault out.
	ByChance bool
	// Partial is set if the fault had an effect and reached each of its targets at least once. It lacks
	// repetitions, some of the ranges behind a target such as "all", or part of its duration.
	// A partition that no message tried to cross is partial too.
	Partial bool
}

// Shortfall returns the zero Shortfall only if there is evidence that each repetition of the fault was
// carried out on each target, and that the fault had an effect. end is that of the fault window.
func (r Report) Shortfall(topo Topology, end time.Duration) Shortfall {
	const widenWindow = `raise "to" in [faults], or start the fault earlier`
	f := r.Fault
	triggered := f.At.Probe != ""
	if r.Done == 0 {
		s := Shortfall{What: "it never began: " + r.Nothing, Remedy: widenWindow}
		if (triggered || f.hasRoles()) && f.EarliestStart() < end {
			s.Remedy, s.ByChance = "run more seeds, or choose a trigger or role that the workload reaches", true
		}
		return s
	}
	s, reachedAll := r.missedItems()
	cut := r.Cut(topo, end)
	switch {
	case cut != "" && (!triggered || s.What == ""):
		s = Shortfall{What: "the fault window cut it short: " + cut, Remedy: widenWindow, ByChance: triggered}
	case s.What != "":
	case r.Count == 0:
		s = Shortfall{What: "it had no effect: " + r.Nothing, Remedy: "run more seeds, or make it longer or stronger", ByChance: true}
	case r.Done < f.Times:
		s = Shortfall{What: fmt.Sprintf("only %d of its %d repetitions began", r.Done, f.Times), Remedy: "lower times, or " + widenWindow, ByChance: triggered || f.hasRoles()}
	case len(r.idleParameters) > 0:
		return r.idleShortfall()
	default:
		return Shortfall{}
	}
	s.Partial = reachedAll && (r.Count > 0 || kinds[f.Kind].absolute)
	return s
}

// missedItems describes the first item that a repetition did not carry out, preferring one that no
// seed would. It also reports whether each item was carried out at least once.
func (r Report) missedItems() (s Shortfall, reachedAll bool) {
	const noEvidence = "there is no evidence that it was carried out"
	if len(r.Hits) < r.Done || slices.ContainsFunc(r.Hits, func(h Hit) bool { return len(h.items) == 0 }) {
		return Shortfall{What: noEvidence, Remedy: "use a report of Runner.Reports"}, false
	}
	var items, reached []string
	misses := 0
	for i, h := range r.Hits {
		items = append(items, without(h.items, items)...)
		for _, item := range h.items {
			found := slices.DeleteFunc(slices.Clone(h.evidence), func(e evidence) bool { return e.item != item })
			if len(found) == 0 {
				// A stagger that a probe began may not have got this far.
				found = []evidence{{item: item, whyNot: noEvidence, certain: r.Fault.At.Probe == "" || r.Fault.Stagger == 0}}
			}
			for _, e := range found {
				if e.carriedOut() {
					reached = append(reached, item)
					continue
				}
				misses++
				if misses == 1 || e.certain && s.ByChance {
					s = r.describeMiss(i, e)
				}
			}
		}
	}
	if misses > 1 {
		s.What += fmt.Sprintf(" (and %d more)", misses-1)
	}
	if r.Fault.hitsAny() || r.Fault.hasRoles() { // each repetition has its own targets
		return s, len(reached) > 0
	}
	return s, len(without(items, reached)) == 0
}

func (r Report) describeMiss(hit int, e evidence) Shortfall {
	s := Shortfall{What: e.whyNot, Remedy: "run more seeds, or move it away from other faults", ByChance: !e.certain}
	if e.certain {
		s.Remedy = "change its targets, or remove it"
	}
	if name := cmp.Or(e.part, e.item); name != wholeFault {
		s.What = fmt.Sprintf("it missed %s: %s", name, s.What)
	}
	if r.Fault.Times > 1 {
		s.What = fmt.Sprintf("in repetition %d, %s", hit+1, s.What)
	}
	return s
}

// Struck returns those of the fault's targets on which it had an effect. Faults of links and ranges
// keep no account by endpoint, so for them it returns all targets.
func (r Report) Struck(topo Topology) []string {
	targets := r.Fault.Targets(topo)
	if kinds[r.Fault.Kind].evidence != eachEndpoint {
		return targets
	}
	return slices.DeleteFunc(targets, func(name string) bool {
		return !slices.ContainsFunc(r.Hits, func(h Hit) bool {
			return slices.ContainsFunc(h.evidence, func(e evidence) bool { return e.item == name && e.effects > 0 })
		})
	})
}
