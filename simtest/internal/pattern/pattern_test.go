package pattern

import (
	"strings"
	"testing"
	"time"
)

func TestOfMessage(t *testing.T) {
	for message, want := range map[string]string{
		`T+9.5s event 2022: r1: replica (n1,s1):1: proposal n1.1.65 is lost`:    "replica proposal is lost",
		`T+8s event 7 on n1 in "rpc handler": panic: index out of range [3]`:    "panic index out of range",
		`T+3s c2: Unreachable("a watch misses an event") failed at main.go:103`: "a watch misses an event",
		`Always("k1") failed`:                    "k1",
		`exit "no room left": LOG.a = 7 is lost`: "no room left exit is lost",
		`key "alice" and 'bob' of a node's table (epoch 1, locks [a {b}]) are gone`: "key and of a node's table are gone",
		`session 4 has waited 8s for SELECT v FROM t, u, although nothing blocks`:   "session has waited for SQL although nothing blocks",
		"3 keys differ; the first is alice\nsecond line":                            "key differ",
		`a split of ["a", /Max) waits`:                                              "a split of waits",
		"1 key differ":                                                              "key differ",
		strings.Repeat("word ", 10000):                                              strings.TrimSpace(strings.Repeat("word ", maxWords)),
	} {
		if got := OfMessage(message); got != want {
			t.Errorf("%.80s: got %q, want %q", message, got, want)
		}
	}
}

func TestOfLogKeepsQuotedMessages(t *testing.T) {
	got := OfLog(`{"level":"warn","ts":"2026-01-01T00:00:10Z","msg":"lost peer","id":"ee274c"}`)
	if want := "level warn ts msg lost peer id"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCutPlace(t *testing.T) {
	p, rest := CutPlace(`T+1.5s event 7 on n1 in "task": boom`)
	if want := (Place{1500 * time.Millisecond, "7", "n1"}); p != want || rest != "boom" {
		t.Errorf("got %+v and %q", p, rest)
	}
}
