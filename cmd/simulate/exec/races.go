package exec

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/scenarios"
	"simulacrum/scenarios/outside"
	"simulacrum/simtest/live"
	"simulacrum/simtest/run"
)

func isHold(f outside.FaultSpec) bool { return f.Action == outside.Hold }

// configureRaces combines the flags for races with the scenario's table [races].
func (o *options) configureRaces(s *scenarios.Scenario) error {
	searches := o.eachRace || slices.ContainsFunc(o.fixed, isHold)
	if !searches && (o.accept == nil || o.cluster.Isolation == "" && s.Isolation == "") {
		return nil // without a weak level, -accept applies only to duplicate commits
	}
	races := *cmp.Or(s.Races, &scenarios.Races{})
	races.Accept, races.Hold = slices.Concat(races.Accept, o.accept), cmp.Or(scenarios.Duration(o.hold), races.Hold)
	if o.cluster.Races, s.Races = &races, &races; searches {
		o.cluster = o.cluster.ForRaces(s)
	}
	if _, err := s.Spec().Validate(); err != nil {
		return &run.UsageError{What: err.Error()}
	}
	return nil
}

// accepts reports whether -accept, or the scenario's table [races], matches a name.
func (o *options) accepts(name string) bool {
	all := slices.Concat(o.accept, cmp.Or(o.cluster.Races, &scenarios.Races{}).Accept)
	return slices.ContainsFunc(all, func(re string) bool { return regexp.MustCompile(re).MatchString(name) })
}

func (r *suiteRunner) runSuite(seed uint64, faults []outside.FaultSpec) (*session, error) {
	return r.newTrial(seed, faults).run(r.ctx)
}

// rerunSerializable runs the suite again under SERIALIZABLE if a race may have failed it, and adds the
// result to the explanation.
func (r *suiteRunner) rerunSerializable(s *session) (err error) {
	if !s.Races.NeedsSerializableRerun(s.Verdicts) {
		return nil
	}
	t := r.newTrial(s.trial.seed, s.trial.faults)
	t.upgraded, t.cluster.Dir = true, filepath.Join(s.dir, "serializable")
	var again *session
	if t.cluster.Past, err = r.upgradedPast(); err == nil {
		again, err = t.run(r.ctx)
	}
	sentence := fmt.Sprint("The rerun under SERIALIZABLE could not be made: ", err)
	if err == nil {
		sentence = again.Races.DescribeSerializableRerun(again.Verdicts)
	}
	for _, v := range slices.Backward(s.Verdicts) {
		if v.Valid == checker.Violation && len(v.Details) > 0 {
			v.Details[0] = strings.TrimRight(v.Details[0], "\n") + "\n" + sentence + "\n"
			break
		}
	}
	return r.ctx.Err()
}

// recordUpgradedSetup runs the command of -setup again, because a recording replays exactly only at
// its own isolation level.
func (r *suiteRunner) recordUpgradedSetup() ([]outside.Input, error) {
	if r.setup == "" || r.server != nil {
		return nil, nil
	}
	t := r.newSetupTrial()
	t.upgraded = true
	t.cluster.Dir, t.cluster.Past = filepath.Join(r.dir, "setup-serializable"), nil
	s, err := t.run(r.ctx)
	if err != nil {
		return nil, err
	}
	if s.Verdicts[0].Valid != checker.OK {
		return nil, fmt.Errorf("the setup failed, see %s", filepath.Join(s.dir, outputFile))
	}
	return outside.Read(filepath.Join(s.dir, live.LogFile))
}
