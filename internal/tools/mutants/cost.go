package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"
)

// cost returns the median processor time that the blocks of a sweep took. A block that did not catch
// the mutant counts with all its runs.
func (s Score) cost() time.Duration {
	if len(s.Blocks) == 0 {
		return 0
	}
	blocks := slices.SortedFunc(slices.Values(s.Blocks), func(a, b Block) int { return cmp.Compare(a.CPU, b.CPU) })
	return blocks[len(blocks)/2].CPU
}

// printMedianCost prints a summary of the sweeps for each harm.
func printMedianCost(w io.Writer, scores []Score) {
	printGroupCost(w, scores, "")
	for _, h := range harms {
		printGroupCost(w, scores, h)
	}
}

// printGroupCost prints the median processor time to detection of the swept mutants with one harm.
// One that no sweep caught counts as slower than all others.
func printGroupCost(w io.Writer, scores []Score, h harm) {
	var costs []time.Duration
	swept := 0
	for _, s := range scores {
		if s.Harms != h || s.Control || len(s.Blocks) == 0 {
			continue
		}
		if swept++; s.Caught() {
			costs = append(costs, s.cost())
		}
	}
	if swept < 2 {
		return
	}
	median := "unknown"
	if slices.Sort(costs); swept/2 < len(costs) {
		median = costs[swept/2].Round(100 * time.Millisecond).String()
	}
	fmt.Fprintf(w, "\nsweeps detected %d of %d %s; median processor time to detection: %s\n", len(costs), swept, h.group(), median)
}
