package harness

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

func TestOutcomeFollowsFromEvidence(t *testing.T) {
	script := spec.Obligation{Kind: "script", Name: "a.sql"}
	record := func(all ...run.Evidence) func(*Outcome) {
		return func(o *Outcome) {
			for _, e := range all {
				o.Record(script, e)
			}
		}
	}
	judged := func(v checker.Verdict) func(*Outcome) {
		return func(o *Outcome) {
			o.Verdicts = append(o.Verdicts, v)
			o.RecordVerdict(script, v, "")
		}
	}
	for _, c := range []struct {
		name     string
		act      func(*Outcome)
		want     checker.Valid
		warnings int
	}{
		{"forgotten", record(), checker.Unknown, 0},
		{"empty evidence", record(run.Evidence{}, run.Met("")), checker.Unknown, 0},
		{"met", record(run.Met("")), checker.OK, 0},
		{"the worst record counts", record(run.Met(""), run.Unmet("", ""), run.Met("")), checker.Vacuous, 0},
		{"by chance", record(run.NotThisRun("", "")), checker.OK, 1},
		{"in part", record(run.Evidence{Status: run.StatusPartlyMet}), checker.OK, 1},
		{"judged", judged(checker.Verdict{Check: "c", Valid: checker.OK}), checker.OK, 0},
		{"nothing to judge", judged(checker.Verdict{Check: "c", Valid: checker.OK, Unjudged: true}), checker.Vacuous, 0},
		{"a verdict that is dropped", func(o *Outcome) { o.RecordVerdict(script, checker.Verdict{Check: "c"}, "") }, checker.Unknown, 0},
	} {
		o, out := &Outcome{ledger: newLedger([]spec.Obligation{script})}, &run.Result{}
		c.act(o)
		o.addObligations(out)
		v := judgeObligations(o.Obligations(), o.Verdicts)[0]
		if v.Valid != c.want || len(out.Warnings) != c.warnings || v.Valid != checker.OK && !strings.Contains(v.Summary, "script `a.sql`") {
			t.Errorf("%s: got %v with the warnings %q, want %v with %d", c.name, v, out.Warnings, c.want, c.warnings)
		}
	}
}

func TestSomeCheckMustJudge(t *testing.T) {
	o := &Outcome{Resolved: &spec.Resolved{Scenario: &spec.Scenario{}}}
	o.requireJudgment([]checker.Verdict{{Valid: checker.OK, Unjudged: true}})
	if v := judgeObligations(o.Obligations(), nil); len(v) != 1 || v[0].Valid != checker.Vacuous {
		t.Errorf("got %v, want vacuous", v)
	}
}
