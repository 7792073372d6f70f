package harness

import (
	"slices"
	"testing"
	"time"

	"simulacrum/sim"
)

// The chain of an outside program's operation skips whatever happened to schedule its input, and
// continues with the previous response to that program.
func TestChainCrossesOutsideInput(t *testing.T) {
	s := sim.New(sim.Config{Record: true})
	defer s.Close()
	client := s.Machine("c1", sim.MachineConfig{}).Start("c1")
	respond := func(after time.Duration, program string) {
		s.Schedule(after, "serve "+program, func() {
			s.Begin(ClientErrand(program))
			id := s.RecordSend("n1", "c1", 1, "rows")
			client.Schedule(time.Millisecond, "receive "+program, func() { s.RecordReceive(id) })
		})
	}
	respond(time.Second, "ours")
	respond(2*time.Second, "other")
	s.Schedule(3*time.Second, "unrelated", func() {
		s.Schedule(0, OutsideInput, func() { client.Schedule(time.Millisecond, "answer", func() {}) })
	})
	s.RunUntil(sim.Time(time.Minute))

	op := &subject{Lead: Lead{Answer: s.Events()}, client: "ours", from: 1, to: s.Events() + 1}
	op.collect(s)
	var labels []string
	for _, e := range op.Events {
		labels = append(labels, e.Label)
	}
	if want := []string{"serve ours", "receive ours", OutsideInput, "answer"}; !slices.Equal(labels, want) || len(op.messages) != 1 {
		t.Errorf("got the chain %q and %d messages, want %q and one", labels, len(op.messages), want)
	}
}
