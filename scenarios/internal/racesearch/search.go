package racesearch

import (
	"cmp"
	"fmt"
	"time"

	"simulacrum/checker/history"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/scenarios/internal/race"
	"simulacrum/scenarios/outside"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

// Config is the scenario's table [races]: see scenarios.Races.
type Config struct {
	Search bool
	Hold   spec.Duration
	Strict bool
	Accept []string
}

// Search is the state of the search in one run.
type Search struct {
	// OnPlace, if set, is called at each place at which a connection could be held.
	OnPlace func(outside.HoldSpec, *race.Connection)

	config Config
	life   *harness.Run
	record *always.Record

	tracker   *race.Tracker   // nil once the history has been analyzed
	scheduler *race.Scheduler // nil while connections are not held
	filter    outside.Filter
	onHeld    func(since sim.Time) // may be nil

	schedulers []*race.Scheduler // all that were started
	patterns   []*race.Pattern
	cause      *race.Pattern // of the first broken invariant, or nil
	gaps       []string      // what the analysis has left out
}

// Start begins a search. record must receive all versions of the tables.
func Start(c Config, life *harness.Run, record *always.Record) *Search {
	s := &Search{config: c, life: life, record: record}
	s.tracker = race.NewTracker(func() time.Duration { return time.Duration(life.Sim.Now()) })
	if c.Search {
		s.Hold(outside.FaultSpec{Hold: outside.HoldSpec{Limit: time.Duration(c.Hold)}, Filter: outside.Filter{WithoutDDL: true}}, nil)
	}
	return s
}

// Active reports whether there is a search, and it has not ended.
func (s *Search) Active() bool { return s != nil && s.tracker != nil }

// Connect adds a connection to an active search.
func (s *Search) Connect(client string) *race.Connection { return s.tracker.Connect(client) }

// Hold starts holding connections as a fault describes. onHeld, if not nil, is called after each hold.
func (s *Search) Hold(f outside.FaultSpec, onHeld func(since sim.Time)) {
	place := race.Place{Statement: race.Fingerprint(f.Hold.Statement), Commit: f.Hold.Commit}
	s.scheduler = s.tracker.Hold(place, cmp.Or(f.Hold.Limit, outside.DefaultHold))
	s.schedulers = append(s.schedulers, s.scheduler)
	s.filter = f.Filter
	s.onHeld = onHeld
}

// StopHolding lets all connections pass from now on.
func (s *Search) StopHolding() { s.scheduler = nil }

// Holding reports whether there is a search, and it is holding a connection.
func (s *Search) Holding() bool { return s != nil && s.scheduler.Holding() }

// Arrive holds a connection at a place if it is its turn. No hold begins after faults have healed.
func (s *Search) Arrive(t env.Task, c *race.Connection, place race.Place) error {
	if s.OnPlace != nil {
		s.OnPlace(outside.HoldSpec{Limit: time.Duration(s.config.Hold), Statement: place.Statement, Commit: place.Commit}, c)
	}
	arrived := s.life.Sim.Now()
	if s.scheduler == nil || arrived >= sim.Time(s.life.Healed) || !s.scheduler.Covers(place) || !outside.Selects(s.filter, c.Transaction()) {
		return nil
	}
	// Another fault may replace the callback while the connection waits.
	onHeld := s.onHeld
	err := s.scheduler.Arrive(t, c, place)
	if onHeld != nil && s.life.Sim.Now() > arrived {
		onHeld(arrived)
	}
	return err
}

// EndEarly analyzes the history of a long session before it is truncated.
func (s *Search) EndEarly() {
	s.analyze()
	s.gaps = append(s.gaps, fmt.Sprintf("the search ended at %s, when the history reached its limit", s.life.Sim.Now()))
}

// analyze finds the races so far, and ends the search.
func (s *Search) analyze() {
	if !s.Active() {
		return
	}
	patterns, skipped := s.tracker.Find(func(questions []*race.Question) {
		all := make([]*always.WhatIf, len(questions))
		for i, q := range questions {
			all[i] = &always.WhatIf{Query: q.Query, Settings: q.Session.Settings(), Snapshot: clockTS(q.Snapshot), Commit: clockTS(q.Commit)}
			all[i].Args, all[i].Types = q.Statement.Args()
		}
		if err := s.record.Answer(all); err != nil {
			s.gaps = append(s.gaps, "some queries were not evaluated, so write skews may be missing: "+err.Error())
		}
		for i, q := range questions {
			q.Changed, q.Answered = all[i].Changed, all[i].Answered
		}
	})
	if skipped {
		s.gaps = append(s.gaps, fmt.Sprintf("only the first %d overlaps of the same statements were examined", race.MaxCandidates))
	}
	s.tracker.Close()
	s.patterns, s.tracker, s.scheduler = patterns, nil, nil
}

func clockTS(ts history.Timestamp) hlc.Timestamp {
	return hlc.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
}
