package external

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/outside"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
)

// Replay supplies the inputs of a recorded session. While the run equals the recorded one, each
// input arrives at its recorded time. From the first difference on (another build or seed, or an
// omitted fault) the replay is loose: each input follows the previous answer by the recorded delay.
type Replay struct {
	whole  []outside.Input // as they were given
	asked  bool            // for a loose replay, from the start
	inputs []outside.Input
	next   int
	v      *Visitors
	loose  bool
	conns  map[uint64]*replayed
	order  []*replayed // of conns
	left   int         // inputs of connections that have not entered
	end    time.Duration

	// Diverged says where the run began to differ from the recorded one; "" if it always was.
	Diverged string
}

// replayed is a connection whose inputs follow its answers.
type replayed struct {
	inputs  []outside.Input
	answers uint64
	last    time.Duration // when the last answer came, or the connection was opened
	waiting bool          // the next input is on its way
	over    bool
}

// NewReplay replays inputs, by answers from the start if loose.
func NewReplay(inputs []outside.Input, loose bool) *Replay {
	r := &Replay{whole: inputs, asked: loose, inputs: inputs, loose: loose, conns: map[uint64]*replayed{}}
	if n := len(inputs); n > 0 {
		r.end = inputs[n-1].At
	}
	return r
}

// Unused returns r if no run has used it, and otherwise a new replay of the same inputs.
func Unused(r *Replay) *Replay {
	if r.v == nil {
		return r
	}
	return NewReplay(r.whole, r.asked)
}

// IsLoose reports whether the inputs follow the answers instead of their recorded times.
func IsLoose(r *Replay) bool { return r.loose }

// Join implements Outside.
func (r *Replay) Join(v *Visitors) {
	r.v = v
	if r.loose {
		r.loosen("")
	}
}

// SetupEnd returns when the recorded set-up ended, or 0. Invariants need not hold before that.
func (r *Replay) SetupEnd() sim.Time {
	for _, in := range slices.Backward(r.whole) {
		if in.Kind == outside.SetupEnd {
			return sim.Time(in.At)
		}
	}
	return 0
}

// Over reports that every input has entered.
func (r *Replay) Over() bool { return r.next == len(r.inputs) && r.left == 0 }

// Cut is that of the run's Visitors: the last commit at which a connection was cut.
func (r *Replay) Cut() *Commit { return r.v.Cut() }

// ReplayVerdict reports how much of the recording ran. A replay with another seed or build stalls where a
// client waits for an answer that does not come, and the other checks would pass on what is left.
func ReplayVerdict(r *Replay) checker.Verdict {
	recorded := 0
	for i := range r.whole {
		if r.whole[i].Kind == outside.Bytes {
			recorded++
		}
	}
	v := checker.Verdict{Check: "replay", Valid: checker.OK, Summary: fmt.Sprintf("%d of %d recorded client requests were replayed", r.v.delivered, recorded)}
	v.Counts = []checker.Count{{Name: "requests recorded", N: int64(recorded)}, {Name: "requests replayed", N: int64(r.v.delivered)}}
	if 2*r.v.delivered < recorded {
		v.Valid = checker.Vacuous
		v.Summary = "only " + v.Summary
	}
	return v
}

// Next implements Outside.
func (r *Replay) Next(limit sim.Time) (sim.Time, []outside.Input) {
	now := r.v.Now()
	if r.loose {
		return r.nextLoose(now, limit)
	}
	if r.next == len(r.inputs) { // the simulator had crashed, or was killed
		return now, []outside.Input{{At: time.Duration(now), Kind: outside.End}}
	}
	first := r.inputs[r.next]
	switch at := sim.Time(first.At); {
	case at > limit:
		return limit, nil
	case at > now:
		return at, nil
	}
	if events := r.v.Events(); events != first.Events || sim.Time(first.At) < now {
		r.loosen(fmt.Sprintf("at T+%s: %d events had been executed, %d when it was recorded", first.At, events, first.Events))
		return r.nextLoose(now, limit)
	}
	// Inputs that were recorded in one event are delivered in one.
	from := r.next
	for r.next < len(r.inputs) && r.inputs[r.next].At == first.At && r.inputs[r.next].Events == first.Events {
		r.next++
	}
	return now, r.inputs[from:r.next]
}

// loosen switches to a loose replay, and queues the remaining inputs by connection.
func (r *Replay) loosen(why string) {
	r.loose, r.Diverged = true, why
	now := time.Duration(r.v.Now())
	var rest []outside.Input
	for _, in := range r.inputs[r.next:] {
		if in.Conn == 0 || in.Kind == outside.Open {
			rest = append(rest, in)
			continue
		}
		c := r.conn(in.Conn)
		c.inputs = append(c.inputs, in)
		c.last = now
		r.left++
	}
	r.inputs, r.next = rest, 0
	for _, c := range r.order {
		if len(c.inputs) > 0 && r.v.conns[c.inputs[0].Conn] != nil { // it is open already
			r.follow(c)
		}
	}
}

func (r *Replay) conn(id uint64) *replayed {
	c := r.conns[id]
	if c == nil {
		c = &replayed{}
		r.conns[id] = c
		r.order = append(r.order, c)
	}
	return c
}

// endPollInterval is how often a loose replay checks whether its connections have finished.
const endPollInterval = 500 * time.Millisecond

// lateBy is how long a loose replay goes on beyond the recorded end for connections that are slower than they were.
const lateBy = 10 * time.Minute

func (r *Replay) nextLoose(now, limit sim.Time) (sim.Time, []outside.Input) {
	if r.next == len(r.inputs) || r.inputs[r.next].Kind == outside.End {
		end := sim.Time(r.end)
		if r.left > 0 {
			end = end.Add(lateBy)
		}
		if now >= end || now >= sim.Time(r.end) && r.left == 0 {
			return now, []outside.Input{{At: time.Duration(now), Kind: outside.End}}
		}
		return min(limit, max(end, now), now.Add(endPollInterval)), nil
	}
	in := r.inputs[r.next]
	if at := sim.Time(in.At); at > now {
		return min(at, limit), nil
	}
	r.next++
	if in.Kind == outside.Open {
		c := r.conn(in.Conn)
		c.last = time.Duration(now)
		// Events of one instant run in a drawn order, so the first bytes must not be scheduled before
		// the connection is open.
		r.v.sim.Schedule(0, harness.OutsideInput, func() {
			r.v.take(&in)
			r.follow(c)
		})
		return now, nil
	}
	return now, []outside.Input{in}
}

// follow schedules the next input of a connection once the answers before it have arrived.
func (r *Replay) follow(c *replayed) {
	for !c.waiting && !c.over && len(c.inputs) > 0 && c.answers >= c.inputs[0].Answers {
		in := c.inputs[0]
		c.inputs = c.inputs[1:]
		r.left--
		c.waiting = true
		wait := max(c.last+in.Since-time.Duration(r.v.Now()), 0)
		r.v.sim.Schedule(wait, "outside: next", func() {
			c.waiting = false
			r.v.take(&in)
			r.follow(c)
		})
	}
}

// Out implements Outside.
func (r *Replay) Out(conn uint64, data []byte) {
	c := r.conn(conn)
	if data == nil {
		c.over = true
		r.left -= len(c.inputs)
		c.inputs = nil
		return
	}
	c.answers++
	c.last = time.Duration(r.v.Now())
	if r.loose {
		r.follow(c)
	}
}
