package race

import (
	"strings"
	"testing"

	"simulacrum/db/sql/types"
)

func TestFingerprint(t *testing.T) {
	for sql, want := range map[string]string{
		"SELECT n\n  FROM t /* request 7 */ WHERE id IN (1, 2,$3);":           "SELECT n FROM t WHERE id IN (?)",
		"INSERT INTO t VALUES (1, 'a'), (-2, 'b')":                            "INSERT INTO t VALUES (?)",
		`UPDATE "T" SET a = -5, b = b - 5, c = (c) - 1`:                       `UPDATE "T" SET a = ?, b = b - ?, c = (c) - ?`,
		"UPDATE t SET a=$1, b=b-$2 WHERE c<>$3::int AND d=-1":                 "UPDATE t SET a=?, b=b-? WHERE c<>?::int AND d=?",
		"INSERT INTO t VALUES ($1::int, now()), ($2::int, NULL) RETURNING id": "INSERT INTO t VALUES (?::int, now()) RETURNING id",
		"SELECT FROM (VALUES (1, true), (2, false)) v, (TABLE t) u":           "SELECT FROM (VALUES (?, true)) v, (TABLE t) u",
		"INSERT INTO t VALUES (1), ((SELECT n FROM u))":                       "INSERT INTO t VALUES (?), ((SELECT n FROM u))",
		"DELETE FROM t WHERE id IN ($1::UUID, $2::UUID)":                      "DELETE FROM t WHERE id IN (?::UUID)",
		"": "",
	} {
		// A fault names its place by a fingerprint, which is normalized again.
		if got := Fingerprint(sql); got != want || Fingerprint(got) != want {
			t.Errorf("%q: got %q, then %q, want %q", sql, got, Fingerprint(got), want)
		}
	}
}

func TestOverwrittenColumns(t *testing.T) {
	for sql, want := range map[string]string{
		"UPDATE t SET a = $1, b = b + 1, c = now(), updated_at = $1 WHERE id = 1":                      "a updated_at",
		"UPDATE t SET a = 2, version = 5 WHERE version = 4":                                            "a",
		"INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET a = excluded.a, b = t.b + excluded.b": "a",
		"UPDATE t SET a = COALESCE($1, a), b = COALESCE($2::int, b), c = COALESCE(c, 0) + 1":           "a",
		"UPDATE t SET a = CASE WHEN $3 THEN $1 ELSE a END, b = CASE WHEN true THEN $1 ELSE b END":      "b",
		"UPDATE t SET a = CASE id WHEN 1 THEN 5 END, b = CASE WHEN b < 5 THEN 5 ELSE b END":            "a",
		"UPDATE t SET a[1] = 2, b[1] = b[1] + 1, c[cardinality(c) + 1] = 2":                            "a",
		"UPDATE t SET a = v.a, b = u.b, c = t.c + v.a FROM unnest($1) v(a), (SELECT b FROM s) u":       "a",
		"UPDATE t SET a = 1 WHERE id IN (SELECT s.id FROM s WHERE s.a = 5)":                            "a",
		"UPDATE t SET a = 1 WHERE id IN (SELECT s.id FROM t s WHERE s.a = 5 FOR UPDATE)":               "",
		"WITH u AS (UPDATE t SET (a, b) = (1, 2) RETURNING id) SELECT * FROM u":                        "a b",
	} {
		if got := strings.Join(assignmentsOf(sql, []types.Datum{types.Int(5), nil, types.Bool(false)}).overwritten, " "); got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
}
