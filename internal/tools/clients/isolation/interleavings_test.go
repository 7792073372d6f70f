package isolation

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/base/reduce"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/suites"
)

var (
	firstSeed     = flag.Uint64("seed", 1, "the seed of the first interleaving")
	interleavings = flag.Uint64("interleavings", soak.Size[uint64](60, 5000), "compare this many interleavings with PostgreSQL")
	kinds         = flag.String("kinds", strings.Join(statementKinds, ","), "the kinds of statements in interleavings")
	maxReports    = flag.Int("differences", 10, "stop after this many unlisted differences")
	showListed    = flag.Bool("listed", false, "also print the listed differences")
)

// Verdicts that are not the name of a listed difference.
const (
	agree  = "agree"
	differ = "differ"
)

// comparison is the runs of a script on both databases.
type comparison struct {
	ours, theirs transcript
	at           int // the first event that differs
	verdict      string
}

func compare(ours, theirs transcript) comparison {
	c := comparison{ours: ours, theirs: theirs, verdict: agree}
	for i := range min(len(ours), len(theirs)) {
		switch a, b := ours[i], theirs[i]; {
		case a.String() == b.String():
		case a.results == b.results && sameHolders(&a.waits, &b.waits):
			c.at, c.verdict = i, otherBlocker
		default:
			c.at = i
			c.verdict = listedDifference(c)
			return c
		}
	}
	return c
}

func (c comparison) String() string {
	return fmt.Sprintf("%s--- ours\n%s\n--- PostgreSQL\n%s", c.theirs[:c.at], c.ours[c.at], c.theirs[c.at])
}

// pair is the two databases.
type pair struct {
	ours   *simulated
	theirs *reference
}

// run compares the runs of a script.
func (p pair) run(t *testing.T, s script) comparison {
	ours := play(t, p.ours, s)
	c := p.judge(t, ours, s)
	if c.verdict == differ && locksTables(s) {
		p.theirs.rewrite = lockRelatedTables
		defer func() { p.theirs.rewrite = nil }()
		if p.judge(t, ours, s).verdict != differ {
			c.verdict = earlyTableLocks
		}
	}
	return c
}

// judge compares our run with PostgreSQL's. On a busy machine PostgreSQL can look for a deadlock late,
// and then chooses another victim, so a difference must persist with longer pauses.
func (p pair) judge(t *testing.T, ours transcript, s script) comparison {
	c := compare(ours, play(t, p.theirs, s))
	if c.verdict != agree && c.verdict != otherBlocker && strings.Contains(c.theirs.String(), deadlock) {
		defer func(usual time.Duration) { p.theirs.patience = usual }(p.theirs.patience)
		p.theirs.patience *= 20
		c = compare(ours, play(t, p.theirs, s))
	}
	return c
}

// reduce returns the comparison of a shorter script that still has an unlisted difference.
func (p pair) reduce(t *testing.T, s script, c comparison) comparison {
	reduce.List(s.steps, func(shorter []step) bool {
		next := p.run(t, script{s.setup, s.final, shorter})
		if next.verdict == differ {
			c = next
		}
		return next.verdict == differ
	})
	return c
}

// seedsPerCluster bounds the old row versions that scans must pass.
const seedsPerCluster = 50

// nodesFor returns the size of a seed's cluster. Three nodes take several times as long as one.
func nodesFor(seed uint64) int {
	if seed/seedsPerCluster%4 == 0 {
		return 3
	}
	return 1
}

func TestInterleavings(t *testing.T) {
	soak.Slow(t)
	allowed := strings.Split(*kinds, ",")
	for _, kind := range allowed {
		if !slices.Contains(statementKinds, kind) {
			t.Fatalf("-kinds: %q is not one of %v", kind, slices.Compact(slices.Clone(statementKinds)))
		}
	}
	theirs := newReference(t)
	theirs.control(generatedSchema)
	verdicts, seen := map[string]int{}, map[string]int{}
	for seed, end := *firstSeed, *firstSeed+*interleavings; seed < end && verdicts[differ] < *maxReports; {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p := pair{newSimulated(t, nodesFor(seed)), theirs}
			p.ours.control(generatedSchema)
			theirs.control("VACUUM t, cascading, restricting")
			for last := min(end, seed-seed%seedsPerCluster+seedsPerCluster); seed < last && verdicts[differ] < *maxReports; {
				s := generate(seed, allowed)
				seed++
				verdicts[differ]++ // stays if the run hangs
				c := p.run(t, s)
				verdicts[differ]--
				verdicts[c.verdict]++
				countOutcomes(seen, c.theirs)
				if c.verdict == differ {
					t.Errorf("-seed %d, reduced:\n%s", seed-1, p.reduce(t, s, c))
				} else if c.verdict != agree && *showListed {
					t.Logf("-seed %d, %s:\n%s", seed-1, c.verdict, c)
				}
			}
		})
	}
	for _, verdict := range slices.Sorted(maps.Keys(verdicts)) {
		t.Logf("%6d %s", verdicts[verdict], verdict)
	}
	t.Logf("interleavings with each outcome in PostgreSQL: %v", seen)
	if *interleavings >= 50 && seen["waits"] == 0 {
		t.Error("no session ever waited")
	}
}

var outcome = regexp.MustCompile(`waits|ERROR \w+`)

func countOutcomes(counts map[string]int, run transcript) {
	for _, o := range slices.Compact(slices.Sorted(slices.Values(outcome.FindAllString(run.String(), -1)))) {
		counts[o]++
	}
}

// TestHermitage runs the cases at READ COMMITTED and REPEATABLE READ. A line has statements and a
// comment that names their session.
func TestHermitage(t *testing.T) {
	soak.Slow(t)
	text, err := os.ReadFile(suites.Path(t, "isolation/hermitage-postgres.md"))
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(string(text), -1)
	line := regexp.MustCompile(`(?m)^(.*;) +-- (?:T(\d))?`)
	p, cases := pair{newSimulated(t, 3), newReference(t)}, 0
	for _, block := range blocks {
		s := script{setup: "DROP TABLE IF EXISTS test; " + blocks[0][1], final: "SELECT * FROM test"}
		for _, m := range line.FindAllStringSubmatch(block[1], -1) {
			s.steps = append(s.steps, step{strings.Index("0123", m[2]), m[1]})
		}
		if len(s.steps) == 0 || strings.Contains(block[1], "serializable") {
			continue
		}
		cases++
		if c := p.run(t, s); c.verdict != agree {
			t.Errorf("case %d:\n%s", cases, c)
		}
	}
	if t.Logf("%d cases", cases); cases == 0 {
		t.Error("the file has no cases")
	}
}
