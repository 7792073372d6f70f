package placereport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/cluster/invariants"
	"simulacrum/cluster/survey"
	"simulacrum/db/keys"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/cli/output"
)

// Input is what a run has observed of its ranges.
type Input struct {
	Survey     *survey.Survey
	Recoveries []report.Recovery
	Movements  []invariants.Movement
	// Reason returns why an event happened, and Decision what a store decided and why.
	Reason   func(survey.Event) string
	Decision func(*invariants.Movement) (decision, reason string)
}

// maxMoves limits the movements in a report. The last ones are kept, since they explain the final
// state.
const maxMoves = 5000

// Build returns the section, or nil if the run had no survey.
func Build(res Input) *report.Places {
	s := res.Survey
	if s == nil {
		return nil
	}
	p := &report.Places{Recoveries: res.Recoveries}
	for _, m := range s.Moments {
		now := report.Moment{At: int64(m.At), Ranges: m.Ranges, Lack: m.Lacking, Down: m.Down}
		for _, l := range m.Nodes {
			now.Loads = append(now.Loads, report.Load(l))
		}
		p.Moments = append(p.Moments, now)
	}
	for _, o := range s.Outages {
		p.Outages = append(p.Outages, report.Outage{Range: fmt.Sprint("r", o.Range), From: int64(o.From), To: int64(o.To), Cause: o.Cause})
	}
	for _, e := range s.Events {
		p.Moves = append(p.Moves, report.Move{At: int64(e.At), Range: fmt.Sprint("r", e.Range), Kind: e.Kind, Text: e.Text, Reason: res.Reason(e)})
	}
	for i := range res.Movements {
		m := &res.Movements[i]
		if m.Right != 0 && slices.ContainsFunc(s.Events, func(e survey.Event) bool { return e.Range == m.Right && e.Kind == m.Action.String() }) {
			continue // its split or merge is already listed
		}
		decision, reason := res.Decision(m)
		p.Moves = append(p.Moves, report.Move{At: int64(m.At), Range: fmt.Sprint("r", m.Range), Kind: "allocator",
			Text: fmt.Sprintf("s%d: %s: %s", m.Store, decision, output.OneLine(m.Outcome)), Reason: reason})
	}
	slices.SortStableFunc(p.Moves, func(a, b report.Move) int { return cmp.Compare(a.At, b.At) })
	p.MoreMoves = s.Unsaid
	if n := len(p.Moves); n > maxMoves {
		p.Moves = p.Moves[n-maxMoves:]
		p.MoreMoves = p.MoreMoves + n - maxMoves
	}
	p.Tree = leaves(s.Now())
	last := ""
	for _, t := range s.Earlier {
		// Omit a tree that differs from the previous or the final one only in the sizes of ranges.
		all := leaves(t)
		if shape := shapeOf(all); shape != last && shape != shapeOf(p.Tree) {
			p.Earlier = append(p.Earlier, report.Tree{At: int64(t.At), Ranges: all})
			last = shape
		}
	}
	return p
}

func leaves(t survey.Tree) []report.Leaf {
	var all []report.Leaf
	for _, row := range t.Ranges {
		d := row.Desc
		all = append(all, report.Leaf{Range: fmt.Sprint("r", d.RangeID), Start: d.StartKey.String(), End: d.EndKey.String(), Generation: d.Generation,
			Copies: row.Copies, Holder: row.Lease, Bytes: row.Bytes, Index: d.StartKey.Less(keys.ClientStart)})
	}
	return all
}

// shapeOf returns a text that identifies the ranges, their replicas and their leaseholders.
func shapeOf(all []report.Leaf) string {
	var b strings.Builder
	for _, l := range all {
		fmt.Fprintln(&b, l.Range, l.Start, l.Copies, l.Holder)
	}
	return b.String()
}
