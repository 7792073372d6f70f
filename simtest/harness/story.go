package harness

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/internal/timeline"
	"simulacrum/simtest/run"
)

// Narrator is a Deployment that can describe the steps of its transactions.
type Narrator interface {
	// Narrate is called before the first event. It must not change the run. It returns a function that makes the
	// texts of the steps readable, once the run has ended.
	Narrate(emit func(report.TxnStep)) (readable func(string) string)
}

// maxStoryOps is how many of the last operations on a key its story has.
const maxStoryOps = 6

// Story repeats the run, and returns the timeline of the operation with a number, or else of the last operations
// on a key before an event. Its errors about the subject are a *run.UsageError.
func (o *Outcome) Story(of string, before uint64) (*report.Timeline, error) {
	f, key := run.Finding{Title: "Operation " + of}, ""
	if id, err := strconv.Atoi(of); err == nil && id >= 0 && id < len(o.Moments) {
		f.Ops = []int{id}
	} else {
		f.Title, key = "Key "+of, of
		for id := min(len(o.History.Ops), len(o.Moments)) - 1; id >= 0 && len(f.Ops) < maxStoryOps; id-- {
			if o.Moments[id].Call <= before && slices.ContainsFunc(o.History.Ops[id].Actions, func(a history.Action) bool { return a.Key == key }) {
				f.Ops = slices.Insert(f.Ops, 0, id)
			}
		}
	}
	if len(f.Ops) == 0 || o.Setup.Unrepeatable {
		return nil, &run.UsageError{What: fmt.Sprintf("the run has no operation or key %q whose story can be repeated", of), Remedy: "name an id or a key from history.jsonl"}
	}
	for _, id := range f.Ops {
		f.Event = max(f.Event, cmp.Or(o.Moments[id].Answer, o.Events))
	}
	listener := o.newTimelineRecorder(&f)
	listener.Key = key
	if err := o.record([]*subject{timelineSubject(listener)}); err != nil {
		return nil, err
	}
	return listener.Timeline(), nil
}

// timelineSubject returns a subject without events of its own, which usually shares the repetition of others.
func timelineSubject(listener *timeline.Recorder) *subject {
	return &subject{Lead: Lead{Op: report.NoOp}, from: listener.Event, to: listener.Event + 1, timeline: listener}
}
