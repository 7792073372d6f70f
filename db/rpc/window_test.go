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
	large := text(strings.Repeat("x", minWindow-smallFrame))
	a.Go("calls", func(task env.Task) {
		_, _ = a.node.Call(task, "b", echoKind, text("connect"), 0)
		for _, wantSent := range []bool{true, true, false} {
			if _, err := a.node.Call(task, "b", echoKind, large, w.delay/2); err == nil || MaybeSent(err) != wantSent {
				t.Errorf("got %v, want an error with Sent = %t", err, wantSent)
			}
		}
	})
	w.run(time.Second)
	if s := b.node.Stats(); s.Served+s.Expired != 3 {
		t.Errorf("want three requests at the server: %+v", s)
	}
}

func TestLargeFrameTravelsInParts(t *testing.T) {
	w := newWorld(t, 1, nil)
	a, b := w.start("a"), w.start("b").serve()
	var large text
	for i := 0; len(large) < 8*minWindow; i++ {
		large += text(strings.Repeat(string(rune('a'+i%26)), partBytes-1))
	}
	var order []string
	call := func(name string, m text, after time.Duration) {
		a.Go(name, func(task env.Task) {
			_ = task.Sleep(after)
			if got, err := a.node.Call(task, "b", echoKind, m, time.Minute); err != nil || !strings.HasSuffix(string(got.(text)), string(m)) {
				t.Errorf("the %s call returned other bytes, or the error %v", name, err)
			}
			order = append(order, name)
		})
	}
	call("first", "connect", 0)
	call("large", large, time.Second)
	call("small", "x", time.Second+w.delay/2)
	w.run(time.Minute)
	if got := strings.Join(order, " "); got != "first small large" || len(b.node.parts)+len(a.node.parts) > 0 {
		t.Errorf("the calls ended in the order %q, or parts are left", got)
	}
}

func TestPartAtWrongOffsetIsRefused(t *testing.T) {
	n := newWorld(t, 1, nil).start("a").node
	for _, c := range []struct {
		offset uint64
		want   error
	}{{0, nil}, {2, nil}, {0, nil}, {4, ErrProtocol}} {
		if _, err := n.assemble(nil, &frame{typ: framePart, id: c.offset, payload: part("ab")}); err != c.want {
			t.Errorf("a part at %d: got %v, want %v", c.offset, err, c.want)
		}
	}
}

func TestFrameDoesNotOverfillGrownWindow(t *testing.T) {
	a := newWorld(t, 1, nil).start("a")
	large := &frame{typ: frameRequest, kind: noteKind.ID, payload: text(strings.Repeat("x", minWindow-smallFrame))}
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
