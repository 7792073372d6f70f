package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"simulacrum/internal/host/status"
	"simulacrum/internal/tools/coverage/table"
)

// Config is one measurement.
type Config struct {
	Root, Package string // the module, and its command to build
	Out           string // where results are kept
	From          string // passed to the command's -from
	Seeds         int    // seeds in a block
	Blocks        int    // disjoint blocks, each swept to its first catch
	Jobs          int
	Timeout       time.Duration  // of one run, in wall time
	Budget        time.Duration  // of processor time for a block; 0: none
	CheckOnly     bool           // type-check the patches, and run nothing
	TestsOnly     bool           // run the tests that patches name, and no sweeps
	Search        bool           // compare -search with fresh seeds
	SweepsOnly    bool           // run no tests; with Recheck, stop after the sweep
	Recheck       bool           // measure keep and recheck
	Record        bool           // write the catches into the patches
	List          bool           // only print the headers
	Choice        scenarioChoice // of the scenarios to sweep
	Contributions bool           // report what each scenario adds to the others
	Log           io.Writer      // for renewals of the coverage table
	Progress      io.Writer      // nil: none

	Shard, Shards int // this part of so many; 0 parts: all patches

	// Of -auto.
	Packages     []string // to mutate
	TestPackages []string // whose tests run after those of the mutated package
	Scenarios    []string // to sweep
	Sample       int      // number of mutants
	Seed         uint64   // of the sample
	Conditions   bool     // force conditions, and run only tests
	Diff         string   // with Conditions, the commit since which their lines have changed
}

// Score is what the sweep of one mutant gave.
type Score struct {
	Mutant
	Broken  error // the patch does not apply or build, or a run is a usage error
	Notes   []string
	Swept   []string // the scenarios
	Blocks  []Block
	Failed  []FailedTest // tests that noticed
	Silent  []TestRun    // those that the patch names and that passed
	Elapsed time.Duration
	built   bool

	// Of an automatic mutant.
	ExecutingTests int           `json:",omitempty"` // tests that executed the mutated code
	SlowTests      []string      `json:",omitempty"` // timed out, but too slow without the mutant to count
	TestCPU        time.Duration `json:",omitempty"`
}

// Lab builds and sweeps. Its scratch directory holds patched files and binaries
// and goes with Close.
type Lab struct {
	Config
	scratch  string
	baseline *Runs        // of the unpatched build; nil unless the lab sweeps
	types    *typeChecker // for CheckOnly
	// unpatched are the tests that fail without a patch, of those that were asked for.
	unpatched map[TestRun][]string
	switched  map[string]Binary            // by the IDs of the mutants that share one build
	testBins  map[string]string            // of the switched source, by package
	suites    map[string]*suite            // by package
	unusable  []string                     // tests of the suites that do not pass without a mutant
	testCPU   time.Duration                // used by the suites
	sourceSum []byte                       // see sourceHash
	coverage  func() (*table.Table, error) // opens the table once
}

// NewLab returns a lab. For sweeps it builds the command without any patch, so that a later failure
// can be attributed to a patch.
func NewLab(c Config) (*Lab, error) {
	scratch, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return nil, err
	}
	l := &Lab{Config: c, scratch: scratch, unpatched: map[TestRun][]string{}, testBins: map[string]string{}, suites: map[string]*suite{}}
	l.coverage = sync.OnceValues(c.openCoverage)
	switch {
	case c.CheckOnly:
		l.types, err = newTypeChecker(c.Root, c.Package)
	case !c.TestsOnly && !c.Recheck: // -recheck uses its switched build as the baseline
		var bin Binary
		if bin, err = c.build(c.Root, scratch, "unpatched", nil); err == nil {
			l.baseline, err = OpenRuns(bin, c.runsFolder(), scratch, c.Timeout)
		}
	}
	if err != nil {
		os.RemoveAll(scratch)
		return nil, fmt.Errorf("%s without a patch: %w", c.Package, err)
	}
	return l, nil
}

// Close removes the scratch directory.
func (l *Lab) Close() (err error) {
	if l.baseline != nil {
		err = l.baseline.Close()
	}
	return cmp.Or(err, os.RemoveAll(l.scratch))
}

func (l *Lab) say(format string, args ...any) {
	if l.Progress != nil {
		fmt.Fprintf(l.Progress, format+"\n", args...)
	}
}

// Measure patches, builds and sweeps one mutant.
func (l *Lab) Measure(m Mutant) Score {
	defer status.Begin("testing mutant " + m.ID).End()
	start := time.Now()
	s := Score{Mutant: m}
	s.Broken = l.measure(&s)
	s.Elapsed = time.Since(start)
	return s
}

