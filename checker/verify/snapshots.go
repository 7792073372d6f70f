package verify

import (
	"fmt"
	"slices"

	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// Snapshots replays transactions under snapshot isolation, by the order of their
// beginnings and commits: each reads what had been committed when it began, and nobody
// else commits between the two what it writes.
func Snapshots(h *history.History, moments []graph.Moment, o graph.Options) error {
	s := &snapshots{o: &o, r: newReplay(h, &o), open: map[int]*snapshot{}, latest: map[string]int{}, begun: never, sessions: map[sessionID]int64{}}
	ops := newIndex(h)
	for place, m := range moments {
		op := ops.op(m.ID)
		if op == nil || op.Outcome == history.Fail {
			return fmt.Errorf("moment %d is of operation %d, which did not commit", place, m.ID)
		}
		if !m.Commit {
			if err := s.begin(op, place); err != nil {
				return err
			}
			continue
		}
		if err := s.commit(op, place); err != nil {
			return err
		}
		if op.Outcome == history.OK {
			ops.acknowledged--
		}
	}
	return ops.complete()
}

type snapshots struct {
	o        *graph.Options
	r        *replay
	open     map[int]*snapshot
	latest   map[string]int // of each key, the place of its last commit
	begun    int64          // the latest call among those that began
	sessions map[sessionID]int64
}

type snapshot struct {
	began   int
	written map[string]*cell
}

func (s *snapshots) begin(op *history.Op, place int) error {
	if s.open[op.ID] != nil {
		return fmt.Errorf("operation %d begins twice", op.ID)
	}
	own := &replay{o: s.o, cells: map[string]*cell{}, universe: s.r.universe, below: s.r}
	if err := own.run(op); err != nil {
		return fmt.Errorf("moment %d: %w", place, err)
	}
	s.open[op.ID] = &snapshot{place, own.cells}
	if !op.Stale {
		s.begun = max(s.begun, op.Call)
		if name := sessionName(op, s.o); name.any {
			raise(s.sessions, name, op.Call)
		}
	}
	return nil
}

func (s *snapshots) commit(op *history.Op, place int) error {
	t := s.open[op.ID]
	if t == nil || t.written == nil {
		return fmt.Errorf("operation %d commits before it begins", op.ID)
	}
	if s.o.AllRealTime && s.begun > op.End() {
		return fmt.Errorf("operation %d ended before another began, but commits after that one's start", op.ID)
	}
	if at, ok := s.sessions[sessionName(op, s.o)]; ok && !s.o.NoSessions && !op.Stale && at > op.End() {
		return fmt.Errorf("operation %d ended before another of its session began, but commits after that one's start", op.ID)
	}
	keys := make([]string, 0, len(t.written))
	for key, c := range t.written {
		if c.known {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	for _, key := range keys {
		if at, ok := s.latest[key]; ok && at > t.began {
			return fmt.Errorf("operation %d writes %s, which another committed since it began", op.ID, key)
		}
		s.latest[key] = place
		s.r.put(s.r.cell(key), key, t.written[key].value)
	}
	t.written = nil
	return nil
}

// Commits replays transactions that read committed data, in the order of their commits. Each value
// that one read must be the initial one, or the last that an earlier transaction wrote to the key.
func Commits(h *history.History, order []int, o graph.Options) error {
	r := newReplay(h, &o)
	ops, times := newIndex(h), newTimes(&o, r)
	seen := map[string]map[int64]bool{} // what was committed at each key
	for place, id := range order {
		op := ops.op(id)
		if op == nil || op.Outcome == history.Fail {
			return fmt.Errorf("place %d is of operation %d, which did not commit", place, id)
		}
		if op.Outcome == history.OK {
			ops.acknowledged--
		}
		own := map[string]bool{}
		for _, a := range op.Actions {
			found := a.Result
			if a.F == history.CAS {
				found = a.Expect
			}
			isInitial := o.Initial != nil && o.Initial(a.Key).Equal(found)
			if n, ok := found.Int(); ok && !isInitial && !own[a.Key] && !seen[a.Key][n] {
				return fmt.Errorf("operation %d read %d at %s, which no transaction had committed", id, n, a.Key)
			}
			now := r.now(a.Key).List()
			if l := found.List(); !own[a.Key] && (len(l) > len(now) || !slices.Equal(l, now[:len(l)])) {
				return fmt.Errorf("operation %d read %s at %s, where %v had been committed", id, found, a.Key, now)
			}
			own[a.Key] = own[a.Key] || a.F.Writes()
		}
		writes := *op
		writes.Actions = slices.DeleteFunc(slices.Clone(op.Actions), func(a history.Action) bool { return !a.F.Writes() || a.F == history.CAS })
		if err := r.run(&writes); err != nil {
			return err
		}
		for _, a := range op.Actions {
			if a.F == history.CAS {
				r.put(r.cell(a.Key), a.Key, a.Arg)
			}
		}
		for _, a := range op.Actions {
			if n, ok := r.now(a.Key).Int(); ok && a.F.Writes() {
				if seen[a.Key] == nil {
					seen[a.Key] = map[int64]bool{}
				}
				seen[a.Key][n] = true
			}
		}
		if err := times.place(op); err != nil {
			return err
		}
	}
	return ops.complete()
}
