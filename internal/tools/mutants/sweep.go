package main

import (
	"slices"
	"sync"
	"time"

	"simulacrum/internal/base/fairshare"
)

// Block is the sweep of one block of seeds, up to the first catch.
type Block struct {
	First     *Outcome      // the first catching outcome, or nil
	Depth     uint64        // seeds from the block's start to First, itself included; without First, the mean per scenario
	Tried     int           // runs that were needed
	CPU       time.Duration // processor time of those runs
	Executing int           `json:",omitempty"` // runs that executed the code of an automatic mutant
	Errors    []Outcome
	Doubts    []Outcome // catches that do not count: the unpatched build does not pass there
}

// confirm reports whether a run that did not pass counts as a catch.
type confirm func(Outcome) (bool, error)

// SweepBlock runs the seeds start to start+n-1 of every scenario on jobs workers, until a catch
// counts. Without a budget it goes seed by seed, so the catch does not depend on the number of
// workers. With one, the scenarios share that much processor time by their weights.
func SweepBlock(r *Runs, scenarios []string, w weights, start uint64, n, jobs int, budget time.Duration, counts confirm) (Block, error) {
	s := &sweep{runs: r, scenarios: scenarios, weights: w, start: start, stop: n * len(scenarios), budget: budget, counts: counts,
		outcomes: map[int]Outcome{}, doubtful: map[int]bool{}}
	if budget > 0 {
		s.shares = fairshare.New(len(scenarios), s.stop, func(scenario, turn int) bool { return turn%len(scenarios) == scenario })
	}
	var wg sync.WaitGroup
	for range jobs {
		wg.Go(s.work)
	}
	wg.Wait()
	if s.err != nil {
		return Block{}, s.err
	}
	b := s.block(start)
	if b.First == nil {
		b.Depth = uint64(b.Tried / len(scenarios))
	}
	return b, nil
}

// sweep is the state that the workers of one block share.
type sweep struct {
	runs      *Runs
	scenarios []string
	weights   weights
	start     uint64 // the first seed
	counts    confirm
	budget    time.Duration

	mu       sync.Mutex
	shares   *fairshare.Queue // nil without a budget
	next     int              // the number of trials handed out
	stop     int              // no trial from here on matters; the catch is the one before
	caught   bool
	spent    time.Duration
	outcomes map[int]Outcome
	doubtful map[int]bool
	err      error
}

// take returns the next trial and its position in the sweep, or false if the worker should stop.
func (s *sweep) take() (Trial, int, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.budget > 0 && s.spent >= s.budget {
		s.stop = min(s.stop, s.next)
	}
	if s.err != nil || s.next >= s.stop {
		return Trial{}, 0, false
	}
	turn, n := s.next, len(s.scenarios)
	if s.shares != nil {
		turn, _ = s.shares.Next() // one is left, since next < stop
	}
	s.next++
	return Trial{s.scenarios[turn%n], s.start + uint64(turn/n)}, s.next - 1, true
}

func (s *sweep) work() {
	for {
		t, i, ok := s.take()
		if !ok {
			return
		}
		o, err := s.runs.Run(t)
		counts := false
		if err == nil && o.Exit != exitOK {
			counts, err = s.counts(o)
		}
		s.mu.Lock()
		s.outcomes[i] = o
		s.spent += o.CPU
		if s.shares != nil {
			s.shares.Done(slices.Index(s.scenarios, t.Scenario), s.weights.charge(t.Scenario, o.CPU))
		}
		s.doubtful[i] = o.Caught() && !counts
		if counts && i < s.stop {
			s.stop, s.caught = i+1, true
		}
		if err != nil && s.err == nil {
			s.err = err
		}
		s.mu.Unlock()
	}
}

// block sums up the trials that matter.
func (s *sweep) block(start uint64) Block {
	b := Block{Tried: s.stop}
	for i := range s.stop {
		o := s.outcomes[i]
		b.CPU += o.CPU
		if o.Executed {
			b.Executing++
		}
		switch {
		case s.caught && i == s.stop-1: // a crash or a hang that counts is not an error
		case s.doubtful[i]:
			b.Doubts = append(b.Doubts, o)
		case o.Error != "":
			b.Errors = append(b.Errors, o)
		}
	}
	if s.caught {
		o := s.outcomes[s.stop-1]
		b.First, b.Depth = &o, o.Seed-start+1
	}
	return b
}
