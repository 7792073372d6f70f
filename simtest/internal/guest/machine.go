package guest

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// Machine holds what differs between real machines, or between runs on one. The seed draws it for
// each incarnation.
type Machine struct {
	// Processors is the result of runtime.NumCPU, and the default of GOMAXPROCS.
	Processors int
	// ClockStep is how far a reading of the clock or a goroutine switch advances the clock. It decides
	// how many steps fit into a short time-out.
	ClockStep time.Duration
	// Collects is set if garbage collections also start at drawn moments.
	Collects bool
	// SegmentSize is the number of bytes at whose multiples a TCP read may end early; 0: none does.
	SegmentSize int
	// Unsorted is set if directories list their entries in a drawn order.
	Unsorted bool
}

// String returns the properties as a list for the reader of a failure.
func (m Machine) String() string {
	text := fmt.Sprintf("NumCPU %d, clock steps of %v", m.Processors, m.ClockStep)
	if m.Collects {
		text += ", extra garbage collections"
	}
	if m.SegmentSize != 0 {
		text += fmt.Sprintf(", TCP segments of %d bytes", m.SegmentSize)
	}
	if m.Unsorted {
		text += ", unsorted directories"
	}
	return text
}

// The payload of a TCP segment by default, and on Ethernet with timestamps.
const defaultSegment, ethernetSegment = 536, 1448

func drawMachine(r *rand.Rand) Machine {
	oneOf := func(values ...int) int { return values[r.IntN(len(values))] }
	return Machine{
		Processors:  oneOf(1, 2, 2, 3, 4, 4, 8, 16),
		ClockStep:   readingCost << oneOf(0, 0, 2, 4),
		Collects:    r.IntN(4) == 0,
		SegmentSize: oneOf(0, 0, defaultSegment, ethernetSegment),
		Unsorted:    r.IntN(2) == 0,
	}
}

// Offsets of the fields of simMachine in overlay/std/runtime.
const (
	machineSeed, machineProcessors, machineCollects = 0, 8, 12
	machineQuiet, machineSwitches, machineLines     = 16, 20, 24
)

// attachMachine(*block) draws the machine.
func attachMachine(g *guest, m api.Memory, a []uint64) errno {
	r, block := g.env.Rand("guest machine"), a[0]
	g.machine = drawMachine(r)
	g.clocks.extraCost = g.machine.ClockStep - readingCost
	g.net.segments = segmenter{g.machine.SegmentSize, g.env.Rand("guest reads")}
	g.control.quiet, g.control.switches = g.control.uint32(block+machineQuiet), g.control.uint32(block+machineSwitches)
	g.lineTableAt = int(g.control.uint32(block + machineLines))
	binary.LittleEndian.PutUint64(view(m, block+machineSeed, 8), r.Uint64())
	putUint32(m, block+machineProcessors, uint32(g.machine.Processors))
	if g.machine.Collects {
		putUint32(m, block+machineCollects, 1)
	}
	g.kernel.directorySeed = r.Uint64()
	g.env.Log("machine: %v", g.machine)
	if g.cfg.Machine != nil {
		g.cfg.Machine(g.machine)
	}
	return 0
}

// isQuiet reports whether the goroutine that is in a host call prints, or does other work that
// must not affect the schedule.
func (g *guest) isQuiet() bool {
	c := &g.control
	if c.quiet == 0 {
		return false
	}
	running := c.uint64(c.field(controlRunning))
	return running != 0 && c.uint64(running+c.quiet) != 0
}

// segmenter shortens the reads of TCP streams. It cuts only between segments: TCP may cut anywhere,
// but no network splits the few bytes that many tests expect from one read.
type segmenter struct {
	size int // 0: reads are not shortened
	rand *rand.Rand
}

// arrived returns the part of the received data that the next read can see.
func (s segmenter) arrived(data []byte) []byte {
	if s.size == 0 || len(data) <= s.size {
		return data
	}
	// Few segments are as likely as many, so that small buffers see short reads too.
	most := 1 << s.rand.IntN(7)
	return data[:min(len(data), s.size*(1+s.rand.IntN(most)))]
}

// orderEntries puts the sorted names of a directory into the order in which the machine lists them.
// As on Linux, an unchanged directory keeps its order.
func (g *guest) orderEntries(names []string) {
	if g.machine.Unsorted {
		r := rand.New(rand.NewPCG(g.kernel.directorySeed, 0))
		r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	}
}
