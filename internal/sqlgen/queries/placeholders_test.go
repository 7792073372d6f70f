package queries

import (
	"strings"
	"testing"
)

func TestPlaceholdersKeepGroupingExpressionsEqual(t *testing.T) {
	for mask, want := range map[uint64]int{0b010: 2, 0b100: 0} {
		prepared, _ := withPlaceholders("SELECT ('1'::INT4 + 1) FROM t GROUP BY ROLLUP ('1'::INT4 + 1)", mask)
		if strings.Count(prepared, "$1") != want {
			t.Errorf("mask %b: got %s, want %d placeholders", mask, prepared, want)
		}
	}
}
