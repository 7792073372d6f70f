package realenv

import (
	"errors"
	"io"
	"net"
	"syscall"

	"simulacrum/internal/node/socket"
	"simulacrum/sim/env"
)

// maxQueued is how many bytes may wait for a peer that does not read, before its connection is reset.
const maxQueued = 4 * env.MaxFrame

// conn implements env.Conn.
type conn struct {
	proc    *Proc
	peer    string
	handler env.Handler
	out     output
	closed  bool
}

var _ env.Conn = (*conn)(nil)

// newOutput returns an output that is aborted when the process dies. Any goroutine may call it.
func (p *Proc) newOutput() output {
	w := socket.NewWriter()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reason != nil {
		w.Abort()
	} else {
		p.writers[w] = struct{}{}
	}
	return output{Writer: w}
}

// release closes the socket of a writer. Any goroutine may call it.
func (p *Proc) release(w *socket.Writer) {
	w.Abort()
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.writers, w)
}

// Listen implements env.Network.
func (p *Proc) Listen(accept func(env.Conn) env.Handler) {
	if p.accept = accept; p.dead || p.listener != nil || p.world.cfg.Dial != nil {
		return
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		p.Fatal(err)
	}
	p.listener = l
	p.world.setAddress(p.name, l.Addr().String())
	p.spawn(func() {
		socket.Serve(l, func(c net.Conn) {
			if hello, err := socket.ReadHello(c); err == nil {
				p.Accept(hello.From, c)
			}
		})
	})
}

// Accept offers the process a connection whose greeting has been read, and returns when the
// connection has ended. It is called from outside of the process: see Config.Dial.
func (p *Proc) Accept(peer string, nc net.Conn) {
	c := &conn{proc: p, peer: peer, out: p.newOutput()}
	decided := make(chan bool, 1)
	p.Post(func() {
		if p.accept != nil {
			c.handler = p.accept(c)
		}
		c.closed = c.closed || c.handler == nil
		decided <- c.handler != nil
	})
	accepted := false
	select {
	case accepted = <-decided:
	case <-p.done:
	}
	if !accepted {
		_ = socket.WriteJSON(nc, socket.Reply{Refusal: p.name + " does not accept connections now"})
		nc.Close()
		p.release(c.out.Writer)
		return
	}
	_ = socket.WriteJSON(nc, socket.Accepted) // the reader sees a failure too
	c.serve(nc)
}

// Dial implements env.Network.
func (p *Proc) Dial(peer string, h env.Handler) env.Conn {
	c := &conn{proc: p, peer: peer, handler: h, out: p.newOutput(), closed: p.dead}
	if p.dead {
		return c
	}
	p.spawn(func() {
		if nc, err := p.connect(peer); err != nil {
			c.fail(dialError(err))
		} else {
			c.serve(nc)
		}
	})
	return c
}

func (p *Proc) connect(peer string) (net.Conn, error) {
	if dial := p.world.cfg.Dial; dial != nil {
		return dial(peer)
	}
	address := p.world.address(peer)
	if address == "" {
		return nil, env.ErrRefused
	}
	return socket.Dial(address, nil, socket.Hello{From: p.name, To: peer})
}

// dialError tells the reasons of a failed dial apart.
func dialError(err error) error {
	var timeout net.Error
	switch {
	case errors.As(err, &timeout) && timeout.Timeout():
		return env.ErrUnreachable
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return env.ErrReset
	}
	return env.ErrRefused
}

// Send implements env.Conn.
func (c *conn) Send(m env.Message) error {
	if c.closed || c.proc.dead {
		return env.ErrClosed
	}
	if m.Size() > env.MaxFrame {
		return env.ErrTooLarge
	}
	if c.out.WriteFrame(m) > maxQueued {
		c.out.Abort() // the reader reports it
	}
	c.proc.flushLater(&c.out)
	return nil
}

// Close implements env.Conn.
func (c *conn) Close() {
	if !c.closed {
		c.closed = true
		c.out.Close()
	}
}

// Peer implements env.Conn.
func (c *conn) Peer() string { return c.peer }

// fail releases the socket and reports the end of the connection, from outside of the process.
func (c *conn) fail(err error) {
	c.proc.release(c.out.Writer)
	c.proc.Post(func() { c.end(err) })
}

func (c *conn) end(err error) {
	if !c.closed {
		c.closed = true
		c.out.Abort()
		c.handler.Closed(c, err)
	}
}

// serve delivers messages until the connection ends. It reads on only after the process has handled
// them, which bounds the memory of a connection.
func (c *conn) serve(nc net.Conn) {
	go c.out.Run(nc)
	var bodies [][]byte
	handled := make(chan struct{}, 1)
	receive := func() {
		c.receive(bodies)
		handled <- struct{}{}
	}
	c.fail(socket.ReadFrames(nc, func(read [][]byte) {
		bodies = read
		c.proc.Post(receive)
		select {
		case <-handled:
		case <-c.proc.done:
		}
	}))
}

func (c *conn) receive(bodies [][]byte) {
	for _, body := range bodies {
		if c.closed {
			return
		}
		if m, err := c.handler.Decode(body); err != nil {
			c.proc.Log("a message from %s does not decode: %v", c.peer, err)
			c.end(err)
		} else {
			c.handler.Receive(c, m)
		}
	}
}
