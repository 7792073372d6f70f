package live

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"simulacrum/db/server"
	"simulacrum/internal/app/outside"
	"simulacrum/nemesis/faultspec"
	"simulacrum/scenarios"
	"simulacrum/sim"
)

// Config says which session to start. The zero Config is a nine-node cluster in three regions on free ports.
type Config struct {
	Scenario string // name or file; "": live
	Seed     uint64 // 0: 1
	Pace     Pace
	// Dialect is the SQL dialect of new connections, "postgresql" or "cockroachdb"; "": the scenario's.
	Dialect string
	// Isolation is the default level of new connections, such as "serializable"; "": the scenario's. If that
	// has none, it is "read-committed" in the PostgreSQL dialect. Otherwise it is "upgraded", which runs
	// every transaction as SERIALIZABLE.
	Isolation string
	// Waive names the topics that may stay unjudged, in addition to those of the scenario.
	Waive []string
	// RootPassword makes all users log in with passwords, and is that of root. URLs and the recording contain it.
	RootPassword string
	// Races replaces the scenario's table [races], unless it is nil.
	Races *scenarios.Races
	// Always are invariants in SQL, in addition to those of the scenario.
	Always []string
	// Epoch is the wall time at which the cluster starts, unless the scenario has one. Zero
	// selects 2026-01-01.
	Epoch time.Time
	// HostClock makes now() follow the host's clock, and pg_sleep and the sessions' timeouts last their
	// full time at any pace. It applies to the PostgreSQL dialect, unless the scenario has an epoch or
	// Pace has a Speed.
	HostClock bool
	// Port is that of the balancer of the first region; its nodes have the ports behind it, and each further region has its own hundred.
	// 0: any free ports.
	Port int
	// Dir gets the session as a scenario and its record; "": nothing is kept.
	Dir string
	// Past are inputs of an earlier session that are replayed before the ports open. If they have an
	// outside.End, the replay lasts until its time, and then closes the connections that are still open.
	Past []outside.Input
	// Setup, if not nil, is called by Start once the cluster serves. Its error is that of Start.
	Setup func(s *Session) error

	upgraded bool // see Upgraded
}

// Session is a simulated cluster that programs can connect to.
type Session struct {
	cfg      Config
	resolved *scenarios.Resolved
	log      *outside.Log
	web      *http.Server

	mu      sync.Mutex
	pending []outside.Input
	calls   []func()
	conns   map[uint64]*client
	lastID  uint64
	ending  bool
	wake    chan struct{}
	doors   []*door
	// proxies maps a URL to that of a proxy which records the requests for EachRace.
	proxies map[string]string

	// Of the simulation's goroutine alone:
	v       *scenarios.Visitors
	clock   *clock
	past    *scenarios.Replay
	pastEnd sim.Time
	awaited int // clients that wait for an answer
	// thinking are clients that hold a transaction open and are to speak. Those that wait for its locks would see time fly.
	thinking int
	caught   bool // the last step made up for a rest
	ready    chan struct{}
	looked   time.Time
	traffic  traffic
	readings hostReadings

	disrupted   time.Duration // see LastDisruption
	setupEnd    sim.Time      // see SetupEnd
	workloadEnd sim.Time      // see WorkloadEnd
	unsupported string        // see Unsupported

	done        chan struct{}
	endRequests chan func(verdict string)
	result      *scenarios.Result
	err         error

	startErr error // final once ready is closed
}

