package differential_test

import (
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/soak"
	"simulacrum/workloads/internal/sqlgen/differential"
)

var (
	changesHost = regexp.MustCompile(`^(ALTER TABLE|CREATE .* ON) host1\b`)
	hostNumber  = regexp.MustCompile(`\bn[12]\b`)
)

// TestCombinations checks what makes features meet: the schema changes of one table prefer one of its
// columns, and transactions update the rows that they have just inserted.
func TestCombinations(t *testing.T) {
	soak.Slow(t)
	var hosts, onFocus, onOther, followed int
	for seed := uint64(0); hosts < 12; seed++ {
		if seed == 400 {
			t.Fatalf("only %d episodes have a combination", hosts)
		}
		e := differential.NewEpisode(loadCorpus(t), seed, "e1")
		if !e.Postgres {
			continue
		}
		record(t, e, e.Run)
		uses := map[string]int{}
		var inTxn, inserted bool
		for _, step := range e.Steps {
			if changesHost.MatchString(step.SQL) && step.Got.Code == "" {
				uses[hostNumber.FindString(step.SQL)]++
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
		if len(uses) > 0 {
			hosts++
			onFocus += max(uses["n1"], uses["n2"])
			onOther += min(uses["n1"], uses["n2"])
		}
	}
	t.Logf("%d changes of the preferred columns, %d of the others, %d updates of new rows", onFocus, onOther, followed)
	if onFocus < 3*onOther || onFocus < 2*hosts || followed < hosts {
		t.Error("features and statements seldom meet")
	}
}
