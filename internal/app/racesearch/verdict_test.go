package racesearch

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/app/race"
	"simulacrum/sim"
)

type emptyDatabase struct{}

func (emptyDatabase) Now() sim.Time                  { return 0 }
func (emptyDatabase) Healed() bool                   { return false }
func (emptyDatabase) Answer([]*race.Question) error  { return nil }
func (emptyDatabase) LookUp([]*race.RowChange) error { return nil }

// The user has not asked for races, so the run passes, but it must not count as free of them.
func TestOneConnectionJudgesNoRace(t *testing.T) {
	s := Start(Config{}, emptyDatabase{})
	s.Connect("c1")
	v, _ := s.Judge(false)
	s.RequireEvidence(&v)
	if v.Valid != checker.OK || !v.Unjudged {
		t.Errorf("got %s", v)
	}
}
