package crashcheck

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/crashfs"
	"simulacrum/simtest/internal/crashwire"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/world"
)

const (
	guestName    = "n1"
	guestRoot    = "/tmp/crashtest"
	guestRequest = "/" + crashwire.RequestFile

	// scheduleShift puts a schedule above the 32 bits of a workload's seed and the 6 bits of the round.
	scheduleShift = 38

	largeMapping = 8 << 20
	// maxFailedOps ends a process that retries without end on a full disk.
	maxFailedOps = 16
)

// process is one run of the test binary as a guest.
type process struct {
	from    state // zero for the first
	request crashwire.Request
	fault   crashfs.Fault
	grown   bool  // it runs a larger workload, or follows one
	focus   []int // the points of a larger workload that get crashes
	code    *executedCode

	outcome
	history   *crashfs.History
	first     int   // the index of its first operation
	ended     int64 // wall time
	events    uint64
	untracked []string
	mapsFiles bool // for writing
	seen      observations
}

// event returns the event that operation i marks, or the zero Event.
func (p *process) event(i int) crashwire.Event {
	if i >= len(p.history.Ops) || p.history.Ops[i].Kind != crashfs.Mark {
		return crashwire.Event{}
	}
	return crashwire.ParseEvent(p.history.Ops[i].Text)
}

// operationAt returns the last operation that a built-in workload has begun before a point, or "".
func (p *process) operationAt(point int) string {
	for i := point - 1; i >= p.first; i-- {
		if e := p.event(i); e.Kind == crashwire.Begin {
			return e.Text
		}
	}
	return ""
}

// end returns the state that the process has left.
func (p *process) end() state { return state{by: p, point: len(p.history.Ops)} }

// recoveryEnd returns the point at which the process had verified its state.
func (p *process) recoveryEnd() int {
	i := p.first
	for i < len(p.history.Ops) && p.event(i).Kind != crashwire.Recovered {
		i++
	}
	return i
}

// crashPoints returns the kills of a process after each file operation and acknowledgement.
func (c *checker) crashPoints(p *process) (points []state) {
	for i := p.first; i < len(p.history.Ops); i++ {
		op := &p.history.Ops[i]
		switch {
		case op.Continued, op.Kind == crashfs.Mark && p.event(i).Kind != crashwire.Ack:
		case c.builtIn() && p.event(i+1).Kind == crashwire.Ack: // the next point has the same states, and demands more
		default:
			points = append(points, state{by: p, point: i + 1})
		}
	}
	return points
}

// start runs the process that follows a state.
func (c *checker) start(s state, role crashwire.Role) *process {
	return c.run(&process{from: s, request: s.nextRequest(role), history: s.nextHistory()})
}

// work runs the first process after the set-up.
func (c *checker) work(seed uint64, steps []crashwire.Step) *process {
	p := &process{from: c.initial, request: c.initial.nextRequest(crashwire.Work), history: c.initial.nextHistory()}
	p.request.Seed = seed
	p.request.Steps = steps
	return c.run(p)
}

// run executes a process until its role ends, and returns it.
func (c *checker) run(p *process) *process {
	// The seed differs by round, since a real restart does not repeat random file names.
	cfg := sim.Config{Seed: p.request.Seed*64 + uint64(p.request.Round)}
	if p.request.Round > 0 {
		cfg.Seed += uint64(p.from.schedule()) << scheduleShift
	}
	if p.from.by != nil {
		cfg.Epoch = p.from.by.ended + int64(time.Second)
	} else {
		cfg.Seed--
	}
	s := sim.New(cfg)
	defer s.Close()
	p.code = c.code
	isScripted := len(p.request.Steps) > 0 && p.request.Steps[0].Verb != ""
	p.grown = isScripted || p.from.by != nil && p.from.by.grown
	p.first = len(p.history.Ops)
	p.outcome = outcome{role: p.request.Role, root: guestRoot}
	recorder, err := crashfs.NewRecorder(s, guestRoot, p.history)
	if err == nil {
		err = writeFile(recorder.Unwrap(), guestRequest, p.request.Encode())
	}
	if err != nil {
		panic(err) // the disk is new, and has no faults
	}
	recorder.Fault = p.fault
	c.execute(s, p, recorder)
	recorder.Recording = false
	p.ended = s.World().Wall()
	p.events = s.Events()
	c.code.addOps(p.history.Ops[p.first:])
	c.recordedBytes += recorder.Bytes
	if p.role != crashwire.Verify {
		p.untracked = recorder.Untracked()
	}
	if slices.ContainsFunc(p.history.Ops[p.first:], func(op crashfs.Op) bool { return op.Kind == crashfs.Create && path.IsAbs(op.Path) }) {
		c.note("the store creates files outside of its folder; each crash removes those")
	}
	if recorder.Mapped > largeMapping {
		c.note(fmt.Sprintf("writable mappings of more than %d MiB make the test slow: configure smaller files", largeMapping>>20))
	}
	p.mapsFiles = recorder.Mapped > 0
	if p.mapsFiles {
		c.note("not tested: a kill between two stores to a mapped file")
	}
	return p
}

