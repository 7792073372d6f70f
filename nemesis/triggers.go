package nemesis

import (
	"fmt"
	"hash/fnv"
	"math"
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
)

// A trigger whose name contains * is a wildcard. It chooses one of the matching probes or waits among
// those that the run reaches, so that it does not wait in vain. The nth visit of a point is a
// candidate with a chance of 1 in n. Every point that is visited steadily then yields candidates at
// the same rate, however hot it is, and a first visit always is one. The trigger's count says which
// candidate is chosen. Repetitions stay at the chosen point.

// waitPrefix starts the name that a wait has as a probe.
const waitPrefix = waitPattern + patternMark

// rareVisits is the number of visits up to which a probe can end a hold that lasts until a wildcard.
const rareVisits = 64

func isWildcard(p env.Probe) bool {
	if kind, pattern, _ := strings.Cut(string(p), patternMark); kind != waitPattern && isPatternKind(kind) {
		return pattern == "*"
	}
	return strings.Contains(string(p), "*")
}

func (t Trigger) isWait() bool { return strings.HasPrefix(string(t.Probe), waitPrefix) }

// matches reports whether a trigger's probe stands for a point. A wait matches with or without the
// name of its task.
func matches(pattern, point env.Probe) bool {
	label, wantsWait := strings.CutPrefix(string(pattern), waitPrefix)
	name, isWait := strings.CutPrefix(string(point), waitPrefix)
	switch {
	case wantsWait != isWait:
		return false
	case !isWildcard(pattern):
		return name == label || isWait && strings.HasSuffix(name, "/"+label)
	}
	parts := strings.Split(label, "*")
	rest, ok := strings.CutPrefix(name, parts[0])
	for _, part := range parts[1 : len(parts)-1] {
		if ok {
			_, rest, ok = strings.Cut(rest, part)
		}
	}
	return ok && strings.HasSuffix(rest, parts[len(parts)-1])
}

// point is a probe or a wait that the run has reached.
type point struct {
	name      env.Probe
	successor *point // see pointAfter
	hash      uint64
	visits    int64
	isRole    bool
	triggers  []pointTrigger
	ends      []*running // the holds that it may end
	// The triggers before finished have had their last repetition, and those from started on have
	// not reached their time. That spares the millions of calls in a guest a look at each fault.
	finished, started int
	nextStart         time.Duration // when the next trigger reaches its time

	isWait  bool
	onAxis  bool // of the race matrix
	tracked int  // visits after which the matrix has looked for a wait

	// sampledAt is the time of one of the visits that samples counts: see RacePoints.
	samples   int64
	sampledAt time.Duration
}

// pointTrigger counts the visits of one point that count for one fault.
type pointTrigger struct {
	*running
	visits int64
}

// chosen reports whether a pseudo-random number that depends on the point, n and salt is a multiple
// of m. Unlike a random stream, it does not depend on what other faults have drawn.
func (p *point) chosen(n int64, salt time.Duration, m int64) bool {
	z := p.hash + uint64(n)*0x9e3779b97f4a7c15 + uint64(salt)*0xbf58476d1ce4e5b9
	z = (z ^ z>>31) * 0x94d049bb133111eb
	return (z^z>>29)%uint64(m) == 0
}

// LimitWildcards restricts the probes that wildcards can choose, except those of races. It must be called before the first
// event. By default they can choose any.
func (r *Runner) LimitWildcards(probes []env.Probe) { r.choosable = probes }

// listen subscribes to the probes and waits that the plan needs.
func (r *Runner) listen() {
	if slices.ContainsFunc(r.faults, func(x *running) bool { return x.At.Probe != "" || x.hasRoles() }) {
		r.t.OnProbe(r.onProbe)
	}
	if r.scheduler != nil && slices.ContainsFunc(r.faults, func(x *running) bool { return x.At.isWait() || x.Kind == Race }) {
		waits := map[string]*point{} // looked up only
		r.scheduler.OnWait(func(name, wait string) {
			if r.over {
				return
			}
			p := waits[wait]
			if p == nil {
				p = r.newPoint(env.Probe(waitPrefix + wait))
				waits[wait] = p
			}
			r.visit(name, p)
		})
	}
}

