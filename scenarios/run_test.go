package scenarios

import (
	"math"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
)

// layOut starts a run in which no event has been executed yet.
func layOut(r *Resolved, opt Options) (*run, error) {
	life, err := harness.Start(r.setup(opt), opt.common())
	if err != nil {
		return nil, err
	}
	return life.Deployment.(*run), nil
}

func judged(x *run) *Result { return resultOf(x.life.Judge()) }

// laidOut is a run that has not begun, of a scenario with seed 5. The test sees to what happens in it.
func laidOut(t *testing.T, s *Scenario, o Options) *run {
	t.Helper()
	r, err := s.Resolve(5, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	x, err := layOut(r, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.life.Close)
	return x
}

// What ends a run early leaves what is broken by then, and no judgement on what had no time.
func TestWhatIsFoundEndsTheRun(t *testing.T) {
	soak.Slow(t)
	x := laidOut(t, shortened(t, "default"), Options{})
	x.sim.Schedule(10*time.Second, "found", func() { x.watch.Diverged(1, nil, "as a test has it") })
	x.life.Work()
	res := judged(x)
	if last := res.Verdicts[len(res.Verdicts)-2]; !res.Cut || res.End != sim.Time(10*time.Second) || last.Check != "invariants" || last.Valid != checker.Violation {
		t.Errorf("cut %t at %s, %s", res.Cut, res.End, last)
	}
}

// A lease that was taken by a clock out of bounds outlives the clock's return.
func TestClocksWithin(t *testing.T) {
	soak.Slow(t)
	x := laidOut(t, shortened(t, "calm"), Options{})
	at := x.sim.Now()
	for _, c := range []struct {
		after, step time.Duration
		within      bool
	}{
		{2 * time.Second, 0, true},
		{0, 2 * x.MaxOffset, false},
		{time.Second, -2 * x.MaxOffset, false},
		{x.Lease / 2, 0, false},
		{x.Lease, 0, true},
	} {
		at = at.Add(c.after)
		x.life.Advance(at)
		x.cluster.StepClock("n1", c.step)
		if got := x.clocksWithin(); got != c.within {
			t.Errorf("at %s, clock moved by %s: within bounds %t", at, c.step, got)
		}
	}
	x.life.Nemesis.Close()
}

// A reader that returns a value from the future too early seldom causes a stale read that clients see.
func TestAcknowledgementAheadOfAllClocksIsAViolation(t *testing.T) {
	x := laidOut(t, shortened(t, "calm"), Options{})
	x.life.Recorder.Complete(x.life.Recorder.Invoke("c1", "n1", 0), 0, history.OK, "", history.Timestamp{Wall: math.MaxInt64})
	if v := x.watch.Verdicts()[0]; v.Valid != checker.Violation || !strings.Contains(v.Summary, "no clock has reached") {
		t.Errorf("got %v", v)
	}
}