// Start starts the cluster and returns when it serves.
func Start(cfg Config) (*Session, error) {
	if cfg.Scenario == "" {
		cfg.Scenario = "live"
	}
	if cfg.Seed == 0 {
		cfg.Seed = 1
	}
	sc, err := scenarios.Load(cfg.Scenario)
	if err != nil {
		return nil, err
	}
	if sc.Seed != 0 {
		cfg.Seed = sc.Seed
		sc.Faults.MarksDrawn = true // the faults of this session are written, whichever release stored the file
	}
	sc.Dialect, sc.Isolation = cmp.Or(cfg.Dialect, sc.Dialect), cmp.Or(cfg.Isolation, sc.Isolation)
	sc.Workload.RootPassword = cmp.Or(cfg.RootPassword, sc.Workload.RootPassword)
	sc.Always, sc.Waive = slices.Concat(sc.Always, cfg.Always), sc.Waive.With(cfg.Waive)
	readings := hostReadings{enabled: cfg.usesHostClock(sc)}
	if sc.Epoch == 0 && !cfg.Epoch.IsZero() {
		sc.Epoch = cfg.Epoch.Unix()
	}
	if sc.Races = cmp.Or(cfg.Races, sc.Races); cfg.upgraded {
		sc.Isolation, sc.Races = scenarios.Upgraded, cmp.Or(sc.Races, &scenarios.Races{})
	}
	if _, err := sc.Spec().Validate(); err != nil {
		return nil, err
	}
	r, err := sc.Resolve(cfg.Seed, server.Knobs(), server.Probes())
	if err != nil {
		return nil, err
	}
	s := &Session{cfg: cfg, resolved: r, readings: readings, conns: map[uint64]*client{}, wake: make(chan struct{}, 1), ready: make(chan struct{}), done: make(chan struct{}),
		endRequests: make(chan func(string))}
	s.preparePast()
	if err = s.listen(); err == nil {
		err = s.keep()
	}
	if err != nil {
		s.shut()
		return nil, err
	}
	go func() {
		defer close(s.done)
		s.result, s.err = scenarios.Run(r, scenarios.Options{Outside: s})
	}()
	select {
	case <-s.ready:
		if s.startErr != nil {
			s.Stop()
			return nil, s.startErr
		}
		if cfg.Setup != nil {
			if err := cfg.Setup(s); err != nil {
				s.Stop()
				return nil, fmt.Errorf("setting up: %w", err)
			}
			s.endSetup()
		}
		return s, nil
	case <-s.done:
		s.shut()
		return nil, errors.Join(s.err, errors.New("the simulation ended before the cluster served"))
	}
}

// SetupEnd returns when the set-up ended, or 0. Invariants apply only to later commits.
func (s *Session) SetupEnd() sim.Time { return s.setupEnd }

// endSetup marks the end of the set-up, also for a replay of the recording.
func (s *Session) endSetup() {
	s.push(outside.Input{Kind: outside.SetupEnd})
	_ = s.between(func() { s.setupEnd = s.v.Now() }) // an ended session has no later commits
}

// preparePast numbers new connections after those of Config.Past. If the past has an end, it removes
// that input and queues a Close for each connection that is left open, since its program is gone.
func (s *Session) preparePast() {
	end := slices.IndexFunc(s.cfg.Past, func(in outside.Input) bool { return in.Kind == outside.End })
	if end >= 0 {
		s.cfg.Past, s.pastEnd = s.cfg.Past[:end], sim.Time(s.cfg.Past[end].At)
	}
	open := map[uint64]bool{}
	for _, in := range s.cfg.Past {
		s.lastID = max(s.lastID, in.Conn)
		if end >= 0 && (in.Kind == outside.Open || in.Kind == outside.Close) {
			open[in.Conn] = in.Kind == outside.Open
		}
	}
	for _, id := range slices.Sorted(maps.Keys(open)) {
		if open[id] {
			s.pending = append(s.pending, outside.Input{Conn: id, Kind: outside.Close})
		}
	}
}

// Join implements scenarios.Outside.
func (s *Session) Join(v *scenarios.Visitors) {
	s.v = v
	if len(s.cfg.Past) > 0 {
		s.past = scenarios.NewReplay(s.cfg.Past, false)
		s.past.Join(v)
	}
}

// settled is how long the cluster runs before the ports open: until the first leases have moved to
// their preferred regions. A lease transfer can abort open transactions.
const settled = 10 * time.Second

// startLimit ends the wait for a cluster that an early fault has disabled permanently.
const startLimit = 10 * time.Minute

