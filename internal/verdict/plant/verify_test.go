package plant

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// describe returns all that a user sees of verdicts.
func describe(verdicts []checker.Verdict) (text string) {
	for _, v := range verdicts {
		text += fmt.Sprintf("%v%v\n", v, v.Sensitivity)
		if c := v.Consistency; c != nil {
			text += fmt.Sprintf("%s checks %q and tests %q\n", v.Check, c.Checked, c.Tested)
		}
	}
	return text
}

// A pass stands if the check rejects any planted anomaly. Otherwise the verdict says what is missing.
func TestVerify(t *testing.T) {
	const ok, vacuous = checker.OK, checker.Vacuous
	const tested, untested = "w x 1; r x = 1; w y 1; r y = 1", "r x = nil; w x 1"
	durable, weak, two := ReadAnomalies(true), ReadAnomalies(false), []Anomaly{AbortedRead(), RefusedWrite()}
	for _, c := range []struct {
		history string
		check   Check
		rejects string // the check fails on the histories that contain this
		want    checker.Valid
		says    string
	}{
		{tested, Check{Anomalies: durable}, "r x = nil", ok, "100 % of the acknowledged writes (2)"},
		{"info: w x 1; w x 2; r x = 2", Check{Anomalies: durable}, "U", ok, "but possibly no lost write"},
		{tested, Check{Anomalies: weak}, "r y = U", ok, "\na read of a failed write would have been noticed\n"},
		{tested, Check{Anomalies: two}, "fail: w y 1", ok, "took effect would have been noticed"},
		{tested, Check{Anomalies: two, Scope: KeyPrefix}, "r x = U; w y 1", ok, "a read of a failed write would"}, // only in the whole history

		{tested, Check{Anomalies: durable}, "never", vacuous, "passes with a lost write planted in the history: this is a bug in the checker"},
		{tested, Check{Anomalies: weak}, "never", vacuous, "passes with a read of a failed write planted in the history: the history needs"},
		{tested, Check{Anomalies: weak, Narrowed: true}, "never", ok, "as configured, it accepts a read of a failed write"},
		{untested, Check{Anomalies: durable, Scope: KeyPrefix, Narrowed: true}, "U", vacuous, "nothing to check: the history needs"},
		{untested, Check{Anomalies: []Anomaly{WrongTotal(true)}}, "never", vacuous, "moves money\n"},
		{untested, Check{Anomalies: []Anomaly{WrongTotal(false)}}, "never", vacuous, "a second read or -total"},
		{tested, Check{}, "never", vacuous, "a bug in the simulator"},
	} {
		c.check.Judge = func(h *history.History, _ string) []checker.Verdict {
			return failIf(strings.Contains(format(h.Ops...), c.rejects))
		}
		vs := NewIndex(parse(c.history), Options{}).Run(c.check)
		if vs[0].Valid != c.want || !strings.Contains(describe(vs), c.says) {
			t.Errorf("%q, rejecting %q: want %s with %q, got\n%s", c.history, c.rejects, c.want, c.says, describe(vs))
		}
	}
}

// Only the checks that reject the anomaly are credited with it, and the first of them gets the counts.
func TestConclude(t *testing.T) {
	conclude := func(outcomes ...checker.Valid) []checker.Verdict {
		var verdicts, planted []checker.Verdict
		for i, outcome := range outcomes {
			verdicts = append(verdicts, checker.Verdict{Check: fmt.Sprint(i), Valid: checker.OK})
			planted = append(planted, checker.Verdict{Check: fmt.Sprint(i), Valid: outcome})
		}
		trial := Trial{Anomaly: "a loss", Writes: 2, Covered: 1, Planted: func() []checker.Verdict { return planted }}
		Conclude(verdicts, slices.Values([]Trial{trial}), "read more")
		return verdicts
	}
	vs := conclude(checker.OK, checker.Violation, checker.Violation)
	got := []*checker.Sensitivity{vs[0].Sensitivity, vs[1].Sensitivity, vs[2].Sensitivity}
	if want := []*checker.Sensitivity{nil, {Noticed: "a loss", Writes: 2, Covered: 1}, {Noticed: "a loss"}}; !Passed(vs) || !reflect.DeepEqual(got, want) {
		t.Error(describe(vs))
	}
	if vs := conclude(checker.OK); vs[0].Valid != checker.Vacuous || !strings.HasSuffix(vs[0].Summary, "read more") {
		t.Error(describe(vs))
	}
}

