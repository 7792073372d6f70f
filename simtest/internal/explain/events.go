package explain

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"simulacrum/internal/verdict/report"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/internal/decisive"
)

const (
	// maxRecorded limits the events that one repetition of the run keeps in memory.
	maxRecorded = 1 << 17
	// maxListedEvents limits the events of the decisive window in the explanation.
	maxListedEvents = 100
	// maxNotes limits the remarks of one event. A reconnect can resend hundreds of messages.
	maxNotes = 8
	// maxLosses and maxLostFiles limit the power losses that are described, and the files of each.
	maxLosses, maxLostFiles = 3, 6
)

// record repeats a run and returns the events of a window, or the final maxRecorded of them.
func (t trial) record(w decisive.Window) ([]sim.Event, error) {
	opt := t.outcome.Options
	opt.Until, opt.Record, opt.RecordFrom, opt.RecordTo = t.log.timeOf(w.To)+1, true, max(w.From, w.To-min(w.To, maxRecorded)), w.To+1
	r, err := t.outcome.Repeat(opt, nil)
	if err != nil {
		return nil, err
	}
	return r.Sim.Recorded(), nil
}

// workFor returns the events of a window that worked for an anomaly's operations, in order.
func (t trial) workFor(a anomaly, w decisive.Window) (events []uint64) {
	for i := range a.ops {
		if id := a.ops[i].ID; id < len(t.log.errands) {
			events = append(events, t.log.errands[id].events...)
		}
	}
	slices.Sort(events)
	return slices.DeleteFunc(slices.Compact(events), func(event uint64) bool { return !w.Contains(event) })
}

// causesOfLast returns the last of consecutive events and its chain of causes among them, in order.
func causesOfLast(recorded []sim.Event) (events []uint64) {
	for i := len(recorded) - 1; i >= 0; i = int(recorded[i].Cause) - int(recorded[0].Number) {
		events = append(events, recorded[i].Number)
	}
	slices.Reverse(events)
	return events
}

// decisiveEvents returns the last events of the window that belong to a fault or to the violation:
// the work for its operations, or else its chain of causes. If the violation has neither, it
// returns all but timers and pings. If only some machines run the code under test, it returns their
// events instead. more counts the rest.
func (f *forker) decisiveEvents(w decisive.Window) (events []report.Event, more int, err error) {
	recorded, err := f.subject.record(w)
	if err != nil {
		return nil, 0, err
	}
	related := f.subject.workFor(f.anomaly, w)
	if len(related) == 0 && f.anomaly.located {
		related = causesOfLast(recorded)
	}
	for i := range recorded {
		e := &recorded[i]
		_, relevant := slices.BinarySearch(related, e.Number)
		if relevant = relevant || len(related) == 0; f.machines != nil {
			relevant = slices.Contains(f.machines, e.Machine) && e.Task != "" // deliveries would bury the statements
		}
		if (relevant || strings.HasPrefix(e.Label, "nemesis")) && !output.IsRoutine(e.Notes) {
			events = append(events, report.Event{Number: e.Number, At: int64(e.At), Machine: e.Machine, Text: e.Doing(), Notes: f.anomaly.briefNotes(e.Notes)})
		}
	}
	events = events[max(0, len(events)-maxListedEvents):]
	return events, int(w.To-w.From+1) - len(events), nil
}

// briefNotes returns at most maxNotes remarks, preferably those about the anomaly's place, and a
// count of the others.
func (a anomaly) briefNotes(notes []string) []string {
	if len(notes) <= maxNotes {
		return notes
	}
	kept := slices.DeleteFunc(slices.Clone(notes), func(note string) bool { return !mentions(note, a.place) })
	if len(kept) == 0 {
		kept = notes
	}
	kept = slices.Clip(kept[:min(len(kept), maxNotes)])
	return append(kept, fmt.Sprintf("... and %d more", len(notes)-len(kept)))
}

// mentions reports whether a text names a range or a node. Every text mentions the empty place.
func mentions(text, place string) bool {
	return place == "" || slices.Contains(placeName.FindAllString(text, -1), place)
}

// canMatter reports whether a power loss can have contributed to the violation. For a contradiction
// it must have hit one of the two machines between the two events.
func (f *forker) canMatter(l disk.Loss) bool {
	hits := func(machines []string) bool {
		return machines == nil || slices.Contains(machines, placeName.FindString(l.Disk)) || slices.Contains(machines, l.Disk)
	}
	if f.witnesses != nil && !(decisive.Window{From: f.anomaly.contradicts, To: f.anomaly.event}).Contains(l.Event) {
		return false
	}
	return l.Event <= f.lastEvent() && hits(f.witnesses) && hits(f.machines)
}

// explainPowerLosses adds what the last power losses that can matter discarded.
func (f *forker) explainPowerLosses(x *report.Explanation) error {
	losses := slices.DeleteFunc(slices.Clone(f.subject.outcome.PowerLosses), func(l disk.Loss) bool { return !f.canMatter(l) })
	for _, loss := range losses[max(0, len(losses)-maxLosses):] {
		files := loss.Files[:min(len(loss.Files), maxLostFiles)]
		first := loss.Event
		for _, file := range files {
			if file.WriteEvent > 0 {
				first = min(first, file.WriteEvent)
			}
		}
		recorded, err := f.subject.record(decisive.Window{From: first, To: loss.Event})
		if err != nil {
			return err
		}
		var b strings.Builder
		for _, file := range files {
			describeFileLoss(&b, file, recorded)
		}
		if more := len(loss.Files) - len(files); more > 0 {
			fmt.Fprintf(&b, "... and %d more files: see -why %d\n", more, loss.Event)
		}
		x.Blocks = append(x.Blocks, report.TextBlock{Title: fmt.Sprintf("Discarded by the power loss of %s at %s", loss.Disk, loss.At), Code: b.String()})
	}
	return nil
}

// describeFileLoss prints what a file lost, the sync that would have kept it, and its last write.
func describeFileLoss(b *strings.Builder, file disk.FileLoss, recorded []sim.Event) {
	fmt.Fprintln(b, file)
	if file.Unsynced {
		fmt.Fprintln(b, "  no sync of the file had completed since its last write")
	}
	if file.Name != disk.NameKept {
		fmt.Fprintf(b, "  no sync of the directory %s had completed since the name changed\n", path.Dir(file.Path))
	}
	i := slices.IndexFunc(recorded, func(e sim.Event) bool { return e.Number == file.WriteEvent })
	if i < 0 {
		return
	}
	write, as := &recorded[i], ""
	if file.WritePath != file.Path {
		as = " as " + file.WritePath
	}
	fmt.Fprintf(b, "  last written%s at %s, in event %d: %s\n", as, write.At, write.Number, write.Doing())
	for _, note := range slices.Backward(write.Notes) {
		// Package guest leaves this remark.
		if stack, ok := strings.CutPrefix(note, "writes "+file.WritePath+" in "); ok {
			fmt.Fprintf(b, "    %s\n", strings.ReplaceAll(stack, " < ", "\n    "))
			break
		}
	}
}
