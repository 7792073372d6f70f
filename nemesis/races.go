package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
	"simulacrum/sim/space"
)

// Race is the kind of a race. It is drawn by DrawRaces and DrawStorm.
const Race Kind = 43

func init() {
	define(Race, definition{
		name: "race", family: Process, params: "event linger priority", needs: "event", lasting: true, holdsTask: true, overlaps: true,
		doc:     "the task that reaches a probe or a wait is held until the event has been caused on its range or node; drawn only by races under [faults]",
		example: "race for 4s event=crash linger=100ms", onRequest: true,
		apply:    (*Runner).arrangeRace,
		evidence: asAWhole, supported: implements[RaceScheduler],
		cost: stall,
	})
}

// A race holds the task that reaches a probe or a wait, causes an event on the task's range or node,
// and releases the task when the event has happened. The races of many runs fill the race matrix:
// (every point at which a task can be held) x (every event).

// The events that every system has.
const (
	// EventCrash kills the process of the held task.
	EventCrash = "crash"
	// EventPowerLoss cuts the node's power in the middle of a write. It has happened only if the disk
	// has lost written data.
	EventPowerLoss = "power-loss"
)

// RaceEvent is something that a race can cause.
type RaceEvent struct {
	Name string
	// Limit is how long a drawn race waits for the event.
	Limit time.Duration
}

// RaceScheduler is a Scheduler on which races can be arranged.
type RaceScheduler interface {
	Scheduler
	// RunningTask returns the task of the endpoint that has reached a probe or a wait. It returns nil
	// in a callback, and if HoldTask does not hold tasks.
	RunningTask(name string) env.Task
	// LossyPowerLosses returns how many power losses have discarded written data so far.
	LossyPowerLosses() int
}

// EventCauser is a Target that causes the events of races, apart from EventCrash and EventPowerLoss.
// On other targets an event is the name of a buggify path, which is forced on the task's node.
type EventCauser interface {
	// Cause tries to make an event happen to a node's part of a range, until the effect is healed. If
	// rangeID is 0, it chooses a range of the node. The count is 1 once the event has happened.
	Cause(event, node string, rangeID int64) Effect
}

// Isolator is an Effect of Cause that may cut a node off from the others to make its event happen.
type Isolator interface {
	// Isolated returns the node that is cut off now, or "".
	Isolated() string
}

// RaceEventsOf returns the events of a system that is no EventCauser: crash, power-loss, and the
// buggify paths among its probes.
func RaceEventsOf(probes []env.Probe, limit time.Duration) (events []RaceEvent) {
	for _, name := range append([]string{EventCrash, EventPowerLoss}, withPrefix(probes, env.BuggifyPrefix)...) {
		events = append(events, RaceEvent{name, limit})
	}
	return events
}

// RaceSpaceName is the name of the race matrix among the spaces.
const RaceSpaceName = "races"

// The axes of the race matrix. A point is named "wait LABEL" or "probe NAME".
const (
	RacePointAxis = "point"
	RaceEventAxis = "event"
)

// RaceSpace returns the declaration of the race matrix for a system's events.
func RaceSpace(events []RaceEvent) *space.Space {
	return &space.Space{Name: RaceSpaceName, Axes: []space.Axis{{Name: RacePointAxis, Open: true}, {Name: RaceEventAxis, Values: eventNames(events)}}}
}

func eventNames(events []RaceEvent) (names []string) {
	for _, e := range events {
		names = append(names, e.Name)
	}
	return names
}

// HasRaces reports whether some fault of the plan is a race.
func (p *Plan) HasRaces() bool {
	return slices.ContainsFunc(p.Faults, func(f Fault) bool { return f.Kind == Race })
}

// eventSeparator joins the events that one race causes in turn.
const eventSeparator = "+"

func endsProcess(event string) bool { return event == EventCrash || event == EventPowerLoss }

// parseRaceEvents sets the events of a race.
func parseRaceEvents(f *Fault, text string) error {
	events := strings.Split(text, eventSeparator)
	for _, event := range events {
		if !isName(event) {
			return errors.New("use a name such as crash, or several such as split+snapshot")
		}
		if len(events) > 1 && endsProcess(event) {
			return fmt.Errorf("%s ends the held task, which would never see the other events: give it a race of its own", event)
		}
	}
	f.Event = text
	return nil
}

