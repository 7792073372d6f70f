package fairshare

import (
	"slices"
	"testing"
	"time"
)

func alternating(group, run int) bool { return run%2 == group }

func TestGroupsGetEqualTime(t *testing.T) {
	q, costs := New(2, 12, alternating), []time.Duration{3, 1}
	var order []int
	for run, ok := q.Next(); ok; run, ok = q.Next() {
		order = append(order, run)
		q.Done(run%2, costs[run%2])
	}
	if want := []int{0, 1, 3, 5, 2, 7, 9, 11, 4, 6, 8, 10}; !slices.Equal(order, want) {
		t.Errorf("got %v, want %v", order, want)
	}
}

func TestRunsInProgressAreCharged(t *testing.T) {
	q := New(2, 100, alternating)
	expect := func(runs ...int) {
		t.Helper()
		for _, want := range runs {
			if got, _ := q.Next(); got != want {
				t.Fatalf("got run %d, want %d", got, want)
			}
		}
	}
	expect(0, 1)
	q.Done(1, 2)
	expect(3) // the cost of group 0 is unknown
	q.Done(0, 5)
	expect(5, 2, 7, 9)
}
