package suite

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/internal/app/inject"
	"simulacrum/simtest/cli/output"
)

// judgeDuplicates reports the transactions that committed twice. A program that is designed to tolerate
// them needs -accept.
func (r *suiteRunner) judgeDuplicates(s *session) error {
	if s.counts.Truncated() {
		s.Remarks.Add(checker.Unobserved, "the suite is too long to find all retries and duplicate commits")
	}
	all, err := r.confirmedDuplicates(s)
	if err != nil {
		return err
	}
	failed := checker.Worst(s.Verdicts...) == checker.Violation
	var harmful, doubtful []inject.Duplicate
	for _, d := range all {
		switch {
		case d.Harmful:
			harmful = append(harmful, d)
		case d.Doubt != "" && !failed:
			doubtful = append(doubtful, d)
		default:
			s.Remarks.Add(checker.Detail, "possibly "+d.Summary())
		}
	}
	v := checker.Verdict{Check: checkDuplicates}
	switch {
	case len(harmful) > 0:
		v.Valid, v.Summary = checker.Violation, harmful[0].Title()
	case len(doubtful) > 0:
		v.Valid, v.Summary = checker.Unknown, "possibly "+doubtful[0].Title()
	default:
		return nil
	}
	for _, d := range slices.Concat(harmful, doubtful) {
		v.Details = append(v.Details, fmt.Sprintf("%s\n%s\nif this is harmless, %s\n", d.Summary(), output.Indent(d.Timeline), r.acceptHint(d.Title())))
	}
	s.Verdicts = slices.Insert(s.Verdicts, 1, v)
	return nil
}

// confirmedDuplicates returns the duplicates of a run that -accept does not cover. If one would decide the
// verdict, further runs without faults must show that the suite does not make that commit by itself.
func (r *suiteRunner) confirmedDuplicates(s *session) ([]inject.Duplicate, error) {
	against := func(baseline *inject.Counts) []inject.Duplicate {
		return slices.DeleteFunc(s.counts.Duplicates(baseline), r.acceptsDuplicate)
	}
	decides := func(d inject.Duplicate) bool { return d.Harmful || d.Doubt != "" && !s.commandFailed() }
	initial := against(&r.counts)
	if s.finding() != nil || !slices.ContainsFunc(initial, decides) {
		return initial, nil
	}
	// The suite may derive its data from SIMULATE_SEED, or from files that its first run has left.
	baseline, err := r.countWithoutFaults(s, s.trial.seed)
	if err != nil {
		return nil, err
	}
	all := against(baseline)
	if !slices.ContainsFunc(all, decides) {
		name := initial[slices.IndexFunc(initial, decides)].Name
		s.Remarks.Add(checker.Detail, "the number of these commits varies without faults, which can hide a duplicate unless it depends only on SIMULATE_SEED: "+name)
		return all, nil
	}
	repeats, err := r.repeatedBaselines(s)
	for _, repeat := range repeats {
		again := against(repeat)
		for i, d := range all {
			if d.Harmful && d.SurplusIn(again) != d.SurplusIn(initial) {
				all[i].Harmful = false
				all[i].Doubt = "the number of these commits varies without faults; seed the suite's random numbers with SIMULATE_SEED"
			}
		}
	}
	return all, err
}

// baselineRepeats is how often a search repeats its run without faults before it reports a duplicate. A
// suite that tosses a coin for a second commit then gets a false finding in one of 64 searches.
const baselineRepeats = 3

// repeatedBaselines returns the counts of further runs like the first without faults. All seeds share them.
func (r *suiteRunner) repeatedBaselines(s *session) ([]*inject.Counts, error) {
	r.baselines.Lock()
	defer r.baselines.Unlock()
	for len(r.baselines.counts) < baselineRepeats {
		counts, err := r.countWithoutFaults(s, 1)
		if err != nil {
			return nil, err
		}
		r.baselines.counts = append(r.baselines.counts, counts)
	}
	return r.baselines.counts, nil
}

// countWithoutFaults runs the suite of a session without faults and -check, and returns its counts.
func (r *suiteRunner) countWithoutFaults(s *session, seed uint64) (*inject.Counts, error) {
	t := r.newTrial(seed, nil)
	t.check = ""
	t.cluster.Dir = filepath.Join(s.dir, phaseNoFaults)
	baseline, err := t.run(r.ctx)
	if err != nil {
		return nil, err
	}
	counts := baseline.counts // a copy, so that the session can be freed
	return &counts, os.RemoveAll(t.cluster.Dir)
}

// acceptsDuplicate reports whether -accept covers a duplicate. A pattern that matches a single write,
// such as "INSERT audit_log", does not cover the repeated effects of the transaction's other writes.
func (c *Config) acceptsDuplicate(d inject.Duplicate) bool {
	title := func(write string) string { return inject.Duplicate{Name: write}.Title() }
	writes := strings.Split(d.Name, "; ")
	for _, pattern := range c.Accept {
		re := regexp.MustCompile(pattern)
		matchesWrite := slices.ContainsFunc(writes, func(write string) bool { return re.MatchString(title(write)) })
		if re.MatchString(d.Title()) && !matchesWrite {
			return true
		}
	}
	others := slices.DeleteFunc(slices.Clone(writes), func(write string) bool { return c.accepts(title(write)) })
	return len(others) < len(writes) && !slices.ContainsFunc(others, d.MayRepeat)
}
