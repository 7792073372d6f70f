package run

import (
	"fmt"
	"slices"
)

// maxRecordedRuns limits the runs that look for the first differing event. Go iterates over a map
// of two entries in the same order seven times out of eight, so two runs would usually agree.
const maxRecordedRuns = 24

// compare repeats q's run and describes how it differs from first, or returns "" if it does not.
// If the traces differ, further runs record the events around the first differing checkpoint.
func compare(runner Runner, q Request, first *Result) (string, error) {
	q.Out, q.Log = "", nil // the first run has written the files
	second, err := watched(runner, q)
	if err != nil {
		return "", err
	}
	if second.Internal != "" {
		return "the second run ended with an internal error, the first did not: " + second.Internal, nil
	}
	if first.Trace == second.Trace && first.Events == second.Events && sameVerdicts(first, second) {
		return "", nil
	}
	head := fmt.Sprintf("first run: trace %s after %d events; second run: trace %s after %d events", first.Trace, first.Events, second.Trace, second.Events)
	if first.Trace == second.Trace && first.Events == second.Events {
		return head + "; the traces agree and the verdicts do not: a check is not a function of the history", nil
	}
	q.Record = parting(first, second)
	difference, err := locateDifference(runner, q)
	return head + "\n" + difference, err
}

// locateDifference repeats a run until two repetitions differ in the events that q records.
func locateDifference(runner Runner, q Request) (string, error) {
	var reference []Event
	for i := range maxRecordedRuns {
		r, err := watched(runner, q)
		if err != nil {
			return "", err
		}
		if i == 0 {
			reference = r.Recorded
		} else if difference := firstDifference(reference, r.Recorded); difference != "" {
			return difference, nil
		}
	}
	return fmt.Sprintf("%d more runs, recorded between events %d and %d, agreed there: the difference does not come every time",
		maxRecordedRuns, q.Record.From, q.Record.To), nil
}

func sameVerdicts(a, b *Result) bool {
	return slices.EqualFunc(a.Verdicts, b.Verdicts, func(v, w Verdict) bool { return v.Check == w.Check && v.Verdict == w.Verdict })
}

// parting is the stretch of events from the last checkpoint that agrees to the
// first that does not.
func parting(a, b *Result) *Window {
	n := 0
	for n < len(a.Checkpoints) && n < len(b.Checkpoints) && a.Checkpoints[n] == b.Checkpoints[n] {
		n++
	}
	w := &Window{From: uint64(n) * a.Spacing, To: max(a.Events, b.Events) + 1}
	if n < len(a.Checkpoints) && n < len(b.Checkpoints) {
		w.To = uint64(n+1)*a.Spacing + 1
	}
	return w
}

// firstDifference describes the first event that differs, or returns "" if none does.
func firstDifference(a, b []Event) string {
	for i := range max(len(a), len(b)) {
		left, right := eventAt(a, i), eventAt(b, i)
		if left != right {
			before := ""
			if i > 0 {
				before = "\n  after:  " + a[i-1].Text
			}
			return fmt.Sprintf("first difference:%s\n  one:    %s\n  other:  %s", before, describe(left), describe(right))
		}
	}
	return ""
}

func eventAt(list []Event, i int) Event {
	if i < len(list) {
		return list[i]
	}
	return Event{}
}

func describe(e Event) string {
	if e == (Event{}) {
		return "the run has ended"
	}
	return fmt.Sprintf("%s (trace %016x)", e.Text, e.Hash)
}
