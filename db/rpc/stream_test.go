package rpc

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

var talkKind = &Kind{ID: 7, Name: "talk", Class: Default, Request: decodeText, Response: decodeText}

// heard is what one end of a stream took, and how it ended.
type heard struct {
	got []string
	err error
}

// listen takes messages until the stream is over.
func (h *heard) listen(t env.Task, s *Stream, pause time.Duration) {
	for {
		m, err := s.Recv(t)
		if err != nil {
			h.err = err
			return
		}
		h.got = append(h.got, string(m.(text)))
		if pause > 0 {
			t.Sleep(pause)
		}
	}
}

// say sends numbered messages of a size, and returns how many were sent before the stream was over.
func say(t env.Task, s *Stream, who string, n, size int) int {
	for i := range n {
		if s.Send(t, text(fmt.Sprintf("%s%d %s", who, i, strings.Repeat("x", size)))) != nil {
			return i
		}
	}
	return n
}

// TestStreamsUnderFaults: whatever befalls the connection, each end takes what the other sent from the first message on, in
// order and without gaps; all of it if the stream was closed. Both ends learn that it is over, and hold no memory then.
func TestStreamsUnderFaults(t *testing.T) {
	soak.Slow(t)
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorld(t, rapid.Uint64().Draw(rt, "seed"), nil)
		a, b := w.start("a"), w.start("b")
		a.node.Listen()
		b.node.Listen()
		n, size := rapid.IntRange(0, 40).Draw(rt, "messages"), rapid.SampledFrom([]int{0, 100, streamWindow / 3, streamWindow + 1}).Draw(rt, "size")
		slow := time.Duration(rapid.IntRange(0, 50).Draw(rt, "pause")) * time.Millisecond
		to := rapid.SampledFrom([]string{"a", "b"}).Draw(rt, "to")
		var here, there heard
		var sent, answered int
		done := false
		for _, e := range []*testEnv{a, b} {
			e.node.HandleStreams(talkKind, func(t env.Task, from string, s *Stream, first env.Message) {
				there.got = append(there.got, string(first.(text)))
				e.Go("answers", func(t env.Task) { answered = say(t, s, "b", n, size) })
				there.listen(t, s, slow)
			})
		}
		var s *Stream
		a.Go("opens", func(t env.Task) {
			var err error
			if s, err = a.node.Open(to, talkKind, text("hello")); err != nil {
				rt.Error(err)
				return
			}
			heardAll := a.Go("listens", func(t env.Task) { here.listen(t, s, 0) })
			sent = say(t, s, "a", n, size)
			for !heardAll.Done() && len(here.got) < n {
				t.Sleep(time.Millisecond)
			}
			s.Close()
			done = true
		})
		fault := rapid.SampledFrom([]string{"none", "none", "reset", "cut", "kill"}).Draw(rt, "fault")
		w.s.Schedule(time.Duration(rapid.IntRange(1, 300).Draw(rt, "when"))*time.Millisecond, "fault", func() {
			switch fault {
			case "reset":
				w.reset("a", "b")
			case "cut":
				w.cut["a>b"], w.cut["b>a"] = true, true
			case "kill":
				a.Machine().Kill("test")
			}
		})
		w.run(time.Minute)
		if fault != "kill" && (!done || here.err == nil) || there.err == nil && len(there.got) > 0 && (fault != "kill" || to == "b") {
			rt.Fatalf("an end does not learn that it is over: %v, %v, %v", done, here.err, there.err)
		}
		check := func(who string, got []string, sent int) {
			for i, m := range got {
				if !strings.HasPrefix(m, fmt.Sprintf("%s%d ", who, i)) {
					rt.Fatalf("message %d of %s is %.10q", i, who, m)
				}
			}
			if len(got) > sent {
				rt.Fatalf("%d messages of the %d that %s sent", len(got), sent, who)
			}
		}
		if len(there.got) > 0 {
			check("a", there.got[1:], n)
		}
		check("b", here.got, n)
		if fault == "none" {
			if !errors.Is(there.err, ErrStreamClosed) || len(there.got) != n+1 || len(here.got) != n || sent != n || answered != n {
				rt.Fatalf("%d of %d there (%v), %d of %d here", len(there.got)-1, sent, there.err, len(here.got), answered)
			}
		}
		for _, e := range []*testEnv{a, b} {
			if e.Alive() && (e.MemoryHeld() != 0 || len(e.node.accepted) != 0) {
				rt.Fatalf("%s holds %d bytes and %d connections", e.Name(), e.MemoryHeld(), len(e.node.accepted))
			}
		}
	})
}

// TestStreamWindow: who does not take what was sent holds the sender up, and no more waits than the window and one message.
func TestStreamWindow(t *testing.T) {
	w := newWorld(t, 1, nil)
	a, b := w.start("a"), w.start("b")
	b.node.HandleStreams(talkKind, func(t env.Task, _ string, s *Stream, _ env.Message) {
		t.Sleep(time.Second)
		for range 100 {
			s.Recv(t)
		}
	})
	b.node.Listen()
	sent := 0
	a.Go("opens", func(t env.Task) {
		s, err := a.node.Open("b", talkKind, text(""))
		if err != nil {
			panic(err)
		}
		for ; sent < 100; sent++ {
			s.Send(t, text(strings.Repeat("x", streamWindow/10)))
		}
		s.Close()
	})
	w.run(900 * time.Millisecond)
	if sent != 10 || b.MemoryHeld() > streamWindow+streamWindow/10 {
		t.Errorf("%d messages sent, %d bytes held", sent, b.MemoryHeld())
	}
	w.run(5 * time.Second)
	if sent != 100 {
		t.Errorf("%d messages sent", sent)
	}
}

// TestStreamsAreRefused where no handler serves them, and idle ones stay.
func TestStreamsAreRefused(t *testing.T) {
	w := newWorld(t, 1, map[string]int64{"rpc.idle": int64(2 * time.Second)})
	a, b := w.start("a"), w.start("b")
	b.node.Listen()
	var refused, idle heard
	var s *Stream
	a.Go("opens", func(t env.Task) {
		s, _ = a.node.Open("b", talkKind, text(""))
		refused.listen(t, s, 0)
		b.node.HandleStreams(talkKind, func(t env.Task, _ string, s *Stream, _ env.Message) { s.Recv(t) })
		s, _ = a.node.Open("b", talkKind, text(""))
		idle.listen(t, s, 0)
	})
	w.run(20 * time.Second)
	var e *Error
	if !errors.As(refused.err, &e) || e.Sent || !errors.Is(e, ErrUnknownKind) {
		t.Errorf("refused with %v", refused.err)
	}
	if idle.err != nil {
		t.Errorf("an idle stream ends: %v", idle.err)
	}
}
