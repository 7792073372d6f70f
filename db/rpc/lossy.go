package rpc

import (
	"cmp"
	"slices"
	"time"
)

// The transport hides lost messages, so their only sign is that the round trips of pings jump.
const (
	// One retransmission changes a round trip by more than smallJump, and two by more than largeJump.
	smallJump = 100 * time.Millisecond
	largeJump = 500 * time.Millisecond
	// A link has recovered after this many pings without a jump, over at least this time.
	recoveryPings = 4
	recoveryTime  = 3 * time.Second
	// lossMemory is the least time for which a large jump counts if the link does not recover.
	lossMemory = 15 * time.Second
)

// lossSigns is what the pings to a peer have shown since its link last recovered. Its times are by Mono.
type lossSigns struct {
	lastRTT time.Duration
	jumps   int           // including time-outs
	jumpAt  time.Duration // of the last jump
	largeAt time.Duration // of the last large jump, or 0
	steady  int           // pings since jumpAt
	bulkAt  time.Duration // when the last mark of a window or its echo arrived, or 0
}

// Lossy reports whether the link to a peer seems to lose many messages. That takes two jumps, since a
// steady delay begins with one. A peer that never answers does not count.
func (n *Node) Lossy(to string) bool {
	p := n.peers[to]
	return p != nil && p.loss.isLossy(n.e.Mono(), max(lossMemory, sampleAge*n.pingInterval))
}

func (s *lossSigns) isLossy(now, memory time.Duration) bool {
	return s.jumps >= 2 && s.largeAt != 0 && now-s.largeAt <= memory
}

// noteAnswer records the answer to a ping, unless that may have waited behind bulk data.
func (s *lossSigns) noteAnswer(sentAt, now time.Duration) {
	if s.bulkAt != 0 && s.bulkAt > sentAt-windowTime {
		return
	}
	rtt := now - sentAt
	change := (rtt - cmp.Or(s.lastRTT, rtt)).Abs()
	s.lastRTT = rtt
	if change > largeJump {
		s.largeAt = now
	}
	if change > smallJump {
		s.noteJump(now)
		return
	}
	s.steady++
	if s.steady >= recoveryPings && now-s.jumpAt >= recoveryTime {
		s.jumps = 0
		s.largeAt = 0
	}
}

// noteTimeout records a ping that has timed out. That is a large jump if other messages still arrive.
func (s *lossSigns) noteTimeout(now time.Duration, isPeerHeard bool) {
	s.noteJump(now)
	if isPeerHeard {
		s.largeAt = now
	}
}

// heardSince reports whether any connection to p has received a frame after a time.
func (p *peer) heardSince(at time.Duration) bool {
	return slices.ContainsFunc(p.links[:], func(l *link) bool { return l.conn != nil && l.conn.ready && l.conn.heardAt > at })
}

func (s *lossSigns) noteJump(now time.Duration) {
	s.jumps++
	s.jumpAt = now
	s.steady = 0
}

// noteMark records that a ping or pong has arrived from a peer, if its ID is a mark of bulk data or an echo.
func (n *Node) noteMark(from string, id uint64) {
	if p := n.peers[from]; p != nil && id >= dialerMark && id != serverMark {
		p.loss.bulkAt = n.e.Mono()
	}
}
