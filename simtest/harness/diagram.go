package harness

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
	"simulacrum/sim"
	"simulacrum/simtest/internal/timeline"
	"simulacrum/simtest/run"
)

const (
	// maxLeads is the number of operations whose events a report shows.
	maxLeads = 16
	// maxEventCauses is how much of the chain of a single event the diagram shows. Such a chain has
	// no natural start: it goes back through periodic timers to the boot of the cluster.
	maxEventCauses = 60
	// worldMachine executes the simulator's own events, such as the completion of a disk write.
	worldMachine = "world"
)

// addCauses adds the timeline, the space-time diagram and the events of the violations' examples to the page, and
// the commands that show more to the result. A failing run that diverges when it is repeated has
// none of these and is marked as not deterministic; its violations are still reported.
func (o *Outcome) addCauses(page *report.Report, q run.Request, out *run.Result) {
	if checker.Worst(o.Verdicts...) != checker.Violation {
		if q.Sample {
			o.addSample(page, out)
		}
		return
	}
	if q.Brief {
		page.Warnings = append(slices.Clip(page.Warnings), "The sweep has left out the timeline and the diagram of this failure. To add them, run: "+q.Again())
		return
	}
	examples := o.operationSubjects(o.exampleOps())
	shown := o.diagramSubjects(examples)
	all := slices.Clone(examples)
	for _, s := range shown {
		if !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	var listener *timeline.Recorder
	if f := o.openingFinding(q, out); f != nil && !o.Setup.Unrepeatable && isAboutNodes(f, out) {
		listener = o.newTimelineRecorder(f)
		all = append(all, timelineSubject(listener))
	}
	if err := o.record(all); err != nil {
		out.Difference = err.Error()
		return
	}
	if listener != nil {
		out.Timeline = listener.Timeline()
		page.Timeline = out.Timeline
	}
	page.Diagram, out.Leads = o.diagram(shown), nil
	for _, s := range examples {
		if s.Answer == 0 || len(s.Events) == 0 {
			continue
		}
		lead := report.Lead{Op: s.Op, Why: fmt.Sprintf("%s -why %d", q.Again(), s.Answer)}
		for i := range s.Events {
			lead.Events = append(lead.Events, reportEvent(&s.Events[i]))
		}
		page.Leads = append(page.Leads, lead)
		out.Leads = append(out.Leads, run.Lead{Op: s.Op, Answer: s.Answer})
	}
}

// addSample adds the diagram of one operation. Whether a report is written must not change the
// outcome of a passing run, so a divergence is only noted.
func (o *Outcome) addSample(page *report.Report, out *run.Result) {
	sample := o.operationSubjects([]int{o.sampleOp()})
	if err := o.record(sample); err != nil {
		out.Notes = append(out.Notes, err.Error()+"; -check-determinism finds the first difference")
		return
	}
	page.Diagram = o.diagram(sample)
	page.Diagram.Sample = true
}

// exampleOps returns the operations in the first example of each violation.
func (o *Outcome) exampleOps() (ops []int) {
	for _, v := range o.Verdicts {
		if v.Valid != checker.Violation || len(v.Figures) == 0 {
			continue
		}
		for _, id := range v.Figures[0].Ops {
			if len(ops) < maxLeads && !slices.Contains(ops, id) {
				ops = append(ops, id)
			}
		}
	}
	return ops
}

// diagramSubjects returns what the diagram of a failing run shows: the operations of one example,
// preferably a named anomaly, or else the event of the first violation that has one.
func (o *Outcome) diagramSubjects(examples []*subject) []*subject {
	for _, namedOnly := range []bool{true, false} {
		for _, v := range o.Verdicts {
			if v.Valid != checker.Violation || len(v.Figures) == 0 || namedOnly && v.Figures[0].Doc == "" {
				continue
			}
			shown := slices.DeleteFunc(slices.Clone(examples), func(s *subject) bool { return !slices.Contains(v.Figures[0].Ops, s.Op) })
			if len(shown) > 0 {
				return shown
			}
		}
	}
	for _, v := range o.Verdicts {
		// Explain falls back to StoppedAt if it knows no better event.
		if v.Valid != checker.Violation || v.Event == 0 || v.Event == o.StoppedAt {
			continue
		}
		op := slices.IndexFunc(o.Moments, func(m Moment) bool { return m.Answer == v.Event || m.Answer == 0 && m.Call == v.Event })
		if op >= 0 {
			return o.operationSubjects([]int{op})
		}
		return []*subject{eventSubject(v.Event)}
	}
	return nil
}

// sampleOp returns a typical acknowledged operation, or report.NoOp. The run is repeated as far as
// the sample, so it is taken from the first tenth of the operations: the one with the median
// latency, among those that write if there are any.
func (o *Outcome) sampleOp() int {
	var candidates []*history.Op
	for i := range o.History.Ops {
		if op := &o.History.Ops[i]; op.Outcome == history.OK && op.ID < len(o.Moments) && o.Moments[op.ID].Answer > 0 {
			candidates = append(candidates, op)
		}
	}
	if len(candidates) == 0 {
		return report.NoOp
	}
	slices.SortStableFunc(candidates, func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
	candidates = candidates[:len(candidates)/10+1]
	writers := slices.DeleteFunc(slices.Clone(candidates), func(op *history.Op) bool {
		return !slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F.Writes() })
	})
	if len(writers) > 0 {
		candidates = writers
	}
	slices.SortStableFunc(candidates, func(a, b *history.Op) int { return cmp.Compare(a.Return-a.Call, b.Return-b.Call) })
	return candidates[(len(candidates)-1)/2].ID
}

