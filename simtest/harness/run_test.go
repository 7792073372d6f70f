package harness

import (
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
)

// deadlineRecorder is a Deployment that records the deadline of its final operations.
type deadlineRecorder struct {
	Deployment
	deadline sim.Time
}

func (d *deadlineRecorder) Finish(deadline sim.Time) { d.deadline = deadline }

func TestSettlingTimeFollowsTheDrain(t *testing.T) {
	const drain, settle = 9 * time.Second, 5 * time.Second
	d := &deadlineRecorder{}
	r := &Run{Resolved: &spec.Resolved{Settle: settle}, Sim: sim.New(sim.Config{}), Recorder: history.NewRecorder(),
		Nemesis: &nemesis.Runner{}, Deployment: d, setup: &Setup{Drain: drain}}
	defer r.Sim.Close()
	r.Recorder.Invoke("c1", "n1", 0) // it stays open, like that of a crashed client
	r.Finish()
	if want := sim.Time(drain + settle); d.deadline != want {
		t.Errorf("the deadline is %v, want %v", d.deadline, want)
	}
}
