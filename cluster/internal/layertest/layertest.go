package layertest

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"

	"simulacrum/sim/env"
)

// Test is the model-based test of one layer.
type Test interface {
	// Round makes some calls in a task of e, and returns their number. The error describes the first
	// result that differs from the model; the Test must not be used after one.
	Round(t env.Task, e env.Env, rng *rand.Rand) (calls int, err error)
}

// maxLogged is the number of calls that an error lists.
const maxLogged = 100

// callLog records recent calls, and the first mismatch.
type callLog struct {
	lines []logLine
	err   error
}

// logLine is formatted only after a mismatch, because formatting costs as much as many calls do.
type logLine struct {
	format string
	args   []any
}

// lazyText is an argument of callLog.log that is computed only if it is printed.
type lazyText func() string

func (f lazyText) String() string { return f() }

// log records a call. The arguments must not change afterwards.
func (l *callLog) log(format string, args ...any) {
	l.lines = append(l.lines[max(0, len(l.lines)+1-maxLogged):], logLine{format, args})
}

// fail records a mismatch with the recent calls, unless there is an earlier one.
func (l *callLog) fail(format string, args ...any) {
	if l.err != nil {
		return
	}
	var calls strings.Builder
	for _, line := range l.lines {
		fmt.Fprintf(&calls, "\n  "+line.format, line.args...)
	}
	l.err = fmt.Errorf("%s\nafter these calls:%s", fmt.Sprintf(format, args...), &calls)
}

// succeeded records err as a mismatch, and reports whether it is nil.
func (l *callLog) succeeded(err error) bool {
	if err != nil {
		l.fail("unexpected error: %v", err)
	}
	return err == nil
}

// action is a kind of call, with its usual frequency.
type action struct {
	weight int
	do     func()
}

// drawMix returns a list from which to draw calls. It leaves out some actions and favours others,
// because a deep state needs a few kinds of call many times, and no call that resets it.
func drawMix(intN func(n int) int, actions []action) []func() {
	mix := []func(){actions[0].do}
	for _, a := range actions {
		for range a.weight * []int{1, 1, 0, 4}[intN(4)] {
			mix = append(mix, a.do)
		}
	}
	return mix
}

// inputObserver is implemented by the environment of the tests that check which options are drawn.
type inputObserver interface{ observeInput(reflect.Value) }

// noteInput reports a value that is passed to the tested layer, if p is an inputObserver.
func noteInput[T any](p env.Process, input T) {
	if observer, ok := p.(inputObserver); ok {
		observer.observeInput(reflect.ValueOf(input))
	}
}
