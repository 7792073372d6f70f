package recheck

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	metrics "simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// toy is a harness.System and its Library. Its client writes at fixed intervals, and a function decides
// the verdict of its check "a", so no test depends on the draws of a seed.
type toy struct {
	delay, interval time.Duration // the client waits once for delay, and for interval (0: 1 s) before each write
	check           check         // nil: it fails if a script has the text "bug"
	// hasCases is set if the workload can be narrowed, and isPlain if scenarios have no section.
	hasCases, isPlain bool
}

// check returns the verdict on a run that has a write.
type check func(*harness.Outcome) checker.Verdict

// violationAt returns a violation that was noticed in the first write from a time on, if the run has one.
func violationAt(o *harness.Outcome, at time.Duration, summary string) checker.Verdict {
	i := slices.IndexFunc(o.History.Ops, func(op history.Op) bool { return op.Call >= int64(at) })
	if i < 0 {
		return passes
	}
	return checker.Verdict{Valid: checker.Violation, Summary: summary, Event: o.Moments[i].Answer}
}

var passes = checker.Verdict{Valid: checker.OK}

// failsIfCut is a check that expects the end of the run.
func failsIfCut(o *harness.Outcome) checker.Verdict {
	if o.Cut {
		return checker.Verdict{Valid: checker.Violation}
	}
	return passes
}

func failsAt(at time.Duration) check {
	return func(o *harness.Outcome) checker.Verdict { return violationAt(o, at, "") }
}

// workload is the toy's section. It records the rewrites in Tuning.
type workload struct {
	Isolation string   `toml:"isolation"` // the toy refuses "wrong"
	Requests  string   `toml:"requests"`  // "alike" can be aligned
	Case      string   `toml:"case"`
	Session   bool     `toml:"session"`
	Tuning    []string `toml:"tuning"`
	Script    []struct {
		Name string `toml:"name"`
		Text string `toml:"text"`
	} `toml:"script"`
}

func (w *workload) tune(what string)                                 { w.Tuning = append(w.Tuning, what) }
func (w *workload) Complete(*spec.Scenario, spec.Given)              {}
func (w *workload) Validate(*spec.Scenario) (toml.Key, error)        { return nil, nil }
func (w *workload) AssignNodes(*nemesis.Topology)                    {}
func (w *workload) WarnOfUnusedKeys(*spec.Scenario, spec.Given)      {}
func (w *workload) UnpinWorkload()                                   { w.Requests = "" }
func (w *workload) AlignWorkload() bool                              { return w.Requests == "alike" }
func (w *workload) ReseedWorkload(uint64)                            { w.tune("reseed") }
func (w *workload) RetimeWorkload(func(time.Duration) time.Duration) { w.tune("retime") }
func (w *workload) StopEarly()                                       { w.tune("stop early") }
func (w *workload) IsNarrowed() bool                                 { return w.Case != "" }
func (w *workload) IsIncidental(p env.Probe) bool                    { return p == "role: leader" }
func (w *workload) ReplaysSession() bool                             { return w.Session }

func (w *workload) Scripts() (all []spec.Script) {
	for i := range w.Script {
		all = append(all, spec.Script{Name: w.Script[i].Name, Text: &w.Script[i].Text})
	}
	return all
}

// guests is the section of a scenario with a guest program.
type guests struct {
	spec.Section `toml:"-"`
	Package      string `toml:"package"`
}

func (g *guests) AssignNodes(*nemesis.Topology) {}
func (g *guests) GuestPaths() []*string         { return []*string{&g.Package} }

func (y *toy) Scenarios() []string    { return []string{"toy"} }
func (y *toy) Catalog() []run.Section { return nil }

func (y *toy) Load(nameOrFile string) (*spec.Scenario, harness.System, error) {
	if nameOrFile == "toy" {
		return y.defaults(), y, nil
	}
	s, err := spec.Load(nameOrFile, y.defaults())
	return s, y, err
}

func (y *toy) defaults() *spec.Scenario {
	const second = spec.Duration(time.Second)
	s := &spec.Scenario{
		Name: "toy", Duration: 20 * second, Settle: second, Checks: spec.Checks{Liveness: second}, Clocks: spec.Clocks{MaxOffset: second},
		Topology: spec.Topology{Regions: []spec.Region{{Name: "r", Zones: []string{"a"}, Nodes: 1, Clients: 1}}},
		Faults:   spec.Faults{From: 2 * second, To: 10 * second, Strength: 1, Expect: spec.ExpectAvailable},
	}
	if !y.isPlain {
		s.Sections = []spec.Section{&workload{}}
	}
	return s
}

