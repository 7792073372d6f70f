package program

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/lease"
	watches "simulacrum/checker/watch"
	"simulacrum/internal/verdict/plant"
	"simulacrum/internal/verdict/recorded"
)

// Checks say what the history must satisfy.
type Checks struct {
	// Model is one of those of "simulate check", such as set-full; "": each key is a linearizable register.
	// Several models each name their keys: "watch on k/*, lease on lease/*".
	Model string `toml:"model,omitempty"`
	// Grace is how long a change may take to reach its watchers, or a lease may outlast its time to live, at the end of a run
	// with the model watch or lease; "": 5s.
	Grace string `toml:"grace,omitempty"`
	// Drift is by how much a node's clock may run fast with the model lease, such as 0.5%; "": 10%, the most that a seed draws.
	Drift string `toml:"drift,omitempty"`
}

var errUnusedTolerance = errors.New("grace is for the models watch and lease, and drift for lease: leave it out")

// judge returns the check of the models, or nil for the default check of package simtest.
func (c Checks) judge() (func(*history.History) []checker.Verdict, error) {
	if strings.ContainsAny(c.Model, ", ") {
		return c.judgeByKeys()
	}
	check, err := c.model()
	if check == nil {
		return nil, err
	}
	return func(h *history.History) []checker.Verdict {
		vs, err := check(h)
		if err != nil {
			vs = append(vs, checker.Verdict{Check: c.Model, Valid: checker.Unknown, Summary: err.Error()})
		}
		return vs
	}, nil
}

func (c Checks) model() (func(*history.History) ([]checker.Verdict, error), error) {
	switch {
	case c.Drift != "" && c.Model != "lease", c.Grace != "" && c.Model != "lease" && c.Model != "watch":
		return nil, errUnusedTolerance
	case c.Model == "":
		return nil, nil
	case c.Model == "watch":
		grace, err := c.grace(watches.DefaultGrace)
		if err != nil {
			return nil, err
		}
		return func(h *history.History) ([]checker.Verdict, error) {
			return plant.Watches(h, watches.Options{Grace: grace})
		}, nil
	case c.Model == "lease":
		grace, errGrace := c.grace(lease.DefaultGrace)
		drift, errDrift := c.drift()
		if err := errors.Join(errGrace, errDrift); err != nil {
			return nil, err
		}
		return func(h *history.History) ([]checker.Verdict, error) {
			return plant.Leases(h, lease.Options{Drift: drift, Grace: grace})
		}, nil
	}
	m, err := recorded.Find(c.Model)
	if err != nil {
		return nil, err
	}
	withoutFloor := recorded.Options{HasMinReadBack: true} // package simtest applies that of the scenario
	return func(h *history.History) ([]checker.Verdict, error) { return m.Judge(h, withoutFloor) }, nil
}

func (c Checks) grace(otherwise time.Duration) (time.Duration, error) {
	if c.Grace == "" {
		return otherwise, nil
	}
	d, err := time.ParseDuration(c.Grace)
	if err != nil || d <= 0 || d > 24*time.Hour {
		return 0, fmt.Errorf("grace = %q: use a time of at most a day with its unit, such as 5s", c.Grace)
	}
	return d, nil
}

// drift is in millionths.
func (c Checks) drift() (int64, error) {
	if c.Drift == "" {
		return lease.DefaultDrift, nil
	}
	number, found := strings.CutSuffix(c.Drift, "%")
	percent, err := strconv.ParseFloat(number, 64)
	if !found || err != nil || !(percent >= 0 && percent <= 100) {
		return 0, fmt.Errorf("drift = %q: use 0%% to 100%%", c.Drift)
	}
	return int64(math.Round(percent * 1e4)), nil
}
