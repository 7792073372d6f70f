package plant

import (
	"slices"

	"simulacrum/checker/history"
)

// shapesOf returns the shapes of an anomaly of package graph. It returns nil if any read of a written
// key can show the anomaly, as for a cycle with real-time edges.
func shapesOf(anomaly string) []shape {
	switch anomaly {
	case "G0":
		return shape{name: "a dirty write", needs: "two transactions that write the same two keys", conflict: true}.variants(
			[]role{{writes: "xy"}, {writes: "xy"}},
			[]role{{writes: "x", only: rewritesKey}, {writes: "x"}},
			[]role{{writes: "xy"}, {writes: "yz"}, {writes: "zx"}})
	case "G1b":
		return shape{name: "an intermediate read", needs: "a transaction that writes a key twice, and a read of that key"}.variants(
			[]role{{writes: "x", only: rewritesKey}, {reads: "x"}})
	case "G1c":
		own := shape{name: "circular information flow", needs: "transactions that both read and write", conflict: true}.variants(
			[]role{{reads: "x", writes: "y"}, {writes: "xy"}})
		return slices.Concat(own, writeSkew(), lostUpdate(), shapesOf("G0"))
	case "lost-update":
		return lostUpdate()
	case "G-single":
		return slices.Concat(fracturedRead(allReads), lostUpdate(), causeInTransaction(), writeSkew())
	case "G-nonadjacent":
		return slices.Concat(forkedReads(), shapesOf("G-single"))
	case "G2-item":
		return writeSkew()
	case "internal":
		return shape{name: "a transaction that contradicts itself", needs: "a transaction that reads a key which it has already used"}.variants(
			[]role{{only: readsUsedKey}})
	}
	return nil
}

// Lacks describes the transactions that the history needs to show an anomaly, or returns "" if it has them.
func (l *Levels) Lacks(anomaly string) string {
	shapes := shapesOf(anomaly)
	if shapes == nil {
		return ""
	}
	for _, e := range efforts() {
		for _, s := range shapes {
			if l.find(s, e, func(*history.History) bool { return true }) {
				return ""
			}
		}
	}
	return shapes[0].describeNeeds()
}

func (s shape) describeNeeds() string {
	return "no place was found for " + s.name + ", which needs " + s.needs
}

// rewritesKey reports whether a transaction writes some key twice.
func rewritesKey(t *transaction) bool {
	return len(filter(t.steps, func(s step) bool { return s.writes })) > len(t.writes)
}

// readsUsedKey reports whether a transaction reads a key that it has read or written before.
func readsUsedKey(t *transaction) bool {
	used := map[string]bool{}
	for _, s := range t.steps {
		if used[s.key] && !s.writes {
			return true
		}
		used[s.key] = true
	}
	return false
}
