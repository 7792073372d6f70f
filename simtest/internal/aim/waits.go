package aim

import (
	"slices"
	"strings"
	"time"

	"simulacrum/sim"
)

// waitResolution is the precision of the times in Waits.
const waitResolution = 250 * time.Millisecond

// Wait is a point at which tasks continue after they have waited.
type Wait struct {
	// Name lacks the task if OnRange is set, since many kinds of tasks run the same code on a range.
	Name    string
	OnRange bool
}

// Waits holds the times at which the waits of one run were passed.
type Waits struct {
	all   []Wait                    // in the order of their first visits
	times map[Wait]*[]time.Duration // looked up only
}

// RecordWaits returns waits that the simulation fills as it runs. It does not change the run.
func RecordWaits(s *sim.Sim) *Waits {
	w := &Waits{times: map[Wait]*[]time.Duration{}}
	s.OnWait(func(_ *sim.Proc, point string) {
		wait := Wait{Name: point, OnRange: s.Range() != 0}
		if wait.OnRange {
			wait.Name = point[strings.LastIndexByte(point, '/')+1:]
		}
		times := w.times[wait]
		if times == nil {
			times = new([]time.Duration)
			w.times[wait] = times
			w.all = append(w.all, wait)
		}
		if now := time.Duration(s.Now()).Truncate(waitResolution); len(*times) == 0 || (*times)[len(*times)-1] < now {
			*times = append(*times, now)
		}
	})
	return w
}

// Between returns the waits that were passed between two times.
func (w *Waits) Between(from, until time.Duration) []Wait {
	return slices.DeleteFunc(slices.Clone(w.all), func(wait Wait) bool {
		times := *w.times[wait]
		i, _ := slices.BinarySearch(times, from.Truncate(waitResolution))
		return i == len(times) || times[i] > until
	})
}
