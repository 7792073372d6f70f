package adversary_test

import (
	"regexp"
	"slices"
	"testing"

	"simulacrum/cluster/internal/adversary"
	"simulacrum/sim/env"
)

func TestSoloRoundsDeliverCopiesAtEachStep(t *testing.T) {
	const thenCopy = `.*\n(a request without a transaction.*\n)*.* arrives late\n`
	missing := []string{
		`suspended before QueryIntent` + thenCopy,
		`suspended (before|after) .*EndTxn\(.*stage` + thenCopy,
		`suspended before EndTxn\(.* staging ` + thenCopy, // after the acknowledgement
		`EndTxn.* arrives late`,
	}
	onIdleCluster(t, func(task env.Task, x *adversary.Test) {
		for round := 0; round < 100 && len(missing) > 0; round++ {
			steps, err := x.SoloRound(task)
			if err != nil {
				t.Error(err)
				return
			}
			missing = slices.DeleteFunc(missing, func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(steps) })
		}
	})
	if len(missing) > 0 {
		t.Errorf("no steps match %q", missing)
	}
}
