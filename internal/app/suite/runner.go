package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/outside"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/app/upstream"
	"simulacrum/internal/host/buildinfo"
	"simulacrum/internal/host/process"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

// The phases of the command. Their names stand where a sweep prints scenarios.
const (
	phaseSetup      = "setup"
	phaseNoFaults   = "no-faults"
	phaseFaults     = "faults"
	phaseEachCommit = "each-commit"
	phaseEachRace   = "each-race"
)

// suiteRunner runs the suite for package sweep.
type suiteRunner struct {
	planner
	ctx     context.Context
	console *output.Console
	args    []string        // of simulate exec
	dir     string          // has the folders of the runs
	past    []outside.Input // the recording of -setup
	test    TestFunc        // of SearchTest, or nil
	// upgradedPast calls recordUpgradedSetup once.
	upgradedPast func() ([]outside.Input, error)

	server   *upstream.Server // of -upstream, or nil
	template *upstream.Copy   // with the data of -setup
	groups   raceGroups
	gate     runGate

	known *failures // of the run without faults
	// baselines has the results of repeatedBaselines.
	baselines struct {
		sync.Mutex
		counts []*inject.Counts
	}
	// observed maps the faults of each finished run to its evidence.
	observed sync.Map
	// repeatFlags has the flags that inject the faults of a failed run again, by seed.
	repeatFlags sync.Map

	phase string
	// failed is the result of a phase before the faults that did not pass. The sweep reports only it.
	failed *run.Result

	// running is held for reading while a run is in progress, so that Lock waits for them all.
	running  sync.RWMutex
	reported chan struct{} // closed when the sweep has printed its results
}

var _ sweep.LiveRunner = (*suiteRunner)(nil)

func (r *suiteRunner) folder(seed uint64) string {
	return filepath.Join(r.dir, fmt.Sprintf("%s-%d", r.phase, seed))
}

// newSetupTrial returns a trial of the command of -setup. Invariants need not hold while it loads the data.
func (r *suiteRunner) newSetupTrial() *trial {
	t := r.newTrial(1, nil)
	t.command, t.check, t.failedTest, t.isSetup = process.Shell(r.SetupCommand), "", nil, true
	t.cluster.WithoutInvariants = true
	return t
}

// newTrial returns a trial of the suite in the current phase.
func (r *suiteRunner) newTrial(seed uint64, faults []faultspec.Spec) *trial {
	t := trial{
		config: r.Config, command: r.Argv, seed: seed, faults: faults, filter: r.Filter, timeout: r.Timeout,
		check: r.CheckCommand, failedTest: r.FailedTest, known: r.known, server: r.server, template: r.template, gate: &r.gate,
	}
	t.cluster.Dir, t.cluster.Past = r.folder(seed), r.past
	switch {
	case r.test != nil: // a Go test chooses its own seed and epoch
		t.test, t.name = r.test, r.subtestName(seed)
	case r.SetupCommand == "": // the recording of -setup replays exactly only with its own
		t.cluster.Seed, t.cluster.Epoch = seed, time.Now()
	}
	return &t
}

// Run implements run.Runner. A run's folder is kept only if its command or a check failed.
func (r *suiteRunner) Run(q run.Request) (*run.Result, error) {
	if r.failed != nil {
		return r.failed, nil
	}
	res, err := r.runSeed(q.Seed)
	if r.ctx.Err() == nil {
		return res, err
	}
	// The sweep receives the same signal and then ignores this run. An error that arrived first would
	// suppress its table.
	select {
	case <-r.reported:
	case <-time.After(time.Second):
	}
	return nil, &run.UsageError{What: "interrupted"}
}

func (r *suiteRunner) runSeed(seed uint64) (*run.Result, error) {
	r.running.RLock()
	defer r.running.RUnlock()
	if err := r.ctx.Err(); err != nil {
		return nil, err
	}
	s, err := r.runAndClassify(seed)
	if err != nil {
		return nil, err
	}
	res, err := r.conclude(s)
	if err == nil {
		r.requireFaults(s, res)
		accountForRaces(s, res)
	}
	if err == nil && r.Findings {
		goal := run.EventCount{Check: checkCommand, Kind: "a result other than an injected error", Always: true}
		if !s.untested {
			goal.Count = 1
		}
		res.Goals = append(res.Goals, goal)
	}
	if err == nil && res.Exit == run.ExitOK && res.Triage == nil {
		return res, os.RemoveAll(s.dir)
	}
	if faults := s.injectedFaults(); len(faults) > 0 && (!r.EachRace || faults[0].Hold != r.faults(seed)[0].Hold) {
		r.repeatFlags.Store(seed, r.faultFlags(faults))
	}
	return res, err
}

