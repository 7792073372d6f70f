package cluster

// engineHost implements layertest.Host.
type engineHost struct{ *Node }

func (h engineHost) Restart(losePower bool) {
	c, name := h.cluster, h.Name()
	if !c.Alive(name) {
		return
	}
	c.sim.Schedule(0, "restart after a disk error", func() { c.Start(name) })
	if losePower {
		c.PowerLoss([]string{name})
	} else {
		c.Crash(name)
	}
}
