package sweep

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"simulacrum/simtest/run"
)

// blocks keeps a summary a block, with the first failure of each kind: what ten million runs
// gave is read within seconds. Runs of a block that is not complete are in the journal.
type blocks struct {
	trials  *trials
	out     *file
	journal *journal       // nil in a shard, which makes one block after the other
	whole   map[int]string // traces, by number
	parts   map[int]*part  // that are not complete
	total   *summary       // of the whole ones
	firsts  firsts
	again   map[trial]*run.Result // failures that have written their reports
	runs    int
	differs []string
}

// part is a block of which some runs are made.
type part struct {
	summary *summary
	firsts  firsts
	traces  [blockSeeds]string
	seen    [blockSeeds]bool
	runs    int
}

func newBlocks(t *trials, out *file, j *journal) *blocks {
	return &blocks{trials: t, out: out, journal: j, whole: map[int]string{}, parts: map[int]*part{}, total: &summary{}, firsts: firsts{}, again: map[trial]*run.Result{}}
}

func (b *blocks) read(l *line, file string) {
	switch {
	case l.isRun():
		i := b.trials.blockOf(*l.Trial)
		b.journal.found(file, i)
		if i < b.trials.from || i >= b.trials.to {
			return
		}
		if !l.Bare && l.Result.Exit != run.ExitOK {
			b.again[*l.Trial] = l.Result
		}
		if b.whole[i] == "" {
			b.count(i, l.Result)
		}
	case l.Block != nil && l.Summary != nil:
		i := b.trials.blockOf(trial{l.Block.Scenario, l.Block.First, l.Block.Options})
		if i < b.trials.from || i >= b.trials.to || b.trials.block(i) != *l.Block || l.Summary.Runs != l.Block.size() || l.Summary.Traces == "" {
			return
		}
		if was := b.whole[i]; was != "" {
			if was != l.Summary.Traces {
				b.differs = append(b.differs, differing(*l.Block, was, l.Summary.Traces))
			}
			return
		}
		if p := b.parts[i]; p != nil {
			b.runs -= p.runs
			delete(b.parts, i)
		}
		b.runs += l.Summary.Runs
		b.finish(i, l.Summary, l.Failures)
	}
}

// count adds a run to its block, unless it is there already.
func (b *blocks) count(i int, r *run.Result) *part {
	s := b.trials.block(i)
	p := b.parts[i]
	if p == nil {
		p = &part{summary: &summary{}, firsts: firsts{}}
		b.parts[i] = p
	}
	at := r.Seed - s.First
	if p.seen[at] {
		if was := p.traces[at]; differ(&run.Result{Trace: was}, r) {
			b.differs = append(b.differs, differing(span{s.Scenario, r.Seed, r.Seed, s.Options}, was, r.Trace))
		}
		return p
	}
	p.seen[at], p.traces[at] = true, r.Trace
	p.runs++
	b.runs++
	p.summary.add(r)
	p.firsts.add(brief(r))
	return p
}

// brief leaves out of a failure what its repetition tells again.
func brief(r *run.Result) *run.Result {
	if r.Exit == run.ExitOK {
		return r
	}
	short := *r
	short.Topology, short.RoundTrips, short.Faults, short.Operations, short.Figures, short.Ranges, short.Unreached = "", nil, nil, nil, nil, nil, nil
	short.Goals, short.Coverage = nil, nil
	short.Design, short.Exposures, short.Sketch, short.Chart, short.Parameters = nil, nil, nil, nil, nil
	short.Verdicts = slices.Clone(r.Verdicts)
	for i := range short.Verdicts {
		d := short.Verdicts[i].Details
		short.Verdicts[i].Details = d[:min(1, len(d))]
	}
	return &short
}

// finish counts a block that is complete.
func (b *blocks) finish(i int, sum *summary, failures []*run.Result) {
	b.whole[i] = sum.Traces
	b.total.merge(sum)
	for _, r := range failures {
		b.firsts.add(r)
	}
}

// ready finishes the blocks whose runs were all read singly.
func (b *blocks) ready() error {
	if b.out == nil {
		return nil
	}
	for _, i := range slices.Sorted(maps.Keys(b.parts)) {
		if err := b.complete(i); err != nil {
			return err
		}
	}
	for i := range b.whole {
		if err := b.journal.finished(i); err != nil {
			return err
		}
	}
	return nil
}

