package guest

import (
	"errors"
	"io"
	"net"
	"os"
	"time"

	"simulacrum/sim/env"
)

// Client speaks TCP to the programs of other machines from a task of the simulation, without goroutines. It belongs to that task.
type Client struct {
	task env.Task
	net  ports
}

// NewClient makes a client for task t of e's process.
func NewClient(t env.Task, e env.Env, hosts *Hosts) *Client {
	return &Client{t, ports{env: e, hosts: hosts, wake: t.Wake}}
}

// Dial connects to a port of a machine. It gives up after limit, and so does every later call on the connection, counted from
// now on, unless SetLimit says otherwise.
func (c *Client) Dial(host string, number uint16, limit time.Duration) (*Conn, error) {
	to, ok := c.net.hosts.addresses[host]
	if !ok {
		return nil, errors.New("there is no machine " + host)
	}
	x, e := c.net.dial(place{}, place{to, number})
	if e != 0 {
		return nil, e.err()
	}
	s := &Conn{conn: x, client: c}
	s.SetLimit(limit)
	for !x.open {
		if x.err != 0 {
			return nil, x.err.err()
		}
		if err := s.wait(); err != nil {
			x.link.Close()
			return nil, err
		}
	}
	return s, nil
}

// Conn is a connection whose calls park the client's task.
type Conn struct {
	conn   *conn
	client *Client
	until  time.Duration // by Mono
}

var _ net.Conn = (*Conn)(nil)

// SetLimit ends calls that are still waiting d from now.
func (s *Conn) SetLimit(d time.Duration) { s.until = s.client.net.env.Mono() + d }

func (s *Conn) wait() error {
	left := s.until - s.client.net.env.Mono()
	if left <= 0 {
		return os.ErrDeadlineExceeded
	}
	if err := s.client.task.Park("stream", left); err != nil && err != env.ErrTimeout {
		return err
	}
	return nil
}

// Read implements net.Conn.
func (s *Conn) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	for {
		switch n, e := s.conn.read(p); {
		case e == eAGAIN:
			if err := s.wait(); err != nil {
				return 0, err
			}
		case e != 0:
			return 0, e.err()
		case n == 0:
			return 0, io.EOF
		default:
			return n, nil
		}
	}
}

// Write implements net.Conn.
func (s *Conn) Write(p []byte) (n int, err error) {
	for n < len(p) {
		k, e := s.conn.write(p[n:])
		n += k
		if e == eAGAIN {
			err = s.wait()
		} else if e != 0 {
			err = e.err()
		}
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// Close implements net.Conn.
func (s *Conn) Close() error {
	s.conn.close()
	return nil
}

func (p place) tcp() net.Addr { return &net.TCPAddr{IP: p.address[:], Port: int(p.port)} }

// LocalAddr implements net.Conn.
func (s *Conn) LocalAddr() net.Addr { return s.conn.local.tcp() }

// RemoteAddr implements net.Conn.
func (s *Conn) RemoteAddr() net.Addr { return s.conn.peer.tcp() }

// SetDeadline implements net.Conn: a moment of the machine's wall clock. The zero time is none.
func (s *Conn) SetDeadline(at time.Time) error {
	if at.IsZero() {
		s.until = 1<<63 - 1
	} else {
		s.SetLimit(time.Duration(at.UnixNano() - s.client.net.env.Wall()))
	}
	return nil
}

// SetReadDeadline implements net.Conn. There is one deadline for both ways.
func (s *Conn) SetReadDeadline(at time.Time) error { return s.SetDeadline(at) }

// SetWriteDeadline implements net.Conn.
func (s *Conn) SetWriteDeadline(at time.Time) error { return s.SetDeadline(at) }

// err is the error for callers outside of guests.
func (e errno) err() error {
	switch e {
	case eCONNREFUSED:
		return env.ErrRefused
	case eTIMEDOUT, eHOSTUNREACH:
		return env.ErrUnreachable
	case ePIPE:
		return env.ErrClosed
	}
	return env.ErrReset
}

// Usable reports whether the connection can carry another request: the peer has neither ended it nor said anything unasked.
func (s *Conn) Usable() bool { return s.conn.open && !s.conn.readable() }
