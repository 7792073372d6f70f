package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/availability"
	"simulacrum/internal/verdict/plant"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// underTest implements harness.System for a System.
type underTest struct{ *System }

// Prepare implements harness.System.
func (s underTest) Prepare(sc *spec.Scenario, q run.Request) (*harness.Setup, error) {
	if q.Reference != "" {
		return nil, &run.UsageError{What: fmt.Sprintf("-reference compares SQL results, and %s has none", s.Name), Remedy: "remove the flag"}
	}
	r, err := s.resolve(sc, q.Seed)
	if err != nil {
		return nil, err
	}
	if s.Monitor == nil && !r.Plan.Patterns().Empty() {
		return nil, &run.UsageError{File: s.File, What: "faults at log, at sync and at func are for scenarios with [program]", Remedy: "use at probe"}
	}
	setup := &harness.Setup{
		Resolved: r, Build: s.builder(q), Network: s.Network, Probes: s.Probes, KnownKnobs: s.Knobs, Drain: r.Settle,
		Bounds:         func() nemesis.Bounds { return s.bounds(r.Scenario) },
		LivenessChecks: livenessChecks(), RaceEvents: s.raceEvents(),
	}
	setup.ClaimsTwins = spec.SectionOf[*section](r.Scenario).Checks.Twin
	if err := s.prepare(setup); err != nil {
		return nil, err
	}
	if err := s.addProgramEvents(setup); err != nil {
		return nil, err
	}
	if s.Client == nil {
		setup.Notes = []string{"the scenario has no clients, so no history was checked"}
	}
	if s.stopsAtHealing(r) {
		setup.Notes = append(setup.Notes, "this seed stops the clients when the faults heal, so the replicas must catch up without further writes")
	}
	if s.Inputs != nil {
		setup.Inputs, err = s.Inputs()
	}
	return setup, err
}

// prepare calls the system's hooks before a run.
func (s *System) prepare(setup *harness.Setup) (err error) {
	if s.Prepare != nil {
		err = s.Prepare()
	}
	if err == nil && s.PreparePatterns != nil {
		err = s.PreparePatterns(setup.Plan.Patterns())
	}
	if err == nil && s.PrepareRun != nil {
		err = s.PrepareRun(setup)
	}
	if err != nil {
		return &run.UsageError{File: s.File, What: err.Error()}
	}
	return nil
}

// livenessChecks returns the names of the checks that are about progress.
func livenessChecks() []string {
	return []string{availability.Liveness, availability.Unserved, availability.Recovery, "watch-delivery", "lease-expiry", catchUpCheck, operationsCheck}
}

// resolve makes the draws of a seed.
func (s *System) resolve(sc *spec.Scenario, seed uint64) (*spec.Resolved, error) {
	r := sc.Resolve(seed, "simtest")
	sc = r.Scenario
	if err := r.DrawKnobs(s.Knobs, spec.DrawKnob); err != nil {
		return nil, err
	}
	r.DrawOffsets(sc.Clocks.Spread)
	r.DrawPlan(s.bounds(sc))
	if _, usual := defaultWindow(sc.Duration); r.Healed > time.Duration(usual)+time.Millisecond {
		r.Duration = max(r.Duration, r.Healed+r.Liveness) // a late window leaves no time to recover
	}
	return r, nil
}

// bounds returns the system's part of the bounds within which faults are drawn.
func (s *System) bounds(sc *spec.Scenario) nemesis.Bounds {
	own := spec.SectionOf[*section](sc).Faults
	m, timeout := s.model(sc), cmp.Or(time.Duration(own.Election), s.Timeout, time.Second)
	m.RoundTrip = nil // it bounds repeated resets by the time that the database needs to redial
	guests := s.Monitor != nil && s.PreparePatterns != nil
	hasPeers := slices.ContainsFunc(m.Groups, func(nodes []string) bool { return len(nodes) > 1 })
	return nemesis.Bounds{
		Model: m, Lease: 3 * timeout, Election: timeout, Probes: s.Probes, Hooks: s.Monitor == nil, Guests: guests, RaceEvents: s.raceEvents(),
		Replicated: hasPeers && (guests || s.Operator != nil), Damage: own.Damage,
		Failover: time.Duration(spec.SectionOf[*section](sc).Checks.Failover),
	}
}

// raceEvents returns the events that races can cause. It returns nil for guest programs, whose
// goroutines are no tasks.
func (s *System) raceEvents() []nemesis.RaceEvent {
	if s.PreparePatterns != nil {
		return nil
	}
	return nemesis.RaceEventsOf(s.Probes, cmp.Or(s.Timeout, time.Second))
}

// deployment is a System on the machines of one simulation. It implements harness.Deployment and
// harness.Reporter.
type deployment struct {
	system  *System
	run     *harness.Run
	world   *world.World
	clients map[string]*Client // the latest incarnation of each; looked up only
	monitor Monitor            // nil: the system has none

	operator   *operatorProcess // nil: the system has none
	calmFrom   time.Duration    // when the faults had healed, and the operator's requests had drained
	quietEnd   sim.Time         // of the wait for the replicas, if the clients stop at healing
	clientsEnd sim.Time         // of the clients' final operations

	outcome *harness.Outcome // nil until Judge

	testsCheck bool     // see System.testsCheck
	changes    []string // of System.Configure
}

