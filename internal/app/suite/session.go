package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/interleave"
	"simulacrum/internal/app/upstream"
	"simulacrum/internal/host/process"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// The files in a run's folder that have the output of the command and of -check.
const outputFile, checkFile = "output.txt", "check.txt"

// checkAlways is the session's check of the invariants.
const checkAlways = alwaysjudge.Check

// The checks that exec adds to those of a live session.
const (
	checkCommand       = "command"
	checkTimeout       = "liveness" // the name makes a timeout a liveness violation
	checkInjected      = "faults"
	checkData          = "check"
	checkDuplicates    = inject.CheckDuplicates
	checkInterleavings = "interleavings"
)

// trial is one run of a command on a new database.
type trial struct {
	config   *Config
	cluster  ClusterConfig    // its Dir and Upgraded also apply to a real server
	server   *upstream.Server // nil for the simulated database
	template *upstream.Copy   // likewise
	isSetup  bool
	records  bool // the session gets a recorder
	gate     *runGate
	alone    bool // no other run may execute meanwhile

	test    TestFunc // runs in place of the command, unless it is nil
	name    string   // of its subtest
	command []string
	seed    uint64 // for SIMULATE_SEED
	faults  []faultspec.Spec
	filter  faultspec.Filter // of the statements and commits that are counted
	timeout time.Duration

	check      string         // a shell command, or ""
	failedTest *regexp.Regexp // of -known-failures, or nil
	known      *failures      // nil in the run without faults, which defines them
}

// session is a finished trial. Until triage, its first verdict is that on the command.
type session struct {
	Outcome // its Report is nil if the run has no recording

	trial  *trial
	dir    string
	counts inject.Counts
	wall   time.Duration

	recorder   *interleave.Recorder // of the command's requests, or nil
	overlapped bool                 // another run has executed at the same time

	exit, checkExit   error // why the command and -check failed, or nil
	checked           bool  // -check was run
	failures          failures
	disrupted         bool // see evidence
	triage            *run.Triage
	onlyDelayed       bool   // the length of each hold has failed the command
	underSerializable string // the result of rerunSerializable, as a sentence
	untested          bool   // neither the suite nor a flag has checked the data
}

// run waits for the gate, runs the trial, and adds the verdicts on its commands to those of the session.
func (t *trial) run(ctx context.Context) (*session, error) {
	if t.test != nil {
		return t.runTest()
	}
	s := &session{trial: t, dir: t.cluster.Dir}
	leave := t.gate.enter(t.alone)
	defer func() { s.overlapped = leave() }()
	began := time.Now()
	db, err := t.start()
	if err != nil {
		return nil, &run.UsageError{What: err.Error()}
	}
	lastDisruption, err := s.execute(ctx, db)
	err = errors.Join(err, db.finish(s))
	if err != nil {
		return nil, err
	}
	s.disrupted = lastDisruption > 0
	if all := s.injected(); len(all) > 0 && !slices.ContainsFunc(t.faults, startsAtOnce) {
		s.disrupted = lastDisruption >= time.Duration(all[0].At)
	}
	if s.exit != nil && t.failedTest != nil {
		s.failures.status = s.exit.Error()
		if s.failures.tests, err = matchLines(filepath.Join(s.dir, outputFile), t.failedTest); err != nil {
			return nil, err
		}
		if s.failures.crashes, err = matchLines(filepath.Join(s.dir, outputFile), runtimeCrash); err != nil {
			return nil, err
		}
	}
	own := []checker.Verdict{s.judgeCommand()}
	if s.checked {
		own = append(own, s.judgeCheck())
	}
	s.addVerdicts(own...)
	s.wall = time.Since(began)
	return s, nil
}

// addVerdicts puts the verdicts on the suite before those of the database. If the suite has passed, it
// also adds the verdict on whether a fault was injected.
func (s *session) addVerdicts(own ...checker.Verdict) {
	s.Verdicts = append(own, s.Verdicts...)
	if own[0].Valid == checker.OK && len(s.trial.faults) > 0 {
		s.Verdicts = append(s.Verdicts, s.judgeFaults())
	}
}

// arm starts counting, and arms the trial's faults.
func (t *trial) arm(db Target) (*inject.Counts, error) {
	counts, err := db.Count(t.filter)
	if err != nil {
		return nil, err
	}
	for _, f := range t.faults {
		if err := db.Inject(f); err != nil {
			return nil, &run.UsageError{What: err.Error()}
		}
	}
	return counts, nil
}

