package nemesis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/sim/env"
)

// Fault is one line of a plan: when, what, on whom, how long, and how hard. It
// prints, and the line parses back to an equal Fault.
//
//	at T+12.500s partition halves n1,n2|n3,c1 for 4s mode=hold
//	at T+3.000s power-loss region:us-east for 5s stagger=20ms
//	at probe "append written, before sync" n3 #4 crash for 2s
//	at probe "append written, before sync" any #4 crash for 500ms times=6 every=2s
//	at T+8.000s crash n2 for 500ms times=6 every=2s
//	at T+5.000s stop all for 1s stagger=4s
//	at T+9.000s lease-transfer r3,r4 to=n5
//	at T+9.000s leader-transfer all times=40 every=200ms
//	at T+9.000s split r3
//	at T+9.000s move-replica r3 to=n5
//	at T+20.000s lose-disk n4
//	at T+30.000s add-node n10,n11 stagger=2s
//	at T+30.000s configure region:us-west copies=5
//	at wait "latch" any #3 on r2 hold for 2s until probe "split applied"
//	at probe "*" any #2 after T+9.000s partition halves role:leader|role:others for 3s
//	at T+5.000s buggify all for 20s path=lose-answer
//	at T+5.000s intercept n2 for 3s mode=hold messages=snapshot
//	at wait "latch" any #3 race for 2s event=split linger=100ms
type Fault struct {
	At   Trigger
	Kind Kind
	// Shape is set for Partition alone.
	Shape Shape
	// Who is one or more groups of endpoints; what a group means is up to the kind
	// and shape. An entry is a name, "region:R", "zone:R/Z", "rack:R/Z/K", "program:P" or "all". In network
	// faults a place takes in the clients that stand there. In faults of ranges an
	// entry may be a range, such as "r3"; a node or place stands for the ranges of
	// which it holds the lease at that moment. In AddNode an entry names a spare, or the
	// place where some stand. In Configure the group stands for the region of its first node,
	// and all for none. At a probe that any node may reach, Who is Any for whoever
	// reached it. An entry such as "role:leader" is the node that has that role when the fault begins.
	Who [][]string
	// For is how long it lasts. 0: until the fault window ends.
	For time.Duration
	// Times is how often it is done, at least 1, with Every from start to start. At a
	// probe each time waits for the first visit that is no sooner than Every.
	Times int
	Every time.Duration

	Stagger time.Duration // Crash, CleanStop, PowerLoss, DrainNode, AddNode: from one node's loss, and return, to the next one's
	Mode    CutMode       // Partition
	Link    LinkFault     // Degrade
	Factor  int64         // SlowCPU, SlowDisk: how many times slower
	Rate    int64         // errors of disks, lost and misdirected operations: share of operations, ppm
	By      time.Duration // ClockStep, ClockOffset, ClockStrobe
	PPM     int64         // ClockDrift: millionths that the clocks gain
	Period  time.Duration // ClockStrobe: from one jump to the next
	Sectors int64         // BitRot, UnreadableSectors: how many are damaged; 0: the default
	Copies  int64         // Configure: of each range, wherever they are; 0: as many as there are
	Survive string        // Configure: zone or region, whichever may be lost; "": nobody says
	To      string        // LeaseTransfer, LeaderTransfer, ForcedElection, MoveReplica: the node that takes over; "": the next in turn
	Version int64         // Upgrade: from 1; 0: the next one
	Disk    int64         // faults of disks: which disk of each node, from 1; 0: all

	Until    env.Probe // HoldTask: it ends early when this probe is reached on the same range
	Path     string    // Buggify: the path's probe, without env.BuggifyPrefix
	Messages string    // Intercept: the kind's probe, without env.MessagePrefix

	Event    string        // Race: the event that happens while the task is held
	Linger   time.Duration // Race: how long it lasts after the event
	Priority int64         // Race: if set, it ends the races of lower priority, and keeps others from beginning
}

// Trigger says when a fault begins: at a time, or when an endpoint reaches a
// probe.
type Trigger struct {
	T time.Duration // since the run began

	Probe env.Probe // if not empty, T is 0
	Node  string    // who reaches it, or Any
	Nth   int64     // at which of its visits, from 1

	After time.Duration // visits count from this time on
	Range string        // only visits on this range count, such as "r3", or on Any; "": all
	Delay time.Duration // from the visit to the beginning of the fault
}

// Any stands for whichever node reaches a probe: as the trigger's node it counts the visits
// of all nodes, and as the fault's only victim it is the node that is there at that moment.
// Many points matter where a lease or a leader is, and that nobody knows beforehand.
const Any = "any"

