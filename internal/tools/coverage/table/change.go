package table

import (
	"cmp"
	"go/token"
	"math"
	"path"
	"slices"
	"strings"

	"simulacrum/internal/tools/patch"
)

// Place is a changed line, or the place of an insertion, with the block that executes it.
type Place struct {
	File  string
	Line  int
	Block *Block // nil in a declaration, and in a file that the command does not contain
}

// Contains reports whether a file is compiled into the command.
func (t *Table) Contains(file string) bool {
	_, ok := t.tree.files[file]
	return ok
}

// Places returns the places of the working tree that edits change in the database. A line with
// several blocks has several places. In a function, a line with only a comment or brackets has none.
func (t *Table) Places(edits []patch.Edit) (places []Place) {
	for _, e := range edits {
		if !InDatabase(e.File) {
			continue
		}
		before := len(places)
		for i, text := range e.Old {
			line := e.Line + i
			if f := t.tree.functionAt(e.File, line); f != nil {
				for _, b := range f.blocksOfLine(line) {
					places = append(places, Place{e.File, line, b})
				}
			} else if isCode(text) {
				places = append(places, Place{e.File, line, nil})
			}
		}
		if first := slices.IndexFunc(e.New, isCode); first >= 0 && len(places) == before {
			p := Place{File: e.File, Line: e.Line}
			if f := t.tree.functionAt(e.File, e.Line); f != nil && f.Line < e.Line {
				p.Block = f.blockOfInsertion(e.Line, strings.TrimSpace(e.New[first]))
			}
			places = append(places, p)
		}
	}
	return places
}

func isCode(line string) bool {
	line = strings.TrimSpace(line)
	return line != "" && !strings.HasPrefix(line, "//")
}

// blocksOfLine returns the blocks of a line's names, literals and keywords.
func (f *Function) blocksOfLine(line int) (blocks []*Block) {
	for i := f.tokenAt(line, 0); i < len(f.tokens) && int(f.tokens[i].line) == line; i++ {
		if f.tokens[i].kind.IsOperator() {
			continue
		}
		if b := f.blockOf(i); !slices.Contains(blocks, b) {
			blocks = append(blocks, b)
		}
	}
	return blocks
}

// blockOf returns the block that executes a token, or nil in the data of a variable.
func (f *Function) blockOf(i int) *Block {
	next, _ := slices.BinarySearchFunc(f.Blocks, i+1, func(b *Block, start int) int { return b.Start - start })
	if next > 0 && i < f.Blocks[next-1].End {
		return f.Blocks[next-1]
	}
	// Go's blocks leave out signatures, else and the heads of cases, which count for what follows.
	inSignature := next == 0 && f.Body > 0
	inCaseHead := next > 0 && slices.ContainsFunc(f.tokens[f.Blocks[next-1].End:i+1], startsClause)
	isHead := inSignature || inCaseHead || f.tokens[i].kind == token.ELSE
	if isHead && next < len(f.Blocks) {
		return f.Blocks[next]
	}
	// They also leave out the rest of a statement after a function literal.
	return f.blockBefore(i, f.tokens[i].depth)
}

func startsClause(t sourceToken) bool { return t.kind == token.CASE || t.kind == token.DEFAULT }

// blockBefore returns the last block that starts by token i, within at most depth braces, or nil.
func (f *Function) blockBefore(i int, depth int32) *Block {
	for _, b := range slices.Backward(f.Blocks) {
		if b.Start <= i && f.tokens[b.Start].depth <= depth {
			return b
		}
	}
	return nil
}

// blockOfInsertion returns the block from which control would reach code inserted before a line.
func (f *Function) blockOfInsertion(line int, code string) *Block {
	i := f.tokenAt(line, 0)
	switch next := f.tokens[i]; {
	case strings.HasPrefix(code, "case "), strings.HasPrefix(code, "default:"):
		return f.blockBefore(i, next.depth-1) // the switch
	case next.kind == token.RBRACE && code == "}":
		// A diff may pair the old closing brace with that of the new code, which follows the old one.
		return f.blockBefore(i+1, next.depth-1)
	case next.kind == token.RBRACE && strings.HasPrefix(code, "} else"):
		return f.blockBefore(i, next.depth-1) // the condition
	case next.kind == token.RBRACE, startsClause(next):
		return f.blockBefore(i, next.depth)
	}
	return f.blockOf(i)
}

// chosenScenarios is the number of scenarios that share a budget, unless the change needs more. Most
// lines run in dozens of scenarios, and two minutes would give each of them a single run.
const chosenScenarios = 5

// minVotes is the part of the best scenario's votes that another needs, since all get equal time.
// It is low, because the counts of one or two seeds vary widely.
const minVotes = 0.1

// Choose returns the scenarios to sweep for a change, the most promising first. Together they
// execute each of its places that any scenario executes.
//
// Each changed block divides one vote among its scenarios, so a block that few of them execute
// decides most. A scenario's part grows with its executions per processor second, and much faster
// with how much of the block's file and package it executes: a benchmark repeats a line very often,
// but always in the same situation.
func (t *Table) Choose(places []Place) (names []string) {
	targets := t.targets(places)
	votes := map[*Row]float64{}
	breadths := map[string][]float64{}
	for _, b := range targets {
		file := b.Function.File
		if breadths[file] == nil {
			breadths[file] = t.breadths(file)
		}
		weights, sum := make([]float64, len(t.Rows)), 0.0
		for i, count := range t.expectedCounts(b) {
			rate := count / max(t.Rows[i].CPU.Seconds(), 0.1)
			weights[i] = math.Sqrt(rate) * math.Pow(breadths[file][i], 4)
			sum += weights[i]
		}
		for i, r := range t.Rows {
			votes[r] += weights[i] / sum
		}
	}
	ranked := slices.SortedStableFunc(slices.Values(t.Rows), func(a, b *Row) int { return cmp.Compare(votes[b], votes[a]) })
	for _, r := range ranked {
		missing := len(targets)
		targets = slices.DeleteFunc(targets, func(b *Block) bool { return r.Count(b) > 0 })
		if len(targets) < missing || votes[r] > votes[ranked[0]]*minVotes && len(names) < chosenScenarios {
			names = append(names, r.Scenario)
		}
	}
	return t.withCorpus(names, places)
}

// withCorpus adds corpusScenario for a change of SQL. Each of its seeds runs other features, so its
// row shows little of what a sweep executes.
func (t *Table) withCorpus(names []string, places []Place) []string {
	changesSQL := slices.ContainsFunc(places, func(p Place) bool { return strings.HasPrefix(p.File, "db/sql/") })
	hasRow := slices.ContainsFunc(t.Rows, func(r *Row) bool { return r.Scenario == corpusScenario })
	if changesSQL && hasRow && !slices.Contains(names, corpusScenario) {
		return append(names, corpusScenario)
	}
	return names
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
