package queries

import (
	"math/rand/v2"
	"strings"
	"testing"

	"simulacrum/workloads/internal/sqlgen/sqlmodel"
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