// execute runs the guest, and sets the outcome.
func (c *checker) execute(s *sim.Sim, p *process, recorder *crashfs.Recorder) {
	cfg := c.guestConfig(p, recorder)
	defer c.Watch(cfg.Progress, fmt.Sprintf("%s (%s)", c.call.Test, p.stage()))()
	machines := world.NewMachines(s, world.Hardware{Topology: nemesis.Topology{Clients: []nemesis.Place{{Name: guestName}}}})
	e := machines.Machine(guestName).StartProcess("crash test")
	var exit error
	e.Go("guest", func(t env.Task) {
		exit = cmp.Or(c.Program.Run(t, e, cfg), errors.New("the program exited"))
	})
	eventLimit := c.eventLimit
	if p.grown {
		eventLimit = c.grownEventLimit
	}
	for running := true; running && exit == nil && !p.finished && s.Events() < eventLimit; {
		running = s.Step()
		if recorder.Failed > maxFailedOps {
			break
		}
		if p.grown && p.role == crashwire.Work && recorder.Bytes > maxRunBytes {
			p.fail(tooLargeMessage)
		}
	}
	switch findings := s.Findings(); {
	case len(findings) > 0:
		p.fail(findings[0].Value)
	case exit != nil:
		p.failWithOutput(exit.Error())
	case !p.finished:
		p.fail(hangMessage + describeGoroutines(cfg.Control))
		if s.Events() >= eventLimit && p.fault.Kind == "" { // a store may wait for space
			c.loops++
		}
	}
	p.output = nil
}

func (c *checker) guestConfig(p *process, recorder *crashfs.Recorder) guest.Config {
	cfg := guest.Config{
		Args: append([]string{"program.test"}, c.args(c.call.Test)...),
		Env: slices.Concat(protocolEnv(guestRequest, crashwire.Device, guestRoot), c.GuestEnv, c.Env,
			[]string{"HOME=/", "PATH=/usr/bin:/bin", "USER=guest"}),
		Hosts: guest.NewHosts([]string{guestName}, nil), FS: recorder, Sources: c.Sources, Series: &c.series,
		Control: &guest.Control{}, Progress: &guest.Progress{},
		Output: func(_ int, text []byte) { p.Write(text) },
	}
	recorder.Stack = func() []string { return c.code.addStack(cfg.Control.Stack()) }
	cfg.Limit = func(l guest.Limit) {
		if p.started {
			p.limited = true
			c.note("the store asked for " + l.String() + ", so it may behave differently on Linux")
		}
	}
	cfg.Taps = map[string]func([]byte){crashwire.Device: func(line []byte) {
		recorder.Mark(string(line))
		p.observe(crashwire.ParseEvent(string(line)))
		recorder.Recording = !p.finished && p.role != crashwire.Verify
	}}
	c.observeGuest(p, &cfg, recorder)
	return cfg
}

func protocolEnv(request, events, root string) []string {
	return []string{crashwire.RequestVariable + "=" + request, crashwire.EventsVariable + "=" + events, crashwire.RootVariable + "=" + root}
}

func writeFile(fs vfs.FS, name string, data []byte) error {
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

func describeGoroutines(control *guest.Control) (text string) {
	for _, g := range control.Goroutines() {
		if g.State == "running" {
			g.Frames = control.Stack()
		}
		if frames := userFrames(g.Frames); len(frames) > 0 {
			text += fmt.Sprintf("\n[%s] %s", g.State, strings.Join(frames, " < "))
		}
	}
	return text
}
