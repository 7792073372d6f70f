package nemesis

import (
	"slices"
	"time"
)

// launch starts an endpoint that does not run, and notes when.
func (r *Runner) launch(name string) bool {
	if !r.t.Start(name) {
		return false
	}
	e := r.endpoint(name)
	e.starts = append(e.starts, r.now())
	return true
}

// presence is the effect of a fault on what belongs to a machine, such as its clock: the
// endpoints that lived under it at some moment. Nobody noticed it on a machine that was down
// all the while, or that was no part of the system yet.
type presence struct {
	r     *Runner
	from  time.Duration
	names []string
	alive []string // from the beginning
}

// present starts to count the endpoints that run under a fault, and records that as its evidence.
func (r *Runner) present(x *running, o *occurrence, names []string) *presence {
	x.reason = "no target was running"
	all := presence{r: r, from: r.now(), names: names, alive: succeeded(names, r.t.Alive)}
	for i, name := range names {
		one := all
		one.names = names[i : i+1]
		o.record(evidence{item: name, count: one.Count, late: !kinds[x.Kind].lasting, whyNot: "it was not running"})
	}
	return &all
}

// Heal implements Effect.
func (p *presence) Heal() {}

// Count implements Effect: who lived until now, or until everything healed.
func (p *presence) Count() int64 {
	n, now := int64(0), min(p.r.now(), p.r.opt.End)
	for _, name := range p.names {
		started := func(at time.Duration) bool { return p.from <= at && at < now }
		if slices.Contains(p.alive, name) || slices.ContainsFunc(p.r.endpoint(name).starts, started) {
			n++
		}
	}
	return n
}
