package cluster

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/db/placement"
	"simulacrum/db/rules"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// Placement returns the newest configured layout that any running node has known.
func (c *Cluster) Placement() *placement.Layout {
	for _, n := range c.nodes {
		if !n.Running() {
			continue
		}
		if w, at := n.operated().Wanted(); w != nil && c.since.Less(at) {
			c.wanted, c.since = w, at
			c.placed = nil
		}
	}
	return c.wanted
}

// EffectivePlacement returns Placement with the configs that follow from it for the system ranges.
func (c *Cluster) EffectivePlacement() *placement.Layout {
	configured := c.Placement()
	if c.placed == nil {
		c.placed = configured.Effective()
	}
	return c.placed
}

// wishing is a wish that somebody is to take.
type wishing struct {
	wish nemesis.Wish
	by   *sim.Proc // who is at it
	done int64
}

// Heal implements nemesis.Effect: a wish is not taken back.
func (w *wishing) Heal() {}

// Count implements nemesis.Effect.
func (w *wishing) Count() int64 { return w.done }

// Configure implements nemesis.Target. As an operator would, somebody asks any living node, and
// another one when that dies over it.
func (c *Cluster) Configure(wish nemesis.Wish) nemesis.Effect {
	w := &wishing{wish: wish}
	c.wishes = append(c.wishes, w)
	c.press(w)
	return w
}

// Undone says what an operator has asked for and still waits for; "" if that is nothing.
func (c *Cluster) Undone() string {
	for _, w := range c.wishes {
		if w.done == 0 {
			return fmt.Sprintf("nobody has taken the wish %+v", w.wish)
		}
	}
	for _, n := range c.nodes {
		if n.Leaves() && !n.left {
			return n.Name() + " was asked to leave, and has not left"
		}
	}
	return ""
}

// wishEvery is how often it is looked whether a wish was taken.
const wishEvery = time.Second

// press sees to it that somebody takes the wish.
func (c *Cluster) press(w *wishing) {
	if w.done > 0 {
		return
	}
	if w.by == nil || !w.by.Alive() {
		i := slices.IndexFunc(c.nodes, func(n *Node) bool { return n.Running() && n.Joined() })
		if i >= 0 {
			p, s := c.nodes[i].machine.Proc(), c.nodes[i].operated()
			w.by = p
			p.Go("nemesis: configures", func(t env.Task) {
				err := s.Configure(t, func(now *placement.Layout) (err error) {
					if len(now.Parts) > 0 {
						p.Probe(rules.SpanConfigsKept)
					}
					now.Default, err = c.fulfil(now.Default, w.wish)
					return err
				})
				if w.by = nil; err != nil {
					p.Log("configuring %+v: %v", w.wish, err)
					return
				}
				w.done++
			})
		}
	}
	c.sim.Schedule(wishEvery, "nemesis: a wish", func() { c.press(w) })
}

// fulfil is what a wish makes of what was wanted. Parts of the layout stay as they are.
func (c *Cluster) fulfil(now placement.Config, w nemesis.Wish) (placement.Config, error) {
	if w.Copies > 0 {
		now.Replicas, now.Voters, now.Constraints, now.VoterConstraints = w.Copies, 0, nil, nil
	}
	now.LeasePreferences = nil
	if w.Region == "" {
		return now, nil
	}
	now.LeasePreferences = [][]placement.Constraint{{{Key: placement.RegionKey, Value: w.Region}}}
	if w.Survive == "" {
		return now, nil
	}
	m := placement.MultiRegion{Home: w.Region}
	if w.Survive == placement.SurviveRegion.String() {
		m.Goal = placement.SurviveRegion
	}
	for _, p := range c.topo.Nodes {
		if !slices.Contains(m.Regions, p.Region) {
			m.Regions = append(m.Regions, p.Region)
		}
	}
	return m.Config(now)
}
