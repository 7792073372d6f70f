package cluster

import (
	"bytes"
	"io"

	"simulacrum/db/rpc"
	"simulacrum/db/sql/pgwire"
	"simulacrum/sim/env"
)

// DialPostgres returns a byte stream to the PostgreSQL protocol of the session's gateway. It connects
// with the first write. Each read and write waits in t, for at most the client timeout. If the
// connection fails, the session moves on to the next gateway.
func (s *Session) DialPostgres(t env.Task) io.ReadWriteCloser {
	return &postgresConn{session: s, task: t, gateway: s.remote.Gateway()}
}

type postgresConn struct {
	session *Session
	task    env.Task
	gateway string
	stream  *rpc.Stream // nil before the first write
	unread  []byte
}

// limited calls fn under the client timeout.
func (c *postgresConn) limited(fn func() error) error {
	s := c.session
	defer c.task.SetDeadline(c.task.SetDeadline(env.DeadlineBy(c.task, s.env.Mono()+s.client.cluster.cfg.ClientTimeout)))
	err := fn()
	if err != nil {
		s.remote.Gateways().Leave(c.gateway)
	}
	return err
}

func (c *postgresConn) Write(p []byte) (int, error) {
	err := c.limited(func() (err error) {
		if c.stream != nil {
			return c.stream.Send(c.task, &pgwire.Bytes{Data: bytes.Clone(p)})
		}
		c.stream, err = c.session.Postgres(c.gateway, bytes.Clone(p))
		return err
	})
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

func (c *postgresConn) Read(p []byte) (int, error) {
	if c.stream == nil {
		return 0, io.ErrClosedPipe
	}
	for len(c.unread) == 0 {
		err := c.limited(func() error {
			m, err := c.stream.Recv(c.task)
			if err == nil {
				c.unread = m.(*pgwire.Bytes).Data
			}
			return err
		})
		if err != nil {
			return 0, err
		}
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *postgresConn) Close() error {
	if c.stream != nil {
		c.stream.Close()
	}
	return nil
}
