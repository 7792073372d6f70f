package corpus

import (
	"testing"

	"github.com/jackc/pgx/v5/pgtype"
)

func TestEqualValue(t *testing.T) {
	for _, tc := range []struct {
		oid          uint32
		stored, want string
	}{
		{pgtype.NumericOID, "-10", "'-10.0'"},
		{pgtype.NumericOID, "NaN", "'NaN'"},
		{pgtype.NumrangeOID, "[1.5,2)", "'[1.50,2.0)'"},
		{pgtype.JSONBOID, `{"a1": 1}`, `'{"a1": 1.0}'`},
		{pgtype.Float8OID, "0", "'-0'"},
		{pgtype.IntervalOID, "30 days", "'1 mon'"},
		{firstExtensionOID, "a", "'A'"},
		{pgtype.Int4OID, "1", "'1'"},
	} {
		if got := equalValue(tc.oid, []byte(tc.stored)); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.stored, got, tc.want)
		}
	}
}