// measure fills in a score: by checking the patch with -check, and otherwise by its sweeps and tests.
func (l *Lab) measure(s *Score) error {
	if s.generated != nil {
		return l.measureGenerated(s)
	}
	for _, r := range s.Tests {
		if err := r.exist(l.Root); err != nil {
			return fmt.Errorf("%s: %w", s.File, err)
		}
	}
	dir, err := os.MkdirTemp(l.scratch, "patch")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	replace, notes, err := s.Overlay(l.Root, dir)
	s.Notes = notes
	if err != nil {
		return err
	}
	if l.CheckOnly {
		if err := l.types.check(replace); err != nil {
			return fmt.Errorf("%s: %w", s.File, err)
		}
		if err := l.checkProbe(s.Mutant, dir); err != nil {
			return fmt.Errorf("%s: %w", s.File, err)
		}
		s.built = true
		return nil
	}
	if !s.isSwept() && len(s.Tests) == 0 {
		return fmt.Errorf("%s: there is nothing to run: it names no scenarios or tests, and these flags do not use the coverage table", s.File)
	}
	if s.isSwept() {
		if err := l.sweep(s, dir, replace); err != nil {
			return err
		}
	}
	return l.test(s, dir, replace)
}

// sweep builds the patched command and runs the mutant's scenarios.
func (l *Lab) sweep(s *Score, dir string, replace map[string]string) error {
	bin, shared := l.switched[s.ID]
	if !shared {
		var err error
		if bin, err = l.build(l.Root, dir, "patched", replace); err != nil {
			return fmt.Errorf("%s: %w", s.File, err)
		}
	}
	if bin.Hash == l.baseline.bin.Hash {
		return fmt.Errorf("%s: the patched build is the same as the unpatched: the change is not in %s", s.File, l.Package)
	}
	runs, err := OpenRuns(bin, l.runsFolder(), l.scratch, l.Timeout)
	if err != nil {
		return err
	}
	defer runs.Close()
	var shares weights
	s.Swept, shares, err = l.scenarios(s.Mutant, runs)
	if err != nil {
		return err
	}
	l.say("%s: sweeping %s", s.ID, strings.Join(s.Swept, ", "))
	counts := l.counts(s.Control)
	if s.generated != nil {
		counts = l.killsGenerated
	}
	for i := range l.Blocks {
		b, err := SweepBlock(runs, s.Swept, shares, uint64(1+i*l.Seeds), l.Seeds, l.Jobs, l.Budget, counts)
		if err != nil {
			return err
		}
		l.say("%s: block %d of %d: %s", s.ID, i+1, l.Blocks, b)
		s.Blocks = append(s.Blocks, b)
		if s.Control && b.First != nil {
			break
		}
	}
	return nil
}

// counts accepts a catch when the unpatched build passes the same trial: one that
// was killed, undecided or vacuous there does not show that the patch is to blame. Of
// a control, only safety matters, and it is flagged unless the unpatched build is, too.
func (l *Lab) counts(control bool) confirm {
	return func(o Outcome) (bool, error) {
		if !o.Caught() || control && o.Exit != exitSafety {
			return false, nil
		}
		plain, err := l.baseline.Run(o.Trial)
		if control {
			return err == nil && !plain.Caught(), err
		}
		return err == nil && plain.Exit == exitOK, err
	}
}

// String tells how the block ended.
func (b Block) String() string {
	if b.First == nil {
		return fmt.Sprintf("not caught in %d runs", b.Tried)
	}
	return fmt.Sprintf("caught by %s in %s -seed %d, run %d", b.First.symptom(), b.First.Scenario, b.First.Seed, b.Tried)
}

// Caught reports whether every block caught it.
func (s Score) Caught() bool {
	for _, b := range s.Blocks {
		if b.First == nil {
			return false
		}
	}
	return len(s.Blocks) > 0
}

// Flagged reports whether any block did.
func (s Score) Flagged() bool {
	return slices.ContainsFunc(s.Blocks, func(b Block) bool { return b.First != nil })
}

// AsExpected reports whether a mutant was caught at all, and by all tests that its patch
// names, or a control by nothing.
func (s Score) AsExpected() bool {
	return s.Broken == nil && (s.Flagged() || len(s.Failed) > 0) != s.Control && len(s.Silent) == 0
}

// median is the middle of the depths of the catching blocks, 0 if there is none.
func (s Score) median() uint64 {
	var depths []uint64
	for _, b := range s.Blocks {
		if b.First != nil {
			depths = append(depths, b.Depth)
		}
	}
	if len(depths) == 0 {
		return 0
	}
	slices.Sort(depths)
	return depths[len(depths)/2]
}

