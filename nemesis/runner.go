package nemesis

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/sim/env"
	"simulacrum/sim/space"
)

// Options of a Runner.
type Options struct {
	// End is when every fault that is still in force heals, in time of the run.
	End time.Duration
	// Restart is how long after it died of itself (its disk failed, its memory ran
	// out) an endpoint is started again. 0: 1 s.
	Restart time.Duration
	// Races counts the cells of RaceSpace that the plan's races fill. It may be nil.
	Races *space.Counter
	// RacesFrom is the earliest time of the visits that RacePoints returns.
	RacesFrom time.Duration
	// Original, if not nil, is the plan from which the executed one was derived. The run then equals
	// that of Original until an added or removed fault makes a difference.
	Original *Plan
}

// Report is what one fault of a plan did.
type Report struct {
	Fault Fault
	// Bound is Fault with the probes that its wildcards have chosen.
	Bound Fault
	// Done is how many of its repetitions began. 0: it never did.
	Done int
	// Start is when the first began, End when the last ended, in time of the run.
	Start, End time.Duration
	// Count is how often it made a difference: processes ended, frames kept back or
	// touched, disk operations touched, clock changes, ranges that did as they were
	// asked.
	Count int64
	// Hits are its repetitions, one after another.
	Hits []Hit
	// Nothing says why, if it changed nothing.
	Nothing string

	idleParameters []string // of a degradation: see idleParameters
}

// spared reports whether a fault that loses data at once has left all its disks intact.
func (r Report) spared() bool {
	return (kinds[r.Fault.Kind].destroys || r.Fault.Kind == BitRot) && r.Count == 0
}

// String is a line for a person.
func (r Report) String() string {
	if r.Nothing != "" {
		return fmt.Sprintf("%s: NO EFFECT: %s", r.Fault.Unmarked(), r.Nothing)
	}
	return fmt.Sprintf("%s: %d times from %s to %s, %d effects", r.Fault.Unmarked(), r.Done, formatTime(r.Start), formatTime(r.End), r.Count)
}

// Runner carries out a plan. All of it happens in callbacks of the world's
// process, and inside the event of a probe that a fault waits for.
type Runner struct {
	world env.Process
	t     Target
	topo  Topology
	nodes []string // of topo
	opt   Options
	start time.Duration // the world's Mono at T+0

	faults    []*running // including those removed from Options.Original
	reported  []*running // without them, in the order of the plan
	endpoints []*endpoint
	timers    []env.Timer
	revived   int64
	over      bool // the window has ended: nothing begins any more
	closed    bool

	scheduler Scheduler            // nil if the target is none
	points    map[env.Probe]*point // looked up only
	lastPoint *point               // of the latest probe
	roles     map[roleKey]string   // looked up only
	choosable []env.Probe          // see LimitWildcards
	races     *raceMatrix          // nil if the plan has no race, or the target is no RaceScheduler
}

// running is one fault of the plan and what it did.
type running struct {
	degradations []Effect // of all repetitions

	Fault  // as it was last done: Any is who had reached the probe
	report Report
	active []*occurrence // those repetitions that are in force
	begun  []*occurrence // all repetitions, by the index of their Hit
	late   []lateEffect  // of repetitions that are over, but whose outcome comes later
	reason string        // why the last attempt changed nothing

	edit     planEdit
	delayed  bool   // its trigger has fired, and the delay has not passed
	wildcard bool   // its trigger is one
	reached  int64  // visits, or candidates of a wildcard, that have counted for its trigger
	point    *point // at which it was last triggered
}

// occurrence is one repetition of a fault, in force.
type occurrence struct {
	fault Fault
	hit   int // index of the report's Hits
	heal  func()
	count func() int64
	delay func() time.Duration // may be nil
	timer env.Timer

	evidence []evidence
	rangeID  int64    // of a held task
	caused   []Report // see Hit
}

// endpoint is what the runner holds against one process. Faults overlap: it is
// started again when the last one lets go.
type endpoint struct {
	name        string
	down        int           // faults that keep it from running
	paused      int           // faults that keep it frozen
	slow        []int64       // factors in force
	longestBusy time.Duration // under them
	gone        bool          // its disk is lost and is never replaced
	spare       bool          // it has not joined yet
	leaving     bool          // it was asked to decommission
	clock       int           // clock faults in force that end of themselves
	home        time.Duration
	stepped     bool // its clock was moved and not put back
	bends       []*bend
	acting      *bend  // the one of bends that is in force at the target, since bentAt
	bending     Effect // of acting
	bentAt      time.Duration
	reviver     env.Timer
	starts      []time.Duration // when the runner started it
}

