package world_test

import (
	"fmt"
	"slices"
	"testing"
)

func TestRaces(t *testing.T) {
	for _, c := range []struct{ plan, what, want, filled string }{
		// The ticker is released when the main task has taken the forced path.
		{`at wait "ticker/sleep" n2 #1 after T+1.5s race for 2s event=shortcut`, "n2 shortcut", "2s", "map[wait ticker/sleep | shortcut:1]"},
		// Only the held task could take the path, so the cell stays empty.
		{`at wait "main/sleep" n2 #2 race for 1500ms event=shortcut`, "n2 step", "1s 3.5s 4.5s 5.5s 6.5s", "map[]"},
		{`at probe "step, before the next" n2 #2 race for 3s event=crash linger=680ms`, "n2 step", "1s 2s 3.7s 4.7s 5.7s", "map[probe step, before the next | crash:1]"},
		// The nodes write nothing that a power loss could tear.
		{`at wait "main/sleep" n2 #2 race for 500ms event=power-loss`, "n2 step", "1s 2.5s 3.5s 4.5s 5.5s 6.5s", "map[]"},
		// A race with a priority skips an event that does not happen, after a third of its time.
		{`at wait "ticker/sleep" n2 #1 after T+1.5s race for 3s event=never+shortcut priority=1`, "n2 shortcut", "3s", "map[wait ticker/sleep | shortcut:1]"},
		// It ends a race of lower priority, and keeps others from beginning.
		{`at wait "main/sleep" n2 #2 race for 3s event=shortcut
		  at wait "main/sleep" n1 #3 race for 500ms event=shortcut priority=1`, "n2 step", "1s 3s 4s 5s 6s", "map[]"},
		{`at wait "main/sleep" n2 #1 after T+1.5s race for 500ms event=shortcut
		  at wait "main/sleep" n1 #1 race for 1500ms event=shortcut priority=1`, "n2 step", "1s 2s 3.5s 4.5s 5.5s 6.5s", "map[]"},
		// A callback cannot be held.
		{`at probe "rare" any #1 race for 1s event=crash`, "n1 step", "1s 2s 3s 4s 5s 6s", "map[]"},
	} {
		o := runPlan(t, c.plan)
		if got, filled := o.times(c.what), fmt.Sprint(o.races.Visits); got != c.want || filled != c.filled {
			t.Errorf("%s\n%s at %q with cells %s, want %q with %s", c.plan, c.what, got, filled, c.want, c.filled)
		}
		if points := o.races.Axes[0].Values; !slices.Contains(points, "probe tick") || !slices.Contains(points, "wait main/start") || slices.Contains(points, "probe rare") {
			t.Errorf("%s\nhas the points %q", c.plan, points)
		}
	}
}
