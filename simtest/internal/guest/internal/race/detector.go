package race

import (
	"encoding/binary"
	"math"
)

// Kind is the type of an event. The guest's side of the list is in overlay/race/runtime.
type Kind uint32

const (
	// Read and Write are plain accesses.
	Read Kind = iota
	Write
	// Enter and Exit bracket a call. Address is the depth of the stack, and PC the return address.
	Enter
	Exit
	// AtomicLoad acquires, AtomicStore releases, and AtomicUpdate does both.
	AtomicLoad
	AtomicStore
	AtomicUpdate
	// Acquire orders the goroutine after the clock at Address.
	Acquire
	// Release replaces the clock at Address, and ReleaseMerge adds to it.
	Release
	ReleaseMerge
	// ReleaseAcquire replaces the clock at Address, and acquires the old one.
	ReleaseAcquire
	// AcquireAll orders the goroutine after all events so far, for finalizers.
	AcquireAll
	// Fire resets the clock of the context that runs timers to that of the timer at Address,
	// so that it does not order unrelated timers. That context's accesses are ignored.
	Fire
	// Start creates the next context as a child of this one. Address is the goroutine's ID.
	Start
	// End is the last event of a context.
	End
	// Allocate forgets the history of a range.
	Allocate
	// Watch adds a range to the memory that is checked.
	Watch
	// BeginOutput and EndOutput bracket printing. What the goroutine acquires between them orders
	// only the accesses between them, so that the locks of a log hide no race.
	BeginOutput
	EndOutput
	// KeepOrder cancels BeginOutput, because the program's own code synchronizes there.
	KeepOrder
)

// Event is an entry of the log.
type Event struct {
	Kind Kind
	// Context numbers goroutines from 1, in the order of their Start events. 0 is the scheduler,
	// which neither accesses memory nor synchronizes.
	Context       uint32
	Address, Size uint32
	PC            uint64
}

// EventSize is the size of an Event in the log, whose fields are in little-endian order.
const EventSize = 24

func (e *Event) end() uint64 { return uint64(e.Address) + uint64(e.Size) }

// Access is one side of a race.
type Access struct {
	Write, Atomic bool
	Goroutine     uint64
	Stack         Stack
	// Created is the stack of the go statement.
	Created Stack
}

// Race is a pair of conflicting accesses that nothing orders.
type Race struct {
	Address           uint64
	Current, Previous Access
}

type goroutine struct {
	origin origin
	clock  clock
	stack  callStack

	inOutput     bool
	beforeOutput *vector // clock.past at BeginOutput
}

// origin identifies a goroutine in reports, also after it has ended.
type origin struct {
	id      uint32
	created site
}

// Detector finds the races of one process.
type Detector struct {
	report   func(Race)
	reported map[[2]site]bool // looked up only

	goroutines []*goroutine // by context; nil: ended
	origins    []origin     // by slot
	retired    *vector      // includes the slots of ended goroutines
	stacks     *stackTable
	shadow     shadow
	evictions  uint
}

// NewDetector returns a detector that calls report once for each pair of stacks that race.
func NewDetector(report func(Race)) *Detector {
	return &Detector{
		report: report, reported: map[[2]site]bool{}, goroutines: []*goroutine{nil}, origins: []origin{{}},
		stacks: newStackTable(), shadow: shadow{elsewhere: map[uint32]*clock{}},
	}
}

// Process handles the next events of the log.
func (d *Detector) Process(log []byte) {
	for le := binary.LittleEndian; len(log) >= EventSize; log = log[EventSize:] {
		var e Event // a composite literal would be built and then copied, which stalls the processor
		e.Kind, e.Context = Kind(le.Uint32(log)), le.Uint32(log[4:8])
		e.Address, e.Size, e.PC = le.Uint32(log[8:12]), le.Uint32(log[12:16]), le.Uint64(log[16:24])
		var g *goroutine
		if uint64(e.Context) < uint64(len(d.goroutines)) {
			g = d.goroutines[e.Context]
		}
		switch {
		case g == nil || e.Kind > Exit:
			d.handle(g, &e)
		case e.Kind == Read:
			d.access(g, &e, modeRead)
		case e.Kind == Write:
			d.access(g, &e, modeWrite)
		case e.Kind == Enter:
			g.stack.frames = append(g.stack.frames, frame{returnPC: e.PC, depth: e.Address})
		default:
			g.stack.exit(e.Address)
		}
	}
}

