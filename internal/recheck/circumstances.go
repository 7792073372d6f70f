package recheck

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"simulacrum/simtest/run"
)

// The prefixes of the names of circumstances.
const (
	checkPrefix     = "check: "
	probePrefix     = "probe: "
	operationPrefix = "operation: "
	volumePrefix    = "successful operations: at least "
)

const (
	// maxEachRunProbes and maxSomeRunProbes limit the probes in the lists of a spec.Rate.
	maxEachRunProbes, maxSomeRunProbes = 3, 12
	// usualShare is the share of passing runs from which requiring a circumstance costs few runs.
	usualShare = 0.95
	// maxCoincidence limits the chance that all failures share an unrelated circumstance. A large
	// system has hundreds of those.
	maxCoincidence = 0.001
)

// circumstances maps what a run reached to the time of the first visit, or to 0 if that is unknown.
type circumstances map[string]time.Duration

// circumstancesOf returns what a trial reached, and whether the given check judged it.
func circumstancesOf(t *Trial, check string) circumstances {
	c, r := circumstances{}, t.Result
	add := func(reached bool, name string) {
		if reached {
			c[name] = 0
		}
	}
	for _, name := range t.Reached {
		add(true, name)
	}
	for _, v := range r.Verdicts {
		add(v.Check == check && (v.Verdict == run.WordViolation || v.Verdict == run.WordOK && !v.Unjudged), checkPrefix+check)
	}
	for _, f := range r.Faults {
		add(f.Effects > 0, "fault: "+f.Kind)
	}
	for _, op := range r.Operations {
		add(op.OK > 0, operationPrefix+op.Kind)
	}
	for n := int64(2); n <= successes(r); n *= 2 {
		add(true, fmt.Sprint(volumePrefix, n))
	}
	for _, goal := range r.Goals {
		add(goal.Count > 0, "assertion: "+goal.Kind)
	}
	for _, ob := range r.Obligations {
		add(!strings.HasPrefix(ob.Kind, "fault") && (ob.Status == run.StatusMet || ob.Status == run.StatusPartlyMet), ob.Title())
	}
	if t.details != nil {
		maps.Copy(c, t.details.probes)
	}
	return c
}

func successes(r *run.Result) (n int64) {
	for _, op := range r.Operations {
		n += op.OK
	}
	return n
}

// counts reports whether a run is evidence: it was judged, and it reached all the required circumstances.
func (c circumstances) counts(r *run.Result, required []string) bool {
	judged := r.Exit == run.ExitOK || r.Exit == run.ExitVacuous || r.Violated()
	return judged && !slices.ContainsFunc(required, c.lacks)
}

func (c circumstances) lacks(name string) bool {
	_, reached := c[name]
	return !reached
}

// contrast compares the failing runs of a subject with its passing ones.
type contrast struct {
	check          string
	failed, passed int
	common         circumstances  // that every failure reached before its violation
	inPassing      map[string]int // the number of passing runs with each circumstance
	// checkListed is set if a passing run had a verdict of the check. Some checks appear only when they fail.
	checkListed bool
}

func newContrast(check string) *contrast { return &contrast{check: check, inPassing: map[string]int{}} }

func (x *contrast) add(t *Trial, fails bool) {
	c := circumstancesOf(t, x.check)
	switch {
	case fails:
		if t.details != nil {
			maps.DeleteFunc(c, func(_ string, at time.Duration) bool { return at > t.details.violatedAt })
		}
		if x.failed == 0 {
			x.common = c
		}
		x.failed++
		maps.DeleteFunc(x.common, func(name string, _ time.Duration) bool { return c.lacks(name) })
	case !t.Result.Violated() && c.counts(t.Result, nil):
		x.passed++
		for name := range c {
			x.inPassing[name]++
		}
		x.checkListed = x.checkListed || slices.ContainsFunc(t.Result.Verdicts, func(v run.Verdict) bool { return v.Check == x.check })
	}
}

// ranked returns the common circumstances that keep accepts, with at most maxProbes probes. Those that few
// passing runs reach come first, and then those that came closest to the violation.
func (x *contrast) ranked(maxProbes int, keep func(name string) bool) []string {
	chosen := []string{}
	for _, name := range slices.SortedFunc(maps.Keys(x.common), func(a, b string) int {
		return cmp.Or(cmp.Compare(x.inPassing[a], x.inPassing[b]), cmp.Compare(x.common[b], x.common[a]), cmp.Compare(a, b))
	}) {
		isProbe := strings.HasPrefix(name, probePrefix)
		if name == checkPrefix+x.check || strings.HasPrefix(name, volumePrefix) || !keep(name) || isProbe && maxProbes == 0 {
			continue
		}
		if isProbe {
			maxProbes--
		}
		chosen = append(chosen, name)
	}
	return chosen
}

// basics returns the circumstances of any failure: the check has judged the run, unless it appears only
// when it fails, and the clients have done a quarter to a half of the least work that a failure had.
func (x *contrast) basics() []string {
	names := []string{}
	if x.passed == 0 || x.checkListed {
		names = append(names, checkPrefix+x.check)
	}
	volume := 1
	for !x.common.lacks(fmt.Sprint(volumePrefix, 4*volume)) {
		volume *= 2
	}
	if volume > 1 {
		names = append(names, fmt.Sprint(volumePrefix, volume))
	}
	return names
}

// eachRun returns the circumstances without which a run does not count.
func (x *contrast) eachRun() []string {
	return append(x.basics(), x.ranked(maxEachRunProbes, func(name string) bool {
		share := float64(x.inPassing[name]+1) / float64(x.passed+1)
		return share >= usualShare || math.Pow(share, float64(x.failed)) <= maxCoincidence
	})...)
}

// someRun returns the common circumstances that are not among the required ones.
func (x *contrast) someRun(required []string) []string {
	return x.ranked(maxSomeRunProbes, func(name string) bool { return !slices.Contains(required, name) })
}
