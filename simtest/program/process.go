package program

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/checker"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

func probes() []env.Probe { return append(guest.Probes(), probeRareLine) }

// defaultGrace is the time that a program has to exit after SIGTERM.
const defaultGrace = 5 * time.Second

// process runs a program on the machines of a system, in any number of simulations at once.
type process struct {
	spec    *Program
	prepare func() error
	program *compiled // once prepared

	patience time.Duration // of the guard
	grace    time.Duration // between SIGTERM and the kill
	schedule guest.Schedule
	client   bool
	allowed  allowedFailures

	protocol  string // of the clients
	isAwaited bool   // some node may wait until this one is ready

	// These are set in the copy for one run: see partsDrawer.
	choices []uint32 // see guest.Config.Constants
	changes []string // describe the changed constants
}

// newProcess makes the names of files in a spec absolute.
func newProcess(spec *Program, folder string) (*process, error) {
	var err error
	if spec.Module != "" && !filepath.IsAbs(spec.Module) {
		if spec.Module, err = filepath.Abs(filepath.Join(folder, spec.Module)); err != nil {
			return nil, err
		}
	}
	if strings.HasPrefix(spec.Package, ".") {
		if spec.Package, err = filepath.Abs(filepath.Join(folder, spec.Package)); err != nil {
			return nil, err
		}
	}
	p := &process{spec: spec, patience: patience, grace: defaultGrace, schedule: guest.Schedule{NoPauses: spec.NoPauses}}
	if spec.Patience != "" {
		if p.patience, err = time.ParseDuration(spec.Patience); err != nil || p.patience < time.Second {
			return nil, fmt.Errorf("patience = %q: use a time of a second or more, such as 30m", spec.Patience)
		}
	}
	if spec.Grace != "" {
		if p.grace, err = time.ParseDuration(spec.Grace); err != nil || p.grace < 0 {
			return nil, fmt.Errorf("grace = %q: use a time with its unit, such as 10s", spec.Grace)
		}
	}
	if spec.Scheduler != "" {
		if p.schedule.Strategy, err = guest.ParseStrategy(spec.Scheduler); err != nil {
			return nil, err
		}
	}
	if p.allowed, err = parseAllowedFailures(spec); err != nil {
		return nil, err
	}
	p.prepare = sync.OnceValue(func() (err error) {
		p.program, err = load(spec)
		return err
	})
	return p, nil
}

// run runs one incarnation of a node, once the nodes that it waits for have been ready.
func (p *process) run(t env.Task, e env.Env) error {
	if err := p.awaitTurn(t, e); err != nil {
		return err
	}
	return p.start(t, e, func(_ int, text []byte) { world.Write(e, text) })
}

// start runs one incarnation with its files and arguments, and reports how it has ended. It warns
// of a server that exits with status 0 without a signal.
func (p *process) start(t env.Task, e env.Env, output func(fd int, text []byte)) error {
	var conditions []string
	fs := e.FS()
	if p.client { // the file system of a client machine has no permissions, links or mappings
		fs = disk.New(world.Simulation(e), e.Name(), disk.Config{}).Mount(nil)
	} else {
		conditions = p.conditions(e)
	}
	fill := newFiller(e, conditions)
	for _, name := range slices.Sorted(maps.Keys(p.spec.Files)) {
		if err := provide(fs, name, fill(p.spec.Files[name])); err != nil {
			return err
		}
	}
	c := guest.Config{FS: fs, Args: []string{"program"}, Env: []string{"HOME=/", "PWD=/", "HOSTNAME=" + e.Name()}}
	c.Args = append(c.Args, fill.list(p.spec.argsOn(e))...)
	c.Env = append(c.Env, fill.list(p.spec.Env)...)
	failures := &failureDetector{env: e, allowed: p.allowed, limits: limitTracker{env: e}, began: e.Mono()}
	c.Ending = p.leakDetector(e).finalCensus
	var wroteLine func([]byte)
	if !p.client {
		evidence, readiness := monitorOf(e).recordStart(e, p.spec), p.watchReadiness(e)
		failures.start, wroteLine = readiness.start, readiness.wroteLine
		c.Bound = func(port uint16) {
			evidence.bound(port)
			readiness.bound(port)
		}
	}
	c.Limit = failures.limits.reached
	c.Substitute = failures.limits.substituteRan
	c.Output = func(fd int, text []byte) {
		output(fd, text)
		failures.observe(text)
	}
	in, err := p.execute(t, e, c, func() bool { return failures.crashing }, wroteLine)
	if exit := (*guest.Exit)(nil); errors.As(err, &exit) && !(in.stopping && exit.Code == guest.TerminatedStatus) {
		failures.exited(exit)
	}
	if in.stopping { // stop ends the process, which then stays down for as long as the fault says
		in.exited.Resolve(struct{}{}, nil)
		return nil
	}
	if err == nil {
		if !p.client && len(p.spec.Ports) > 0 { // only a server is expected to keep running
			monitorOf(e).remark(checker.EarlyExit, run.Doubt{Name: "early exit", Text: "a server exited by itself with status 0, so what it would do later was not tested"})
		}
		err = errors.New("the program exited with status 0")
	}
	return err
}

