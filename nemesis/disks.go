package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// The faults of disks.
const (
	SlowDisk          Kind = 13
	StallDisk         Kind = 14
	FullDisk          Kind = 15
	WriteError        Kind = 16
	SyncError         Kind = 17
	ReadError         Kind = 33
	BitRot            Kind = 34
	LostWrite         Kind = 36
	MisdirectedWrite  Kind = 37
	MisdirectedRead   Kind = 38
	UnreadableSectors Kind = 39
)

func init() {
	define(SlowDisk, definition{
		name: "disk-slow", family: Disk, params: "factor", needs: "factor", lasting: true, nodes: true,
		doc:  "syncs are slower by a factor; reads and writes are not",
		draw: drawFactor(slowDiskFactors...), weight: 1,
		apply: onDisks(DiskSlow), cost: slowdown(hopelessDisk),
		evidence: eachEndpoint,
	})
	define(StallDisk, definition{
		name: "disk-stall", family: Disk, lasting: true, nodes: true,
		doc:  "no sync completes until the fault ends; reads and writes continue",
		draw: (*catalogue).victims, weight: 1,
		apply: onDisks(DiskStall), cost: unresponsive,
		evidence: eachEndpoint,
	})
	define(FullDisk, definition{
		name: "disk-full", family: Disk, lasting: true, nodes: true,
		doc:  "writes that need space fail",
		draw: (*catalogue).victims, weight: 1,
		apply: onDisks(DiskFull), cost: unresponsive,
		evidence: eachEndpoint,
	})
	define(WriteError, definition{
		name: "disk-write-error", family: Disk, params: "rate", needs: "rate", lasting: true, nodes: true,
		doc:  "a share of writes fails",
		draw: (*catalogue).diskErrors, weight: 1,
		apply: onDisks(DiskWriteError), ioErrors: true, cost: unresponsive,
		evidence: eachEndpoint,
	})
	define(SyncError, definition{
		name: "disk-sync-error", family: Disk, params: "rate", needs: "rate", lasting: true, nodes: true,
		doc:  "a share of syncs fails, and their data may be lost",
		draw: (*catalogue).diskErrors, weight: 1,
		apply: onDisks(DiskSyncError), ioErrors: true, cost: unresponsive,
		evidence: eachEndpoint,
	})
	define(ReadError, definition{
		name: "disk-read-error", family: Disk, params: "rate", needs: "rate", lasting: true, nodes: true,
		doc:  "a share of file reads fails",
		draw: (*catalogue).diskErrors, weight: 1,
		apply: onDisks(DiskReadError), ioErrors: true, cost: unresponsive,
		evidence: eachEndpoint,
	})
	define(BitRot, definition{
		name: "bit-rot", family: Disk, params: "sectors", lasting: true, nodes: true, named: true,
		doc:   "one bit flips in each of several sectors (default 16); a node that detects it exits; detected or not, the disk is replaced by an empty one when the fault ends",
		draw:  (*catalogue).rottenSectors,
		apply: onSectors(DiskRot, usualRot), cost: corruption,
		evidence: eachEndpoint,
	})
	define(LostWrite, definition{
		name: "disk-lost-write", family: Disk, params: "rate", needs: "rate", lasting: true, nodes: true, named: true,
		doc:  "a share of syncs succeeds without storing its data; the disk is replaced as after bit-rot; drawn only if kinds names it",
		draw: (*catalogue).syncRate, onRequest: true,
		apply: onDisks(DiskLostWrite), losesWrites: true, cost: corruption,
		evidence: eachEndpoint,
	})
	define(MisdirectedWrite, definition{
		name: "disk-misdirected-write", family: Disk, params: "rate", needs: "rate", lasting: true, nodes: true, named: true,
		doc:  "a share of syncs stores one sector over another; the disk is replaced as after bit-rot; drawn only if kinds names it",
		draw: (*catalogue).syncRate, onRequest: true,
		apply: onDisks(DiskMisdirectedWrite), losesWrites: true, cost: corruption,
		evidence: eachEndpoint,
	})
	define(MisdirectedRead, definition{
		name: "disk-misdirected-read", family: Disk, params: "rate", needs: "rate", lasting: true, nodes: true, named: true,
		doc:  "a share of reads returns bytes from another place; the disk is replaced as after bit-rot; drawn only if kinds names it",
		draw: (*catalogue).readRate, onRequest: true,
		apply: onDisks(DiskMisdirectedRead), losesWrites: true, cost: corruption,
		evidence: eachEndpoint,
	})
	define(UnreadableSectors, definition{
		name: "disk-unreadable", family: Disk, params: "sectors", lasting: true, nodes: true, named: true,
		doc:  "reads of several sectors (default 8) fail; the disk is replaced as after bit-rot; drawn only if kinds names it",
		draw: (*catalogue).unreadableSectors, onRequest: true,
		apply: onSectors(DiskUnreadable, usualUnreadable), ioErrors: true, cost: corruption,
		evidence: eachEndpoint,
	})
}

