package sqlclient

import (
	"fmt"
	"testing"
)

func TestJobWatchCountsStepsAsProgress(t *testing.T) {
	for name, c := range map[string]struct {
		rowsDone func(look int) int
		want     int
	}{
		"stuck":   {func(int) int { return 7 }, 0},
		"slow":    {func(look int) int { return look / 100 }, 9},
		"endless": {func(look int) int { return look }, maxJobSteps},
	} {
		progress := 0
		w := JobWatch{Progress: func() { progress++ }}
		for look := range 1000 {
			if w.Observe([][]string{{"1", "running", "CREATE INDEX", fmt.Sprint(c.rowsDone(look), " rows")}}) == nil {
				t.Fatalf("%s: no error for an unfinished job", name)
			}
		}
		if err := w.Observe(nil); err != nil || progress != c.want {
			t.Errorf("%s: %d reports of progress and then error %v, want %d and none", name, progress, err, c.want)
		}
	}
}
