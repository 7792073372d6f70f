package simtest

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
)

// probePause is the time between two attempts to probe a key.
const probePause = 100 * time.Millisecond

// stopsAtHealing reports whether the clients of a run stop as soon as its faults have healed. Later
// writes can repair a replica that would otherwise stay behind, so half of the seeds with drawn
// faults omit them. The system's Probe then provides the evidence of liveness.
func (s *System) stopsAtHealing(r *spec.Resolved) bool {
	if s.Operator == nil || s.Operator.Replicas == nil {
		return false
	}
	canStop := s.Probe != nil && s.Finished == nil && r.Scenario.SLO == nil
	hasDrawn := slices.ContainsFunc(r.Plan.Faults, func(f nemesis.Fault) bool { return f.Drawn })
	return canStop && hasDrawn && r.Stream("quiet").IntN(2) == 0
}

// Finish implements harness.Deployment.
func (d *deployment) Finish(sim.Time) {
	if d.system.stopsAtHealing(d.run.Resolved) {
		d.operator.runFinal(d.operator.replicas.awaitCatchUp)
		d.quietEnd = d.run.Sim.Now()
	}
	d.probeKeys()
	d.clientsEnd = d.run.Sim.Now()
	if d.operator == nil || d.run.Cut {
		return
	}
	// Client programs never stop by themselves, and the replicas need a quiet phase.
	for _, c := range d.run.Topology.Clients {
		d.world.Crash(c.Name)
	}
	d.operator.runFinal(d.operator.finish)
}

// clientHistory returns the history without the operator's final phases, in which no client waits, and
// reads go to members that may refuse them.
func (d *deployment) clientHistory(o *harness.Outcome) *history.History {
	h := *o.History
	if i := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.Call >= int64(d.clientsEnd) }); i >= 0 && d.operator != nil {
		h.Ops = h.Ops[:i]
	}
	return &h
}

// recoveryStart returns the time from which the liveness bound counts.
func (d *deployment) recoveryStart() int64 {
	return max(int64(d.run.Healed), int64(d.calmFrom), int64(d.quietEnd))
}

// checkLiveness judges the progress of the clients after healing.
func (d *deployment) checkLiveness(o *harness.Outcome) checker.Verdict {
	end := o.End
	if d.operator != nil {
		end = d.clientsEnd
	}
	v := checker.LivenessByKind(d.clientHistory(o), d.recoveryStart(), int64(o.Liveness), int64(end))
	if starved, ok := d.checkBeforeFaults(o); v.Valid != checker.Violation && ok {
		return starved
	}
	if late := d.calmFrom - o.Healed; late > 0 && v.Valid == checker.OK {
		v.Summary += fmt.Sprintf("; the %v before that are excused, because the operator's requests had to drain", late.Round(time.Millisecond))
	}
	return v
}

// awaitLivenessBound keeps client programs working while some kind of request or some key has not been
// served since healing, until the liveness bound has passed. They have no Probe, so a run that ended
// sooner could not distinguish a dead cluster from a slow one.
func (d *deployment) awaitLivenessBound() {
	if d.monitor == nil || d.system.Client == nil || d.system.Probe != nil {
		return
	}
	// The check needs several failed requests after the bound.
	const step = time.Second
	limit := sim.Time(d.recoveryStart()).Add(d.run.Liveness + max(step, d.run.Liveness/2))
	for now := d.run.Sim.Now(); now < limit && !d.run.Cut && d.awaitsService(); now = now.Add(step) {
		d.run.Advance(min(now.Add(step), limit))
	}
}

// awaitsService reports whether more time can change the verdict on liveness.
func (d *deployment) awaitsService() bool {
	v := checker.LivenessByKind(d.run.Recorder.History(), d.recoveryStart(), int64(d.run.Liveness), int64(d.run.Sim.Now()))
	hasOpenKeys := slices.ContainsFunc(v.Counts, func(c checker.Count) bool { return c.Name == "not retried" && c.N > 0 })
	return v.Valid == checker.Unknown || v.Valid != checker.Violation && hasOpenKeys
}

// probeKeys has the living clients probe the keys that the workload has not both read and written
// since healing, so that the liveness check has evidence on every key.
func (d *deployment) probeKeys() {
	if d.system.Probe == nil {
		return
	}
	var clients []*Client
	for _, p := range d.run.Topology.Clients {
		if c := d.clients[p.Name]; c != nil && d.world.Alive(p.Name) {
			clients = append(clients, c)
		}
	}
	keys := unprovenKeys(d.run.Recorder.History(), d.recoveryStart())
	limit, working := d.run.Sim.Now(), 0
	for _, c := range clients[:min(len(clients), len(keys))] {
		working++
		c.purpose = history.ForFinalCheck
		c.Go("probe", func(t env.Task) {
			defer func() { working-- }()
			for len(keys) > 0 {
				key := keys[0]
				keys, limit = keys[1:], d.run.Sim.Now().Add(d.run.Liveness+d.run.Settle)
				if !d.probe(t, c, key) {
					keys = nil // one key that stays unavailable decides the verdict
				}
			}
		})
	}
	// Each key that is begun extends the limit, which ends a probe that never returns.
	limit = limit.Add(probePause)
	d.run.While(math.MaxInt64, func() bool { return working > 0 && d.run.Sim.Now() < limit })
}

// probe retries a key until it is served or the liveness bound has passed.
func (d *deployment) probe(t env.Task, c *Client, key string) (served bool) {
	deadline := d.run.Sim.Now().Add(d.run.Liveness + 2*probePause)
	for d.system.Probe(t, c, key) != nil {
		if d.run.Sim.Now() > deadline || t.Sleep(probePause) != nil {
			return false
		}
	}
	return true
}

// unprovenKeys returns the sorted keys of a history that lack a successful read or a successful
// write that began after healing.
func unprovenKeys(h *history.History, healed int64) []string {
	type evidence struct{ read, written bool }
	seen := map[string]evidence{}
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, a := range op.Actions {
			e := seen[a.Key]
			if op.Outcome == history.OK && op.Call >= healed {
				e.read, e.written = e.read || !a.F.Writes(), e.written || a.F.Writes()
			}
			seen[a.Key] = e
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(seen)), func(key string) bool { return seen[key].read && seen[key].written })
}

// checkBeforeFaults returns a violation if the system has answered nothing for longer than the liveness
// bound between its first answer and the first fault.
func (d *deployment) checkBeforeFaults(o *harness.Outcome) (_ checker.Verdict, violated bool) {
	end := int64(o.Healed)
	for _, f := range o.StartedFaults() {
		end = min(end, int64(f.Start))
	}
	h := checker.Prefix(d.clientHistory(o), end)
	var length, from int64
	if all := (figures.Run{History: h, FirstFault: history.Never}).Group(""); all.Answered > 0 {
		for _, w := range all.Silences() {
			if w.Length() > length {
				length, from = w.Length(), w.From
			}
		}
	}
	summary := fmt.Sprintf("no request was answered for %v from %s, without any fault; the bound is %v", time.Duration(length).Round(time.Millisecond), sim.Time(from), o.Liveness)
	return checker.Verdict{Check: "liveness", Valid: checker.Violation, Summary: summary, Since: from, Until: from + length}, length > int64(o.Liveness)
}
