package explain

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"simulacrum/checker/report"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
)

const (
	// maxRecorded limits the events that one repetition of the run keeps in memory.
	maxRecorded = 1 << 17
	// maxListedEvents limits the events of the decisive window in the explanation.
	maxListedEvents = 100
	// maxLosses and maxLostFiles limit the power losses that are described, and the files of each.
	maxLosses, maxLostFiles = 3, 6
)

// record repeats the reduced run and returns its events from first to last, or the final
// maxRecorded of them.
func (f *forker) record(first, last uint64) ([]sim.Event, error) {
	opt := harness.Options{Until: f.subject.log.timeOf(last) + 1, Record: true, RecordFrom: max(first, last-min(last, maxRecorded)), RecordTo: last + 1}
	r, err := f.subject.outcome.Repeat(opt, nil)
	if err != nil {
		return nil, err
	}
	return r.Sim.Recorded(), nil
}

// decisiveEvents returns the last events of the window that worked for the anomaly's operations,
// and those of faults. If there are none, it returns all but timers and pings. more counts the rest.
func (f *forker) decisiveEvents(first, last uint64) (events []report.Event, more int, err error) {
	recorded, err := f.record(first, last)
	if err != nil {
		return nil, 0, err
	}
	forAnomaly := map[uint64]bool{}
	for i := range f.anomaly.ops {
		if id := f.anomaly.ops[i].ID; id < len(f.subject.log.errands) {
			for _, event := range f.subject.log.errands[id].events {
				forAnomaly[event] = true
			}
		}
	}
	hasWork := slices.ContainsFunc(recorded, func(e sim.Event) bool { return forAnomaly[e.Number] })
	for i := range recorded {
		e := &recorded[i]
		relevant := forAnomaly[e.Number] || strings.HasPrefix(e.Label, "nemesis") || !hasWork
		if relevant && !output.IsRoutine(e.Notes) {
			events = append(events, report.Event{Number: e.Number, At: int64(e.At), Machine: e.Machine, Text: e.Doing(), Notes: e.Notes})
		}
	}
	events = events[max(0, len(events)-maxListedEvents):]
	return events, int(last-first+1) - len(events), nil
}

// explainPowerLosses adds what the last power losses that can matter discarded.
func (f *forker) explainPowerLosses(x *report.Explanation) error {
	losses := slices.DeleteFunc(slices.Clone(f.subject.outcome.PowerLosses), func(l disk.Loss) bool { return l.Event > f.lastEvent() })
	for _, loss := range losses[max(0, len(losses)-maxLosses):] {
		files := loss.Files[:min(len(loss.Files), maxLostFiles)]
		first := loss.Event
		for _, file := range files {
			if file.WriteEvent > 0 {
				first = min(first, file.WriteEvent)
			}
		}
		recorded, err := f.record(first, loss.Event)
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
