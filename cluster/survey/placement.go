package survey

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/sim"
)

// placed is how long the copies of a range were not where they belong, of those looks that
// count.
type placed struct {
	id      kv.RangeID
	wrong   string        // what was wrong at the last look; "": nothing
	since   sim.Time      // when that began
	event   uint64        // the last one before
	longest time.Duration // of the times that are over
	right   bool          // they have been right
}

// judge holds the copies of a range, and its lease, against where they belong.
func (s *Survey) judge(d *kv.RangeDescriptor, holder kv.NodeID, m *Moment) {
	s.remember(d, m.At)
	alive := 0
	for _, rd := range d.Replicas {
		if rd.Type == kv.VoterFull && s.replica(d, rd) != nil {
			alive++
		}
	}
	if alive < min(s.c.EffectivePlacement().For(d.StartKey).NumVoters(), s.members()) {
		m.Lacking++
	}
	if s.noQuorum(d) != "" {
		m.Down++
	}
	if m.At < s.healed {
		return
	}
	wrong := s.misplaced(d, holder)
	i := slices.IndexFunc(s.placed, func(p placed) bool { return p.id == d.RangeID })
	if i < 0 {
		i = len(s.placed)
		s.placed = append(s.placed, placed{id: d.RangeID, wrong: "new", since: m.At, event: s.c.Sim().Events()})
	}
	p := &s.placed[i]
	switch {
	case wrong == "" && p.wrong != "":
		p.right, p.longest = true, max(p.longest, time.Duration(m.At-p.since))
	case wrong != "" && p.wrong == "":
		p.since, p.event = m.At, s.c.Sim().Events()
	}
	p.wrong = wrong
}

// members counts the nodes that are part of the cluster, up or down.
func (s *Survey) members() int {
	n := 0
	for _, node := range s.c.Nodes() {
		if node.Joined() {
			n++
		}
	}
	return n
}

// Unsettled reports that some range is not as is wanted at this moment, and has the rest of the
// bound to become so.
func (s *Survey) Unsettled(bound time.Duration) bool {
	now := s.c.Sim().Now()
	return slices.ContainsFunc(s.placed, func(p placed) bool {
		return p.wrong != "" && time.Duration(now-p.since) < bound && slices.ContainsFunc(s.Tree, func(l Leaf) bool { return l.Desc.RangeID == p.id })
	})
}

// Settled reports whether every range is placed correctly and every node that could have replicas
// has some.
func (s *Survey) Settled() bool {
	return !s.Unsettled(math.MaxInt64) && s.unused(1) == ""
}

// Placement judges where copies are once everything has healed: no range that there is at the
// end may have had them elsewhere for longer than the bound, from its beginning on.
func (s *Survey) Placement(bound time.Duration) checker.Verdict {
	v := checker.Verdict{Check: "placement", Valid: checker.OK}
	var slowest time.Duration
	judged, never, late := 0, 0, 0
	for _, p := range s.placed {
		if !slices.ContainsFunc(s.Tree, func(l Leaf) bool { return l.Desc.RangeID == p.id }) {
			continue // merged away
		}
		judged++
		took, open := p.longest, time.Duration(0)
		if p.wrong != "" {
			open = time.Duration(s.c.Sim().Now() - p.since)
		}
		switch {
		case open >= bound:
			never++
			v.Event = cmp.Or(v.Event, p.event)
			v.Details = append(v.Details, fmt.Sprintf("r%d was misplaced for the last %.1f s: %s.", p.id, open.Seconds(), p.wrong))
		case took > bound:
			late++
			v.Details = append(v.Details, fmt.Sprintf("r%d was placed correctly only after %.1f s.", p.id, took.Seconds()))
		case !p.right:
			judged-- // it began so late that its time is not over
			continue
		}
		slowest = max(slowest, took)
	}
	unused := s.unused(bound)
	v.Counts = []checker.Count{{Name: "ranges", N: int64(judged)}, {Name: "late", N: int64(late)}, {Name: "never", N: int64(never)}}
	switch {
	case never+late > 0:
		v.Valid = checker.Violation
		v.Summary = fmt.Sprintf("%d of %d ranges were not placed correctly within %.1f s: %s", never+late, judged, bound.Seconds(), strings.TrimSuffix(v.Details[0], "."))
	case unused != "":
		v.Valid, v.Summary = checker.Violation, unused
	case judged == 0:
		v.Valid, v.Summary = checker.Vacuous, "no range was sampled after healing"
	default:
		v.Counts = append(v.Counts, checker.Count{Name: "slowest (ms)", N: slowest.Milliseconds()})
		wishes := s.c.EffectivePlacement().Configs()
		var copies []string
		for _, w := range wishes {
			if n := fmt.Sprint(w.Replicas); !slices.Contains(copies, n) {
				copies = append(copies, n)
			}
		}
		v.Summary = fmt.Sprintf("all %d ranges have %s replicas, as diverse as possible and all on live nodes; the slowest took %.1f s", judged, strings.Join(copies, " or "), slowest.Seconds())
		if slices.ContainsFunc(wishes, func(w *placement.Config) bool {
			return len(w.Constraints)+len(w.VoterConstraints)+len(w.LeasePreferences) > 0
		}) {
			v.Summary += "; replicas and leases satisfy their constraints and preferences"
		}
	}
	if len(v.Details) > 20 {
		v.Details = append(v.Details[:20], fmt.Sprintf("%d further ranges are not shown.", len(v.Details)-20))
	}
	return v
}
