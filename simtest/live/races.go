package live

import (
	"cmp"

	"simulacrum/scenarios"
)

// ForRaces returns the configuration with the defaults of a search for races: the PostgreSQL dialect,
// READ COMMITTED and strict verdicts. Its own values and those of the scenario take precedence.
func (cfg Config) ForRaces(s *scenarios.Scenario) Config {
	races := *cmp.Or(cfg.Races, s.Races, &scenarios.Races{})
	races.Strict, races.Search = true, false // each run holds at one place
	cfg.Dialect = cmp.Or(cfg.Dialect, s.Dialect, scenarios.DialectPostgres)
	cfg.Isolation = cmp.Or(cfg.Isolation, s.Isolation, scenarios.ReadCommitted)
	cfg.Races = &races
	return cfg
}

// Upgraded returns the configuration for a rerun in which every transaction is serializable.
func (cfg Config) Upgraded() Config {
	cfg.upgraded = true
	return cfg
}

// Holding reports whether a hold is delaying a connection. A test can wait for that before it sends
// the request that should overtake, instead of sleeping.
func (s *Session) Holding() (holding bool) {
	_ = s.between(func() { holding = s.v.Holding() }) // a session that has ended holds nothing
	return holding
}