// execute runs the program under the run's monitor until it exits. c has its arguments, environment
// and output. panicking reports whether the program is printing a panic. wroteLine, if not nil,
// receives each line of a node's output.
func (p *process) execute(t env.Task, e env.Env, c guest.Config, panicking func() bool, wroteLine func([]byte)) (*incarnation, error) {
	m := monitorOf(e)
	in := m.started(e.Name())
	in.ending = c.Ending
	c.Hosts, c.Schedule, c.Control = hosts(e), p.schedule, &in.control
	c.Progress, c.Tracer, c.Coverage = &guest.Progress{}, world.Simulation(e), &m.coverage
	c.Constants = p.choices
	c.Census = p.leakDetector(e).census
	c.Races = &raceObserver{env: e, allowed: p.allowed.races, report: &m.races, output: c.Output}
	m.assertions.attach(e, &c, p.program)
	m.limits.addOmissions(p.program.omissions)
	defer watch(c.Progress, e.Name(), p.patience)()
	if p.client { // its standard output is its history
		return in, p.program.Run(t, e, c)
	}
	b, err := p.program.breakpointsIn(e)
	if err != nil {
		return in, err
	}
	triggers, output := newTriggers(e, c.Control, b), c.Output
	triggers.wroteLine = wroteLine
	c.Syncing, c.Entering = triggers.syncing, triggers.entering
	c.Output = func(fd int, text []byte) {
		if output(fd, text); !panicking() { // a fault must not cut the report of a panic short
			triggers.output(text)
		}
	}
	return in, b.program.Run(t, e, c)
}

// stop sends SIGTERM and waits for the program to exit, or warns that it has not. The process is
// killed when stop returns.
func (p *process) stop(t env.Task, e env.Env) {
	in := monitorOf(e).incarnations[e.Name()]
	if in == nil || !in.control.Terminate() {
		return
	}
	in.stopping = true
	if _, err := in.exited.Wait(t, "exit after SIGTERM", p.grace); errors.Is(err, env.ErrTimeout) {
		e.Log("the program has not exited %v after SIGTERM, and is killed", p.grace)
		text := fmt.Sprintf("a program was killed %v after SIGTERM, so the rest of its shutdown was not tested; raise grace if it needs longer", p.grace)
		monitorOf(e).remark(checker.NotReached, run.Doubt{Name: "unfinished shutdown", Text: text})
	}
}

// provide writes a file that is not there yet, and makes it durable with its folders.
func provide(fs vfs.FS, name, text string) error {
	if _, err := fs.Stat(name); err == nil {
		return nil
	}
	if err := fs.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	if err := simtest.WriteFile(fs, name, []byte(text)); err != nil {
		return err
	}
	for dir := path.Dir(name); dir != "/"; {
		dir = path.Dir(dir)
		d, err := fs.OpenDir(dir)
		if err != nil {
			return err
		}
		if err := errors.Join(d.Sync(), d.Close()); err != nil {
			return err
		}
	}
	return nil
}
