package nemesis

import "time"

// victims are the endpoints of the only group.
func (r *Runner) victims(x *running) []string { return r.topo.group(x.Who[0], false) }

// hold makes the occurrence last as long as the effects.
func (o *occurrence) hold(effects []Effect) {
	o.heal = func() {
		for _, e := range effects {
			e.Heal()
		}
	}
	o.count, o.delay = sumOf(effects), longestDelay(effects)
}

// sumOf returns a function that adds up the counts of the effects.
func sumOf(effects []Effect) func() int64 {
	return func() int64 {
		var n int64
		for _, e := range effects {
			n += e.Count()
		}
		return n
	}
}

// turn notes that in a fault with a stagger the turn of an endpoint has come. It lasts as long
// as the fault would alone.
func (r *Runner) turn(x *running, o *occurrence, name string, effects int64) {
	h := &x.report.Hits[o.hit]
	t := Hit{At: r.now(), End: r.now(), Node: name, Count: effects}
	if x.For > 0 {
		t.End += x.For
	} else if kinds[x.Kind].lasting {
		t.End = r.opt.End
	}
	h.Turns = append(h.Turns, t)
}

// length is how long one repetition of a fault lasts, 0: to the end of the window.
func (r *Runner) length(x *running) time.Duration {
	if x.For > 0 && x.Stagger > 0 {
		return x.For + time.Duration(len(r.victims(x))-1)*x.Stagger
	}
	return x.For
}

// install puts a condition in place on each victim, until the occurrence heals.
func (r *Runner) install(x *running, o *occurrence, start func(name string) Effect) {
	var effects []Effect
	for _, name := range r.victims(x) {
		e := start(name)
		effects = append(effects, e)
		o.record(evidence{item: name, count: e.Count, standing: !r.endpoint(name).spare, whyNot: "it had not joined"})
	}
	o.hold(effects)
}
