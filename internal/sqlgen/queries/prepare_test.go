package queries

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/sqlgen/sqlmodel"
)

func TestConflictTargetOfEitherWriteKeepsItsConstants(t *testing.T) {
	const (
		insert = "INSERT INTO t VALUES ('4'::INT8)"
		target = " ON CONFLICT ((k + '4'::INT8)) DO NOTHING"
		none   = " ON CONFLICT DO NOTHING"
	)
	rng := rand.New(rand.NewPCG(1, 0))
	for _, clauses := range [][2]string{{target, none}, {none, target}} {
		write := sqlmodel.Statement{Kind: sqlmodel.Write, SQL: "WITH w AS (" + insert + clauses[0] + ") " + insert + clauses[1]}
		for range 20 {
			if got := (Modeled{}).prepare(rng, []sqlmodel.Statement{write}, 0)[0].SQL; !strings.Contains(got, target) {
				t.Fatalf("the target has a placeholder: %s", got)
			}
		}
	}
}

func TestNullArgumentIsSentToOtherNodes(t *testing.T) {
	want := []setting{{"optimizer_alternative", "1", "0"}, distribution("always")}
	rng := rand.New(rand.NewPCG(1, 0))
	for range 10 {
		if got := executionSettings("EXECUTE q (NULL::INT8)", 8, rng); len(got) == 0 || !slices.Equal(got[0], want) {
			t.Fatalf("got the settings %v, want %v", got, want)
		}
	}
}
