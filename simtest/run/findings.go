package run

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/simtest/internal/pattern"
)

// Finding is one anomaly of a run.
type Finding struct {
	// Name is the same for anomalies of one kind with the same evidence. A sweep groups by it.
	Name  string              `json:"name"`
	Kind  checker.AnomalyKind `json:"kind"`
	Title string              `json:"title"` // of the kind
	// Subject is that of checker.Anomaly.
	Subject string `json:"subject,omitempty"`
	Check   string `json:"check"`
	Exit    int    `json:"exit"`
	// Message is the first line of the check's text on the first occurrence.
	Message string `json:"message"`
	// At is when it became evident, and Event in which event. Either is 0 if it is not known.
	At    int64  `json:"at_ns,omitempty"`
	Event uint64 `json:"event,omitempty"`
	// LastCorrect is that of checker.Verdict.
	LastCorrect int64 `json:"last_correct_ns,omitempty"`
	// Ops are the operations that prove it.
	Ops []int `json:"ops,omitempty"`
	// Detail is the index of its text among the details of its check's verdict.
	Detail int `json:"detail,omitempty"`
	// Consequences are the anomalies that this one can explain. They have none of their own.
	Consequences []Finding `json:"consequences,omitempty"`
	// Aliases are the names of other anomalies of the run that seem to be the same incident, sorted. In
	// another run with the same cause, one of them may come first.
	Aliases []string `json:"aliases,omitempty"`
}

// maxMessageRunes limits Finding.Message, which a sweep stores for every block.
const maxMessageRunes = 300

// anomalies returns the anomalies of all violations, in the order of the checks.
func (r *Result) anomalies() (all []Finding) {
	checked := r.CheckerVerdicts()
	for i := range r.Verdicts {
		if v := &r.Verdicts[i]; v.Verdict == WordViolation {
			all = append(all, anomaliesOf(v, guarantee.AnomaliesOf(&checked[i]))...)
		}
	}
	return all
}

// anomaliesOf returns the anomalies of one violation. kinds are those that its check has reported.
func anomaliesOf(v *Verdict, kinds []checker.Anomaly) (all []Finding) {
	first := Finding{Kind: kinds[0].Kind, Check: v.Check, Exit: v.Exit(), LastCorrect: v.LastCorrect, Ops: v.Ops}
	if !v.Unlocated {
		first.At, first.Event = v.At, v.Event
	}
	if kinds[0].Subject != "" {
		return anomaliesBySubject(v, first, kinds)
	}
	for _, a := range kinds {
		if a.At > 0 && (first.At == 0 || a.At < first.At) {
			first.At = a.At
		}
		if other := (Finding{Kind: a.Kind, Check: v.Check, Exit: first.Exit, At: a.At}); other.isOfHistory() {
			other.describe(v.Summary, v.Evidence)
			if first.addAliases(other.Title); a.Kind != first.Kind {
				all = append(all, other)
			}
		}
	}
	quoted := slices.IndexFunc(v.Details, func(detail string) bool { return isQuotedBy(v.Summary, detail) })
	if quoted < 0 {
		first.describe(v.Summary, v.Evidence)
		return append([]Finding{first}, all...)
	}
	// A summary that quotes a detail is only the first of a list of problems.
	first.describe(v.Details[quoted], v.Evidence)
	first.Message = shortLine(v.Summary)
	all = append([]Finding{first}, all...)
	for i := quoted + 1; i < len(v.Details); i++ {
		place, _ := pattern.CutPlace(v.Details[i])
		if place.At == 0 && first.scope() != guarantee.Process { // without a time, it may be a note on the first
			continue
		}
		f := Finding{Kind: first.Kind, Check: v.Check, Exit: first.Exit, At: int64(place.At), Detail: i}
		f.Event, _ = strconv.ParseUint(place.Event, 10, 64)
		if j := slices.IndexFunc(kinds, func(a checker.Anomaly) bool { return a.At == f.At && a.At > 0 }); j >= 0 {
			f.Kind = kinds[j].Kind
		}
		f.describe(v.Details[i], v.Evidence)
		all = append(all, f)
	}
	return all
}