// hitsAny reports that the fault's victim is whoever will reach the probe.
func (f Fault) hitsAny() bool {
	return f.At.Node == Any && len(f.Who) == 1 && slices.Equal(f.Who[0], []string{Any})
}

// as returns the fault as it was done in one repetition.
func (f Fault) as(h Hit) Fault {
	switch {
	case h.Who != nil:
		f.Who = h.Who
	case f.hitsAny():
		f.Who = [][]string{{h.Node}}
	}
	return f
}

// The kinds of faults.
const (
	Crash Kind = iota
	CleanStop
	Pause
	SlowCPU
	PowerLoss
	Partition
	Degrade
	Reset
	ClockStep
	ClockOffset
	ClockDrift
	ClockStrobe
	ClockFreeze
	SlowDisk
	StallDisk
	FullDisk
	WriteError
	SyncError
	LeaseTransfer
	LeaderTransfer
	ForcedElection
	TruncateLog
	SplitRange
	AddNode
	DrainNode
	Decommission
	ReplaceNode
	LoseDisk
	MergeRanges
	MoveReplica
	ScatterRange
	NeedSnapshot
	Configure
	ReadError
	BitRot
	Upgrade
	LostWrite
	MisdirectedWrite
	MisdirectedRead
	UnreadableSectors
	HoldTask
	Buggify
	Intercept
	Race
	Finalize
	numKinds
)

// kindInfo is the grammar of a kind.
type kindInfo struct {
	name     string
	family   Family
	min, max int    // groups
	params   string // names of parameters it takes, space-separated
	needs    string // of those, the ones it cannot do without
	lasting  bool   // it may have a duration
	asks     bool   // it asks something of ranges: groups may name ranges
	nodes    bool   // clients have nothing that it could break
	doc      string // what happens, in a few words
}

