package guest

import (
	"encoding/binary"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// random(*bytes, n)
func random(g *guest, m api.Memory, a []uint64) errno {
	p := view(m, a[0], a[1])
	for ; len(p) >= 8; p = p[8:] {
		binary.LittleEndian.PutUint64(p, g.rand.Uint64())
	}
	for i := range p {
		p[i] = byte(g.rand.Uint64())
	}
	return 0
}

// Subscriptions and events of poll_oneoff, in bytes.
const (
	subscriptionSize = 48
	eventSize        = 32
)

// polling is one call of poll.
type polling struct {
	g     *guest
	m     api.Memory
	subs  []byte
	out   uint64
	n     int
	clock []byte        // the subscription with the time limit; nil: none
	until time.Duration // by Mono
}

// poll(*subscriptions, *events, n, *events written) returns when something that the program waits for is ready.
func poll(g *guest, m api.Memory, a []uint64) errno {
	p := polling{g: g, m: m, subs: view(m, a[0], subscriptionSize*a[2]), out: a[1]}
	p.limit()
	for {
		p.look()
		left := time.Duration(-1)
		if p.clock != nil {
			left = p.until - g.env.Mono()
		}
		if p.n == 0 && p.clock != nil && left <= 0 {
			p.add(p.clock, 0)
		}
		if signaled := g.deliverSignal(m); signaled || g.interrupted || p.n > 0 {
			g.interrupted = false
			break
		}
		g.account(m)
		g.park(left)
	}
	putUint32(m, a[3], uint32(p.n))
	return 0
}

// limit sets the deadline of the call. Go passes at most one, in the first subscription.
func (p *polling) limit() {
	if len(p.subs) == 0 || p.subs[8] != 0 {
		return
	}
	p.clock, p.subs = p.subs[:subscriptionSize], p.subs[subscriptionSize:]
	d := time.Duration(binary.LittleEndian.Uint64(p.clock[24:]))
	if absolute := p.clock[40]&1 != 0; absolute {
		d -= p.g.env.Mono() + monoBase
	}
	if p.until = p.g.env.Mono(); d > 0 {
		p.until += d + timerSlack
	}
}

func (p *polling) look() {
	for i := 0; i < len(p.subs); i += subscriptionSize {
		sub := p.subs[i : i+subscriptionSize]
		f := p.g.file(uint64(binary.LittleEndian.Uint32(sub[16:])))
		if f == nil {
			p.add(sub, eBADF)
		} else if f.ready(sub[8] == 1) {
			p.add(sub, 0)
		}
	}
}

func (p *polling) add(sub []byte, e errno) {
	ev := view(p.m, p.out+uint64(eventSize*p.n), eventSize)
	clear(ev)
	copy(ev, sub[:8])
	binary.LittleEndian.PutUint16(ev[8:], uint16(e))
	ev[10] = sub[8]
	p.n++
}
