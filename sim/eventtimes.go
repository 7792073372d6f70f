package sim

import (
	"cmp"
	"slices"
	"time"
)

// TimeResolution is the precision of Sim.TimeOf.
const TimeResolution = 10 * time.Millisecond

// eventTimes is a sparse index of when events ran. The time of each event would take too much memory.
type eventTimes struct {
	marks []eventTime
	next  Time // from when on an event gets a mark
}

type eventTime struct {
	event uint64
	at    Time
}

func (t *eventTimes) mark(event uint64, at Time) {
	t.marks = append(t.marks, eventTime{event, at})
	t.next = at.Add(TimeResolution)
}

// TimeOf returns the time of an executed event, rounded down by less than TimeResolution.
func (s *Sim) TimeOf(event uint64) Time {
	marks := s.trace.times.marks
	after, _ := slices.BinarySearchFunc(marks, event+1, func(m eventTime, event uint64) int { return cmp.Compare(m.event, event) })
	if after == 0 {
		return 0
	}
	return marks[after-1].at
}
