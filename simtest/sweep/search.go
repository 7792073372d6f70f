package sweep

import (
	"fmt"
	"hash/fnv"
	"io"
	"math/rand/v2"
	"slices"

	"simulacrum/simtest/run"
)

// A search is a sweep in rounds. A run that shows a feature which no earlier run of its scenario has
// shown enters the corpus. Most seeds of later rounds mutate a run of the corpus, or draw new knobs
// and faults for the shape of an earlier run. Both prefer cheap runs. What a seed runs depends only on
// the rounds before its own, so the number of jobs and of shards makes no difference. The corpus is
// rebuilt from the sweep's results on resumption.

const (
	// maxSearched is the most runs in a search, which keeps the result of each.
	maxSearched = 200_000
	// Of the seeds, freshPercent draw a new run and mutatedPercent mutate one. The others reuse a shape.
	freshPercent, mutatedPercent = 20, 20
	// maxMutations limits a lineage, since each mutation adds faults.
	maxMutations = 6
	// maxMoments is how many of its new features an entry remembers.
	maxMoments = 32
	// tournament is the number of entries of which the cheapest is chosen.
	tournament = 3
)

// corpus is what the finished rounds of one scenario have found.
type corpus struct {
	seen    map[uint64]bool
	entries []corpusEntry // oldest first
	// shapes are the fresh runs that passed, with or without a new feature: large runs show more. If
	// derived runs counted too, the cheapest shape would displace all others.
	shapes []corpusEntry
}

// corpusEntry is a run, and the moments at which it showed something new.
type corpusEntry struct {
	run.Lineage
	moments []run.Moment
	events  uint64 // a measure of its cost that does not depend on the machine
}

// drawCheap draws an entry, preferably a cheap one.
func drawCheap(rng *rand.Rand, entries []corpusEntry) corpusEntry {
	cheapest := entries[rng.IntN(len(entries))]
	for range tournament - 1 {
		if e := entries[rng.IntN(len(entries))]; e.events < cheapest.events {
			cheapest = e
		}
	}
	return cheapest
}

// searchSummary is the part of a summary that only a search has.
type searchSummary struct {
	Rounds   int `json:"rounds"` // that are finished
	Of       int `json:"of"`
	Corpus   int `json:"corpus"`
	Features int `json:"features"`
}

// search is the state of a search. Workers only read it; it changes between rounds.
type search struct {
	searchSummary
	corpora map[string]*corpus // by scenario
}

func newSearch(scenarios []string) *search {
	s := &search{corpora: map[string]*corpus{}}
	for _, name := range scenarios {
		s.corpora[name] = &corpus{seen: map[uint64]bool{}}
	}
	return s
}

// lineage returns the run that a seed stands for in the present round, or nil for a fresh one.
func (c *corpus) lineage(t trial) *run.Lineage {
	h := fnv.New64a()
	h.Write([]byte(run.Stem(t.Scenario))) // paths differ between machines
	rng := rand.New(rand.NewPCG(t.Seed, h.Sum64()))
	switch n := rng.IntN(100); {
	case len(c.entries) == 0 || n < freshPercent:
		return nil
	case n < freshPercent+mutatedPercent:
		parent := drawCheap(rng, c.entries)
		m := run.Mutation{Seed: rng.Uint64(), Moment: parent.moments[rng.IntN(len(parent.moments))]}
		return &run.Lineage{Seed: parent.Seed, Shape: parent.Shape, Mutations: append(slices.Clone(parent.Mutations), m)}
	}
	return &run.Lineage{Seed: t.Seed, Shape: new(drawCheap(rng, c.shapes).Seed)}
}

// unseen removes the features that the corpus has.
func (c *corpus) unseen(features []run.Feature) []run.Feature {
	return slices.DeleteFunc(features, func(f run.Feature) bool { return c.seen[f.Hash] })
}

// add takes in the result of a run. A run that failed is not mutated: its descendants would mostly
// fail in the same way.
func (s *search) add(r *run.Result) {
	c := s.corpora[r.Scenario]
	novel := c.unseen(r.Features)
	r.Features = nil
	entry := corpusEntry{Lineage: run.Lineage{Seed: r.Seed}, events: r.Events}
	if r.Lineage != nil {
		entry.Lineage = *r.Lineage
	}
	if r.Lineage == nil && r.Exit == run.ExitOK {
		c.shapes = append(c.shapes, entry)
	}
	for i, f := range novel {
		if c.seen[f.Hash] = true; i%(1+len(novel)/maxMoments) == 0 {
			entry.moments = append(entry.moments, f.Moment)
		}
	}
	if s.Features += len(novel); len(novel) > 0 && r.Exit == run.ExitOK && len(entry.Mutations) < maxMutations {
		c.entries = append(c.entries, entry)
		s.Corpus++
	}
}

// searchRounds makes the missing runs round by round. A shard makes its part of the first round that
// is not finished, and stops there unless it was the last to finish.
func (s *sweeping) searchRounds() {
	size, all := s.opts.Round*len(s.trials.scenarios), s.trials.turns()
	s.search.Of = (all + size - 1) / size
	results := s.results.(*singly).results
	for from := 0; from < all; from += size {
		s.next, s.limit = from, min(all, from+size)
		if s.workAll(s.work); s.stopped || s.err != nil {
			return
		}
		var round []*run.Result
		for i := from; i < s.limit; i++ {
			t, _ := s.trials.at(i)
			round = append(round, results[t])
		}
		if slices.Contains(round, nil) {
			return
		}
		for _, r := range round {
			s.search.add(r)
		}
		s.search.Rounds++
	}
}

// isOthers reports whether another shard of a search makes the trial of this turn.
func (s *sweeping) isOthers(turn int) bool {
	return s.search != nil && s.opts.Shards > 0 && turn%s.opts.Shards != s.opts.Shard
}

// request returns the request of a trial.
func (s *sweeping) request(t trial, lineage *run.Lineage) run.Request {
	q := s.opts.Request
	q.Scenario, q.Seed, q.Lineage = t.Scenario, t.Seed, lineage
	q.Out = run.Folder(s.runner, q)
	return q
}

func (s *sweeping) printSearch(w io.Writer, sum *summary) {
	x := sum.Search
	fmt.Fprintf(w, "search: %d of %d rounds finished; %d runs in the corpus show %d features\n", x.Rounds, x.Of, x.Corpus, x.Features)
	if s.opts.Shards > 0 && x.Rounds < x.Of {
		fmt.Fprintf(w, "start this shard again when all shards have finished round %d\n", x.Rounds+1)
	}
}
