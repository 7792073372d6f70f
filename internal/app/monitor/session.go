package monitor

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"simulacrum/checker"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/app/upstream"
	"simulacrum/nemesis/faultspec"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// Config describes one run.
type Config struct {
	Copy      *upstream.Copy
	Isolation upstream.Isolation
	Races     racesearch.Config
	Always    []string
}

// Session is a proxy in front of a copy, with the faults and the checks of one run.
type Session struct {
	config    Config
	proxy     *pgproxy.Proxy
	began     time.Time
	inspector *inspector
	// committing has an element while a commit is being inspected.
	committing chan struct{}
	backlog    backlog
	// intervenes is set if the session has a fault or an invariant, so that a connection may have to
	// wait for its follower. It does not change once the suite has connected.
	intervenes atomic.Bool
	// references maps a database to its *references.
	references sync.Map
	// unsplit is set once a query was sent whole although the session had to act inside it.
	unsplit atomic.Bool

	// mu stands in for the simulator's single thread. A held connection waits without it.
	mu           sync.Mutex
	faults       *inject.Faults
	races        *racesearch.Search
	holds        bool // a fault holds connections
	invariants   []*invariantState
	inserts      alwaysjudge.Inserts
	innerCommits []innerCommit
	suiteEnded   atomic.Bool // later commits are no evidence for the invariants
	disrupted    sim.Time
	restarts     int
	commits      int // that wrote
	connections  int
	remarks      checker.Remarks
}

// Start starts a session.
func Start(config Config) (s *Session, err error) {
	s = &Session{config: config, began: time.Now(), inspector: newInspector(config.Copy), committing: make(chan struct{}, 1)}
	s.races = racesearch.Start(config.Races, (*database)(s))
	s.faults = inject.New(s.now, s.races, s.apply)
	for _, query := range config.Always {
		s.addInvariant(query)
	}
	s.intervenes.Store(len(s.invariants) > 0)
	proxyConfig := config.Copy.ProxyConfig(config.Isolation)
	proxyConfig.Observe = s.observe
	s.proxy, err = pgproxy.Listen(proxyConfig)
	return s, err
}

// now returns the time of the step that is being recorded.
func (s *Session) now() sim.Time { return sim.Time(s.backlog.now().Sub(s.began)) }

// database is a Session in its role as racesearch.Database.
type database Session

func (d *database) Now() sim.Time { return (*Session)(d).now() }

func (d *database) Healed() bool { return false } // Recover ends the holds

func (d *database) Answer(questions []*race.Question) error {
	race.AnswerFromProbes(questions)
	return nil
}

// LookUp adds nothing, since each inspected commit has reported its values.
func (d *database) LookUp([]*race.RowChange) error { return nil }

func (s *Session) apply(in *inject.Injection, trigger uint64) {
	if in.Fault.Action == faultspec.DropIdle {
		in.Effects = s.proxy.DropIdle(trigger)
	}
	if in.Effects > 0 {
		s.disrupted = s.now()
	}
}

// warn records that something could not be observed. The caller must not have the lock.
func (s *Session) warn(text string) { s.remark(checker.Unobserved, text) }

// remark adds a remark. The caller must not have the lock.
func (s *Session) remark(topic checker.Topic, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remarks.Add(topic, text)
}

// URL returns the connection string for the suite.
func (s *Session) URL() string { return s.config.Copy.URL(s.proxy.Addr()) }

// Count starts counting the statements and commits that pass a filter.
func (s *Session) Count(filter faultspec.Filter) (*inject.Counts, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.faults.Count(filter), nil
}

// StopCounting completes and ends the counts that Count has started.
func (s *Session) StopCounting() error {
	s.backlog.drain()
	s.endEvidence()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults.StopCounting()
	return nil
}

// Inject arms a fault. It must be called before the suite connects.
func (s *Session) Inject(f faultspec.Spec) error {
	if f.NeedsSimulator() {
		return fmt.Errorf("the fault %q needs the simulated cluster", f)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holds = s.holds || f.Action == faultspec.Hold
	s.faults.Arm(f.Additional())
	s.intervenes.Store(true)
	return nil
}

// Holding reports whether a fault is delaying a connection.
func (s *Session) Holding() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.races.Holding()
}

// LastDisruption returns when a fault last failed a request or closed a connection, or 0.
func (s *Session) LastDisruption() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Duration(s.disrupted)
}

// Recover ends all faults.
func (s *Session) Recover(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults.Heal()
	return nil
}

// Result is the outcome of a session.
type Result struct {
	Verdicts    []checker.Verdict
	Injections  []*inject.Injection
	Races       racesearch.Outcome
	Remarks     checker.Remarks // besides those of the verdicts
	Goals       []run.EventCount
	Obligations []run.Obligation
	Connections int
}

// Stop closes all connections and judges the session. It leaves the copy to the caller.
func (s *Session) Stop() *Result {
	s.proxy.Close()
	s.backlog.drain()
	defer s.inspector.close()
	isolation := s.config.Isolation
	r := &Result{Injections: s.faults.Injections(), Connections: s.connections}
	r.Races = racesearch.Outcome{Search: s.races, Weak: !isolation.Upgrade && isolation.Default != "serializable", Restarts: s.restarts}
	if len(s.invariants) > 0 {
		s.checkInvariants(commit{database: s.config.Copy.Database(), client: "the end of the run"})
		s.judgeInvariants(r)
	}
	verdict, goals := s.races.Judge(false)
	if !s.holds && verdict.Valid == checker.OK {
		verdict.Unjudged, verdict.Summary = true, "on a real server, races are judged only around holds"
	}
	r.Verdicts = append(r.Verdicts, verdict)
	r.Remarks, r.Goals = s.remarks, goals
	return r
}

// task lets the scheduler park the goroutine of a connection, which has the session's lock.
type task struct {
	session *Session
	ctx     context.Context
	wake    chan struct{}
}

func (t task) Park(_ string, d time.Duration) error {
	t.session.mu.Unlock()
	defer t.session.mu.Lock()
	select {
	case <-t.wake:
		return nil
	case <-time.After(d):
		return env.ErrTimeout
	case <-t.ctx.Done():
		return sqlstate.New(sqlstate.QueryCanceled, "canceling statement due to user request")
	}
}

func (t task) Wake() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}
