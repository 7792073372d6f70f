package nemesis

import "slices"

// usualRot is in how many sectors of a disk a bit flips. It takes some for one of them to matter:
// much of what a disk holds is never read again.
const usualRot = 16

// rots has disks rot, where a node whose disk is replaced finds its copies made anew. They are
// drawn last, and apart from other faults of disks, so that a seed has the others as it had them
// before there was rot.
func (g *swarm) rots(on []Family) {
	if !slices.Contains(on, Disk) || len(g.Model.Copies) == 0 || g.one(2) {
		return
	}
	for range 1 + g.IntN(2) {
		f := Fault{Kind: BitRot, Who: [][]string{{g.node().Name}}, Times: 1, For: g.length()}
		f.At.T = g.From + g.below(g.To-g.From)
		if g.one(3) {
			f.Sectors = pick(g.Rand, []int64{1, 4, 100, 1000})
		}
		g.pickDisk(&f)
		g.accept(f)
	}
}
