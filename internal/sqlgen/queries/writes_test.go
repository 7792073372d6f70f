package queries

import (
	"strings"
	"testing"

	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/smith"
)

func TestCheckEffect(t *testing.T) {
	for _, c := range []struct {
		sql, before, returned, after string
		ok                           bool
	}{
		{"INSERT x", "a b", "b c", "a b b c", true},
		{"INSERT x", "a b", "c", "a b", false},
		{"INSERT x", "a b", "c", "a c", false},
		{"INSERT x", "a b", "c", "a b c d", false},
		{"INSERT x DO UPDATE y", "a b", "c", "a c", true},
		{"UPSERT x", "a b", "c d", "a c d", true},
		{"UPSERT x", "a b", "c", "c", false},
		{"UPDATE x", "a b", "b", "a b", true},
		{"UPDATE x", "a b", "c", "a b c", false},
		{"DELETE x", "a a b", "a", "a b", true},
		{"DELETE x", "a a b", "a", "b", false},
	} {
		r := &run{client: echo{}}
		r.checkEffect(c.sql, r.try(c.before), r.try(c.returned), r.try(c.after))
		if (r.finding == nil) != c.ok {
			t.Errorf("%+v: got %v", c, r.finding)
		}
		checkAssertionFails(t, r.finding)
	}
}

// checkAssertionFails checks that a finding's assertion is violated by the answers of echo.
func checkAssertionFails(t *testing.T, f *Finding) {
	t.Helper()
	if f == nil {
		return
	}
	results := map[string]repro.Result{}
	for _, step := range f.failure.Steps {
		a, _ := echo{}.Exec(step.SQL)
		results[step.Name] = repro.Result{Rows: a.Rows}
	}
	if outcome, err := repro.Assert(f.failure.Assertion, results); err != nil || outcome.Failure == "" {
		t.Errorf("%s: the assertion %q yields %+v, %v; want a failure", f.Why, f.failure.Assertion, outcome, err)
	}
}

// echo returns each word of a statement as a row.
type echo struct{}

func (echo) Exec(sql string) (a Answer, _ error) {
	for word := range strings.FieldsSeq(sql) {
		a.Rows = append(a.Rows, []string{word})
	}
	return a, nil
}

func TestAssertions(t *testing.T) {
	for _, c := range []struct {
		smith.Assertion
		ok bool
	}{
		{smith.Assertion{SQL: "a b", Reference: "b a"}, true},
		{smith.Assertion{SQL: "a b b", Reference: "b a"}, false},
		{smith.Assertion{SQL: "a b", Distinct: true}, true},
		{smith.Assertion{SQL: "a b a", Distinct: true}, false},
		{smith.Assertion{SQL: ""}, true},
		{smith.Assertion{SQL: "a"}, false},
	} {
		r := &run{client: echo{}}
		if r.assert([]smith.Assertion{c.Assertion}); (r.finding == nil) != c.ok {
			t.Errorf("%+v: got %v", c, r.finding)
		}
		checkAssertionFails(t, r.finding)
	}
}

func TestBulkNoticesWrongTotals(t *testing.T) {
	if res, err := Bulk(1, "t", 50).Run(&liar{always: true}); err != nil || res.Finding == nil {
		t.Errorf("got %+v, %v; want a finding", res, err)
	}
}
