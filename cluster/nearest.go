package cluster

// NearestAlive returns the nodes over which a load balancer in a region spreads connections: the
// living nodes of that region, or else those of all others.
func (c *Cluster) NearestAlive(region string) []string {
	var near, far []string
	for _, n := range c.topo.Nodes {
		switch {
		case !c.Alive(n.Name):
		case n.Region == region:
			near = append(near, n.Name)
		default:
			far = append(far, n.Name)
		}
	}
	if len(near) == 0 {
		return far
	}
	return near
}