// runAndClassify makes the runs of a seed, and returns the one to report.
func (r *suiteRunner) runAndClassify(seed uint64) (s *session, err error) {
	done := r.groups.start(seed)
	defer done()
	switch {
	case r.EachRace && seed == r.replaySeed():
		return r.replayRequests(seed)
	case r.EachRace:
		s, err = r.searchPlace(seed)
	default:
		s, err = r.runByName(seed)
		if err == nil {
			s, err = r.classify(s)
		}
		if err == nil && r.EachCommit && seed > r.commitSeeds() {
			s.excuseMissedFault("a cut at " + r.counts.Named(r.faults(seed)[0]).Of)
		}
	}
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(s.trial.faults, isHold) && s.failed() {
		// Only the first finding of a group is explained.
		explained := s.triage.Class == run.ClassFinding && r.groupFinding(s)
		if !explained {
			return s, nil
		}
	}
	return s, r.rerunSerializable(s)
}

// accountForRaces decides whether a run has tested the suite for races. It has if two requests were made
// to meet, under a hold or in the replay, also if a lock then kept them apart.
func accountForRaces(s *session, res *run.Result) {
	i := slices.Index(res.Goals, racesearch.Goal(1))
	switch {
	case i < 0:
	case s.onlyDelayed: // the suite could not have shown a race
		res.Goals[i].Count = 0
	case s.trial.records: // the cluster of the recording knows nothing of the replay
		for j, ob := range res.Obligations {
			if ob.Kind == "check" && ob.Name == racesearch.Check {
				res.Obligations[j].Evidence = run.Met("requests were replayed against each other")
				res.Warnings = slices.DeleteFunc(res.Warnings, func(w string) bool { return strings.HasSuffix(w, ob.String()) })
			}
		}
	}
}

// requireFaults makes each -fault a goal of the sweep, even if that has only one run. Faults that the
// seed has drawn are no obligations.
func (r *suiteRunner) requireFaults(s *session, res *run.Result) {
	isFault := func(ob run.Obligation) bool { return ob.Kind == "injection" || ob.Kind == "fault" }
	res.Obligations = slices.DeleteFunc(res.Obligations, isFault)
	if r.Fixed == nil {
		return
	}
	add := func(name string, effects int64) {
		res.Goals = append(res.Goals, run.EventCount{Check: checkInjected, Kind: "the fault `" + name + "`", Count: min(effects, 1), Always: true})
	}
	for _, in := range s.Injections {
		if in.Fault.Action == faultspec.ClusterFault {
			add(in.Name(), int64(in.At)) // its effects are among those of the nemesis, below
		} else {
			add(in.Name(), in.Effects)
		}
	}
	for _, f := range s.ClusterFaults {
		add(f.Fault.Kind.String(), f.Count) // its time differs between runs
	}
}

// runByName runs the suite with a seed's faults at the statements that they would have hit in the run
// without faults. If none of those recurs, as with random table names, it falls back to their numbers.
func (r *suiteRunner) runByName(seed uint64) (*session, error) {
	numbered := r.faults(seed)
	if r.Fixed != nil {
		return r.runSuite(seed, numbered)
	}
	var named []faultspec.Spec
	for _, f := range numbered {
		named = append(named, r.counts.Named(f))
	}
	s, err := r.runSuite(seed, named)
	if err != nil || len(s.injected()) > 0 || checker.Worst(s.Verdicts...) == checker.Violation {
		return s, err
	}
	if err := os.RemoveAll(s.dir); err != nil {
		return nil, err
	}
	if s, err = r.runSuite(seed, numbered); err == nil {
		s.Remarks.Add(checker.Detail, fmt.Sprintf("occurrence %d of %q did not recur, so its fault was placed by number instead", named[0].N, named[0].Of))
	}
	return s, err
}

// replaceHint returns the words that introduce -fault flags, which exclude other choices of faults.
func (r *suiteRunner) replaceHint() string {
	switch {
	case r.EachCommit:
		return "replace -each-commit with"
	case r.EachRace:
		return "replace -each-race and its flags with"
	case r.Kinds != nil:
		return "replace -faults with"
	}
	return "use"
}

// faultFlags returns -fault flags, without the filter that the other flags imply. It adds -ddl if a
// fault is at a commit with incidental DDL.
func (r *suiteRunner) faultFlags(faults []faultspec.Spec) string {
	var flags []string
	needsDDL := func(f faultspec.Spec) bool { return f.Of != "" && !f.Filter.WithoutDDL }
	if r.Filter.WithoutDDL && slices.ContainsFunc(faults, needsDDL) {
		flags = append(flags, "-ddl")
	}
	for _, f := range faults {
		if (faultspec.Spec{Filter: f.Filter}).String() == (faultspec.Spec{Filter: r.Filter}).String() {
			f.Filter = faultspec.Filter{}
		}
		flags = append(flags, "-fault "+run.Quote(f.String()))
	}
	return strings.Join(flags, " ")
}

