package proof

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Packages recorded, plant and workloads test the proofs of the real checks.

func violation() []checker.Verdict {
	return []checker.Verdict{{Check: "mine", Valid: checker.Violation, Details: []string{"op 0 is wrong"}, Ops: []int{0}}}
}

func TestMissingProofIsReported(t *testing.T) {
	verdicts := violation()
	FromOperations(&history.History{Ops: []history.Op{{ID: 0}, {ID: 1}}}, verdicts, func(*history.History) []checker.Verdict { return nil })
	if text := verdicts[0].Details[0]; !strings.HasSuffix(text, unproven) || strings.Contains(text, "op 1") {
		t.Error(text)
	}
}

func TestWorkIsBounded(t *testing.T) {
	h := &history.History{}
	for id := range 2000 {
		h.Ops = append(h.Ops, history.Op{ID: id})
	}
	work, verdicts := 0, violation()
	FromFinding(h, verdicts, func(part *history.History) []checker.Verdict {
		work += len(part.Ops)
		if len(part.Ops) < len(h.Ops) {
			return nil
		}
		return violation()
	})
	if named := len(mention.FindAllString(verdicts[0].Details[0], -1)); work > runWork+3*len(h.Ops) || named < len(h.Ops) {
		t.Errorf("checked %d operations and named %d", work, named)
	}
}
