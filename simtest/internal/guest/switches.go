package guest

import (
	"fmt"

	"github.com/tetratelabs/wazero/api"
)

// Switch is a moment at which a goroutine stopped running.
type Switch struct {
	Goroutine uint64
	// Reason is "preempted", "ended", or a wait reason such as "chan send".
	Reason string
	// Frame is the innermost one outside of the standard library, as "function file:line". It is
	// empty if the goroutine has ended.
	Frame string
}

// String returns the switch as one line.
func (s Switch) String() string {
	text := fmt.Sprintf("goroutine %d [%s]", s.Goroutine, s.Reason)
	if s.Frame != "" {
		text += " " + s.Frame
	}
	return text
}

// The layout of simSwitches and simSwitchRecord in overlay/std/runtime.
const (
	switchRing, switchRingLength, switchSize            = 8, 32, 24
	switchPC, switchInlined, switchStatus, switchReason = 8, 16, 20, 22
)

// testFailing() is called when a test is marked as failed.
func testFailing(g *guest, _ api.Memory, _ []uint64) errno {
	g.reportSwitches()
	if g.cfg.TestFailing != nil {
		g.cfg.TestFailing(g.runningTest(), g.recentSubstitute())
	}
	return 0
}

// reportSwitches calls Config.Switches, unless it has done so already.
func (g *guest) reportSwitches() {
	report, at := g.cfg.Switches, g.control.switches
	if report == nil || at == 0 {
		return
	}
	g.cfg.Switches = nil
	t, _ := g.lineTable(g.control.memory)
	count := t.uint64(at)
	var all []Switch
	for i := count - min(count, switchRingLength); i < count; i++ {
		all = append(all, g.readSwitch(t, at+switchRing+i%switchRingLength*switchSize))
	}
	report(all)
}

func (g *guest) readSwitch(t lineTable, at uint64) Switch {
	s := Switch{Goroutine: t.uint64(at), Reason: "preempted"}
	frames, _, _ := t.frames(t.uint64(at + switchPC))
	if i := t.uint32(at + switchInlined); i < uint64(len(frames)) {
		s.Frame = frames[i]
	}
	switch uint16(t.uint32(at + switchStatus)) {
	case statusWaiting:
		s.Reason = g.waitReason(t, t.uint32(at+switchReason))
	case statusDead:
		s.Reason = "ended"
	}
	return s
}
