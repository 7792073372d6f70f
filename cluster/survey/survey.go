package survey

import (
	"slices"

	"simulacrum/cluster"
	"simulacrum/cluster/invariants"
	"simulacrum/db/kv"
	"simulacrum/sim"
)

// Moment is what there was at one look.
type Moment struct {
	At    sim.Time
	Nodes []Load // in the order of cluster.Nodes
	// Ranges is how many there were. Lacking have fewer living voters than they should, and
	// Down no quorum of them.
	Ranges, Lacking, Down int
}

// Load is a node at one moment.
type Load struct {
	Here, Up         bool // part of the cluster; serving
	Replicas, Leases int
}

// Event is a change of a range that was seen between two looks.
type Event struct {
	At    sim.Time
	Range kv.RangeID
	Kind  string // one of Kinds
	Text  string
	// Reason is why a lease has another holder, if the one before lost it. Who hands one over,
	// or divides or moves a range, has reasons that cannot be seen from outside.
	Reason string
}

// The kinds of events.
const (
	KindSplit = "split"
	KindMerge = "merge"
	KindCopy  = "copies"
	KindLease = "lease"
)

// maxEvents bounds what is remembered in words; beyond it events are only counted.
const maxEvents = 4000

// Survey is the memory of one run.
type Survey struct {
	c *cluster.Cluster
	w *invariants.Watcher

	Moments []Moment
	Outages []Outage
	Events  []Event
	Unsaid  int // events beyond maxEvents
	Tree    []Leaf
	Earlier []Tree // a few moments of the run, evenly apart

	every int // looks from one of Earlier to the next

	open   []int // outages that go on, indices
	healed sim.Time
	placed []placed
	copies []copies

	answers map[string]string // whether copies could stand better, in this world; looked up only
	world   string            // who lives
}

// New returns a survey of a cluster. The watcher knows the descriptors of its ranges.
// Placement is judged from healed on.
func New(c *cluster.Cluster, w *invariants.Watcher, healed sim.Time) *Survey {
	return &Survey{c: c, w: w, healed: healed, every: 1}
}

// Look remembers what there is at this moment. It is called between two events.
func (s *Survey) Look() {
	m := Moment{At: s.c.Sim().Now()}
	for _, n := range s.c.Nodes() {
		m.Nodes = append(m.Nodes, Load{Here: n.Joined(), Up: n.Running(), Replicas: len(n.OnlineReplicas())})
	}
	var tree []Leaf
	for _, d := range s.w.Ranges() {
		leaf := Leaf{Desc: d}
		waiting := false
		var index uint64
		for _, rd := range d.Replicas {
			r := s.replica(d, rd)
			if r == nil {
				continue
			}
			if s.c.HasValidLease(r) {
				leaf.Holder = rd.NodeID
				m.Nodes[slices.Index(s.c.Nodes(), s.c.NodeOf(rd.NodeID))].Leases++
			}
			if st := r.State(); st.AppliedIndex >= index {
				index, leaf.Bytes = st.AppliedIndex, st.Stats.LiveBytes
			}
			waiting = waiting || r.Pending() > 0
		}
		tree = append(tree, leaf)
		s.judge(d, leaf.Holder, &m)
		s.outage(d, m.At, leaf.Holder, waiting)
	}
	m.Ranges = len(tree)
	s.follow(tree)
	if len(s.Moments) > 0 {
		s.compare(tree, m.At)
	}
	s.Tree, s.Moments = tree, append(s.Moments, m)
	s.close(m.At)
	s.keepTree()
}

// replica returns the running replica at a place in a descriptor, or nil.
func (s *Survey) replica(d *kv.RangeDescriptor, rd kv.ReplicaDescriptor) cluster.Replica {
	return s.c.ReplicaAt(d.RangeID, rd)
}
