package invariants

import (
	"bytes"
	"fmt"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/sim"
)

// Origin tells where replicas of a range began to differ.
type Origin struct {
	At    sim.Time
	Event uint64 // in which a replica came to hold something else than its peers
	Text  string
}

// tracer looks at all replicas whenever they have applied something, and so finds the first event
// after which two of them differ at one place of the log. That costs too much for each run: it is
// for one that is made again because replicas were found to differ.
//
//	replica applies ... -> noted: replica, command
//	event is over       -> its contents are compared with those of the first replica
//	                       that came to the same index
type tracer struct {
	applied []*replica.Replica     // in the present event
	last    map[kv.RangeID]uint64  // index of the last command whose writes were noted
	writes  map[string][]write     // by engine key
	states  map[kv.RangeID][]state // the last ones: as many as replicas lag behind each other, mostly
	split   *split
	origin  *Origin
}

// write is a command that wrote a key.
type write struct {
	id      kv.RangeID
	index   uint64
	command string
}

// state is what a replica holds after an event.
type state struct {
	index    uint64
	who      kv.ReplicaDescriptor
	at       sim.Time
	event    uint64
	contents []byte
}

// split are two replicas that differ. A third one says which of them is wrong.
type split struct {
	id   kv.RangeID
	a, b state
}

// maxStates is how many states of a range are remembered.
const maxStates = 32

// Trace has the watcher look for the event in which replicas begin to differ. From now on Look is
// to be called after each event.
func (w *Watcher) Trace() {
	w.trace = &tracer{last: map[kv.RangeID]uint64{}, writes: map[string][]write{}, states: map[kv.RangeID][]state{}}
}

// Origin is where replicas began to differ, as far as Look has seen; nil: nowhere.
func (w *Watcher) Origin() *Origin {
	switch {
	case w.trace == nil:
		return nil
	case w.trace.origin == nil && w.trace.split != nil: // there was no third replica to ask
		return w.trace.tell(w.trace.split.a, w.trace.split.b)
	}
	return w.trace.origin
}

// note remembers that a replica has applied a command.
func (t *tracer) note(r *replica.Replica, index uint64, c *replica.Command, why replica.Rejection) {
	if !slices.Contains(t.applied, r) {
		t.applied = append(t.applied, r)
	}
	if id := r.RangeID(); why == replica.Applied && index > t.last[id] {
		t.last[id] = index
		var b storage.Batch
		if b.SetRepr(c.Batch) != nil {
			return
		}
		w := write{id, index, fmt.Sprintf("%s at index %d (%s)", c.ID, index, c)}
		for _, op := range b.Ops() {
			t.writes[string(op.Key)] = append(t.writes[string(op.Key)], w)
		}
	}
}

// Look compares the replicas that have applied something in the event that is over. It reports
// whether the origin is known.
func (w *Watcher) Look() bool {
	t := w.trace
	for _, r := range t.applied {
		if t.origin == nil {
			w.look(t, r)
		}
	}
	t.applied = t.applied[:0]
	return t.origin != nil
}

func (w *Watcher) look(t *tracer, r *replica.Replica) {
	s := w.cluster.ServerOf(r.Self().NodeID)
	if s == nil || s.ReplicaOn(r.Self().StoreID, r.RangeID()) != r {
		return // it was removed, or its node has died, in the same event
	}
	states := t.states[r.RangeID()]
	now := state{index: r.State().AppliedIndex, who: r.Self(), at: w.cluster.Sim().Now(), event: w.cluster.Sim().Events()}
	if len(states) == maxStates && t.split == nil { // whose contents are kept
		now.contents = states[0].contents[:0]
		states = slices.Delete(states, 0, 1)
		t.states[r.RangeID()] = states
	}
	var err error
	w.cluster.Sim().Aside(func() {
		r.Engine().Aside(func() { now.contents, err = appendContents(now.contents, r) })
	})
	if err != nil {
		return // a disk that cannot be read says nothing
	}
	if t.split != nil {
		if sp := t.split; sp.id == r.RangeID() && sp.a.index == now.index && sp.a.who != now.who && sp.b.who != now.who {
			if bytes.Equal(sp.a.contents, now.contents) {
				t.origin = t.tell(sp.a, sp.b)
			} else {
				t.origin = t.tell(sp.b, sp.a)
			}
		}
		return
	}
	i := slices.IndexFunc(states, func(o state) bool { return o.index == now.index && o.who != now.who })
	if i < 0 {
		t.states[r.RangeID()] = append(states, now)
		return
	}
	if first := &states[i]; !bytes.Equal(first.contents, now.contents) {
		t.split = &split{r.RangeID(), *first, now}
	}
}

// tell is the origin when wrong differs from right.
func (t *tracer) tell(right, wrong state) *Origin {
	d := firstDifference(right.contents, wrong.contents)
	by := "no command"
	for _, w := range t.writes[string(d.key)] { // a range before it was divided has other indexes
		if w.id != t.split.id || w.index <= wrong.index {
			by = "command " + w.command
		}
	}
	return &Origin{At: wrong.at, Event: wrong.event, Text: fmt.Sprintf("r%d: %s, written by %s; they differ since %s applied index %d in event %d",
		t.split.id, d.between(right.who, wrong.who), by, wrong.who, wrong.index, wrong.event)}
}
