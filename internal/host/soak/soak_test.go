package soak

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"pgregory.net/rapid"
)

func TestSkips(t *testing.T) {
	defer flag.Set("test.short", fmt.Sprint(testing.Short()))
	runs := func(marker func(testing.TB)) (ran bool) {
		recorder := &skipRecorder{TB: t}
		marker(recorder)
		return !recorder.skipped
	}
	for _, c := range []struct {
		short, soak string
		slow, only  bool
	}{{"true", "", false, false}, {"true", "1", false, false}, {"false", "", true, false}, {"false", "1", true, true}} {
		if err := flag.Set("test.short", c.short); err != nil {
			t.Fatal(err)
		}
		t.Setenv(Variable, c.soak)
		if slow, only := runs(Slow), runs(Only); slow != c.slow || only != c.only {
			t.Errorf("%+v: Slow runs: %t, Only runs: %t", c, slow, only)
		}
	}
}

// skipRecorder keeps these skips out of CI's list of skipped tests.
type skipRecorder struct {
	testing.TB
	skipped bool
}

func (r *skipRecorder) Skip(...any)          { r.skipped = true }
func (r *skipRecorder) Skipf(string, ...any) { r.skipped = true }

func TestSizes(t *testing.T) {
	count := func(t *testing.T) (n int) {
		rapid.Check(t, func(*rapid.T) { n++ })
		return n
	}
	all := count(t)
	t.Setenv("RAPID_CHECKS", "")
	t.Run("quick", func(t *testing.T) {
		t.Setenv(Variable, "")
		QuickChecks(t, 10)
		if n := count(t); n > 10 || Size(1, 2) != 1 || Sampled(1, 2) || !Sampled(2, 2) {
			t.Errorf("%d checks, size %d, case 1 of every 2 runs: %t", n, Size(1, 2), Sampled(1, 2))
		}
	})
	t.Run("full", func(t *testing.T) {
		t.Setenv(Variable, "1")
		QuickChecks(t, 10)
		if n := count(t); n != all || Size(1, 2) != 2 || !Sampled(1, 2) {
			t.Errorf("%d of %d checks, size %d, case 1 of every 2 runs: %t", n, all, Size(1, 2), Sampled(1, 2))
		}
	})
}

func TestRapidIsSeeded(t *testing.T) {
	seed := flag.Lookup("rapid.seed")
	_, chosen := os.LookupEnv("RAPID_SEED")
	flag.Visit(func(f *flag.Flag) { chosen = chosen || f == seed })
	if got := seed.Value.String(); !chosen && (got == "1") == Enabled() {
		t.Errorf("the seed is %s, and the soak run is %v", got, Enabled())
	}
}
