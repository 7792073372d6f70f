package network

import (
	"testing"
	"time"

	"simulacrum/sim"
	"simulacrum/sim/env"
)

// blank is an empty message, and a handler that ignores everything.
type blank struct{}

func (blank) Size() int                          { return 0 }
func (blank) Encode(b []byte) []byte             { return b }
func (blank) Decode([]byte) (env.Message, error) { return blank{}, nil }
func (blank) Receive(env.Conn, env.Message)      {}
func (blank) Closed(env.Conn, error)             {}

func TestMessagesOfABusyProcessShareASystemCall(t *testing.T) {
	for name, c := range map[string]struct {
		work, idle time.Duration // after each of ten messages
		calls      int64
	}{
		"at once":       {calls: 1},
		"while working": {work: flushInterval / 2, calls: 5},
		"with pauses":   {idle: flushInterval / 10, calls: 10},
	} {
		s := sim.New(sim.Config{})
		n := New(s, Config{})
		from, to := s.Machine("from", sim.MachineConfig{}), s.Machine("to", sim.MachineConfig{})
		n.Attach(to.Start("receiver"), Location{}).Listen(func(env.Conn) env.Handler { return blank{} })
		p := from.Start("sender")
		endpoint := n.Attach(p, Location{})
		p.Go("send", func(task env.Task) {
			conn := endpoint.Dial("to", blank{})
			_ = task.Sleep(time.Second)
			for range 10 {
				_ = conn.Send(blank{})
				p.Busy(c.work)
				_ = task.Sleep(c.idle)
			}
		})
		s.RunUntil(sim.Time(2 * time.Second))
		if writes, reads := from.Charged(env.ClassSocket), to.Charged(env.ClassSocket); writes != c.calls || reads != c.calls {
			t.Errorf("%s: %d writes and %d reads, want %d", name, writes, reads, c.calls)
		}
		s.Close()
	}
}
