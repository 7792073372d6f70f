package realenv

import (
	"bytes"
	"net"

	"simulacrum/sim/env"
)

// streamWindow is how many bytes a Stream queues before Write waits.
const streamWindow = 256 << 10

// Stream is a connection that carries another protocol than env's frames. One task may read it while
// another writes.
type Stream struct {
	proc     *Proc
	out      output
	chunks   env.Queue[[]byte] // at most one, and then nil at the end of the input
	consumed chan struct{}
	closed   bool

	writer     env.Task
	wakeWriter func()
}

// ServeStream runs serve in a task, and closes the connection after it has returned. It is called
// from outside of the process, and returns when the connection has ended.
func (p *Proc) ServeStream(nc net.Conn, serve func(env.Task, *Stream)) {
	s := &Stream{proc: p, out: p.newOutput(), consumed: make(chan struct{}, 1)}
	s.wakeWriter = func() { p.Post(func() { s.writer.Wake() }) }
	defer p.release(s.out.Writer)
	go s.out.Run(nc)
	p.Post(func() {
		p.Go("stream", func(t env.Task) {
			serve(t, s)
			s.closed = true
			close(s.consumed)
			s.out.Close()
		})
	})
	defer p.Post(func() { s.chunks.Push(nil) })
	for buf := make([]byte, 16<<10); ; {
		n, err := nc.Read(buf)
		if n > 0 {
			chunk := bytes.Clone(buf[:n])
			p.Post(func() {
				if !s.closed {
					s.chunks.Push(chunk)
				}
			})
			select {
			case <-s.consumed:
			case <-p.done:
			}
		}
		if err != nil {
			return
		}
	}
}

// Read waits for bytes, which the caller may keep. It returns env.ErrClosed at the end of the input.
func (s *Stream) Read(t env.Task) ([]byte, error) {
	chunk, err := s.chunks.Pop(t, "stream: read", -1)
	switch {
	case err != nil:
		return nil, err
	case chunk == nil || s.closed:
		s.chunks.Push(nil)
		return nil, env.ErrClosed
	}
	s.consumed <- struct{}{}
	return chunk, nil
}

// Queue queues a copy of b without waiting. Any task may call it.
func (s *Stream) Queue(b []byte) {
	_, _ = s.out.Write(b)
	s.proc.flushLater(&s.out)
}

// Write queues a copy of b, and waits while the peer is behind. A broken connection shows in Read.
func (s *Stream) Write(t env.Task, b []byte) error {
	s.Queue(b)
	for s.writer = t; s.out.Exceeds(streamWindow, s.wakeWriter); {
		if err := t.Park("stream: write", -1); err != nil {
			return err
		}
	}
	return nil
}
