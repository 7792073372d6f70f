package main

import (
	"maps"
	"slices"
	"time"

	"simulacrum/internal/host/cputime"
	"simulacrum/internal/tools/change/tap"
	"simulacrum/internal/tools/change/trial"
	"simulacrum/scenarios/runner"
	"simulacrum/sim"
	"simulacrum/sim/network"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
)

// execute makes the run of a request.
func execute(q trial.Request) *trial.Result {
	start, entered := cputime.Used(), map[int]bool{}
	tap.Old = func(hunk int) bool {
		entered[hunk] = true
		return slices.Contains(q.Old, hunk)
	}
	w := &watcher{limit: q.Limit}
	result, err := run.Once(w, requestOf(q.Trial), false)
	if err != nil {
		return &trial.Result{Exit: run.ExitUsage, Problem: err.Error()}
	}
	r := &trial.Result{Exit: result.Exit, Problem: result.Internal}
	if r.Problem != "" { // a task that never yields may still use the watcher
		r.CPU = cputime.Used() - start
		return r
	}
	r.Cut, r.Trace, r.Checkpoints, r.Spacing = result.Cut, result.Trace, result.Checkpoints, result.Spacing
	r.Entered, r.Triggers, r.Service = slices.Sorted(maps.Keys(entered)), w.triggers, w.service
	r.Finding = run.Known{}.FirstNew(result)
	if q.Report != nil && r.Finding != nil {
		if r.Report, err = writeReport(q, r.Finding); err != nil {
			r.Problem = err.Error()
		}
	}
	r.CPU = cputime.Used() - start
	return r
}

func requestOf(t trial.Trial) run.Request {
	q := run.Request{Scenario: t.Scenario, Seed: t.Seed, Fork: t.Fork}
	if len(t.Strikes) > 0 {
		q.Lineage = &run.Lineage{Seed: t.Seed, Strikes: t.Strikes}
	}
	return q
}

// watcher is a run.Runner for one run, whose triggers and service it records.
type watcher struct {
	run.Runner // only Run is called
	limit      time.Duration
	triggers   []trial.Trigger
	service    trial.Service
}

// Run implements run.Runner. Unlike an ordinary run, it does not look for the origin of a failure.
func (w *watcher) Run(q run.Request) (*run.Result, error) {
	setup, _, err := runner.Scenarios{}.Prepare(q)
	if err != nil {
		return nil, err
	}
	r, err := harness.Start(setup, harness.OptionsOf(q))
	if err != nil {
		return nil, err
	}
	defer r.Close()
	w.watch(r)
	r.Work()
	r.Finish()
	tap.OnDecision = nil // the checks may make twin runs
	messages, restarts := costsOf(r.Deployment)
	o := r.Judge()
	result := harness.Summarize(q, o)
	all := result.Figures.All
	answered := float64(max(all.Answered, 1))
	w.service = trial.Service{Available: all.Available, Answered: answered, Excused: time.Duration(o.Excused.Length()).Seconds(),
		Messages: messages / answered, Restarts: restarts / answered}
	return result, nil
}

// watch records the triggers of a run, and halts it at the limit.
func (w *watcher) watch(r *harness.Run) {
	type visit struct {
		decision   int
		checkpoint uint64
	}
	s, index := r.Sim, map[visit]int{}
	tap.OnDecision = func(decision int) {
		key := visit{decision, s.Events() / sim.CheckpointEvery()}
		i, isKnown := index[key]
		if !isKnown {
			i, index[key] = len(w.triggers), len(w.triggers)
			w.triggers = append(w.triggers, trial.Trigger{})
		}
		w.triggers[i] = trial.Trigger{Decision: decision, Visits: w.triggers[i].Visits + 1, Event: s.Events(), At: time.Duration(s.Now()), Node: s.Executing(), Range: s.Range()}
	}
	if deadline := cputime.Used() + w.limit; w.limit > 0 {
		r.AfterEvent = func() bool { return s.Events()%sim.CheckpointEvery() == 0 && cputime.Used() > deadline }
	}
}

// costsOf counts the messages of a run, and the restarts of its clients' transactions.
func costsOf(d harness.Deployment) (messages, restarts float64) {
	if machines, ok := d.Target().(interface{ Network() *network.Network }); ok {
		for _, traffic := range machines.Network().Stats().Labels {
			messages += float64(traffic.Sent)
		}
	}
	for _, counter := range d.Counters() {
		if counter.Metric == measure.Retries {
			restarts += counter.Value
		}
	}
	return messages, restarts
}