// CheckRaces returns an error if a race of the plan names an event other than these.
func (p *Plan) CheckRaces(events []RaceEvent) error {
	names := eventNames(events)
	for _, f := range p.Faults {
		for event := range strings.SplitSeq(f.Event, eventSeparator) {
			if f.Kind == Race && !slices.Contains(names, event) {
				return fmt.Errorf("%s: unknown event %q: use one of %s", f, event, strings.Join(names, ", "))
			}
		}
	}
	return nil
}

// DrawRaces returns n races at wildcards, spread over the fault window. A run has only some of the
// events: with all of them the system is seldom healthy enough for the slow ones.
func DrawRaces(rng *rand.Rand, n int, b Bounds) (races []Fault) {
	events := drawEvents(rng, b, 1+max(rng.IntN(len(b.RaceEvents)), rng.IntN(len(b.RaceEvents))))
	for i := range n {
		races = append(races, drawRace(rng, b, drawWildcard(rng, b, (b.To-b.From)/time.Duration(n)*time.Duration(i)), events))
	}
	return races
}

// drawEvents returns n different events, or all if there are fewer.
func drawEvents(rng *rand.Rand, b Bounds, n int) []RaceEvent {
	events := slices.Clone(b.RaceEvents)
	rng.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	return events[:min(n, len(events))]
}

// drawWildcard returns a trigger at any probe or wait, from an offset into the fault window. Points come
// in bursts, such as those of one split. It skips some candidates, or none would reach the end of a burst.
func drawWildcard(rng *rand.Rand, b Bounds, offset time.Duration) Trigger {
	at := Trigger{Probe: "*", Node: Any, Nth: 1 + rng.Int64N(2<<rng.IntN(4)), After: (b.From + offset).Truncate(time.Millisecond)}
	if len(b.Probes) == 0 || rng.IntN(2) == 0 {
		at.Probe = waitPrefix + "*"
	}
	return at
}

// drawRace returns a race with some of the events.
func drawRace(rng *rand.Rand, b Bounds, at Trigger, events []RaceEvent) Fault {
	return raceWith(rng, b, at, drawEventSequence(rng, events))
}

func raceWith(rng *rand.Rand, b Bounds, at Trigger, event RaceEvent) Fault {
	linger := pick(rng, []time.Duration{0, 0, 0, b.Election / 32, b.Election / 8, b.Election / 2, b.Election})
	return Fault{At: at, Kind: Race, Who: [][]string{{Any}}, Times: 1, For: event.Limit + linger, Event: event.Name, Linger: linger, Drawn: true}
}

// drawEventSequence returns one event, or several that follow each other. A rare point is held too
// seldom to meet the events one at a time, and some bugs need two, such as a new lease and a snapshot.
func drawEventSequence(rng *rand.Rand, events []RaceEvent) RaceEvent {
	events = drawEvents(rng, Bounds{RaceEvents: events}, len(events))
	return joinEvents(events[:1+max(rng.IntN(len(events)), rng.IntN(len(events)))])
}

// joinEvents returns the first event, followed by those others that can be combined with it.
func joinEvents(events []RaceEvent) RaceEvent {
	sequence := events[0]
	for _, next := range events[1:] {
		if !endsProcess(sequence.Name) && !endsProcess(next.Name) {
			sequence.Name += eventSeparator + next.Name
			sequence.Limit = max(sequence.Limit, next.Limit)
		}
	}
	return sequence
}

const (
	// racePoll is how often a race checks whether its event has happened.
	racePoll = 2 * time.Millisecond
	// raceLead is how long the rest of a node runs on before a race ends its process. Without that the
	// race would equal a crash at the point.
	raceLead = 20 * time.Millisecond
	// maxPendingRaces is how many races may wait for their events at once. More would block one another;
	// with one, no race could hold the tasks that carry out another's event.
	maxPendingRaces = 4
	// While a race is pending, wildcards consider one in overlapOdds of a point's first overlapVisits visits.
	overlapVisits, overlapOdds = 2, 3
	maxPriority                = 1_000_000
	// A race with a priority skips an event that takes more than one in eventTurns of its time.
	eventTurns = 3
	// trackedVisits is the number of a probe's visits after which the runner stops looking for a wait
	// that follows it.
	trackedVisits = 32
)

