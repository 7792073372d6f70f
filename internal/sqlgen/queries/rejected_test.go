package queries

import "testing"

func TestRowsRejected(t *testing.T) {
	for _, test := range []struct {
		sql, code string
		want      bool
	}{
		{"INSERT INTO t VALUES (1)", "23505", true},
		{"INSERT INTO t VALUES (1)", "42P01", false},
		{"CREATE VIEW v (c) AS SELECT 'c'::TEXT::INT8", "22P02", true},
		{"CREATE VIEW v (c) AS SELECT 1", "XX000", false},
		{"CREATE TABLE t (c INT)", "22P02", false},
	} {
		if got := RowsRejected(test.sql, test.code); got != test.want {
			t.Errorf("%s with %s: got %v", test.sql, test.code, got)
		}
	}
}
