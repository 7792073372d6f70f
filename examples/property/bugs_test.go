package property

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
)

// TestMain keeps this project's own test suite quick: without -bug or -rapid.checks, the correct shop
// gets a few cases. A copy of the example does not need this file.
func TestMain(m *testing.M) {
	flag.Parse()
	chosen := bug != "" || os.Getenv("RAPID_CHECKS") != ""
	flag.Visit(func(f *flag.Flag) { chosen = chosen || f.Name == "rapid.checks" })
	if !chosen {
		flag.Set("rapid.checks", soak.Size("5", "2000"))
	}
	m.Run()
}

// TestBugsAreFound checks that TestShop finds each planted bug. A soak run tries ten seeds, of which
// nine must also shrink well: some failures need a second fault that moves a lease.
func TestBugsAreFound(t *testing.T) {
	soak.Slow(t)
	for _, b := range bugs {
		t.Run(string(b), func(t *testing.T) {
			var large []string
			for seed := *firstSeed; seed < *firstSeed+soak.Size(1, 10); seed++ {
				out, used := findBug(t, b, seed)
				steps, faults := strings.Count(out, "draw action"), strings.Count(out, "draw fault")
				t.Logf("seed %d: %d steps and %d faults, in %v of processor time", seed, steps, faults, used.Round(100*time.Millisecond))
				if steps > 5 || faults > 1 {
					large = append(large, out)
				}
			}
			if len(large) > 1 {
				t.Errorf("want at most 5 steps and 1 fault:\n%s", strings.Join(large, "\n"))
			}
		})
	}
}

var firstSeed = flag.Int("first-seed", 1, "the first seed of TestBugsAreFound")

// findBug runs TestShop with a bug in another process, and returns its output and processor time.
func findBug(t *testing.T, b Bug, seed int) (string, time.Duration) {
	// rapid derives the seeds of its cases by small additions, so these must be far apart.
	cmd := exec.Command(os.Args[0], "-test.run=^TestShop$", "-bug="+string(b), fmt.Sprint("-rapid.seed=", seed*1_000_000),
		"-rapid.nofailfile", "-rapid.shrinktime="+soak.Size("0s", "25s"))
	cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	output, _ := cmd.CombinedOutput() // it must fail
	out := string(output)
	if !strings.Contains(out, "[rapid] failed after") || !strings.Contains(out, "the shop has") || !strings.Contains(out, "simulate view") {
		t.Fatalf("seed %d: the bug was not found:\n%s", seed, out)
	}
	return out, cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}
