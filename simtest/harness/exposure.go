package harness

import (
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
)

func (o *Outcome) injectedFaults() []report.Fault {
	if o.Reporter != nil {
		return o.Reporter.InjectedFaults()
	}
	return nil
}

// circumstances returns what the run has put at risk.
func (o *Outcome) circumstances(exposures []run.Exposure) checker.Circumstances {
	c := checker.Circumstances{Concurrent: checker.HasConcurrency(o.History)}
	c.Faulted = len(exposures) > 0 || slices.ContainsFunc(o.injectedFaults(), func(f report.Fault) bool { return f.Effects > 0 })
	c.FailedOver = slices.ContainsFunc(o.Verdicts, func(v checker.Verdict) bool { return len(v.Failovers) > 0 })
	c.Survived = slices.ContainsFunc(exposures, func(x run.Exposure) bool { return x.Survived })
	c.Replicated = slices.ContainsFunc(o.Verdicts, func(v checker.Verdict) bool {
		return v.Count("applications compared")+v.Count("positions compared") > 0
	})
	return c
}

// exposures returns the clients' view of each kind of failure, and the work that it has put at risk.
func (o *Outcome) exposures(f *figures.Figures) (all []run.Exposure) {
	judged := o.judgedPeriod()
	periods := o.failurePeriods(judged)
	if len(periods) == 0 {
		return nil
	}
	seen := clientsView{requests: o.requests().Select("", "")}
	// Without a history, the checks watch the system itself, whatever its clients achieve.
	unobserved := len(o.History.Ops) == 0
	worked := seen.succeededIn(o.faultWindow(periods))
	for _, failure := range slices.Sorted(maps.Keys(periods)) {
		x := run.Exposure{Failure: failure, First: history.Never}
		var windows []checker.Window
		for _, p := range periods[failure] {
			x.First, windows = min(x.First, int64(p.From)), append(windows, checker.Window{From: int64(p.From), To: int64(p.To)})
		}
		x.Impact = f.During(windows...)
		x.AtRisk = unobserved || worked && slices.ContainsFunc(periods[failure], seen.workedAround)
		x.Survived = failure != run.ClientFault && o.hasSurvival(periods[failure])
		x.FailedOver = o.hasFailover(periods[failure])
		all = append(all, x)
	}
	return all
}

// faultWindow returns the time from the first of the faults until all had healed.
func (o *Outcome) faultWindow(periods map[run.Failure][]measure.Period) measure.Period {
	window := measure.Period{From: time.Duration(o.End), To: o.Healed}
	for _, failure := range slices.Sorted(maps.Keys(periods)) {
		for _, p := range periods[failure] {
			window.From, window.To = min(window.From, p.From), max(window.To, p.To)
		}
	}
	return window
}

// hasSurvival reports whether a write was acknowledged before one of the faults, and read after it.
func (o *Outcome) hasSurvival(faults []measure.Period) bool {
	spansFault := func(w checker.Window) bool {
		return slices.ContainsFunc(faults, func(f measure.Period) bool { return w.From < int64(f.From) && int64(f.To) < w.To })
	}
	return slices.ContainsFunc(o.Verdicts, func(v checker.Verdict) bool {
		return guarantee.ShowsDurability(&v) && slices.ContainsFunc(v.Survivals, spansFault)
	})
}

// hasFailover reports whether a check has judged the failover after one of the faults.
func (o *Outcome) hasFailover(faults []measure.Period) bool {
	followsFault := func(judged checker.Failover) bool {
		start := time.Duration(judged.Start)
		return slices.ContainsFunc(faults, func(f measure.Period) bool { return f.Name == judged.Kind && f.From <= start && start <= f.To })
	}
	return slices.ContainsFunc(o.Verdicts, func(v checker.Verdict) bool { return slices.ContainsFunc(v.Failovers, followsFault) })
}

// judgedPeriod returns the time in which a fault can affect what the checks see. Without a history,
// they look at the system itself throughout the run.
func (o *Outcome) judgedPeriod() measure.Period {
	if len(o.History.Ops) == 0 {
		return measure.Period{To: time.Duration(o.End)}
	}
	p := measure.Period{From: workloadStart(o.History)}
	for i := range o.History.Ops {
		op := &o.History.Ops[i]
		p.To = max(p.To, time.Duration(lastSeen(op)))
	}
	return p
}

