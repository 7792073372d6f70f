package explain

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/verdict/report"
	"simulacrum/sim"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/internal/decisive"
)

// maxBetween limits the faults and restarts listed between two contradicting events, and separately
// the other events.
const maxBetween = 8

// explainContradiction adds the earlier event that the violation contradicts, and what happened on
// the machines of the two events in between.
func (f *forker) explainContradiction(x *report.Explanation) error {
	a := f.anomaly
	if a.contradicts == 0 {
		return nil
	}
	first, err := f.subject.record(decisive.Window{From: a.contradicts, To: a.contradicts})
	if err != nil {
		return err
	}
	rest, err := f.subject.record(decisive.Window{From: a.contradicts + 1, To: a.event})
	if err != nil || len(first) == 0 || len(rest) == 0 {
		return err
	}
	earlier, later := first[0], rest[len(rest)-1]
	f.witnesses = slices.Compact([]string{earlier.Machine, later.Machine})
	between, restarts, omitted := eventsBetween(rest[:len(rest)-1], f.witnesses, a.place)

	machines := strings.Join(f.witnesses, " and ")
	text := fmt.Sprintf("Event %d contradicts event %d, which came %v before it.", later.Number, earlier.Number, later.At.Sub(earlier.At))
	switch {
	case rest[0].Number > earlier.Number+1:
		text += fmt.Sprintf(" Events before %d were not examined.", rest[0].Number)
	case restarts == 0:
		text += fmt.Sprintf(" In between, %s did not restart.", machines)
	}
	if omitted > 0 {
		text += fmt.Sprintf(" %d earlier events on %s are not listed.", omitted, machines)
	}
	var b strings.Builder
	for _, e := range slices.Concat(first, between, []sim.Event{later}) {
		fmt.Fprintf(&b, "%s event %d %s: %s\n", e.At, e.Number, e.Machine, e.Doing())
		for _, note := range a.briefNotes(e.Notes) {
			fmt.Fprintf(&b, "    %s\n", output.Cut(note))
		}
	}
	x.Blocks = append(x.Blocks, report.TextBlock{Title: "The earlier event that it contradicts", Text: text, Code: b.String()})
	return nil
}

// eventsBetween returns the last faults, the last deaths and starts of the machines, and their last
// events that mention a place such as a range. It keeps only the remarks that say so.
func eventsBetween(events []sim.Event, machines []string, place string) (listed []sim.Event, restarts, omitted int) {
	count := map[bool]int{} // by isFault
	for _, e := range slices.Backward(events) {
		isFault := false
		e.Notes = slices.DeleteFunc(slices.Clone(e.Notes), func(note string) bool {
			who, what, _ := strings.Cut(note, ": ")
			switch verb, _, _ := strings.Cut(what, ": "); {
			case verb == "starts" && slices.Contains(machines, who):
				restarts++
			case verb == "dies" && slices.Contains(machines, who), verb == "nemesis":
			default:
				return !slices.Contains(machines, e.Machine) || !mentions(note, place) || output.IsRoutine([]string{note})
			}
			isFault = true
			return false
		})
		if len(e.Notes) == 0 {
			continue
		}
		if count[isFault]++; count[isFault] > maxBetween {
			omitted++
		} else {
			listed = append(listed, e)
		}
	}
	slices.Reverse(listed)
	return listed, restarts, omitted
}
