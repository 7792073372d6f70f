package scenarios

import (
	"fmt"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/db/kv"
	runs "simulacrum/simtest/run"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// The values of Scenario.Isolation.
const (
	ReadCommitted  = "read-committed"
	RepeatableRead = "repeatable-read"
	Serializable   = "serializable"
	// Upgraded runs every transaction as SERIALIZABLE, whatever it requests.
	Upgraded = "upgraded"
)

// IsolationUsage is the help text of the flag -isolation.
const IsolationUsage = "the default isolation `level`: read-committed, repeatable-read or serializable; with upgraded, every transaction " +
	"is serializable (default: the scenario's, or else read-committed in the PostgreSQL dialect, and upgraded otherwise)"

// CheckIsolation returns an error unless level is a value of Scenario.Isolation.
func CheckIsolation(level string) error {
	if level == "" || level == Upgraded {
		return nil
	}
	_, err := kv.ParseIsolation(level)
	return err
}

// Level returns the default isolation level of the scenario's SQL, or "" if all transactions are upgraded.
// An application in the PostgreSQL dialect gets PostgreSQL's level. A stored run states the one that it had.
func (s *Scenario) Level() string {
	switch {
	case s.Isolation == Upgraded:
		return ""
	case s.Isolation == "" && s.Seed == 0 && s.speaksPostgres() && s.runsUserSQL():
		return ReadCommitted
	}
	return s.Isolation
}

func (s *Scenario) isolationPolicy() kv.IsolationPolicy {
	if s.Level() == "" {
		// Without row locks an update to the same value writes nothing, which would hide a lost update.
		return kv.IsolationPolicy{Honor: s.Races != nil, Upgrade: s.Races != nil}
	}
	level, _ := kv.ParseIsolation(s.Level()) // it has been validated
	return kv.IsolationPolicy{Honor: true, Default: level}
}

// runsUserSQL reports whether the scenario's SQL is the user's, and not that of a built-in workload.
func (s *Scenario) runsUserSQL() bool {
	return s.Workload.Name == idleWorkload || s.Workload.Name == pgbench.Name
}

func (s *Scenario) validateIsolation() (toml.Key, error) {
	// The clients of a replay in steps take turns, and the workload waits judges no results.
	anyLevel := s.runsUserSQL() || s.Workload.Replay.Steps || s.Workload.Name == "waits"
	if s.Level() != "" && !anyLevel && !(s.Isolation == Serializable && s.SpeaksSQL()) {
		return toml.Key{"isolation"}, fmt.Errorf("the workload %q does not support the level %q: idle and pgbench take any, and other SQL workloads serializable", s.Workload.Name, s.Isolation)
	}
	return toml.Key{"isolation"}, CheckIsolation(s.Isolation)
}

const upgradeRemark = "transactions were upgraded to SERIALIZABLE, which hides races that PostgreSQL permits"

// judgeIsolation returns the verdicts that exist only where isolation levels are tested.
func (x *run) judgeIsolation(r *Result) (all []checker.Verdict) {
	if x.races != nil {
		r.weak, r.restarts = x.programs.Weak, x.programs.Restarts
		r.races = x.races
		v, goals := x.races.Judge(r.Cut)
		if x.opt.Outside == nil && !r.Cut {
			x.races.RequireEvidence(&v)
		}
		r.goals = append(r.goals, goals...)
		all = append(all, v)
	}
	if w, ok := x.workload.(driver.Isolated); ok {
		for _, c := range w.Anomalies() {
			r.goals = append(r.goals, runs.EventCount{Check: "levels", Kind: c.Name, Count: min(c.N, 1)})
		}
		all = append(all, judgeRestarts(len(w.Restarts()), x.ledger.Restarts(x.causes(r))))
	}
	return all
}

// judgeRestarts returns the verdict on the READ COMMITTED transactions that failed with 40001.
// Applications at that level do not retry, so each needs a fault as its cause.
func judgeRestarts(restarts int, unprovoked []checker.Finding) checker.Verdict {
	v := checker.Verdict{Check: "restarts", Valid: checker.OK}
	if len(unprovoked) > 0 {
		v.Valid = checker.Violation
		v.Report(unprovoked)
	}
	v.Summary = fmt.Sprintf("%s under READ COMMITTED, %d without a fault", checker.Plural(restarts, "serialization failure"), len(unprovoked))
	return v
}
