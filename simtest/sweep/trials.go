package sweep

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"simulacrum/internal/base/shard"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/run"
)

// trials are the runs of a sweep in their order: seed by seed, each in every scenario,
// unless shuffled. None is made before its turn: with a budget, a sweep may be given
// more seeds than a list has room for.
//
// A sweep of many runs consists of blocks, each up to 100 seeds of one scenario. Its
// results are kept by block, and a shard makes whole blocks, one after the other, so that
// little is lost when it is killed.
type trials struct {
	scenarios   []string
	prints      []string // fingerprints, by scenario
	first, last uint64   // seeds
	total       int      // runs of the whole sweep
	blocked     bool
	sharded     bool
	from, to    int      // the range of runs for this process, or of blocks if blocked
	order       []int    // drawn; nil: as they come
	grouped     []string // the scenarios that report each group of violations once
}

const (
	blockSeeds = 100    // seeds of a block, which ends where a multiple of it does
	manyRuns   = 10_000 // from so many on a sweep consists of blocks

	// maxShuffled bounds the runs of a shuffled sweep, whose order is a list.
	maxShuffled = 10_000_000
)

func trialsOf(o *flags.Options) (*trials, error) {
	t := &trials{scenarios: o.Scenarios, first: o.First, last: o.Last, total: int(o.Last-o.First+1) * len(o.Scenarios), sharded: o.Shards > 0}
	t.prints = make([]string, len(t.scenarios))
	t.blocked = t.total >= manyRuns
	t.to = t.total
	if o.Search { // it needs the results of all runs, also those of other shards
		if t.blocked = false; t.total > maxSearched {
			return nil, &run.UsageError{What: fmt.Sprintf("%d runs are too many for -search", t.total), Remedy: fmt.Sprintf("give fewer seeds, for at most %d runs", maxSearched)}
		}
		return t, nil
	}
	if t.blocked {
		t.to = int(wave(t.last)-wave(t.first)+1) * len(t.scenarios)
	}
	if t.sharded {
		t.from, t.to = shard.Of(t.to, o.Shard, o.Shards)
	}
	if o.Shuffle == nil {
		return t, nil
	}
	n := t.to - t.from
	if t.blocked && !t.sharded {
		n = t.total
	}
	if n > maxShuffled {
		return nil, &run.UsageError{What: fmt.Sprintf("%d runs are too many to shuffle", n), Remedy: fmt.Sprintf("give fewer seeds, for at most %d runs, or drop -shuffle", maxShuffled)}
	}
	t.order = make([]int, n)
	for i := range t.order {
		t.order[i] = i
	}
	r := rand.New(rand.NewPCG(*o.Shuffle, 0))
	r.Shuffle(n, func(i, j int) { t.order[i], t.order[j] = t.order[j], t.order[i] })
	return t, nil
}

// wave is the place of a seed's block among those of its scenario.
func wave(seed uint64) uint64 { return (seed - 1) / blockSeeds }

// turns is how often the sweep has to ask for the next trial.
func (t *trials) turns() int {
	switch {
	case !t.blocked:
		return t.to - t.from
	case t.sharded:
		return (t.to - t.from) * blockSeeds
	}
	return t.total
}

// at is the trial whose turn is the i-th, from 0. At some turns of a shard there is none,
// where a block has fewer seeds than others.
func (t *trials) at(i int) (trial, bool) {
	if t.blocked && t.sharded {
		b, seed := i/blockSeeds, uint64(i%blockSeeds)
		if t.order != nil {
			b = t.order[b]
		}
		s := t.block(t.from + b)
		return trial{s.Scenario, s.First + seed, s.Options}, s.First+seed <= s.Last
	}
	if t.order != nil {
		i = t.order[i]
	}
	if !t.blocked {
		i += t.from
	}
	n := len(t.scenarios)
	return trial{t.scenarios[i%n], t.first + uint64(i/n), t.prints[i%n]}, true
}

// span is a block: seeds of one scenario that are made with the same options.
type span struct {
	Scenario string `json:"scenario"`
	First    uint64 `json:"first"`
	Last     uint64 `json:"last"`
	Options  string `json:"options,omitempty"`
}

func (s span) String() string {
	if s.First == s.Last {
		return fmt.Sprintf("%s, seed %d", s.Scenario, s.First)
	}
	return fmt.Sprintf("%s, seeds %d-%d", s.Scenario, s.First, s.Last)
}

func (s span) size() int { return int(s.Last - s.First + 1) }

// block is the one with this number, counted from the lowest seeds on, all scenarios of
// the same seeds one after the other.
func (t *trials) block(i int) span {
	n := len(t.scenarios)
	w := wave(t.first) + uint64(i/n)
	return span{t.scenarios[i%n], max(t.first, w*blockSeeds+1), min(t.last, (w+1)*blockSeeds), t.prints[i%n]}
}

// blockOf is the number of the block that a trial belongs to, -1 if it is not of this sweep.
func (t *trials) blockOf(x trial) int {
	j := slices.Index(t.scenarios, x.Scenario)
	if j < 0 || t.prints[j] != x.Options || x.Seed < t.first || x.Seed > t.last {
		return -1
	}
	return int(wave(x.Seed)-wave(t.first))*len(t.scenarios) + j
}

// has tells whether the trial is to be made here.
func (t *trials) has(x trial) bool {
	i := t.blockOf(x)
	if !t.blocked && i >= 0 {
		i = int(x.Seed-t.first)*len(t.scenarios) + slices.Index(t.scenarios, x.Scenario)
	}
	return i >= t.from && i < t.to
}

// own are the seeds of the j-th scenario that are to be made here, which lie side by side;
// none if ok is false.
func (t *trials) own(j int) (s span, ok bool) {
	n := len(t.scenarios)
	from, to := (t.from-j+n-1)/n, (t.to-1-j)/n // the first and last that are i*n+j
	if t.to-1 < j || from > to {
		return span{}, false
	}
	if t.blocked {
		return span{t.scenarios[j], t.block(from*n + j).First, t.block(to*n + j).Last, t.prints[j]}, true
	}
	return span{t.scenarios[j], t.first + uint64(from), t.first + uint64(to), t.prints[j]}, true
}

// size is how many runs are to be made here.
func (t *trials) size() (n int) {
	for j := range t.scenarios {
		if s, ok := t.own(j); ok {
			n += s.size()
		}
	}
	return n
}

// print is the fingerprint of a scenario's options.
func (t *trials) print(scenario string) string {
	return t.prints[slices.Index(t.scenarios, scenario)]
}
