package nemesis

import (
	"slices"
	"testing"
	"time"
)

func TestLiveTriggers(t *testing.T) {
	var p point
	for _, after := range []time.Duration{1, 5, 3, 7} {
		x := &running{}
		x.At.After, x.Times = after, 1
		p.triggers = append(p.triggers, pointTrigger{running: x})
	}
	check := func(now time.Duration, from, to int) {
		if !slices.Equal(p.liveTriggers(now), p.triggers[from:to]) {
			t.Errorf("at %v: got the triggers [%d:%d], want [%d:%d]", now, p.finished, p.started, from, to)
		}
	}
	check(0, 0, 0)
	check(1, 0, 1)
	check(3, 0, 3)
	p.triggers[2].report.Hits = make([]Hit, 1)
	check(4, 0, 3)
	p.triggers[0].report.Hits = make([]Hit, 1)
	check(5, 1, 3)
	check(7, 1, 4)
}