// kinds is the grammar, by Kind. Nothing assigns to it.
var kinds = [numKinds]kindInfo{
	Crash:       {name: "crash", family: Process, min: 1, max: 1, params: "stagger", lasting: true, doc: "processes crash, keeping their unsynced writes, and restart when the fault ends"},
	CleanStop:   {name: "stop", family: Process, min: 1, max: 1, params: "stagger", lasting: true, doc: "processes shut down cleanly, without transferring leases"},
	Pause:       {name: "pause", family: Process, min: 1, max: 1, lasting: true, doc: "processes freeze while their clocks keep running"},
	SlowCPU:     {name: "slow-cpu", family: Process, min: 1, max: 1, params: "factor", needs: "factor", lasting: true, doc: "all computation is slower by a factor"},
	PowerLoss:   {name: "power-loss", family: Power, min: 1, max: 1, params: "stagger", lasting: true, nodes: true, doc: "machines lose power at the same instant, and some of their unsynced writes"},
	Partition:   {name: "partition", family: Network, min: 1, max: many, params: "mode", lasting: true, doc: "groups cannot reach each other; other shapes are majority-ring, bridge, one-way, isolate and partial; held messages arrive after healing, others are dropped"},
	Degrade:     {name: "degrade", family: Network, min: 1, max: 2, params: "loss dup reorder corrupt delay jitter bandwidth", lasting: true, doc: "links between two groups, or between one and all others, degrade in one or more of these ways"},
	Reset:       {name: "reset", family: Network, min: 1, max: 2, doc: "connections between two groups, or between one and all others, are reset"},
	ClockStep:   {name: "clock-step", family: Clock, min: 1, max: 1, params: "by", needs: "by", doc: "wall clocks jump, and are corrected when all faults heal"},
	ClockOffset: {name: "clock-offset", family: Clock, min: 1, max: 1, params: "by", needs: "by", lasting: true, doc: "wall clocks jump, and jump back when the fault ends"},
	ClockDrift:  {name: "clock-drift", family: Clock, min: 1, max: 1, params: "ppm", needs: "ppm", lasting: true, doc: "clocks run fast or slow, in parts per million"},
	ClockStrobe: {name: "clock-strobe", family: Clock, min: 1, max: 1, params: "by period", needs: "by period", lasting: true, doc: "wall clocks jump back and forth once per period"},
	ClockFreeze: {name: "clock-freeze", family: Clock, min: 1, max: 1, lasting: true, doc: "wall clocks stop"},
	SlowDisk:    {name: "disk-slow", family: Disk, min: 1, max: 1, params: "factor", needs: "factor", lasting: true, nodes: true, doc: "disk operations are slower by a factor"},
	StallDisk:   {name: "disk-stall", family: Disk, min: 1, max: 1, lasting: true, nodes: true, doc: "no disk operation completes until the fault ends"},
	FullDisk:    {name: "disk-full", family: Disk, min: 1, max: 1, lasting: true, nodes: true, doc: "writes that need space fail"},
	WriteError:  {name: "disk-write-error", family: Disk, min: 1, max: 1, params: "rate", needs: "rate", lasting: true, nodes: true, doc: "a share of writes fails"},
	SyncError:   {name: "disk-sync-error", family: Disk, min: 1, max: 1, params: "rate", needs: "rate", lasting: true, nodes: true, doc: "a share of syncs fails, and their data may be lost"},
	ReadError:   {name: "disk-read-error", family: Disk, min: 1, max: 1, params: "rate", needs: "rate", lasting: true, nodes: true, doc: "a share of file reads fails"},
	BitRot:      {name: "bit-rot", family: Disk, min: 1, max: 1, params: "sectors", lasting: true, nodes: true, doc: "one bit flips in each of several sectors (default 16); a node that detects it exits, and is replaced by one with an empty disk when the fault ends"},

	LostWrite:         {name: "disk-lost-write", family: Disk, min: 1, max: 1, params: "rate", needs: "rate", lasting: true, nodes: true, doc: "a share of syncs succeeds without storing its data; the disk is replaced as after bit-rot; drawn only if kinds names it"},
	MisdirectedWrite:  {name: "disk-misdirected-write", family: Disk, min: 1, max: 1, params: "rate", needs: "rate", lasting: true, nodes: true, doc: "a share of syncs stores one sector over another; the disk is replaced as after bit-rot; drawn only if kinds names it"},
	MisdirectedRead:   {name: "disk-misdirected-read", family: Disk, min: 1, max: 1, params: "rate", needs: "rate", lasting: true, nodes: true, doc: "a share of reads returns bytes from another place; the disk is replaced as after bit-rot; drawn only if kinds names it"},
	UnreadableSectors: {name: "disk-unreadable", family: Disk, min: 1, max: 1, params: "sectors", lasting: true, nodes: true, doc: "reads of several sectors (default 8) fail; the disk is replaced as after bit-rot; drawn only if kinds names it"},

	Upgrade:  {name: "upgrade", family: Process, min: 1, max: 1, params: "stagger version", lasting: true, nodes: true, doc: "programs or database nodes shut down cleanly, and restart as their next version or the given one; version=1 rolls back"},
	Finalize: {name: "finalize", family: Process, min: 1, max: 1, nodes: true, doc: "SET CLUSTER SETTING version runs on the node, and then on others until it succeeds or finds an old build; needs [upgrade]"},

	HoldTask:  {name: "hold", family: Process, min: 1, max: 1, lasting: true, doc: "the task that reaches a probe or a wait is delayed while its process runs; until probe \"name\" ends that early"},
	Buggify:   {name: "buggify", family: Process, min: 1, max: 1, params: "rate path", needs: "path", lasting: true, doc: "a rare but legal path is forced; the probes that start with buggify: name the paths"},
	Intercept: {name: "intercept", family: Network, min: 1, max: 1, params: "mode messages", needs: "messages", lasting: true, doc: "messages of one kind are dropped, or held until the fault ends; the probes that start with message: name the kinds"},
	Race:      {name: "race", family: Process, min: 1, max: 1, params: "event linger priority", needs: "event", lasting: true, doc: "the task that reaches a probe or a wait is held until the event has been caused on its range or node; drawn only by races under [faults]"},

	LeaseTransfer:  {name: "lease-transfer", family: Ranges, min: 1, max: 1, params: "to", asks: true, doc: "leases are transferred to the named node, or to the next in turn"},
	LeaderTransfer: {name: "leader-transfer", family: Ranges, min: 1, max: 1, params: "to", asks: true, doc: "Raft leadership is transferred to another node, once it has caught up"},
	ForcedElection: {name: "campaign", family: Ranges, min: 1, max: 1, params: "to", asks: true, doc: "another node starts an election at once, and may lose it"},
	TruncateLog:    {name: "truncate-log", family: Ranges, min: 1, max: 1, asks: true, doc: "Raft logs are truncated, even if followers lag"},
	SplitRange:     {name: "split", family: Ranges, min: 1, max: 1, asks: true, doc: "ranges are split in the middle"},

	AddNode:      {name: "add-node", family: Membership, min: 1, max: 1, params: "stagger", doc: "spare nodes of the topology join the cluster"},
	DrainNode:    {name: "drain", family: Membership, min: 1, max: 1, params: "stagger", lasting: true, nodes: true, doc: "nodes transfer their leases, shut down, and restart when the fault ends"},
	Decommission: {name: "decommission", family: Membership, min: 1, max: 1, nodes: true, doc: "nodes move their replicas away and leave permanently"},
	ReplaceNode:  {name: "replace-node", family: Membership, min: 1, max: 1, lasting: true, nodes: true, doc: "nodes lose their disks, and are replaced when the fault ends"},
	LoseDisk:     {name: "lose-disk", family: Membership, min: 1, max: 1, nodes: true, doc: "nodes lose power and their disks permanently"},
	MergeRanges:  {name: "merge", family: Membership, min: 1, max: 1, asks: true, doc: "ranges are merged with their right neighbours"},
	MoveReplica:  {name: "move-replica", family: Membership, min: 1, max: 1, params: "to", asks: true, doc: "one replica of each range moves to the named node, or to the next in turn without one"},
	ScatterRange: {name: "scatter", family: Membership, min: 1, max: 1, asks: true, doc: "all replicas of a range but one move to other nodes, and the lease with them"},
	NeedSnapshot: {name: "snapshot", family: Membership, min: 1, max: 1, lasting: true, nodes: true, doc: "nodes are partitioned until the logs are truncated, so that they must catch up by snapshot"},
	Configure:    {name: "configure", family: Membership, min: 1, max: 1, params: "copies survive", doc: "changes the default placement: lease preference and number of replicas, or the survival goal (zone or region)"},
}

