package sim

import (
	"math/rand/v2"
	"slices"

	"simulacrum/sim/env"
)

// Buggification forces a rare path on one machine until it is healed.
type Buggification struct {
	machine *Machine
	path    env.Probe
	rate    int64
	rand    *rand.Rand
	visits  int64
	root    int64 // the square root of visits, rounded down
	forced  int64
}

// Buggify makes env.Buggify return true for a share of the calls with the path, in millionths. With a
// rate of 0 the nth call has a chance of 1 in 1+√n, which suits rare and frequent paths alike.
func (m *Machine) Buggify(path env.Probe, rate int64) *Buggification {
	b := &Buggification{machine: m, path: path, rate: rate, rand: m.sim.Rand(m.name + "/" + string(path))}
	m.buggified = append(m.buggified, b)
	return b
}

// Count returns how often the path was forced.
func (b *Buggification) Count() int64 { return b.forced }

// Heal stops forcing the path.
func (b *Buggification) Heal() {
	b.machine.buggified = slices.DeleteFunc(b.machine.buggified, func(o *Buggification) bool { return o == b })
}

func (b *Buggification) draw() bool {
	if b.rate > 0 {
		return b.rand.Int64N(1_000_000) < b.rate
	}
	if b.visits++; (b.root+1)*(b.root+1) <= b.visits {
		b.root++
	}
	return b.rand.Int64N(1+b.root) == 0
}

// Buggify implements env.Hooks.
func (p *Proc) Buggify(path env.Probe) bool {
	for _, b := range p.machine.buggified {
		if b.path == path && p.alive && !p.sim.aside && b.draw() {
			b.forced++
			p.Probe(path)
			return true
		}
	}
	return false
}
