package disk

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"slices"

	"simulacrum/sim"
)

// CrashImages returns every distinct state that a power loss could leave if it happened now, each
// as a new disk of the simulation s. d does not change. It runs the code of PowerLoss with every
// combination of decisions, so the number of images doubles with each unsynced sector and
// directory operation. Package crashtest applies it to every point of a history.
func (d *Disk) CrashImages(s *sim.Sim) iter.Seq[*Disk] {
	name := d.name + "/crashed"
	base := d.Clone(s, name)
	return func(yield func(*Disk) bool) {
		seen := map[[sha256.Size]byte]bool{}
		for e, more := (&enumerator{}), true; more; more = e.advance() {
			image := base.Clone(s, name)
			image.volume.powerLoss(e)
			if digest := image.Digest(); !seen[digest] {
				seen[digest] = true
				if !yield(image) {
					return
				}
			}
		}
	}
}

// Digest returns a collision-resistant hash of all names, hard links and bytes as a process sees them.
func (d *Disk) Digest() [sha256.Size]byte {
	h := sha256.New()
	firstName := map[uint64]string{}
	for v := range d.Walk() {
		if firstName[v.ID] == "" {
			firstName[v.ID] = v.Path
		}
		fmt.Fprintf(h, "%q %q %t %d\n", v.Path, firstName[v.ID], v.Dir, v.Size)
		h.Write(v.Bytes())
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// enumerator is a chooser that walks the tree of decisions depth first. Each run repeats the
// decisions of the previous one up to the last that has an untried alternative.
type enumerator struct {
	path []decision
	next int // index in path of the decision to come
}

type decision struct{ chosen, alternatives int }

// IntN implements chooser.
func (e *enumerator) IntN(n int) int {
	if e.next == len(e.path) {
		e.path = append(e.path, decision{0, n})
	}
	e.next++
	return e.path[e.next-1].chosen
}

func (e *enumerator) survivors(n int) []bool {
	kept := make([]bool, n)
	for i := range kept {
		kept[i] = e.IntN(2) == 1
	}
	return kept
}

func (e *enumerator) size(durable, newest, survived int64) int64 {
	sizes := []int64{durable, newest, survived}
	slices.Sort(sizes)
	sizes = slices.Compact(sizes)
	return sizes[e.IntN(len(sizes))]
}

// advance prepares the next run, and reports whether there is one.
func (e *enumerator) advance() bool {
	e.next = 0
	for last := len(e.path) - 1; last >= 0; last-- {
		d := &e.path[last]
		if d.chosen++; d.chosen < d.alternatives {
			e.path = e.path[:last+1]
			return true
		}
	}
	return false
}
