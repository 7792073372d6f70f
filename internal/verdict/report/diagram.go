package report

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker/history"
)

// Diagram is the content of the space-time diagram: the events and messages that caused a
// violation, or those of one operation of a passing run. The page draws a bounded part of it.
type Diagram struct {
	// Sample is set if the diagram shows an ordinary operation and not a violation.
	Sample   bool
	Ops      []DiagramOp
	Steps    []Step
	Messages []Message
}

// DiagramOp is an operation of the history, and the machine on which its client ran.
type DiagramOp struct {
	ID      int
	Machine string
}

// NoOp is the Op of steps and messages that belong to no operation.
const NoOp = -1

// Step is an event in a chain of causes.
type Step struct {
	Event
	Cause uint64 // the number of the event that scheduled it
	Op    int    // id, or NoOp
}

// Message is a network message between two machines.
type Message struct {
	From, To string
	// Sent and Received are virtual ns. Received is history.Never if the message was not delivered.
	Sent, Received int64
	// Delivery is the number of the event that received the message.
	Delivery uint64
	Size     int
	Text     string
	Op       int // id, or NoOp
	// Critical is set if the delivery is part of a chain of causes.
	Critical bool
}

// Limits of the diagram, which keep its data below about 1 MB.
const (
	maxDiagramSteps    = 800
	maxDiagramMessages = 800
	maxDiagramFaults   = 200
	maxTipBytes        = 500
	// A cluster of up to maxIdleLanes nodes has a lane for every node, involved or not.
	maxIdleLanes = 9
)

// diagramData is the diagram as assets/diagram.js reads it. Times are virtual ns, lanes are indexes
// into Lanes, and operations are indexes into Ops or -1.
type diagramData struct {
	Lanes    []diagramLane `json:"lanes"`
	Ops      []diagramItem `json:"ops"`
	Steps    []diagramItem `json:"steps"`
	Links    []diagramItem `json:"links"` // from a cause to its effect, where no message joins them
	Messages []diagramItem `json:"messages"`
	Faults   []diagramItem `json:"faults"`
	Marks    []diagramItem `json:"marks"`
	// Background lists the faults that affect all nodes throughout the diagram.
	Background []string `json:"-"`
	Omitted    int      `json:"-"`
}

type diagramLane struct {
	Name string `json:"name"`
	Note string `json:"note"`
}

// diagramItem is a shape from one time and lane to another.
type diagramItem struct {
	Start int64  `json:"start"`
	End   int64  `json:"end"`
	From  int    `json:"from"`
	To    int    `json:"to"`
	Op    int    `json:"op"`
	Class string `json:"class,omitempty"`
	Label string `json:"label,omitempty"`
	Tip   string `json:"tip,omitempty"`
}

