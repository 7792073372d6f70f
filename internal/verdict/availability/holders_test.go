package availability

import (
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

func TestDelayedHolders(t *testing.T) {
	const slow = "at T+50s degrade all for 30s delay=150ms jitter=100ms"
	window := func(from, to time.Duration) checker.Window {
		return checker.Window{From: int64(from * second), To: int64(to * second)}
	}
	writes := func(n int) []history.Action { return slices.Repeat([]history.Action{{F: history.Write}}, n) }
	for _, c := range []struct {
		name, plan string
		ran        checker.Window
		outcome    history.Outcome
		actions    []history.Action
		want       []checker.Window
	}{
		{"many requests", slow, window(55, 70), history.OK, writes(12), []checker.Window{window(55, 70)}},
		{"longer than its requests need", slow, window(55, 90), history.OK, writes(12), []checker.Window{window(55, 73)}},
		{"few requests", slow, window(55, 80), history.OK, writes(3), nil},
		{"quick nevertheless", slow, window(55, 60), history.OK, writes(12), nil},
		{"no answers", slow, window(55, 80), history.Fail, writes(12), nil},
		{"no locks", slow, window(55, 80), history.OK, slices.Repeat([]history.Action{{F: history.Read}}, 12), nil},
		{"mostly after the fault", slow, window(75, 99), history.OK, writes(12), nil},
		{"another fault", "at T+50s crash n1 for 30s", window(55, 80), history.OK, writes(12), nil},
	} {
		op := history.Op{Call: c.ran.From, Return: c.ran.To, Outcome: c.outcome, Actions: c.actions}
		var got []checker.Window
		for _, h := range newModel(t, c.plan, "n1 n2 n3").DelayedHolders([]history.Op{op}, 20*second) {
			got = append(got, h.Window)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
