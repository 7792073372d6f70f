package suite

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/internal/app/outside"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/run"
)

func isHold(f faultspec.Spec) bool { return f.Action == faultspec.Hold }

// accepts reports whether Config.Accept matches the name of a race or of a duplicate commit.
func (c *Config) accepts(name string) bool {
	return slices.ContainsFunc(c.Accept, func(re string) bool { return regexp.MustCompile(re).MatchString(name) })
}

// acceptHint returns instructions for accepting a race or a duplicate commit.
func (r *suiteRunner) acceptHint(name string) string {
	if r.test != nil {
		return fmt.Sprintf("add %#q to Config.Races.Accept", regexp.QuoteMeta(name))
	}
	return "use -accept " + run.Quote(regexp.QuoteMeta(name))
}

func (r *suiteRunner) runSuite(seed uint64, faults []faultspec.Spec) (*session, error) {
	return r.newTrial(seed, faults).run(r.ctx)
}

// rerunSerializable runs the suite again under SERIALIZABLE if a race may have failed it, and adds the
// result to the explanation.
func (r *suiteRunner) rerunSerializable(s *session) (err error) {
	if !s.Races.NeedsSerializableRerun(s.Verdicts) {
		return nil
	}
	t := r.newTrial(s.trial.seed, s.trial.faults)
	t.cluster.Upgraded, t.cluster.Dir = true, filepath.Join(s.dir, "serializable")
	var again *session
	if t.cluster.Past, err = r.upgradedPast(); err == nil {
		again, err = t.run(r.ctx)
	}
	sentence := fmt.Sprint("The rerun under SERIALIZABLE could not be made: ", err)
	if err == nil {
		sentence = again.Races.DescribeSerializableRerun(again.Verdicts)
	}
	s.underSerializable = sentence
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
	if r.SetupCommand == "" || r.server != nil {
		return nil, nil
	}
	t := r.newSetupTrial()
	t.cluster.Upgraded = true
	t.cluster.Dir, t.cluster.Past = filepath.Join(r.dir, "setup-serializable"), nil
	s, err := t.run(r.ctx)
	if err != nil {
		return nil, err
	}
	if s.Verdicts[0].Valid != checker.OK {
		return nil, fmt.Errorf("the setup failed, see %s", filepath.Join(s.dir, outputFile))
	}
	return outside.Read(filepath.Join(s.dir, LogFile))
}
