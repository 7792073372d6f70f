package pgproxy

import (
	"bytes"
	"context"
	"encoding/binary"
	"net"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"
)

const (
	headerSize = 5       // the type and the length of a message
	maxMessage = 1 << 30 // PostgreSQL's limit
	bufferSize = 64 << 10
)

// message is a whole message. Most are forwarded without being decoded.
type message []byte

func (m message) kind() byte { return m[0] }

func (m message) body() []byte { return m[headerSize:] }

func sizeOf(header []byte) int { return 1 + int(binary.BigEndian.Uint32(header[1:])) }

// stream is one side of a connection. A goroutine reads it, so that a Conn can wait for both sides.
type stream struct {
	conn     net.Conn
	incoming chan []byte // batches of whole messages; closed at the end
	received []byte      // the rest of the current batch
	outgoing []byte
}

func newStream(ctx context.Context, conn net.Conn) *stream {
	s := &stream{conn: conn, incoming: make(chan []byte, 16)}
	go s.read(ctx)
	return s
}

func (s *stream) read(ctx context.Context) {
	defer close(s.incoming)
	var buffer []byte
	for {
		buffer = slices.Grow(buffer, bufferSize)
		n, err := s.conn.Read(buffer[len(buffer):cap(buffer)])
		buffer = buffer[:len(buffer)+n]
		whole := 0
		for len(buffer)-whole >= headerSize {
			size := sizeOf(buffer[whole:])
			if size < headerSize || size > maxMessage {
				return
			} else if whole+size > len(buffer) {
				break
			}
			whole += size
		}
		if whole > 0 {
			select {
			case s.incoming <- bytes.Clone(buffer[:whole]):
			case <-ctx.Done():
				return
			}
			buffer = append(buffer[:0], buffer[whole:]...)
		}
		if err != nil {
			return
		}
	}
}

// next waits for a message. It returns nil at the end of the stream.
func (s *stream) next() message {
	if len(s.received) == 0 {
		s.received = <-s.incoming
	}
	if len(s.received) == 0 {
		return nil
	}
	m := s.received[:sizeOf(s.received)]
	s.received = s.received[len(m):]
	return m
}

// nextIs reports whether the next message has arrived and is of the given kind.
func (s *stream) nextIs(kind byte) bool { return len(s.received) > 0 && s.received[0] == kind }

// ready waits until next would not block on one of the streams, and returns that.
func ready(a, b *stream) *stream {
	switch {
	case len(a.received) > 0:
		return a
	case len(b.received) > 0:
		return b
	}
	select {
	case a.received = <-a.incoming:
		return a
	case b.received = <-b.incoming:
		return b
	}
}

func (s *stream) forward(m message) { s.outgoing = append(s.outgoing, m...) }

func (s *stream) send(m pgproto3.Message) {
	encoded, err := m.Encode(s.outgoing)
	if err != nil { // it exceeds the protocol's limits
		s.conn.Close()
	}
	s.outgoing = encoded
}

func (s *stream) flush() error {
	if len(s.outgoing) == 0 {
		return nil
	}
	_, err := s.conn.Write(s.outgoing)
	s.outgoing = s.outgoing[:0]
	return err
}

// flushWhileReceiving is flush for a peer that may stop reading until its own messages have been read.
func (s *stream) flushWhileReceiving() error {
	flushed := make(chan error)
	go func() { flushed <- s.flush() }()
	for {
		select {
		case err := <-flushed:
			return err
		case batch, open := <-s.incoming:
			if !open {
				return <-flushed
			}
			s.received = append(s.received, batch...)
		}
	}
}
