package faultspec

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/nemesis"
)

// Action is what a fault of a live session does.
type Action string

// The actions.
const (
	ClusterFault         Action = ""                      // starts the fault Spec.Plan
	Cut                  Action = "cut"                   // closes the connection without a response
	SerializationFailure Action = "error 40001"           // fails a statement or commit
	AmbiguousCommit      Action = "error 40003"           // reports that the outcome of a commit is unknown
	DropIdle             Action = "drop idle connections" // closes connections outside transactions
	Hold                 Action = "hold connections"      // delays connections until the faults heal: see HoldSpec
	Delay                Action = "delay"                 // keeps one statement or response back for Spec.For
)

// Point is the kind of moment at which a fault is injected.
type Point string

// The points. Only transactions that write or lock have a commit.
const (
	Immediately  Point = ""
	AtStatement  Point = "at statement" // before a query or a change of rows runs
	BeforeCommit Point = "before commit"
	AfterCommit  Point = "after commit" // it has taken effect, and the client does not know yet
	// BeforeResponse is when the response to a statement or commit is about to reach the client.
	BeforeResponse Point = "before response"
	// BetweenRows is when the client has received half of a batch of two or more rows.
	BetweenRows Point = "between rows"
)

// Place is a point of the statements or transactions with one name.
type Place struct {
	Point Point
	Name  string // as in Spec.Of
}

// Spec is a fault of a live session:
//
//	ACTION [POINT N [of "NAME"] [without ddl] [matching "REGEXP"] [except "REGEXP"]]
type Spec struct {
	Action Action
	Plan   string // of a ClusterFault: a line of a plan without its time
	Point  Point
	N      int64 // the fault is injected at the N-th point from now that passes the filter
	Filter Filter
	Hold   HoldSpec
	// Of restricts N to the statements or transactions of one name, such as "UPDATE wallets; INSERT
	// entries #1f03c2". The digest may be omitted.
	Of string
	// For is the length of a Delay.
	For time.Duration
	// Cluster is the parsed form of Plan, or nil if only the text is known. See OnCluster.
	Cluster *nemesis.Fault
}

// MaxDelay limits Spec.For.
const MaxDelay = 24 * time.Hour

// OnCluster returns the Spec that starts a fault of the nemesis. It ignores the fault's trigger.
func OnCluster(f nemesis.Fault) Spec {
	f.At = nemesis.Trigger{}
	return Spec{Cluster: &f, Plan: strings.TrimPrefix(f.String(), "at "+f.At.String()+" ")}
}

// Points returns the points at which an action can be injected.
func (a Action) Points() []Point {
	switch a {
	case ClusterFault, DropIdle:
		return []Point{Immediately, AtStatement, BeforeCommit, AfterCommit, BeforeResponse, BetweenRows}
	case Cut:
		return []Point{BeforeCommit, AfterCommit, AtStatement, BeforeResponse, BetweenRows}
	case SerializationFailure:
		return []Point{AtStatement, BeforeCommit}
	case AmbiguousCommit:
		return []Point{AfterCommit, BeforeCommit}
	case Delay:
		return []Point{BeforeResponse, AtStatement, BetweenRows}
	case Hold:
		return []Point{Immediately}
	}
	return nil
}

// AtCommit reports whether only a transaction that writes or locks reaches the point.
func (p Point) AtCommit() bool { return p == BeforeCommit || p == AfterCommit }

// InResponse reports whether the point is on the way from the server to the client.
func (p Point) InResponse() bool { return p == BeforeResponse || p == BetweenRows }

// NeedsSimulator reports whether the proxy in front of a real server cannot inject the fault.
func (f Spec) NeedsSimulator() bool {
	return f.Action == ClusterFault || f.Action == Delay || f.Point == BetweenRows
}

// Replaces reports whether f is a cut at a commit without a name or a filter. Such a cut replaces an
// earlier one of its kind that is still waiting, which recordings rely on.
func (f Spec) Replaces() bool {
	return f.Action == Cut && f.Point.AtCommit() && f.Of == "" && f.Filter == Filter{}
}

// Additional returns an equivalent fault that replaces no other.
func (f Spec) Additional() Spec {
	if f.Replaces() {
		f.Filter.Match = regexp.MustCompile(".")
	}
	return f
}

// Validate returns an error if the fields do not fit together. It does not check the Plan of a
// ClusterFault, which depends on the topology.
func (f Spec) Validate() error {
	placed := slices.Contains(f.Action.Points(), f.Point) && (f.N > 0) == (f.Point != Immediately)
	planned := (f.Action == ClusterFault) == (f.Plan != "")
	timed := (f.Action == Delay) == (f.For > 0) && f.For <= MaxDelay
	if placed && planned && timed {
		return nil
	}
	return fmt.Errorf("%q is not a fault: write %s", f, cmp.Or(f.Action.usage(), `a fault such as "crash n1 for 5s after commit 3"`))
}

