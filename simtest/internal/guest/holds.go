package guest

import (
	"encoding/binary"
	"slices"

	"github.com/tetratelabs/wazero/api"
)

// Values of the field simHold of a runtime.g.
const (
	holdNone = iota
	holdRequested
	holdReleased
)

// Hold delays one goroutine while the others run.
type Hold struct {
	guest   *guest // nil once the hold has ended
	address uint64 // the address of the runtime.g, which the runtime may reuse
	id      uint64
	stopped bool
}

// HoldGoroutine delays the goroutine that is in a host call, from its next scheduling point until
// the hold is healed. The hold has no effect if the goroutine is held already.
func (c *Control) HoldGoroutine() *Hold {
	if !c.attached() {
		return &Hold{}
	}
	g := c.guest
	address, id := g.control.running()
	state := address + g.control.field(controlHold)
	if g.control.uint32(state) != holdNone {
		return &Hold{}
	}
	putUint32(g.control.memory, state, holdRequested)
	h := &Hold{guest: g, address: address, id: id}
	g.holds = append(g.holds, h)
	return h
}

// held is the host call that a goroutine makes when a hold stops it.
func held(g *guest, _ api.Memory, _ []uint64) errno {
	_, id := g.control.running()
	for _, h := range g.holds {
		h.stopped = h.stopped || h.id == id
	}
	return 0
}

// Count returns 1 if the goroutine was delayed, and otherwise 0.
func (h *Hold) Count() int64 {
	if h.stopped {
		return 1
	}
	return 0
}

// Heal lets the goroutine continue.
func (h *Hold) Heal() {
	g := h.guest
	if h.guest = nil; g == nil || g.control.memory == nil {
		return
	}
	g.holds = slices.DeleteFunc(g.holds, func(o *Hold) bool { return o == h })
	c := g.control
	state := h.address + c.field(controlHold)
	switch {
	case h.stopped:
		putUint32(c.memory, state, holdReleased)
		putUint32(c.memory, c.at+controlReleased, 1)
		g.interrupted = true
		g.task.Wake()
	case c.uint64(h.address+c.field(controlID)) == h.id:
		putUint32(c.memory, state, holdNone)
	}
}

// running returns the address and the ID of the goroutine that is in a host call.
func (c controlBlock) running() (address, id uint64) {
	address = c.uint64(c.field(controlRunning))
	return address, c.uint64(address + c.field(controlID))
}

func (c controlBlock) field(offset uint64) uint64 { return c.uint32(c.at + offset) }

func (c controlBlock) uint32(at uint64) uint64 {
	return uint64(binary.LittleEndian.Uint32(view(c.memory, at, 4)))
}

func (c controlBlock) uint64(at uint64) uint64 {
	return binary.LittleEndian.Uint64(view(c.memory, at, 8))
}
