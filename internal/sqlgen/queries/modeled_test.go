package queries

import (
	"testing"

	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/sqlmodel"
)

func TestExpectComparesWithTheModel(t *testing.T) {
	rows, reversed := [][]string{{"1"}, {"2"}}, [][]string{{"2"}, {"1"}}
	rejected := sqlmodel.Statement{Codes: []string{"23502", "23505"}}
	for _, c := range []struct {
		name         string
		want         sqlmodel.Statement
		right, wrong Answer
	}{
		{"missing row", sqlmodel.Statement{Rows: rows}, Answer{Rows: reversed}, Answer{Rows: rows[:1]}},
		{"order", sqlmodel.Statement{Rows: rows, Ordered: true}, Answer{Rows: rows}, Answer{Rows: reversed}},
		{"unexpected error", sqlmodel.Statement{}, Answer{}, Answer{Code: "22012"}},
		{"missing error", rejected, Answer{Code: "23505"}, Answer{}},
		{"other error", rejected, Answer{Code: "23502"}, Answer{Code: "23503"}},
	} {
		r := &run{}
		if r.expect(c.want, namedAnswer{Answer: c.right, name: "got"}); r.finding != nil {
			t.Fatalf("%s: the right answer is reported: %s", c.name, r.finding.Why)
		}
		if r.expect(c.want, namedAnswer{Answer: c.wrong, name: "got"}); r.finding == nil {
			t.Fatalf("%s: the wrong answer is accepted", c.name)
		}
		// The script of -explain must also distinguish the two answers.
		for i, answer := range []Answer{c.right, c.wrong} {
			outcome, err := repro.Assert(r.finding.failure.Assertion, map[string]repro.Result{"got": answer})
			if err != nil || (outcome.Failure == "") != (i == 0) {
				t.Errorf("%s: %s on %v: %+v, %v", c.name, r.finding.failure.Assertion, answer, outcome, err)
			}
		}
	}
}