// superviseEvery is how often the runner looks for processes that died of
// themselves.
const superviseEvery = 250 * time.Millisecond

// Run schedules the plan's faults, with the current time as T+0. It must be called
// once per target, from a world callback or before the first event.
func Run(world env.Process, t Target, plan *Plan, opt Options) *Runner {
	if opt.Restart == 0 {
		opt.Restart = time.Second
	}
	r := &Runner{world: world, t: t, topo: t.Topology(), opt: opt, start: world.Mono()}
	r.nodes = names(slices.Concat(r.topo.All(), r.topo.Applications))
	r.scheduler, _ = t.(Scheduler)
	r.points, r.roles = map[env.Probe]*point{}, map[roleKey]string{}
	for _, name := range r.topo.everyone() {
		r.endpoints = append(r.endpoints, &endpoint{name: name, home: t.ClockOffset(name)})
	}
	for _, p := range r.topo.Spares {
		r.endpoint(p.Name).spare = true
	}
	r.reported, r.faults = mergePlans(plan, opt.Original)
	for _, x := range r.faults {
		// The edit that removed a fault may also have shortened the window.
		if x.At.Probe == "" && (x.At.T < opt.End || x.edit == removed) {
			r.faultTimer(x, x.At.T, func() { r.begin(x) })
		}
	}
	if s, ok := t.(RaceScheduler); ok && plan.HasRaces() {
		r.races = &raceMatrix{scheduler: s, cells: opt.Races, sampleFrom: opt.RacesFrom, passed: map[env.Task][]pointVisit{}}
	}
	r.listen()
	r.after(opt.End, r.HealAll)
	r.after(superviseEvery, r.supervise)
	return r
}

// Begin injects a fault that is not in the plan immediately, ignoring its trigger.
// It must be called from a world callback or between events.
func (r *Runner) Begin(f Fault) {
	f.At = Trigger{T: r.now()}
	x := newRunning(f, unchanged)
	r.faults, r.reported = append(r.faults, x), append(r.reported, x)
	r.begin(x)
}

// now is the time of the run.
func (r *Runner) now() time.Duration { return r.world.Mono() - r.start }

func (r *Runner) after(d time.Duration, fn func()) env.Timer {
	timer := r.world.After(d, "nemesis", fn)
	r.timers = append(r.timers, timer)
	return timer
}

// begin starts a fault's first repetition and schedules the others.
func (r *Runner) begin(x *running) {
	for i := 1; i < x.Times; i++ {
		r.faultTimer(x, time.Duration(i)*x.Every, func() { r.once(x, "", 0) })
	}
	r.once(x, "", 0)
}

// once starts one repetition of a fault. reached is the node that triggered it at a probe, or "".
func (r *Runner) once(x *running, reached string, rangeID int64) {
	if r.over {
		return
	}
	hit := Hit{At: r.now(), Node: reached}
	if f := x.report.Fault; f.hasRoles() {
		var ok bool
		if hit.Who, ok = r.cast(f, reached, rangeID); !ok {
			x.reason = vacantRole
			return
		}
	}
	if x.report.Done == 0 {
		x.report.Start = r.now()
	}
	x.report.Done++
	x.Fault = x.report.Fault.as(hit)
	hit.items = r.itemsOf(x.Fault)
	x.report.Hits = append(x.report.Hits, hit)
	shown := x.report.Bound.as(hit).Unmarked()
	o := &occurrence{fault: shown, hit: len(x.report.Hits) - 1, heal: func() {}, count: func() int64 { return 0 }}
	x.active = append(x.active, o)
	x.begun = append(x.begun, o)
	if x.edit != removed {
		r.world.Log("nemesis: %s", shown)
		r.apply(x, o)
	}
	if !kinds[x.Kind].lasting {
		r.heal(x, o)
	} else if d := r.length(x); d > 0 {
		o.timer = r.faultTimer(x, d, func() { r.heal(x, o) })
	}
}

