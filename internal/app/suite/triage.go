package suite

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/app/txnlog"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// evidence is what a run shows about the cause of a failed command.
type evidence struct {
	faults    []faultspec.Spec // those that were injected, by name
	failed    bool             // the command failed
	violated  bool             // another check failed, or the command hung
	timedOut  bool             // the command hung, and no other check failed
	disrupted bool             // a client received an error or lost its connection
	retried   bool             // the program repeated everything that was interrupted
	abandoned bool             // the program did not repeat something that was interrupted
	shortened bool             // the suite ran fewer statements or commits than without faults
	quoted    bool             // the output quotes an injected serialization failure
	swallowed string           // see inject.Counts.Swallowed
	reaction  txnlog.Reaction  // to the last fault that hid the outcome of a commit

	tests []string      // that failed, as far as the output names them
	delay time.Duration // the longest hold
	busy  bool          // another connection was active during a hold
	raced bool          // a held request took part in a race or a deadlock
	// starts are the places at which the held requests begin: see race.PlaceResult.Starts.
	starts []race.Place
	// beforeLock is set if only requests for a first lock were held: see race.PlaceResult.PrecedesLock.
	beforeLock bool
	// testTimedOut is set if the suite's runner gave up on a test: see testTimeout.
	testTimedOut bool
}

// The folders of the additional runs, within that of the failed run.
const controlFolder, repeatFolder, briefFolder, lateFolder = "control", "repeat", "brief", "late"

// rerunFunc runs the suite with the given faults.
type rerunFunc func(folder string, faults []faultspec.Spec) (evidence, error)

// diagnosis is the class of a failed command, and the reason for it.
type diagnosis struct {
	class  run.Class
	reason string
}

const swallowedError = "the program ignored an error, and its COMMIT was answered with ROLLBACK"

// diagnose classifies a failed command whose run passed all other checks.
//
// A client sees the same error whether a commit is interrupted before or after it takes effect. If
// the command fails in only one of the two cases, the data has made it fail, and not the error. The
// exception is a program that looks up the outcome, and returns the error only after a rollback.
func diagnose(e evidence, rerun rerunFunc) (diagnosis, error) {
	confirm := func(reason string) (diagnosis, error) {
		again, err := rerun(repeatFolder, e.faults)
		if !again.failed && !again.violated {
			return diagnosis{run.ClassUnexplained, "the failure did not repeat under the same faults"}, err
		}
		return diagnosis{run.ClassFinding, reason}, err
	}
	switch {
	case len(e.faults) == 0:
		return diagnosis{run.ClassUnexplained, "the command failed before any fault was injected"}, nil
	case onlyHolds(e.faults):
		return diagnoseHold(e, rerun)
	case e.swallowed != "":
		return confirm(swallowedError)
	case !e.disrupted:
		return diagnosis{run.ClassUnexplained, "the command failed although no client received an error"}, nil
	}
	if i := slices.IndexFunc(e.faults, isAmbiguous); i >= 0 {
		control, err := rerun(controlFolder, oppositeOutcomes(e.faults))
		switch lookup := txnlog.CompareReactions(e.reaction, control.reaction); {
		case err != nil:
			return diagnosis{}, err
		case control.violated && !e.retried:
			return diagnosis{run.ClassUnexplained, "the command failed, and the opposite outcome of the commit has a finding"}, nil
		case control.failed || control.violated:
			e.retried = e.retried || control.retried
		case len(control.faults) < len(e.faults):
			return diagnosis{run.ClassUnexplained, "the command failed, and a second run did not reach the same faults"}, nil
		case slices.ContainsFunc(e.faults[i+1:], isAmbiguous):
			return confirm("the command passes if the interrupted commits have the opposite outcomes")
		case e.faults[i].Point == faultspec.AfterCommit:
			return confirm("the command fails only if the interrupted commit took effect")
		case e.retried || lookup == txnlog.NoLookup:
			return confirm("the command fails only if the interrupted commit was rolled back")
		case lookup == txnlog.LookupThenError:
			return diagnosis{run.ClassError, "the program looked up the outcome of its commit, and did not retry"}, nil
		default:
			return diagnosis{run.ClassUnexplained, "the program looked up its rolled-back commit; the output shows whether it then returned the error"}, nil
		}
	}
	switch {
	case e.retried:
		return confirm("the program retried, and the command still fails")
	case !e.quoted && !slices.ContainsFunc(e.faults, func(f faultspec.Spec) bool { return f.Action != faultspec.SerializationFailure }):
		return diagnosis{run.ClassUnexplained, "the program neither retried nor printed the error"}, nil
	case !e.abandoned && !e.shortened:
		return diagnosis{run.ClassUnexplained, "the command failed, but ran no fewer statements than without faults"}, nil
	case !e.abandoned:
		return diagnosis{run.ClassError, "the suite stopped early after an error"}, nil
	}
	return diagnosis{run.ClassError, "the program did not retry"}, nil
}