// Next implements scenarios.Outside. It is where the simulation waits for the wall clock and takes what came in meanwhile.
func (s *Session) Next(limit sim.Time) (sim.Time, []outside.Input) {
	now := s.v.Now()
	if s.clock == nil {
		if at, inputs, more := s.begin(now, limit); more {
			return at, inputs
		}
		s.clock = newClock(s.cfg.Pace, time.Duration(now))
		close(s.ready)
	}
	for {
		awaited := s.awaited > 0
		due := s.clock.target(time.Duration(now), awaited, s.thinking > 0 || s.v.Holding())
		due = s.clock.holdBack(due, max(s.v.TimerLimit(s.clock.read), time.Duration(now)))
		behind := due - time.Duration(now)
		if behind > s.clock.longest() && !awaited && !s.caught {
			s.caught = true // what came in while all were at rest enters after what happened before it
			return min(limit, sim.Time(due)), nil
		}
		s.caught = false
		if inputs := s.take(now); inputs != nil {
			return now, inputs
		}
		if s.clock.read.Sub(s.looked) > 20*time.Millisecond {
			s.looked = s.clock.read
			s.watchDoors()
		}
		pause := s.clock.pause(behind, awaited)
		if pause == 0 {
			return min(limit, sim.Time(due), now.Add(s.clock.longest())), nil
		}
		select {
		case <-s.wake:
		case <-time.After(pause):
		}
	}
}

// begin lets the cluster start as fast as it can, and replays the past if there is one. It sets
// startErr if the cluster does not become ready.
func (s *Session) begin(now, limit sim.Time) (at sim.Time, inputs []outside.Input, more bool) {
	if s.past != nil {
		last := sim.Time(s.cfg.Past[len(s.cfg.Past)-1].At)
		if now < last || !s.past.Over() {
			at, inputs = s.past.Next(min(limit, max(last, now)))
			s.record(inputs)
			return at, inputs, true
		}
		return min(limit, s.pastEnd), nil, now < s.pastEnd // requests may still be in progress
	}
	set, err := s.v.RootPasswordSet()
	switch {
	case set && now >= sim.Time(settled) && s.v.Cluster().Ready():
		if err != nil {
			s.startErr = fmt.Errorf("the password of root: %w", err)
		}
	case now >= sim.Time(startLimit):
		s.startErr = fmt.Errorf("the cluster is not ready after %v of simulated time: start the scenario's faults after T+%v, when the ports open, and check its network and knobs", startLimit, settled)
	default:
		return min(limit, now.Add(100*time.Millisecond)), nil, true
	}
	return 0, nil, false
}

// take gets the inputs that came in, completes them, and records them.
func (s *Session) take(now sim.Time) []outside.Input {
	s.mu.Lock()
	inputs, calls, ending := s.pending, s.calls, s.ending
	s.pending, s.calls, s.ending = nil, nil, false
	s.mu.Unlock()
	for _, call := range calls {
		call()
	}
	inputs = s.readings.add(inputs, s.awaited > 0)
	if ending {
		inputs = append(inputs, outside.Input{Kind: outside.End})
	}
	for i := range inputs {
		in := &inputs[i]
		in.At, in.Events = time.Duration(now), s.v.Events()
		if c := s.client(in.Conn); c != nil && in.Kind != outside.Open {
			in.Answers, in.Since = c.answers, time.Duration(now)-c.last
			if in.Kind == outside.Bytes {
				s.observeInput(c, in.Data)
				s.awaits(c, true)
				s.thinks(c, false)
			}
		} else if c != nil {
			c.last = time.Duration(now)
		}
		if in.Kind == outside.Close {
			s.forget(in.Conn)
		}
	}
	s.record(inputs)
	return inputs
}

// awaits notes whether a program waits for an answer.
func (s *Session) awaits(c *client, yes bool) {
	if c.awaits == yes {
		return
	}
	if c.awaits = yes; yes {
		s.awaited++
	} else {
		s.awaited--
	}
}

// Out implements scenarios.Outside.
func (s *Session) Out(conn uint64, data []byte) {
	if s.past != nil && s.clock == nil {
		s.past.Out(conn, data)
		return
	}
	c := s.client(conn)
	if c == nil {
		return
	}
	s.observeOutput(c, data)
	c.answers++
	c.last = time.Duration(s.v.Now())
	if challenged := endsWithChallenge(data); data == nil || challenged || settles(data) {
		s.awaits(c, false)
		s.thinks(c, challenged || holds(data)) // at a fast pace, the time to log in would pass at once
	}
	if cut := s.v.Cut(); data == nil && cut != nil && cut.Conn == conn {
		c.reset()
	}
	c.send(data)
	if data == nil {
		s.forget(conn)
	}
}

