package guest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path"
	"sync/atomic" //determinism:ok other threads look at Progress, and the program never does
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/tetratelabs/wazero/api"

	"simulacrum/sim/env"
)

// Config is what one incarnation of a program is given.
type Config struct {
	Args  []string // with the program's name first
	Env   []string // NAME=VALUE
	Hosts *Hosts   // names that it can reach; its own is among them
	// Output is handed what the program writes to its standard output (1) and its standard error (2), as it is written.
	Output func(fd int, text []byte)
	// Progress, if not nil, shows other threads whether the program gets on.
	Progress *Progress
	// Tracer, if not nil, receives the stack of each file write in a recorded event.
	Tracer Tracer

	// Constants selects a value for each constant that the program's build has changed: 0 is that of
	// the source, 1 the first that the build was given, and so on.
	Constants []uint32
	// Schedule configures the scheduler of the program's goroutines. With the zero value, the seed draws it.
	Schedule Schedule
	// Control, if not nil, lets other tasks access the running program.
	Control *Control
	// Census, if not nil, receives all goroutines whenever their number has grown by half. Only then
	// does the program find out which of them are leaked.
	Census func([]Goroutine)
	// Ending, if not nil, receives all goroutines when the program exits or is killed. It must not wait.
	Ending func([]Goroutine)
	// Bound, if not nil, is called when the program listens on a TCP port or binds a UDP port.
	Bound func(port uint16)
	// Testing, if not nil, receives the events of a test binary, each with all goroutines.
	Testing func(TestEvent, []Goroutine)
	// Races, if not nil, receives the data races of a program that was built with the detector.
	Races RaceObserver
	// Syncing, if not nil, is called with the name of a file whose sync has begun and is not durable yet.
	Syncing func(name string)
	// Entering, if not nil, is called at each breakpoint of a module from WithBreakpoints.
	Entering func(breakpoint int)
	// Coverage, if not nil, collects the counters of a program that was built with them.
	Coverage *Coverage
	// Taps receive what the program writes to the files with these absolute names. A name below /dev
	// exists without being created, and keeps nothing.
	Taps map[string]func(text []byte)
	// Limit, if not nil, is called for each request that fails only because of the simulator.
	Limit func(Limit)
	// Substitute, if not nil, is called when a package runs other code than on Linux. It may be called
	// again for the same package.
	Substitute func(Substitute)
	// Locked, if not nil, is called with the name of a file on which the program has got a lock.
	Locked func(name string)
	// TestState, if not nil, is called when a test of a test binary begins and ends.
	TestState func(test string, state TestState)
	// TestFailing, if not nil, is called whenever a test is marked as failed. preceding may be nil.
	TestFailing func(test string, preceding *RecentSubstitute)
	// TestClue, if not nil, receives what may explain why a test skips itself. test is "" outside of tests.
	TestClue func(test string, kind TestClue, text string)
	// Switches, if not nil, is called once with the last goroutine switches of a test binary, oldest
	// first: at its first failure or race, or else when it ends.
	Switches func([]Switch)
	// Machine, if not nil, receives what the seed has drawn for this incarnation.
	Machine func(Machine)
	// Sources, if not nil, are files of the host that the program finds on its disk.
	Sources *Sources
	// FS, if not nil, replaces the file system of the process.
	FS vfs.FS
	// Series, if not nil, is shared with earlier runs of the same program and Sources.
	Series *Series
}

// Progress is how far a program has come.
type Progress struct {
	calls     atomic.Uint64
	computing atomic.Bool
}

// Now is how many host calls the program has made, and whether it computes at this moment.
func (p *Progress) Now() (calls uint64, computing bool) { return p.calls.Load(), p.computing.Load() }

// Probes are the rare points that any program reaches. A fault that comes there finds the file synced and the
// program not yet told.
func Probes() []env.Probe {
	return []env.Probe{probeSynced, probeRenamed, probeAccepted, probeDialed, probeSyncing}
}

const (
	probeSynced   env.Probe = "guest: file synced, before the call returns"
	probeSyncing  env.Probe = "guest: sync begun, before the file is durable"
	probeRenamed  env.Probe = "guest: file renamed, before the call returns"
	probeAccepted env.Probe = "guest: connection accepted"
	probeDialed   env.Probe = "guest: connection dialled"
)

// Exit is the error with which a program ended.
type Exit struct {
	Code int
	// DiskFailed: a file operation had failed before for want of a working disk, or of room on it.
	DiskFailed bool
	// DiskFailedAt is the monotonic time of the last such operation.
	DiskFailedAt time.Duration
	// Connected is set if the program had dialed or received a TCP connection.
	Connected bool
	// Substitute is that of the goroutine that has ended the program, or nil.
	Substitute *RecentSubstitute
}

