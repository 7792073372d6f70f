package hunt

import (
	"cmp"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/tools/change/trial"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/simtest/run"
)

// target is a hunk that gets a share of the budget, with what the runs have shown about it.
type target struct {
	hunk  int
	spent time.Duration
	// pending counts its runs that have not ended.
	pending int
	// comparing is the part of spent that went into runs without it.
	comparing time.Duration
	// same and differed count the triggering runs that kept and changed their traces without it.
	same, differed int
	// entangled is set if the other hunks do not work without it. It is then compared with the base.
	entangled bool
	sources   []*source // one for each scenario
}

// source is what a scenario does for a target.
type source struct {
	*scenarioStats
	prior    float64
	entered  int // runs that called the function, but reached no decision
	hits     []*hit
	visits   int // of its decisions, in all hits
	differed bool
}

// hit is a passing run that has triggered a target.
type hit struct {
	trial.Trial
	result   *trial.Result
	compared bool
	// differsBy is an event by which the run without the hunk has diverged, or 0.
	differsBy uint64
}

type scenarioStats struct {
	name           string
	started, ended int // runs
	used           time.Duration
}

const (
	// usualRun is the assumed processor time of a run whose scenario has had none.
	usualRun = 1500 * time.Millisecond
	// compareShare is the part of a target's time in which runs are repeated without it.
	compareShare = 0.2
	// maxStrikes limits the forks of one run.
	maxStrikes = 2
)

func (h *hunt) addTargets() {
	for _, s := range h.Scenarios {
		h.stats = append(h.stats, scenarioStats{name: s.Name})
	}
	for i, hunk := range h.Change.Hunks {
		isLastChance := i == len(h.Change.Hunks)-1 && len(h.targets) == 0
		if !hunk.CanLeaveOut() && !slices.Contains(h.Change.HunkOf, i) && !isLastChance {
			continue // it has no code, and other targets use it
		}
		t := &target{hunk: i}
		for j, s := range h.Scenarios {
			t.sources = append(t.sources, &source{scenarioStats: &h.stats[j], prior: priorOf(s, hunk.File, h.Catches)})
		}
		h.targets = append(h.targets, t)
	}
}

// priorOf returns how much a scenario's past catches recommend it for a file. Coverage alone would not show
// whether its checks notice a wrong result.
func priorOf(scenario trial.Scenario, file string, catches []table.Catch) float64 {
	isSQL := func(file string) bool { return strings.HasPrefix(file, "db/sql/") }
	if isSQL(file) && !scenario.SQL {
		return 0.01 // its nodes still run background jobs of SQL
	}
	var inFile, inPackage, inLayer float64
	for _, c := range catches {
		switch {
		case c.Scenario != scenario.Name:
		case c.File == file:
			inFile++
		case path.Dir(c.File) == path.Dir(file):
			inPackage++
		case isSQL(c.File) == isSQL(file):
			inLayer++
		}
	}
	return 1 + float64(4*math.Sqrt(inFile)) + float64(3*math.Sqrt(inPackage)) + math.Sqrt(inLayer)
}

// next returns the next task of a job, or nil if the search has ended.
func (h *hunt) next() func() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.Used >= h.Budget || h.Failure != nil || h.Regression != nil || h.err != nil {
		return nil
	}
	t := slices.MinFunc(h.targets, func(a, b *target) int { return cmp.Compare(a.load(), b.load()) })
	task := h.nextComparison(t)
	if task == nil {
		x := h.nextTrial(t)
		task = func() error { return h.try(t, x) }
	}
	t.pending++
	return func() error {
		defer h.update(func() { t.pending-- })
		return task()
	}
}

// load returns the target's time in relation to its share. A hunk that changes no run is probably a refactoring.
func (t *target) load() float64 {
	share := 1 / float64(1+t.same)
	if t.differed > 0 {
		share = 2
	}
	return (t.spent + time.Duration(1+t.pending)*usualRun).Seconds() / share
}

