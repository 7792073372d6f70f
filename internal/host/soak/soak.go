// Package soak selects the size of randomized and exhaustive tests. A plain go test runs a quick
// sample of each. With SIMULACRUM_SOAK=1, which the nightly workflow sets, they run in full.
// With -short, the tests that call [Slow] are skipped.
//
// Outside of a soak run, rapid's properties get the same values each time, so that only a change of
// the code can make them fail. RAPID_SEED=0 or -rapid.seed=0 draws new ones.
package soak

import (
	"flag"
	"os"
	"os/exec"
	"strconv"
	"testing"

	_ "pgregory.net/rapid" // defines its flags before init runs
)

func init() {
	if _, chosen := os.LookupEnv("RAPID_SEED"); chosen || Enabled() {
		return
	}
	// The command line is parsed later, so -rapid.seed overrides this.
	if err := flag.Lookup("rapid.seed").Value.Set("1"); err != nil {
		panic(err)
	}
}

// Variable is the environment variable that selects the full sizes if it is not empty.
const Variable = "SIMULACRUM_SOAK"

// Enabled reports whether tests run at their full sizes.
func Enabled() bool { return os.Getenv(Variable) != "" }

// Slow skips a test under go test -short. A test calls it if it takes more than about a quarter of
// a second of processor time, unless it is the main test of its package.
func Slow(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs without -short")
	}
}

// Only skips a test except in a soak run. It is for tests that have no quick size, such as those
// that build an old commit.
func Only(t testing.TB) {
	t.Helper()
	Slow(t)
	if !Enabled() {
		t.Skipf("runs with %s=1", Variable)
	}
}

// Needs skips a test if a program is not installed. The project's tests require only Go.
func Needs(t testing.TB, program string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed", program)
	}
}

// Size returns full in a soak run, and quick otherwise.
func Size[T any](quick, full T) T {
	if Enabled() {
		return full
	}
	return quick
}

// Sampled reports whether case i of an enumeration runs: every case in a soak run, and otherwise
// one in stride.
func Sampled(i, stride int) bool { return Enabled() || i%stride == 0 }

// QuickChecks limits the properties of a test to n rapid checks, except in a soak run or if the
// user has chosen a number. The test must not be parallel, because rapid's setting is global.
func QuickChecks(t *testing.T, n int) {
	t.Helper()
	checks := flag.Lookup("rapid.checks")
	chosen := os.Getenv("RAPID_CHECKS") != ""
	flag.Visit(func(f *flag.Flag) { chosen = chosen || f == checks })
	if Enabled() || chosen {
		return
	}
	set := func(value string) {
		if err := checks.Value.Set(value); err != nil {
			t.Fatal(err)
		}
	}
	set(strconv.Itoa(n))
	t.Cleanup(func() { set(checks.DefValue) })
}
