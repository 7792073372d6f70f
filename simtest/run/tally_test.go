package run

import "testing"

func TestTallyNeedsOneRunThatMeetsAnObligation(t *testing.T) {
	missed, rare := NotThisRun("", ""), Evidence{Status: StatusNotThisRun, Rare: true}
	for _, c := range []struct {
		first, others Evidence
		runs          int
		vacuous       bool
	}{
		{missed, missed, 1, false},
		{missed, missed, 2, true},
		{Met(""), missed, 50, false},
		{rare, rare, EnoughRuns - 1, false},
		{rare, rare, EnoughRuns, true},
	} {
		var sum, shard Tally
		sum.Add([]Obligation{{Evidence: c.first}})
		for range c.runs - 1 {
			shard.Add([]Obligation{{Evidence: c.others}})
		}
		sum.Merge(shard)
		if len(sum) != 1 || sum[0].Runs != c.runs || sum[0].Vacuous() != c.vacuous {
			t.Errorf("%+v: got %#v", c, sum)
		}
	}
}
