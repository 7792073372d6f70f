package racesearch

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/app/race"
	"simulacrum/nemesis/faultspec"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
)

// Config is the scenario's table [races]: see scenarios.Races.
type Config struct {
	Search bool
	Hold   spec.Duration
	Strict bool
	Accept []string
}

// Database is what a search needs of the database on which the application runs.
type Database interface {
	Now() sim.Time
	// Healed reports whether the time for faults is over.
	Healed() bool
	// Answer fills in the answers that it can find.
	Answer([]*race.Question) error
	// LookUp fills in the values that it can find.
	LookUp([]*race.RowChange) error
}

// Search is the state of the search in one run.
type Search struct {
	sampled bool // some overlaps were not examined
	// IgnoresResults is set if the clients cannot have used the result of any query.
	IgnoresResults bool
	// OnPlace, if set, is called at each place at which a connection could be held.
	OnPlace func(faultspec.HoldSpec, race.Arrival)

	config Config
	db     Database

	tracker   *race.Tracker   // nil once the history has been analyzed
	scheduler *race.Scheduler // nil while connections are not held
	filter    faultspec.Filter
	onHeld    func(since sim.Time) // may be nil
	late      bool                 // overtime has begun before any hold met another connection

	schedulers  []*race.Scheduler // all that were started
	patterns    []*race.Pattern
	deadlocks   []race.Deadlock
	cause       *race.Pattern     // of the first broken invariant, or nil
	causeCommit history.Timestamp // that completed cause
	sharedRows  bool              // see race.Tracker.SharedRows
	gaps        []string          // what the analysis has left out
}

// Start begins a search.
func Start(c Config, db Database) *Search {
	s := &Search{config: c, db: db}
	s.tracker = race.NewTracker(func() time.Duration { return time.Duration(db.Now()) })
	if c.Search {
		s.Hold(faultspec.Spec{Hold: faultspec.HoldSpec{Limit: time.Duration(c.Hold)}, Filter: faultspec.Filter{WithoutDDL: true}}, nil)
	}
	return s
}

// Active reports whether there is a search, and it has not ended.
func (s *Search) Active() bool { return s != nil && s.tracker != nil }

// Connect adds a connection to an active search.
func (s *Search) Connect(client string) *race.Connection { return s.tracker.Connect(client) }

// Hold starts holding connections as a fault describes. onHeld, if not nil, is called after each hold.
func (s *Search) Hold(f faultspec.Spec, onHeld func(since sim.Time)) {
	s.scheduler = s.tracker.Hold(f.Hold)
	s.schedulers = append(s.schedulers, s.scheduler)
	s.filter = f.Filter
	s.onHeld = onHeld
}

// StopHolding lets all connections pass from now on.
func (s *Search) StopHolding() { s.scheduler = nil }

// SetOvertime sets whether the clients are working beyond the run's duration. Holds then continue
// while BelowQuota is true, although the faults have healed. s may be nil.
func (s *Search) SetOvertime(on bool) {
	if s != nil {
		s.late = on && !s.metConnection()
	}
}

// lateHolds is how often a search that takes place in overtime holds each place. After one hold it
// would not yet know the places that follow in the same request.
const lateHolds = 2

// BelowQuota reports whether the search needs more overtime, for example because the setup has
// outlasted the faults. It is false if holds are longer than by default: without faults, those could
// look like a lack of progress.
func (s *Search) BelowQuota() bool {
	if !s.Active() || !s.late || !s.config.Search || time.Duration(s.config.Hold) > faultspec.DefaultHold {
		return false
	}
	return !s.metConnection() || slices.ContainsFunc(s.places(), func(p *race.PlaceResult) bool { return p.Holds < lateHolds })
}

// metConnection reports whether some hold has met another connection.
func (s *Search) metConnection() bool {
	return slices.ContainsFunc(s.places(), func(p *race.PlaceResult) bool { return p.Contended > 0 })
}

// Holding reports whether there is a search, and it is holding a connection.
func (s *Search) Holding() bool { return s != nil && s.scheduler.Delaying() }

// BeforeStatement records a statement that is about to run, and may hold its connection. Like the
// following methods, it returns an error only if the task is canceled.
func (s *Search) BeforeStatement(t race.Task, c *race.Connection, statement conn.Statement, session conn.SessionInfo) error {
	err := s.scheduler.AwaitTurn(t, c, statement, session)
	if err != nil || !s.Active() {
		return err
	}
	return s.arrive(t, c.StartStatement(statement, session))
}

// BeforeCommit may hold a connection that is about to commit.
func (s *Search) BeforeCommit(t race.Task, c *race.Connection) error {
	return s.arrive(t, c.StartCommit())
}

// BeforeResponse records a response, and may hold it back.
func (s *Search) BeforeResponse(t race.Task, c *race.Connection, r race.Response) error {
	return s.arrive(t, c.StartResponse(r))
}

// arrive holds a connection if it is its turn. After faults have healed, a hold begins only in overtime.
func (s *Search) arrive(t race.Task, a race.Arrival) error {
	if a.Statement == "" {
		return nil
	}
	if s.OnPlace != nil {
		s.OnPlace(faultspec.HoldSpec{Limit: time.Duration(s.config.Hold), Statement: a.Statement, Commit: a.Commit, Response: a.Response}, a)
	}
	arrived := s.db.Now()
	over := s.db.Healed() && !s.BelowQuota()
	if s.scheduler == nil || over || !s.scheduler.Watches(a) || !faultspec.Selects(s.filter, a.Transaction()) {
		return nil
	}
	// Another fault may replace the callback while the connection waits.
	onHeld := s.onHeld
	held, err := s.scheduler.Arrive(t, a)
	if onHeld != nil && held {
		onHeld(arrived)
	}
	return err
}

// EndEarly analyzes the history of a long session before it is truncated.
func (s *Search) EndEarly() {
	s.analyze()
	s.gaps = append(s.gaps, fmt.Sprintf("the search ended at %s, when the history reached its limit", s.db.Now()))
}

// analyze finds the races so far, and ends the search.
func (s *Search) analyze() {
	if !s.Active() {
		return
	}
	patterns, skipped := s.tracker.Find(func(questions []*race.Question) {
		if err := s.db.Answer(questions); err != nil {
			s.gaps = append(s.gaps, "some queries were not evaluated, so write skews may be missing: "+err.Error())
		}
	}, func(changes []*race.RowChange) {
		if err := s.db.LookUp(changes); err != nil {
			s.gaps = append(s.gaps, "some rows were not decoded, so lost updates may be missing: "+err.Error())
		}
	})
	s.sampled = skipped
	s.deadlocks = s.tracker.Deadlocks()
	s.sharedRows = s.tracker.SharedRows()
	s.tracker.Close()
	s.patterns, s.tracker, s.scheduler = patterns, nil, nil
}
