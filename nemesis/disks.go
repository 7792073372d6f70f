package nemesis

import (
	"fmt"
	"slices"
	"time"
)

// MaxDisks is the largest number of disks of one node.
const MaxDisks = 8

// usualUnreadable is the default number of unreadable sectors.
const usualUnreadable = 8

// sectorKinds are the faults below the file system. Swarm draws them only if Bounds.Kinds names
// them, because most systems do not claim to survive them. Nothing assigns to it.
var sectorKinds = [...]Kind{LostWrite, MisdirectedWrite, MisdirectedRead, UnreadableSectors}

// Corrupts is like Kind.Corrupts.
func (k DiskKind) Corrupts() bool { return k >= DiskRot }

// diskFault returns what a fault of the family Disk does to each of its nodes.
func (f Fault) diskFault() DiskFault {
	d := DiskFault{Factor: f.Factor, Rate: f.Rate, Sectors: f.Sectors, Disk: int(f.Disk)}
	d.Kind = map[Kind]DiskKind{
		SlowDisk: DiskSlow, StallDisk: DiskStall, FullDisk: DiskFull, WriteError: DiskWriteError, SyncError: DiskSyncError,
		ReadError: DiskReadError, BitRot: DiskRot, LostWrite: DiskLostWrite, MisdirectedWrite: DiskMisdirectedWrite,
		MisdirectedRead: DiskMisdirectedRead, UnreadableSectors: DiskUnreadable,
	}[f.Kind]
	if d.Sectors == 0 {
		if d.Sectors = usualRot; f.Kind == UnreadableSectors {
			d.Sectors = usualUnreadable
		}
	}
	return d
}

// checkDisk returns an error if the fault names a disk that one of its nodes does not have.
func (f Fault) checkDisk(topo Topology) error {
	if f.Disk == 0 {
		return nil
	}
	targets := f.Targets(topo)
	for _, p := range topo.All() {
		if n := max(p.Disks, 1); int(f.Disk) > n && slices.Contains(targets, p.Name) {
			return fmt.Errorf("%s: %s has no disk %d: set disks in its region, or use disk=1 to %d", f, p.Name, f.Disk, n)
		}
	}
	return nil
}

// pickDisk limits most disk faults of nodes with several disks to one of them. It draws nothing if
// a target has only one.
func (g *swarm) pickDisk(f *Fault) {
	if f.Kind.Family() != Disk {
		return
	}
	disks, targets := MaxDisks, f.Targets(g.Model.Topology)
	for _, p := range g.Model.Topology.All() {
		if slices.Contains(targets, p.Name) {
			disks = min(disks, p.Disks)
		}
	}
	if disks > 1 && len(targets) > 0 && !g.one(5) {
		f.Disk = 1 + g.Int64N(int64(disks))
	}
}

// sectorFaults draws the faults below the file system. Half of them are followed by a restart,
// because only recovery reads the logs and the manifest.
func (g *swarm) sectorFaults() {
	named := slices.DeleteFunc(slices.Clone(sectorKinds[:]), func(k Kind) bool { return !slices.Contains(g.Kinds, k) })
	if len(named) == 0 || !slices.Contains(g.Families, Disk) {
		return
	}
	victim := g.node().Name // a second node would often exceed the budget
	for range 1 + g.IntN(2) {
		if g.one(4) {
			victim = g.node().Name
		}
		f := Fault{Kind: pick(g.Rand, named), Who: [][]string{{victim}}, Times: 1, For: time.Second + g.length()}
		f.At.T = g.From + g.below(g.To-g.From)
		switch f.Kind {
		case UnreadableSectors:
			f.Sectors = pick(g.Rand, []int64{1, 4, 30})
		case MisdirectedRead: // reads of files are much rarer than syncs
			f.Rate = pick(g.Rand, []int64{20_000, 100_000, 300_000, 1_000_000})
		default:
			f.Rate = pick(g.Rand, []int64{5_000, 30_000, 200_000, 1_000_000})
		}
		g.pickDisk(&f)
		if g.accept(f) && g.one(2) {
			restart := Fault{Kind: pick(g.Rand, []Kind{Crash, PowerLoss}), Who: f.Who, Times: 1, For: g.between(0, time.Second)}
			restart.At.T = f.At.T + g.below(f.For)
			g.accept(restart)
		}
	}
}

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
