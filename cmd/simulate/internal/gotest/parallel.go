package gotest

import (
	"iter"

	"simulacrum/simtest/program"
)

// inOrder runs up to jobs seeds at a time, and yields their results in the order of the seeds. When
// the caller stops, it waits for the runs that have begun.
func inOrder(first, last uint64, jobs int, runSeed func(uint64) (*program.TestRun, error)) iter.Seq2[*program.TestRun, error] {
	type result struct {
		run *program.TestRun
		err error
	}
	return func(yield func(*program.TestRun, error) bool) {
		var pending []chan result
		for seed, wanted := first, true; len(pending) > 0 || wanted && seed <= last; {
			if wanted && seed <= last && len(pending) < jobs {
				done := make(chan result, 1)
				go func(seed uint64) {
					r, err := runSeed(seed)
					done <- result{r, err}
				}(seed)
				pending, seed = append(pending, done), seed+1
				continue
			}
			r := <-pending[0]
			pending, wanted = pending[1:], wanted && yield(r.run, r.err)
		}
	}
}