// anomaliesBySubject returns one anomaly for each subject. The verdict's summary and event are of the earliest.
func anomaliesBySubject(v *Verdict, earliest Finding, kinds []checker.Anomaly) (all []Finding) {
	first := slices.MinFunc(kinds, func(a, b checker.Anomaly) int { return cmp.Compare(a.At, b.At) })
	for i, a := range kinds {
		f, text := earliest, v.Summary
		if a != first && i < len(v.Details) {
			f, text = Finding{Check: v.Check, Exit: v.Exit(), At: a.At}, v.Details[i]
		}
		f.Kind, f.Subject, f.Detail = a.Kind, a.Subject, i
		f.describe(text, v.Evidence)
		all = append(all, f)
	}
	return all
}

func isQuotedBy(summary, detail string) bool {
	line, _, _ := strings.Cut(detail, "\n")
	line = strings.TrimSuffix(line, ".")
	return line != "" && strings.Contains(summary, line)
}

// describe sets the title, the message and the name from the check's text on the anomaly.
func (f *Finding) describe(text, evidence string) {
	f.Title, f.Message = guarantee.Describe(f.Kind, f.Check).Title, shortLine(text)
	if f.Name = f.Title; f.Subject != "" {
		f.Name += ": " + shortLine(f.Subject)
	} else if words := pattern.OfMessage(text); words != "" && f.needsMessage() {
		f.Name += ": " + words
	}
	// Many panics have one message, such as that of a nil pointer.
	if function := pattern.InnermostFunction(text); f.Check == "panics" && function != "" {
		f.Name += ", in " + function
	}
	if evidence != "" {
		f.Name += ", " + evidence
	}
}

func (f *Finding) isOfHistory() bool { return guarantee.Describe(f.Kind, f.Check).IsOfHistory() }

// needsMessage reports whether only its message distinguishes the anomaly from others of its kind. Other messages
// count operations or list digests, which says nothing about the cause.
func (f *Finding) needsMessage() bool {
	return f.Subject == "" && !f.isOfHistory() && f.Kind != checker.DivergentReplicas && f.LastCorrect == 0 && f.Name != burstName
}

// Headline returns the finding as a sentence. Where the name has the pattern of a message, it quotes the message.
func (f *Finding) Headline() string {
	if _, message := pattern.CutPlace(f.Message); f.needsMessage() && message != "" {
		return f.Title + ": " + message
	}
	return f.Name
}

// Distinct returns the consequences that may well have a cause of their own, and which knowing the finding
// therefore does not excuse. The others are further views of it.
func (f *Finding) Distinct() (all []*Finding) {
	for i := range f.Consequences {
		c := &f.Consequences[i]
		isView := slices.Contains(f.Aliases, c.Name) && c.Subject == ""
		if c.isOfHistory() {
			// The read that shows a lost write is itself stale.
			isSameRead := f.Kind == checker.LostWrite && c.Kind == checker.StaleRead && c.At == f.At
			isView = isSameRead || guarantee.IsUnspecific(c.Kind) && f.isOfHistory()
		}
		if !isView {
			all = append(all, c)
		}
	}
	return all
}

func shortLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	if runes := []rune(line); len(runes) > maxMessageRunes {
		return string(runes[:maxMessageRunes]) + "…"
	}
	return line
}

func (f *Finding) scope() guarantee.Scope { return guarantee.Describe(f.Kind, f.Check).Scope() }

// evident returns when the anomaly showed. One without a time was found at the end of the run.
func (f *Finding) evident() int64 { return cmp.Or(f.At, math.MaxInt64) }

// began returns the earliest time at which the anomaly can have existed.
func (f *Finding) began() int64 { return cmp.Or(f.LastCorrect, f.evident()) }

// Anomalies returns the findings, each followed by its consequences.
func (r *Result) Anomalies() (all []Finding) {
	for _, f := range r.Findings {
		all = append(append(all, f), f.Consequences...)
	}
	return all
}

// Earliest returns the finding itself or that consequence which became evident first.
func (f *Finding) Earliest() *Finding {
	first := f
	for i := range f.Consequences {
		// The time of an outage is the start of a wait, at which nothing need be wrong yet.
		if c := &f.Consequences[i]; c.Exit == f.Exit && c.evident() < first.evident() {
			first = c
		}
	}
	return first
}

// IsLike reports whether another anomaly is of the same kind, and has the same message apart from
// numbers and names. Unlike the names of findings, it ignores the faults that came before.
func (f *Finding) IsLike(other *Finding) bool {
	if f.Kind != other.Kind || f.Exit != other.Exit {
		return false
	}
	if f.Subject != "" {
		return f.Subject == other.Subject
	}
	return f.isOfHistory() || f.Check == other.Check && pattern.OfMessage(f.Message) == pattern.OfMessage(other.Message)
}