// usage returns examples of the faults that start with the action's first word, or "" if that word
// is left to the nemesis.
func (a Action) usage() string {
	switch verb, _, _ := strings.Cut(string(a), " "); verb {
	case "cut":
		return `"cut after commit 3", "cut before commit 3", "cut at statement 3", "cut before response 3" or "cut between rows 3"`
	case "error":
		return `"error 40001 at statement 3", "error 40001 before commit 3", "error 40003 before commit 3" or "error 40003 after commit 3"`
	case "drop":
		return `"drop idle connections" or "drop idle connections after commit 3"`
	case "delay":
		return `"delay for 5s at statement 3", "delay for 5s before response 3" or "delay for 5s between rows 3", with at most 24h`
	}
	return ""
}

// Filter selects statements, and commits by the statements of their transactions. The zero Filter
// selects all.
type Filter struct {
	WithoutDDL bool           // no statement may change the schema
	Match      *regexp.Regexp // some statement must match; nil: no condition
	Except     *regexp.Regexp // no statement may match; nil: no condition
}

// String returns the text that Parse reads back.
func (f Spec) String() string {
	text := string(f.Action) + f.Plan + f.Hold.clauses()
	if f.For != 0 {
		text += " for " + f.For.String()
	}
	if f.Point != Immediately {
		text += fmt.Sprintf(" %s %d", f.Point, f.N)
	}
	if f.Of != "" {
		text += " of " + strconv.Quote(f.Of)
	}
	if f.Filter.WithoutDDL {
		text += " without ddl"
	}
	if re := f.Filter.Match; re != nil {
		text += " matching " + strconv.Quote(re.String())
	}
	if re := f.Filter.Except; re != nil {
		text += " except " + strconv.Quote(re.String())
	}
	return text
}

var pointPattern = regexp.MustCompile(`\s(at\s+statement|before\s+commit|after\s+commit|before\s+response|between\s+rows)\b\s*(\S*)`)

// Parse parses a fault of a live session. It does not check the Plan of a ClusterFault, which
// depends on the topology.
func Parse(text string) (Spec, error) {
	var f Spec
	if strings.ContainsAny(strings.TrimSpace(text), "\r\n") {
		return f, fmt.Errorf("%q: a fault must be on one line", text)
	}
	if m := holdPattern.FindStringSubmatch(strings.TrimSpace(text)); m != nil {
		return parseHold(m)
	}
	action := text
	if m := pointPattern.FindStringSubmatchIndex(text); m != nil {
		action, f.Point = text[:m[0]], Point(singleSpaced(text[m[2]:m[3]]))
		var err error
		if f.N, err = strconv.ParseInt(text[m[4]:m[5]], 10, 64); err != nil || f.N < 1 {
			return f, fmt.Errorf("%q: %q must be followed by a number from 1 up, counted from now", text, f.Point)
		}
		var rest string
		if f.Of, rest, err = parseName(text[m[1]:]); err == nil {
			f.Filter, err = parseFilter(rest)
		}
		if err != nil {
			return f, fmt.Errorf("%q: %w", text, err)
		}
	}
	f.Action = Action(singleSpaced(action))
	if f.Action.usage() == "" {
		f.Action, f.Plan = ClusterFault, strings.TrimSpace(action)
	}
	if length, ok := strings.CutPrefix(string(f.Action), "delay for "); ok {
		if d, err := time.ParseDuration(length); err == nil { // otherwise Validate rejects the action
			f.Action, f.For = Delay, d
		}
	}
	return f, f.Validate()
}

func singleSpaced(s string) string { return strings.Join(strings.Fields(s), " ") }

// parseName parses the optional clause of "NAME" at the start of text.
func parseName(text string) (name, rest string, err error) {
	rest, ok := strings.CutPrefix(strings.TrimSpace(text), "of")
	if !ok {
		return "", text, nil
	}
	rest = strings.TrimSpace(rest)
	quoted, _ := strconv.QuotedPrefix(rest)
	if name, _ = strconv.Unquote(quoted); name == "" {
		return "", "", errors.New(`of must be followed by a name in double quotes, such as "UPDATE wallets; INSERT entries"`)
	}
	return name, rest[len(quoted):], nil
}

func parseFilter(text string) (Filter, error) {
	var f Filter
	text, f.WithoutDDL = strings.CutPrefix(strings.TrimSpace(text), "without ddl")
	for _, clause := range []struct {
		keyword string
		re      **regexp.Regexp
	}{{"matching", &f.Match}, {"except", &f.Except}} {
		rest, ok := strings.CutPrefix(strings.TrimSpace(text), clause.keyword)
		if !ok {
			continue
		}
		rest = strings.TrimSpace(rest)
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			return f, fmt.Errorf("%s must be followed by a regular expression in double quotes, with backslashes doubled", clause.keyword)
		}
		pattern, _ := strconv.Unquote(quoted) // QuotedPrefix has validated it
		if *clause.re, err = regexp.Compile(pattern); err != nil {
			return f, err
		}
		text = rest[len(quoted):]
	}
	if text = strings.TrimSpace(text); text != "" {
		return f, fmt.Errorf(`unexpected %q: the number may be followed by of "NAME", without ddl, matching "REGEXP" and except "REGEXP", in this order`, text)
	}
	return f, nil
}
