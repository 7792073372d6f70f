package rpc

import (
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
)

func TestWindowKeepsOrderAndGrows(t *testing.T) {
	w := newWorld(t, 1, nil)
	a, b := w.start("a"), w.start("b").serve()
	var got, want []byte
	b.node.HandleOneway(noteKind, func(_ string, m env.Message) { got = append(got, m.(text)[0]) })
	a.Go("send", func(env.Task) {
		for i := range 64 { // large and small in turn, 16 windows in all
			want = append(want, byte(i))
			a.node.Send("b", noteKind, text(strings.Repeat(string(rune(i)), 1+i%2*minWindow/2)))
		}
	})
	w.run(4 * w.delay)
	if len(got) != 4 || !a.node.Backlogged("b", Raft) {
		t.Errorf("%d messages arrived before the first echo, want 4 and a backlog", len(got))
	}
	w.run(16 * w.delay)
	if string(got) != string(want) || a.node.Backlogged("b", Raft) {
		t.Errorf("after eight round trips: got %v, or a backlog", got)
	}
}

func TestCallThatEndsInTheWindowIsNeverSent(t *testing.T) {
	w := newWorld(t, 1, nil)
	a, b := w.start("a"), w.start("b").serve()
	large := text(strings.Repeat("x", minWindow))
	a.Go("calls", func(task env.Task) {
		_, _ = a.node.Call(task, "b", echoKind, text("connect"), 0)
		for _, wantSent := range []bool{true, false} {
			if _, err := a.node.Call(task, "b", echoKind, large, w.delay/2); err == nil || MaybeSent(err) != wantSent {
				t.Errorf("got %v, want an error with Sent = %t", err, wantSent)
			}
		}
	})
	w.run(time.Second)
	if s := b.node.Stats(); s.Served+s.Expired != 2 {
		t.Errorf("want two requests at the server: %+v", s)
	}
}

// oldPeer is either end of a connection in a release without windows. It answers each ping, ignores
// pongs, and counts other frames.
type oldPeer struct {
	*server
	frames int
}

func (p *oldPeer) Receive(c env.Conn, m env.Message) {
	switch f := m.(*frame); f.typ {
	case framePing:
		_ = c.Send(&frame{typ: framePong, id: f.id})
	case framePong:
	default:
		p.frames++
	}
}

func TestWindowsWithOlderPeer(t *testing.T) {
	w := newWorld(t, 1, nil)
	current, old := w.start("new").serve(), w.start("old").serve()
	asServer, asDialer := &oldPeer{server: (*server)(old.node)}, &oldPeer{server: (*server)(old.node)}
	old.Listen(func(env.Conn) env.Handler { return asServer })
	large := text(strings.Repeat("x", minWindow))
	const count = 4
	current.Go("send", func(env.Task) {
		for range count {
			current.node.Send("old", echoKind, large)
		}
	})
	old.Go("call", func(env.Task) {
		c := old.Dial("new", asDialer)
		for range count {
			_ = c.Send(&frame{typ: frameRequest, kind: echoKind.ID, payload: large})
		}
	})
	w.run(time.Second)
	if asServer.frames != count || asDialer.frames != count {
		t.Errorf("the older node got %d messages and %d answers, want %d of each", asServer.frames, asDialer.frames, count)
	}
}

func TestFrameDoesNotOverfillGrownWindow(t *testing.T) {
	a := newWorld(t, 1, nil).start("a")
	large := &frame{typ: frameRequest, kind: noteKind.ID, payload: text(strings.Repeat("x", minWindow))}
	size := large.windowBytes()
	// The window has room for one byte more than is unconfirmed.
	w := &window{n: a.node, confirmed: 2*size + 1, sent: 4*size + 1, echoes: []echo{{at: a.Mono()}}}
	if !w.delays(large) {
		t.Error("a frame may overfill the window")
	}
	w.sent -= size
	if w.delays(large) {
		t.Error("a frame waits although it fits")
	}
}
