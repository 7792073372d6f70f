package cputime

import (
	"testing"
	"time"
)

func TestTreeTime(t *testing.T) {
	const table = `    0     0   9:00.00
   10     0   0:01.50
   11    10  61:00.25
   12    11 1-02:00:03
   13     0  00:00:07
`
	for pid, want := range map[int]time.Duration{
		13: 7 * time.Second,
		12: 26*time.Hour + 3*time.Second,
		10: 27*time.Hour + time.Minute + 4750*time.Millisecond,
	} {
		if got, err := treeTime(table, pid); got != want || err != nil {
			t.Errorf("process %d: got %v, %v, want %v", pid, got, err, want)
		}
	}
	for _, bad := range []string{"11 0 0:01\n", "10 0\n", "10 0 soon\n", "10 0 1:1:1:1:1\n"} {
		if got, err := treeTime(bad, 10); err == nil {
			t.Errorf("%q: got %v, want an error", bad, got)
		}
	}
}
