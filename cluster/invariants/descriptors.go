package invariants

import "simulacrum/db/replica"

// held takes note of a change of the key space, and of what is wrong with it.
func (w *Watcher) held(wrong string) {
	if wrong == "" {
		wrong = w.space.tiles()
	}
	if wrong != "" {
		w.problem("%s", wrong)
	}
	w.tiled++
}

// CheckTiling looks at the descriptors of all replicas at this moment: none knows of its
// range what no log says. A replica that has been removed, or taken in by a merge, may
// know of what is past.
func (w *Watcher) CheckTiling() {
	for _, n := range w.cluster.Nodes() {
		if n.Server() == nil {
			continue
		}
		n.Server().VisitReplicas(func(r *replica.Replica) bool {
			if wrong := w.space.knows(r.Desc()); wrong != "" {
				w.problem("%s: %s", n.Name(), wrong)
			}
			return true
		})
	}
	w.held("")
}
