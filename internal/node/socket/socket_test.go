package socket

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
	"simulacrum/sim/env"
)

type text string

func (m text) Size() int              { return len(m) }
func (m text) Encode(b []byte) []byte { return append(b, m...) }

// pieces returns at most size bytes from each read.
type pieces struct {
	io.Reader
	size int
}

func (p pieces) Read(b []byte) (int, error) { return p.Reader.Read(b[:min(len(b), p.size)]) }

func readAll(r io.Reader) (all []text, err error) {
	err = ReadFrames(r, func(bodies [][]byte) {
		for _, b := range bodies {
			all = append(all, text(b))
		}
	})
	return all, err
}

func TestFramesSurviveAnyCut(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var sent []text
		var wire []byte
		for i, size := range rapid.SliceOfN(rapid.IntRange(0, 3*minBuffer), 0, 6).Draw(t, "sizes") {
			sent = append(sent, text(strings.Repeat(string(rune('a'+i)), size)))
			wire = env.AppendFrame(wire, sent[i])
		}
		got, err := readAll(pieces{bytes.NewReader(wire), rapid.IntRange(3, 4*minBuffer).Draw(t, "piece")})
		if err != env.ErrClosed || !slices.Equal(got, sent) {
			t.Fatalf("read %d of %d frames, or other bytes: %v", len(got), len(sent), err)
		}
	})
}

// FuzzUntrusted checks that memory follows the bytes that have arrived, not the lengths that they claim.
func FuzzUntrusted(f *testing.F) {
	var hello bytes.Buffer
	_ = WriteJSON(&hello, Hello{From: "n1", To: "n2", Cluster: 7})
	f.Add(hello.Bytes())
	f.Add(env.AppendFrame(nil, text("message")))
	f.Add(binary.LittleEndian.AppendUint64(nil, env.MaxFrame))
	f.Add(binary.BigEndian.AppendUint32([]byte{Magic}, maxJSON))
	f.Fuzz(func(t *testing.T, b []byte) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, _ = ReadJSON[Hello](bytes.NewReader(b))
		_, _ = readAll(bytes.NewReader(b))
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > uint64(100*len(b)+maxJSON/2) {
			t.Fatalf("%d bytes of input allocated %d", len(b), used)
		}
	})
}

func TestSizeLimits(t *testing.T) {
	if _, err := readAll(bytes.NewReader(binary.LittleEndian.AppendUint64(nil, env.MaxFrame+1))); err != env.ErrTooLarge {
		t.Errorf("frame: %v", err)
	}
	var wire bytes.Buffer
	_ = WriteJSON(&wire, Hello{From: strings.Repeat("n", maxJSON)})
	if _, err := ReadJSON[Hello](&wire); err == nil {
		t.Error("a greeting above the limit was accepted")
	}
}

func TestWriterReportsItsBacklog(t *testing.T) {
	w, emptied := NewWriter(), make(chan struct{})
	_, _ = w.Write([]byte("before Run"))
	if w.Exceeds(10, nil) || !w.Exceeds(9, func() { close(emptied) }) {
		t.Fatal("10 bytes must exceed 9 and not 10")
	}
	w.Close()
	ours, theirs := net.Pipe()
	go w.Run(ours)
	if got, _ := io.ReadAll(theirs); string(got) != "before Run" {
		t.Errorf("the peer read %q", got)
	}
	<-emptied
}

// Builds with epoch leases send no protocol.
func TestOtherProtocolIsRefused(t *testing.T) {
	older, newer := net.Pipe()
	go func() { _, _ = ReadHello(newer) }()
	if err := WriteJSON(older, Hello{From: "a", To: "b"}); err != nil {
		t.Fatal(err)
	}
	if reply, err := ReadJSON[Reply](older); err != nil || reply.Refusal != string(ErrOtherProtocol) {
		t.Errorf("an older dialer got %+v, %v", reply, err)
	}

	older, newer = net.Pipe()
	go func() {
		_, _ = ReadJSON[Hello](older)
		_ = WriteJSON(older, Reply{})
	}()
	if err := greet(newer, Hello{}); err != ErrOtherProtocol {
		t.Errorf("a dial of an older node returned %v", err)
	}
}
