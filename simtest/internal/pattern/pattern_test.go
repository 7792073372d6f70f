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
		strings.Repeat("two words ", 10000):                                         strings.TrimSpace(strings.Repeat("two words ", maxWords/2)),

		`r4: GC("a") to r4 writes without a latch`:                                     "to writes without a latch",
		`the txn key="a" span=/Min without 1 without 2 is lost`:                        "the txn without is lost",
		`the key LOG.a = gone is lost`:                                                 "the key is lost",
		`the error is push failed; pending, want <nil>`:                                "the error is wrong",
		`it read "1", where it had written no value`:                                   "it read where it had written",
		`n5: fatal: storage: rotate the key: write KEYS: no space left on device`:      "no space left on device",
		`index i1"q has no entry for the row c2"q = 4`:                                 "index has no entry for the row",
		`it waits, although no fault is a reason`:                                      "it waits although no fault is a reason",
		`Get("a") = 1, want 2`:                                                         "Get want",
		`k1 was read as nothing after a write`:                                         "was read as after a write",
		`a statement failed: filters: XX000 the plan uses column @2`:                   "the plan uses column",
		`op 3 succeeded, but fails with 42703 on the reference`:                        "op succeeded but fails with 42703 on the reference",
		`an exit: {"level":"fatal","msg":"discovery failed","error":"wal: entry 7 too`: "an exit discovery failed wal entry too",
		`the request of session 4 for t1 in SHARE mode passed the request of session 5 for t1, although no deadlock required that`: "the request of session ... although no deadlock required that",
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

func TestOfErrorOmitsTheFieldsOfARequest(t *testing.T) {
	for line, want := range map[string]string{
		`{"level":"warn","msg":"failed to apply","request":"put","error":"key \"k1\" not found"}`: "failed to apply key not found",
		"error: cannot read snapshot 7": "error cannot read snapshot",
	} {
		if got := OfError(line); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestInnermostFunction(t *testing.T) {
	for text, want := range map[string]string{
		"nil\n  db/exec.(*join).Close join.go:3\n  db/exec.Run run.go:1": "exec.Close",
		"stuck\nlatches:\n  held by 9b6c\n\n  main.serve main.go:7":      "main.serve",
		"an exit without a stack":                                        "",
	} {
		if got := InnermostFunction(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestCutPlace(t *testing.T) {
	p, rest := CutPlace(`T+1.5s event 7 on n1 in "task": boom`)
	if want := (Place{1500 * time.Millisecond, "7", "n1"}); p != want || rest != "boom" {
		t.Errorf("got %+v and %q", p, rest)
	}
}