// Command implements sweep.LiveRunner.
func (r *suiteRunner) Command() string { return r.commandLine(r.args) }

// commandLine returns a command line without the password of -upstream.
func (r *suiteRunner) commandLine(args []string) string {
	line := r.console.Name() + " exec"
	for _, arg := range args {
		if r.server != nil {
			arg = r.server.Scrub(strings.ReplaceAll(arg, r.Upstream, upstream.Redact(r.Upstream)))
		}
		if arg == "" {
			line += " ''"
		} else {
			line += " " + run.Quote(arg)
		}
	}
	return line
}

// isRecorded reports whether the folder of a run has a recording.
func (r *suiteRunner) isRecorded(seed uint64) bool {
	_, err := os.Stat(filepath.Join(r.folder(seed), ScenarioFile))
	return err == nil
}

// ReplayCommand implements sweep.LiveRunner. Without a recording, it runs the suite with the seed again.
func (r *suiteRunner) ReplayCommand(seed uint64) string {
	hasOneSeed := r.Sweep.Sweep && r.Sweep.First == r.Sweep.Last
	if !r.isRecorded(seed) && (r.failed != nil || hasOneSeed) {
		return r.Command()
	}
	if !r.isRecorded(seed) {
		flags := r.args[:len(r.args)-len(r.Argv)]
		if n := len(flags); n > 0 && flags[n-1] == "--" {
			flags = flags[:n-1]
		}
		return r.commandLine(slices.Concat(flags, []string{"-seeds", fmt.Sprintf("%d-%[1]d", seed), "--"}, r.Argv))
	}
	return r.console.Name() + " -scenario " + run.Quote(filepath.Join(r.folder(seed), ScenarioFile))
}

// Explain implements sweep.LiveRunner.
func (r *suiteRunner) Explain(res *run.Result) string {
	var b strings.Builder
	for _, v := range res.Verdicts {
		if v.Exit() != run.ExitOK && len(v.Details) > 0 {
			b.WriteString(strings.TrimRight(v.Details[0], "\n") + "\n")
			if v.Check == racesearch.Check || v.Check == checkDuplicates || v.Check == checkInterleavings { // each is another pattern
				b.WriteString(strings.Join(v.Details[1:], ""))
			}
		}
	}
	if flags, ok := r.repeatFlags.Load(res.Seed); ok {
		fmt.Fprintf(&b, "to run the command under the same faults again, %s -seeds %d-%[2]d %s\n", r.replaceHint(), res.Seed, flags)
	} else if r.failed == nil && r.isRecorded(res.Seed) {
		fmt.Fprintf(&b, "to run the command under the same faults again, use -seeds %d-%[1]d\n", res.Seed)
	}
	if res.Triage != nil && res.Triage.Class == run.ClassError && !r.Findings {
		b.WriteString("if the suite need not survive this error, use -findings, or exclude its statements with -skip REGEXP\n")
	}
	if !r.isRecorded(res.Seed) {
		return b.String() + "this run cannot be replayed exactly; to run it again:\n"
	}
	b.WriteString("to replay the database's side exactly, without the command:\n")
	return b.String()
}

// maxNameRunes limits the command in the name of an application, since it can be a whole script.
const maxNameRunes = 60

// applicationName names the application by its folder and its command, as in "the application shop (npm test)".
func (r *suiteRunner) applicationName() string {
	command := strings.Join(strings.Fields(strings.Join(r.Argv, " ")), " ")
	if r.server != nil {
		command = r.server.Scrub(command)
	}
	if runes := []rune(command); len(runes) > maxNameRunes {
		command = string(runes[:maxNameRunes]) + "…"
	}
	dir, err := os.Getwd()
	if err != nil {
		return "the application " + command
	}
	return fmt.Sprintf("the application %s (%s)", filepath.Base(dir), command)
}

// Describe implements run.Describer. It knows only the application's commit.
func (r *suiteRunner) Describe(run.Request) (run.Description, error) {
	commit := buildinfo.CommitOf(".")
	return run.Description{Commit: commit.Hash, Modified: commit.Modified}, nil
}

// Scenarios implements run.Runner.
func (r *suiteRunner) Scenarios() []string { return []string{r.phase} }

// Recorded implements run.Runner.
func (r *suiteRunner) Recorded(string) (name string, seed uint64) { return r.phase, 0 }

// Check implements run.Runner. The options were checked when they were parsed.
func (r *suiteRunner) Check(run.Request) error { return nil }

// Catalog implements run.Runner.
func (r *suiteRunner) Catalog() []run.Section { return nil }

// Shrink implements run.Runner.
func (r *suiteRunner) Shrink(run.Request, func() bool, func(*run.Result) bool) (run.Shrunk, error) {
	return run.Shrunk{}, errors.New("a run of an outside command cannot be shrunk; shrink its recording")
}
