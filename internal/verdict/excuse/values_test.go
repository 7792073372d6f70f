package excuse

import "testing"

func TestMalformedValuesAreValueErrors(t *testing.T) {
	for _, c := range []struct {
		code, message string
		want          bool
	}{
		{"42601", `syntax error in tsquery: "a b"`, true},
		{"42601", `syntax error in tsvector: "'"`, true},
		{"42601", "syntax error in hstore, in the pair at position 0", true},
		{"42601", `lquery syntax error at "!"`, true},
		{"42601", `syntax error at or near "a" of jsonpath input`, true},
		{"42601", "invalid range bound flags", true},
		{"42601", "invalid Unicode surrogate pair", true},
		{"42601", "multiple decimal points", true},
		{"42601", `cannot use "S" twice`, true},
		{"42601", `"9" must be ahead of "PR"`, true},
		{"42704", `could not find jsonpath variable "x"`, true},
		{"42601", `syntax error at or near "tsquery"`, false},
		{"42601", "unequal number of entries in row expressions", false},
		{"42704", `type "x" does not exist`, false},
		{"XX000", "invalid range bound flags", false},
	} {
		if got := ValueError(c.code, c.message); got != c.want {
			t.Errorf("ValueError(%s, %q) = %t, want %t", c.code, c.message, got, c.want)
		}
	}
}

func TestUpsertThatLeavesItsPartitionIsRowError(t *testing.T) {
	if !RowError("0A000", "invalid ON UPDATE specification") || RowError("0A000", "MERGE is not supported") {
		t.Error("of the errors 0A000, only that of the row must count")
	}
}
