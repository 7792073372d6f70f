package bruteforce

import (
	"math/rand/v2"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Case is a history with both results.
type Case struct {
	History  *history.History
	Valid    bool // according to the reference
	Verdicts []checker.Verdict
}

// Compare draws count cases, and requires a violation exactly for the invalid ones. So that this means
// something, a tenth of them must be valid, and each check must have found a violation.
func Compare(t *testing.T, count int, draw func(*rand.Rand) (Case, error)) {
	t.Helper()
	violations := map[string]int{}
	valid, checks := 0, 0
	for seed := range uint64(count) {
		c, err := draw(rand.New(rand.NewPCG(seed, 1)))
		if err != nil {
			t.Fatal(err)
		}
		if got := checker.Worst(c.Verdicts...); (got != checker.Violation) != c.Valid {
			for _, op := range c.History.Ops {
				t.Log(&op)
			}
			t.Fatalf("seed %d: the verdict is %v, but the reference says valid = %v", seed, got, c.Valid)
		}
		checks = max(checks, len(c.Verdicts))
		for _, v := range c.Verdicts {
			if v.Valid == checker.Violation {
				violations[v.Check]++
			}
		}
		if c.Valid {
			valid++
		}
	}
	t.Logf("of %d histories, %d are valid; violations: %v", count, valid, violations)
	if valid < count/10 || len(violations) < checks {
		t.Errorf("want many valid histories, and violations of all %d checks", checks)
	}
}