// execute arms the faults, and runs the command and then -check. It returns when a client of the
// command was last disrupted.
func (s *session) execute(ctx context.Context, db database) (lastDisruption time.Duration, err error) {
	t := s.trial
	if t.config.ObserveRun != nil {
		done := t.config.ObserveRun(db, t.faults)
		defer done()
	}
	counts, err := t.arm(db)
	if err != nil {
		return 0, err
	}
	if s.exit, err = s.runSuiteOn(ctx, db.URL()); err != nil {
		return 0, err
	}
	halted := db.StopCounting() != nil // the verdicts of the session say why
	s.counts, lastDisruption = *counts, db.LastDisruption()
	if s.checked = t.check != "" && !halted; !s.checked {
		return lastDisruption, nil
	}
	limited, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	if err := db.Recover(limited); err != nil {
		s.checkExit = fmt.Errorf("%w: %w", errNotRecovered, err)
		return lastDisruption, ctx.Err()
	}
	s.checkExit, err = t.runOn(ctx, db.URL(), process.Shell(t.check), checkFile)
	return lastDisruption, err
}

var errNotRecovered = errors.New("-check was not run, because the cluster did not recover")

// runSuiteOn runs the trial's command, and records its requests if the trial asks for that.
func (s *session) runSuiteOn(ctx context.Context, address string) (exit, err error) {
	address, stop, err := s.startRecording(address)
	if err != nil {
		return nil, err
	}
	defer stop()
	return s.trial.runOn(ctx, address, s.trial.command, outputFile)
}

// runOn runs a command against the database at a URL. exit is why the command failed, or nil.
func (t *trial) runOn(ctx context.Context, address string, command []string, file string) (exit, err error) {
	env, err := environment(os.Environ(), address, t.seed, t.server)
	if err != nil {
		return nil, err
	}
	exit = runCommand(ctx, command, env, filepath.Join(t.cluster.Dir, file), t.timeout)
	if err := scrubFile(filepath.Join(t.cluster.Dir, file), t.server); err != nil {
		return nil, err
	}
	var status *osexec.ExitError
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case exit != nil && !errors.Is(exit, errTimeout) && !errors.As(exit, &status):
		return nil, &run.UsageError{What: "cannot run the command: " + exit.Error()}
	}
	return exit, nil
}

// judgeExit returns the verdict on how a command ended.
func (t *trial) judgeExit(check, subject string, exit error) checker.Verdict {
	switch {
	case exit == nil:
		return checker.Verdict{Check: check, Valid: checker.OK, Summary: subject + " exited with status 0"}
	case errors.Is(exit, errTimeout):
		summary := fmt.Sprintf("%s was killed after the -timeout of %v", subject, t.timeout)
		return checker.Verdict{Check: checkTimeout, Valid: checker.Violation, Summary: summary, Anomalies: []checker.Anomaly{{Kind: checker.TestTimeout}}}
	}
	return checker.Verdict{Check: check, Valid: checker.Violation, Summary: subject + " failed with " + exit.Error()}
}

// judgeCommand returns the verdict on the suite, which passes if it has only its known failures.
func (s *session) judgeCommand() checker.Verdict {
	v := s.trial.judgeExit(checkCommand, "the command", s.exit)
	if v.Valid == checker.OK {
		return v
	}
	if s.trial.failedTest != nil && v.Check == checkCommand {
		difference := s.failures.difference(*cmp.Or(s.trial.known, &s.failures))
		if difference == "" {
			v.Valid, v.Summary = checker.OK, "the command had only its known failures"
			s.Remarks.Add(checker.Detail, "not judged, since they fail without faults: "+listTests(s.failures.tests))
			return v
		}
		v.Summary += "; " + difference
	}
	if all := s.injected(); len(all) > 0 {
		last := all[len(all)-1].Named()
		last.Filter = faultspec.Filter{}
		v.Summary = output.Cut(v.Summary + "; last fault: " + last.String())
	}
	v.Details = []string{s.timelines() + s.Races.Suspects(s.Verdicts) + describeOutput("the command", filepath.Join(s.dir, outputFile))}
	return v
}

// judgeCheck returns the verdict on the command of -check.
func (s *session) judgeCheck() checker.Verdict {
	if errors.Is(s.checkExit, errNotRecovered) {
		return checker.Verdict{Check: checkData, Valid: checker.Unknown, Summary: s.checkExit.Error()}
	}
	v := s.trial.judgeExit(checkData, "the command of -check", s.checkExit)
	if v.Valid != checker.OK {
		v.Details = []string{describeOutput("the check", filepath.Join(s.dir, checkFile))}
	}
	return v
}

