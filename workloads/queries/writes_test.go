package queries

import (
	"strings"
	"testing"

	"simulacrum/workloads/smith"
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
		r := &run{}
		r.checkEffect(c.sql, strings.Fields(c.before), strings.Fields(c.returned), strings.Fields(c.after))
		if (r.finding == nil) != c.ok {
			t.Errorf("%+v: got %v", c, r.finding)
		}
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
	}
}

func TestBulkNoticesWrongTotals(t *testing.T) {
	if res, err := Bulk(1, "t", 50).Run(&liar{always: true}); err != nil || res.Finding == nil {
		t.Errorf("got %+v, %v; want a finding", res, err)
	}
}
