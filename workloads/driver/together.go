package driver

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// Together returns the definition of a workload that runs several workloads of key-value
// transactions at once. They share ranges, gateways and clients, and each has its own keys.
func Together(parts []Definition) Definition {
	reads := ""
	for _, d := range parts {
		reads += d.Reads + " "
	}
	return Definition{Transactional: true, Reads: reads, New: func(b *Base) (Workload, error) {
		var all together
		for _, d := range parts {
			w, err := d.New(b)
			if err != nil {
				return nil, err
			}
			t, ok := w.(*Transactional)
			if !ok || d.SQL {
				return nil, fmt.Errorf("the workload %q cannot be combined with others: only workloads of key-value transactions can", d.Name)
			}
			all = append(all, t.Script)
		}
		b.wanted = all.Wants()
		return &Transactional{Base: b, Script: all}, nil
	}}
}

// together is a Script that draws one of several for each transaction.
type together []Script

func (all together) Setup(t env.Task, c *Client) error {
	for _, s := range all {
		if err := s.Setup(t, c); err != nil {
			return err
		}
	}
	return nil
}

func (all together) Once(t env.Task, c *Client) Outcome { return all[c.Rand.IntN(len(all))].Once(t, c) }

func (all together) Sweep(slot int) (steps []Step) {
	for _, s := range all {
		steps = append(steps, s.Sweep(slot)...)
	}
	return steps
}

func (all together) Wants() (kinds []string) {
	for _, s := range all {
		kinds = append(kinds, s.Wants()...)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// Check returns one verdict for each check: the gravest, if several scripts make it.
func (all together) Check(h *history.History, ctx Context) (verdicts []checker.Verdict) {
	for _, s := range all {
		for _, v := range s.Check(h, ctx) {
			switch i := slices.IndexFunc(verdicts, func(o checker.Verdict) bool { return o.Check == v.Check }); {
			case i < 0:
				verdicts = append(verdicts, v)
			case checker.Worst(verdicts[i], v) != verdicts[i].Valid:
				verdicts[i] = v
			}
		}
	}
	return verdicts
}
