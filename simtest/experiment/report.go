package experiment

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/sweep"
)

// ExitExpectation is the exit code of an experiment whose runs passed but whose results are not the
// expected ones.
const ExitExpectation = 8

// report is the result of a comparison or an experiment. Its JSON form is the output of -json.
type report struct {
	Name    string `json:"name"`
	Doc     string `json:"doc,omitempty"`
	Notes   string `json:"notes,omitempty"`
	Quick   string `json:"quick,omitempty"` // which variants -quick leaves out
	Exit    int    `json:"exit"`
	Outcome string `json:"outcome"`
	Command string `json:"command"`

	Runs   int      `json:"runs"`
	Reused int      `json:"reused"`
	NotRun int      `json:"not_run"`
	Twice  bool     `json:"run_twice,omitempty"`
	Shard  string   `json:"shard,omitempty"` // a shard reports no measures
	Seeds  []uint64 `json:"seeds"`           // those that every variant has measured

	Parity   *parity    `json:"parity,omitempty"` // only in a comparison
	Axes     []string   `json:"axes,omitempty"`   // only in an experiment
	Variants []*variant `json:"variants"`
	Rows     []*row     `json:"measures"`

	Expectations []finding `json:"expectations,omitempty"`
	Published    []finding `json:"published,omitempty"`
	// Caveat counts the published figures that were not reproduced. They do not change Exit.
	Caveat string `json:"caveat,omitempty"`

	Failures []sweep.Failure `json:"failures,omitempty"`
	Warnings []string        `json:"warnings,omitempty"`
	Files    []string        `json:"files,omitempty"`

	warmup       time.Duration // of a shard
	inconclusive int           // runs: see isConclusive
	hasMaxima    bool          // some measure has max-of-seeds

	timelines []string // the metrics whose series the page shows
	chart     []string // the measures and timelines of chart.svg; none in a comparison
}

// variant is one of the scenarios that are run.
type variant struct {
	Label    string          `json:"label"`
	Scenario string          `json:"scenario"`        // name or file
	Cases    []string        `json:"cases,omitempty"` // of an experiment, one label for each axis
	Real     bool            `json:"real,omitempty"`  // it runs on real nodes
	Speed    float64         `json:"speed,omitempty"` // of a core during its real runs, relative to the prices
	Outcomes map[string]int  `json:"outcomes"`        // of its runs
	Window   *measure.Period `json:"window,omitempty"`
	// Objectives is nil if the scenario has no [slo].
	Objectives *objectives `json:"objectives,omitempty"`

	sets   []*measure.Set            // by the index of the seed in report.Seeds
	values []map[measure.Key]float64 // likewise
}

// row is one measure, with an estimate for each variant. An estimate is nil without data.
type row struct {
	Name string `json:"name"`
	measure.Key
	Unit      string      `json:"unit,omitempty"`
	Estimates []*estimate `json:"estimates"`
}

// addResults records the outcome of the sweep, and the measurements of the seeds that all variants have.
func (r *report) addResults(c *sweep.Collection, o *flags.Options) {
	r.setExit(c.Exit)
	r.Runs, r.Reused, r.NotRun = len(c.Results), c.Reused, c.NotRun
	r.Twice = o.Twice
	r.Failures, r.Warnings = c.Failures, slices.Concat(r.Warnings, c.InputWarnings, c.Warnings)
	r.Seeds, r.Rows = []uint64{}, []*row{}
	bySeed := map[uint64][]*measure.Set{}
	for _, v := range r.Variants {
		v.Outcomes = map[string]int{}
		for _, result := range c.Results {
			if result.Scenario != v.Scenario {
				continue
			}
			v.Outcomes[result.Outcome]++
			if !isConclusive(result) {
				r.inconclusive++
			}
			v.Objectives = v.Objectives.with(result)
			if result.Measurements != nil {
				bySeed[result.Seed] = append(bySeed[result.Seed], result.Measurements)
			}
		}
	}
	if o.Shards > 0 {
		r.Shard = fmt.Sprintf("%d/%d", o.Shard, o.Shards)
		r.warmup = o.Measure.Warmup
		return
	}
	for _, seed := range slices.Sorted(maps.Keys(bySeed)) {
		if sets := bySeed[seed]; len(sets) == len(r.Variants) {
			r.Seeds = append(r.Seeds, seed)
			for i, v := range r.Variants {
				v.addSet(sets[i])
			}
		}
	}
	r.addWarnings(int(o.Last - o.First + 1))
	if len(r.Seeds) == 0 || r.inconclusive > 0 { // each seed is part of the figures
		r.setExit(run.Gravest(r.Exit, run.ExitVacuous))
	}
}

