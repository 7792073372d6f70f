package queries

import (
	"math/rand/v2"
	"slices"
	"testing"

	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/sqlmodel"
)

// cannedClient answers by the text of a statement.
type cannedClient map[string]Answer

func (c cannedClient) Exec(sql string) (Answer, error) { return c[sql], nil }

func TestStoredComparisonIsJudgedLikeTheOriginal(t *testing.T) {
	right, wrong := Answer{Rows: [][]string{{"1"}}}, Answer{Rows: [][]string{{"2"}}}
	x := Comparison{Oracle: "model", check: func(r *run, _ []string) { r.expect(sqlmodel.Statement{Rows: right.Rows}, r.exec("SELECT")) }}
	original, _ := x.Run(cannedClient{"SELECT": wrong})
	original.Finding.Schema = []string{"INSERT"}
	stored := original.Finding.Stored()
	for _, c := range []struct {
		client cannedClient
		why    string
		judged bool
	}{
		{cannedClient{"SELECT": wrong}, original.Finding.Why, true},
		{cannedClient{"SELECT": right}, "", true},
		{cannedClient{"SELECT": {Code: "42883"}}, "", false},
		{cannedClient{"SELECT": right, "INSERT": {Code: "0A000"}}, "", false},
		{cannedClient{"INSERT": {Code: "XX000", Message: "broken"}}, "XX000 broken", true},
	} {
		found, judged, err := RunStored(c.client, *stored)
		why := ""
		if found != nil {
			why = firstLine(found.Why)
		}
		if err != nil || why != c.why || judged != c.judged {
			t.Errorf("%v: failure %q, judged %t, %v", c.client, why, judged, err)
		}
	}
}

func TestStoredVariantsOutlastRenumberedPlans(t *testing.T) {
	s := &repro.Stored{Steps: []string{setCostSeed + "7", setAlternative + "3", "SELECT", setAlternative + "0"}}
	var seeds, alternatives []string
	for _, v := range StoredVariants(s, rand.New(rand.NewPCG(1, 0))) {
		seeds = append(seeds, v.Steps[0])
		alternatives = append(alternatives, v.Steps[1])
	}
	if len(slices.Compact(seeds)) < 2 || alternatives[0] != setAlternative+"1" || !slices.Contains(alternatives, setAlternative+"9") {
		t.Errorf("the variants have %q and %q", seeds, alternatives)
	}
}
