package sweep

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/simtest/cli/flags"
)

// A sweep goes seed by seed, or in the order that its shuffle has always drawn. It may
// have more seeds than fit in memory, unless they are shuffled.
func TestTrials(t *testing.T) {
	o := &flags.Options{Scenarios: []string{"a", "b"}, First: 5, Last: 1<<32 + 4}
	all, err := trialsOf(o)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range map[int]trial{0: {"a", 5, ""}, 1: {"b", 5, ""}, 2: {"a", 6, ""}, all.total - 1: {"b", 1<<32 + 4, ""}} {
		if got, ok := all.at(i); !ok || got != want {
			t.Errorf("run %d is %v, want %v", i, got, want)
		}
	}
	o.Shuffle = new(uint64)
	if _, err := trialsOf(o); err == nil || !strings.Contains(err.Error(), "8589934592 runs are too many to shuffle") {
		t.Errorf("shuffled: error %v", err)
	}
	o.Last = 7
	if all, err = trialsOf(o); err != nil {
		t.Fatal(err)
	}
	var got []trial
	for i := range all.total {
		x, _ := all.at(i)
		got = append(got, x)
	}
	if want := "[{a 5 } {a 6 } {b 7 } {a 7 } {b 6 } {b 5 }]"; fmt.Sprint(got) != want {
		t.Errorf("shuffled: %v, want %s", got, want)
	}
}