// onProbe runs inside the event that reached the probe.
func (r *Runner) onProbe(name string, probe env.Probe) {
	if r.over {
		return
	}
	r.lastPoint = r.pointAfter(r.lastPoint, probe)
	r.visit(name, r.lastPoint)
}

// pointAfter returns the point of a probe that follows previous, which may be nil. Programs repeat
// their sequences of calls, so trying the last successor saves most look-ups of long names.
func (r *Runner) pointAfter(previous *point, probe env.Probe) *point {
	if previous != nil && previous.successor != nil && previous.successor.name == probe {
		return previous.successor
	}
	p := r.points[probe]
	if p == nil {
		p = r.newPoint(probe)
		r.points[probe] = p
	}
	if previous != nil {
		previous.successor = p
	}
	return p
}

func (r *Runner) newPoint(name env.Probe) *point {
	h := fnv.New64a()
	h.Write([]byte(name))
	p := &point{name: name, hash: h.Sum64(), isRole: strings.HasPrefix(string(name), env.RolePrefix), isWait: strings.HasPrefix(string(name), waitPrefix)}
	choosable := r.choosable == nil || p.isWait || slices.Contains(r.choosable, name)
	stands := func(pattern env.Probe) bool {
		return pattern != "" && matches(pattern, name) && (choosable || !isWildcard(pattern) || isPatternWildcard(pattern))
	}
	for _, x := range r.faults {
		if at := x.report.Fault.At.Probe; stands(at) || x.Kind == Race && matches(at, name) {
			p.triggers = append(p.triggers, pointTrigger{running: x})
		}
		if stands(x.report.Fault.Until) {
			p.ends = append(p.ends, x)
		}
	}
	return p
}

// visit notes a point for the race matrix, ends the holds that last until it, and begins the faults
// that are due. For a race only the visits at which it could begin count.
func (r *Runner) visit(name string, p *point) {
	p.visits++
	if r.races != nil && r.isAt(name, Any) {
		r.races.notePoint(name, p, r.now())
	}
	if len(p.triggers) == 0 && len(p.ends) == 0 && !p.isRole {
		return
	}
	var rangeID int64
	var inTask bool
	if r.scheduler != nil {
		rangeID, inTask = r.scheduler.Running()
	}
	if p.isRole {
		r.roles[roleKey{p.name, rangeID}], r.roles[roleKey{p.name, anyRange}] = name, name
	}
	for _, x := range p.ends {
		r.release(x, p, rangeID)
	}
	now := r.now()
	live := p.liveTriggers(now)
	canRace := r.races.canBegin(name, 0)
	mayChoose := canRace && r.races.mayChoose(p, now)
	for i := range live {
		t := &live[i]
		if t.Kind == Race && !canRace && (t.Priority == 0 || !r.races.canBegin(name, t.Priority)) {
			continue
		}
		if t.isFinished() || now < t.At.After || !t.At.isOn(rangeID) || !r.isAt(name, t.At.Node) {
			continue
		}
		if t.At.Role != "" && r.holderOf(t.At.Role, rangeID) != name {
			continue
		}
		if t.count(p, mayChoose) && t.isDue(now) && (inTask || t.Kind != HoldTask) {
			t.point = p
			r.fire(t.running, name, rangeID)
			canRace = canRace && r.races.canBegin(name, 0)
		}
	}
}

// liveTriggers returns a part of the triggers that has all those for which a visit can count now.
func (p *point) liveTriggers(now time.Duration) []pointTrigger {
	if now >= p.nextStart {
		p.nextStart = math.MaxInt64
		for i, t := range p.triggers {
			if now >= t.At.After {
				p.started = i + 1
			} else {
				p.nextStart = min(p.nextStart, t.At.After)
			}
		}
	}
	for p.finished < p.started && p.triggers[p.finished].isFinished() {
		p.finished++
	}
	return p.triggers[p.finished:p.started]
}

// isFinished reports whether the fault's last repetition has begun.
func (x *running) isFinished() bool { return len(x.report.Hits) == x.Times }