// isAmbiguous reports whether a fault hides the outcome of a commit from the client.
func isAmbiguous(f faultspec.Spec) bool {
	return f.Point.AtCommit() && (f.Action == faultspec.Cut || f.Action == faultspec.AmbiguousCommit)
}

// hitsRequest reports whether a fault interrupts a known request. The others may interrupt any, or none.
func hitsRequest(f faultspec.Spec) bool {
	return f.Action == faultspec.Cut || f.Action == faultspec.AmbiguousCommit || f.Action == faultspec.SerializationFailure
}

// oppositeOutcomes moves each ambiguous fault to the other side of its commit.
func oppositeOutcomes(faults []faultspec.Spec) []faultspec.Spec {
	faults = slices.Clone(faults)
	for i, f := range faults {
		if isAmbiguous(f) && f.Point == faultspec.AfterCommit {
			faults[i].Point = faultspec.BeforeCommit
		} else if isAmbiguous(f) {
			faults[i].Point = faultspec.AfterCommit
		}
	}
	return faults
}

// injectedError matches the message and the code that the gateway sends for "error 40001".
var injectedError = regexp.MustCompile(`injected serialization failure|\b40001\b`)

// evidenceOf examines a finished run, and the output of its command if that has failed.
func (r *suiteRunner) evidenceOf(s *session) (evidence, error) {
	e := evidence{faults: s.injectedFaults(), failed: s.commandFailed(), violated: s.finding() != nil, disrupted: s.disrupted}
	e.shortened = s.counts.Statements < r.counts.Statements || s.counts.Commits < r.counts.Commits
	e.timedOut = s.Verdicts[0].Check == checkTimeout && checker.Worst(s.Verdicts[1:]...) != checker.Violation
	e.swallowed = s.counts.Swallowed(&r.counts)
	e.raced = len(s.Races.Causes()) > 0
	for _, p := range s.Races.Places() {
		e.busy = e.busy || p.Busy
		e.delay = max(e.delay, p.Longest)
	}
	if places := s.Races.Places(); len(places) > 0 { // the second hold of a pair depends on the first
		e.starts = places[0].Starts()
		e.beforeLock = len(places) == 1 && places[0].PrecedesLock()
	}
	retries := 0
	for _, in := range s.injected() {
		if isAmbiguous(in.Named()) {
			e.reaction = s.counts.Reaction(in, &r.counts)
		}
		switch {
		case !hitsRequest(in.Fault):
		case s.counts.Retried(in, &r.counts):
			retries++
		default:
			e.abandoned = true
		}
	}
	e.retried = retries > 0 && retries == len(e.faults)
	if !e.failed {
		return e, nil
	}
	file := filepath.Join(s.dir, outputFile)
	quotes, quotesErr := matchLines(file, injectedError)
	timeouts, timeoutsErr := matchLines(file, testTimeout)
	tests, testsErr := matchLines(file, cmp.Or(r.FailedTest, commonFailedTest))
	e.quoted = len(quotes) > 0
	e.testTimedOut = len(timeouts) > 0
	e.tests = tests
	return e, cmp.Or(quotesErr, timeoutsErr, testsErr)
}

// triage classifies a run with faults, remarks on its omissions, and returns the evidence on it.
func (r *suiteRunner) triage(s *session) (evidence, error) {
	if err := r.judgeDuplicates(s); err != nil {
		return evidence{}, err
	}
	e, err := r.evidenceOf(s)
	if err != nil {
		return e, err
	}
	r.remarkOnOmissions(s, e)
	r.observed.Store(fmt.Sprint(e.faults), e)
	return e, r.assignClass(s, e)
}

// remarkOnOmissions names the parts of the suite that a run may seem to cover, but does not.
func (r *suiteRunner) remarkOnOmissions(s *session, e evidence) {
	if e.swallowed != "" && !e.failed {
		s.Remarks.Add(checker.SwallowedError, swallowedError+", which no test noticed: "+e.swallowed)
	}
	if n := r.counts.SkippedForDDL; n > 0 && r.EachCommit && r.test == nil {
		s.Remarks.Add(checker.NotReached, fmt.Sprintf("not tested: %s with both DDL and writes of rows; add -ddl", checker.Plural(int(n), "commit")))
	}
	onlyKnownFailures := s.exit != nil && s.Verdicts[0].Valid == checker.OK
	if onlyKnownFailures && e.shortened {
		s.Remarks.Add(checker.ShortenedSuite, "the suite may not have run to its end: it had only its known failures, but fewer statements or commits than without faults")
	}
}

