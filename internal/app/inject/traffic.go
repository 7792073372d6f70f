package inject

import (
	"time"

	"simulacrum/nemesis/faultspec"
)

// Traffic is what a running program has done so far, for a caller that aims faults while it runs.
// Unlike Counts, it keeps nothing for each statement.
type Traffic struct {
	Statements, Commits int64
	// RowCommits are the commits that have changed a row.
	RowCommits int64
	// Places are in the order of their first visits. The slice is only appended to.
	Places []faultspec.Place

	visited map[faultspec.Place]bool
}

// WatchTraffic starts recording the Traffic. It does not affect the run.
func (f *Faults) WatchTraffic() *Traffic {
	f.traffic = &Traffic{visited: map[faultspec.Place]bool{}}
	return f.traffic
}

// Watches reports whether Reach must be called for a point in a response.
func (f *Faults) Watches(point faultspec.Point) bool {
	return f.traffic != nil || f.waitsAt(point) || point == faultspec.BeforeResponse && f.Counting()
}

func (t *Traffic) add(p faultspec.Place, r Request) {
	switch p.Point {
	case faultspec.AtStatement:
		t.Statements++
	case faultspec.AfterCommit:
		t.Commits++
		if r.Wrote {
			t.RowCommits++
		}
	}
	if !t.visited[p] {
		t.visited[p] = true
		t.Places = append(t.Places, p)
	}
}

// Start records that a requested fault has begun.
type Start struct {
	Request int // its position among the requested faults, from 0
	At      time.Duration
	Report  int // its index among the reports of the nemesis, or -1 if it is no fault of the cluster
}