func (e *Exit) Error() string { return fmt.Sprintf("the program ended with exit status %d", e.Code) }

// guest is one incarnation of a program.
type guest struct {
	env  env.Env
	task env.Task
	fs   vfs.FS
	cfg  Config
	rand *rand.Rand

	files []*file // by descriptor; nil: free
	net   ports
	maps  []mapping

	kernel  kernel
	machine Machine

	inHost     bool  // a host call is under way, or was left by a panic
	calls      int64 // host calls that are not yet charged
	memory     int64 // accounted, in bytes
	diskFailed bool

	diskFailedAt time.Duration // see Exit

	substitute *RecentSubstitute // the latest, until a call fails; see recentSubstitute

	races       *raceLog // nil: the program has no race detector
	clocks      clocks
	throttle    throttle
	coverage    coverageCounters
	control     controlBlock
	signal      uint32  // the pending signal, or 0
	holds       []*Hold // the active holds
	interrupted bool    // poll must return, so that the runtime sees a released goroutine

	lineTableAt   int                       // address of the program's pclntab; 0: not searched yet; -1: not found
	frames        map[uint64]describedFrame // see lineTable.known
	programFrames *programFrames            // see lineTable.shared

	stackPointer func() uint64 // of the goroutine that is in a host call

	muter      muter       // nil: the engine reports all breakpoints
	unmuteWhen func() bool // see Control.UnmuteWhen
}

// Run runs the program in task t, the only one of its process that waits for long. It returns when the program does: nil
// for exit status 0, an *Exit for others.
func (p *Program) Run(t env.Task, e env.Env, cfg Config) error {
	g := &guest{env: e, task: t, fs: cmp.Or(cfg.FS, e.FS()), cfg: cfg, rand: e.Rand("guest"), programFrames: p.frames}
	if g.cfg.Progress == nil {
		g.cfg.Progress = &Progress{}
	}
	g.cfg.Progress.computing.Store(true)
	defer g.cfg.Progress.computing.Store(false)
	g.net = ports{env: e, hosts: cfg.Hosts, wake: t.Wake, bound: cfg.Bound}
	g.files = []*file{{kind: stdio}, {kind: stdio, stdio: 1}, {kind: stdio, stdio: 2}, {kind: directory, path: "/", root: true}}
	for _, dir := range []string{"/tmp", path.Join("/", workingDir(cfg.Env))} {
		if err := g.fs.MkdirAll(dir, 0o755); err != nil && dir != "/" {
			return err
		}
	}
	e.Listen(g.net.accept)
	g.net.listenDatagrams()
	// A peer that keeps its end of a connection keeps g reachable, for as long as the peer runs.
	defer func() { g.cfg, g.files, g.maps, g.control, g.races = Config{}, nil, nil, controlBlock{}, nil }()
	if c := cfg.Control; c != nil {
		c.guest = g
		defer func() { c.guest = nil }()
	}
	defer func() { g.stackPointer, g.muter, g.frames = nil, nil, nil }()
	code, err := p.engine.run(g)
	if err == nil && code != 0 {
		return &Exit{Code: code, DiskFailed: g.diskFailed, DiskFailedAt: g.diskFailedAt, Connected: g.net.connected, Substitute: g.substitute}
	}
	return err
}

func workingDir(environ []string) string {
	for _, v := range environ {
		if len(v) > 4 && v[:4] == "PWD=" {
			return v[4:]
		}
	}
	return "/"
}

// park waits for something that wakes the program, at most d (d < 0: without limit).
func (g *guest) park(d time.Duration) {
	g.chargeCalls()
	start := g.env.Mono()
	g.waiting(func() { _ = g.task.Park("guest", d) })
	g.throttle.idle(g.env.Mono() - start)
}

// chargeCalls charges the machine for the host calls since the last wait.
func (g *guest) chargeCalls() {
	g.env.Charge(env.ClassMessage, g.calls)
	g.calls = 0
}

// waiting marks what the task waits for as no computation of the program's.
func (g *guest) waiting(wait func()) {
	g.cfg.Progress.computing.Store(false)
	wait()
	g.cfg.Progress.computing.Store(true)
}

// account brings what the process holds up to date.
func (g *guest) account(m api.Memory) {
	if size := int64(m.Size()); size != g.memory {
		delta := size - g.memory
		g.memory = size
		g.env.Memory(delta)
	}
}
