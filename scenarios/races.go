package scenarios

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/racesearch"
	"simulacrum/nemesis/faultspec"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

// Races is the table [races], which configures the search for the races of an application.
type Races struct {
	// Search holds one connection at a time, at each place in turn, until the faults end. If no hold has
	// met another connection by then, and Hold is at most its default, pgbench scripts run and are held
	// for longer. It implies Strict.
	Search bool `toml:"search,omitempty"`
	// Hold is the longest time for which a connection is held. Zero selects outside.DefaultHold.
	Hold spec.Duration `toml:"hold,omitzero"`
	// Strict also fails on write skews, and on lost updates that span transactions.
	Strict bool `toml:"strict,omitempty"`
	// Accept are regular expressions for the names of harmless patterns.
	Accept []string `toml:"accept,omitempty"`
}

// maxAccepted limits Races.Accept.
const maxAccepted = 256

// races returns the table [races], which is zero if the scenario has none.
func (s *Scenario) races() *Races { return cmp.Or(s.Races, &Races{}) }

func (s *Scenario) validateRaces() (toml.Key, error) {
	r := s.Races
	switch {
	case r == nil:
		return nil, nil
	case !s.runsUserSQL():
		return toml.Key{"races"}, fmt.Errorf("[races] has no effect on the workload %q: use it with the workloads idle and pgbench", s.Workload.Name)
	case r.Hold < 0 || time.Duration(r.Hold) > faultspec.MaxHold:
		return toml.Key{"races", "hold"}, fmt.Errorf("a hold of %s: use a positive time of at most %v", r.Hold, faultspec.MaxHold)
	case len(r.Accept) > maxAccepted:
		return toml.Key{"races", "accept"}, fmt.Errorf("%d patterns are accepted: use at most %d, or join some with |", len(r.Accept), maxAccepted)
	}
	for i, text := range r.Accept {
		if _, err := regexp.Compile(text); err != nil {
			return toml.Key{"races", "accept", spec.Element(i)}, fmt.Errorf("accept takes regular expressions: %w", err)
		} else if text == "" {
			return toml.Key{"races", "accept", spec.Element(i)}, errors.New("an empty expression would accept every race: remove it")
		}
	}
	return nil, nil
}

// tracksRaces reports whether a run looks for races. It is off by default, because it keeps every
// version of every row.
func (s *Scenario) tracksRaces() bool { return s.Races != nil || s.Level() != "" && s.runsUserSQL() }

// CheckRaces is the name of the verdict on an application's races.
const CheckRaces = racesearch.Check

// Suspects describes the races that may have made the application fail, with the statements of both
// sides. It returns "" if there are none, or if the verdict CheckRaces already shows one.
func (r *Result) Suspects() string { return r.RaceSearch().Suspects(r.Verdicts) }

// RaceSearch returns the outcome of the search for races, for the command simulate exec.
func (r *Result) RaceSearch() racesearch.Outcome {
	return racesearch.Outcome{Search: r.races, Weak: r.weak, Restarts: r.restarts}
}

// NeedsSerializableRerun reports whether the run has a violation that a weak level may have caused.
// No level prevents a race that spans transactions: a rerun could miss it, but not refute it.
func (r *Result) NeedsSerializableRerun() bool {
	return r.RaceSearch().NeedsSerializableRerun(r.Verdicts)
}

// DescribeSerializableRerun returns a sentence on the rerun r of a failed run, in which every
// transaction was upgraded.
func (r *Result) DescribeSerializableRerun() string {
	return r.RaceSearch().DescribeSerializableRerun(r.Verdicts)
}

// raceDatabase implements racesearch.Database. record must receive all versions of the tables.
type raceDatabase struct {
	life   *harness.Run
	record *always.Record
}

func (d raceDatabase) Now() sim.Time { return d.life.Sim.Now() }

func (d raceDatabase) Healed() bool { return d.Now() >= sim.Time(d.life.Healed) }

func clockTS(ts history.Timestamp) hlc.Timestamp {
	return hlc.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
}

// LookUp implements racesearch.Database.
func (d raceDatabase) LookUp(changes []*race.RowChange) error {
	all := make([]*always.RowChange, len(changes))
	for i, c := range changes {
		all[i] = &always.RowChange{Key: []byte(c.Key), Commit: clockTS(c.Commit)}
	}
	err := d.record.DecodeRows(all)
	for i, c := range changes {
		c.Table = all[i].Table
		c.Before, c.After = all[i].Before, all[i].After
	}
	return err
}

// Answer implements racesearch.Database.
func (d raceDatabase) Answer(questions []*race.Question) error {
	all := make([]*always.WhatIf, len(questions))
	for i, q := range questions {
		all[i] = &always.WhatIf{Query: q.Query, Settings: q.Session.Settings(), Snapshot: clockTS(q.Snapshot), Commit: clockTS(q.Commit)}
		all[i].Args, all[i].Types = q.Statement.Args()
	}
	err := d.record.Answer(all)
	for i, q := range questions {
		q.Answer = race.Answer{Changed: all[i].Changed, Answered: all[i].Answered, Before: all[i].Before, After: all[i].After}
	}
	return err
}

var _ harness.Annotator = reporter{}

// annotateRaces adds the suspected races to the first violation, and the
// result of a rerun under SERIALIZABLE. A recording is not rerun, since it cannot react to 40001.
func (r reporter) annotateRaces(o *harness.Outcome) {
	if r.races == nil || r.Scenario.Outside != "" || r.Cut || checker.Worst(o.Verdicts...) != checker.Violation {
		return
	}
	r.Verdicts = o.Verdicts
	v := &o.Verdicts[slices.IndexFunc(o.Verdicts, func(v checker.Verdict) bool { return v.Valid == checker.Violation })]
	if len(v.Details) == 0 {
		v.Details = []string{v.Summary}
	}
	if suspects := r.Suspects(); suspects != "" && !strings.Contains(v.Details[0], "Its race: ") {
		v.Details[0] = strings.TrimSpace(v.Details[0]) + "\nPossible causes:\n" + suspects
	}
	if v.InputError == nil && r.NeedsSerializableRerun() {
		v.Details[0] = r.rerunSerializable() + "\n" + v.Details[0]
	}
}

func (r *Result) rerunSerializable() string {
	s := r.Pin()
	s.Isolation, s.Races = Upgraded, s.races()
	again, err := rerun(s, r.Seed)
	if err != nil {
		return "The rerun under SERIALIZABLE could not be made: " + err.Error()
	}
	return again.DescribeSerializableRerun()
}
