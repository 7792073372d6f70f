package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/search"
	"simulacrum/internal/base/swarm"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// NarrowWorkload restricts the workload of a scenario to what this run did before its violation: the failed
// comparison of generated SQL, a recording of its statements, or the choices of the round that ran at the
// given lead. It reports whether there is any of those.
func (r reporter) NarrowWorkload(s *spec.Scenario, violatedAt, lead time.Duration) bool {
	w := &spec.SectionOf[*section](s).Workload
	if len(r.cases) > 0 && r.cases[0].Stored != nil && w.reads("comparison") {
		w.Comparison = r.cases[0].Stored
		s.Faults.Plan, s.Faults.Original = []string{}, nil // a fault would interrupt its only attempt
		return true
	}
	if r.recordable != nil && w.reads("recording") {
		recording := r.recordable.Record(violatedAt, lead)
		w.Recording = SQLText(cmp.Or(recording, string(w.Recording)))
		return recording != ""
	}
	choices := r.swarm.At(violatedAt - lead)
	if choices == "" || !w.reads("swarm") {
		return false
	}
	w.Swarm = SQLText(choices)
	return true
}

// recordingMarks is the number of parts of a recording that PinsReached distinguishes.
const recordingMarks = 10

// PinsReached names the parts of a narrowed workload that the run has used, where a run may miss some.
func (r reporter) PinsReached() []string {
	reached := r.swarm.Reached()
	if r.recordable != nil {
		done, total := r.recordable.Followed()
		for i := 1; total > 0 && i <= recordingMarks*done/total; i++ {
			reached = append(reached, fmt.Sprintf("%d%% of the recording", 100*i/recordingMarks))
		}
	}
	return reached
}

// IsNarrowed reports whether the workload has a key that NarrowWorkload sets.
func (c *section) IsNarrowed() bool {
	w := c.Workload
	return w.Swarm != "" || w.Comparison != nil || w.Recording != ""
}

// IsIncidental reports whether a probe says nothing about the circumstances of a failure without faults. The
// results of one session's statements depend only on their text and their plans. Other probes mostly follow
// from the wrong result, and a fix would make the file seem stale.
func (c *section) IsIncidental(p env.Probe) bool {
	w := c.Workload
	isOneSession := w.Comparison != nil || w.Recording != "" && w.Name == "corpus"
	return isOneSession && !strings.HasPrefix(string(p), search.RuleProbePrefix) && !strings.HasPrefix(string(p), exec.OperatorProbePrefix)
}

// StopEarly sets Pace.StopEarly.
func (c *section) StopEarly() {
	p := c.pace()
	p.StopEarly = true
	c.Pace = &p
}

// reads reports whether the workload is a single one that uses a key of [workload].
func (w Workload) reads(key string) bool {
	return !strings.Contains(w.Name, "+") && slices.Contains(Workloads().Reads(w.Name), key)
}

// validateNarrowing checks the keys that NarrowWorkload sets.
func (s *Scenario) validateNarrowing() (toml.Key, error) {
	w := s.Workload
	check := func(key string, err error) (toml.Key, error) {
		if !w.reads(key) {
			err = fmt.Errorf("the workload %q cannot use it", w.Name)
		}
		if err != nil {
			err = fmt.Errorf("%s: %w; remove it, or let simulate keep write it", key, err)
		}
		return toml.Key{"workload", key}, err
	}
	if w.Comparison != nil {
		if key, err := check("comparison", w.Comparison.Validate()); err != nil {
			return key, err
		}
	}
	if w.Recording != "" {
		_, err := Workloads().New(w.Name, s.Params())
		if key, err := check("recording", err); err != nil {
			return key, err
		}
	}
	if w.Swarm != "" {
		return check("swarm", new(swarm.Choices).Pin(string(w.Swarm), nil))
	}
	return nil, nil
}

// pinSwarm makes the rounds of the workload use Workload.Swarm, and record their choices.
func (x *run) pinSwarm() error {
	return x.cluster.Swarm.Pin(string(x.Scenario.Workload.Swarm), func() time.Duration { return time.Duration(x.sim.Now()) })
}

// swarmVerdicts makes a run unknown if it has ignored pinned choices, so that it is no evidence of a fix.
func (x *run) swarmVerdicts() []checker.Verdict {
	unfit := x.cluster.Swarm.Unfit()
	if len(unfit) == 0 {
		return nil
	}
	summary := fmt.Sprintf("no round could use these lines of workload.swarm: %s; keep the failure again", strings.Join(unfit, ", "))
	return []checker.Verdict{{Check: "swarm", Valid: checker.Unknown, Summary: summary}}
}
