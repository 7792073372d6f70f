package invariants

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/db/replica"
)

func TestCommandsMustAgree(t *testing.T) {
	c := NewCommands(false)
	if v := c.Verdict(); v.Valid != checker.Vacuous {
		t.Errorf("without commands: %s", v.Summary)
	}
	for range 2 {
		c.Applied(1, 20, &replica.Command{Kind: replica.KindTruncate}, replica.Applied)
	}
	if v := c.Verdict(); v.Valid != checker.OK {
		t.Errorf("the same command twice: %s", v.Summary)
	}
	c.Applied(1, 20, &replica.Command{Kind: replica.KindTruncate}, replica.Applied+1)
	if v := c.Verdict(); v.Valid != checker.Violation {
		t.Errorf("applied on one replica and rejected on another: %s", v.Summary)
	}
}
