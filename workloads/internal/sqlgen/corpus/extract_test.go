package corpus

import (
	"strings"
	"testing"

	"simulacrum/workloads/internal/lists"
)

func TestFailingQueryIsOneTransaction(t *testing.T) {
	const wrapped = "BEGIN|TABLE a|TABLE b|ROLLBACK"
	for text, want := range map[string]string{
		"TABLE a; TABLE b\n  => error 42P01\n":                   wrapped,
		"TABLE a; TABLE b\n  => error 42P01\n  != error 42501\n": wrapped,
		"TABLE a; TABLE b\n  => n: 1\n":                          "TABLE a|TABLE b",
		"TABLE a\nTABLE b\n  => error 42P01\n":                   "TABLE a|TABLE b",
		"BEGIN; TABLE b\n  => error 42P01\n":                     "BEGIN|TABLE b",
	} {
		statements := lists.Map(extract("x.sql", text).Statements, func(s *Statement) string { return s.SQL })
		if got := strings.Join(statements, "|"); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
