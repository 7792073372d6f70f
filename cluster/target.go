package cluster

import "simulacrum/nemesis"

// Stop implements nemesis.Target.
func (c *Cluster) Stop(name string) bool {
	n, ok := c.endpoint(name).(*Node)
	if !ok {
		return c.Crash(name)
	}
	return n.stop(false)
}

// Start implements nemesis.Target.
func (c *Cluster) Start(name string) bool {
	e := c.endpoint(name)
	if n, ok := e.(*Node); c.Alive(name) || ok && (!n.Joined() || n.refuses()) {
		return false
	}
	e.start()
	return true
}

// Disk implements nemesis.Target. See rotDisk for the faults that corrupt data.
func (c *Cluster) Disk(node string, f nemesis.DiskFault) nemesis.Effect {
	if f.Kind.Corrupts() {
		return c.rotDisk(c.node(node), f)
	}
	return c.Machines.Disk(node, f)
}
