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
	"simulacrum/simtest/spec"
)

// The prefixes of the names of circumstances.
const (
	checkPrefix     = "check: "
	probePrefix     = "probe: "
	operationPrefix = "operation: "
	orderPrefix     = "order: "
	pinPrefix       = "workload: "
	branchesPrefix  = "every statement of "
	volumePrefix    = "successful operations: at least "
)

const (
	// maxEachRunProbes and maxSomeRunProbes limit the probes in the lists of a spec.Rate.
	maxEachRunProbes, maxSomeRunProbes = 3, 12
	// usualShare is the share of passing runs from which requiring a circumstance costs few runs.
	usualShare = 0.95
	// usualRuns is the number of runs from which that share is trusted.
	usualRuns = 16
	// maxCoincidence limits the chance that all failures share an unrelated circumstance. A large
	// system has hundreds of those.
	maxCoincidence = 0.001
)

// circumstances maps what a run reached to the time of the first visit, or to 0 if that is unknown.
type circumstances map[string]time.Duration

// circumstancesOf returns what a trial reached, and the checks that judged it.
func circumstancesOf(t *Trial) circumstances {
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
		add(v.Verdict == run.WordViolation || v.Verdict == run.WordOK && !v.Unjudged, checkPrefix+v.Check)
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
		add(ob.Kind == "script" && ob.Status == run.StatusMet, branchesPrefix+ob.Title())
	}
	if t.details != nil {
		maps.Copy(c, t.details.reached)
		if n, ok := t.details.outcome.Reporter.(narrower); ok {
			for _, pin := range n.PinsReached() {
				add(true, pinPrefix+pin)
			}
		}
		for _, f := range t.details.outcome.Faults { // unlike a probe, a wait can be renamed without an error
			wait, isWait := f.Fault.At.Wait()
			add(isWait && f.Count > 0, "wait: "+wait)
		}
	}
	return c
}

func successes(r *run.Result) (n int64) {
	for _, op := range r.Operations {
		n += op.OK
	}
	return n
}

// counts reports whether a run is evidence: it was judged, is not vacuous, and reached all the required circumstances.
func (c circumstances) counts(r *run.Result, required []string) bool {
	return isDecided(r) && !isVacuous(r) && !slices.ContainsFunc(required, c.lacks)
}

// isVacuous reports whether a run tested too little. Every passing run that was cut has that exit code, so
// only its circumstances can show what it tested.
func isVacuous(r *run.Result) bool { return r.Exit == run.ExitVacuous && !r.Cut || isWeakPass(r) }

// isWeakPass reports whether a run is unknown only because checks that passed had too little to see,
// such as too few writes that were read back. Unlike a search that gave up, they have missed no violation.
func isWeakPass(r *run.Result) bool {
	isUnknown := func(v run.Verdict) bool { return v.Exit() == run.ExitUnknown }
	gaveUp := func(v run.Verdict) bool { return isUnknown(v) && v.Sensitivity == nil }
	return r.Exit == run.ExitUnknown && slices.ContainsFunc(r.Verdicts, isUnknown) && !slices.ContainsFunc(r.Verdicts, gaveUp)
}

// isDecided reports whether all checks of a run came to a result.
func isDecided(r *run.Result) bool {
	return r.Exit == run.ExitOK || r.Exit == run.ExitVacuous || r.Violated() || isWeakPass(r)
}

func (c circumstances) lacks(name string) bool {
	_, reached := c[name]
	return !reached
}

// contrast compares the failing runs of a subject with its passing ones.
type contrast struct {
	failure        *spec.Origin
	failed, passed int
	common         circumstances  // that every failure reached before its violation
	inPassing      map[string]int // the number of passing runs with each circumstance
	longestPass    time.Duration  // the latest end of a passing run
	// listed has the checks with a verdict in a passing run. Some checks appear only when they fail.
	listed map[string]bool
	// listedByFailures has those of the failing runs. A run that was cut lacks some.
	listedByFailures map[string]bool
	// doubts is spec.Rate.Doubts.
	doubts map[string]int
}

func newContrast(failure *spec.Origin) *contrast {
	return &contrast{failure: failure, inPassing: map[string]int{}, listed: map[string]bool{}, listedByFailures: map[string]bool{}, doubts: map[string]int{}}
}