// Custom keeps the user's verdict, and adds a warning only to a pass that nothing has verified.
func TestCustomKeepsVerdicts(t *testing.T) {
	for _, c := range []struct {
		verdict checker.Verdict
		warning string
	}{
		{checker.Verdict{Check: "mine", Valid: checker.Violation}, ""},
		{checker.Verdict{Check: "mine", Valid: checker.OK, Sensitivity: &checker.Sensitivity{Noticed: "a loss"}}, ""},
		{checker.Verdict{Check: "mine", Valid: checker.OK}, "no result to corrupt"},
	} {
		vs := Custom(parse("info: w x 1"), func(*history.History) []checker.Verdict { return []checker.Verdict{c.verdict} })
		warning := remarksOf(vs)
		if vs[0].Valid != c.verdict.Valid || !strings.Contains(warning, c.warning) || (warning == "") != (c.warning == "") {
			t.Errorf("%v became %v with the warning %q", c.verdict, vs, warning)
		}
	}
}

// The built-in checks notice their anomalies with each of their options, and name the level that
// the history tests.
func TestBuiltinChecks(t *testing.T) {
	const ok, violation = checker.OK, checker.Violation
	const two, lost = "@10: w x 1; @20: w y 2; b @30: r x = 1; b @40: r y = 2", "@10: w x 1; @20: w y 2; b @30: r x = nil"
	versions := []checker.Version{
		{Key: "x", TS: history.Timestamp{Wall: 10}, Value: history.Int(1)},
		{Key: "y", TS: history.Timestamp{Wall: 20}, Value: history.Int(2)}}
	stored := graph.Options{Universe: []string{"x", "y"}, Versions: versions}
	skewed := stored
	skewed.SkewExceeded = true
	for i, c := range []struct {
		verdicts []checker.Verdict
		want     checker.Valid
		says     string
	}{
		{Registers(parse(two), checker.Options{}), ok, `checks "linearizable" and tests "linearizable"`},
		{Registers(parse("w x 1; r x = 1"), checker.Options{}), ok, `checks "linearizable" and tests "sequential"`},
		{Registers(parse("w x 1; b 12-20: r x = 1"), checker.Options{}), ok, `checks "linearizable" and tests ""`},
		{Registers(parse(two), checker.Options{SkewExceeded: true}), ok, `checks ""`},
		{Registers(parse(two), checker.Options{Versions: versions}), ok, "witness"},
		{Registers(parse(lost), checker.Options{}), violation, `tests ""`},

		{RegisterTransactions(parse(two), stored, false), ok, `checks "no-stale-reads" and tests "no-stale-reads"`},
		{RegisterTransactions(parse(two), stored, true), ok, `strict checks "strict-serializable" and tests "strict-serializable"`},
		{RegisterTransactions(parse(two), skewed, false), ok, `checks "serializable" and tests "read-committed"`},
		{RegisterTransactions(parse(lost), stored, false), violation, `checks "no-stale-reads" and tests ""`},

		{Counter(parse("inc x 1; r x = 1"), checker.Options{}), ok, "100 %"},
		{Counter(parse("inc x 1; r x = 8"), checker.Options{Initial: startsAt(7)}), ok, "100 %"},
		{Set(parse("add x 1; r x = [1]"), checker.Options{}), ok, "100 %"},
	} {
		if checker.Worst(c.verdicts...) != c.want || !strings.Contains(describe(c.verdicts), c.says) {
			t.Errorf("case %d: want %s with %q, got\n%s", i, c.want, c.says, describe(c.verdicts))
		}
	}
	if s := Registers(parse(two), checker.Options{})[0].Sensitivity; s.ReadBack != 2 {
		t.Errorf("without stored versions, the writes that were read back must be counted: %+v", s)
	}
	relaxed, strict := RegisterTransactions(parse(two), stored, false), RegisterTransactions(parse(two), stored, true)
	if len(strict) != len(relaxed)+1 || strict[len(relaxed)].Details != nil {
		t.Errorf("strict must add one pass without an example, got\n%s", describe(strict))
	}
}

// The checks take nil for a history without stored versions, so a key that has none must not get nil.
func TestVersionsOfAKey(t *testing.T) {
	all := []checker.Version{{Key: "x"}, {Key: "y"}}
	for key, want := range map[string][]checker.Version{"": all, "x": all[:1], "z": {}} {
		if got := versionsOf(all, key); !reflect.DeepEqual(got, want) || versionsOf(nil, key) != nil {
			t.Errorf("key %q: got %v, want %v", key, got, want)
		}
	}
}

// With clocks out of bounds, only the reads after a counter's last possible increment are judged.
func TestCounterOptions(t *testing.T) {
	h := parse("inc x 1; r x = 1; info: inc x 1; r x = 1; fail: inc x 1; r x = 1")
	if o := CounterOptions(h, checker.Options{}); o.Judged != nil || !o.Initial("x").Equal(history.Int(0)) {
		t.Error("by default, a counter starts at 0 and all its reads are judged")
	}
	if judged := CounterOptions(h, checker.Options{SkewExceeded: true}).Judged; judged(&h.Ops[1]) || !judged(&h.Ops[3]) {
		t.Error("want only the reads after the increment of unknown outcome")
	}
}
