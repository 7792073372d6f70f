package view

import (
	"encoding/json"
	"fmt"
	"sort"
	"strings"
	"time"

	"simulacrum/sim"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

const (
	// maxEvents limits a recording to a few gigabytes.
	maxEvents = 30_000_000
	// A periodic frame is taken once both frameInterval and frameEvents have passed.
	frameInterval = 100 * time.Millisecond
	frameEvents   = 200
	// lostFlight is how long a message that is never delivered is shown.
	lostFlight = 150 * time.Millisecond
	// noteSeparator joins the text of an event and its remarks.
	noteSeparator = "\x00"
	// worldMachine executes the simulator's own events, including faults.
	worldMachine = "world"
)

// recording holds everything that happened in a run. It does not change once record has returned.
type recording struct {
	request run.Request
	outcome *harness.Outcome
	result  *run.Result
	// readable rewrites the system's texts for the page.
	readable    func(string) string
	hasDatabase bool

	machines []string
	events   []eventEntry // by number; entry 0 is the start of the run
	messages []messageEntry
	lines    []lineEntry
	frames   []uint64 // the event after which each was taken
	// These have the same indexes as the slices above.
	eventTexts, messageTexts, lineTexts, frameTexts textList
}

type eventEntry struct {
	at      sim.Time
	cause   uint32
	hash    uint32 // the low bits of the trace hash after the event
	machine int32
	routine bool // see output.IsRoutine
}

type messageEntry struct {
	sent, received uint32 // events; received is 0 if it never arrived
	from, to       int32
	routine        bool
	// allLanded is the time by which this message and all earlier ones have landed: see landing.
	allLanded sim.Time
}

type lineEntry struct {
	event   uint32
	machine int32
}

// recorder fills a recording from a run in progress.
type recorder struct {
	*recording
	run      *harness.Run
	database Database
	indexes  map[string]int32 // of machines
	// needsFrame is set if a fault or a process has started or ended in the current event.
	needsFrame bool
}

// record executes and judges a run.
func record(q run.Request, setup *harness.Setup, attach Attach) (*recording, error) {
	rec := &recording{request: q, events: []eventEntry{{}}, readable: func(text string) string { return text }}
	rec.eventTexts.add("")
	x := &recorder{recording: rec, indexes: map[string]int32{}, needsFrame: true}
	opt := optionsOf(q)
	opt.Record, opt.OnLog = true, x.addLine
	r, err := harness.Start(setup, opt)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if _, ok := r.Deployment.Target().(hardware); !ok {
		return nil, &run.UsageError{What: "the viewer cannot inspect the machines of this system", Remedy: "embed world.Machines in its fault target"}
	}
	x.run, x.database, r.AfterEvent = r, attach(r), x.afterEvent
	r.Work()
	r.Finish()
	switch n := rec.lastEvent(); {
	case n == 0:
		return nil, &run.UsageError{What: "the run has no events", Remedy: "raise -until"}
	case n >= maxEvents:
		return nil, &run.UsageError{What: fmt.Sprintf("the run has more than %d events", maxEvents), Remedy: fmt.Sprintf("view its start with -until %v", time.Duration(r.Sim.Now()/10*9).Round(time.Second))}
	}
	if rec.hasDatabase = x.database != nil; rec.hasDatabase {
		rec.readable = x.database.Readable()
	}
	var landed sim.Time
	for i := range rec.messages {
		landed = max(landed, rec.landing(&rec.messages[i]))
		rec.messages[i].allLanded = landed
	}
	rec.outcome = r.Judge()
	rec.outcome.Options = optionsOf(q) // repetitions need no recording
	if err := rec.outcome.Explain(); err != nil {
		return nil, err
	}
	rec.result = harness.Summarize(q, rec.outcome)
	return rec, nil
}

func optionsOf(q run.Request) harness.Options {
	opt := harness.Options{Until: sim.Time(q.Until)}
	if q.Fork != nil {
		opt.ForkAt, opt.ForkSeed = q.Fork.Event, q.Fork.Seed
	}
	return opt
}

func (x *recorder) indexOf(machine string) int32 {
	i, ok := x.indexes[machine]
	if !ok {
		i = int32(len(x.machines))
		x.indexes[machine], x.machines = i, append(x.machines, machine)
	}
	return i
}

func (x *recorder) addLine(_ sim.Time, who, line string) {
	if x.outcome != nil { // the simulation is closing
		return
	}
	entry := lineEntry{machine: x.indexOf(who)}
	if x.run != nil {
		entry.event = uint32(x.run.Sim.Events())
	}
	x.lines = append(x.lines, entry)
	x.lineTexts.add(line)
	// Faults, starts and crashes change the picture of the cluster, so they do not wait for a periodic frame.
	startsOrDies := strings.HasPrefix(line, "starts: ") || strings.HasPrefix(line, "dies: ")
	if who == worldMachine || startsOrDies {
		x.needsFrame = true
	}
}

// afterEvent moves the last event into the recording, and reports whether that is full.
func (x *recorder) afterEvent() bool {
	events, messages, deliveries := x.run.Sim.TakeRecorded()
	for i := range events {
		e := &events[i]
		x.events = append(x.events, eventEntry{e.At, uint32(e.Cause), uint32(e.Hash), x.indexOf(e.Machine), output.IsRoutine(e.Notes)})
		text := e.Doing()
		for _, note := range e.Notes {
			text += noteSeparator + strings.ReplaceAll(note, noteSeparator, `\0`)
		}
		x.eventTexts.add(text)
	}
	for _, m := range messages {
		routine := output.IsRoutine([]string{"from " + m.From + ": " + m.Text})
		x.messages = append(x.messages, messageEntry{sent: uint32(m.Sent), received: uint32(m.Received), from: x.indexOf(m.From), to: x.indexOf(m.To), routine: routine})
		x.messageTexts.add(m.Text)
	}
	for _, d := range deliveries {
		x.messages[d.Message-1].received = uint32(d.Event)
	}
	if x.needsFrame || x.frameIsDue() {
		text, _ := json.Marshal(takeFrame(x.run, x.database)) // it has only strings and numbers
		x.frames, x.needsFrame = append(x.frames, x.lastEvent()), false
		x.frameTexts.add(string(text))
	}
	return x.lastEvent() >= maxEvents
}

func (x *recorder) frameIsDue() bool {
	last := x.frames[len(x.frames)-1]
	return x.lastEvent()-last >= frameEvents && x.run.Sim.Now().Sub(x.events[last].at) >= frameInterval
}

func (rec *recording) lastEvent() uint64 { return uint64(len(rec.events) - 1) }

// timeOf returns the time of an event, or of the last one if the run had fewer.
func (rec *recording) timeOf(event uint64) sim.Time {
	return rec.events[min(event, rec.lastEvent())].at
}

// eventAt returns the last event at or before a time, and at least the first event.
func (rec *recording) eventAt(at sim.Time) uint64 {
	return uint64(max(1, sort.Search(len(rec.events), func(i int) bool { return rec.events[i].at > at })-1))
}

// matches reports whether a simulation that has just executed an event has the recorded trace.
func (rec *recording) matches(s *sim.Sim) bool {
	return s.Events() <= rec.lastEvent() && rec.events[s.Events()].hash == uint32(s.Hash())
}

// landing returns the time at which a message arrives, or disappears from the page if it is lost.
func (rec *recording) landing(m *messageEntry) sim.Time {
	if m.received == 0 {
		return rec.events[m.sent].at.Add(lostFlight)
	}
	return rec.events[m.received].at
}