// String is the fault's line in a plan.
func (f Fault) String() string {
	var b strings.Builder
	b.WriteString("at ")
	b.WriteString(f.At.String())
	b.WriteByte(' ')
	b.WriteString(f.Kind.String())
	if f.Shape != NoShape {
		b.WriteByte(' ')
		b.WriteString(f.Shape.String())
	}
	if !f.implied() {
		b.WriteByte(' ')
		for i, g := range f.Who {
			if i > 0 {
				b.WriteByte('|')
			}
			b.WriteString(strings.Join(g, ","))
		}
	}
	if f.For > 0 {
		b.WriteString(" for " + f.For.String())
	}
	if f.Until != "" {
		b.WriteString(" until probe " + strconv.Quote(string(f.Until)))
	}
	for i := range params {
		if s := params[i].get(&f); s != "" {
			b.WriteString(" " + params[i].name + "=" + s)
		}
	}
	return b.String()
}

// implied reports whether the fault hits just whoever reached the probe, which a
// line need not repeat.
func (f Fault) implied() bool {
	return f.At.Probe != "" && f.Shape == NoShape &&
		len(f.Who) == 1 && len(f.Who[0]) == 1 && f.Who[0][0] == f.At.Node
}

// String is the trigger as a line has it after "at".
func (t Trigger) String() string {
	if t.Probe == "" {
		return formatTime(t.T)
	}
	kind, name, isPattern := patternOf(t.Probe)
	if !isPattern {
		kind, name = "probe", string(t.Probe)
	}
	text := fmt.Sprintf("%s %s %s #%d", kind, strconv.Quote(name), t.Node, t.Nth)
	if t.Range != "" {
		text += " on " + t.Range
	}
	if t.After > 0 {
		text += " after " + formatTime(t.After)
	}
	if t.Delay > 0 {
		text += " delay " + t.Delay.String()
	}
	return text
}

// formatTime prints a time of the run, to the millisecond where that is exact.
func formatTime(t time.Duration) string {
	if t%time.Millisecond == 0 {
		return fmt.Sprintf("T+%d.%03ds", t/time.Second, t%time.Second/time.Millisecond)
	}
	return fmt.Sprintf("T+%d.%09ds", t/time.Second, t%time.Second)
}

// spans lists when the fault is in force, if it begins at start: one [from, to)
// for each repetition, none beyond end. An instant fault has from == to.
func (f Fault) spans(start, end time.Duration) [][2]time.Duration {
	var all [][2]time.Duration
	for i := range f.Times {
		from := start + time.Duration(i)*f.Every
		if from >= end {
			break
		}
		to := end
		if !kinds[f.Kind].lasting {
			to = from
		} else if f.For > 0 && f.For < end-from {
			to = from + f.For
		}
		all = append(all, [2]time.Duration{from, to})
	}
	return all
}

// Targets lists the endpoints that the fault names, in the topology's order within
// each group, none twice.
func (f Fault) Targets(topo Topology) []string {
	var all []string
	for _, group := range f.Who {
		if f.Kind == AddNode {
			all = append(all, topo.newcomers(group)...)
			continue
		}
		for _, name := range topo.group(group, f.Kind.Family() == Network) {
			if !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return all
}
