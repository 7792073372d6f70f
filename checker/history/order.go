package history

import (
	"cmp"
	"fmt"
	"slices"
)

// finish returns the history, with times in place of places and the operations in order.
func (j *jepsen) finish() (*History, error) {
	h := &History{Lines: j.lines, Ops: make([]Op, 0, j.count), Words: j.words}
	for i := range j.chunks {
		h.Ops = append(h.Ops, j.chunks[i]...)
		j.chunks[i] = nil // to be collected while the others are copied
	}
	// A process without any invocation was not logged as it ran. Tools list such sessions one after
	// the other, so neither the order of the file nor :index relates it to other processes.
	listed := j.clientsWithoutInvocations(h.Ops)
	followsIndex := j.indexed && len(listed) == 0
	if err := j.accountOrder(followsIndex); err != nil {
		return nil, err
	}
	onlyResponses := j.uninvoked > 0 && j.uninvoked == j.count
	h.Ignored = j.ignored.List()
	h.Untimed = !j.timed || onlyResponses
	switch {
	case !j.timed || j.ours:
	case j.times.back == 0 || followsIndex:
		settle(j.moments)
	case !onlyResponses:
		j.sortByTime()
		h.Warnings = append(h.Warnings, outOfOrder(j.times.back))
	}
	if j.uninvoked > 0 {
		h.Warnings = append(h.Warnings, fmt.Sprintf("%d of %d operations have no invocation, so it is unknown when they began; "+
			"to check real time, add the :invoke events, or correct :process", j.uninvoked, len(h.Ops)))
	}
	if err := j.setTimes(h.Ops, listed); err != nil {
		return nil, err
	}
	if j.ours {
		slices.SortStableFunc(h.Ops, func(a, b Op) int { return cmp.Compare(a.ID, b.ID) })
	} else {
		if !slices.IsSortedFunc(h.Ops, byCall) {
			slices.SortStableFunc(h.Ops, byCall)
		}
		h.Lines = make(map[int]int, len(h.Ops))
		for i := range h.Ops {
			h.Lines[i] = j.lines[h.Ops[i].ID]
			h.Ops[i].ID = i
		}
	}
	for i := 1; i < len(h.Ops); i++ {
		if h.Ops[i].ID == h.Ops[i-1].ID {
			return nil, fmt.Errorf("history: two operations have the :id %d; ids must be unique", h.Ops[i].ID)
		}
	}
	return h, nil
}

// clientsWithoutInvocations returns the clients of which the file has only responses.
func (j *jepsen) clientsWithoutInvocations(ops []Op) map[string]bool {
	if j.uninvoked == 0 {
		return nil
	}
	clients := map[string]bool{}
	for i := range ops {
		clients[ops[i].Client] = true
	}
	for i := range ops {
		if ops[i].Timing == CallAndReturn {
			delete(clients, ops[i].Client)
		}
	}
	return clients
}

// setTimes replaces the places in Call and Return by times. In a file without times, the operations
// of the listed clients span the whole history.
func (j *jepsen) setTimes(ops []Op, listed map[string]bool) error {
	var start int64
	if j.timed && len(j.moments) > 0 {
		start = slices.MinFunc(j.moments, func(a, b instant) int { return cmp.Compare(a.time, b.time) }).time
	}
	at := func(place int64) int64 {
		switch {
		case place == Never:
			return Never
		case place == beforeAll:
			return start
		case j.timed:
			return j.moments[place].time
		}
		return place * perPlace
	}
	for i := range ops {
		op := &ops[i]
		if !j.timed && listed[op.Client] {
			op.Timing, op.Call, op.Return = SessionOnly, beforeAll, int64(len(j.moments))
		}
		op.Call, op.Return = at(op.Call), at(op.Return)
		if op.Return < op.Call {
			return fmt.Errorf("history: operation %d of process %s ends at %d but began at %d; a process runs one operation at a time", op.ID, op.Client[1:], op.Return, op.Call)
		}
	}
	return nil
}

func byCall(a, b Op) int { return cmp.Compare(a.Call, b.Call) }

// sortByTime settles moments as if their events stood in the order of time.
func (j *jepsen) sortByTime() {
	order := make([]int32, len(j.moments))
	for i := range order {
		order[i] = int32(i)
	}
	slices.SortStableFunc(order, func(a, b int32) int { return cmp.Compare(j.moments[a].time, j.moments[b].time) })
	sorted := make([]instant, len(order))
	for i, at := range order {
		sorted[i] = j.moments[at]
	}
	settle(sorted)
	for i, at := range order {
		j.moments[at] = sorted[i]
	}
}

// settle makes times rise along the file wherever an invocation follows an
// answer. Intervals are closed, so that without it two operations, of which one
// ended before the other began, would count as concurrent.
func settle(ms []instant) {
	var now, answered int64 = -maxTime, -maxTime - 1
	for i, m := range ms {
		now = max(now, m.time)
		if m.asks {
			now = max(now, answered+1)
		} else {
			answered = now
		}
		ms[i].time = now
	}
}
