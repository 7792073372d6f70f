package view

import (
	"cmp"
	"encoding/json"
	"slices"
	"sort"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim"
)

// Limits of the lists in one response.
const (
	listLength  = 40
	maxMessages = 400
	maxLines    = 200
	maxCauses   = 100
	maxText     = 2000 // bytes
)

// filter selects events, messages, operations and log lines.
type filter struct {
	Machine string `json:"machine"` // "": all
	Routine bool   `json:"routine"` // includes timers and pings
}

// accepts reports whether the page lists an entry that concerns the given machines.
func (f filter) accepts(routine bool, machines ...string) bool {
	if routine && !f.Routine {
		return false
	}
	return f.Machine == "" || slices.Contains(machines, f.Machine)
}

// momentQuery names a moment by an event, or else by a time.
type momentQuery struct {
	filter
	Event uint64   `json:"event"`
	At    sim.Time `json:"at"`
	// Step moves to the next (1) or the previous (-1) event that the filter accepts.
	Step int `json:"step"`
	// Margin adds the messages of that much time before and after the moment, for the animation.
	Margin time.Duration `json:"margin"`
}

// moment is what the recording knows about the time just after an event. Lists start with the newest.
type moment struct {
	Event        uint64          `json:"event"`
	At           sim.Time        `json:"at"`
	Frame        json.RawMessage `json:"frame"`
	Events       []event         `json:"events"`
	Messages     []message       `json:"messages"`
	MoreMessages int             `json:"messages_not_listed"`
	Operations   []operation     `json:"operations"`
	Lines        []event         `json:"lines"`
}

type event struct {
	Number  uint64   `json:"event"`
	At      sim.Time `json:"at"`
	Machine string   `json:"machine"`
	Text    string   `json:"text"`
	Notes   []string `json:"notes,omitempty"`
}

type message struct {
	From     string   `json:"from"`
	To       string   `json:"to"`
	Sent     uint32   `json:"sent"`
	Received uint32   `json:"received"` // 0: never
	Start    sim.Time `json:"start"`
	End      sim.Time `json:"end"`
	Text     string   `json:"text"`
}

type operation struct {
	ID      int    `json:"id"`
	Call    uint64 `json:"call"`   // an event
	Answer  uint64 `json:"answer"` // likewise; 0: none came
	Outcome string `json:"outcome"`
	Text    string `json:"text"`
}

func (rec *recording) moment(q momentQuery) moment {
	m := moment{Event: min(q.Event, rec.lastEvent()), At: q.At}
	if q.Event == 0 {
		m.Event = rec.eventAt(q.At)
	}
	if q.Step != 0 {
		m.Event = cmp.Or(rec.neighbor(m.Event, cmp.Compare(q.Step, 0), q.filter), m.Event)
	}
	if q.Event != 0 || q.Step != 0 {
		m.At = rec.timeOf(m.Event)
	}
	after, _ := slices.BinarySearch(rec.frames, m.Event+1)
	m.Frame = json.RawMessage(rec.frameTexts.get(max(after-1, 0)))
	for n := m.Event; n > 0 && len(m.Events) < listLength; n = rec.neighbor(n, -1, q.filter) {
		m.Events = append(m.Events, rec.event(n))
	}
	m.Messages, m.MoreMessages = rec.messagesAround(m.At, q.Margin, q.filter)
	m.Operations, m.Lines = rec.operationsAt(m.At, q.filter), rec.linesUntil(m.Event, q.filter)
	return m
}

// neighbor returns the nearest accepted event in a direction, or 0.
func (rec *recording) neighbor(from uint64, direction int, f filter) uint64 {
	for n := int(from) + direction; n > 0 && n < len(rec.events); n += direction {
		if e := &rec.events[n]; f.accepts(e.routine, rec.machines[e.machine]) {
			return uint64(n)
		}
	}
	return 0
}

// display returns a text as the page shows it.
func (rec *recording) display(text string) string {
	if len(text) > maxText {
		text = strings.ToValidUTF8(text[:maxText], "") + " …"
	}
	return rec.readable(text)
}

func (rec *recording) event(n uint64) event {
	parts := strings.Split(rec.eventTexts.get(int(n)), noteSeparator)
	for i := range parts {
		parts[i] = rec.display(parts[i])
	}
	return event{n, rec.events[n].at, rec.machines[rec.events[n].machine], parts[0], parts[1:]}
}

