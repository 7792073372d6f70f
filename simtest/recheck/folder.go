package recheck

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/sweep"
)

// loadAll returns the case of a run, or the failures in a folder of runs or kept files. The runs of one
// scenario with one signature are one case. It continues after an error, and returns all of them.
func (l Loader) loadAll(source string) (cases []*Case, errs []error) {
	if file := fileOf(source); file != "" {
		c, err := l.Load(source)
		if err != nil {
			return nil, []error{err}
		}
		if filepath.Base(file) == run.PinnedFile {
			l.addSweepRate(c, sweep.ReadStored(filepath.Join(filepath.Dir(file), "..")))
		}
		return []*Case{c}, nil
	}
	entries, err := os.ReadDir(source)
	if err != nil {
		return nil, []error{&run.UsageError{What: err.Error()}}
	}
	var paths []string
	for _, e := range entries {
		path := filepath.Join(source, e.Name())
		paths = append(paths, path)
		if e.IsDir() && fileOf(path) == "" {
			paths = append(paths, keptFilesBelow(path)...)
		}
	}
	for _, path := range paths {
		if !mayHaveFailed(fileOf(path)) {
			continue
		}
		if c, err := l.Load(path); err != nil {
			errs = append(errs, err)
		} else if c.Origin == nil || c.Origin.Outcome != run.Outcomes[run.ExitOK] {
			cases = addToGroup(cases, c)
		}
	}
	sweeps := sweep.ReadStored(source)
	for _, c := range cases {
		l.addSweepRate(c, sweeps)
	}
	if len(errs) == 0 {
		errs = unstoredFailures(source, sweeps, cases)
	}
	if len(cases)+len(errs) == 0 {
		errs = append(errs, &run.UsageError{File: source, What: "the folder has no stored failure", Remedy: "name a run's folder, a kept file, or the -out of a sweep that failed"})
	}
	return cases, errs
}

// keptFilesBelow returns the kept files in a folder and its subfolders. It omits stored runs, which
// belong to other sweeps.
func keptFilesBelow(dir string) (files []string) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { // it never returns an error
		if filepath.Ext(path) != ".toml" || filepath.Base(path) == run.PinnedFile {
			return nil
		}
		if text, err := nemesis.ReadText(path); err != nil || strings.Contains(text, "[origin.rate]") {
			files = append(files, path)
		}
		return nil
	})
	return files
}

// mayHaveFailed reports whether a file can be a stored failure. It avoids building the guests of other runs.
func mayHaveFailed(file string) bool {
	if filepath.Ext(file) != ".toml" {
		return false
	}
	var head struct {
		Origin struct{ Outcome string }
	}
	text, err := nemesis.ReadText(file)
	if err == nil && !spec.HasKey(text, "seed") && !strings.Contains(text, "[origin") { // a damaged one must be reported
		return false
	}
	if err == nil {
		_, err = toml.Decode(text, &head)
	}
	return err != nil || head.Origin.Outcome != run.Outcomes[run.ExitOK] && head.Origin.Outcome != run.Outcomes[run.ExitVacuous]
}

// addToGroup adds a case as a sibling of one with the same failure, or else to the list. Each kept file
// has its own rate, and so stands alone.
func addToGroup(cases []*Case, c *Case) []*Case {
	isGrouped := func(c *Case) bool { return c.Origin.Failed() && c.Origin.Rate == nil }
	failsAlike := func(a, b *Case) bool { return a.Name == b.Name && a.Origin.Signatures[0] == b.Origin.Signatures[0] }
	for _, first := range cases {
		if isGrouped(c) && isGrouped(first) && failsAlike(first, c) {
			first.siblings = append(first.siblings, c)
			return cases
		}
	}
	return append(cases, c)
}

// unstoredFailures returns an error for each kind of failure in a sweep that no case has. Shards store
// no runs, and neither does a run that breaks down.
func unstoredFailures(dir string, sweeps []sweep.Stored, cases []*Case) (errs []error) {
	var known []*spec.Origin
	for _, c := range cases {
		if c.Origin != nil {
			known = append(known, c.Origin)
		}
	}
	for _, s := range sweeps {
		for _, r := range s.Results {
			isCovered := func(o *spec.Origin) bool { return r.FailsLike(o) || !r.Violated() && o.Outcome == r.Outcome }
			if r.Exit != run.ExitOK && r.Exit != run.ExitVacuous && !slices.ContainsFunc(known, isCovered) {
				known = append(known, run.NewOrigin(r, spec.Build{}))
				errs = append(errs, &run.UsageError{File: dir, What: fmt.Sprintf("%s, seed %d (%s) has no folder, and was not rechecked", r.Scenario, r.Seed, r.Outcome),
					Remedy: "run that seed with the failing build"})
			}
		}
	}
	return errs
}

// addSweepRate sets the rate of a case's original to that of the sweep that stored the case, if there is one.
func (l Loader) addSweepRate(c *Case, sweeps []sweep.Stored) {
	stored, isScenario := c.Subject.(*scenario)
	lacksRate := c.Origin.Failed() && c.Origin.Rate == nil
	// The sweep of a session ran the application itself, so its rate does not describe the replay.
	if !isScenario || !lacksRate || c.replaysSession() {
		return
	}
	for _, s := range sweeps {
		i := slices.IndexFunc(s.Results, c.hasRun)
		if i < 0 || !s.IsSample {
			continue
		}
		swept := s.Results[i]
		if c.Origin.Original == nil { // earlier releases named it only in the sweep's results
			l.addOriginal(c, spec.Original{Scenario: swept.Scenario, Flags: swept.Origin.Flags})
		}
		// A sweep of a stored file has another rate than the original of that file.
		isOfOriginal := filepath.Base(swept.Scenario) == filepath.Base(c.Origin.Original.Scenario)
		// With the stored scripts, recheck can measure the rate on more seeds than most sweeps have.
		if c.Original != nil && isOfOriginal && c.former == nil {
			c.Origin.Original.Rate = sweepRate(s.Results, c.Origin, stored)
			c.notes = append(c.notes, fmt.Sprintf("The former rate is that of the sweep of %s, without the failure that selected it.", swept.Scenario))
		}
		return
	}
}

// hasRun reports whether a result of a sweep is the stored run of the case or of a sibling.
func (c *Case) hasRun(r *run.Result) bool {
	isOwnRun := r.Origin != nil && r.Trace == c.Origin.Trace && r.FailsLike(c.Origin)
	return isOwnRun || slices.ContainsFunc(c.siblings, func(sibling *Case) bool { return sibling.hasRun(r) })
}

// sweepRate returns the rate of a failure among the results of a sweep. It is that among all runs,
// since there are no other seeds to choose circumstances from.
func sweepRate(results []*run.Result, failure *spec.Origin, s *scenario) *spec.Rate {
	x := newContrast(failure)
	for _, r := range results {
		t := &Trial{Result: r}
		for _, p := range s.ownProbes() {
			if !slices.Contains(r.Unreached, string(p)) {
				t.Reached = append(t.Reached, probePrefix+string(p))
			}
		}
		x.add(t, r.FailsLike(failure))
	}
	// A sweep is rechecked only if it has failed, so one failure says nothing about the rate.
	runs := len(results) - 1
	return &spec.Rate{Runs: runs, Reached: runs, Failed: x.failed - 1, EachRun: x.basics(), SomeRun: x.someRun(nil), Doubts: x.doubts}
}
