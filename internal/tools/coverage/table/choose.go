package table

import (
	"cmp"
	"math"
	"path"
	"slices"
	"strings"
	"time"
)

// Limits of Choose. Most lines run in dozens of scenarios, and two minutes would give each of them a
// single run. A sweep that follows the weights can afford more, since the weak ones cost little.
const (
	MaxEqualShares    = 5
	MaxWeightedShares = 12
)

const (
	// minWeight is low, because the counts of one or two seeds vary widely.
	minWeight = 0.05
	// corpusWeight is the least weight of corpusScenario for a change of SQL.
	corpusWeight = 0.4
	// slowRun is the processor time from which a single run would take the shares of several scenarios.
	slowRun = 15 * time.Second
)

// Share is a scenario's part of a sweep.
type Share struct {
	Scenario string
	Weight   float64 // 1 for the most promising scenario
}

// Choose returns the scenarios to sweep for the places of a change, the most promising first. It
// exceeds the limit only for corpusScenario, and so that they execute each place that any scenario
// executes.
func (t *Table) Choose(places []Place, catches []Catch, limit int) (shares []Share) {
	targets := t.targets(places)
	votes := t.votes(targets, catches)
	ranked := slices.SortedStableFunc(slices.Values(t.Rows), func(a, b *Row) int { return cmp.Compare(votes[b], votes[a]) })
	changesSQL := slices.ContainsFunc(places, func(p Place) bool { return strings.HasPrefix(p.File, "db/sql/") })
	for _, r := range ranked {
		missing := len(targets)
		targets = slices.DeleteFunc(targets, func(b *Block) bool { return r.Count(b) > 0 })
		weight := votes[r] / cmp.Or(votes[ranked[0]], 1)
		isSlow := r.CPU >= slowRun*time.Duration(r.Seeds.Count())
		switch {
		case changesSQL && r.Scenario == corpusScenario:
			// Each of its seeds runs other features, so its row shows little of what a sweep executes.
			shares = append(shares, Share{r.Scenario, max(weight, corpusWeight)})
		case len(targets) < missing, weight >= minWeight && !isSlow && len(shares) < limit:
			shares = append(shares, Share{r.Scenario, max(weight, minWeight)})
		}
	}
	return shares
}

// votes divides one vote for each block among the rows, so a block that few of them execute decides most.
//
// A row's part grows slowly with its executions per processor second, and faster with how much of the
// block's file and package it executes: a benchmark repeats a line very often, but always in the same
// situation. It also grows with the scenario's catches nearby, since coverage does not show whether a
// check would notice a wrong result.
func (t *Table) votes(targets []*Block, catches []Catch) map[*Row]float64 {
	votes := map[*Row]float64{}
	merits := map[string][]float64{} // of each row, by file
	for _, b := range targets {
		file := b.Function.File
		if merits[file] == nil {
			credit := creditNear(file, catches)
			for i, breadth := range t.breadths(file) {
				merits[file] = append(merits[file], breadth*breadth*(1+credit[t.Rows[i].Scenario]))
			}
		}
		weights, sum := make([]float64, len(t.Rows)), 0.0
		for i, count := range t.expectedCounts(b) {
			rate := count / max(t.Rows[i].CPU.Seconds(), 0.1)
			weights[i] = float64(math.Pow(rate, 0.25) * merits[file][i])
			sum += weights[i]
		}
		for i, r := range t.Rows {
			votes[r] += weights[i] / sum
		}
	}
	return votes
}

// expectedCounts returns, for each row, how often other seeds are likely to execute a block. A rare
// block ran in one row by chance, so each row that calls its function gets up to one more execution.
func (t *Table) expectedCounts(b *Block) []float64 {
	entry := b.Function.Blocks[0]
	var executions, calls float64
	for _, r := range t.Rows {
		executions += float64(r.Count(b))
		calls += float64(r.Count(entry))
	}
	counts := make([]float64, len(t.Rows))
	for i, r := range t.Rows {
		counts[i] = float64(r.Count(b)) + min(1, float64(r.Count(entry))*executions/max(calls, 1))
	}
	return counts
}

// breadths returns, for each row, the number of executed blocks in a file times that in its package.
func (t *Table) breadths(file string) []float64 {
	inFile, products := t.executedBlocks(file), make([]float64, len(t.Rows))
	for other := range t.tree.files {
		if path.Dir(other) != path.Dir(file) {
			continue
		}
		for i, n := range t.executedBlocks(other) {
			products[i] += float64(inFile[i] * n)
		}
	}
	return products
}

// executedBlocks returns, for each row, how many blocks of a file it executes.
func (t *Table) executedBlocks(file string) []float64 {
	counts := make([]float64, len(t.Rows))
	for i, r := range t.Rows {
		for _, f := range t.tree.files[file] {
			for _, count := range r.Counts[f.digest] {
				counts[i] += float64(min(count, 1))
			}
		}
	}
	return counts
}

// targets returns the executed blocks that stand for a change. Other seeds may reach a block that
// the table's seeds did not, so the nearest executed block before it stands for it. If that leaves
// nothing, as for a changed constant, the functions of the changed files or packages do.
func (t *Table) targets(places []Place) (targets []*Block) {
	seen := map[*Block]bool{}
	files, dirs := map[string]bool{}, map[string]bool{}
	for _, p := range places {
		files[p.File], dirs[path.Dir(p.File)] = true, true
		b := p.Block
		for b != nil && !t.Executed(b) {
			b = b.Function.blockBefore(b.Start-1, b.Function.tokens[b.Start].depth)
		}
		if b != nil && !seen[b] {
			seen[b] = true
			targets = append(targets, b)
		}
	}
	if len(targets) == 0 {
		targets = t.executedEntries(func(file string) bool { return files[file] })
	}
	if len(targets) == 0 {
		targets = t.executedEntries(func(file string) bool { return dirs[path.Dir(file)] })
	}
	return targets
}

// executedEntries returns the first block of each executed function in the matching files.
func (t *Table) executedEntries(matches func(file string) bool) (entries []*Block) {
	for _, f := range t.Functions() {
		if matches(f.File) && t.Executed(f.Blocks[0]) {
			entries = append(entries, f.Blocks[0])
		}
	}
	return entries
}
