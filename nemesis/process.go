package nemesis

import (
	"slices"
	"strings"
	"time"
)

// The faults of processes and of their power supply.
const (
	Crash     Kind = 0
	CleanStop Kind = 1
	Pause     Kind = 2
	SlowCPU   Kind = 3
	PowerLoss Kind = 4
)

func init() {
	define(Crash, definition{
		name: "crash", family: Process, params: "stagger", lasting: true,
		doc:  "processes crash, keeping their unsynced writes, and restart when the fault ends",
		draw: (*catalogue).recurringOutage, weight: 2, atProbes: true, clients: true,
		apply: stopEach(Target.Crash), real: true,
		evidence: eachEndpoint,
		cost:     outage,
	})
	define(CleanStop, definition{
		name: "stop", family: Process, params: "stagger", lasting: true,
		doc:  "processes shut down cleanly, without transferring leases",
		draw: (*catalogue).cleanStop, weight: 1,
		apply: stopEach(Target.Stop), real: true,
		evidence: eachEndpoint,
		cost:     outage,
	})
	define(Pause, definition{
		name: "pause", family: Process, lasting: true,
		doc:  "processes freeze while their clocks keep running",
		draw: (*catalogue).recurringOutage, weight: 1, atProbes: true, clients: true,
		apply: (*Runner).pause, real: true,
		evidence: eachEndpoint,
		cost:     unresponsive,
	})
	define(SlowCPU, definition{
		name: "slow-cpu", family: Process, params: "factor", needs: "factor", lasting: true,
		doc:  "all computation is slower by a factor",
		draw: drawFactor(2, 4, 10, 50, 200), weight: 1,
		apply:    (*Runner).slow,
		evidence: eachEndpoint,
		cost:     slowdown(hopelessCPU),
	})
	define(PowerLoss, definition{
		name: "power-loss", family: Power, params: "stagger", lasting: true, nodes: true,
		doc:  "machines lose power at the same instant, and with it some of their unsynced writes",
		draw: (*catalogue).powerLoss, weight: 1, atProbes: true,
		apply:    (*Runner).cutPower,
		evidence: eachEndpoint,
		cost:     outage,
	})
}

var (
	// outage is the cost of a fault that ends processes.
	outage = &cost{disables: always[*force], down: true}
	// unresponsive is the cost of a fault whose targets may keep running, but do no work.
	unresponsive = &cost{disables: always[*force], down: true}
)

// slowdown returns the cost of a fault that disables its targets from the given factor on.
func slowdown(limit int64) *cost {
	return &cost{disables: func(x *force) bool { return x.Factor >= limit }}
}

// stopEach returns the effect of a fault that ends each victim with a method of the target. A member
// that is already down stays down with the others, so the outage of a place still happens as written.
func stopEach(stop func(Target, string) bool) applyFunc {
	return func(r *Runner, x *running, o *occurrence) {
		r.takeDown(x, o, "already down", func(names []string) []string {
			stopped := succeeded(names, func(name string) bool {
				alive := r.t.Alive(name)
				return stop(r.t, name) && alive
			})
			for _, name := range names {
				e := r.endpoint(name)
				ended := slices.Contains(stopped, name)
				if !ended && len(stopped) > 0 && !e.spare && !e.gone && !r.t.Alive(name) {
					o.record(evidence{item: name, standing: true})
					continue
				}
				o.recordAction(name, ended, "it was already down")
			}
			return stopped
		})
	}
}

// succeeded calls try for each name, and returns those for which it reported true.
func succeeded(names []string, try func(string) bool) (done []string) {
	for _, name := range names {
		if try(name) {
			done = append(done, name)
		}
	}
	return done
}

func (r *Runner) cutPower(x *running, o *occurrence) {
	r.takeDown(x, o, "already down", func(names []string) []string {
		alive := succeeded(names, r.t.Alive)
		for _, name := range names { // the disk of a crashed node loses its unsynced writes too
			o.recordAction(name, !r.endpoint(name).spare && !r.endpoint(name).gone, "it was not a member")
		}
		return alive[:min(len(alive), r.t.PowerLoss(names))]
	})
}