// lastSeen returns when an operation ended, or when it began if its client never learned its end.
func lastSeen(op *history.Op) int64 {
	if op.Return == history.Never {
		return op.Call
	}
	return op.Return
}

// failurePeriods returns the repetitions of faults that had an effect within a period. Each is
// named after its kind.
func (o *Outcome) failurePeriods(within measure.Period) map[run.Failure][]measure.Period {
	periods := map[run.Failure][]measure.Period{}
	for _, fault := range o.Faults {
		for _, each := range fault.Each() {
			p := measure.Period{Name: each.Fault.Kind.String(), From: each.Start, To: max(each.Start, each.End)}
			if each.Fault.Kind == nemesis.ClockStep { // the clock stays wrong until all faults heal
				p.To = max(p.To, o.Healed)
			}
			if each.Count > 0 && overlap(p, within) {
				failure := classify(each.Fault, each.Struck(o.Topology), o.Topology)
				periods[failure] = append(periods[failure], p)
			}
		}
	}
	return periods
}

func overlap(a, b measure.Period) bool { return a.From <= b.To && b.From <= a.To }

// classify returns the failure that a fault amounts to, given the machines that it has affected.
func classify(f nemesis.Fault, struck []string, t nemesis.Topology) run.Failure {
	isStruck := func(p nemesis.Place) bool { return slices.Contains(struck, p.Name) }
	if !slices.ContainsFunc(t.All(), isStruck) && slices.ContainsFunc(slices.Concat(t.Clients, t.Applications), isStruck) {
		return run.ClientFault
	}
	switch f.Kind {
	case nemesis.Crash, nemesis.CleanStop, nemesis.PowerLoss, nemesis.DrainNode, nemesis.LoseDisk:
		return sizeOfLoss(f, t.Nodes, isStruck)
	case nemesis.Partition, nemesis.NeedSnapshot:
		return run.Partition
	case nemesis.AddNode, nemesis.Decommission, nemesis.ReplaceNode:
		return run.MembershipChange
	case nemesis.Pause, nemesis.SlowCPU, nemesis.HoldTask:
		return run.Pause
	}
	switch f.Kind.Family() {
	case nemesis.Clock:
		return run.ClockFault
	case nemesis.Disk:
		return run.DiskFault
	case nemesis.Network:
		return run.LinkFault
	}
	return run.OtherFault
}

// sizeOfLoss returns the largest part of the topology that is down as a whole. A zone or region of
// one node counts only if the fault names such a place. Otherwise each crash would be a zone's loss.
func sizeOfLoss(f nemesis.Fault, nodes []nemesis.Place, isDown func(nemesis.Place) bool) run.Failure {
	isLost := func(prefix string, together func(a, b nemesis.Place) bool) bool {
		named := slices.ContainsFunc(slices.Concat(f.Who...), func(who string) bool { return strings.HasPrefix(who, prefix) })
		return slices.ContainsFunc(nodes, func(a nemesis.Place) bool {
			members := slices.DeleteFunc(slices.Clone(nodes), func(b nemesis.Place) bool { return !together(a, b) })
			return (named || len(members) > 1) && len(slices.DeleteFunc(members, isDown)) == 0
		})
	}
	switch {
	case len(nodes) == 1:
		return run.NodeLoss
	case isLost("all", func(_, _ nemesis.Place) bool { return true }):
		return run.ClusterLoss
	case isLost("region:", func(a, b nemesis.Place) bool { return a.Region == b.Region }):
		return run.RegionLoss
	case isLost("zone:", func(a, b nemesis.Place) bool { return a.Region == b.Region && a.Zone == b.Zone }):
		return run.ZoneLoss
	}
	return run.NodeLoss
}

// clientsView is what the clients of a run saw.
type clientsView struct{ requests []*history.Op }

// succeededIn reports whether a request succeeded within a period.
func (v *clientsView) succeededIn(p measure.Period) bool {
	return slices.ContainsFunc(v.requests, func(op *history.Op) bool {
		return op.Outcome == history.OK && int64(p.From) <= op.Return && op.Return <= int64(p.To)
	})
}

// workedAround reports whether requests succeeded before the end of a fault, and after its start.
func (v *clientsView) workedAround(fault measure.Period) bool {
	return v.succeededIn(measure.Period{To: fault.To}) && v.succeededIn(measure.Period{From: fault.From, To: history.Never})
}
