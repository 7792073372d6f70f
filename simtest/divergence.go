package simtest

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/replicas"
	"simulacrum/simtest/run"
)

// narrowDivergence renews the evidence of a divergence, now that the run's findings show by when the
// replicas differed. A fault after that time cannot be the cause.
func narrowDivergence(o *harness.Outcome, out *run.Result) {
	checked := slices.IndexFunc(o.Verdicts, isDivergence)
	shown := slices.IndexFunc(out.Verdicts, func(v run.Verdict) bool { return v.Check == replicas.Check })
	if checked < 0 || shown < 0 {
		return
	}
	v := &o.Verdicts[checked]
	out.Judge()
	for _, f := range out.Findings {
		if f.Check == replicas.Check && f.WrongBy() < f.At {
			out.Verdicts[shown].Evidence = divergenceEvidence(o, v, time.Duration(f.WrongBy()))
		}
	}
}

func isDivergence(v checker.Verdict) bool {
	return v.Check == replicas.Check && v.Valid == checker.Violation
}

// divergenceEvidence returns the gravest thing that happened to the differing replicas between their last
// agreement and a time. Digests say nothing about a cause, so a sweep distinguishes divergences by this.
func divergenceEvidence(o *harness.Outcome, v *checker.Verdict, to time.Duration) string {
	from := time.Duration(v.LastCorrect)
	var powerLoss, restart, members string
	for _, f := range o.Faults {
		for _, each := range f.Each() {
			kind := each.Fault.Kind
			switch {
			case each.Count == 0 || each.Start > to:
			case kind == nemesis.AddNode, kind == nemesis.Decommission: // these take long to finish
				members = "after a change of the members"
			case max(each.Start, each.End) < from || !hits(o, each, v.Nodes):
			case kind == nemesis.PowerLoss:
				powerLoss = "after a power loss"
			case kind == nemesis.Crash, kind == nemesis.CleanStop:
				restart = "after a restart"
			}
		}
	}
	for _, f := range o.Findings {
		if at := time.Duration(f.At); from <= at && at <= to && slices.Contains(v.Nodes, f.Machine) {
			restart = "after a restart"
		}
	}
	return cmp.Or(damageEvidence(o, v.Nodes, to), powerLoss, restart, members)
}

// damageEvidence describes the last fault that damaged the data of one of the nodes by some time, or returns
// "". However old it is, damage can stay hidden until the data is read.
func damageEvidence(o *harness.Outcome, nodes []string, by time.Duration) (evidence string) {
	var last time.Duration
	for _, f := range o.Faults {
		for _, each := range f.Each() {
			isDamage := each.Count > 0 && each.Fault.Kind.LosesData() && hits(o, each, nodes)
			if !isDamage || each.Start > by || each.Start < last {
				continue
			}
			last, evidence = each.Start, "after "+each.Fault.Kind.String()
			if each.Fault.Files != "" {
				evidence += " of " + path.Base(each.Fault.Files)
			}
		}
	}
	return evidence
}

func hits(o *harness.Outcome, fault nemesis.Report, nodes []string) bool {
	return slices.ContainsFunc(fault.Struck(o.Topology), func(node string) bool { return slices.Contains(nodes, node) })
}

const (
	// denseFactor is how many times more samples a repetition takes, down to minDenseInterval.
	denseFactor      = 20
	minDenseInterval = 5 * time.Millisecond
	// denseTries is the number of repetitions, which begin their denser samples later and later.
	denseTries = 3
)

// Annotate implements harness.Annotator. If replicas differ, it looks for an earlier position at which
// they do, by running again with denser samples.
//
// Samples are requests, so they change the run from the first added one on, and the divergence may not
// recur. A later start keeps more of the run.
func (d *deployment) Annotate(o *harness.Outcome) {
	i := slices.IndexFunc(o.Verdicts, isDivergence)
	if i < 0 || d.operator == nil || d.operator.replicas == nil || o.Setup.Unrepeatable {
		return
	}
	v := &o.Verdicts[i]
	coarse, differs := d.operator.replicas.ledger.Divergence()
	if !differs || coarse.IsExact() {
		return
	}
	gap := coarse.At().Sub(coarse.LastCorrect)
	for try := range time.Duration(denseTries) {
		from := coarse.LastCorrect.Add(gap / denseTries * try)
		if dense, found := sampleDensely(o, from, coarse); found {
			v.Details[0] = fmt.Sprintf("With denser samples from %s on, which change the run from then, the first difference is at %s\nWithout them: %s",
				from, dense.Describe(), v.Details[0])
			return
		}
	}
	v.Details[0] += fmt.Sprintf("\nIn %d runs with denser samples, these replicas did not differ at an earlier position.", denseTries)
}

// sampleDensely runs again with denser samples from a time on. It reports whether the same replicas
// differ at an earlier position.
func sampleDensely(o *harness.Outcome, from sim.Time, coarse replicas.Divergence) (dense replicas.Divergence, found bool) {
	opt := harness.Options{ForkAt: o.Options.ForkAt, ForkSeed: o.Options.ForkSeed, Watchdog: o.Options.Watchdog, Until: coarse.At()}
	r, err := harness.Start(o.Setup, opt)
	if err != nil {
		return dense, false
	}
	defer r.Close()
	d, ok := r.Deployment.(*deployment)
	if !ok {
		return dense, false
	}
	check := d.operator.replicas
	check.denseFrom = &from
	r.Work()
	r.Finish()
	dense, found = check.ledger.Divergence()
	return dense, found && dense.Refines(coarse)
}
