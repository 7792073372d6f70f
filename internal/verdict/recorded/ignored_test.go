package recorded

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// A model names exactly the parts of a history that it does not check.
func TestIgnoredInput(t *testing.T) {
	for _, c := range []struct{ model, history, want string }{
		{"cas-register", "ts=1: w x 1; r x = 1; cas x 1 → 2; refused: cas x 1 → 3 = 2; info: r x", ""},
		{"cas-register", "cas x 1 → 2 = 1", "result of cas (1)"},
		{"register", "fail: r x = 1", "results of unsuccessful operations (1)"},
		{"register", "final: r x = nil", "field :final? (1)"},
		{"register", "stale: r x = nil", "unjudged reads of the past (1)"},
		{"register", "w x 1, w y 1", "unjudged atomicity of operations on several keys (1)"},
		{"kv", "ts=1: w x 1", "timestamps of operations (1)"},
		{"rw-register", "stale: r x = nil, r y", "reads without a result (1)"},
		{"kafka", "assign: ; a: ", "operations without steps (1)"},
		{"kafka", "append x 1 = 0, append y 1 = 0", ""},
		{"counter", "inc x 1 = 1", "results of increments, except for their order (1)"},
		{"pn-counter", "r x = 0; final: r x = 0", "reads without :final? true (1)"},
		{"monotonic", "10-50: r x = {}; b: r x = 5", "reads other than the last (1)"},
		{"monotonic", "w x 1", "writes (1)"},
		{"sequential", "w x 1; scan = {}", "values and outcomes of writes (1), unjudged scans (1)"},
		{"set-full", "add x 1, r x = [1]", "unjudged reads inside transactions (1)"},
		{"fifo-queue", "deq x = []", "unjudged order and completeness of a drain (1)"},
		{"bank", "inc x 1", "which accounts a transfer changes (1)"},
		{"lease", "del x 1", ""},
		{"watch", "del x = 1", ""},
		// A run checks its bank as registers too, and has already accepted its own operations.
		{"bank", "ts=1 stale: w s01/acct/0 1, w s01/reg/0 1", "steps on the keys */reg (1)"},
	} {
		m, h := must(Find(c.model)), parse(c.history)
		got := m.Ignored(h)
		for _, what := range m.account(h).unjudged.List() {
			got = append(got, "unjudged "+what)
		}
		if _, err := m.Judge(h, defaults); err != nil || strings.Join(got, ", ") != c.want {
			t.Errorf("%s, %q: ignores %q, want %q; error %v", c.model, c.history, got, c.want, err)
		}
	}
}

// A model returns an error for input that it cannot check and must not ignore.
func TestRefusedInput(t *testing.T) {
	for _, c := range []struct {
		model, history string
		options        Options
		want           string
	}{
		{"register", "stale: w x 1", defaults, "writes, but is marked stale"},
		{"set-full", "stale: r x = []", defaults, "would check it as a current read"},
		{"set", "r x = 5", defaults, "has a single value as the result of r"},
		{"register", "w x 1 → 2", defaults, "has a condition on w"},
		{"set", "add x 1", Options{Consistency: "serializable"}, "only to models of transactions"},
		{"set", "add x 1", Options{MinReadBack: 101}, "a percentage"},
		{"list-append", oneAppend, Options{Consistency: "serial"}, `no consistency model "serial"`},
		{"list-append", oneAppend, Options{Anomalies: "G9"}, `no anomaly "G9"`},
	} {
		if _, err := must(Find(c.model)).Judge(parse(c.history), c.options); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s, %q: got %v, want %q", c.model, c.history, err, c.want)
		}
	}
}

func TestIgnoredOptions(t *testing.T) {
	o := Options{Skewed: true, Incomplete: true, HasMinReadBack: true}
	for model, want := range map[string][]string{"register": nil, "kafka": {"flag -skewed", "flag -min-read-back"}} {
		if got := must(Find(model)).IgnoredOptions(&history.History{}, o); !slices.Equal(got, want) {
			t.Errorf("%s ignores %q, want %q", model, got, want)
		}
	}
}

// Each of these verdicts depends on how the reader's words are interpreted.
func TestWordsInHistories(t *testing.T) {
	for _, c := range []struct {
		model   string
		text    []byte
		options Options
		want    checker.Valid
	}{
		{"mutex", serially("0 acquire :a", "0 release :a", "1 acquire :b"), defaults, ok},
		{"mutex", serially("0 acquire :a", "1 acquire :a"), defaults, violation},
		{"register", slices.Concat(unanswered("fail", "0 write :a"), serially("1 read :b", "0 write :a", "1 read :a")), Options{Initial: ":b"}, ok},
		{"sequential", serially("0 write 1", `1 r [1 ["1_2" "7_1" "other"]]`), defaults, violation},
	} {
		if vs, err := judge(c.model, c.text, c.options); err != nil || checker.Worst(vs...) != c.want {
			t.Errorf("%s: want %s, got %v %v\n%s", c.model, c.want, vs, err, c.text)
		}
	}
	// This is a violation only if the values do not name different locks.
	if _, err := judge("mutex", serially("0 acquire :a", "1 acquire :b"), defaults); !strings.Contains(fmt.Sprint(err), "decides the verdict") {
		t.Errorf("two values: %v", err)
	}
}

// Only keeps polls and assignments, which name no key, and invents no result for a scan.
func TestOnlyKeepsPolls(t *testing.T) {
	got := Only(parse("assign: ; scan = {x:[0 7] y:[0 8]}; info: scan {x:nil y:nil}; append y 8"), "x")
	if want := parse("assign: ; scan = {x:[0 7]}; info: scan {x:nil}"); printOps(got) != printOps(want) {
		t.Errorf("got\n%swant\n%s", printOps(got), printOps(want))
	}
}

func TestOpenErrors(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "latest"), []byte(oneWrite), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"missing": "cannot be read: no such file",
		".":       "a folder without a history", // latest is no folder
		"latest":  `field "type" is unknown`,    // the given format overrides the content
	} {
		if _, err := Open(filepath.Join(dir, name), nil, history.JSONL, history.Registers); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

// The warning about unknown errors names the first one. Jepsen's files have no fixed errors to compare with.
func TestWarningAboutErrors(t *testing.T) {
	if got := unknownErrors(parse("fail=a: cas x 1 → 2; fail=b: cas x 1 → 2")); !strings.Contains(fmt.Sprint(got), `2 operations, first "a" in op 0`) {
		t.Error(got)
	}
	f, err := Open(Stdin, strings.NewReader(string(unanswered("fail", "0 cas [1 2], :error :timeout"))), "", history.Registers)
	if err != nil || len(f.History.Warnings) > 0 {
		t.Error(f.History, err)
	}
}

func TestConsistencyHelpIsWrapped(t *testing.T) {
	lines := strings.Split(ConsistencyHelp(), "\n")
	if len(lines) >= len(modelNames()) || slices.ContainsFunc(lines, func(line string) bool { return len(line) > 100 }) {
		t.Errorf("want several names on each line of at most 100 columns:\n%s", ConsistencyHelp())
	}
}
