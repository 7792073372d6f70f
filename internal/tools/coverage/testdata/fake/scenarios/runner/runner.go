// Package runner has the function at which an instrumented build begins to count a run.
package runner

import (
	"iter"
	"sync"

	"fake/db/rows"
)

// Request names a run. Together is done when all runs that are to overlap have begun.
type Request struct {
	Scenario string
	Seed     uint64
	Together *sync.WaitGroup
}

// Scenarios makes runs.
type Scenarios struct{}

// Run reports whether a run passes. It calls the database in a coroutine, as a task does.
func (Scenarios) Run(q Request) bool {
	q.Together.Done()
	q.Together.Wait()
	work := map[string]func(int) bool{"reads": rows.Read, "writes": rows.Write}[q.Scenario]
	next, stop := iter.Pull(func(yield func(bool) bool) { yield(work(int(q.Seed))) })
	defer stop()
	ok, _ := next()
	return ok
}
