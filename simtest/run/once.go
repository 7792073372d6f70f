package run

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"

	"simulacrum/simtest/watchdog"
)

// Once makes one run, or two that are compared. Only usage errors are returned;
// whatever else goes wrong is in the result.
func Once(runner Runner, q Request, twice bool) (*Result, error) {
	r, err := watched(runner, q)
	if err != nil {
		return nil, err
	}
	if twice && r.Internal == "" {
		difference, err := compare(runner, q, r)
		if err != nil {
			return nil, err
		}
		r.Twice = true
		r.Difference = cmp.Or(difference, r.Difference) // its report may have found one before
	}
	r.Judge()
	return r, nil
}

// watched makes one run and abandons it if a task stops yielding. The task keeps its thread
// until the process exits, but a sweep continues with the other runs.
func watched(runner Runner, q Request) (*Result, error) {
	type outcome struct {
		result *Result
		err    error
	}
	done := make(chan outcome, 2)
	w := watchdog.Watchdog{Stuck: func(r watchdog.Report) {
		done <- outcome{result: &Result{Scenario: q.Scenario, Seed: q.Seed, Internal: r.Summary() + "\n\n" + r.Stack}}
	}}
	if q.Watchdog != nil {
		w.Limit = q.Watchdog.Limit
	}
	q.Watchdog = &w
	go func(q Request) {
		o := outcome{result: &Result{Scenario: q.Scenario, Seed: q.Seed, Internal: "simulated code called runtime.Goexit"}}
		defer func() { done <- o }()
		o.result, o.err = try(runner, q)
	}(q)
	o := <-done
	return o.result, o.err
}

// try makes one run. A panic that escapes it becomes the result's internal error,
// with the stack, as does an error that the user cannot mend.
func try(runner Runner, q Request) (r *Result, err error) {
	defer func() {
		if p := recover(); p != nil {
			r, err = &Result{Internal: fmt.Sprintf("panic: %v\n\n%s", p, debug.Stack())}, nil
		}
		if r != nil {
			r.Scenario, r.Seed = q.Scenario, q.Seed
		}
	}()
	r, err = runner.Run(q)
	var usage *UsageError
	switch {
	case errors.As(err, &usage):
		return nil, err
	case err != nil:
		return &Result{Internal: err.Error()}, nil
	case r == nil:
		return &Result{Internal: "the run ended without a result"}, nil
	case r.Usage != nil && r.Internal == "" && r.Difference == "":
		return nil, r.Usage
	}
	return r, nil
}
