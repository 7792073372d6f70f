package explain

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/internal/verdict/report"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

// futuresPerFault are the sample sizes at which a fault's effect is tested. They share a
// significance level of 5 % (Bonferroni).
var futuresPerFault = [...]int{6, 12, 24}

const significance = 0.05 / float64(len(futuresPerFault))

// tally counts futures.
type tally struct{ failed, total int }

// chanceOfSplit returns the probability that all failures fall into the futures with a fault and none
// into the others, if the fault makes no difference. This is Fisher's exact test, one-sided.
func chanceOfSplit(with tally, others int) float64 {
	p := 1.0
	for i := range with.failed {
		p *= float64(with.total-i) / float64(with.total+others-i)
	}
	return p
}

// testFaults returns a verdict on each fault of the reduced run. A future that fails without a fault
// becomes the new reduced run, whose faults are tested from the start.
func (r *reducer) testFaults(deadline time.Time) (faults []report.ExplainedFault) {
	for len(faults) < len(r.Least().Faults.Plan) {
		if f, kept := r.testFault(len(faults), deadline); kept {
			faults = append(faults, f)
		} else {
			faults = nil
		}
	}
	return faults
}

// testFault compares futures with and without a fault, all forked just before it starts. It reports
// false if it has removed the fault from the reduced run.
func (r *reducer) testFault(index int, deadline time.Time) (f report.ExplainedFault, kept bool) {
	f = report.ExplainedFault{Line: r.Least().Plan().Faults[index].Unmarked().String(), Untested: true}
	var with, without tally
	seeds := 0
	for _, size := range futuresPerFault {
		// Even futures have the fault, and odd ones lack it.
		n := 2 * (size - seeds)
		scenarios, trials, ran := make([]*spec.Scenario, n), make([]shrink.Trial, n), make([]bool, n)
		r.inParallel(n, deadline, func(i int) {
			s := r.Least().Clone()
			if s.Faults.AddFork(spec.Fork{At: r.Before(index), Seed: firstFaultSeed + uint64(seeds+i/2)}); i%2 == 1 {
				shrink.RemoveFaults(s, index)
			}
			t := r.runScenario(s, sim.Time(r.Until()), r.maxEvents)
			scenarios[i], trials[i], ran[i] = s, r.forShrinker(t), t.outcome != nil
		})
		for i, t := range trials {
			switch {
			case !ran[i]:
			case i%2 == 0:
				if with.total++; t.Fails {
					with.failed++
				}
			case r.Reproduces(t):
				r.Accept(scenarios[i], t)
				return f, false
			default:
				if without.total++; t.Fails { // but much later
					without.failed++
				}
			}
		}
		if seeds = size; without.total > 0 {
			f.Untested, f.Needed = false, without.failed == 0 && chanceOfSplit(with, without.total) <= significance
			f.Undecided = !f.Needed
			f.Note = fmt.Sprintf("%d of %d futures fail with it, %d of %d without", with.failed, with.total, without.failed, without.total)
		}
		if f.Needed || slices.Contains(ran, false) {
			break
		}
	}
	return f, true
}

// firstFaultSeed is above the seeds of the shrinker's forks. One of those is known to fail, and would
// bias the sample.
const firstFaultSeed = 1000

// clearLateFaults marks the faults as not needed that start after the run has failed. They remain
// in the reduced run if there was no time to remove them.
func clearLateFaults(faults []report.ExplainedFault, failedBy sim.Time) {
	for i, f := range faults {
		parsed, err := nemesis.Parse(f.Line)
		if err == nil && parsed.At.Probe == "" && sim.Time(parsed.At.T) > failedBy {
			faults[i] = report.ExplainedFault{Line: f.Line, Note: "the run has failed before it starts"}
		}
	}
}