// assignClass sets the class of a run that has not passed, and adjusts its verdicts to that class.
func (r *suiteRunner) assignClass(s *session, e evidence) error {
	rerun := func(folder string, faults []faultspec.Spec) (evidence, error) { return r.rerun(s, folder, faults) }
	delayed, err := hangsFromDelay(e, rerun)
	if delayed || err != nil {
		// The run still fails, since the rest of the suite was not tested.
		s.triage = &run.Triage{Class: run.ClassUnexplained, Group: "a mere delay makes the command exceed -timeout; raise that, or shorten the hold"}
		return err
	}
	if v := s.finding(); v != nil {
		s.triage = &run.Triage{Class: run.ClassFinding, Group: findingGroup(v, e.faults)}
		if s.Verdicts[0].Valid == checker.OK && v.Check != checkDuplicates && len(v.Details) > 0 {
			v.Details[0] = strings.TrimRight(v.Details[0], "\n") + "\n" + s.timelines()
		}
		if e.failed { // the first violation becomes the headline
			s.Verdicts = append(s.Verdicts[1:], s.Verdicts[0])
		}
		return nil
	}
	if !e.failed {
		if i := slices.IndexFunc(s.Verdicts, func(v checker.Verdict) bool { return v.Check == checkDuplicates }); i >= 0 {
			s.triage = &run.Triage{Class: run.ClassUnexplained, Group: s.Verdicts[i].Summary}
		}
		return nil
	}
	d, err := diagnose(e, rerun)
	if err != nil {
		return err
	}
	s.triage = &run.Triage{Class: d.class, Group: d.reason + lastPlace(e.faults)}
	if d.reason == swallowedError { // the last fault may have hit another statement
		s.triage.Group = d.reason + ": " + e.swallowed
	}
	v := &s.Verdicts[0]
	if d.class == run.ClassError {
		d.reason = "an injected error reached the caller"
	}
	switch v.Summary = output.Cut(d.reason + ": " + v.Summary); {
	case d.class == run.ClassDelay && (r.EachRace || r.Findings):
		v.Valid, v.Unjudged = checker.OK, true
		s.triage.Group, s.onlyDelayed = d.reason, true
		s.Remarks.Add(checker.NotReached, "a test that a mere delay fails cannot show a race: try a shorter -hold")
	case r.Findings && d.class == run.ClassUnexplained:
		v.Valid = checker.Unknown
	case r.Findings && d.class == run.ClassError:
		v.Valid, v.Unjudged = checker.OK, true
		if r.CheckCommand == "" && !slices.ContainsFunc(s.Verdicts, func(v checker.Verdict) bool { return v.Check == checkAlways }) {
			s.untested = true
			s.Remarks.Add(checker.NotReached, "a test that ends with an injected error does not check the data that it leaves: use -always or -check")
		}
	}
	return nil
}

// rerun runs the suite of a failed session again. With -each-commit, a control run is the run of a
// neighboring seed, which may have finished already.
func (r *suiteRunner) rerun(failed *session, folder string, faults []faultspec.Spec) (evidence, error) {
	if e, ok := r.observed.Load(fmt.Sprint(faults)); ok && folder == controlFolder {
		return e.(evidence), nil
	}
	t := *failed.trial
	t.faults, t.cluster.Dir = faults, filepath.Join(failed.dir, folder)
	s, err := t.run(r.ctx)
	if err != nil {
		return evidence{}, err
	}
	if err := r.judgeDuplicates(s); err != nil {
		return evidence{}, err
	}
	return r.evidenceOf(s)
}

// findingGroup describes a violation without what varies between runs.
func findingGroup(v *checker.Verdict, faults []faultspec.Spec) string {
	switch v.Check {
	case checkDuplicates, racesearch.Check:
		return v.Summary
	case checkTimeout:
		return "the program hangs" + lastPlace(faults)
	case checkTest:
		return "the test fails" + lastPlace(faults)
	case checkData:
		return "the command of -check fails" + lastPlace(faults)
	case checkAlways:
		_, query, _ := strings.Cut(v.Summary, ": ")
		return invariantGroup(query)
	}
	return fmt.Sprintf("the check %q fails", v.Check)
}

func invariantGroup(query string) string {
	return "an invariant is broken: " + strings.Join(strings.Fields(query), " ")
}

// lastPlace returns a suffix that names the statements at which the last fault was injected.
func lastPlace(faults []faultspec.Spec) string {
	if len(faults) == 0 {
		return ""
	}
	f := faults[len(faults)-1]
	if f.Filter = (faultspec.Filter{}); f.Of == "" {
		return ": " + f.String()
	}
	return ": " + f.Of
}
