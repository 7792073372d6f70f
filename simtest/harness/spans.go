package harness

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim"
	"simulacrum/simtest/run"
)

const (
	spansFile = "spans.json"
	// maxTracedOps limits the size of that file.
	maxTracedOps = 1000
)

// spanRecorder collects the waits of all tasks that work for the operations in Options.Spans.
type spanRecorder struct {
	selected map[int]bool               // looked up only
	ops      map[sim.Errand]*history.Op // all operations so far; looked up only
	traced   []*history.Op
	spans    []sim.Span
}

// parseOperations parses a list of operation IDs and ranges, such as "7,20-25".
func parseOperations(list string) (map[int]bool, error) {
	ids := map[int]bool{}
	for item := range strings.SplitSeq(list, ",") {
		a, b, isRange := strings.Cut(item, "-")
		if !isRange {
			b = a
		}
		first, errFirst := strconv.Atoi(a)
		last, errLast := strconv.Atoi(b)
		if errFirst != nil || errLast != nil || last < first || last-first >= maxTracedOps-len(ids) {
			return nil, &run.UsageError{What: fmt.Sprintf("-spans %s: not a list of at most %d operations", list, maxTracedOps), Remedy: "write -spans 7,20-25"}
		}
		for i := range last - first + 1 {
			ids[first+i] = true
		}
	}
	return ids, nil
}

// recordSpans starts to record spans if Options.Spans asks for them. It must be called after the
// system has installed its own Recorder.Told.
func (r *Run) recordSpans() error {
	if r.opt.Spans == "" {
		return nil
	}
	selected, err := parseOperations(r.opt.Spans)
	if err != nil {
		return err
	}
	rec := &spanRecorder{selected: selected, ops: map[sim.Errand]*history.Op{}}
	told := r.Recorder.Told
	r.Recorder.Told = func(what string, op *history.Op) {
		before := r.Sim.Errand()
		if told(what, op); op.Return != history.Never {
			return
		}
		if r.Sim.Errand() == before {
			r.Sim.Begin(operationErrand(op.ID))
		}
		if rec.ops[r.Sim.Errand()] = op; selected[op.ID] {
			rec.traced = append(rec.traced, op)
		}
	}
	r.spans = rec
	r.Sim.ObserveSpans(rec)
	return nil
}

// Finished implements sim.SpanObserver.
func (rec *spanRecorder) Finished(e sim.Errand) bool {
	op := rec.ops[e]
	return op != nil && op.Return != history.Never
}

// Waited implements sim.SpanObserver. A wait that outlasts its operation is left out, since it is
// usually that of a task with nothing to do.
func (rec *spanRecorder) Waited(s sim.Span) {
	if op := rec.ops[s.Errand]; op != nil && rec.selected[op.ID] && op.Return == history.Never {
		rec.spans = append(rec.spans, s)
	}
}

// traceEvent is an event of Chrome's trace event format, which Perfetto reads.
type traceEvent struct {
	Name     string            `json:"name"`
	Phase    string            `json:"ph"` // X: a span; M: the name of a process or a thread
	Start    float64           `json:"ts"` // µs
	Duration float64           `json:"dur"`
	Process  int               `json:"pid"`
	Thread   int               `json:"tid"`
	Args     map[string]string `json:"args"`
}

// events returns the spans with a process for each machine and a thread for each task.
func (rec *spanRecorder) events(end sim.Time) []traceEvent {
	type track struct {
		machine string
		task    *sim.Task // nil for the operations of a client
	}
	events, machines, threads := []traceEvent{}, []string{}, map[track]int{}
	add := func(on track, trackName, name string, from, to int64, op *history.Op) {
		if !slices.Contains(machines, on.machine) {
			machines = append(machines, on.machine)
			events = append(events, traceEvent{Name: "process_name", Phase: "M", Process: len(machines), Args: map[string]string{"name": on.machine}})
		}
		pid := 1 + slices.Index(machines, on.machine)
		if threads[on] == 0 {
			threads[on] = len(threads) + 1
			events = append(events, traceEvent{Name: "thread_name", Phase: "M", Process: pid, Thread: threads[on], Args: map[string]string{"name": trackName}})
		}
		events = append(events, traceEvent{Name: name, Phase: "X", Start: float64(from) / 1e3, Duration: float64(to-from) / 1e3,
			Process: pid, Thread: threads[on], Args: map[string]string{"op": strconv.Itoa(op.ID)}})
	}
	for _, op := range rec.traced {
		add(track{machine: op.Client}, "operations", strings.TrimSpace(fmt.Sprintf("op %d %s", op.ID, op.Kind)), op.Call, min(op.Return, int64(end)), op)
	}
	for _, s := range rec.spans {
		add(track{s.Machine, s.Task}, s.Name, s.Label, int64(s.From), int64(s.To), rec.ops[s.Errand])
	}
	return events
}

// writeSpans writes the recorded spans into the folder Options.CopyTo, and returns a note on them.
func (r *Run) writeSpans() (notes []string, err error) {
	if r.spans == nil || r.opt.CopyTo == "" {
		return nil, nil
	}
	if len(r.spans.traced) == 0 {
		return nil, &run.UsageError{What: "-spans: the run has no such operation", Remedy: fmt.Sprintf("use numbers below %d", r.Recorder.Len())}
	}
	data, err := json.Marshal(map[string][]traceEvent{"traceEvents": r.spans.events(r.Sim.Now())})
	file := filepath.Join(r.opt.CopyTo, spansFile)
	if err = errors.Join(err, os.MkdirAll(r.opt.CopyTo, 0o777), os.WriteFile(file, data, 0o666)); err != nil {
		return nil, &run.UsageError{What: "-spans: " + err.Error(), Remedy: "name a folder that can be written with -out"}
	}
	return []string{fmt.Sprintf("wrote the spans of %s to %s, for Perfetto", checker.Plural(len(r.spans.traced), "operation"), file)}, nil
}
