package guest

import (
	"io"

	"simulacrum/sim/env"
)

// Service is a server that is not a guest, such as a simulated database. Its machines do not speak
// TCP, so the host of a guest carries each connection to them over a Stream.
type Service struct {
	Port uint16 // all other ports of its machines are closed
	// Connect returns the function with which a process opens streams. It is called before the
	// process's first connection.
	Connect func(e env.Env) OpenFunc
}

// OpenFunc opens a stream to a machine of a Service, and sends the first bytes. It does not wait.
type OpenFunc func(machine string, first []byte) (Stream, error)

// Stream is an ordered byte stream to a Service. Send and Recv may wait in different tasks.
type Stream interface {
	Send(t env.Task, data []byte) error
	// Recv returns io.EOF once the server has closed the stream and all its data has been received.
	Recv(t env.Task) ([]byte, error)
	Close()
}

// AddService makes a machine a server of s. It must be called before any program runs.
func (h *Hosts) AddService(machine string, s *Service) { h.services[machine] = s }

// tunnel is the link of a connection to a Service. It implements env.Conn, and takes the place of
// the remote TCP endpoint. The connection is accepted at once, since a stream opens only with its
// first bytes; an unreachable machine shows as a reset.
type tunnel struct {
	conn     *conn
	machine  string
	service  *Service
	outgoing env.Queue[[]byte] // nil: the program has closed the connection
	receiver env.Task          // nil until the stream is open
	unread   int               // bytes received for which the program has given no credit
	closed   bool
}

// Peer implements env.Conn.
func (u *tunnel) Peer() string { return u.machine }

// Send implements env.Conn.
func (u *tunnel) Send(m env.Message) error {
	if u.closed {
		return env.ErrClosed
	}
	switch s := m.(*segment); s.kind {
	case segOpen:
		u.conn.net.env.Go("tunnel: send", func(t env.Task) { u.send(t, s.a) })
	case segData:
		if len(s.data) > 0 {
			u.outgoing.Push(s.data)
		}
	case segCredit:
		u.unread -= int(s.a)<<16 | int(s.b)
		u.wakeReceiver()
	}
	return nil
}

// Close implements env.Conn. Data that was written before is still sent.
func (u *tunnel) Close() {
	if !u.closed {
		u.closed = true
		u.outgoing.Push(nil)
		u.wakeReceiver()
	}
}

func (u *tunnel) wakeReceiver() {
	if u.receiver != nil {
		u.receiver.Wake()
	}
}

func (u *tunnel) deliver(s *segment) {
	if !u.closed {
		u.conn.Receive(u, s)
	}
}

// send opens the stream with the program's first write, and forwards the later ones.
func (u *tunnel) send(t env.Task, port uint16) {
	if port != u.service.Port {
		u.deliver(&segment{kind: segRefused})
		return
	}
	u.deliver(&segment{kind: segOpened})
	var stream Stream
	for {
		data, err := u.outgoing.Pop(t, "tunnel: data from the program", -1)
		if err != nil || data == nil {
			break
		}
		if stream != nil {
			err = stream.Send(t, data)
		} else if stream, err = u.conn.net.opener(u.service)(u.machine, data); err != nil {
			u.end(err)
			return
		} else {
			u.receiver = u.conn.net.env.Go("tunnel: receive", func(t env.Task) { u.receive(t, stream) })
		}
		if err == nil { // the receiver reports errors, after the data that came before them
			u.conn.unread -= len(data)
			u.conn.net.wake()
		}
	}
	if stream != nil {
		stream.Close()
	}
}

// receive forwards the server's data, as fast as the program reads it.
func (u *tunnel) receive(t env.Task, stream Stream) {
	for !u.closed {
		if u.unread >= window {
			if t.Park("tunnel: the program reads", -1) != nil {
				return
			}
			continue
		}
		data, err := stream.Recv(t)
		if err != nil {
			u.end(err)
			return
		}
		u.unread += len(data)
		u.deliver(&segment{kind: segData, data: data})
	}
}

// end notifies the program that the stream is over.
func (u *tunnel) end(err error) {
	if u.closed {
		return
	}
	if err == io.EOF {
		u.conn.Closed(u, env.ErrClosed)
	} else {
		u.conn.Closed(u, env.ErrReset)
	}
	u.Close()
}

// opener returns the process's function for streams to a service.
func (n *ports) opener(s *Service) OpenFunc {
	if n.openers[s] == nil {
		if n.openers == nil {
			n.openers = map[*Service]OpenFunc{}
		}
		n.openers[s] = s.Connect(n.env)
	}
	return n.openers[s]
}
