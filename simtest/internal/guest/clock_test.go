package guest

import (
	"testing"
	"time"
)

func TestClocks(t *testing.T) {
	var c clocks
	for _, step := range []struct {
		name           string
		mono, wantMono time.Duration
		wall, wantWall int64
	}{
		{"first reading", 100, 100, 5000, 5000},
		{"same event", 100, 120, 5000, 5020},
		{"the machine has not caught up", 110, 140, 5010, 5040},
		{"it has", 200, 200, 5100, 5100},
		{"set back", 300, 300, 1000, 1000},
		{"frozen", 400, 400, 1000, 1000},
		{"frozen, same event", 400, 420, 1000, 1000},
		{"running again", 500, 500, 1050, 1050},
	} {
		if c.read(step.mono, step.wall); c.mono != step.wantMono || c.wall != step.wantWall {
			t.Errorf("%+v: read %d and %d", step, c.mono, c.wall)
		}
	}
}

func TestOnlySustainedComputationIsThrottled(t *testing.T) {
	const work = time.Millisecond
	var th throttle
	for range 1000 {
		if cost := th.cost(work); cost != work {
			t.Fatalf("at half load, %v of work takes %v", work, cost)
		}
		th.idle(work)
	}
	var done time.Duration
	for elapsed := time.Duration(0); elapsed < 30*time.Second; elapsed += th.cost(work) {
		done += work
	}
	if done < 2*time.Second || done > 3*time.Second {
		t.Errorf("a loop of 30s does %v of work", done)
	}
	if th.idle(2 * time.Second); th.cost(work) != work {
		t.Error("the program is still throttled after a pause")
	}
}