// verdict is the table's third column.
func (s Score) verdict() string {
	switch {
	case s.Broken != nil:
		return "ERROR"
	case s.built && len(s.Blocks) == 0:
		return "builds"
	case s.Control && s.Flagged():
		return "FLAGGED"
	case s.Control:
		return "control ok"
	case s.Caught(), !s.Flagged() && len(s.Failed) > 0:
		return "caught"
	case s.Flagged():
		n := 0
		for _, b := range s.Blocks {
			if b.First != nil {
				n++
			}
		}
		return fmt.Sprintf("caught %d/%d", n, len(s.Blocks))
	}
	return "NOT CAUGHT"
}

// by lists the checks that caught it first in some block, and marks those that
// the patch does not expect, and then the tests.
func (s Score) by() string {
	names := s.checks(func(c string) string {
		if len(s.Checks) > 0 && !slices.Contains(s.Checks, c) {
			return c + " (unexpected)"
		}
		return c
	})
	for _, f := range s.Failed {
		names = append(names, f.String())
	}
	return strings.Join(names, ", ")
}

// checks lists those that caught it first in some block, as say writes them.
func (s Score) checks(say func(string) string) (names []string) {
	for _, b := range s.Blocks {
		if b.First == nil {
			continue
		}
		for _, c := range b.First.Checks {
			if c = say(c); !slices.Contains(names, c) {
				names = append(names, c)
			}
		}
	}
	return names
}

// catchingScenarios returns the scenarios that made the first catch of a block, or "-".
func (s Score) catchingScenarios() string {
	var names []string
	for _, b := range s.Blocks {
		if b.First != nil && !slices.Contains(names, b.First.Scenario) {
			names = append(names, b.First.Scenario)
		}
	}
	return cmp.Or(strings.Join(names, ", "), "-")
}

// PrintTable writes one line a score, and below it what a person must know about
// those that are not as expected.
func PrintTable(w io.Writer, scores []Score) error {
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "id\trule\tresult\tby\tfirst seed\tmedian\truns\tscenario\tcpu\twall")
	for _, s := range scores {
		first, median := "-", "-"
		if b := slices.IndexFunc(s.Blocks, func(b Block) bool { return b.First != nil }); b >= 0 {
			first, median = fmt.Sprint(s.Blocks[b].First.Seed), fmt.Sprint(s.median())
		} else if len(s.Blocks) > 0 && !s.Control {
			median = fmt.Sprintf(">%d", s.Blocks[0].Depth)
		}
		tried := 0
		for _, b := range s.Blocks {
			tried += b.Tried
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%d\t%s\t%v\t%v\n", s.ID, s.Rule, s.verdict(), cmp.Or(s.by(), "-"), first, median, tried,
			s.catchingScenarios(), s.cost().Round(100*time.Millisecond), s.Elapsed.Round(100*time.Millisecond))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	printMedianCost(w, scores)
	for _, s := range scores {
		s.explain(w)
	}
	return nil
}

func (s Score) explain(w io.Writer) {
	if s.Broken != nil {
		fmt.Fprintf(w, "\n%s: %v\n", s.ID, s.Broken)
	}
	if s.byCoverage && len(s.Blocks) > 0 && !s.Flagged() && !s.Control {
		fmt.Fprintf(w, "\n%s: survived %s\n", s.ID, strings.Join(s.Swept, ", "))
	}
	for _, r := range s.Silent {
		fmt.Fprintf(w, "\n%s: %s passes with the patch, which names it\n", s.ID, r)
	}
	for _, n := range s.Notes {
		fmt.Fprintf(w, "\n%s: note: %s\n", s.ID, n)
	}
	var errs, doubts []Outcome
	for _, b := range s.Blocks {
		errs, doubts = append(errs, b.Errors...), append(doubts, b.Doubts...)
	}
	if len(errs) > 0 {
		o := errs[0]
		fmt.Fprintf(w, "\n%s: %d runs ended without a verdict, the first is %s -seed %d, exit %d: %s\n", s.ID, len(errs), o.Scenario, o.Seed, o.Exit, o.Error)
	}
	if len(doubts) > 0 && !s.Control {
		o := doubts[0]
		fmt.Fprintf(w, "\n%s: %d catches do not count, because the unpatched build does not pass there; the first is %s -seed %d\n", s.ID, len(doubts), o.Scenario, o.Seed)
	}
	if s.Broken == nil && s.Control && s.Flagged() {
		fmt.Fprintf(w, "\n%s: a control was flagged: a check objects to what is safe\n", s.ID)
	}
}
