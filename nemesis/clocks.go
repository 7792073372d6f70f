package nemesis

import (
	"cmp"
	"slices"
	"time"
)

// The faults of clocks.
const (
	ClockStep   Kind = 8
	ClockOffset Kind = 9
	ClockDrift  Kind = 10
	ClockStrobe Kind = 11
	ClockFreeze Kind = 12
)

func init() {
	define(ClockStep, definition{
		name: "clock-step", family: Clock, params: "by", needs: "by",
		doc:  "wall clocks jump, and are corrected when all faults heal",
		draw: (*catalogue).clockJump, weight: 1,
		apply: (*Runner).moveClocks, real: true,
		evidence: eachEndpoint,
		cost:     &cost{forces: Model.untilHealed, skews: stepSkew},
	})
	define(ClockOffset, definition{
		name: "clock-offset", family: Clock, params: "by", needs: "by", lasting: true,
		doc:  "wall clocks jump, and jump back when the fault ends",
		draw: (*catalogue).clockJump, weight: 1,
		apply: (*Runner).moveClocks, real: true,
		evidence: eachEndpoint,
		cost:     &cost{skews: offsetSkew},
	})
	define(ClockDrift, definition{
		name: "clock-drift", family: Clock, params: "ppm", needs: "ppm", lasting: true,
		doc:  "clocks run fast or slow, in parts per million",
		draw: (*catalogue).clockDrift, weight: 1,
		apply:    (*Runner).bendClocks,
		evidence: eachEndpoint,
		cost:     &cost{skews: driftSkew},
	})
	define(ClockStrobe, definition{
		name: "clock-strobe", family: Clock, params: "by period", needs: "by period", lasting: true,
		doc:  "wall clocks jump back and forth once per period",
		draw: (*catalogue).clockStrobe, weight: 1,
		apply: (*Runner).strobe, real: true,
		evidence: eachEndpoint,
		cost:     &cost{skews: strobeSkew},
	})
	define(ClockFreeze, definition{
		name: "clock-freeze", family: Clock, lasting: true,
		doc:  "wall clocks stop",
		draw: (*catalogue).clockFreeze, weight: 1,
		apply:    (*Runner).bendClocks,
		evidence: eachEndpoint,
		cost:     &cost{skews: freezeSkew},
	})
}

// oneClock draws the node whose clock is wrong.
func (g *catalogue) oneClock(f *Fault) {
	g.some() // unused, but without this draw every seed would get another plan
	g.oneNode(f)
}

func (g *catalogue) clockJump(f *Fault) {
	g.oneClock(f)
	f.By = g.jump(f.Who[0][0])
}

func (g *catalogue) clockStrobe(f *Fault) {
	g.clockJump(f)
	f.Period = g.between(5*time.Millisecond, time.Second)
}

func (g *catalogue) clockDrift(f *Fault) {
	g.oneClock(f)
	f.PPM = pick(g.Rand, []int64{200, 5_000, 20_000, 100_000})
	if g.one(2) {
		f.PPM = -f.PPM
	}
}

func (g *catalogue) clockFreeze(f *Fault) {
	g.oneClock(f)
	if !g.BeyondMaxOffset { // a frozen clock falls behind by the fault's duration
		f.For = g.between(time.Millisecond, max(g.Model.MaxOffset, 2*time.Millisecond))
	}
}

// jump draws how far a node's clock moves: close to as far as is allowed, or, if
// that is asked for, well beyond.
func (g *catalogue) jump(name string) time.Duration {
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
	if felt := r.present(x, o, names); x.Kind == ClockStep {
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
	o.count = r.present(x, o, names).Count
	bends := make([]*bend, len(names))
	for i, n := range names {
		e := r.endpoint(n)
		bends[i] = &bend{kind: x.Kind, ppm: x.PPM}
		e.clock++
		e.bends = append(e.bends, bends[i])
		r.rebend(e)
		ran := o.evidence[i].count
		o.evidence[i].count = func() int64 { return min(ran(), bends[i].turns) }
		o.evidence[i].whyNot += ", or a stronger fault controlled its clock"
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
	turns  int64         // how often it became the bend that acts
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
	if e.acting == nil {
		return
	}
	e.acting.turns++
	if e.acting.kind == ClockFreeze {
		e.bending = r.t.FreezeClock(e.name)
	} else {
		e.bending = r.t.DriftClock(e.name, e.acting.ppm)
	}
}

// strobe makes wall clocks jump by and back, again and again.
func (r *Runner) strobe(x *running, o *occurrence) {
	names := r.victims(x)
	var jumps int64
	away, healed := false, false
	r.present(x, o, names)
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
			if x.Kind.cost().skews == nil || !slices.Contains(x.who, n.Name) {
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

// moves returns bounds on what a clock fault adds to a clock.
func (x force) moves() (lo, hi time.Duration) { return x.Kind.cost().skews(x) }

// length returns the longest time for which one repetition is active.
func (x force) length() time.Duration { return min(x.to-x.from, cmp.Or(x.For, x.to)) }

func fromZeroTo(d time.Duration) (lo, hi time.Duration) { return min(0, d), max(0, d) }

func stepSkew(x force) (lo, hi time.Duration) {
	if x.anyTime { // one force stands for all repetitions, which add up
		return fromZeroTo(x.By * time.Duration(x.Times))
	}
	return x.By, x.By
}

func offsetSkew(x force) (lo, hi time.Duration) {
	if x.anyTime {
		return fromZeroTo(x.By)
	}
	return x.By, x.By
}

func driftSkew(x force) (lo, hi time.Duration) {
	return fromZeroTo(x.length() / 1000 * time.Duration(x.PPM) / 1000)
}

func strobeSkew(x force) (lo, hi time.Duration) { return fromZeroTo(x.By) }

func freezeSkew(x force) (lo, hi time.Duration) { return fromZeroTo(-x.length()) }

// untilHealed returns the forces of a fault whose effect stays until the fault window ends.
func (m Model) untilHealed(whole force) []force {
	all := m.whileActive(whole)
	for i := range all {
		all[i].to = m.End
	}
	return all
}
