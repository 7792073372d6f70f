package workloads

import (
	"testing"

	"simulacrum/workloads/kv"
)

// Balances are told without the number of their version, and nothing else changes.
func TestPlain(t *testing.T) {
	for text, want := range map[string]string{
		"w s00/acct/000 16777316; w s01/acct/001 33554532":  "w s00/acct/000 100; w s01/acct/001 100",
		"s02/acct/002: 50331748 was written":                "s02/acct/002: 100 was written",
		"{s00/acct/000:16777316 s00/acct/009:167772260}":    "{s00/acct/000:100 s00/acct/009:100}",
		"cas s00/acct/000 16777316 → 33554532 = true":       "cas s00/acct/000 100 → 100 = true",
		"r s00/acct/000 = 16777316 @1767225605701944977,2":  "r s00/acct/000 = 100 @1767225605701944977,2",
		"s00/acct/000:100, s00/reg/000 16777316, 176722560": "s00/acct/000:100, s00/reg/000 16777316, 176722560",
	} {
		if got := kv.Plain(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}
