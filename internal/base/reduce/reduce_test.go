package reduce

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
)

func TestListKeepsExactlyWhatIsNeeded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list := rapid.SliceOfDistinct(rapid.Int(), rapid.ID).Draw(t, "list")
		multiples := func(list []int) []int {
			return slices.DeleteFunc(slices.Clone(list), func(n int) bool { return n%3 != 0 })
		}
		original, want := slices.Clone(list), multiples(list)
		got := List(list, func(shorter []int) bool { return slices.Equal(multiples(shorter), want) })
		if !slices.Equal(got, want) || !slices.Equal(list, original) {
			t.Fatalf("got %v, want %v; the input became %v", got, want, list)
		}
	})
}

func TestListFindsOneElementInFewCalls(t *testing.T) {
	list, calls := make([]bool, 1024), 0
	list[300] = true
	got := List(list, func(shorter []bool) bool { calls++; return slices.Contains(shorter, true) })
	if len(got) != 1 || calls > 21 {
		t.Errorf("%d elements are left after %d calls, want 1 after at most 21", len(got), calls)
	}
}
