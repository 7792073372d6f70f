package alwaysjudge

import (
	"testing"

	"simulacrum/internal/app/sqlscan"
	"simulacrum/simtest/run"
)

func TestInsertsTestAnEmptyTable(t *testing.T) {
	const insert, conditional = "INSERT INTO t VALUES (1)", "INSERT INTO t SELECT 1 WHERE 2 <> 2"
	const empty, positive = "SELECT count(*) = 0 FROM t", "SELECT count(*) = 0 FROM t WHERE n < 0"
	columns := []Column{{Table: "t", Name: "n"}}
	for _, c := range []struct {
		query, skipped, discarded, committed string
		noRows                               bool
		want                                 run.Status
	}{
		{query: empty, skipped: insert, want: run.StatusMet},
		{query: positive, skipped: insert, want: run.StatusMet},
		{query: empty, committed: conditional, want: run.StatusMet},
		{query: "SELECT n >= 0 FROM t", skipped: insert, noRows: true, want: run.StatusUnmet},
		{query: empty, skipped: "DELETE FROM t", want: run.StatusUnmet},
		{query: empty, discarded: insert, committed: "INSERT INTO other VALUES (1)", want: run.StatusPartlyMet},
		{query: "SELECT * FROM t", discarded: "COPY t FROM STDIN", want: run.StatusPartlyMet},
		{query: empty, discarded: "DELETE FROM t; INSERT INTO other SELECT * FROM t", want: run.StatusUnmet},
		{query: empty, discarded: insert, committed: "INSERT INTO elsewhere.t VALUES (1)", want: run.StatusUnmet},
		{query: positive, discarded: insert, want: run.StatusUnmet},
	} {
		var in Inserts
		in.AddSkipped(sqlscan.Scan(c.skipped))
		in.AddTransaction(sqlscan.Split(c.discarded), false)
		in.AddTransaction(sqlscan.Split(c.committed), true)
		e := Evaluations{NoRows: c.noRows}
		e.Declined, e.Discarded = in.Reached(columns, NewReads(c.query, columns, nil))
		if got := e.Evidence(); got.Status != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestOnlyAnInvariantOnOtherDataIsUntouched(t *testing.T) {
	for _, c := range []struct {
		e    Evaluations
		want bool
	}{
		{Evaluations{}, true},
		{Evaluations{Written: 1}, true},
		{Evaluations{Written: 1, Changed: 1}, false},
		{Evaluations{Written: 1, NoRows: true}, false},
		{Evaluations{Constant: true}, false},
		{Evaluations{AlwaysTrue: true}, false},
	} {
		if got := IsUntouched(c.e.Evidence()); got != c.want {
			t.Errorf("%+v: got %t", c.e, got)
		}
	}
}

func TestSelectsOnlyTrue(t *testing.T) {
	for query, want := range map[string]bool{
		"SELECT true FROM t WHERE n < 0":                    true,
		"WITH u AS (TABLE t) SELECT true AS a, true FROM u": true,
		"SELECT true, n > 0 FROM t":                         false,
		"SELECT true FROM t UNION SELECT false":             false,
		"SELECT FROM t":                                     false,
	} {
		if got := SelectsOnlyTrue(query); got != want {
			t.Errorf("%s: got %t", query, got)
		}
	}
}
