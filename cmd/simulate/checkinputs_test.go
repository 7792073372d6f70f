package main

import (
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

func TestCheckAccountsForItsInput(t *testing.T) {
	ok := func(process int, f, value string) string { return events(process, f, value, "ok", value) }
	read := func(value string) string { return events(1, "read", "nil", "ok", value) }
	with := func(field, events string) string { return strings.ReplaceAll(events, "}\n", " "+field+"}\n") }
	write := ok(0, "write", "1")
	unordered := "{:process 0 :type :ok :f :write :value 1 :FIELD 9}\n{:process 1 :type :ok :f :read :value 1 :FIELD 2}\n"
	for _, c := range []struct {
		args, history string
		exit          int
		want          string
	}{
		{"mutex", ok(1, "acquire", `"a"`) + ok(2, "acquire", `"b"`), run.ExitUsage, ":1: :value was ignored"},
		{"mutex", ok(1, "acquire", `"a"`) + ok(2, "acquire", `"a"`), run.ExitSafety, "field :value of :invoke :acquire (2)"},
		{"mutex", ok(1, "acquire", "1") + ok(1, "release", "1") + ok(2, "acquire", "2"), run.ExitOK, "field :value of :ok :release (1)"},
		{"multi-register", ok(0, "txn", "[5 [[:write 0 1] [:write 1 1]]]") + events(1, "txn", "[5 [[:read 0 nil] [:read 1 nil]]]", "ok", "[5 [[:read 0 1] [:read 1 nil]]]"), run.ExitSafety, "Key 5/0 5/1"},
		{"bank", with(":key 1", read("{0 1, 1 1}")) + with(":key 2", read("{0 5, 1 5}")+read("{0 5, 1 4}")), run.ExitSafety, "such as key 2"},
		{"register", events(0, "write", "1", "ok", "2"), run.ExitUsage, ":2: the response is w register 2"},
		{"register", events(0, "write", "1", "ok", "nil") + read("nil"), run.ExitSafety, "w register 1"},
		{"register", with(":register 1", write) + with(":register 2", read("1")), run.ExitUsage, "rename it to :key"},
		{"register", strings.ReplaceAll(write, ":value", ":val"), run.ExitUsage, "rename it to :value"},
		{"register", with(":value 2", write), run.ExitUsage, "occurs twice"},
		{"register", with(":stale true", write), run.ExitUsage, "is marked stale"},
		{"register", strings.ReplaceAll(unordered, "FIELD", "index"), run.ExitUsage, ":2: :index contradicts"},
		{"register", strings.ReplaceAll(unordered, "FIELD", "time") + write, run.ExitUsage, ":2: :time contradicts"},
		{"register", with(":time 5", write) + read("1"), run.ExitOK, "field :time, because"},
		{"set", ok(0, "add", "1") + read("7") + read("[1]"), run.ExitUsage, ":3: op 1 of p1 has a single value as the result"},
		{"set -skewed -steps 9 -cycle-search-timeout 5 -json", ok(0, "add", "1") + read("[1]"), run.ExitOK, `"flag -skewed", "flag -steps", "flag -cycle-search-timeout"`},
	} {
		code, out := checkText(t, c.args, c.history)
		if code != c.exit || !strings.Contains(strings.Join(strings.Fields(out), " "), c.want) {
			t.Errorf("%s: exit code %d, want %d and %q in:\n%s", c.args, code, c.exit, c.want, out)
		}
	}
}
