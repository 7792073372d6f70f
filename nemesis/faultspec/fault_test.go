package faultspec

import (
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for _, text := range []string{
		"cut at statement 1", "cut between rows 2", "delay for 5s before response 1", "crash n1 for 1s between rows 1",
		"cut after commit 3", "error 40001 at statement 1", "error 40003 before commit 2 without ddl", "drop idle connections",
		`cut after commit 2 of "UPDATE a; INSERT b #1f03c2" without ddl`,
		"crash n1 for 5s", `crash n1 for 5s after commit 1 matching "\\bat statement 2\"" except "x"`,
	} {
		if f, err := Parse(text); err != nil || f.String() != text {
			t.Errorf("%q parses to %q, %v", text, f, err)
		}
	}
	for text, want := range map[string]string{
		"delay for 5s": "delay for 5s at statement", "delay for x at statement 1": "delay for 5s at statement",
		"":                              "is not a fault",
		"cut":                           "cut after commit 3",
		`cut after commit 1 of ""`:      "a name in double quotes",
		"cut after commit 0":            "from 1 up",
		"error 40001 after commit 1":    "error 40001 before commit 3",
		"error 23505 at statement 1":    "error 40001 at statement 3",
		"cut after commit 1 for 2s":     `unexpected "for 2s"`,
		"cut after commit 1 matching x": "double quotes",
		`cut after commit 1 except "("`: "missing closing )",
		"cut after\ncommit 1":           "one line",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want %q", text, err, want)
		}
	}
}