// corruption is the cost of a fault that damages data. The disk counts as lost.
var corruption = &cost{forces: Model.untilRepaired, disables: always[*force], changes: (*census).loseDisks, down: true, corrupts: true}

var slowDiskFactors = []int64{3, 10, 50, 300}

func (g *catalogue) diskErrors(f *Fault) {
	g.victims(f)
	f.Rate = pick(g.Rand, []int64{1_000, 10_000, 100_000, 1_000_000})
}

// The kinds that corrupt data draw only their parameters: sectorFaults and rots choose the victim.

func (g *catalogue) syncRate(f *Fault) {
	f.Rate = pick(g.Rand, []int64{5_000, 30_000, 200_000, 1_000_000})
}

// readRate draws higher rates than syncRate, because reads of files are much rarer than syncs.
func (g *catalogue) readRate(f *Fault) {
	f.Rate = pick(g.Rand, []int64{20_000, 100_000, 300_000, 1_000_000})
}

func (g *catalogue) unreadableSectors(f *Fault) { f.Sectors = pick(g.Rand, []int64{1, 4, 30}) }

func (g *catalogue) rottenSectors(f *Fault) {
	if g.one(3) {
		f.Sectors = pick(g.Rand, []int64{1, 4, 100, 1000})
	}
}

// MaxDisks is the largest number of disks of one node.
const MaxDisks = 8

// usualUnreadable is the default number of unreadable sectors.
const usualUnreadable = 8

// sectorKinds returns the faults that silently damage sectors or files. Swarm draws them only if
// Bounds.Kinds names them, because most systems do not claim to survive them.
func sectorKinds() []Kind {
	return slices.DeleteFunc(AllKinds(), func(k Kind) bool { return k.Family() != Disk || !kinds[k].onRequest })
}

// Corrupts is like Kind.Corrupts.
func (k DiskKind) Corrupts() bool { return k >= DiskRot }

// onDisks returns the effect of a fault that makes the disks of its victims misbehave until it heals.
func onDisks(kind DiskKind) applyFunc { return onSectors(kind, usualRot) }

// onSectors is like onDisks, with a default for the number of sectors.
func onSectors(kind DiskKind, sectors int64) applyFunc {
	return func(r *Runner, x *running, o *occurrence) {
		fault := DiskFault{Kind: kind, Factor: x.Factor, Rate: x.Rate, Sectors: cmp.Or(x.Sectors, sectors), Disk: int(x.Disk), Force: !x.maySpare()}
		if x.Kind.Corrupts() {
			x.reason = "no operation was hit, or the disks were empty"
		}
		var effects []Effect
		for _, name := range r.victims(x) {
			effect := r.t.Disk(name, fault)
			effects = append(effects, effect)
			// Bit rot happens at once. The other faults wait for operations.
			e := evidence{item: name, count: effect.Count, standing: kind != DiskRot && !r.endpoint(name).spare, whyNot: "its disk was empty"}
			if why, ok := effect.(Spared); ok {
				x.reason = string(why)
				e.standing, e.whyNot = false, x.reason
			}
			o.record(e)
		}
		o.hold(effects)
	}
}

// Spared is the Effect of a DiskFault that the target did not apply. Its value is the reason.
type Spared string

// Heal implements Effect.
func (Spared) Heal() {}

// Count implements Effect.
func (Spared) Count() int64 { return 0 }

// checkDisk returns an error if the fault names a disk that one of its nodes does not have.
func (f Fault) checkDisk(topo Topology) error {
	if f.Disk == 0 {
		return nil
	}
	targets := f.Targets(topo)
	places := topo.All()
	if !f.Drawn {
		places = append(places, topo.Applications...)
	}
	for _, p := range places {
		if n := max(p.Disks, 1); int(f.Disk) > n && slices.Contains(targets, p.Name) {
			return fmt.Errorf("%s: %s has no disk %d: set disks in its region, or use disk=1 to %d", f, p.Name, f.Disk, n)
		}
	}
	return nil
}

// pickDisk limits most disk faults of nodes with several disks to one of them. It draws nothing if
// a target has only one.
func (g *catalogue) pickDisk(f *Fault) {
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

// sectorFaults draws the faults of sectorKinds. Half of them are followed by a restart,
// because only recovery reads the logs and the manifest.
func (g *swarm) sectorFaults() {
	named := slices.DeleteFunc(sectorKinds(), func(k Kind) bool { return !slices.Contains(g.Kinds, k) })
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
		kinds[f.Kind].draw(&g.catalogue, &f)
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
		kinds[f.Kind].draw(&g.catalogue, &f)
		g.pickDisk(&f)
		g.accept(f)
	}
}
