package availability

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/space"
)

// The checks under which late outages are reported.
const (
	// Recovery is for an outage that began with a fault, and for one that a twin run has avoided.
	Recovery = "recovery"
	// Unserved is for any other that became late before all faults had healed.
	Unserved = "unserved"
	// Liveness is for one that became late after that.
	Liveness = "liveness"
)

// kinds has the anomaly that each check reports.
var kinds = map[string]checker.AnomalyKind{Recovery: "slow-failover", Unserved: "needless-outage", Liveness: "no-recovery"}

// SpaceName names the space that counts the judged faults by kind.
const SpaceName = "judged faults"

// maxListed limits the outages that a verdict lists.
const maxListed = 10

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

func clock(t time.Duration) string { return history.Clock(int64(t)) }

// String describes the outage, with its bound if it is late.
func (o Outage) String() string {
	how := "not served"
	if o.Successes > 0 {
		how = "served at under half of their usual rate"
	}
	text := fmt.Sprintf("%s were %s for %s from %s", o.Unit.Name, how, seconds(time.Duration(o.Length())), history.Clock(o.From))
	if o.Deadline == Forever {
		return text
	}
	text += "; the bound is " + seconds(o.Deadline-time.Duration(o.From))
	if o.Fault != nil {
		text += " after " + o.Fault.String()
	}
	return text
}

// Fail makes a verdict fail with the outage.
func (o Outage) Fail(v *checker.Verdict, summary string) {
	v.Valid, v.Unjudged, v.Summary, v.Since, v.Until = checker.Violation, false, summary, o.From, o.To
	v.Anomalies = []checker.Anomaly{{Kind: kinds[v.Check], At: o.From, Subject: o.Unit.subject}}
	v.WrongOps = []int{o.Unit.Longest(o.Window).Op.ID}
}

// checkOf returns the check that a late outage fails.
func (r *Report) checkOf(o Outage) string {
	switch {
	case o.Deadline >= r.model.Healed:
		return Liveness
	case o.Fault != nil && time.Duration(o.From) < o.Fault.From+r.model.Bound():
		return Recovery
	}
	return Unserved
}

// AddLate returns the verdict of Recovery, Unserved or Liveness, with the late outages that fail it.
func (r *Report) AddLate(v checker.Verdict) checker.Verdict {
	late := slices.DeleteFunc(slices.Clone(r.Late), func(o Outage) bool { return r.checkOf(o) != v.Check })
	if len(late) > 0 && v.Valid != checker.Violation {
		late[0].Fail(&v, late[0].String())
		late = late[1:]
	}
	for _, o := range late[:min(len(late), maxListed)] {
		v.Details = append(v.Details, o.String()+".")
	}
	if len(late) > maxListed {
		v.Details = append(v.Details, fmt.Sprintf("%d more are not shown.", len(late)-maxListed))
	}
	return v
}

// Unserved returns the verdict on the outages that no fault began.
func (r *Report) Unserved() checker.Verdict {
	m := r.model
	summary := fmt.Sprintf("apart from faults, no client or key went unserved for more than %s", seconds(max(m.Bound(), m.Starvation)))
	if !m.OnlyStarvation && m.LostGateway == 0 {
		summary += ", and no gateway for more than " + seconds(m.Bound())
	}
	return r.AddLate(checker.Verdict{Check: Unserved, Valid: checker.OK, Summary: summary})
}

// Recovery returns the verdict on the failovers. It lists each judged fault with its bound.
func (r *Report) Recovery() checker.Verdict {
	judged := slices.DeleteFunc(slices.Clone(r.Failovers), func(f Failover) bool { return !f.Judged })
	v := r.AddLate(checker.Verdict{Check: Recovery, Valid: checker.OK, Unjudged: len(judged) == 0, Summary: r.summary(judged)})
	v.Counts = []checker.Count{
		{Name: "losses", N: int64(len(r.Failovers))}, {Name: "held against their bounds", N: int64(len(judged))}, {Name: "late", N: int64(len(r.Late))},
	}
	for _, f := range judged {
		v.Failovers = append(v.Failovers, checker.Failover{Kind: f.Kind.String(), Start: int64(f.From), Bound: int64(f.Bound)})
		v.Details = append(v.Details, fmt.Sprintf("%s: the bound is %s.", f.Disruption, seconds(f.Bound)))
	}
	if r.Excused.Unit != nil {
		v.Details = append(v.Details, "The longest outage that faults excuse: "+r.Excused.String()+".")
	}
	return v
}

func (r *Report) summary(judged []Failover) string {
	switch {
	case len(r.Failovers) == 0:
		return "no fault affected a node"
	case r.model.OnlyStarvation:
		return "the plan does not have all faults and delays of the run"
	case len(judged) == 0:
		return "no fault outlasted its bound while requests had to be served"
	}
	longest := slices.MaxFunc(judged, func(a, b Failover) int { return cmp.Compare(a.Bound, b.Bound) })
	return fmt.Sprintf("%d of %s judged; service returned within the bound of each, at most %s", len(judged), checker.Plural(len(r.Failovers), "fault"), seconds(longest.Bound))
}

// CountJudged adds the judged faults to a run's spaces, so that a sweep shows the kinds that it has
// injected but never judged.
func (r *Report) CountJudged(spaces *space.Set) {
	if len(r.Failovers) == 0 {
		return
	}
	counter := spaces.Counter(&space.Space{Name: SpaceName, Axes: []space.Axis{{Name: "kind", Open: true}}})
	for _, f := range r.Failovers {
		if f.Judged {
			counter.Fill(f.Kind.String())
		} else {
			counter.AddValue(0, f.Kind.String())
		}
	}
}
