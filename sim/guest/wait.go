package guest

import (
	"encoding/binary"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// monoBase is what the program's monotonic clock shows when the machine's shows 0: Go takes 0 for "not set".
const monoBase = time.Second

// busyReads is how often a program may read its clocks without a wait in between. One that waits for time to pass that way
// would wait for ever: then a little passes.
const (
	busyReads = 10_000
	busyStep  = 10 * time.Microsecond
)

// clockTime(clock, precision, *time)
func clockTime(g *guest, m api.Memory, a []uint64) errno {
	if g.reads++; g.reads > busyReads {
		g.reads = 0
		g.waiting(func() { _ = g.task.Sleep(busyStep) })
	}
	now := g.env.Wall()
	if a[0] != 0 {
		now = int64(g.env.Mono() + monoBase)
	}
	binary.LittleEndian.PutUint64(view(m, a[2], 8), uint64(now))
	return 0
}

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

// limit finds the time limit: Go has at most one, in the first subscription.
func (p *polling) limit() {
	if len(p.subs) == 0 || p.subs[8] != 0 {
		return
	}
	p.clock, p.subs = p.subs[:subscriptionSize], p.subs[subscriptionSize:]
	d := time.Duration(binary.LittleEndian.Uint64(p.clock[24:]))
	if absolute := p.clock[40]&1 != 0; absolute {
		d -= p.g.env.Mono() + monoBase
	}
	p.until = p.g.env.Mono() + max(d, 0)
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
