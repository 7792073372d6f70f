package store

import (
	"fmt"
	"time"

	"simulacrum/db/internal/fanout"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// flight is what is on its way of one snapshot: sent, and not answered.
type flight struct {
	p      *snapshots
	to     kv.NodeID
	chunks []*flying     // oldest first
	bytes  int64         // of them
	room   int64         // how many bytes may be
	least  time.Duration // that an answer took
	over   bool
	fan    fanout.Group
}

type flying struct {
	size   int64
	took   time.Duration // until it was answered
	answer env.Promise[*SnapshotReply]
}

const (
	// flightMost is what may be on its way at most: what is sent in a quarter of a second at the
	// ordinary rate, so that the farthest regions, 0.27 s apart, are served at nearly all of it.
	flightMost = 8 << 20
	// flightSlow is how much longer than twice the least an answer may take. One that takes more
	// says that chunks wait for each other on the way, and requests of clients behind them, or for
	// the receiver's disk.
	flightSlow = 50 * time.Millisecond
	// flightAgain is the pause before a chunk is sent again, and flightPatience how long that is
	// tried: a new connection to the farthest region takes a second.
	flightAgain    = 100 * time.Millisecond
	flightPatience = 3 * time.Second
)

// smallChunk takes a third of a second on a link of 100 kB/s.
const smallChunk = 32 << 10

// chunkLimit returns the largest size of the next chunk. A chunk occupies the link as a whole, and
// heartbeats wait behind it, so chunks grow only when the window shows that the link is fast.
func (f *flight) chunkLimit() int64 { return max(smallChunk, f.room/4) }

// send sends a chunk as soon as the window has room. It may return the error of an earlier chunk.
func (f *flight) send(t env.Task, c *SnapshotChunk) error {
	size := int64(len(c.Data))
	f.room = max(f.room, size)
	if err := f.await(t, f.room-size); err != nil {
		return err
	}
	e := f.p.s.cfg.Env
	if c.Number == 0 {
		f.fan = fanout.NewUnsized(e, fanout.Snapshot)
	}
	w := &flying{size: size}
	f.chunks = append(f.chunks, w)
	f.bytes += size
	e.Memory(size)
	e.Go("store: snapshot chunk", func(t env.Task) {
		began := e.Mono()
		reply, err := fanout.Do(t, f.fan, int(c.Number), func() (*SnapshotReply, error) { return f.deliver(t, c) })
		w.took = e.Mono() - began
		e.Memory(-size)
		w.answer.Resolve(reply, err)
	})
	return nil
}

// await processes the answers that have arrived, and waits for more until at most the given number
// of bytes is unanswered.
func (f *flight) await(t env.Task, most int64) error {
	for len(f.chunks) > 0 && (f.bytes > most || f.chunks[0].answer.Ready()) {
		w := f.chunks[0]
		reply, err := w.answer.Wait(t, "snapshot chunk", -1)
		if err != nil {
			return err
		}
		if !reply.Accepted {
			return fmt.Errorf("refused: %w", snapshotRefusal(reply.Reason))
		}
		f.chunks = f.chunks[1:]
		f.bytes -= w.size
		if f.least == 0 || w.took < f.least {
			f.least = w.took
		}
		if w.took <= 2*f.least+flightSlow {
			if f.room < flightMost {
				f.p.s.cfg.Env.Probe(rules.SnapshotWindowGrown)
			}
			f.room = min(f.room+w.size, flightMost)
		} else {
			f.room = max(f.room/2, w.size)
		}
	}
	return nil
}

// deliver has a chunk answered. A connection that breaks takes all with it that is on its way: it
// is sent again, or nothing large would ever arrive where that happens. The receiver knows by its
// number what it has. Of a first chunk it has nothing yet: who cannot be reached is found out at
// once.
func (f *flight) deliver(t env.Task, c *SnapshotChunk) (*SnapshotReply, error) {
	s := f.p.s
	reply, err := s.cfg.Transport.SendSnapshot(t, f.to, c)
	for until := s.cfg.Env.Mono() + flightPatience; err != nil && c.Number > 0 && !f.over && s.cfg.Env.Mono() < until; {
		if t.Sleep(flightAgain) != nil {
			break
		}
		s.cfg.Env.Probe(probeSnapAgain)
		reply, err = s.cfg.Transport.SendSnapshot(t, f.to, c)
	}
	return reply, err
}

// land ends the flight: what is still on its way is of no use.
func (f *flight) land() { f.over = true }
