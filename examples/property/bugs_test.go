package property

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/soak"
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

// TestBugsAreFound checks that TestShop finds each planted bug. A soak run also checks the shrinking.
func TestBugsAreFound(t *testing.T) {
	soak.Slow(t)
	for _, b := range bugs {
		for seed := 1; seed <= soak.Size(1, 10); seed++ {
			t.Run(fmt.Sprint(b, "/", seed), func(t *testing.T) {
				// rapid derives the seeds of its cases by small additions, so these must be far apart.
				cmd := exec.Command(os.Args[0], "-test.run=^TestShop$", "-bug="+string(b), fmt.Sprint("-rapid.seed=", seed*1_000_000),
					"-rapid.nofailfile", "-rapid.shrinktime="+soak.Size("0s", "25s"))
				cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
				output, _ := cmd.CombinedOutput() // it must fail
				out := string(output)
				if !strings.Contains(out, "[rapid] failed after") || !strings.Contains(out, "the shop has") || !strings.Contains(out, "simulate view") {
					t.Fatalf("the bug was not found:\n%s", out)
				}
				steps, faults := strings.Count(out, "draw action"), strings.Count(out, "draw fault")
				used := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
				t.Logf("%d steps and %d faults, in %v of processor time", steps, faults, used.Round(100*time.Millisecond))
				if soak.Enabled() && (steps > 5 || faults > 1) {
					t.Errorf("want at most 5 steps and 1 fault:\n%s", out)
				}
			})
		}
	}
}
