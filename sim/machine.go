package sim

import (
	"cmp"
	"fmt"
	"math/bits"
	"time"

	"simulacrum/sim/env"
)

// MachineConfig is the hardware of a machine.
type MachineConfig struct {
	Region, Zone string
	Cores        int   // how many units of work proceed at once; 0 means 4
	Memory       int64 // bytes that its process may account as held; 0 means no limit
	// PriceTable is the cost of each class of work; nil means DefaultPriceTable.
	PriceTable *PriceTable
	// Shared, if not nil, is a core on which the machine takes turns with others. Cores should be 1.
	Shared *SharedCore
}

// Machine is what outlives a crash: clocks, a CPU that may be busy, slow or
// paused, memory, and (elsewhere) a disk and a place in the network.
type Machine struct {
	sim    *Sim
	name   string
	index  int // in sim.machines
	cfg    MachineConfig
	prices PriceTable
	clock  Clock
	free   bool // the world's machine: nothing costs time there

	proc *Proc // the living incarnation, or nil

	// The CPU. Events that come while it is busy or paused wait in line, in order.
	busySince   Time
	busyUntil   Time
	fraction    int64 // picoseconds of work not yet in busyUntil
	slowNum     int64 // work takes slowNum/slowDen times as long
	slowDen     int64
	pauses      int
	line        []int32 // slots
	lineHead    int
	ready       EventID // the kindReady event, when line is not empty and not paused
	busyTotal   time.Duration
	longestBusy time.Duration     // since the last call of SetSpeed
	work        [maxClasses]int64 // units charged so far

	buggified   []*Buggification
	intercepted []*Interception
}

// Machine adds a machine to the simulation. It copies the prices of cfg.
func (s *Sim) Machine(name string, cfg MachineConfig) *Machine {
	if cfg.Cores == 0 {
		cfg.Cores = 4
	}
	prices := cmp.Or(cfg.PriceTable, DefaultPriceTable())
	m := &Machine{sim: s, name: name, index: len(s.machines), cfg: cfg, prices: *prices, slowNum: 1, slowDen: 1}
	m.clock = Clock{sim: s, epoch: s.cfg.Epoch}
	m.clock.wall = line{base: s.cfg.Epoch + int64(s.now), since: s.now}
	m.clock.mono = line{base: int64(time.Hour), since: s.now}
	s.machines = append(s.machines, m)
	return m
}

// Name is the machine's name, which its processes bear too.
func (m *Machine) Name() string { return m.name }

// Config is what the machine was made with.
func (m *Machine) Config() MachineConfig { return m.cfg }

// Clock is the machine's pair of clocks.
func (m *Machine) Clock() *Clock { return &m.clock }

// Proc is the living incarnation, or nil.
func (m *Machine) Proc() *Proc { return m.proc }

// BusyTotal is the CPU time charged so far.
func (m *Machine) BusyTotal() time.Duration { return m.busyTotal }

// Pause freezes the process: its events wait in line. Pauses nest.
func (m *Machine) Pause() {
	m.pauses++
	m.sim.Cancel(m.ready)
	m.ready = 0
}

// Resume ends one Pause. The process goes on as if no time had passed, but for
// its clocks.
func (m *Machine) Resume() {
	if m.pauses == 0 {
		return
	}
	if m.pauses--; m.pauses == 0 {
		m.scheduleReady()
	}
}

// Paused reports whether the machine is paused.
func (m *Machine) Paused() bool { return m.pauses > 0 }

// SetSpeed makes every unit of work take num/den times its price. Both must be
// above zero.
func (m *Machine) SetSpeed(num, den int64) { m.slowNum, m.slowDen, m.longestBusy = num, den, 0 }

// LongestBusy returns the longest time without an idle moment since SetSpeed. No event has waited for longer.
func (m *Machine) LongestBusy() time.Duration { return m.longestBusy }

// mustWait reports whether an event of this machine cannot run now.
func (m *Machine) mustWait() bool {
	return m.freeAt() > m.sim.now || m.pauses > 0 || len(m.line) > m.lineHead
}

func (m *Machine) enqueue(slot int32) {
	m.sim.queue.pos[slot] = posLine
	m.line = append(m.line, slot)
	m.scheduleReady()
}

// scheduleReady arranges for the line to be served once the CPU is free.
func (m *Machine) scheduleReady() {
	if m.ready != 0 || m.pauses > 0 || len(m.line) == m.lineHead {
		return
	}
	i, sl := m.sim.add(m.freeAt().Sub(m.sim.now), kindReady, "cpu ready", nil)
	sl.machine = m
	m.ready = makeID(i, sl.gen)
}

// serve executes the first event in line, and arranges for the next: an event may
// make the CPU busy again. (When the event does not return because its process
// died or panicked, recoverCallback arranges it.)
func (m *Machine) serve() {
	m.ready = 0
	if m.freeAt() > m.sim.now {
		m.scheduleReady()
		return
	}
	for len(m.line) > m.lineHead {
		slot := m.line[m.lineHead]
		m.lineHead++
		if m.lineHead == len(m.line) {
			m.line, m.lineHead = m.line[:0], 0
		}
		sl := &m.sim.queue.slots[slot]
		if sl.kind == kindCancelled || !sl.proc.alive {
			m.sim.queue.release(slot)
			continue
		}
		m.sim.execute(slot)
		m.scheduleReady()
		return
	}
}

// Busy adds d to the CPU's busy time, undivided by cores.
func (m *Machine) Busy(d time.Duration) {
	if m.free {
		return
	}
	if m.busyUntil < m.sim.now {
		m.busySince, m.busyUntil = m.sim.now, m.sim.now
	}
	m.busyUntil = m.busyUntil.Add(d)
	m.busyTotal += d
	m.longestBusy = max(m.longestBusy, m.busyUntil.Sub(m.busySince))
}

// charge makes the CPU busy for n units of a class of work, divided among its cores.
func (m *Machine) charge(c env.Class, n int64) {
	if m.free {
		return
	}
	m.work[c] += n
	ps := m.prices.Price(c) * n
	if by := m.slowDen * int64(m.cfg.Cores); m.slowNum != 1 || by&(by-1) != 0 {
		ps = ps * m.slowNum / by
	} else {
		ps >>= bits.TrailingZeros64(uint64(by)) // several times an event: no division
	}
	ps += m.fraction
	m.fraction = ps % 1000
	m.Busy(time.Duration(ps / 1000))
}

// String prints the machine for people.
func (m *Machine) String() string {
	state := "down"
	if m.proc != nil {
		state = "up since " + m.proc.started.String()
	}
	if m.pauses > 0 {
		state += ", paused"
	}
	return fmt.Sprintf("%s %s/%s %s, clock %+v, busy %v", m.name, m.cfg.Region, m.cfg.Zone, state, m.clock.Offset(), m.busyTotal)
}
