package network_test

import (
	"testing"
	"time"

	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// idlePair returns a connection from a to b that has been idle for 101 s. Its next probe is due in
// 9 s, and it times out 6 s later.
func idlePair(t *testing.T) (r *rig, a, b *peer, c *network.Conn) {
	r = newRig(t, 1, network.Config{})
	a = r.add("a", here)
	b = r.add("b", there)
	c = a.dial("b").(*network.Conn)
	c.SetKeepAlive(network.KeepAlive{Idle: 10 * time.Second, Interval: 2 * time.Second, Count: 3})
	r.run(time.Second)
	events := r.sim.Events()
	r.run(100 * time.Second)
	if r.sim.Events() != events {
		t.Error("a healthy connection has caused events")
	}
	return r, a, b, c
}

func (p *peer) losePower() {
	p.rig.net.PowerOff(p.machine.Name())
	p.machine.Kill("power loss")
}

// wantClosedAfter checks that the connection ends with err within half a second of d.
func (p *peer) wantClosedAfter(d time.Duration, err error) {
	p.rig.t.Helper()
	p.rig.run(d - time.Second/2)
	p.wantClosed()
	p.rig.run(time.Second)
	p.wantClosed(err)
}

func TestKeepAliveAfterPowerLoss(t *testing.T) {
	_, a, b, _ := idlePair(t)
	b.losePower()
	a.wantClosedAfter(15*time.Second, env.ErrUnreachable)

	_, a, b, _ = idlePair(t)
	b.losePower()
	b.boot()
	a.wantClosedAfter(9*time.Second, env.ErrReset)

	r, a, b, c := idlePair(t)
	b.losePower()
	c.SetKeepAlive(network.KeepAlive{})
	r.run(time.Hour)
	a.wantClosed()
}

func TestKeepAliveCountsFromLastPacket(t *testing.T) {
	for _, sends := range []bool{true, false} {
		r, a, b, c := idlePair(t)
		sender := b.accepted[0]
		if sends {
			sender = c
		}
		_ = sender.Send(&number{n: 1})
		r.run(3 * time.Second)
		b.losePower()
		a.wantClosedAfter(13*time.Second, env.ErrUnreachable)
	}
}

func TestKeepAliveInPartition(t *testing.T) {
	for _, from := range both {
		r, a, _, _ := idlePair(t)
		cut := r.net.Cut([]string{from}, both, network.Drop)
		r.run(12 * time.Second)
		cut.Heal() // before the last probe
		r.run(12 * time.Second)
		r.net.Cut([]string{from}, both, network.Drop)
		a.wantClosedAfter(15*time.Second, env.ErrUnreachable)
	}
}

func TestKeepAliveFindsPeerThatTimedOut(t *testing.T) {
	r, a, b, c := idlePair(t)
	c.SetKeepAlive(network.KeepAlive{Idle: 200 * time.Second, Interval: time.Second, Count: 1})
	cut := r.net.Cut(both, both, network.Drop)
	_ = b.accepted[0].Send(&number{n: 1})
	r.run(20 * time.Second)
	b.wantClosed(env.ErrUnreachable)
	cut.Heal()
	a.wantClosedAfter(79*time.Second, env.ErrReset)
}

func TestPausedPeerAnswersKeepAlives(t *testing.T) {
	r, a, b, _ := idlePair(t)
	r.net.Degrade(both, both, network.LinkFault{Delay: time.Millisecond}) // so that probes are sent
	b.machine.Pause()
	r.run(time.Hour)
	a.wantClosed()
}

func TestBothEndsDieWhileTheAnswerToADialIsOnTheWay(t *testing.T) {
	for wait := time.Millisecond; wait < time.Second; wait += wait / 4 {
		r := newRig(t, 1, network.Config{})
		a := r.add("a", here)
		b := r.add("b", there)
		a.dial("b").(*network.Conn).SetTimeouts(network.Timeouts{Dial: time.Minute, Data: time.Minute})
		r.run(wait)
		b.machine.Kill("crash")
		a.machine.Kill("crash") // this must not panic
		r.run(time.Hour)
	}
}
