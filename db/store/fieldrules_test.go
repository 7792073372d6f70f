package store

import (
	"testing"

	"simulacrum/db/internal/fieldrule/fieldruletest"
)

func TestEveryFieldHasARule(t *testing.T) {
	for _, problem := range fieldruletest.Incomplete(stepRules) {
		t.Error(problem)
	}
}
