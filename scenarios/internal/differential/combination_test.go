package differential_test

import (
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/internal/differential"
)

var changesHost = regexp.MustCompile(`^(ALTER TABLE|CREATE .* ON) host1\b`)

// TestCombinations checks what makes features meet: one table gets several schema changes,
// and transactions update the rows that they have just inserted.
func TestCombinations(t *testing.T) {
	soak.Slow(t)
	var hosts, changes, followed int
	for seed := uint64(0); hosts < soak.Size(3, 6); seed++ {
		if seed == 200 {
			t.Fatalf("only %d episodes have a combination", hosts)
		}
		e := differential.NewEpisode(loadCorpus(t), seed, "e1")
		if !e.Postgres {
			continue
		}
		record(t, e, e.Run)
		before := changes
		var inTxn, inserted bool
		for _, step := range e.Steps {
			if changesHost.MatchString(step.SQL) && step.Got.Code == "" {
				changes++
			}
			switch tag := step.Got.Tag; {
			case tag == "BEGIN" || tag == "COMMIT" || step.SQL == "ROLLBACK":
				inTxn, inserted = tag == "BEGIN", false
			case tag == "INSERT 0 1":
				inserted = inTxn
			case tag == "UPDATE 1" && inserted && strings.Contains(step.SQL, "host1"):
				followed++
			}
		}
		if changes > before {
			hosts++
		}
	}
	t.Logf("%d schema changes, %d updates of new rows", changes, followed)
	if changes < 2*hosts || followed < hosts {
		t.Error("features and statements seldom meet")
	}
}
