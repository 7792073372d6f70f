package kv

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
	"simulacrum/workloads/driver"
)

// Check implements Workload: vacuity of each kind of operation, answers that are
// wrong in themselves, and what each part promises of its own keys.
func (w *mixed) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	all := []checker.Verdict{w.vacuity(h), w.WellFormed(h)}
	for _, p := range w.parts {
		all = append(all, p.Check(h, ctx)...)
	}
	return all
}

// Universe lists the keys of all parts as histories call them: what the checks
// cover, and what liveness is measured on.
func (w *mixed) Universe() []string {
	var all []string
	for _, p := range w.parts {
		all = append(all, p.universe()...)
	}
	slices.Sort(all)
	return all
}

// wants lists the kinds of operations that must have succeeded.
func (w *mixed) wants() []checker.Want {
	var all []checker.Want
	for i, p := range w.parts {
		if w.weights[i] == 0 {
			continue
		}
		for _, f := range p.kinds() {
			if !slices.ContainsFunc(all, func(x checker.Want) bool { return x.F == f }) {
				all = append(all, checker.Want{F: f, Min: 1})
			}
		}
	}
	return all
}

// vacuity checks that each kind of operation has succeeded. It counts batches and historical reads
// separately, because the history does not distinguish them.
func (w *mixed) vacuity(h *history.History) checker.Verdict {
	v := checker.Vacuity(h, w.wants())
	if w.registers == nil || w.weights[0] == 0 {
		return v
	}
	for _, manner := range w.registers.manners() {
		v.Counts = append(v.Counts, checker.Count{Name: manner + " succeeded", N: int64(w.Succeeded[manner])})
		if w.Succeeded[manner] > 0 {
			continue
		}
		if v.Valid == checker.OK {
			v.Valid, v.Summary = checker.Vacuous, fmt.Sprintf("too little happened: no %s succeeded among %s", manner, checker.Plural(len(h.Ops), "operation"))
		}
		v.Details = append(v.Details, fmt.Sprintf("No %s succeeded.", manner))
	}
	return v
}

// BelowQuota implements driver.Quota. While it is true, clients prefer what has not succeeded yet.
func (w *mixed) BelowQuota(h *history.History) bool {
	w.overtime = w.vacuity(h).Valid == checker.Vacuous
	return w.overtime
}

// Registers implements Workload.
func (w *mixed) Registers(ctx driver.Context) checker.Options {
	if w.registers == nil {
		return checker.Options{}
	}
	return w.registers.options(ctx)
}

func (r *registers) options(ctx driver.Context) checker.Options {
	keys := r.universe()
	return checker.Options{Keys: keys, Universe: keys, Versions: ctx.Versions, SkewExceeded: ctx.Skewed}
}

func (r *registers) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	return plant.Registers(h, r.options(ctx))
}

// kinds lists what the mixture asks for.
func (r *registers) kinds() []history.F {
	var all []history.F
	m := r.Mix
	for _, k := range []struct {
		weight int
		f      history.F
	}{{m.Read, history.Read}, {m.Write, history.Write}, {m.CAS, history.CAS}, {m.Delete, history.Delete}, {m.Scan + m.Reverse, history.Scan}} {
		if k.weight > 0 {
			all = append(all, k.f)
		}
	}
	return all
}

func (w *counters) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	return plant.Counter(h, checker.Options{Keys: w.universe(), SkewExceeded: ctx.Skewed})
}

func (w *counters) kinds() []history.F { return []history.F{history.Increment, history.Read} }

func (w *sets) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	return plant.Set(h, checker.Options{Keys: w.universe()})
}

func (w *sets) kinds() []history.F { return []history.F{history.Add, history.Read} }
