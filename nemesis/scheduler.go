package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/sim/env"
)

// The faults that need a Scheduler. They are drawn by swarm.precise.
const (
	HoldTask  Kind = 40
	Buggify   Kind = 41
	Intercept Kind = 42
)

func init() {
	define(HoldTask, definition{
		name: "hold", family: Process, lasting: true, holdsTask: true, until: true,
		doc:     "the task that reaches a probe or a wait is delayed while its process runs; until probe \"name\" ends that early",
		example: "hold for 4s", onRequest: true,
		apply:    withScheduler((*Runner).holdTask),
		evidence: asAWhole, supported: implements[Scheduler],
		cost: stall,
	})
	define(Buggify, definition{
		name: "buggify", family: Process, params: "rate path", needs: "path", lasting: true, onRequest: true,
		doc:      "a rare but legal path is forced; the probes that start with buggify: name the paths",
		apply:    withScheduler((*Runner).buggify),
		evidence: eachEndpoint, supported: implements[Scheduler],
		cost: &cost{stalls: func(f Fault) bool { return f.Rate >= hopelessBuggify }},
	})
	define(Intercept, definition{
		name: "intercept", family: Network, params: "mode messages", needs: "messages", lasting: true, onRequest: true,
		doc:      "messages of one kind are dropped, or held until the fault ends; the probes that start with message: name the kinds",
		apply:    withScheduler((*Runner).intercept),
		evidence: eachEndpoint, supported: implements[Scheduler],
		cost: stall,
	})
}

// stall is the cost of a fault that may block any request.
var stall = &cost{stalls: always[Fault]}

// Scheduler is a Target that can act on single tasks, code paths and kinds of messages. On other
// targets the faults hold, buggify and intercept have no effect, and no wait is ever reached.
type Scheduler interface {
	// OnWait has fn called whenever a task of an endpoint is about to continue after a wait. The point
	// is named "TASK/WAIT". It is called at most once per run.
	OnWait(fn func(name, point string))
	// Running describes the code that has reached a probe or a wait: the range that it works on, or
	// 0, and whether it runs in a task.
	Running() (rangeID int64, inTask bool)
	// HoldTask delays the task that has reached a probe or a wait.
	HoldTask() Effect
	// Buggify forces a rare path for a share of its visits, in ppm; 0 selects a falling share.
	Buggify(name string, path env.Probe, rate int64) Effect
	// Intercept holds or drops the endpoint's messages of one kind.
	Intercept(name string, kind env.Probe, mode CutMode) Effect
}

// holdsTask reports whether the kind delays the task that reaches its trigger.
func (k Kind) holdsTask() bool { return kinds[k].holdsTask }

// hopelessBuggify is the share of visits, in ppm, from which a forced path may prevent all progress.
const hopelessBuggify = 100_000

// stalls reports whether the fault may keep requests waiting although every node is healthy.
func (f Fault) stalls() bool {
	stalls := f.Kind.cost().stalls
	return stalls != nil && stalls(f)
}

// withScheduler returns an effect that is applied only if the target is a Scheduler.
func withScheduler(apply applyFunc) applyFunc {
	return func(r *Runner, x *running, o *occurrence) {
		if r.scheduler == nil {
			x.reason = "the system under test does not support this fault"
			return
		}
		apply(r, x, o)
	}
}

func (r *Runner) holdTask(x *running, o *occurrence) {
	x.reason = "the task ended, or the fault did, before the task waited again"
	o.rangeID, _ = r.scheduler.Running()
	o.hold([]Effect{r.scheduler.HoldTask()})
	o.record(evidence{item: wholeFault, count: o.count, whyNot: x.reason})
}

func (r *Runner) buggify(x *running, o *occurrence) {
	x.reason = "the path was not reached, or not chosen"
	r.install(x, o, func(name string) Effect {
		return r.scheduler.Buggify(name, env.Probe(env.BuggifyPrefix+x.Path), x.Rate)
	})
}

func (r *Runner) intercept(x *running, o *occurrence) {
	r.install(x, o, func(name string) Effect {
		return r.scheduler.Intercept(name, env.Probe(env.MessagePrefix+x.Messages), x.Mode)
	})
}

func (f Fault) validateHold() error {
	switch {
	case !kinds[f.Kind].until && f.Until != "":
		return fmt.Errorf("%s cannot last until a probe: only hold can", f.Kind)
	case f.Kind.holdsTask() && f.At.Probe == "":
		return fmt.Errorf("%[1]s delays the task that reaches a probe or a wait: write at probe \"name\" any #1 %[1]s, or at wait \"label\" any #1 %[1]s", f.Kind)
	case f.Kind.holdsTask() && f.At.Delay > 0:
		return fmt.Errorf("%s takes no delay: it stops the task that reaches the probe", f.Kind)
	case f.Kind.holdsTask() && !f.implied():
		return fmt.Errorf("%s takes no target: it delays the task that reaches the probe", f.Kind)
	}
	return nil
}

// CheckProbes returns the first probe, path, kind of message or role in the plan that the system
// does not have, as the plan spells it. It returns "" if there is none. Waits are not known in advance.
func (p *Plan) CheckProbes(known []env.Probe) (name, what string) {
	has := func(pattern env.Probe) bool {
		return pattern == "" || slices.ContainsFunc(known, func(k env.Probe) bool { return matches(pattern, k) })
	}
	for _, f := range p.Faults {
		switch {
		case !f.At.isWait() && !has(f.At.Probe):
			return string(f.At.Probe), "probe"
		case !has(f.Until):
			return string(f.Until), "probe"
		case f.At.Role != "" && !has(env.Probe(env.RolePrefix+f.At.Role)):
			return f.At.Role, "role"
		case f.Path != "" && !has(env.Probe(env.BuggifyPrefix+f.Path)):
			return f.Path, "path"
		case f.Messages != "" && !has(env.Probe(env.MessagePrefix+f.Messages)):
			return f.Messages, "kind of message"
		}
		for _, selector := range slices.Concat(f.Who...) {
			if role, _, ok := roleOf(selector); ok && role != othersRole && role != rangeRole && !has(env.Probe(env.RolePrefix+role)) {
				return role, "role"
			}
		}
	}
	return "", ""
}

// withPrefix returns the rest of the names of the probes that have a prefix.
func withPrefix(probes []env.Probe, prefix string) (names []string) {
	for _, p := range probes {
		if name, ok := strings.CutPrefix(string(p), prefix); ok {
			names = append(names, name)
		}
	}
	return names
}