// nextTrial returns a fresh seed of the most promising scenario, or a future of one of its runs.
func (h *hunt) nextTrial(t *target) trial.Trial {
	var runs, hits, logVisits float64
	for _, s := range t.sources {
		runs, hits = runs+float64(s.ended), hits+float64(len(s.hits))
		logVisits += float64(float64(len(s.hits)) * s.logVisits())
	}
	usualRate, usualVisits := (hits+0.5)/(runs+1), logVisits/max(hits, 1)
	// The search for more scenarios with a rare trigger must leave time for those that have it.
	sources := t.sources
	if hits > 0 && h.rng.Float64() < 0.6-usualRate {
		sources = slices.DeleteFunc(slices.Clone(sources), func(s *source) bool { return len(s.hits) == 0 })
	}
	s := slices.MaxFunc(sources, func(a, b *source) int {
		return cmp.Compare(a.promise(usualRate, usualVisits), b.promise(usualRate, usualVisits))
	})
	s.started++
	// The rarer the trigger, the more a run that has it is worth continuing.
	if len(s.hits) > 0 && h.rng.Float64() > max(0.25, 0.7*usualRate) {
		if x, ok := h.futureOf(t, s.hits[h.rng.IntN(len(s.hits))]); ok {
			return x
		}
	}
	return trial.Trial{Scenario: s.name, Seed: h.Seed + uint64(s.started-1)}
}

// logVisits returns the logarithm of the visits in a run that triggers the target.
func (s *source) logVisits() float64 {
	return math.Log1p(float64(s.visits) / float64(max(len(s.hits), 1)))
}

// promise returns the expected worth of a scenario's next processor second. Most scenarios that can find a bug
// do so in their first few runs. So it falls quickly, and the seeds spread over all that trigger the change.
// The arguments are the share of all runs that trigger it, and their mean logVisits.
func (s *source) promise(usualRate, usualVisits float64) float64 {
	const entryWorth = 0.1 // another seed may take the branch
	rate := (float64(len(s.hits)) + float64(entryWorth*float64(s.entered)) + usualRate/2) / (float64(s.ended) + 0.5)
	if len(s.hits) > 0 { // many visits count for little, since a benchmark repeats one situation
		rate *= math.Exp((s.logVisits() - usualVisits) / 4)
	}
	if s.differed {
		rate *= 2
	}
	cost := (s.used + usualRun).Seconds() / float64(s.ended+1)
	return s.prior * rate / (cost * math.Pow(float64(s.started+1), 1.5))
}

// futureOf returns a run that equals a hit up to one of its triggers. It prefers the trigger at which the old code
// decides differently, and else the rarest decisions.
func (h *hunt) futureOf(t *target, parent *hit) (trial.Trial, bool) {
	var chosen trial.Trigger
	best, atDivergence := 0.0, parent.differsBy > 0 && h.rng.IntN(2) == 0
	for _, x := range parent.result.Triggers {
		if h.Change.HunkOf[x.Decision] != t.hunk || x.Node == "" {
			continue
		}
		// The largest of these draws picks each trigger in inverse proportion to its decision's runs.
		score := math.Pow(h.rng.Float64(), float64(h.Reached[x.Decision])/float64(h.Runs))
		if atDivergence && x.Event <= parent.differsBy {
			score = 1 + float64(x.Event)
		}
		if score > best {
			chosen, best = x, score
		}
	}
	x := parent.Trial
	x.Strikes = slices.DeleteFunc(slices.Clone(x.Strikes), func(s run.Strike) bool { return s.At >= chosen.At })
	x.Strikes = append(x.Strikes, run.Strike{Seed: h.rng.Uint64N(1 << 32), At: chosen.At, Node: chosen.Node, Range: chosen.Range})
	return x, best > 0 && len(x.Strikes) <= maxStrikes
}

// learn records a run of the whole change. It counts for all targets.
func (h *hunt) learn(x trial.Trial, r *trial.Result) {
	scenario := slices.IndexFunc(h.Scenarios, func(s trial.Scenario) bool { return s.Name == x.Scenario })
	stats := &h.stats[scenario]
	stats.ended, stats.used, h.Runs = stats.ended+1, stats.used+r.CPU, h.Runs+1
	if len(x.Strikes) > 0 {
		h.Futures++
	}
	if r.Exit != run.ExitOK && !r.Failed() {
		h.Unjudged++
	}
	seen := map[int]bool{}
	for _, trigger := range r.Triggers {
		if !seen[trigger.Decision] {
			seen[trigger.Decision] = true
			h.Reached[trigger.Decision]++
		}
	}
	triggersAny := false
	for _, t := range h.targets {
		s := t.sources[scenario]
		if h.isTriggered(t.hunk, r) {
			if triggersAny = true; !r.Failed() {
				s.hits, s.visits = append(s.hits, &hit{Trial: x, result: r}), s.visits+h.visitsOf(t.hunk, r)
			}
		} else if slices.Contains(r.Entered, t.hunk) {
			s.entered++
		}
	}
	if triggersAny {
		h.Triggering[x.Scenario]++
	}
}
