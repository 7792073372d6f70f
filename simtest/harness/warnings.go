package harness

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// closedLoopGap is the remark on a latency objective whose clients wait for each answer.
const closedLoopGap = "the latency objective is judged on a closed loop: a client that waits sends no requests, " +
	"so an outage adds few slow ones and the share is too high"

// warnings returns what is known before the run: values that it ignores, and timed faults of the
// scenario that the window cuts short or the warm-up hides.
func (s *Setup) warnings() []string {
	warnings := slices.Clone(s.Scenario.Warnings)
	for _, f := range s.Plan.Faults {
		if f.At.Probe != "" {
			continue
		}
		if cut := f.Cut(s.Topology, f.At.T, s.Healed); cut != "" && s.isWritten(f) {
			warnings = append(warnings, s.cutWarning(f, cut))
		}
		if slo := s.Scenario.SLO; slo != nil && spec.Duration(f.At.T) < slo.Warmup && !f.Drawn {
			warnings = append(warnings, fmt.Sprintf("`%s` starts in the warm-up, and the objectives are judged only from T+%s", f, slo.Warmup))
		}
	}
	return warnings
}

func (s *Setup) cutWarning(f nemesis.Fault, cut string) string {
	return fmt.Sprintf("the fault window ends at T+%v and cuts `%s` short: %s; raise \"to\" in [faults]", s.Healed, f.Unmarked(), cut)
}

// isWritten reports whether a user has written a fault. That excludes those of a stored run which a
// seed has drawn or a shrinker has cut. It parses the plan, so callers ask it last.
func (s *Setup) isWritten(f nemesis.Fault) bool {
	if f.Drawn && s.Scenario.Faults.MarksDrawn && !s.isEdited {
		return false
	}
	return slices.Contains(spec.PlanLines(s.Scenario.Plan()), f.String())
}

// conditions returns the settings of the scenario that need not change a run, each with the reason.
func (s *Setup) conditions(written *spec.Scenario) (conditions []string) {
	for _, k := range written.ChangedKeys() {
		if k.Condition != "" {
			conditions = append(conditions, k.Name()+" "+k.Condition)
		}
	}
	if s.Duration > time.Duration(written.Duration) {
		conditions = append(conditions, fmt.Sprintf("duration is a minimum: clients may work until T+%v, so that recovery can be judged", s.Duration))
	}
	return conditions
}