// settles reports that a piece of output leaves the client to speak: it ends with ReadyForQuery or CopyInResponse, or answers a request for
// encryption.
func settles(b []byte) bool {
	n := len(b)
	return n == 1 || n >= 6 && b[n-6] == 'Z' && b[n-5] == 0 && b[n-4] == 0 && b[n-3] == 0 && b[n-2] == 5 || n >= 5 && b[0] == 'G'
}

// holds reports that a piece of output that settles leaves locks with the client: a transaction is open, or COPY has begun.
func holds(b []byte) bool {
	n := len(b)
	return n >= 6 && b[n-6] == 'Z' && b[n-1] != 'I' || n >= 5 && b[0] == 'G'
}

// thinks notes whether a client that is to speak holds locks.
func (s *Session) thinks(c *client, yes bool) {
	if c.thinks == yes {
		return
	}
	if c.thinks = yes; yes {
		s.thinking++
	} else {
		s.thinking--
	}
}

func (s *Session) client(id uint64) *client {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conns[id]
}

func (s *Session) forget(id uint64) {
	if c := s.client(id); c != nil {
		s.awaits(c, false)
		s.thinks(c, false)
	}
	s.mu.Lock()
	delete(s.conns, id)
	s.mu.Unlock()
}

// push hands an input to the simulation.
func (s *Session) push(in outside.Input) {
	s.mu.Lock()
	s.pending = append(s.pending, in)
	s.mu.Unlock()
	s.rouse()
}

func (s *Session) rouse() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// errOver says that the session has ended.
var errOver = errors.New("the session is over")

// between runs fn between two steps of the simulation.
func (s *Session) between(fn func()) error {
	ran := make(chan struct{})
	s.mu.Lock()
	s.calls = append(s.calls, func() { fn(); close(ran) })
	s.mu.Unlock()
	s.rouse()
	select {
	case <-ran:
		return nil
	case <-s.done:
		return errOver
	}
}

// Fault requests a fault in the form of outside.ParseFault, such as "crash region:us-east for 20s".
func (s *Session) Fault(text string) error {
	f, err := faultspec.Parse(text)
	if err != nil {
		return err
	}
	return s.request(f)
}

// Inject is like Fault for a typed fault, but a cut never replaces an earlier one.
func (s *Session) Inject(f faultspec.Spec) error { return s.request(f.Additional()) }

func (s *Session) request(f faultspec.Spec) error {
	var invalid error
	err := s.between(func() {
		invalid = s.v.CheckSpec(f)
		if invalid == nil {
			s.push(outside.Input{Kind: outside.Fault, Spec: &f})
		}
	})
	return errors.Join(err, invalid)
}

// Count starts counting the statements and commits that pass a filter. The counts may be read once
// the session has ended.
func (s *Session) Count(filter faultspec.Filter) (counts *scenarios.Counts, err error) {
	err = s.between(func() { counts = s.v.Count(filter) })
	return counts, err
}

// Heal ends all faults.
func (s *Session) Heal() { s.push(outside.Input{Kind: outside.Heal}) }

// Now is the virtual time since the nodes were switched on.
func (s *Session) Now() (now time.Duration) {
	s.between(func() { now = time.Duration(s.v.Now()) })
	return now
}

// Done is closed when the session has ended.
func (s *Session) Done() <-chan struct{} { return s.done }

// Stop ends the session: connections are closed, faults heal, and the run is judged like any other.
func (s *Session) Stop() (*scenarios.Result, error) {
	s.mu.Lock()
	s.ending = true
	s.mu.Unlock()
	s.shut()
	s.rouse()
	<-s.done
	if s.log != nil {
		s.err = errors.Join(s.err, s.log.Close())
		s.log = nil
	}
	return s.result, s.err
}

// Resolved is the scenario with every draw made.
func (s *Session) Resolved() *scenarios.Resolved { return s.resolved }