// takeDown ends processes and keeps them down. With a stagger, they go down and return one after
// another. stop returns the processes that it has ended, and whyNot describes the others.
func (r *Runner) takeDown(x *running, o *occurrence, whyNot string, stop func(names []string) []string) {
	var count int64
	var held []string
	over := false
	o.count = func() int64 { return count }
	down := func(names []string) {
		if over {
			return
		}
		for _, n := range names {
			r.endpoint(n).down++
		}
		held = append(held, names...)
		stopped := stop(names)
		count += int64(len(stopped))
		if len(stopped) == 0 {
			x.reason = strings.Join(names, ",") + " " + whyNot
		}
		if x.Stagger > 0 {
			r.turn(x, o, names[0], int64(len(stopped)))
		}
	}
	up := func(n string) {
		i := slices.Index(held, n)
		if i < 0 {
			return
		}
		held = slices.Delete(held, i, i+1)
		e := r.endpoint(n)
		if e.down--; e.down == 0 {
			r.launch(n)
		}
	}
	o.heal = func() {
		over = true
		for len(held) > 0 {
			up(held[0])
		}
	}
	names := r.victims(x)
	if x.Stagger == 0 {
		down(names)
		return
	}
	for i, n := range names {
		at := time.Duration(i) * x.Stagger
		if i == 0 {
			down(names[:1])
		} else {
			r.after(at, func() { down(names[i : i+1]) })
		}
		if x.For > 0 {
			r.after(at+x.For, func() { up(n) })
		}
	}
}

func (r *Runner) pause(x *running, o *occurrence) {
	var count int64
	names := r.victims(x)
	for _, n := range names {
		if r.endpoint(n).paused++; r.endpoint(n).paused == 1 && r.t.Pause(n) {
			count++
		}
	}
	r.present(x, o, names)
	x.reason = "already paused or down"
	o.count = func() int64 { return count }
	o.heal = func() {
		for _, n := range names {
			if r.endpoint(n).paused--; r.endpoint(n).paused == 0 {
				r.t.Resume(n)
			}
		}
	}
}

// slow slows processors, and measures how long events can have waited. Of overlapping faults the hardest holds.
func (r *Runner) slow(x *running, o *occurrence) {
	names := r.victims(x)
	o.count = r.present(x, o, names).Count
	set := func(e *endpoint) {
		e.longestBusy = max(e.longestBusy, r.t.LongestBusy(e.name))
		r.t.SetSpeed(e.name, slices.Max(append([]int64{1}, e.slow...)))
	}
	for _, n := range names {
		e := r.endpoint(n)
		e.slow = append(e.slow, x.Factor)
		if set(e); len(e.slow) == 1 {
			e.longestBusy = 0
		}
	}
	o.heal = func() {
		var longest time.Duration
		o.delay = func() time.Duration { return longest }
		for _, n := range names {
			e := r.endpoint(n)
			i := slices.Index(e.slow, x.Factor)
			e.slow = slices.Delete(e.slow, i, i+1)
			set(e)
			longest = max(longest, e.longestBusy)
		}
	}
}

func (g *catalogue) recurringOutage(f *Fault) {
	g.victims(f)
	g.repeat(f)
}

func (g *catalogue) cleanStop(f *Fault) {
	g.victims(f)
	if g.one(3) {
		g.rolling(f)
	}
}

func (g *catalogue) powerLoss(f *Fault) {
	f.Who = [][]string{g.blackout()}
	if len(f.Who[0]) > 1 && g.one(3) {
		f.Stagger = g.between(time.Millisecond, 2*time.Second)
	}
}

// rolling makes of a stop a rolling restart: of all nodes, or of one region's. Some
// leave a node no time to recover before the next one goes.
func (g *catalogue) rolling(f *Fault) {
	f.Who = [][]string{{"all"}}
	if g.one(3) {
		f.Who = [][]string{{"region:" + g.node().Region}}
	}
	f.For = g.between(50*time.Millisecond, 2*time.Second)
	f.Stagger = g.between(f.For/2, f.For+2*max(g.Election, time.Second))
}

// blackout draws who loses power together.
func (g *catalogue) blackout() []string {
	n := g.node()
	switch g.IntN(8) {
	case 0:
		return []string{n.Name}
	case 1:
		return []string{g.around(n)}
	case 2:
		return []string{"region:" + n.Region}
	case 3:
		return []string{"all"}
	}
	return g.several(2 + g.IntN(max(1, len(g.Model.Topology.Nodes)*2/3)))
}
