package availability

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
)

// Suspect is an outage at a healthy gateway that only half-broken nodes of a minority can explain. It is a
// violation if a twin run, in which those nodes crash, serves clearly more.
type Suspect struct {
	Outage
	// Crash is the fault that the twin adds to the plan.
	Crash nemesis.Fault
	// Window is the part of the outage by which the twin must have failed over.
	Window Period
	// Clients are those that used only the outage's gateway then.
	Clients []string
	// Served is how many of their requests succeeded in the window.
	Served int
}

// suspect returns the twin that decides an outage, if some nodes can be crashed in place of its faults.
func (m *Model) suspect(o Outage, h *history.History) (s Suspect, found bool) {
	x := m.during(Period{o.Deadline, o.Deadline})[0]
	victims := x.halfBroken(o.Unit.Route)
	if len(victims) == 0 {
		return s, false
	}
	crash := Period{o.Deadline, time.Duration(o.To)}
	var lastEnd time.Duration
	for _, f := range x.active() {
		if f.Impact == nemesis.Delaying && 2*f.Delay > x.neededDelay(o.Unit.Route) && slices.ContainsFunc(victims, f.Involves) {
			crash.From, lastEnd = min(crash.From, f.From), max(lastEnd, f.To)
		}
	}
	crash.To = min(crash.To, lastEnd)
	s = Suspect{Outage: o, Window: Period{max(time.Duration(o.From), crash.From+max(m.Failover, m.LostGateway)), crash.To}}
	at := nemesis.Trigger{T: crash.From.Truncate(time.Millisecond)}
	s.Crash = nemesis.Fault{Kind: nemesis.Crash, At: at, Who: [][]string{victims}, For: (lastEnd - at.T).Round(time.Millisecond), Times: 1}
	var elsewhere []string
	for i := range h.Ops {
		op := &h.Ops[i]
		if !s.Window.overlaps(Period{time.Duration(op.Call), time.Duration(op.Return)}) {
			continue
		}
		list := &s.Clients
		if o.Unit.Gateway != AnyGateway && nodeOf(op) != o.Unit.Gateway || slices.Contains(victims, nodeOf(op)) {
			list = &elsewhere
		}
		if !slices.Contains(*list, op.Client) {
			*list = append(*list, op.Client)
		}
	}
	// A client that tried other gateways too counts only if there is no other.
	if steady := slices.DeleteFunc(slices.Clone(s.Clients), func(c string) bool { return slices.Contains(elsewhere, c) }); len(steady) > 0 {
		s.Clients = steady
	}
	s.Served = s.Count(h)
	return s, s.Window.Length() > 0
}

// Count returns how many requests of the suspect's clients succeeded in its window, in a run or its twin.
func (s *Suspect) Count(h *history.History) (n int) {
	for i := range h.Ops {
		if op := &h.Ops[i]; checker.Answered(op) && s.Window.contains(time.Duration(op.Return)) && slices.Contains(s.Clients, op.Client) {
			n++
		}
	}
	return n
}

// minLead is how many successes a twin needs beyond twice those of the run. Fewer can be chance.
const minLead = 5

// IsClearlyBeatenBy reports whether a twin with so many successes has served clearly more.
func (s *Suspect) IsClearlyBeatenBy(twin int) bool { return twin >= 2*s.Served+minLead }

// Describe returns the summary and the details of a suspect that the twins with these counts have beaten.
func (s *Suspect) Describe(twins []int) (summary string, details []string) {
	summary = fmt.Sprintf("%s, and a crash does less harm", s.Outage)
	return summary, []string{
		fmt.Sprintf("From %s to %s, the clients there had %d successes. In %s of the twin run they had %d to %d.",
			clock(s.Window.From), clock(s.Window.To), s.Served, checker.Plural(len(twins), "future"), slices.Min(twins), slices.Max(twins)),
		"The twin run adds this line to the plan: " + s.Crash.String(),
	}
}
