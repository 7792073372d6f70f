package replaydb

import (
	"errors"

	"simulacrum/cluster"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// Connect waits until a booting cluster serves, and connects to the node with the given index as
// `simulate sql` does. The session steps the simulation while a statement runs, and closes it.
func Connect(s *sim.Sim, c *cluster.Cluster, gateway int) (serial.Session, error) {
	n := &node{sim: s}
	if err := n.runUntil(c.Ready); err != nil {
		return nil, err
	}
	server := c.Nodes()[gateway].Server()
	n.env = server.Env()
	var err error
	task := n.env.Go("script", func(t env.Task) { n.conn, err = server.SQL().Open(t, conn.Options{User: "root"}) })
	stuck := n.runUntil(task.Done)
	return n, errors.Join(stuck, err)
}
