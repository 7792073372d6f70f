package checker

import (
	"fmt"
	"sort"
	"strings"
)

// Valid is the outcome of a check.
type Valid uint8

const (
	// Unknown: not decided. The zero Valid: what nobody decided is never a pass.
	Unknown Valid = iota
	// OK: decided, and nothing is wrong.
	OK
	// Vacuous: nothing is wrong, but too little happened for that to mean much.
	Vacuous
	// Violation: a promise was broken, and the verdict shows by which operations.
	Violation
)

var validNames = [...]string{Unknown: "unknown", OK: "ok", Vacuous: "vacuous", Violation: "violation"}

// String is the name used in files: ok, violation, unknown, vacuous.
func (v Valid) String() string {
	if int(v) < len(validNames) {
		return validNames[v]
	}
	return fmt.Sprintf("valid(%d)", uint8(v))
}

// ParseValid is the inverse of String.
func ParseValid(s string) (Valid, error) {
	for i, n := range validNames {
		if n == s {
			return Valid(i), nil
		}
	}
	return Unknown, fmt.Errorf("verdict %q is not ok, violation, unknown or vacuous", s)
}

// MarshalText implements encoding.TextMarshaler.
func (v Valid) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (v *Valid) UnmarshalText(b []byte) (err error) {
	*v, err = ParseValid(string(b))
	return err
}

// rank orders outcomes from best to worst: a violation is worse than not knowing,
// which is worse than having tested nothing.
func (v Valid) rank() int {
	switch v {
	case OK:
		return 0
	case Vacuous:
		return 1
	case Violation:
		return 3
	}
	return 2
}

// Count is one number that a verdict rests on.
type Count struct {
	Name string `json:"name"`
	N    int64  `json:"n"`
}

// Label returns the count's name for display. Name itself is stable, since programs look it up.
func (c Count) Label() string {
	switch c.Name {
	case "undone on the way":
		return "rolled-back attempts"
	case "longest in vain (ms)":
		return "longest wait (ms)"
	case "seconds without an excuse":
		return "seconds with progress required"
	case "stretches":
		return "waits"
	case "held against their bounds":
		return "checked against their bounds"
	case "outcomes that reads told":
		return "outcomes resolved by reads"
	case "reads of the past":
		return "historical reads"
	case "stale sightings":
		return "stale reads"
	case "inserts that did not look":
		return "inserts without a read"
	case "longest silence (ms)":
		return "longest time without a response (ms)"
	}
	return c.Name
}

// Measurement is a named value, formatted for display with its unit.
type Measurement struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Verdict is what one check concluded.
type Verdict struct {
	// Check is the name of the check: "register", "porcupine", "witness" …
	Check string `json:"check"`
	Valid Valid  `json:"valid"`
	// Unjudged: there was nothing to hold against the promise, so that ok means no more
	// than that. Unlike a vacuous run this one need not have had anything.
	Unjudged bool `json:"unjudged,omitempty"`
	// InputError is set on a violation whose cause is a mistake in one of the user's files.
	InputError *InputError `json:"input_error,omitempty"`
	// Summary is one line.
	Summary string `json:"summary"`
	// Anomalies are what a violation consists of. Reports name it after the first. If a check
	// lists none, its name implies the kind. A pass lists those that it has seen and tolerated.
	Anomalies []Anomaly `json:"anomalies,omitempty"`
	// Remarks say what the check has not judged, or has merely noticed. Settle applies them.
	Remarks Remarks `json:"-"`
	// Headline is set by a check whose purpose is to measure. A report shows it as a figure.
	Headline *Measurement `json:"headline,omitempty"`
	// Counts say how much the verdict rests on, in a fixed order.
	Counts []Count `json:"counts,omitempty"`
	// Details explain: paragraphs of plain text, the first violation first.
	Details []string `json:"details,omitempty"`
	// Event is the number of the event, in the run's trace, in which the state first became
	// wrong, or was first seen to be; 0: not known.
	Event uint64 `json:"event,omitempty"`
	// Since is from when on it was wrong, in virtual ns, where a time is known and no event.
	Since int64 `json:"since_ns,omitempty"`
	// Until is when an outage that began at Since ended, or 0 if that is not known.
	Until int64 `json:"until_ns,omitempty"`
	// LastCorrect is when a check that takes samples last saw a correct state, in virtual ns. The
	// violation began at some time after that. It is 0 for other checks.
	LastCorrect int64 `json:"last_correct_ns,omitempty"`
	// Evidence distinguishes a violation from others with the same summary and another cause, such as
	// "after a power loss". It has no times, numbers or names of nodes.
	Evidence string `json:"evidence,omitempty"`
	// Nodes are those whose state is wrong, if the check knows.
	Nodes []string `json:"nodes,omitempty"`
	// Ops are the ids of the operations that prove a violation.
	Ops []int `json:"ops,omitempty"`
	// WrongOps are those of the first example whose results are wrong, if the check distinguishes
	// them from the operations that are only context.
	WrongOps []int `json:"-"`
	// Waits describes, for a liveness violation, what the tasks involved wait for and who holds it.
	Waits string `json:"waits,omitempty"`
	// Figures are examples of a violation, the one to begin with first.
	Figures []Figure `json:"figures,omitempty"`
	// Confirmed says which evidence somebody other than the check has confirmed;
	// empty when nobody did.
	Confirmed string `json:"confirmed,omitempty"`
	// Sensitivity describes what a passing check of a history could have found; nil for other verdicts.
	Sensitivity *Sensitivity `json:"sensitivity,omitempty"`
	// Consistency is set by the checks of a consistency model.
	Consistency *Consistency `json:"consistency,omitempty"`
	// Survivals has an entry for each write whose loss a passing check would have reported. It
	// reaches from the write's acknowledgment to the start of the last read that confirmed it.
	Survivals []Window `json:"-"`
	// Failovers are the faults that a check of failover has judged.
	Failovers []Failover `json:"-"`
	// Certificate is the evidence of a pass: the ids of the operations in a serial
	// order that explains what each saw. Nil when there is none to give.
	Certificate []int `json:"-"`
}