// diagram returns the data of the space-time diagram, or nil if there is nothing to draw. The
// database's own messages say nothing about an application's race.
func (r *Report) diagram() *diagramData {
	if r.Diagram == nil || r.Race != nil {
		return nil
	}
	d := r.Diagram.bounded()
	d.Ops = slices.DeleteFunc(slices.Clone(r.Diagram.Ops), func(op DiagramOp) bool { return r.op(op.ID) == nil })
	if len(d.Steps)+len(d.Messages) == 0 {
		return nil
	}
	data := &diagramData{Lanes: r.lanes(d)}
	data.Omitted = len(r.Diagram.Steps) + len(r.Diagram.Messages) - len(d.Steps) - len(d.Messages)
	opIndex := func(id int) int { return slices.IndexFunc(d.Ops, func(op DiagramOp) bool { return op.ID == id }) }
	delivers := map[uint64]bool{}
	for _, m := range d.Messages {
		m.Text = r.people(m.Text)
		item := messageItem(m)
		item.From, item.To, item.Op = data.lane(m.From), data.lane(m.To), opIndex(m.Op)
		data.Messages, delivers[m.Delivery] = append(data.Messages, item), true
	}
	drawn := map[uint64]diagramItem{}
	for _, s := range d.Steps {
		tip := fmt.Sprintf("%s on %s, event %d\n%s\n%s", history.Clock(s.At), s.Machine, s.Number, s.Text, r.people(strings.Join(s.Notes, "\n")))
		lane := data.lane(s.Machine)
		item := diagramItem{Start: s.At, End: s.At, From: lane, To: lane, Op: opIndex(s.Op), Tip: truncate(tip, maxTipBytes)}
		if cause, ok := drawn[s.Cause]; ok && !delivers[s.Number] {
			data.Links = append(data.Links, diagramItem{Start: cause.Start, End: s.At, From: cause.From, To: lane, Op: item.Op})
		}
		data.Steps, drawn[s.Number] = append(data.Steps, item), item
	}
	_, last := data.window()
	for i, shown := range d.Ops {
		item := diagramItem{From: data.lane(shown.Machine), To: data.lane(shown.Machine), Op: i, Label: opName(shown.ID)}
		op := r.op(shown.ID)
		if item.Start, item.End = op.Call, op.Return; op.Return == history.Never {
			item.End = max(last, op.Call)
		}
		p := r.partOf(op)
		item.Tip = truncate(fmt.Sprintf("%s of %s: %s %s\n%s to %s\n%s", p.Name, p.Client, p.Outcome, p.Err, p.Call, p.Return, strings.Join(p.Actions, "\n")), 2*maxTipBytes)
		data.Ops = append(data.Ops, item)
	}
	r.addFaultsAndMarks(data)
	return data
}

// bounded returns the steps, in order, and the messages that fit the limits. It prefers critical
// messages to others, and later steps and messages to earlier ones.
func (d *Diagram) bounded() *Diagram {
	steps, messages := slices.Clone(d.Steps), slices.Clone(d.Messages)
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.Number, b.Number) })
	rank := func(m Message) int {
		if m.Critical {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(messages, func(a, b Message) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Sent, b.Sent))
	})
	return &Diagram{Steps: steps[max(len(steps)-maxDiagramSteps, 0):], Messages: messages[max(len(messages)-maxDiagramMessages, 0):]}
}

func messageItem(m Message) diagramItem {
	item := diagramItem{Start: m.Sent, End: m.Received, Label: messageLabel(m.Text)}
	fate := "delivered after " + millis(m.Received-m.Sent)
	if m.Received == history.Never {
		item.End, item.Class, fate = m.Sent, "lost", "not delivered"
	} else if m.Critical {
		item.Class = "critical"
	}
	item.Tip = truncate(fmt.Sprintf("%s → %s, %d bytes, sent at %s, %s\n%s", m.From, m.To, m.Size, history.Clock(m.Sent), fate, m.Text), maxTipBytes)
	return item
}

// maxLabelBytes is the length of the text next to an arrow.
const maxLabelBytes = 24

// labelPrefix matches what precedes the subject of a message, such as "request 17: ".
var labelPrefix = regexp.MustCompile(`^([^:({"]{1,60}\d: )+`)

// labelSuffix matches the arguments and the timestamp that follow the subject, and the
// further lines of a quoted text.
var labelSuffix = regexp.MustCompile(`(?s)(\b\(|;|\\[rn]| at \d| term \d).*`)

// messageLabel returns the first words of a message's subject.
func messageLabel(text string) string {
	text = labelSuffix.ReplaceAllString(labelPrefix.ReplaceAllString(text, ""), "")
	text = strings.TrimPrefix(text, `"`)
	if len(text) > maxLabelBytes {
		if i := strings.LastIndexByte(text[:maxLabelBytes+1], ' '); i > maxLabelBytes/3 {
			return strings.TrimSuffix(text[:i], ",") + "…"
		}
	}
	return truncate(text, maxLabelBytes)
}

// truncate shortens a text to about limit bytes, at a character boundary.
func truncate(text string, limit int) string {
	if text = strings.TrimSpace(text); len(text) > limit {
		return strings.ToValidUTF8(text[:limit], "") + "…"
	}
	return text
}