// builder returns the harness.Setup.Build of a request.
func (s *System) builder(q run.Request) func(*harness.Run) (harness.Deployment, error) {
	return func(r *harness.Run) (harness.Deployment, error) {
		d := s.deploy(r, func(cfg world.Config) *world.World { return world.New(r.Sim, cfg) })
		d.testsCheck = s.testsCheck(q)
		return d, nil
	}
}

// deploy creates the system's machines in the world that newWorld returns, its operator and its monitor.
func (s *System) deploy(r *harness.Run, newWorld func(world.Config) *world.World) *deployment {
	d := &deployment{system: s, run: r, clients: map[string]*Client{}}
	d.world = newWorld(world.Config{
		Topology: r.Topology, Network: r.NetworkConfig(s.Network), Offsets: r.Offsets, Memory: s.Memory,
		Disk: r.Scenario.DiskConfig(s.Disk), DiskSizes: r.Scenario.DiskSizes(), Hardware: r.Scenario.HardwareByRegion(),
		Node: s.Node, Stop: s.Stop, Client: d.runClient, Patterns: r.Plan.Patterns(),
		AwaitsProbe: func(p env.Probe) bool { return r.Nemesis.Awaits(p) },
		FaultInjected: func() bool {
			return slices.ContainsFunc(r.Nemesis.Reports(), func(f nemesis.Report) bool { return f.Done > 0 })
		},
	})
	if s.Operator != nil {
		d.addOperator()
	}
	if s.Configure != nil {
		d.changes = s.Configure(d.world, r.Scenario)
	}
	if s.Monitor != nil {
		d.monitor = s.Monitor(d.world)
	}
	if d.monitor != nil {
		d.monitor.Watch(requiredPatterns(r.Scenario.Require))
	}
	return d
}

// runClient runs one incarnation of a client. The nemesis also restarts those that Finish has
// killed, and they must stay idle.
func (d *deployment) runClient(t env.Task, e env.Env) error {
	if d.system.Client == nil || d.operator != nil && d.clientsEnd != 0 {
		return nil
	}
	c := d.newClient(e)
	d.clients[e.Name()] = c
	return d.system.Client(t, c)
}

// newClient returns the Client for a process that has just started.
func (d *deployment) newClient(e env.Env) *Client {
	boot := e.Mono() - time.Duration(d.run.Sim.Now())
	c := &Client{Env: e, run: d.run, start: boot + time.Duration(d.run.Scenario.Faults.From)}
	for _, n := range d.world.Topology().Nodes {
		c.Nodes = append(c.Nodes, n.Name)
	}
	return c
}

// Target implements harness.Deployment.
func (d *deployment) Target() nemesis.Target {
	if d.operator != nil {
		return operatedWorld{d.world, d.operator}
	}
	return d.world.Target()
}

// Start implements harness.Deployment.
func (d *deployment) Start() { d.world.Boot() }

// Work implements harness.Driver. The time for recovery starts when the operator's requests have drained.
// Client programs may continue beyond the duration: see awaitLivenessBound.
func (d *deployment) Work() {
	if d.system.Finished != nil {
		d.run.While(sim.Time(d.run.Duration), func() bool { return !d.system.Finished(d.world) })
		return
	}
	d.calmFrom = d.run.Healed
	if p := d.operator; p != nil {
		d.run.Advance(sim.Time(d.run.Healed))
		d.run.While(sim.Time(d.run.Duration), p.backlog.isWaiting)
		d.calmFrom = p.backlog.drainedAt(d.run.Healed)
	}
	end := d.calmFrom
	if !d.system.stopsAtHealing(d.run.Resolved) {
		end += d.run.Duration - d.run.Healed
	}
	d.run.Advance(max(sim.Time(end), d.run.Sim.Now()))
	d.awaitLivenessBound()
}

// Drive implements harness.Driver.
func (d *deployment) Drive(to sim.Time) { d.run.Step(to) }

// doubtLiveness makes a lack of progress unknown if the scenario has kept a node from starting, or
// does not say which replies are successes.
func (d *deployment) doubtLiveness(o *harness.Outcome, verdicts []checker.Verdict) {
	doubt := cmp.Or(d.monitor.MissingNode(), d.monitor.UnknownReply())
	if doubt == "" {
		return
	}
	for i, v := range verdicts {
		if v.Valid == checker.Violation && slices.Contains(o.Setup.LivenessChecks, v.Check) {
			verdicts[i] = checker.Verdict{Check: v.Check, Valid: checker.Unknown, Summary: doubt + ", which may explain this: " + v.Summary}
		}
	}
}

