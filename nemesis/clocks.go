package nemesis

import (
	"slices"
	"time"
)

// jump draws how far a node's clock moves: close to as far as is allowed, or, if
// that is asked for, well beyond.
func (g *swarm) jump(name string) time.Duration {
	at := func(i int) time.Duration {
		if i < len(g.Model.Offsets) {
			return g.Model.Offsets[i]
		}
		return 0
	}
	var own, lo, hi time.Duration
	for i, n := range g.Model.Topology.Nodes {
		if n.Name == name {
			own = at(i)
		}
		if i == 0 {
			lo, hi = at(i), at(i)
		}
		lo, hi = min(lo, at(i)), max(hi, at(i))
	}
	room := lo + g.Model.MaxOffset - own // forward
	sign := time.Duration(1)
	if g.one(2) {
		room, sign = own-(hi-g.Model.MaxOffset), -1
	}
	share := pick(g.Rand, []time.Duration{100, 500, 750, 900, 990})
	if g.BeyondMaxOffset && g.one(2) {
		share = pick(g.Rand, []time.Duration{1_100, 2_000, 10_000})
	}
	return (sign * room * share / 1000).Truncate(time.Microsecond)
}

// moveClocks makes wall clocks jump; an offset jumps back when it heals. A step is over at
// once, and is felt until everything heals.
func (r *Runner) moveClocks(x *running, o *occurrence) {
	names := r.victims(x)
	if felt := r.present(x, names); x.Kind == ClockStep {
		x.later(felt)
	} else {
		o.count = felt.Count
	}
	for _, n := range names {
		r.t.StepClock(n, x.By)
		e := r.endpoint(n)
		if x.Kind == ClockStep {
			e.stepped = true
		} else {
			e.clock++
		}
	}
	if x.Kind == ClockOffset {
		o.heal = func() {
			for _, n := range names {
				r.t.StepClock(n, -x.By)
				r.settle(r.endpoint(n))
			}
		}
	}
}

// bendClocks changes the rate of clocks. When the rate is back, what was gained or
// lost is put right, as a time service would.
func (r *Runner) bendClocks(x *running, o *occurrence) {
	names := r.victims(x)
	o.count = r.present(x, names).Count
	bends := make([]*bend, len(names))
	for i, n := range names {
		e := r.endpoint(n)
		bends[i] = &bend{kind: x.Kind, ppm: x.PPM}
		e.clock++
		e.bends = append(e.bends, bends[i])
		r.rebend(e)
	}
	o.heal = func() {
		for i, n := range names {
			e := r.endpoint(n)
			at := slices.Index(e.bends, bends[i])
			e.bends = slices.Delete(e.bends, at, at+1)
			r.rebend(e)
			r.t.StepClock(n, -bends[i].gained)
			r.settle(e)
		}
	}
}

// bend is a fault that changes the rate of one clock.
type bend struct {
	kind   Kind
	ppm    int64
	gained time.Duration // by the clock, while this was the bend that acted
}

// harder reports that of two bends this is the one that acts: a clock that stands
// does not drift.
func (b *bend) harder(than *bend) bool {
	if b.kind != than.kind {
		return b.kind == ClockFreeze
	}
	return max(b.ppm, -b.ppm) > max(than.ppm, -than.ppm)
}

// rebend has of the bends in force the hardest act on the clock, of equal ones the
// latest, and it alone. What the clock gains or loses is put down to the one that acts:
// if each of two that overlap were to put right all of its time, a clock that stood
// would be sent into the future (scenario clocks-beyond-bounds, seed 47).
func (r *Runner) rebend(e *endpoint) {
	if b := e.acting; b != nil {
		passed := r.now() - e.bentAt
		if b.kind == ClockFreeze {
			b.gained -= passed
		} else {
			b.gained += passed / 1000 * time.Duration(b.ppm) / 1000
		}
		e.bending.Heal()
	}
	e.acting, e.bentAt = nil, r.now()
	for _, b := range e.bends {
		if e.acting == nil || !e.acting.harder(b) {
			e.acting = b
		}
	}
	switch {
	case e.acting == nil:
	case e.acting.kind == ClockFreeze:
		e.bending = r.t.FreezeClock(e.name)
	default:
		e.bending = r.t.DriftClock(e.name, e.acting.ppm)
	}
}

// strobe makes wall clocks jump by and back, again and again.
func (r *Runner) strobe(x *running, o *occurrence) {
	names := r.victims(x)
	var jumps int64
	away, healed := false, false
	x.reason = "no target was running"
	o.count = func() int64 { return jumps }
	flip := func() {
		by := x.By
		if away {
			by = -by
		}
		away = !away
		if slices.ContainsFunc(names, r.t.Alive) {
			jumps++
		}
		for _, n := range names {
			r.t.StepClock(n, by)
		}
	}
	var tick func()
	tick = func() {
		if !healed && !r.closed {
			flip()
			r.after(x.Period, tick)
		}
	}
	for _, n := range names {
		r.endpoint(n).clock++
	}
	tick()
	o.heal = func() {
		healed = true
		if away {
			flip()
		}
		for _, n := range names {
			r.settle(r.endpoint(n))
		}
	}
}

// settle notes that a clock fault healed. After the last, the clock stands exactly
// where it began, unless a step moved it: that lasts until HealAll.
func (r *Runner) settle(e *endpoint) {
	if e.clock--; e.clock == 0 && !e.stepped {
		r.goHome(e)
	}
}

func (r *Runner) goHome(e *endpoint) {
	if d := e.home - r.t.ClockOffset(e.name); d != 0 {
		r.t.StepClock(e.name, d)
	}
}

// skew bounds how far apart two nodes' wall clocks can be under these faults. A
// clock that drifts or stands may be anywhere between where it was and where the
// whole stretch takes it.
func (m Model) skew(in []*force) time.Duration {
	var lowest, highest time.Duration
	for i, n := range m.Topology.All() {
		var lo, hi time.Duration
		if i < len(m.Offsets) {
			lo, hi = m.Offsets[i], m.Offsets[i]
		}
		for _, x := range in {
			if x.Kind.Family() != Clock || !slices.Contains(x.who, n.Name) {
				continue
			}
			a, b := x.moves()
			if x.one {
				a, b = min(a, 0), max(b, 0)
			}
			lo, hi = lo+a, hi+b
		}
		if i == 0 {
			lowest, highest = lo, hi
		}
		lowest, highest = min(lowest, lo), max(highest, hi)
	}
	return highest - lowest
}

// moves bounds what a clock fault adds to a clock.
func (x force) moves() (lo, hi time.Duration) {
	length := x.to - x.from
	if x.For > 0 {
		length = min(length, x.For)
	}
	by := x.By
	switch x.Kind {
	case ClockStep, ClockOffset:
		if x.anyTime {
			if x.Kind == ClockStep {
				by *= time.Duration(x.Times)
			}
			return min(0, by), max(0, by)
		}
		return by, by
	case ClockDrift:
		by = length / 1000 * time.Duration(x.PPM) / 1000
	case ClockFreeze:
		by = -length
	}
	return min(0, by), max(0, by)
}
