package nemesis

import "time"

// apply puts one repetition of a fault in force, and says in o how it heals and
// what it counts.
func (r *Runner) apply(x *running, o *occurrence) {
	switch x.Kind {
	case Crash, CleanStop, PowerLoss, DrainNode, Upgrade:
		r.takeDown(x, o)
	case Pause:
		r.pause(x, o)
	case SlowCPU:
		r.slow(x, o)
	case Partition:
		var effects []Effect
		for _, c := range x.cuts(r.topo) {
			if len(c.from) > 0 && len(c.to) > 0 {
				effects = append(effects, r.t.Cut(c.from, c.to, x.Mode))
			}
		}
		o.hold(effects)
	case Degrade:
		r.degrade(x, o)
	case Reset:
		a, b := r.sides(x)
		n := r.t.Reset(a, b)
		o.count = func() int64 { return n }
		x.reason = "no connection was open"
	case ClockStep, ClockOffset:
		r.moveClocks(x, o)
	case ClockDrift, ClockFreeze:
		r.bendClocks(x, o)
	case ClockStrobe:
		r.strobe(x, o)
	case LeaseTransfer, LeaderTransfer, ForcedElection, TruncateLog, SplitRange, MergeRanges, MoveReplica, ScatterRange:
		r.askRanges(x)
	case AddNode:
		r.addNodes(x, o)
	case LoseDisk, ReplaceNode:
		r.loseDisks(x, o)
	case Decommission:
		r.decommission(x)
	case NeedSnapshot:
		r.outrun(x, o)
	case HoldTask, Buggify, Intercept:
		r.schedule(x, o)
	case Race:
		r.arrangeRace(x, o)
	case Finalize:
		r.finalize(x)
	case Configure:
		x.reason = "no node acted on the request before the run ended"
		x.later(r.t.Configure(x.wish(r.topo)))
	default:
		if x.Kind.Corrupts() {
			x.reason = "no operation was hit, or the disks were empty, or were spared because a range was under-replicated or would have lost its quorum, or another disk was corrupt"
		}
		var effects []Effect
		for _, n := range r.victims(x) {
			effects = append(effects, r.t.Disk(n, x.diskFault()))
		}
		o.hold(effects)
	}
}

// victims are the endpoints of the only group.
func (r *Runner) victims(x *running) []string { return r.topo.group(x.Who[0], false) }

// hold makes the occurrence last as long as the effects.
func (o *occurrence) hold(effects []Effect) {
	o.heal = func() {
		for _, e := range effects {
			e.Heal()
		}
	}
	o.count = func() int64 {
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