func describeOutput(subject, file string) string {
	switch text, err := tail(file); {
	case err != nil:
		return fmt.Sprintf("cannot read %s's output: %v\n", subject, err)
	case text == "":
		return subject + " printed nothing\n"
	default:
		return fmt.Sprintf("end of %s's output (%s):\n%s\n", subject, file, output.Indent(text))
	}
}

// commandFailed reports whether the suite exited with a failure, as opposed to passing or hanging.
func (s *session) commandFailed() bool {
	return s.Verdicts[0].Check == checkCommand && s.Verdicts[0].Valid == checker.Violation
}

// finding returns the first violation other than the suite's exit status, or nil.
func (s *session) finding() *checker.Verdict {
	for i, v := range s.Verdicts {
		if v.Valid == checker.Violation && v.Check != checkCommand {
			return &s.Verdicts[i]
		}
	}
	return nil
}

// injected returns the injections that were reached, in the order of their times.
func (s *session) injected() []*inject.Injection {
	all := slices.DeleteFunc(slices.Clone(s.Injections), func(in *inject.Injection) bool { return in.At == 0 })
	slices.SortStableFunc(all, func(a, b *inject.Injection) int { return cmp.Compare(a.At, b.At) })
	return all
}

// startsAtOnce reports whether a fault goes directly to the nemesis, and so has no injection.
func startsAtOnce(f faultspec.Spec) bool {
	return f.Action == faultspec.ClusterFault && f.Point == faultspec.Immediately
}

// injectedFaults returns the faults that were reached, in a form that another run can repeat.
func (s *session) injectedFaults() []faultspec.Spec {
	faults := slices.DeleteFunc(slices.Clone(s.trial.faults), func(f faultspec.Spec) bool { return !startsAtOnce(f) })
	for _, in := range s.injected() {
		faults = append(faults, in.Named())
	}
	return faults
}

// timelines returns the statements around each fault.
func (s *session) timelines() string {
	var b strings.Builder
	for _, in := range s.injected() {
		if !isHold(in.Fault) {
			fmt.Fprintf(&b, "statements around the fault:\n%s\n", output.Indent(in.Timeline()))
		}
	}
	return b.String()
}

// judgeFaults makes a run vacuous if none of its faults was injected: it has tested nothing.
func (s *session) judgeFaults() checker.Verdict {
	if len(s.ClusterFaults) > 0 || slices.ContainsFunc(s.Injections, func(in *inject.Injection) bool { return in.Effects > 0 }) {
		return checker.Verdict{Check: checkInjected, Valid: checker.OK, Summary: "faults were injected"}
	}
	var names []string
	for _, in := range s.Injections {
		names = append(names, in.Name())
	}
	return checker.Verdict{Check: checkInjected, Valid: checker.Vacuous, Summary: "the command never reached a fault: " + strings.Join(names, "; ")}
}

// excuseMissedFault turns the verdict that no fault was injected into a warning about what that left
// untested. Many statements depend on timing, and so do not recur in each run.
func (s *session) excuseMissedFault(untested string) {
	last := &s.Verdicts[len(s.Verdicts)-1]
	if last.Check == checkInjected && last.Valid == checker.Vacuous {
		last.Valid, last.Unjudged = checker.OK, true
		s.Remarks.Add(checker.NotReached, "untested, since the suite did not reach it again: "+untested)
	}
}

// conclude returns a session's result. If it failed, its folder also gets a report.
func (r *suiteRunner) conclude(s *session) (*run.Result, error) {
	if s.Report == nil {
		return s.concludeUnrecorded(r.ReplayCommand(s.trial.seed), r.applicationName())
	}
	q := run.Request{Scenario: filepath.Join(s.dir, ScenarioFile), Out: s.dir, Program: r.console.Name(), Failures: true}
	res, err := s.Report(q, s.Result, s.triage, s.wall)
	if err != nil {
		return nil, err
	}
	// How much of the database's code a suite reaches is of no interest to its authors.
	res.Probes, res.Unreached, res.Ranges = 0, nil, nil
	res.Goals = append(res.Goals, s.Goals...)
	if res.Design != nil {
		res.Design.System, res.Design.Version, res.Design.Application = r.applicationName()+" on the simulated database", "", true
	}
	return res, nil
}