// raceMatrix counts the cells of one run.
type raceMatrix struct {
	scheduler  RaceScheduler
	cells      *space.Counter
	points     []*point // on the axis
	active     []*race
	sampleFrom time.Duration // Options.RacesFrom
	pending    int           // races that wait for their events
	// passed has the probes that each task has reached since its last wait, and that have too few samples.
	// A probe is a point only if a wait follows it, since the code between two waits is atomic.
	passed map[env.Task][]pointVisit // looked up only
}

type pointVisit struct {
	*point
	at time.Duration
}

// canBegin reports whether a race of some priority could hold the code that is running on a node.
func (m *raceMatrix) canBegin(node string, priority int64) bool {
	if m == nil || priority == 0 && m.pending >= maxPendingRaces {
		return false
	}
	task := m.scheduler.RunningTask(node)
	return task != nil && !slices.ContainsFunc(m.active, func(c *race) bool { return c.task == task || c.fault.Priority >= max(priority, 1) })
}

// mayChoose reports whether the wildcard of a race may choose this visit of a point. An event seldom
// happens if a second race holds one of its tasks. Only some visits of rare points are worth that.
func (m *raceMatrix) mayChoose(p *point, now time.Duration) bool {
	return m.pending == 0 || p.visits <= overlapVisits && p.chosen(p.visits, now, overlapOdds)
}

var digitRuns = regexp.MustCompile(`[0-9]+`)

// cellName returns the point's value on the axis. Like a probe, a labelled wait is one point whichever
// task reaches it. The kernel's own labels say nothing about the code, so they keep the name of the
// task, without its numbers.
func (p *point) cellName() string {
	name := "probe " + string(p.name)
	if wait, ok := strings.CutPrefix(string(p.name), waitPrefix); ok {
		if _, label, _ := strings.Cut(wait, "/"); label != "start" && label != "sleep" {
			wait = label
		}
		name = "wait " + digitRuns.ReplaceAllString(wait, "N")
	}
	return strings.ReplaceAll(name, space.Separator, " ")
}

// notePoint puts a wait of a node on the axis, together with the probes that have led to it, and samples
// their visits.
func (m *raceMatrix) notePoint(node string, p *point, now time.Duration) {
	if p.samples == sampledVisits && (!p.isWait || len(m.passed) == 0) || !p.isWait && p.tracked == trackedVisits {
		return
	}
	switch task := m.scheduler.RunningTask(node); {
	case task == nil || p.onAxis && !p.isWait && now < m.sampleFrom:
	case !p.isWait:
		p.tracked++
		m.passed[task] = append(m.passed[task], pointVisit{p, now})
	default:
		for _, v := range append(m.passed[task], pointVisit{p, now}) {
			if m.addToAxis(v.point); v.at >= m.sampleFrom {
				v.sampleVisit(v.at)
			}
		}
		delete(m.passed, task)
	}
}

func (m *raceMatrix) addToAxis(p *point) {
	if !p.onAxis {
		p.onAxis, m.points = true, append(m.points, p)
		m.cells.AddValue(0, p.cellName())
	}
}

// race is one repetition of a fault of the kind Race.
type race struct {
	*Runner
	fault      *running
	occurrence *occurrence
	node       string
	point      *point
	task       env.Task
	began      time.Duration

	events   []string      // that have yet to happen
	since    time.Duration // the first of them has been tried
	effect   Effect        // that causes the first of them; nil until its first poll
	poll     env.Timer
	happened int64  // events
	downed   bool   // the race keeps the node down
	isolated string // the node that the effect has cut off, or ""
}

// arrangeRace holds the task that has reached the fault's point. The event is caused by later events
// of the world, since the task's step is not over yet.
func (r *Runner) arrangeRace(x *running, o *occurrence) {
	node := x.report.Hits[o.hit].Node
	c := &race{Runner: r, fault: x, occurrence: o, node: node, point: x.point, task: r.races.scheduler.RunningTask(node), began: r.now(), since: r.now()}
	o.rangeID, _ = r.scheduler.Running()
	c.events = strings.Split(x.Event, eventSeparator)
	r.races.pending++
	r.races.active = append(r.races.active, c)
	hold := r.scheduler.HoldTask()
	x.reason = "the event did not happen while the task was held"
	c.poll = r.world.After(0, "nemesis", c.step)
	o.count = func() int64 { return c.happened }
	events := int64(len(c.events))
	o.record(evidence{item: wholeFault, count: func() int64 { return c.happened / events }, whyNot: "an event did not happen while the task was held"})
	o.heal = func() {
		r.world.Stop(c.poll)
		hold.Heal()
		r.races.active = slices.DeleteFunc(r.races.active, func(other *race) bool { return other == c })
		if len(c.events) > 0 && !c.downed {
			r.races.pending--
		}
		if c.effect != nil {
			c.effect.Heal()
		}
		if e := r.endpoint(node); c.downed {
			if e.down--; e.down == 0 {
				r.launch(node)
			}
		}
	}
}

