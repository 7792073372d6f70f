package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// takeDown ends processes and keeps them down. With a stagger each goes down a while
// after the one before it, and comes back so long after it too.
func (r *Runner) takeDown(x *running, o *occurrence) {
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
		before := count
		if x.Kind == PowerLoss {
			count += int64(r.t.PowerLoss(names))
		} else {
			for _, n := range names {
				if x.Kind == Crash && r.t.Crash(n) || x.Kind == CleanStop && r.t.Stop(n) || x.Kind == DrainNode && r.t.Drain(n) || x.Kind == Upgrade && r.upgrade(n, x.Version) {
					count++
				}
			}
		}
		if count == before {
			x.reason = fmt.Sprintf("%s already down", strings.Join(names, ","))
			if x.Kind == Upgrade {
				x.reason = fmt.Sprintf("%s had no other version to run", strings.Join(names, ","))
			}
		}
		if x.Stagger > 0 {
			r.turn(x, o, names[0], count-before)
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

// slow slows processors. Of overlapping faults the hardest holds.
func (r *Runner) slow(x *running, o *occurrence) {
	names := r.victims(x)
	o.count = r.present(x, names).Count
	set := func(e *endpoint) { r.t.SetSpeed(e.name, slices.Max(append([]int64{1}, e.slow...))) }
	for _, n := range names {
		e := r.endpoint(n)
		e.slow = append(e.slow, x.Factor)
		set(e)
	}
	o.heal = func() {
		for _, n := range names {
			e := r.endpoint(n)
			i := slices.Index(e.slow, x.Factor)
			e.slow = slices.Delete(e.slow, i, i+1)
			set(e)
		}
	}
}

// rolling makes of a stop a rolling restart: of all nodes, or of one region's. Some
// leave a node no time to recover before the next one goes.
func (g *swarm) rolling(f *Fault) {
	f.Who = [][]string{{"all"}}
	if g.one(3) {
		f.Who = [][]string{{"region:" + g.node().Region}}
	}
	f.For = g.between(50*time.Millisecond, 2*time.Second)
	f.Stagger = g.between(f.For/2, f.For+2*max(g.Election, time.Second))
}

// blackout draws who loses power together.
func (g *swarm) blackout() []string {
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

// Paused lists when the plan has clients paused, by name. A plan that was made of what
// happened waits for no probe, and knows all of them.
func (p *Plan) Paused(m Model) map[string][]Span {
	all := map[string][]Span{}
	for _, f := range p.Faults {
		if f.Kind != Pause || f.At.Probe != "" {
			continue
		}
		for _, x := range m.forces(f) {
			for _, who := range x.who {
				if slices.ContainsFunc(m.Topology.Clients, func(c Place) bool { return c.Name == who }) {
					all[who] = append(all[who], Span{From: x.from, To: x.to})
				}
			}
		}
	}
	return all
}
