package nemesis

import (
	"slices"
	"time"
)

// Hit is one repetition of a fault, or of one with a stagger the turn of one endpoint in it.
type Hit struct {
	At, End time.Duration // since the run began
	Node    string        // who reached the probe that was waited for, or whose turn it is; "": all that the fault names
	Count   int64         // how often it made a difference
	Turns   []Hit         // of a fault with a stagger
	Who     [][]string    // the targets of a fault with roles

	items    []string // the targets that need evidence
	evidence []evidence
	delay    time.Duration // see Disruption
	rangeID  int64         // likewise
	caused   []Report      // the crashes and partitions by which a race has caused its events; they end with it at the latest
}

// Each is a report for each time that a fault was done, and where it took its endpoints one
// after the other for each of them: between two times nothing was wrong.
func (r Report) Each() []Report {
	var all []Report
	for i, h := range r.Hits {
		f := r.Fault.as(h)
		if len(h.Turns) == 0 {
			all = append(all, Report{Fault: f, Done: 1, Start: h.At, End: h.End, Count: h.Count, Hits: r.Hits[i : i+1]})
		}
		for _, t := range h.Turns {
			f.Who = [][]string{{t.Node}}
			t.items, t.evidence = f.Who[0], h.evidence
			all = append(all, Report{Fault: f, Done: 1, Start: t.At, End: t.End, Count: t.Count, Hits: []Hit{t}})
		}
	}
	return all
}

// add counts effects of a repetition.
func (r *Report) add(hit int, n int64) {
	r.Count += n
	r.Hits[hit].Count += n
}

// end notes until when a repetition lasted, and what of it lasted that long.
func (r *Report) end(hit int, at time.Duration) {
	h := &r.Hits[hit]
	r.End, h.End = at, at
	h.Turns = slices.Clone(h.Turns) // a copy of the report may be looked at while the fault goes on
	for i := range h.Turns {
		h.Turns[i].End = min(h.Turns[i].End, at)
	}
}

// lateEffect is what comes of a repetition when that is over.
type lateEffect struct {
	Effect
	hit int // as in occurrence
}

func (x *running) later(e Effect) {
	x.late = append(x.late, lateEffect{e, len(x.report.Hits) - 1})
}