// fire begins a fault whose trigger a node has reached, at once or after its delay.
func (r *Runner) fire(x *running, name string, rangeID int64) {
	if x.At.Delay == 0 {
		r.once(x, name, rangeID)
		return
	}
	x.delayed = true
	r.faultTimer(x, x.At.Delay, func() {
		if x.delayed = r.over; !r.over {
			r.once(x, name, rangeID)
		}
	})
}

// count counts a visit, and reports whether the trigger's count has been reached.
func (t *pointTrigger) count(p *point, raceMayChoose bool) bool {
	t.visits++
	at := &t.report.Bound.At
	switch {
	case !t.wildcard:
		t.reached++
	case t.reached >= t.At.Nth:
		return at.Probe == p.name
	case t.isCandidate(p, raceMayChoose):
		if t.reached++; t.reached == at.Nth {
			at.Probe, at.Nth = p.name, t.visits
		}
	}
	return t.reached >= t.At.Nth
}

// isCandidate reports whether a wildcard counts this visit of a point.
func (t *pointTrigger) isCandidate(p *point, raceMayChoose bool) bool {
	if t.isStorm() {
		return p.visits > hotVisits && p.chosen(p.visits, t.At.After, p.visits/hotVisits*4)
	}
	return (t.Kind != Race || raceMayChoose) && p.chosen(p.visits, t.report.Bound.At.After, p.visits)
}

// isDue reports whether the previous repetition began long enough ago and, for a race, has ended.
func (x *running) isDue(now time.Duration) bool {
	if x.Kind == Race && len(x.active) > 0 {
		return false
	}
	hits := x.report.Hits
	return !x.delayed && (len(hits) == 0 || now+x.At.Delay >= hits[len(hits)-1].At+x.Every)
}

// release ends a fault's holds on a range. A wildcard chooses one in four of the rare probes, and
// keeps the first that ends a hold.
func (r *Runner) release(x *running, p *point, rangeID int64) {
	i := slices.IndexFunc(x.active, func(o *occurrence) bool { return o.rangeID == 0 || o.rangeID == rangeID })
	if i < 0 {
		return
	}
	until := &x.report.Bound.Until
	if *until == p.name || isWildcard(*until) && p.visits <= rareVisits && p.chosen(0, x.At.After, 4) {
		*until = p.name
		r.heal(x, x.active[i])
	}
}

func (t Trigger) isOn(rangeID int64) bool {
	return t.Range == "" || rangeID != 0 && (t.Range == Any || rangeNumber(t.Range) == rangeID)
}

// isAt reports whether an endpoint that reaches a probe is the one that a trigger names.
func (r *Runner) isAt(name, node string) bool {
	return name == node || node == Any && slices.Contains(r.nodes, name)
}

// whyNotTriggered explains why a fault that waits for a probe never began.
func (x *running) whyNotTriggered() string {
	who := x.At.Node
	if who == Any {
		who = "the nodes"
	}
	switch {
	case x.reached < x.At.Nth && x.wildcard:
		return fmt.Sprintf("the wildcard found %d candidates", x.reached)
	case x.reached < x.At.Nth && x.Kind == Race:
		return fmt.Sprintf("tasks of %s reached the point %d times", who, x.reached)
	case x.reached < x.At.Nth:
		return fmt.Sprintf("%s reached the probe %d times", who, x.reached)
	case x.delayed:
		return "the fault window ended during the delay"
	case x.Kind == HoldTask:
		return "the probe was reached only by callbacks, which cannot be held"
	}
	return vacantRole
}

const vacantRole = "no node had one of its roles, or one node had several"

// Bound returns the plan of a run with the choices that its wildcards have made. It gives the same
// run, and is more stable when it is edited or shrunk.
func Bound(reports []Report) *Plan {
	p := &Plan{}
	for _, rep := range reports {
		p.Faults = append(p.Faults, rep.Bound)
	}
	return p
}

// HasWildcards reports whether some fault of the plan leaves the choice of a probe to the run.
func (p *Plan) HasWildcards() bool {
	return slices.ContainsFunc(p.Faults, func(f Fault) bool { return isWildcard(f.At.Probe) || isWildcard(f.Until) })
}

// Wait returns the name of the wait that a trigger is at, and whether it is at one.
func (t Trigger) Wait() (name string, ok bool) { return strings.CutPrefix(string(t.Probe), waitPrefix) }