// Judge implements harness.Deployment.
func (d *deployment) Judge(o *harness.Outcome) []checker.Verdict {
	o.Deaths, o.Reporter = slices.DeleteFunc(d.world.Deaths(), world.ByNemesis), d
	d.outcome = o
	verdicts := append(d.judgeHistory(o), d.judgeDeaths(o)...)
	if d.operator != nil {
		verdicts = append(verdicts, d.operator.verdicts()...)
		o.Remarks.Merge(d.operator.remarks()...)
	}
	for i := range verdicts {
		if v := &verdicts[i]; isDivergence(*v) {
			v.Evidence = divergenceEvidence(o, v, time.Duration(v.Since))
		}
	}
	if d.monitor == nil {
		return verdicts
	}
	o.Remarks.Add(checker.Detail, d.changes...)
	d.monitor.Conclude(o)
	d.doubtLiveness(o, verdicts)
	for i := range verdicts {
		if v := &verdicts[i]; v.Valid == checker.Violation && slices.Contains(o.Setup.LivenessChecks, v.Check) {
			d.describeStall(o, v)
		}
	}
	return o.DoubtViolations(append(verdicts, d.monitor.Verdicts()...))
}

// Stacks implements harness.Deployment.
func (d *deployment) Stacks() (string, bool) {
	if d.monitor == nil {
		return "", false
	}
	return d.monitor.Stacks(), true
}

// judgeHistory returns the verdicts on what the clients recorded.
func (d *deployment) judgeHistory(o *harness.Outcome) []checker.Verdict {
	if d.system.Client == nil {
		return nil
	}
	h := o.History
	var verdicts []checker.Verdict
	switch check := d.system.Check; {
	case check == nil:
		verdicts = checkRegisters(h)
	case d.testsCheck && !o.Cut:
		verdicts = plant.Custom(h, check)
	default:
		verdicts = check(h)
	}
	if o.Cut {
		return verdicts
	}
	if own := spec.SectionOf[*section](o.Scenario); own != nil {
		plant.RequireReadBack(verdicts, own.minReadBack(), "min-read-back in [checks]")
	}
	verdicts = append(verdicts, d.checkAvailability(o)...)
	return append(verdicts, checkActivity(h))
}

// testsCheck reports whether a run calls the system's Check with corrupted histories. That triples
// the cost of the check and changes no outcome, so a sweep does it for a sample of its seeds.
func (s *System) testsCheck(q run.Request) bool {
	const firstSeeds, period = 8, 64
	inSweep := q.Failures
	return !s.CheckOnce && (!inSweep || q.Seed <= firstSeeds || q.Seed%period == 0)
}

// checkRegisters is the check of a system that has none. Its histories are short and have no order
// of versions, and unanswered operations stay open to the end, so the search gets higher limits
// than checker.Registers has by default.
func checkRegisters(h *history.History) []checker.Verdict {
	return plant.Registers(h, checker.Options{MaxConcurrency: 60, MaxSteps: 4_000_000})
}

// checkActivity checks that some operation succeeded: a run in which all failed passes every other
// safety check.
func checkActivity(h *history.History) checker.Verdict {
	v := checker.Verdict{Check: "vacuity", Valid: checker.Vacuous, Summary: "no operation of a client succeeded"}
	n := int64(0)
	for i := range h.Ops {
		if h.Ops[i].Outcome == history.OK {
			n++
		}
	}
	if n > 0 {
		v.Valid, v.Summary = checker.OK, fmt.Sprintf("%d of %d operations succeeded", n, len(h.Ops))
	}
	v.Counts = []checker.Count{{Name: "operations that succeeded", N: n}}
	return v
}

// Explain implements harness.Reporter.
func (d *deployment) Explain(*harness.Outcome) error { return nil }

// Summarize implements harness.Reporter.
func (d *deployment) Summarize(out *run.Result) {
	out.NoCoverage = true // a runner that also has the database lists its rules in the catalog
	if d.monitor != nil {
		out.Doubts = append(out.Doubts, d.monitor.Doubts()...)
		out.Goals, out.Coverage = d.monitor.Goals(), d.monitor.Coverage()
	}
	if d.operator != nil {
		d.operator.summarize(out)
		narrowDivergence(d.outcome, out)
	}
}

// Report implements harness.Reporter. It returns the output of each machine's programs, and the
// operator's samples of the replicas.
func (d *deployment) Report(*report.Report, *spec.Scenario) ([]harness.File, error) {
	var profile []byte
	if d.monitor != nil {
		profile, _, _ = d.monitor.Coverage().Profile()
	}
	files := []harness.File{{Name: run.CoverageFile, Doc: "the code that the programs executed, for go tool cover", Data: profile}}
	for _, p := range slices.Concat(d.world.Topology().All(), d.run.Topology.Clients) {
		doc := "the output of the programs on " + p.Name + ", with virtual times"
		files = append(files, harness.File{Name: p.Name + ".log", Doc: doc, Data: d.world.Output(p.Name)})
	}
	if p := d.operator; p != nil {
		files = append(files, harness.File{Name: "operator.log", Doc: "the operations and their results", Data: d.world.Output(world.OperatorName)})
		if p.replicas != nil {
			files = append(files, harness.File{Name: "replicas.txt", Doc: "the digests of the replicas, by position", Data: p.replicas.ledger.Text()})
		}
	}
	return files, nil
}
