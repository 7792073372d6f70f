package bench

import (
	"errors"
	"time"

	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/tpcc"
)

// partitions holds the statements that must still run until each warehouse is on its home node.
// The terminals run them, so that all warehouses move at the same time.
type partitions struct {
	nodes   int
	pending [][]string // by warehouse, from 0
	movers  []string   // by warehouse: the client that runs its statements
}

// planPartitions computes the relocations for tpcc.partition.
func (w *orders) planPartitions(t env.Task, c *driver.Client) error {
	if w.Partition == "" {
		return nil
	}
	located, ok := c.KV.(driver.Located)
	if !ok {
		return errors.New("tpcc.partition needs clients that know the nodes")
	}
	res, err := c.KV.(driver.SQL).Exec(t, "SELECT unnest(replicas) FROM (SELECT replicas FROM [SHOW RANGES FROM TABLE warehouse] LIMIT 1) AS r")
	if err != nil {
		return err
	}
	regions := located.NodeRegions()
	p := &partitions{nodes: len(regions), pending: make([][]string, w.Warehouses), movers: make([]string, w.Warehouses)}
	for i := range p.pending {
		if p.pending[i], err = w.Relocations(i+1, len(res.Rows), regions); err != nil {
			return err
		}
	}
	w.partitions = p
	return nil
}

// dealLocalWarehouse returns the next of the warehouses whose home is the client's nearest node.
func (w *orders) dealLocalWarehouse(c *driver.Client) int {
	nodes := w.partitions.nodes
	node := tpcc.HomeNode(c.KV.(driver.Located).NearestNode(), min(nodes, w.Warehouses))
	here := (w.Warehouses-node)/nodes + 1
	w.dealt[node]++
	return node + (w.dealt[node]-1)%here*nodes
}

// awaitPartition moves the client's warehouse, or waits while another terminal does. It reports
// whether the warehouse is in place.
func (w *orders) awaitPartition(t env.Task, c *driver.Client, warehouse int) bool {
	p, i := w.partitions, warehouse-1
	if p == nil {
		return true
	}
	if p.movers[i] == "" {
		p.movers[i] = c.Name()
	}
	for len(p.pending[i]) > 0 && !c.Done() {
		if p.movers[i] == c.Name() && w.ExecSetup(t, c, p.pending[i][:1]) == nil {
			p.pending[i] = p.pending[i][1:]
		} else if !w.Wait(t, c, 250*time.Millisecond) {
			return false
		}
	}
	return len(p.pending[i]) == 0
}
