package plant

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

func sample(f history.F) *history.History {
	h, _ := store{write: f, ops: 30, overlap: 1}.run(-1)
	return h
}

func failIf(fails bool) []checker.Verdict {
	if fails {
		return []checker.Verdict{{Check: "mine", Valid: checker.Violation}}
	}
	return []checker.Verdict{{Check: "mine", Valid: checker.OK}}
}

func TestBlindChecksAreVacuous(t *testing.T) {
	soak.Slow(t)
	whole := sample(history.Write)
	for name, fails := range map[string]func(*history.History) bool{
		"accepts all":           func(*history.History) bool { return false },
		"rejects every excerpt": func(h *history.History) bool { return len(h.Ops) < len(whole.Ops) },
		"finds only invented values": func(h *history.History) bool {
			return slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Actions[0].Result.Equal(history.Int(unwritten)) })
		},
	} {
		judge := func(h *history.History, _ string) []checker.Verdict { return failIf(fails(h)) }
		v := NewIndex(whole, Options{}).Run(Check{Anomalies: ReadAnomalies(true), Scope: KeyPrefix, Judge: judge})[0]
		if v.Valid != checker.Vacuous || !strings.Contains(v.Summary, "passes with a lost write") {
			t.Errorf("%s: %v", name, v)
		}
	}
	if !reflect.DeepEqual(whole, sample(history.Write)) {
		t.Error("planting changed the history")
	}
}

func TestTrialsUseShortExcerpts(t *testing.T) {
	h, _ := store{write: history.Write, ops: 2000, overlap: 12}.run(-1)
	checked := 0
	v := NewIndex(h, Options{}).Run(Check{Anomalies: ReadAnomalies(true), Scope: KeyPrefix, Judge: func(h *history.History, _ string) []checker.Verdict {
		checked += len(h.Ops)
		return checker.Registers(h, checker.Options{}).Verdicts
	}})[0]
	if v.Valid != checker.OK || v.Sensitivity.Covered == 0 || checked > len(h.Ops)*102/100 {
		t.Errorf("checked %d operations of %d: %v", checked, len(h.Ops), v)
	}
}

func TestCustom(t *testing.T) {
	isWrong := func(h *history.History) bool { return checker.SetDurable(h, checker.Options{}).Valid != checker.OK }
	for _, c := range []struct {
		name, warning string
		check         func(h *history.History, call int) []checker.Verdict
	}{
		{"sound", "", func(h *history.History, _ int) []checker.Verdict { return failIf(isWrong(h)) }},
		{"blind", "accepted every", func(*history.History, int) []checker.Verdict { return failIf(false) }},
		{"silent", "accepted every", func(*history.History, int) []checker.Verdict { return nil }},
		{"stateful", "accepted before", func(_ *history.History, call int) []checker.Verdict { return failIf(call > 1) }},
		{"panics", "panicked", func(h *history.History, _ int) []checker.Verdict {
			if isWrong(h) {
				panic("wrong")
			}
			return failIf(false)
		}},
		{"modifies its argument", "accepted every", func(h *history.History, call int) []checker.Verdict {
			if call > 1 {
				clear(h.Ops[len(h.Ops)-1].Actions[0].Result.List())
			}
			return failIf(false)
		}},
	} {
		h, calls, last := sample(history.Add), 0, ""
		vs := Custom(h, func(h *history.History) []checker.Verdict {
			calls++
			last = fmt.Sprint(h.Ops)
			return c.check(h, calls)
		})
		warning := remarksOf(vs)
		if checker.Worst(vs...) != checker.OK || !strings.Contains(warning, c.warning) || (warning == "") != (c.warning == "") {
			t.Errorf("%s: %v, warning %q", c.name, vs, warning)
		}
		if want := fmt.Sprint(sample(history.Add).Ops); last != want || fmt.Sprint(h.Ops) != want {
			t.Errorf("%s: the history has changed, or was not the last that the check got", c.name)
		}
	}
}

func remarksOf(vs []checker.Verdict) (text string) {
	for _, r := range (checker.Remarks{}).With(vs...) {
		text += r.Text
	}
	return text
}