// step ends the races of lower priority, and causes the next event. It ends its own race if no event is
// left or the task has ended.
func (c *race) step() {
	if c.closed {
		return
	}
	if c.task.Done() {
		c.fault.reason = "the task ended before the event happened"
		c.heal(c.fault, c.occurrence)
		return
	}
	for i := len(c.races.active) - 1; i >= 0; i-- {
		if other := c.races.active[i]; other.fault.Priority < c.fault.Priority {
			c.heal(other.fault, other.occurrence)
		}
	}
	event := c.events[0]
	happened := c.cause(event)
	if isolator, ok := c.effect.(Isolator); ok {
		c.noteIsolated(isolator.Isolated())
	}
	if happened {
		c.world.Log("nemesis: %s has happened to %s, held at %s", event, c.node, c.point.cellName())
		c.races.cells.Fill(c.point.cellName(), event)
		c.happened++
		c.nextEvent()
	} else if len(c.events) > 1 && c.fault.Priority > 0 && c.fault.For > 0 && c.now() > c.since+c.fault.For/eventTurns {
		c.nextEvent() // the held task may block this event, but not the others
	}
	if len(c.events) == 0 || c.downed {
		c.races.pending--
		c.poll = c.world.After(c.fault.Linger, "nemesis", func() { c.heal(c.fault, c.occurrence) })
	} else {
		c.poll = c.world.After(racePoll, "nemesis", c.step)
	}
}

// nextEvent heals the effect of the current event, unless that is the last, which lingers.
func (c *race) nextEvent() {
	if c.events, c.since = c.events[1:], c.now(); len(c.events) > 0 {
		c.effect.Heal()
		c.effect = nil
		c.noteIsolated("")
	}
}

// noteIsolated records which node the race's effect keeps isolated from now on.
func (c *race) noteIsolated(node string) {
	if node == c.isolated {
		return
	}
	if c.isolated != "" {
		c.occurrence.caused[len(c.occurrence.caused)-1].End = c.now()
	}
	if c.isolated = node; node != "" {
		c.noteCaused(Fault{Kind: Partition, Shape: Isolate}, node)
	}
}

// noteCaused records that the race has begun to do to a node what another kind of fault does.
func (c *race) noteCaused(f Fault, node string) {
	f.Who = [][]string{{node}}
	c.occurrence.caused = append(c.occurrence.caused, Report{Fault: f, Start: c.now(), End: Forever, Hits: []Hit{{}}})
}

// cause advances the event, and reports whether it has happened.
func (c *race) cause(event string) bool {
	if endsProcess(event) {
		return c.endProcess(event)
	}
	if causer, ok := c.t.(EventCauser); ok && c.effect == nil {
		c.effect = causer.Cause(event, c.node, c.occurrence.rangeID)
	} else if c.effect == nil {
		c.effect = c.scheduler.Buggify(c.node, env.Probe(env.BuggifyPrefix+event), 1_000_000)
	}
	return c.effect.Count() > 0
}

// endProcess crashes the node or cuts its power, once it is time. For a power loss it stalls the disk
// until a write is in progress.
func (c *race) endProcess(event string) (happened bool) {
	if event == EventPowerLoss && c.effect == nil {
		c.effect = c.t.Disk(c.node, DiskFault{Kind: DiskStall})
	}
	if c.now() < c.began+raceLead || event == EventPowerLoss && c.effect.Count() == 0 {
		return false
	}
	c.downed = true
	c.endpoint(c.node).down++
	if event == EventCrash {
		c.noteCaused(Fault{Kind: Crash}, c.node)
		return c.t.Crash(c.node)
	}
	c.noteCaused(Fault{Kind: PowerLoss}, c.node)
	before := c.races.scheduler.LossyPowerLosses()
	c.t.PowerLoss([]string{c.node})
	c.effect.Heal()
	c.fault.reason = "the power loss discarded no written data"
	return c.races.scheduler.LossyPowerLosses() > before
}
