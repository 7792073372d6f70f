package verify

import (
	"fmt"
	"math"
	"slices"

	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// times are the latest beginnings of operations at one key. An operation must not come
// after one that began when it had ended: so it is enough to know, of all that came so far,
// the latest beginning.
type times struct {
	wrote, touched int64 // among those that wrote the key, and those that touched it
	present, older int64 // among those that touched its present version, and an older one
}

var none = times{never, never, never, never}

// never is before all operations.
const never = math.MinInt64

// clock confirms that an order keeps real time and sessions.
type clock struct {
	o        *graph.Options
	r        *replay
	all      int64 // the latest beginning of all
	sessions map[sessionID]int64
}

func newTimes(o *graph.Options, r *replay) *clock {
	return &clock{o: o, r: r, all: never, sessions: map[sessionID]int64{}}
}

// place confirms that an operation, which was replayed just now, may stand behind those
// that were placed.
func (t *clock) place(op *history.Op) error {
	end := op.End()
	switch {
	case t.o.NoRealTime:
	case t.o.AllRealTime:
		if t.all > end {
			return t.late(op, "nothing but real time")
		}
		if !op.Stale && (!t.o.SkewExceeded || writesAny(op)) {
			t.all = max(t.all, op.Call)
		}
	default:
		for i := range op.Actions {
			if err := t.action(op, &op.Actions[i], end); err != nil {
				return err
			}
		}
	}
	if t.o.NoSessions || op.Stale {
		return nil
	}
	name := sessionName(op, t.o)
	if !name.any {
		return nil
	}
	if at, ok := t.sessions[name]; ok && at > end {
		return t.late(op, "session "+name.String())
	}
	raise(t.sessions, name, op.Call)
	return nil
}

func (t *clock) late(op *history.Op, what string) error {
	return fmt.Errorf("operation %d ended at %s, before the start of another that is earlier in the order; they share %s", op.ID, history.Clock(op.End()), what)
}

func (t *clock) action(op *history.Op, a *history.Action, end int64) error {
	if a.F != history.Scan {
		saw := a.F == history.CAS || !a.Result.IsNone()
		if !a.F.Writes() && !saw && op.Outcome != history.OK {
			return nil // whether it was served is not known
		}
		return t.touch(op, a.Key, a.F.Writes(), saw, end)
	}
	if a.Result.IsNone() {
		return nil
	}
	for key := range scanned(*a, t.r.universe) { //determinism:ok each key counts for itself
		if err := t.touch(op, key, false, true, end); err != nil {
			return err
		}
	}
	return nil
}

// touch is one operation at one key, which it wrote, or of which it saw the value.
func (t *clock) touch(op *history.Op, key string, writes, saw bool, end int64) error {
	c := t.r.cell(key)
	before := c.wrote
	if writes && !t.o.SkewExceeded {
		before = c.touched
	}
	if before > end {
		return t.late(op, "key "+key)
	}
	if saw && c.older > end && !t.o.SkewExceeded {
		return t.late(op, "key "+key+", of which it saw a newer version")
	}
	if writes && c.renewed() {
		c.older, c.present = max(c.older, c.present), never
	}
	if op.Stale {
		return nil
	}
	c.touched, c.present = max(c.touched, op.Call), max(c.present, op.Call)
	if writes {
		c.wrote = max(c.wrote, op.Call)
	}
	return nil
}

func writesAny(op *history.Op) bool {
	return slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F.Writes() })
}

// footprint tells of each key that an operation touched whether it wrote it.
func footprint(op *history.Op, universe []string) map[string]bool {
	keys := map[string]bool{}
	for _, a := range op.Actions {
		switch {
		case a.F.Writes():
			keys[a.Key] = true
		case a.Result.IsNone() && (op.Outcome != history.OK || a.F == history.Scan):
			// Whether it was served is not known.
		case a.F == history.Scan:
			for key := range scanned(a, universe) {
				keys[key] = keys[key] || false // it was read, if not written
			}
		default:
			keys[a.Key] = keys[a.Key] || false
		}
	}
	return keys
}

// sessionName is the session of an operation: its client at its gateway, unless the options
// name another.
func sessionName(op *history.Op, o *graph.Options) sessionID {
	if o.Session != nil {
		name := o.Session(op)
		return sessionID{name != "", name, ""}
	}
	return sessionID{true, op.Client, op.Gateway}
}

// sessionID names a session, if there is any.
type sessionID struct {
	any             bool
	client, gateway string
}

// String names a session for people.
func (s sessionID) String() string { return fmt.Sprintf("%q at %q", s.client, s.gateway) }

func raise[K comparable](m map[K]int64, key K, at int64) {
	if old, ok := m[key]; !ok || at > old {
		m[key] = at
	}
}
