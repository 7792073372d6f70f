package availability

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim/space"
)

// The checks under which late outages are reported.
const (
	// Recovery is for an outage that began with a fault.
	Recovery = "recovery"
	// Unserved is for one that began later, but before all faults had healed.
	Unserved = "unserved"
	// Liveness is for one that became late after that.
	Liveness = "liveness"
)

// SpaceName names the space that counts the judged faults by kind.
const SpaceName = "judged faults"

// maxListed limits the outages that a verdict lists.
const maxListed = 10

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

func clock(t time.Duration) string { return history.Clock(int64(t)) }

// String returns the fault with its start.
func (f *Fault) String() string { return f.Name + " at " + clock(f.From) }

// String describes a late or an excused outage.
func (o Outage) String() string {
	text := fmt.Sprintf("%s were not served for %s from %s", o.Unit, seconds(o.Length()), clock(o.From))
	if o.Excuse != "" {
		return text + ": " + o.Excuse
	}
	text += "; the bound is " + seconds(o.Deadline-o.From)
	if o.Fault != nil {
		text += " after " + o.Fault.String()
	}
	return text
}

// String describes the slowdown.
func (s Slowdown) String() string {
	return fmt.Sprintf("%s took %v instead of %v from %s, although a majority was not affected by %s",
		s.Unit, s.Latency.Round(100*time.Microsecond), s.Healthy.Round(100*time.Microsecond), clock(s.From), s.Fault)
}

// checkOf returns the check that a late outage fails.
func (r *Report) checkOf(o Outage) string {
	switch {
	case o.Deadline >= r.healed:
		return Liveness
	case o.Fault != nil && o.From < o.Fault.From+o.Fault.Failover:
		return Recovery
	}
	return Unserved
}

// AddLate returns the verdict of Recovery, Unserved or Liveness, with the late outages that fail it.
func (r *Report) AddLate(v checker.Verdict) checker.Verdict {
	late := slices.DeleteFunc(slices.Clone(r.Late), func(o Outage) bool { return r.checkOf(o) != v.Check })
	if len(late) == 0 {
		return v
	}
	if v.Valid != checker.Violation {
		v.Valid, v.Unjudged, v.Summary, v.Since = checker.Violation, false, late[0].String(), int64(late[0].From)
		v.Until = int64(late[0].To)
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

// Recovery returns the verdict on the failovers. It lists each judged fault with its bound, and the
// excused outages.
func (r *Report) Recovery() checker.Verdict {
	judged := slices.DeleteFunc(slices.Clone(r.Failovers), func(f Failover) bool { return !f.Judged })
	v := r.AddLate(checker.Verdict{Check: Recovery, Valid: checker.OK, Unjudged: len(judged) == 0, Summary: r.summary(judged)})
	v.Counts = []checker.Count{
		{Name: "losses", N: int64(len(r.Failovers))}, {Name: "held against their bounds", N: int64(len(judged))}, {Name: "late", N: int64(len(r.Late))},
	}
	for _, s := range r.Slow[:min(len(r.Slow), maxListed)] {
		if v.Valid == checker.OK {
			v.Valid, v.Unjudged, v.Summary, v.Since = checker.Violation, false, s.String(), int64(s.From)
			continue
		}
		v.Details = append(v.Details, s.String()+".")
	}
	for _, f := range judged {
		v.Failovers = append(v.Failovers, checker.Failover{Kind: f.Kind.String(), Start: int64(f.From), Bound: int64(f.Failover)})
		v.Details = append(v.Details, fmt.Sprintf("%s: the longest wait was %s, and the bound is %s.", f.Fault, seconds(f.Longest.Length()), seconds(f.Failover)))
	}
	for _, o := range r.Excused {
		v.Details = append(v.Details, "Excused: "+o.String()+".")
	}
	return v
}

func (r *Report) summary(judged []Failover) string {
	if len(r.Failovers) == 0 {
		return "no fault affected a node"
	}
	text := "no fault outlasted its bound while requests had to be served"
	if len(judged) > 0 {
		slowest := judged[0]
		for _, f := range judged {
			if f.Longest.Length() > slowest.Longest.Length() {
				slowest = f
			}
		}
		text = fmt.Sprintf("%d of %s judged; the longest wait was %s after %s, whose bound is %s",
			len(judged), checker.Plural(len(r.Failovers), "fault"), seconds(slowest.Longest.Length()), slowest.Name, seconds(slowest.Failover))
	}
	if len(r.Excused) > 0 {
		text += fmt.Sprintf("; the longest excused outage was %s (%s)", seconds(r.Excused[0].Length()), r.Excused[0].Excuse)
	}
	return text
}

// CountJudged adds the judged faults to a run's spaces, so that a sweep shows the kinds that it has
// injected but never judged.
func (r *Report) CountJudged(spaces *space.Set) {
	if !slices.ContainsFunc(r.Failovers, func(f Failover) bool { return f.Impact != nemesis.Unbounded }) {
		return
	}
	counter := spaces.Counter(&space.Space{Name: SpaceName, Axes: []space.Axis{{Name: "kind", Open: true}}})
	for _, f := range r.Failovers {
		if f.Judged {
			counter.Fill(f.Kind.String())
		} else if f.Impact != nemesis.Unbounded {
			counter.AddValue(0, f.Kind.String())
		}
	}
}