// messagesAround returns the messages that are in flight within a margin of a time. If there are too
// many, it keeps those closest to the time and counts the others.
func (rec *recording) messagesAround(at sim.Time, margin time.Duration, f filter) (listed []message, more int) {
	from, to := at.Add(-margin), at.Add(margin)
	var found []int
	first := sort.Search(len(rec.messages), func(i int) bool { return rec.messages[i].allLanded >= from })
	for i := first; i < len(rec.messages) && rec.events[rec.messages[i].sent].at <= to; i++ {
		if m := &rec.messages[i]; rec.landing(m) >= from && f.accepts(m.routine, rec.machines[m.from], rec.machines[m.to]) {
			found = append(found, i)
		}
	}
	if more = max(0, len(found)-maxMessages); more > 0 {
		// Playback needs the next messages more than the past ones.
		distance := func(i int) sim.Time {
			return max(0, rec.events[rec.messages[i].sent].at-at, 4*(at-rec.landing(&rec.messages[i])))
		}
		slices.SortStableFunc(found, func(a, b int) int { return cmp.Compare(distance(a), distance(b)) })
		found = found[:maxMessages]
		slices.Sort(found)
	}
	for _, i := range slices.Backward(found) {
		m := &rec.messages[i]
		listed = append(listed, message{rec.machines[m.from], rec.machines[m.to], m.sent, m.received, rec.events[m.sent].at, rec.landing(m), rec.display(rec.messageTexts.get(i))})
	}
	return listed, more
}

func (rec *recording) operation(op *history.Op) operation {
	shown := operation{ID: op.ID, Outcome: op.Outcome.String(), Text: rec.display(op.String())}
	if moments := rec.outcome.Moments; op.ID < len(moments) {
		shown.Call, shown.Answer = moments[op.ID].Call, moments[op.ID].Answer
	}
	return shown
}

// operationsAt returns the last operations called by a time, and older ones that still await their response.
func (rec *recording) operationsAt(at sim.Time, f filter) (listed []operation) {
	ops := rec.outcome.History.Ops
	for i := len(ops) - 1; i >= 0 && len(listed) < 2*listLength; i-- {
		op := &ops[i]
		waiting := op.Return > int64(at) && op.Return != history.Never
		hasRoom := len(listed) < listLength || waiting // a waiting operation may explain a stall, however old it is
		if op.Call <= int64(at) && hasRoom && f.accepts(false, op.Client, op.Gateway) {
			listed = append(listed, rec.operation(op))
		}
	}
	return listed
}

// linesUntil returns the last log lines up to an event. They include the output of guests.
func (rec *recording) linesUntil(last uint64, f filter) (listed []event) {
	end := sort.Search(len(rec.lines), func(i int) bool { return uint64(rec.lines[i].event) > last })
	for i := end - 1; i >= 0 && len(listed) < maxLines; i-- {
		if l := rec.lines[i]; f.accepts(false, rec.machines[l.machine]) {
			listed = append(listed, event{Number: uint64(l.event), At: rec.events[l.event].at, Machine: rec.machines[l.machine], Text: rec.display(rec.lineTexts.get(i))})
		}
	}
	return listed
}

// causesQuery asks for the chain of causes of an event, or of an operation's response.
type causesQuery struct {
	Event     uint64 `json:"event"`
	Operation *int   `json:"operation"`
	Routine   bool   `json:"routine"`
}

// chain lists events, each of which was scheduled by the next.
type chain struct {
	Operation *operation `json:"operation,omitempty"`
	Events    []event    `json:"events"`
	Hidden    int        `json:"hidden"` // routine events
	// Next is the event with which the chain continues, or 0 if it has reached the start of the run.
	Next uint64 `json:"next"`
}

// causes returns the chain that -why prints. That of an operation stops at its call.
func (rec *recording) causes(q causesQuery) (chain, error) {
	c, first := chain{Next: q.Event}, uint64(1)
	if q.Operation != nil {
		ops := rec.outcome.History.Ops
		if *q.Operation < 0 || *q.Operation >= len(ops) {
			return c, badRequest("there is no operation %d: the run has %d", *q.Operation, len(ops))
		}
		c.Operation = new(rec.operation(&ops[*q.Operation]))
		c.Next, first = cmp.Or(c.Operation.Answer, c.Operation.Call), max(c.Operation.Call, 1)
	}
	if err := rec.checkEvent(c.Next); err != nil {
		return c, err
	}
	for ; c.Next >= first && len(c.Events) < maxCauses; c.Next = uint64(rec.events[c.Next].cause) {
		if len(c.Events) == 0 || q.Routine || !rec.events[c.Next].routine {
			c.Events = append(c.Events, rec.event(c.Next))
		} else {
			c.Hidden++
		}
	}
	return c, nil
}

func (rec *recording) checkEvent(event uint64) error {
	if event == 0 || event > rec.lastEvent() {
		return badRequest("there is no event %d: the run has events 1 to %d", event, rec.lastEvent())
	}
	return nil
}
