package sql

import (
	"fmt"
	"math/rand/v2"

	"simulacrum/db/keys"
	"simulacrum/nemesis"
)

// maxDivided is how many ranges a divider makes of the tables of one file.
const maxDivided = 48

// divider has the ranges of tables divide, and their leases move, while statements run: between them and in their midst.
type divider struct {
	world *world
	rng   *rand.Rand
	most  int // ranges that tables had at one time
}

func newDivider(w *world) *divider { return &divider{world: w, rng: w.stage.Sim.Rand("sql: divide")} }

// beside asks some range of a table to divide, or to be served by another node. It does so while the next statements run.
func (d *divider) beside() {
	if d == nil || d.rng.IntN(4) > 0 {
		return
	}
	tables := keys.Span{Key: keys.SystemEnd, EndKey: keys.ClientStart}
	var all []string
	for _, h := range d.world.newest() {
		if h.desc.Span().Overlaps(tables) {
			all = append(all, fmt.Sprintf("r%d", h.desc.RangeID))
		}
	}
	if d.most = max(d.most, len(all)); len(all) == 0 {
		return
	}
	f := nemesis.RangeFault{Kind: nemesis.Divide}
	if len(all) >= maxDivided || d.rng.IntN(3) == 0 {
		f.Kind = nemesis.MoveLease
	}
	d.world.stage.Cluster.Range(all[d.rng.IntN(len(all))], f)
}