// Worst is the worst outcome among verdicts. Nothing judged is Vacuous.
func Worst(vs ...Verdict) Valid {
	if len(vs) == 0 {
		return Vacuous
	}
	w := OK
	for _, v := range vs {
		if v.Valid.rank() > w.rank() {
			w = v.Valid
		}
	}
	return w
}

// InputError is a mistake in a user's file that shows only during a run.
type InputError struct {
	File   string `json:"file"`
	Line   int    `json:"line"`
	What   string `json:"what"`
	Remedy string `json:"remedy"`
}

// NotJudged is what stands for the outcome of a verdict that is Unjudged.
const NotJudged = "not judged"

// Word is the outcome for people.
func (v Verdict) Word() string {
	if v.Unjudged {
		return NotJudged
	}
	return v.Valid.String()
}

// String returns the outcome and summary, followed by the counts, remarks and details.
func (v Verdict) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%-9s %s: %s\n", v.Word(), v.Check, v.Summary)
	for i, c := range v.Counts {
		if i == 0 {
			b.WriteString("          ")
		} else {
			b.WriteString(", ")
		}
		fmt.Fprintf(&b, "%s %d", c.Label(), c.N)
	}
	if len(v.Counts) > 0 {
		b.WriteByte('\n')
	}
	if v.Confirmed != "" {
		fmt.Fprintf(&b, "          confirmed: %s\n", v.Confirmed)
	}
	for _, r := range v.Remarks {
		fmt.Fprintf(&b, "          remark: %s\n", r.Text)
	}
	for _, d := range v.Details {
		b.WriteString("    " + strings.ReplaceAll(d, "\n", "\n    ") + "\n")
	}
	return b.String()
}

// Count returns a named count of a verdict, 0 when it has none.
func (v Verdict) Count(name string) int64 {
	for _, c := range v.Counts {
		if c.Name == name {
			return c.N
		}
	}
	return 0
}

// maxDetails bounds the explanations of one verdict; what is left out is counted.
const maxDetails = 8

// problem is one thing found wrong, before it becomes part of a verdict.
type problem struct {
	when int64 // the virtual time at which it became evident
	key  string
	text string
	ops  []int
	// wrongOps are those of ops whose results are wrong, if that is known.
	wrongOps []int
	// kind is empty if the problem is none of the known anomalies.
	kind AnomalyKind
}

// report turns problems into the anomalies, details and witnesses of a verdict. It orders them by
// the time at which each became evident, and makes the first the verdict's figure.
func (v *Verdict) report(ps []problem) {
	sort.SliceStable(ps, func(i, j int) bool {
		a, b := &ps[i], &ps[j]
		if a.when != b.when {
			return a.when < b.when
		}
		if a.key != b.key {
			return a.key < b.key
		}
		return a.text < b.text
	})
	if len(ps) > 0 {
		v.WrongOps = ps[0].wrongOps
	}
	for _, p := range ps {
		if p.kind != "" {
			v.AddAnomaly(p.kind, p.when)
		}
	}
	seen := map[int]bool{}
	var figures []Figure
	for i, p := range ps {
		if i == maxDetails {
			v.Details = append(v.Details, fmt.Sprintf("%d further problems are not shown.", len(ps)-i))
			break
		}
		v.Details = append(v.Details, p.text)
		if len(p.ops) > 0 {
			caption, _, _ := strings.Cut(p.text, "\n")
			figures = append(figures, Figure{Name: v.Check, Caption: caption, Ops: p.ops})
		}
		for _, id := range p.ops {
			if !seen[id] {
				seen[id] = true
				v.Ops = append(v.Ops, id)
			}
		}
	}
	if len(figures) > 0 {
		v.Illustrate(figures[:1])
	}
}

// plural prints a number with its noun: "1 key", "3 keys".
func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