func (y *toy) Prepare(s *spec.Scenario, q run.Request) (*harness.Setup, error) {
	if w := spec.SectionOf[*workload](s); w != nil && w.Isolation == "wrong" {
		return nil, errors.New("wrong isolation")
	}
	build := func(r *harness.Run) (harness.Deployment, error) {
		d := &toyRun{toy: y, run: r}
		d.world = world.New(r.Sim, world.Config{Topology: r.Topology, Node: d.node, Client: d.client})
		return d, nil
	}
	return &harness.Setup{Resolved: s.Resolve(q.Seed, "toy"), Build: build, Probes: []env.Probe{"role: leader", "writes", "idle"},
		LivenessChecks: []string{"liveness"}}, nil
}

// scenario returns the text of a file as a stored safety violation with the seed 1.
func (y *toy) scenario(t *testing.T, text string) *scenario {
	t.Helper()
	s, err := spec.Parse(text, y.defaults())
	if err != nil {
		t.Fatal(err)
	}
	setup, _ := y.Prepare(s, run.Request{Seed: 1})
	return &scenario{spec: setup.Pinned(), system: y, stored: setup, isSafety: true}
}

// plan returns the line of a scenario file that sets its faults.
func plan(faults ...string) string { return "faults.plan = ['" + strings.Join(faults, "', '") + "']\n" }

// replay returns the run of a scenario's own seed.
func replay(t *testing.T, s *scenario) *Trial {
	t.Helper()
	trial, err := s.Run(s.spec.Seed)
	if err != nil || trial.Result.Internal != "" {
		t.Fatal(err, trial.Result)
	}
	return trial
}

func violated(t *Trial) bool { return t.Result.Violated() }

// textOf returns a scenario's file after a line with the time at which its runs stop, or "none".
func textOf(s Subject) string {
	if s == nil {
		return "none"
	}
	return "until " + s.(*scenario).until.String() + "\n" + strings.ReplaceAll(s.(*scenario).spec.String(), `\"`, `"`)
}

// toyRun is the harness.Deployment and the Reporter of a toy.
type toyRun struct {
	*toy
	run   *harness.Run
	world *world.World
}

func (d *toyRun) node(_ env.Task, e env.Env) error {
	e.Probe("role: leader")
	return nil
}

func (d *toyRun) client(t env.Task, e env.Env) error {
	for wait := d.delay; t.Sleep(wait+cmp.Or(d.interval, time.Second)) == nil; wait = 0 {
		now := int64(d.run.Sim.Now())
		op := d.run.Recorder.Invoke(e.Name(), "n1", now, history.Action{F: history.Write, Key: "x"})
		d.run.Recorder.Complete(op, now, history.OK, "", op.TS)
		e.Probe("writes")
	}
	return nil
}

func (d *toyRun) Judge(o *harness.Outcome) []checker.Verdict {
	o.Reporter = d
	v := passes
	switch {
	case len(o.History.Ops) == 0:
		v.Valid = checker.Vacuous
	case d.check != nil:
		v = d.check(o)
	case slices.ContainsFunc(o.Scenario.Scripts(), func(s spec.Script) bool { return *s.Text == "bug" }):
		v = violationAt(o, time.Second, "")
	}
	v.Check = cmp.Or(v.Check, "a")
	return []checker.Verdict{v}
}

func (d *toyRun) NarrowWorkload(s *spec.Scenario, _, _ time.Duration) bool {
	if d.hasCases {
		spec.SectionOf[*workload](s).Case = "failing"
	}
	return d.hasCases
}

func (d *toyRun) Target() nemesis.Target                                        { return d.world.Target() }
func (d *toyRun) Start()                                                        { d.world.Boot() }
func (d *toyRun) Finish(sim.Time)                                               {}
func (d *toyRun) PinsReached() []string                                         { return nil }
func (d *toyRun) Explain(*harness.Outcome) error                                { return nil }
func (d *toyRun) Summarize(*run.Result)                                         {}
func (d *toyRun) Report(*report.Report, *spec.Scenario) ([]harness.File, error) { return nil, nil }

func (*toyRun) CloseDeployment()                   {}
func (*toyRun) Stacks() (string, bool)             { return "", false }
func (*toyRun) DescribeWaits(*history.Op) []string { return nil }
func (*toyRun) Counters() []metrics.Value          { return nil }
func (*toyRun) Measure(*metrics.Set)               {}
func (*toyRun) BatchName() string                  { return figures.Transaction }
func (*toyRun) InjectedFaults() []report.Fault     { return nil }
func (*toyRun) Diagnose(*harness.Outcome, string, func() bool) harness.Diagnosis {
	return harness.Diagnosis{}
}
