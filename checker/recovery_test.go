package checker

import (
	"testing"

	"simulacrum/checker/history"
)

func TestKindThatNeverWorksIsVacuous(t *testing.T) {
	for err, want := range map[string]Valid{"not implemented": Vacuous, history.ConditionFailed: OK} {
		h := &history.History{}
		for i := range int64(20) {
			h.Ops = append(h.Ops, history.Op{Kind: "swap", Call: i, Return: i, Outcome: history.Fail, Err: err})
		}
		h.Ops = append(h.Ops, history.Op{Kind: "get", Call: 101, Return: 102, Outcome: history.OK})
		if v := LivenessByKind(h, 100, 10, 200); v.Valid != want {
			t.Errorf("%s: got %v, want %v", err, v, want)
		}
	}
}