// add counts a run that has the failure, or that passes. Of any other, it counts only the doubts.
// What a failing run first reached after its violation may be an effect of the bug.
func (x *contrast) add(t *Trial, fails bool) {
	for _, d := range doubtsAbout(x.failure, t.Result) {
		if !d.Symptom {
			x.doubts[d.Name]++
		}
	}
	c := circumstancesOf(t)
	switch {
	case fails:
		if t.details != nil {
			maps.DeleteFunc(c, func(_ string, at time.Duration) bool { return at > t.details.violatedAt })
		}
		if x.failed == 0 {
			x.common = c
		}
		x.failed++
		for _, v := range t.Result.Verdicts {
			x.listedByFailures[v.Check] = true
		}
		maps.DeleteFunc(x.common, func(name string, _ time.Duration) bool { return c.lacks(name) })
	case !t.Result.Violated() && c.counts(t.Result, nil):
		x.passed++
		if t.details != nil {
			x.longestPass = max(x.longestPass, time.Duration(t.details.outcome.End))
		}
		for name := range c {
			x.inPassing[name]++
		}
		for _, v := range t.Result.Verdicts {
			x.listed[v.Check] = true
		}
	}
}

// isOvertime reports whether a failure of liveness first reached a circumstance after all passing runs had
// ended. The run lasted that long only because its check was still waiting, so that is an effect.
func (x *contrast) isOvertime(name string) bool {
	return x.failure.Outcome == run.Outcomes[run.ExitLiveness] && x.longestPass > 0 && x.common[name] > x.longestPass
}

// ranked returns the common circumstances that keep accepts, with at most maxProbes probes. Those that few
// passing runs reach come first, and then those that came closest to the violation.
func (x *contrast) ranked(maxProbes int, keep func(name string) bool) []string {
	chosen := []string{}
	for _, name := range slices.SortedFunc(maps.Keys(x.common), func(a, b string) int {
		return cmp.Or(cmp.Compare(x.inPassing[a], x.inPassing[b]), cmp.Compare(x.common[b], x.common[a]), cmp.Compare(a, b))
	}) {
		isProbe := strings.HasPrefix(name, probePrefix)
		isBasic := strings.HasPrefix(name, checkPrefix) || strings.HasPrefix(name, volumePrefix) // basics chooses those
		if isBasic || x.isOvertime(name) || !keep(name) {
			continue
		}
		if isProbe {
			if maxProbes == 0 {
				continue
			}
			maxProbes--
		}
		chosen = append(chosen, name)
	}
	return chosen
}

// basics returns the circumstances of any failure: each check of its signatures has judged the run, unless
// it appears only when it fails, and the clients have done a quarter to a half of the least work
// that a failure had.
func (x *contrast) basics() []string {
	names := []string{}
	for _, check := range checksOf(x.failure) {
		// Without a passing run, only the failures can show that the check is always listed.
		isPresumedListed := x.passed == 0 && (x.failed == 0 || x.listedByFailures[check])
		if x.listed[check] || isPresumedListed {
			names = append(names, checkPrefix+check)
		}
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

// checksOf returns the checks of a failure's signatures. The rate counts the violations of all of them.
func checksOf(failure *spec.Origin) []string {
	checks := []string{failure.Check}
	for _, signature := range failure.Signatures {
		_, rest, _ := strings.Cut(signature, ": ")
		check, _, _ := strings.Cut(rest, ": ")
		if !strings.HasPrefix(rest, failure.Check+": ") && !slices.Contains(checks, check) {
			checks = append(checks, check)
		}
	}
	return checks
}

// eachRun returns the circumstances without which a run does not count: the orders that all failures had,
// and whatever else they shared that is either usual or no coincidence.
func (x *contrast) eachRun() []string {
	return append(x.basics(), x.ranked(maxEachRunProbes, func(name string) bool {
		if strings.HasPrefix(name, branchesPrefix) {
			return false // a fix may add a rare branch
		}
		share := float64(x.inPassing[name]+1) / float64(x.passed+1)
		// A few runs share much by chance, and requiring that would discard later failures.
		isUsual := share >= usualShare && x.passed+x.failed >= usualRuns
		isOrder := strings.HasPrefix(name, orderPrefix)
		return isOrder || isUsual || math.Pow(share, float64(x.failed)) <= maxCoincidence
	})...)
}

// someRun returns the common circumstances that are not among the required ones. It adds the pins that many
// runs have reached: if either of two causes the failure, neither is common to all failures.
func (x *contrast) someRun(required []string) []string {
	names := x.ranked(maxSomeRunProbes, func(name string) bool {
		// A branch that only the failures take may be the one that reports them.
		isEffect := strings.HasPrefix(name, branchesPrefix) && x.inPassing[name] == 0 && (x.passed > 0 || x.failure.Check == "scripts")
		return !isEffect && !slices.Contains(required, name)
	})
	for _, name := range slices.Sorted(maps.Keys(x.inPassing)) {
		isFrequentPin := strings.HasPrefix(name, pinPrefix) && 2*x.inPassing[name] > x.passed+x.failed
		if isFrequentPin && x.common.lacks(name) && !slices.Contains(required, name) {
			names = append(names, name)
		}
	}
	return names
}