// lanes returns the clients that take part in the diagram, then the nodes by region, then any other
// machine that takes part.
func (r *Report) lanes(d *Diagram) []diagramLane {
	var involved []string
	for _, op := range d.Ops {
		involved = append(involved, op.Machine)
	}
	for _, s := range d.Steps {
		involved = append(involved, s.Machine)
	}
	for _, m := range d.Messages {
		involved = append(involved, m.From, m.To)
	}
	slices.Sort(involved)
	involved = slices.Compact(involved)
	data := &diagramData{}
	for _, name := range r.Clients {
		if slices.Contains(involved, name) {
			data.Lanes = append(data.Lanes, diagramLane{name, cmp.Or(r.ClientRegions[name], "client")})
		}
	}
	for _, n := range r.orderedNodes() {
		if len(r.Topology) <= maxIdleLanes || slices.Contains(involved, n.Name) {
			data.Lanes = append(data.Lanes, diagramLane{n.Name, n.Region})
		}
	}
	for _, name := range involved {
		if data.lane(name) < 0 {
			data.Lanes = append(data.Lanes, diagramLane{Name: name})
		}
	}
	return data.Lanes
}

// lane returns the index of a machine's lane, or -1.
func (d *diagramData) lane(name string) int {
	return slices.IndexFunc(d.Lanes, func(l diagramLane) bool { return l.Name == name })
}

// window returns the times of the first and the last item.
func (d *diagramData) window() (first, last int64) {
	first = history.Never
	for _, item := range slices.Concat(d.Ops, d.Steps, d.Messages) {
		first, last = min(first, item.Start), max(last, item.End)
	}
	return first, last
}

// addFaultsAndMarks adds the faults and the violations that fall into the diagram's window. A fault
// that covers all nodes for the whole window is only listed, since drawing it would distinguish nothing.
func (r *Report) addFaultsAndMarks(d *diagramData) {
	first, last := d.window()
	lanesOf := map[string][]int{} // by machine, zone or region
	for i, l := range d.Lanes {
		lanesOf[l.Name] = []int{i}
	}
	for _, n := range r.Topology {
		for _, group := range []string{n.Zone, n.Region} {
			if i := d.lane(n.Name); i >= 0 && group != "" {
				lanesOf[group] = appendNew(lanesOf[group], i)
			}
		}
	}
	for _, f := range r.Faults {
		for _, s := range f.Spells {
			if s.Missed || s.Start > last || s.End < first || len(d.Faults) >= maxDiagramFaults {
				continue
			}
			item := diagramItem{Start: max(s.Start, first), End: min(s.End, last), Op: -1, Class: familyOf(f.Family), Label: cmp.Or(f.Kind, faultKind(f.Line))}
			item.Tip = truncate(fmt.Sprintf("%s\n%s to %s", f.Line, moment(s.Start), moment(s.End)), maxTipBytes)
			everywhere := len(s.Targets) == 0 || len(r.Topology) > 1 && !slices.ContainsFunc(r.Topology, func(n Node) bool { return !slices.Contains(s.Targets, n.Name) })
			if everywhere && s.Start < first && s.End > last {
				d.Background = append(d.Background, f.Line)
				continue
			}
			if len(s.Targets) == 0 {
				item.To = len(d.Lanes) - 1
				d.Faults = append(d.Faults, item)
			}
			for _, lane := range rowsOf(s, lanesOf) {
				item.From, item.To = lane, lane
				d.Faults = append(d.Faults, item)
			}
		}
	}
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		at, known := r.violationTime(v)
		if known && first <= at && at <= last && !slices.ContainsFunc(d.Marks, func(m diagramItem) bool { return m.Start == at }) {
			d.Marks = append(d.Marks, diagramItem{Start: at, End: at, Op: -1, Label: v.Check, Tip: truncate(v.Check+"\n"+r.people(v.Summary), maxTipBytes)})
		}
	}
}

// faultKind returns "crash" for "at T+3s crash n2 for 4s" and for a crash at a probe.
func faultKind(line string) string {
	words := strings.Fields(line)
	at := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "#") }) + 1
	if at == 0 && len(words) > 1 && words[0] == "at" && words[1] != "probe" {
		at = 2
	}
	if at == 0 || at >= len(words) {
		return ""
	}
	return truncate(words[at], maxLabelBytes)
}
