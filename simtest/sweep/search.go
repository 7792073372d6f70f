package sweep

import (
	"fmt"
	"io"
	"slices"

	"simulacrum/simtest/run"
)

// A search is a sweep in rounds, in which most seeds branch from a run of an earlier round (see
// corpus). What a seed runs depends only on the rounds before its own, so the number of jobs and of
// shards makes no difference. The corpus is rebuilt from the sweep's results on resumption.

// maxSearched is the most runs in a search, which keeps the result of each.
const maxSearched = 200_000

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
		s.corpora[name] = &corpus{byHash: map[uint64]*feature{}, races: raceGoals{byName: map[string]*raceGoal{}}}
	}
	return s
}

// finishRound adds the results of a round to the corpora.
func (s *search) finishRound(results []*run.Result) {
	for _, r := range results {
		s.corpora[r.Scenario].add(r)
	}
	s.Corpus, s.Features = 0, 0
	for _, c := range s.corpora { //determinism:ok the corpora are independent
		s.Corpus += c.chooseTargets()
		s.Features += len(c.features)
	}
	s.Rounds++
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
		s.search.finishRound(round)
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

// printSearch prints the progress of a search. Runs learn only from earlier rounds, so it warns of a single one.
func (s *sweeping) printSearch(w io.Writer, sum *summary) {
	x := sum.Search
	fmt.Fprintf(w, "search: %d of %d rounds finished; %d runs in the corpus show %d features\n", x.Rounds, x.Of, x.Corpus, x.Features)
	if x.Of == 1 {
		fmt.Fprintf(w, "no run was guided, because all seeds fit into one round of %d: give more seeds, or lower -round\n", s.opts.Round)
	}
	if s.opts.Shards > 0 && x.Rounds < x.Of {
		fmt.Fprintf(w, "start this shard again when all shards have finished round %d\n", x.Rounds+1)
	}
}
