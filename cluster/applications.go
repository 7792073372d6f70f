package cluster

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"simulacrum/db/rpc"
	"simulacrum/db/sql/pgwire"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/world"
)

// postgresPort is the port at which applications reach the PostgreSQL protocol of a node.
const postgresPort = 5432

// Backend returns the cluster as the backend of an application. opened is called for each
// connection, with the process that opens it and the name by which gateways know it.
func (c *Cluster) Backend(ready func() bool, opened func(machine, stream string)) *world.Backend {
	connect := func(e env.Env) func(string, []byte) (world.Stream, error) {
		node := c.rpcNodeOf(e)
		return func(gateway string, first []byte) (world.Stream, error) {
			s, err := node.Open(gateway, pgwire.StreamKind, &pgwire.Bytes{Data: first})
			if err != nil {
				return nil, err
			}
			opened(e.Name(), s.Name())
			return postgresStream{s}, nil
		}
	}
	return &world.Backend{Target: c, Machines: c.Machines, Ready: ready, Port: postgresPort, URL: c.postgresURL, Connect: connect}
}

// rpcNodeOf returns the RPC node of an application's process. A client has one already, and a second
// would give its streams the same names.
func (c *Cluster) rpcNodeOf(e env.Env) *rpc.Node {
	if client, ok := c.byName[e.Name()].(*Client); ok {
		return client.session.rpc
	}
	return rpc.New(e, nil)
}

// postgresURL lists all initial nodes, the nearest first. Drivers try them in this order.
func (c *Cluster) postgresURL(from nemesis.Place) string {
	var hosts []string
	for _, n := range nearest(c.topo.Nodes, from, 0) {
		hosts = append(hosts, fmt.Sprint(n, ":", postgresPort))
	}
	return "postgres://root@" + strings.Join(hosts, ",") + "/defaultdb?sslmode=disable"
}

// postgresStream implements world.Stream.
type postgresStream struct{ *rpc.Stream }

func (s postgresStream) Send(t env.Task, data []byte) error {
	return s.Stream.Send(t, &pgwire.Bytes{Data: data})
}

func (s postgresStream) Recv(t env.Task) ([]byte, error) {
	m, err := s.Stream.Recv(t)
	if errors.Is(err, rpc.ErrStreamClosed) {
		return nil, io.EOF
	} else if err != nil {
		return nil, err
	}
	return m.(*pgwire.Bytes).Data, nil
}

// Process returns the incarnation's process, in which an application may run its own client.
func (s *Session) Process() *world.Env { return s.env }
