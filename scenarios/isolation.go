package scenarios

import (
	"cmp"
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
)

// IsolationUsage is the help text of the flag -isolation.
const IsolationUsage = "the default isolation `level`: read-committed (as in PostgreSQL), repeatable-read or serializable; " +
	"transactions then get the level that they request (default: the scenario's, or else all are upgraded to serializable)"

// CheckIsolation returns an error unless level is a value of Scenario.Isolation.
func CheckIsolation(level string) error {
	_, err := kv.ParseIsolation(cmp.Or(level, Serializable))
	return err
}

func (s *Scenario) isolationPolicy() kv.IsolationPolicy {
	if s.Isolation == "" {
		// Without row locks an update to the same value writes nothing, which would hide a lost update.
		return kv.IsolationPolicy{Honor: s.Races != nil, Upgrade: s.Races != nil}
	}
	level, _ := kv.ParseIsolation(s.Isolation) // it has been validated
	return kv.IsolationPolicy{Honor: true, Default: level}
}

// runsUserSQL reports whether the scenario's SQL is the user's, and not that of a built-in workload.
func (s *Scenario) runsUserSQL() bool {
	return s.Workload.Name == idleWorkload || s.Workload.Name == pgbench.Name
}

func (s *Scenario) validateIsolation() (toml.Key, error) {
	// The clients of a replay in steps take turns, and the workload waits judges no results.
	anyLevel := s.runsUserSQL() || s.Workload.Replay.Steps || s.Workload.Name == "waits"
	if s.Isolation != "" && !anyLevel && !(s.Isolation == Serializable && s.speaksSQL()) {
		return toml.Key{"isolation"}, fmt.Errorf("the workload %q does not support the level %q: idle and pgbench take any, and other SQL workloads serializable", s.Workload.Name, s.Isolation)
	}
	return toml.Key{"isolation"}, CheckIsolation(s.Isolation)
}

const upgradeCaveat = "transactions were upgraded to SERIALIZABLE, which hides races that PostgreSQL permits: " +
	`use -isolation read-committed, or isolation = "read-committed" in a scenario`

// judgeIsolation returns the verdicts that exist only where isolation levels are tested.
func (x *run) judgeIsolation(r *Result) (all []checker.Verdict) {
	if x.races != nil {
		r.weak, r.restarts = x.programs.Weak, x.programs.Restarts
		r.races = x.races
		v, caveats, goals := x.races.Judge(r.Cut)
		if x.opt.Outside == nil && !r.Cut {
			x.races.RequireEvidence(&v)
		}
		r.caveats = append(r.caveats, caveats...)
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
