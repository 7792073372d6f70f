package corpus

import (
	"strings"
	"testing"

	"simulacrum/internal/base/lists"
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

func TestRolledBackStatementIsNoPrerequisite(t *testing.T) {
	script := extract("x.sql", "CREATE TABLE a (k int)\nALTER TABLE a ADD b int; TABLE b\n  => error 42P01\nTABLE a\n")
	last := len(script.Statements) - 1
	if got := script.prerequisites(last, last+1, maxChanges); len(got) != 1 {
		t.Errorf("got %d prerequisites, want only CREATE TABLE", len(got))
	}
}
