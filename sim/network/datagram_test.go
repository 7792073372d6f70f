package network_test

import (
	"slices"
	"testing"
	"time"

	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

const datagramCount = 200

// sendDatagrams sends numbered datagrams from a to b, under a fault that lasts for three seconds. It
// returns the numbers that have arrived, and the fault.
func sendDatagrams(t *testing.T, gap time.Duration, fault func(*rig) network.Effect) ([]uint64, network.Effect) {
	r := newRig(t, 1, network.Config{})
	a, b := r.add("a", here), r.add("b", there)
	b.ep.ListenDatagrams(func(_ string, m env.Message) bool {
		b.Receive(nil, m)
		return true
	})
	effect := fault(r)
	next := uint64(0)
	for i := range datagramCount {
		a.proc.Schedule(time.Duration(i)*gap, "send", func() {
			a.ep.SendDatagram("b", network.Datagram{Message: &number{n: next}, Payload: 92})
			next++
		})
	}
	r.run(3 * time.Second)
	effect.Heal()
	r.run(time.Minute)
	return b.got, effect
}

func TestDatagramsUnderFaults(t *testing.T) {
	const all = datagramCount
	for _, c := range []struct {
		fault       network.LinkFault
		gap         time.Duration
		least, most int
		ordered     bool
		idle        []string
	}{
		{network.LinkFault{}, 0, all, all, true, nil},
		{network.LinkFault{Loss: 500_000}, 0, all * 3 / 8, all * 5 / 8, true, nil},
		{network.LinkFault{Corrupt: 500_000}, 0, all * 3 / 8, all * 5 / 8, true, nil},
		{network.LinkFault{Duplicate: 1_000_000}, 0, 2 * all, 2 * all, true, nil},
		{network.LinkFault{Reorder: 500_000}, 10 * time.Millisecond, all, all, false, nil},
		{network.LinkFault{Reorder: 500_000}, 250 * time.Millisecond, all, all, true, []string{"reorder"}},
		{network.LinkFault{Jitter: 50 * time.Millisecond}, 10 * time.Millisecond, all, all, false, nil},
		{network.LinkFault{Bandwidth: 1000}, 0, 10, 10, true, nil}, // a second's worth
		{network.LinkFault{Loss: 1, Delay: time.Millisecond, Bandwidth: 1 << 40}, 0, all, all, true, []string{"loss", "bandwidth"}},
	} {
		got, effect := sendDatagrams(t, c.gap, func(r *rig) network.Effect { return r.net.Degrade(both, both, c.fault) })
		idle := effect.(interface{ IdleParameters() []string }).IdleParameters()
		if len(got) < c.least || len(got) > c.most || slices.IsSorted(got) != c.ordered || !slices.Equal(idle, c.idle) {
			t.Errorf("%+v: %d arrived, in order: %t, idle: %q", c, len(got), slices.IsSorted(got), idle)
		}
	}
}

func TestDatagramsInCuts(t *testing.T) {
	for mode, want := range map[network.Mode]int{network.Drop: 0, network.Hold: datagramCount} {
		got, effect := sendDatagrams(t, time.Millisecond, func(r *rig) network.Effect { return r.net.Cut(both, both, mode) })
		if len(got) != want || !slices.IsSorted(got) || effect.Count() != datagramCount {
			t.Errorf("mode %d: %d effects, got %v", mode, effect.Count(), got)
		}
	}
}

// The host of a crashed process refuses a datagram, and one without power is silent.
func TestDatagramToDeadProcess(t *testing.T) {
	for _, powered := range []bool{true, false} {
		r := newRig(t, 1, network.Config{})
		a, b := r.add("a", here), r.add("b", there)
		b.ep.ListenDatagrams(func(string, env.Message) bool { return true })
		if !powered {
			r.net.PowerOff("b")
		}
		b.machine.Kill("test")
		refused := false
		a.do(func() {
			a.ep.SendDatagram("b", network.Datagram{Message: &number{}, Refused: func() { refused = true }})
		})
		r.run(time.Second)
		if refused != powered {
			t.Errorf("with power: %t, refused: %t", powered, refused)
		}
	}
}

// New time-outs also apply to a wait that has begun.
func TestSetTimeouts(t *testing.T) {
	r := newRig(t, 1, network.Config{})
	a := r.add("a", here)
	r.add("b", there)
	var open, dialed env.Conn
	a.do(func() { open = a.dial("b") })
	r.run(time.Second)
	r.net.Cut(both, both, network.Drop)
	a.do(func() {
		_ = open.Send(&number{})
		dialed = a.dial("b")
	})
	r.run(4 * time.Second)
	a.do(func() {
		for _, c := range []env.Conn{open, dialed} {
			c.(*network.Conn).SetTimeouts(network.Timeouts{Dial: 30 * time.Second, Data: time.Minute})
		}
	})
	r.run(25 * time.Second)
	a.wantClosed()
	r.run(2 * time.Second)
	a.wantClosed(env.ErrUnreachable)
	r.run(28 * time.Second)
	a.wantClosed(env.ErrUnreachable)
	r.run(2 * time.Second)
	a.wantClosed(env.ErrUnreachable, env.ErrUnreachable)
}

// A dial with a long time-out does not wait for an answer that nobody will send again.
func TestDialIsRepeatedAfterLostAnswer(t *testing.T) {
	for name, lose := range map[string]func(*rig, *peer){
		"time-out": func(r *rig, _ *peer) { r.run(20 * time.Second) },
		"power loss": func(r *rig, b *peer) {
			r.net.PowerOff("b")
			b.machine.Kill("test")
			b.boot()
		},
	} {
		r := newRig(t, 1, network.Config{})
		a, b := r.add("a", here), r.add("b", there)
		cut := r.net.Cut([]string{"b"}, []string{"a"}, network.Drop)
		a.do(func() {
			c := a.dial("b")
			c.(*network.Conn).SetTimeouts(network.Timeouts{Dial: time.Minute, Data: time.Minute})
			_ = c.Send(&number{n: 7})
		})
		r.run(time.Second)
		lose(r, b)
		cut.Heal()
		r.run(5 * time.Second)
		if len(b.accepted) != 2 || !slices.Equal(b.got, []uint64{7}) || len(a.closed) > 0 {
			t.Errorf("%s: %d dials arrived with %v, and the dialer got %v", name, len(b.accepted), b.got, a.closed)
		}
	}
}
