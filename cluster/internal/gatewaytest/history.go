package gatewaytest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

const (
	// maxLogged is the number of steps that an error lists from each end of a history.
	maxLogged = 75
	// maxEvents ends a history in which a client loops. Others have a few hundred events.
	maxEvents = 1_000_000
	// latency is the time that a request takes to reach a store.
	latency = time.Millisecond
)

// history is one simulation, with its steps and its first violation.
type history struct {
	sim   *sim.Sim
	rng   *rand.Rand
	knobs map[string]int64 // must be set before the first gateway starts
	steps []step
	err   error
}

// step is a line of the log. It is formatted only after a violation.
type step struct {
	at     sim.Time
	format string
	args   []any
}

func newHistory(seed uint64) *history {
	knobs := map[string]int64{}
	s := sim.New(sim.Config{Seed: seed, Knobs: knobs})
	return &history{sim: s, rng: s.Rand("history"), knobs: knobs}
}

// run runs main in the simulation, closes that, and returns the first violation.
func (h *history) run(main func(env.Task)) error {
	defer h.sim.Close()
	task := h.sim.Go("history", main)
	for !task.Done() && h.sim.Events() < maxEvents {
		if !h.sim.Step() {
			break
		}
	}
	if findings := h.sim.Findings(); len(findings) > 0 {
		h.fail("a gateway has crashed", "%v", findings[0])
	}
	if !task.Done() {
		h.fail("a call of a gateway does not return", "after %d events", h.sim.Events())
	}
	return h.err
}

// log records a step. The arguments must not change afterwards.
func (h *history) log(format string, args ...any) {
	h.steps = append(h.steps, step{h.sim.Now(), format, args})
}

// fail records a violation, unless there is one. Sweeps group failures by their first line, which is kind.
func (h *history) fail(kind, format string, args ...any) {
	if h.err != nil {
		return
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n%s\n", kind, fmt.Sprintf(format, args...))
	fmt.Fprintf(&b, "on modelled stores, with the seed %d and the knobs %v, after these steps:", h.sim.Seed(), h.knobs)
	for i, s := range h.steps {
		if i < maxLogged || i >= len(h.steps)-maxLogged {
			fmt.Fprintf(&b, "\n  %s %s", s.at, fmt.Sprintf(s.format, s.args...))
		} else if i == maxLogged {
			b.WriteString("\n  ...")
		}
	}
	h.err = errors.New(b.String())
}

func (h *history) chance(percent int) bool { return h.rng.IntN(100) < percent }

func oneOf[T any](h *history, values ...T) T { return values[h.rng.IntN(len(values))] }

// drawMix returns a list from which to draw. It leaves out some choices other than the first, and
// favours others.
func drawMix[T any](h *history, choices ...T) []T {
	mix := []T{choices[0]}
	for _, c := range choices {
		mix = append(mix, slices.Repeat([]T{c}, oneOf(h, 0, 1, 1, 4))...)
	}
	return mix
}

// drawRead returns a read of one of the keys, or of the span between two of them.
func (h *history) drawRead(among []keys.Key) kv.Request {
	start, end := oneOf(h, among...), oneOf(h, among...)
	if h.chance(50) {
		return &kv.GetRequest{Key: start}
	}
	if end.Less(start) {
		start, end = end, start
	}
	if start.Equal(end) || h.chance(50) {
		end = end.Next()
	}
	return oneOf[kv.Request](h, &kv.ScanRequest{Key: start, EndKey: end}, &kv.ReverseScanRequest{Key: start, EndKey: end})
}