func (r *report) addWarnings(seeds int) {
	if len(r.Seeds) < seeds {
		r.Warnings = append(r.Warnings, fmt.Sprintf("only %d of %d seeds have measurements for every variant; the others are left out", len(r.Seeds), seeds))
	}
	if len(r.Failures) > 0 && len(r.Seeds) > 0 {
		r.Warnings = append(r.Warnings, "the figures include runs that failed a check")
	}
	if r.inconclusive > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d runs were vacuous or undecided, or left out a written fault, so they meet no objective or expectation", r.inconclusive, r.Runs))
	}
	for _, v := range r.Variants {
		var latest time.Duration
		for _, s := range v.sets {
			latest = max(latest, s.FirstAnswer)
		}
		if v.Window != nil && latest > v.Window.From+time.Second {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s: one run had its first answer at T+%v, so its set-up is part of the figures; raise -warmup", v.Label, latest.Round(100*time.Millisecond)))
		}
	}
}

func (r *report) setExit(code int) {
	switch r.Exit = code; code {
	case ExitExpectation:
		r.Outcome = "expectation failed"
	case run.ExitStopped:
		r.Outcome = "stopped"
	default:
		r.Outcome = run.Outcomes[code]
	}
}

// Headline returns the outcome with its caveat.
func (r *report) Headline() string {
	if r.Caveat == "" {
		return r.Outcome
	}
	return r.Outcome + ", but " + r.Caveat
}

func (v *variant) addSet(s *measure.Set) {
	values := map[measure.Key]float64{}
	for _, value := range s.Values {
		values[value.Key] = value.Value
	}
	v.Window, v.sets, v.values = &s.Window, append(v.sets, s), append(v.values, values)
}

// sample returns the variant's values for a key. If some seed has an additive metric, the seeds
// without it count as zero: skipping them would overstate the mean.
func (v *variant) sample(key measure.Key) sample {
	missing := math.NaN()
	has := func(values map[measure.Key]float64) bool { _, ok := values[key]; return ok }
	if m, _ := measure.Lookup(key.Metric); m.Additive && slices.ContainsFunc(v.values, has) {
		missing = 0
	}
	s := make(sample, len(v.values))
	for i, values := range v.values {
		if s[i] = missing; has(values) {
			s[i] = values[key]
		}
	}
	return s
}

// addRow adds the estimates of a measure.
func (r *report) addRow(name string, key measure.Key) *row {
	m, _ := measure.Lookup(key.Metric)
	added := &row{Name: name, Key: key, Unit: m.Unit}
	for _, v := range r.Variants {
		added.Estimates = append(added.Estimates, v.sample(key).estimate())
	}
	r.Rows = append(r.Rows, added)
	return added
}

// addMeasure adds the row of an experiment's measure.
func (r *report) addMeasure(m measureDef) *row {
	added := r.addRow(m.Name, m.key())
	for i, e := range added.Estimates {
		if m.Max && e != nil {
			e.Max = new(r.Variants[i].sample(m.key()).largest())
			r.hasMaxima = true
		}
	}
	return added
}

// measuredKeys returns the keys that some run has, ordered by operation, region and metric.
func (r *report) measuredKeys() []measure.Key {
	keys, rank := map[measure.Key]bool{}, map[string]int{}
	for _, v := range r.Variants {
		for _, values := range v.values {
			for key := range values {
				keys[key] = true
			}
		}
	}
	for i, m := range measure.Metrics() {
		rank[m.Name] = i
	}
	return slices.SortedFunc(maps.Keys(keys), func(a, b measure.Key) int {
		return cmp.Or(cmp.Compare(a.Phase, b.Phase), cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Region, b.Region),
			cmp.Compare(rank[a.Metric], rank[b.Metric]), cmp.Compare(a.Metric, b.Metric))
	})
}

// distinct returns the sorted non-empty values of one field of the keys.
func distinct(keys []measure.Key, field func(measure.Key) string) []string {
	seen := map[string]bool{}
	for _, key := range keys {
		seen[field(key)] = true
	}
	delete(seen, "")
	return slices.Sorted(maps.Keys(seen))
}

func operationOf(k measure.Key) string { return k.Operation }

func regionOf(k measure.Key) string { return k.Region }