// diagram merges recorded subjects. An event or a message that several share is included once.
func (o *Outcome) diagram(subjects []*subject) *report.Diagram {
	d := &report.Diagram{}
	seenEvents, messageIndex := map[uint64]bool{}, map[sim.Message]int{}
	for _, s := range subjects {
		events := s.Events
		if len(events) == 0 {
			continue
		}
		if s.Op == report.NoOp {
			events = events[max(len(events)-maxEventCauses, 0):]
		} else {
			d.Ops = append(d.Ops, report.DiagramOp{ID: s.Op, Machine: events[len(events)-1].Machine})
		}
		for i := range events {
			if e := &events[i]; !seenEvents[e.Number] {
				step := report.Step{Event: reportEvent(e), Cause: e.Cause, Op: s.Op}
				step.Machine, seenEvents[e.Number] = laneOf(events, i), true
				d.Steps = append(d.Steps, step)
			}
		}
		for _, m := range s.messages {
			if m.Sent < events[0].Number {
				continue
			}
			m.Errand = nil // a system's errand need not be comparable
			i, seen := messageIndex[m]
			if !seen {
				i, messageIndex[m] = len(d.Messages), len(d.Messages)
				d.Messages = append(d.Messages, reportMessage(m, s.Op))
			}
			d.Messages[i].Critical = d.Messages[i].Critical || s.inChain(m.Received)
		}
	}
	return d
}

// laneOf returns the machine on which an event of a chain is drawn. One of the simulator's own
// events is drawn on the machine that it affects next.
func laneOf(chain []sim.Event, i int) string {
	for _, e := range chain[i:] {
		if e.Machine != worldMachine {
			return e.Machine
		}
	}
	return worldMachine
}

func reportEvent(e *sim.Event) report.Event {
	return report.Event{Number: e.Number, At: int64(e.At), Machine: e.Machine, Text: e.Doing(), Notes: e.Notes}
}

func reportMessage(m sim.Message, op int) report.Message {
	out := report.Message{From: m.From, To: m.To, Sent: int64(m.SentAt), Received: history.Never, Delivery: m.Received, Size: m.Size, Text: m.Text, Op: op}
	if m.Received > 0 {
		out.Received = int64(m.ReceivedAt)
	}
	return out
}