// handle processes one of the less frequent events. g is nil for the scheduler.
func (d *Detector) handle(g *goroutine, e *Event) {
	switch {
	case e.Kind == Allocate:
		d.shadow.reset(uint64(e.Address), e.end())
	case e.Kind == Watch:
		d.shadow.watch(uint64(e.Address), e.end())
	case e.Kind == Start:
		d.start(g, e)
	case g == nil:
	case e.Kind == End:
		d.retired, d.goroutines[e.Context] = d.retired.with(g.clock.now), nil
	case e.Kind == BeginOutput:
		g.inOutput, g.beforeOutput = true, g.clock.past
	case e.Kind == EndOutput && g.inOutput:
		g.inOutput, g.clock.past = false, g.beforeOutput
	case e.Kind == EndOutput, e.Kind == KeepOrder:
		g.inOutput = false
	case e.Kind == AcquireAll:
		for _, other := range d.goroutines {
			if other != nil {
				now := other.clock.now
				d.publish(other)
				g.clock.past = g.clock.past.with(now)
			}
		}
		g.clock.past = g.clock.past.join(d.retired)
	default:
		d.synchronize(g, e, d.shadow.sync(e.Address))
	}
}

// synchronize processes an event on the clock of a lock, channel, timer or atomic variable.
func (d *Detector) synchronize(g *goroutine, e *Event, object *clock) {
	switch e.Kind {
	case AtomicLoad:
		g.clock.acquire(*object)
		d.access(g, e, modeAtomic|modeRead)
	case AtomicUpdate:
		g.clock.acquire(*object)
		fallthrough
	case AtomicStore:
		d.access(g, e, modeAtomic)
		*object = d.publish(g)
	case Acquire:
		g.clock.acquire(*object)
	case Release:
		*object = d.publish(g)
	case ReleaseMerge:
		*object = d.publish(g).merge(*object)
	case ReleaseAcquire:
		old := *object
		*object = d.publish(g)
		g.clock.acquire(old)
	case Fire:
		g.clock = clock{past: object.past.with(object.now)}
	}
}

func (d *Detector) start(parent *goroutine, e *Event) {
	g := &goroutine{origin: origin{id: e.Address}}
	if parent != nil {
		g.origin.created = parent.stack.site(d.stacks, e.PC)
		g.clock.acquire(d.publish(parent))
	}
	d.assignSlot(g)
	d.goroutines = append(d.goroutines, g)
}

func (d *Detector) assignSlot(g *goroutine) {
	g.clock.now = epoch{uint32(len(d.origins)), 1}
	d.origins = append(d.origins, g.origin)
}

// publish returns the clock of a goroutine for others to acquire, and advances its time.
func (d *Detector) publish(g *goroutine) clock {
	c := g.clock
	switch c.now.time {
	case 0: // the context of timers has no time of its own
	case math.MaxUint16:
		g.clock.past, d.retired = c.past.with(c.now), d.retired.with(c.now)
		g.beforeOutput = g.beforeOutput.with(c.now)
		d.assignSlot(g)
	default:
		g.clock.now.time++
	}
	if g.inOutput {
		// The goroutine's later epochs will not include this past, so the epoch cannot stand for it.
		return clock{past: c.past.with(c.now)}
	}
	return c
}

func (d *Detector) found(address uint64, current, previous cell) {
	key := [2]site{min(current.site, previous.site), max(current.site, previous.site)}
	if !d.reported[key] {
		d.reported[key] = true
		d.report(Race{address, d.describe(current), d.describe(previous)})
	}
}

func (d *Detector) describe(c cell) Access {
	o := d.origins[c.slot]
	return Access{
		Write: c.mode&modeRead == 0, Atomic: c.mode&modeAtomic != 0, Goroutine: uint64(o.id),
		Stack: d.stacks.expand(c.site), Created: d.stacks.expand(o.created),
	}
}
