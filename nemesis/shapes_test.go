package nemesis

import (
	"slices"
	"testing"
	"time"
)

func shapeBounds() Bounds {
	b := bounds(threeRegions)
	b.Failover, b.MinAvailable = 12*time.Second, 0
	b.Model.Copies, b.Model.Repair = []Copies{{N: 3}}, 10*time.Second
	return b
}

func TestOneAtATime(t *testing.T) {
	b, drawn := shapeBounds(), map[Kind]bool{}
	for seed := range uint64(300) {
		p, end := OneAtATime.DrawExtended(stream(seed), b)
		m, calmUntil := b.Model, b.From
		m.End = end
		for _, f := range p.Faults {
			drawn[f.Kind] = true
			isShort := !f.Kind.isMomentary() && f.For <= b.Failover
			if f.At.T < calmUntil || isShort || f.Times > 1 {
				t.Fatalf("%s is short, or not alone, in\n%s", f, p)
			}
			calmUntil = f.At.T + max(f.For, b.Failover) + b.Failover/2
		}
		if len(p.Faults) < 2 || calmUntil > end {
			t.Fatalf("the window ends at %v:\n%s", end, p)
		}
		if f := p.Faults[0]; !p.Budget(m).Available(f.At.T) {
			t.Fatalf("%s leaves no majority", f)
		}
	}
	for _, k := range newCatalogue(nil, b).allowedKinds(Kinds()...) {
		removesNode := k == Decommission || k == LoseDisk // the topology has none to spare
		if kinds[k].weight > 0 && k.Drawable(b.Model) && !removesNode && !drawn[k] {
			t.Errorf("%s was never drawn", k)
		}
	}
}

func isStaggeredBeyond(f Fault, b Bounds) bool {
	return f.Stagger > 0 && f.LastStart(b.Model.Topology, f.EarliestStart())+f.For > b.To
}

func TestLasting(t *testing.T) {
	b := shapeBounds()
	b.Families = []Family{Process, Power, Network, Disk}
	b.Model.Copies = nil // no disk is lost permanently
	for seed := range uint64(40) {
		p, end := Lasting.DrawExtended(stream(seed), b)
		rest := &Plan{Faults: slices.DeleteFunc(slices.Clone(p.Faults), func(f Fault) bool { return f.At.T < b.To })}
		storm := Swarm(stream(seed), b)
		storm.Faults = slices.DeleteFunc(storm.Faults, func(f Fault) bool { return isStaggeredBeyond(f, b) })
		if len(rest.Faults) == 0 || len(p.Faults) != len(storm.Faults)+len(rest.Faults) {
			t.Fatalf("got\n%swant more faults after the storm\n%s", p, storm)
		}
		m := b.Model
		m.End = end
		if rest.Faults[0].For < 2*time.Minute || !rest.Budget(m).Available(end-time.Second) {
			t.Fatalf("these faults are short, or leave no majority:\n%s", rest)
		}
		if slices.ContainsFunc(p.Faults, func(f Fault) bool { return kinds[f.Kind].lasting && f.For == 0 }) {
			t.Fatalf("a fault of the storm never heals:\n%s", p)
		}
	}
}

func TestStaggeredFaultsEndWithTheStorm(t *testing.T) {
	b := shapeBounds()
	b.Families = []Family{Process}
	for seed := range uint64(200) {
		p, _ := Lasting.DrawExtended(stream(seed), b)
		for _, f := range p.Faults {
			if isStaggeredBeyond(f, b) {
				t.Fatalf("seed %d: %s outlasts the storm, which ends at %v", seed, f, b.To)
			}
		}
	}
}