// heal ends one repetition.
func (r *Runner) heal(x *running, o *occurrence) {
	i := slices.Index(x.active, o)
	if i < 0 {
		return
	}
	x.active = slices.Delete(x.active, i, i+1)
	r.world.Stop(o.timer)
	o.heal()
	if kinds[x.Kind].lasting && x.edit != removed {
		r.world.Log("nemesis: healed: %s", o.fault)
	}
	o.settleEvidence()
	x.report.add(o.hit, o.count())
	x.report.end(o.hit, r.now())
}

// HealAll ends every fault, puts the clocks back, and starts every process that
// is down. Nothing begins after it. It is called at the end of the window, and may
// be called before.
func (r *Runner) HealAll() {
	if r.over {
		return
	}
	r.over = true
	for _, x := range r.faults {
		for len(x.active) > 0 {
			r.heal(x, x.active[0])
		}
	}
	for _, e := range r.endpoints {
		if e.stepped {
			e.stepped = false
			r.goHome(e)
		}
		if !e.gone {
			r.launch(e.name)
		}
	}
}

// EndFaults ends every fault that is in force. Others may begin afterwards.
func (r *Runner) EndFaults() {
	r.HealAll()
	r.over = false
}

// Close ends all of the runner's doings without healing anything.
func (r *Runner) Close() {
	r.over, r.closed = true, true
	for _, t := range r.timers {
		r.world.Stop(t)
	}
	r.timers = nil
}

// Reports returns the effects of each fault so far, including active ones, in the plan's order.
func (r *Runner) Reports() []Report {
	var all []Report
	for _, x := range r.reported {
		rep := x.report
		rep.Hits = slices.Clone(rep.Hits)
		rep.idleParameters = idleParameters(x.degradations)
		for i, o := range x.begun {
			rep.Hits[i].rangeID, rep.Hits[i].caused = o.rangeID, slices.Clone(o.caused)
			if o.delay != nil {
				rep.Hits[i].delay = o.delay()
			}
			for _, e := range o.evidence {
				rep.Hits[i].evidence = append(rep.Hits[i].evidence, e.settled())
			}
		}
		for _, o := range x.active {
			rep.add(o.hit, o.count())
			rep.end(o.hit, r.now())
		}
		for _, e := range x.late {
			rep.add(e.hit, e.Count())
		}
		switch {
		case rep.Done == 0 && x.At.Probe != "":
			rep.Nothing = x.whyNotTriggered()
		case rep.Done == 0 && x.reason == vacantRole:
			rep.Nothing = vacantRole
		case rep.Done == 0:
			rep.Nothing = "the run ended before its start time"
		case rep.Count == 0:
			rep.Nothing = x.reason
			if rep.Nothing == "" {
				rep.Nothing = "no operation or message was affected"
			}
		}
		all = append(all, rep)
	}
	return all
}

// Revived is how many processes had died of themselves and were started again.
func (r *Runner) Revived() int64 { return r.revived }

// Happened is the plan with the moments at which its faults really began, those
// that waited for a probe included; those that never began are left out, and disks that were
// not lost after all. Its Budget is exact where the plan's own must assume the worst.
func Happened(reports []Report) *Plan {
	p := &Plan{}
	for _, rep := range reports {
		if rep.Done == 0 || rep.spared() {
			continue
		}
		if rep.Fault.At.Probe == "" && !rep.Fault.hasRoles() {
			p.Faults = append(p.Faults, rep.Fault)
			continue
		}
		for _, h := range rep.Hits {
			f := rep.Fault.as(h)
			f.At, f.Times, f.Every = Trigger{T: h.At}, 1, 0
			if f.stalls() && h.Count == 0 && f.Kind != Race { // a race holds its task with or without the event
				continue // it excuses nothing
			} else if f.Kind.holdsTask() {
				f.For = max(h.End-h.At, 1)
			}
			p.Faults = append(p.Faults, f)
		}
	}
	p.Sort()
	return p
}

// supervise starts processes again that died though no fault holds them down.
func (r *Runner) supervise() {
	if r.closed {
		return
	}
	for _, e := range r.endpoints {
		if e.down > 0 || e.reviver != 0 || r.t.Alive(e.name) {
			continue
		}
		e.reviver = r.after(r.opt.Restart, func() {
			e.reviver = 0
			if e.down == 0 && r.launch(e.name) {
				r.revived++
			}
		})
	}
	r.after(superviseEvery, r.supervise)
}

func (r *Runner) endpoint(name string) *endpoint {
	for _, e := range r.endpoints {
		if e.name == name {
			return e
		}
	}
	return &endpoint{name: name}
}