// complete keeps a block if all its runs are made.
func (b *blocks) complete(i int) error {
	p, s := b.parts[i], b.trials.block(i)
	if p.runs < s.size() {
		return nil
	}
	p.summary.Outcome, p.summary.Traces = run.Outcomes[p.summary.Exit], p.digest(s)
	failures := p.firsts.list(b.trials.scenarios)
	delete(b.parts, i)
	b.finish(i, p.summary, failures)
	if err := b.out.write(&line{Block: &s, Summary: p.summary, Failures: failures}); err != nil {
		return err
	}
	return b.journal.finished(i)
}

// digest is over the traces of a block's runs, as that of a sweep of them.
func (p *part) digest(s span) string {
	h := fnv.New64a()
	for at, seen := range p.seen {
		if seen {
			fmt.Fprintf(h, "%s %d %s\n", s.Scenario, s.First+uint64(at), p.traces[at])
		}
	}
	return fmt.Sprintf("%016x", h.Sum64())
}

func (b *blocks) has(t trial) bool {
	i := b.trials.blockOf(t)
	if b.whole[i] != "" {
		return true
	}
	p := b.parts[i]
	return p != nil && p.seen[t.Seed-b.trials.block(i).First]
}

func (b *blocks) made() int { return b.runs }

func (b *blocks) put(t trial, r *run.Result, keep bool) error {
	i := b.trials.blockOf(t)
	if keep && b.journal != nil {
		if err := b.journal.write(&line{Trial: &t, Result: r, Bare: true}, i); err != nil {
			return err
		}
	}
	b.count(i, r)
	return b.complete(i)
}

func (b *blocks) reported(t trial) bool { return b.again[t] != nil }

func (b *blocks) repeat(t trial, r *run.Result) error {
	b.again[t] = r
	if r.Unwritten != "" {
		return nil
	}
	return b.out.write(&line{Trial: &t, Result: r})
}

// summary sums up the whole blocks and the others. Its traces are those of all blocks, in
// order.
func (b *blocks) summary() *summary {
	sum, all := &summary{}, maps.Clone(b.firsts)
	sum.merge(b.total)
	traces := maps.Clone(b.whole)
	for _, i := range slices.Sorted(maps.Keys(b.parts)) {
		p := b.parts[i]
		sum.merge(p.summary)
		traces[i] = p.digest(b.trials.block(i))
		for _, r := range p.firsts {
			all.add(r)
		}
	}
	h, n := fnv.New64a(), len(b.trials.scenarios)
	for _, i := range slices.SortedFunc(maps.Keys(traces), func(x, y int) int { return cmp.Or(x%n-y%n, x-y) }) {
		s := b.trials.block(i)
		fmt.Fprintf(h, "%s %d-%d %s\n", s.Scenario, s.First, s.Last, traces[i])
	}
	sum.Traces, sum.Differing = fmt.Sprintf("%016x", h.Sum64()), slices.Clone(b.differs)
	slices.SortFunc(sum.Scenarios, func(x, y tally) int {
		return slices.Index(b.trials.scenarios, x.Scenario) - slices.Index(b.trials.scenarios, y.Scenario)
	})
	for _, r := range all.list(b.trials.scenarios) {
		if again := b.again[trial{r.Scenario, r.Seed, b.trials.print(r.Scenario)}]; again != nil {
			r = again
			sum.Exit = run.Gravest(sum.Exit, r.Exit)
			sum.ExitWithoutFindings = run.Gravest(sum.ExitWithoutFindings, r.ExitWithoutFindings())
		}
		sum.failures = append(sum.failures, r)
	}
	return sum
}

func (b *blocks) spans(scenario string) []span {
	var list []span
	for i := range b.whole {
		if s := b.trials.block(i); s.Scenario == scenario {
			list = append(list, s)
		}
	}
	return list
}

func (b *blocks) Close() error {
	if b.out == nil {
		return nil
	}
	return errors.Join(b.out.Close(), b.journal.Close())
}
