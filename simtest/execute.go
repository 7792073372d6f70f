package simtest

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// execution is one run under way.
//
//	T+0        length/10          3/4 length = healed     length      + answersEnd
//	 | boot     | faults            | recovery             |           | judged
//	 | clients work ----------------------------------------|
type execution struct {
	system   *System // with defaults
	scenario *scenario
	topology nemesis.Topology
	sim      *sim.Sim
	world    *world.World
	nemesis  *nemesis.Runner
	recorder *history.Recorder
	moments  []uint64 // the event in which each operation was answered, by id; 0: in none
	stopped  bool
	cut      bool // by -until
}

// answersEnd is how long operations in flight may take once the clients stop.
const answersEnd = 5 * time.Second

// execute makes the run that a scenario says, in the manner of the request. The caller closes x.sim.
func (s *System) execute(c *scenario, q run.Request) *execution {
	x := &execution{system: s.withDefaults(), scenario: c, topology: s.topology(c.Clients), recorder: history.NewRecorder()}
	cfg := sim.Config{Seed: c.Seed, Knobs: c.Knobs, Seams: seams(c.Seed)}
	if q.Fork != nil {
		cfg.ForkAt, cfg.ForkSeed = q.Fork.Event, q.Fork.Seed
	}
	if q.Record != nil {
		cfg.Record, cfg.RecordFrom, cfg.RecordTo = true, q.Record.From, q.Record.To
	}
	if q.Log != nil {
		cfg.OnLog = logTo(q.Log)
	}
	x.sim = sim.New(cfg)
	x.recorder.Told = x.told
	x.world = world.New(x.sim, world.Config{
		Topology: x.topology, Network: x.system.Network, Disk: x.system.Disk, Memory: x.system.Memory, Offsets: x.offsets(),
		Node: x.system.Node, Stop: x.system.Stop, Client: x.client,
		FaultInjected: func() bool {
			return slices.ContainsFunc(x.nemesis.Reports(), func(r nemesis.Report) bool { return r.Done > 0 })
		},
	})
	x.nemesis = nemesis.Run(x.sim.World(), x.world, c.plan, nemesis.Options{End: healed(c.length)})
	x.world.Boot()
	end := sim.Time(c.length)
	if q.Until > 0 && q.Until < c.length {
		end, x.cut = sim.Time(q.Until), true
	}
	x.sim.RunUntil(end)
	if !x.cut {
		x.stopped = true
		for limit := end.Add(answersEnd); x.sim.Now() < limit && !x.sim.Halted() && x.recorder.Open() > 0; {
			x.sim.RunUntil(min(limit, x.sim.Now().Add(100*time.Millisecond)))
		}
	}
	x.nemesis.Close()
	return x
}

func logTo(w io.Writer) func(at sim.Time, who, line string) {
	return func(at sim.Time, who, line string) { fmt.Fprintf(w, "%s %s: %s\n", at, who, line) }
}

// seams lets other tasks in at yield seams on half of the seeds, with a chance of 8 to 256 in 1,024.
func seams(seed uint64) map[string]int {
	rng := stream(seed, "seams")
	if rng.IntN(2) == 0 {
		return nil
	}
	return map[string]int{"*": 8 << rng.IntN(6)}
}

// offsets sets the nodes' clocks apart, by at most half of what they may be.
func (x *execution) offsets() []time.Duration {
	rng := stream(x.scenario.Seed, "offsets")
	var all []time.Duration
	for range x.topology.Nodes {
		all = append(all, time.Duration(rng.Int64N(int64(x.system.MaxOffset)/2+1)).Truncate(time.Microsecond))
	}
	return all
}

func (x *execution) client(t env.Task, e env.Env) error {
	c := &Client{Env: e, recorder: x.recorder, sim: x.sim, stopped: &x.stopped, start: e.Mono() - time.Duration(x.sim.Now()) + x.scenario.length/10}
	for _, n := range x.topology.Nodes {
		c.Nodes = append(c.Nodes, n.Name)
	}
	return x.system.Client(t, c)
}

// told notes the event in which an operation is answered, and leaves a remark by which a reader of the trace finds it.
func (x *execution) told(what string, op *history.Op) {
	if what == "begins" {
		x.moments = append(x.moments, 0)
	} else {
		x.moments[op.ID] = x.sim.Events()
	}
	if x.sim.Recording() {
		x.sim.Remark("%s %s", what, op)
	}
}

// judge makes all verdicts.
func (x *execution) judge(h *history.History) []checker.Verdict {
	all := []checker.Verdict{x.panics()}
	if x.cut {
		return append(all, checker.Verdict{Check: "vacuity", Valid: checker.Vacuous, Summary: fmt.Sprintf("stopped at %s: no check was made that needs the run's end", x.sim.Now())})
	}
	all = append(all, x.system.Check(h)...)
	for i := range all {
		if v := &all[i]; v.Valid == checker.Violation && v.Event == 0 {
			v.Event = x.eventOf(v)
		}
	}
	bound := int64(x.system.Recovery)
	at := int64(healed(x.scenario.length))
	return append(all, checker.Liveness(at, bound, checker.FirstSuccessByKey(h, at, bound, keysOf(h))), activity(h))
}

// panics turns panics of simulated code into a violation.
func (x *execution) panics() checker.Verdict {
	v := checker.Verdict{Check: "panics", Valid: checker.OK, Summary: "no simulated code panicked"}
	for _, f := range x.sim.Findings() {
		if v.Valid == checker.OK {
			v.Valid, v.Summary, v.Event = checker.Violation, f.String(), f.Event
		}
		v.Details = append(v.Details, f.String()+"\n  "+strings.Join(f.Frames(), "\n  "))
	}
	return v
}

// activity asks whether any operation took effect: a run in which all were refused passes every other check.
func activity(h *history.History) checker.Verdict {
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

// eventOf is the event in which a violation could first be seen: the last answer of its first example.
func (x *execution) eventOf(v *checker.Verdict) (event uint64) {
	for _, id := range opsOf(v) {
		if id >= 0 && id < len(x.moments) {
			event = max(event, x.moments[id])
		}
	}
	return event
}

func opsOf(v *checker.Verdict) []int {
	if len(v.Figures) > 0 {
		return v.Figures[0].Ops
	}
	return v.Ops
}

// keysOf lists the keys that clients asked for, in order.
func keysOf(h *history.History) []string {
	seen := map[string]bool{}
	var keys []string
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			if !seen[a.Key] {
				seen[a.Key] = true
				keys = append(keys, a.Key)
			}
		}
	}
	slices.SortFunc(keys, cmp.Compare[string])
	return keys
}
