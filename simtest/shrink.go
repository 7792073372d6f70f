package simtest

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/simtest/run"
)

// Shrink implements run.Runner: it looks for fewer faults, done less often, with fewer knobs and clients, in less time, that fail alike.
func (all Systems) Shrink(q run.Request, goesOn func() bool, same func(*run.Result) bool) (run.Shrunk, error) {
	s, whole, err := all.resolve(q)
	if err != nil {
		return run.Shrunk{}, err
	}
	x := &shrinking{least: *whole, tried: map[string]bool{whole.String(): true}, fails: func(c *scenario) bool {
		if !goesOn() {
			return false
		}
		e := s.execute(c, run.Request{})
		defer e.sim.Close()
		h := e.recorder.History()
		out := e.summarize(q, h, e.judge(h))
		out.Judge()
		return same(out)
	}}
	for before := ""; before != x.least.String(); {
		before = x.least.String()
		x.faults()
		x.knobs()
		for n := x.least.Clients; n > 1 && x.try(func(c *scenario) { c.Clients = n / 2 }); n = x.least.Clients {
		}
		x.duration()
	}
	return run.Shrunk{Text: x.least.String(), Story: fmt.Sprintf("%d of %d faults, %d of %d knobs, %d of %d clients, %v of %v are left",
		len(x.least.plan.Faults), len(whole.plan.Faults), len(x.least.Knobs), len(whole.Knobs), x.least.Clients, whole.Clients, x.least.length, whole.length)}, nil
}

// shrinking is one search. What least is has failed.
type shrinking struct {
	least scenario
	fails func(*scenario) bool
	tried map[string]bool
}

// try takes over a change if the run still fails.
func (x *shrinking) try(change func(*scenario)) bool {
	c := x.least
	c.plan = &nemesis.Plan{Faults: slices.Clone(c.plan.Faults)}
	change(&c)
	if text := c.String(); x.tried[text] {
		return false
	} else {
		x.tried[text] = true
	}
	if !x.fails(&c) {
		return false
	}
	x.least = c
	return true
}

func (x *shrinking) faults() {
	nemesis.Thin(x.least.plan.Faults, func(rest []nemesis.Fault) bool {
		return x.try(func(c *scenario) { c.plan.Faults = rest })
	})
	for i := range x.least.plan.Faults {
		for x.least.plan.Faults[i].Times > 1 && x.try(func(c *scenario) {
			f := &c.plan.Faults[i]
			if f.Times /= 2; f.Times == 1 {
				f.Every = 0
			}
		}) {
		}
	}
}

func (x *shrinking) knobs() {
	drawn := x.least.Knobs
	nemesis.Thin(slices.Sorted(maps.Keys(drawn)), func(rest []string) bool {
		return x.try(func(c *scenario) {
			c.Knobs = map[string]int64{}
			for _, name := range rest {
				c.Knobs[name] = drawn[name]
			}
		})
	})
}

// leastCut is the time, of a run, that is not worth another run.
const leastCut = time.Second

func (x *shrinking) duration() {
	for cut := x.least.length / 2; cut >= leastCut; cut /= 2 {
		x.try(func(c *scenario) { c.length -= cut.Truncate(time.Second) })
	}
}
