package program

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// The Antithesis SDK writes its events as JSON lines to the file that sdkOutputVariable names.
const (
	sdkOutputVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"
	sdkOutputDevice   = "/dev/antithesis"
	// maxShownDetails limits the details of an assertion in a verdict, in bytes.
	maxShownDetails = 2000
)

// assertions collects the Antithesis assertions of all programs of a run.
type assertions struct {
	byMessage map[string]*assertion
	failures  []assertionFailure // the first of each assertion
	remarks   checker.Remarks    // see build.AssertionCaveats
}

type assertion struct {
	goal      bool // Always, Sometimes or Reachable: it must hold in some run of a sweep
	always    bool
	held      bool
	violated  bool
	evaluated bool
	// muted is set once a Sometimes with this message was false. The SDK reports only the first false
	// condition of a message, so it would omit that of an Always.
	muted bool
}

type assertionFailure struct {
	summary, details string
	event            uint64
}

// sdkAssertion is the event that the SDK writes when an assertion first holds, and when it first fails.
type sdkAssertion struct {
	Type        string `json:"assert_type"` // always, sometimes or reachability
	DisplayType string `json:"display_type"`
	Message     string
	Hit         bool // false: the event only declares the assertion
	MustHit     bool `json:"must_hit"`
	Condition   bool
	Details     json.RawMessage
	Location    struct {
		File string
		Line int `json:"begin_line"`
	}
}

// attach directs the SDK of one process to the collector. The goals and caveats of its source
// count only once the SDK has written something, since a build tag can turn it off.
func (a *assertions) attach(e env.Env, c *guest.Config, p *compiled) {
	declared := p.assertions
	name := sdkOutputDevice
	if i := slices.IndexFunc(c.Env, func(v string) bool { return strings.HasPrefix(v, sdkOutputVariable+"=") }); i >= 0 {
		name = path.Join("/", c.Env[i][len(sdkOutputVariable)+1:])
	} else {
		c.Env = append(c.Env, sdkOutputVariable+"="+name)
	}
	var pending []byte
	if c.Taps == nil {
		c.Taps = map[string]func([]byte){}
	}
	c.Taps[name] = func(text []byte) {
		for _, d := range declared {
			state := a.named(d.Message)
			state.goal, state.always = true, state.always || d.Always
		}
		a.remarks.Add(checker.UncheckedAssertion, p.assertionCaveats...)
		declared, pending = nil, append(pending, text...)
		for {
			line, rest, complete := bytes.Cut(pending, []byte("\n"))
			if !complete {
				return
			}
			a.event(e, line, name == sdkOutputDevice)
			pending = rest
		}
	}
}

func (a *assertions) named(message string) *assertion {
	if a.byMessage[message] == nil {
		a.byMessage[message] = &assertion{}
	}
	return a.byMessage[message]
}

// event takes one line of the SDK. If log is set, events of the life cycle go to the program's log.
func (a *assertions) event(e env.Env, line []byte, log bool) {
	var v struct {
		Assert   *sdkAssertion   `json:"antithesis_assert"`
		Version  json.RawMessage `json:"antithesis_sdk"`
		Guidance json.RawMessage `json:"antithesis_guidance"`
	}
	if err := json.Unmarshal(line, &v); err != nil {
		world.ReportGuestFailure(e, fmt.Sprintf("an invalid event in the file of %s: %s: %v", sdkOutputVariable, firstLine(string(line)), err), "")
		return
	}
	s := v.Assert
	if s == nil {
		if log && v.Version == nil && v.Guidance == nil {
			world.Write(e, append(slices.Clone(line), '\n'))
		}
		return
	}
	state := a.named(s.Message)
	// AlwaysOrUnreachable and Unreachable are the assertions that need not be reached.
	state.goal, state.evaluated = state.goal || s.MustHit || s.Type == "sometimes", state.evaluated || s.Hit
	state.always = state.always || s.Type == "always" && s.MustHit
	// An Always meets its goal by being evaluated. If it is false, the run fails instead.
	state.held = state.held || s.Hit && (s.Condition || s.Type == "always")
	switch {
	case !s.Hit, s.Type == "reachability" && s.MustHit:
	case s.Type == "sometimes":
		state.muted = state.muted || !s.Condition
	case (!s.Condition || s.Type == "reachability") && !state.violated:
		state.violated = true
		sim := world.Simulation(e)
		f := assertionFailure{event: sim.Events(), summary: fmt.Sprintf("%s %s: %s(%q) failed at %s:%d",
			sim.Now(), e.Name(), cmp.Or(s.DisplayType, s.Type), s.Message, path.Base(s.Location.File), s.Location.Line)}
		if text := string(s.Details); text != "" && text != "null" && text != "{}" {
			f.details = fmt.Sprintf("\n  details: %.*s", maxShownDetails, text)
		}
		a.failures = append(a.failures, f)
	}
}

// verdicts returns the result of the check "assertions", or nothing if the programs have none.
// It is unknown if the SDK may have omitted a failure.
func (a *assertions) verdicts() []checker.Verdict {
	if len(a.byMessage) == 0 {
		return nil
	}
	evaluated := int64(0)
	for _, state := range a.byMessage { //determinism:ok it only counts
		if state.evaluated {
			evaluated++
		}
	}
	v := checker.Verdict{
		Check: "assertions", Valid: checker.OK, Summary: fmt.Sprintf("%d assertions were evaluated, and no Always or Unreachable failed", evaluated),
		Counts: []checker.Count{{Name: "assertions evaluated", N: evaluated}},
	}
	for _, message := range sortedKeys(a.byMessage) {
		if state := a.byMessage[message]; state.always && state.muted {
			v.Valid = checker.Unknown
			v.Summary = fmt.Sprintf("a false Sometimes hides any failure of the Always with the same message, %q: give each its own message", message)
		}
	}
	for i, f := range a.failures {
		if i == 0 {
			v.Valid, v.Summary, v.Event = checker.Violation, f.summary, f.event
		}
		v.Details = append(v.Details, f.summary+f.details)
	}
	return []checker.Verdict{v}
}

func (a *assertions) goals() (goals []run.EventCount) {
	for _, message := range slices.Sorted(maps.Keys(a.byMessage)) {
		if state := a.byMessage[message]; state.goal {
			goal := run.EventCount{Kind: fmt.Sprintf("%q", message), Wanted: true, Always: state.always}
			if state.held {
				goal.Count = 1
			}
			goals = append(goals, goal)
		}
	}
	return goals
}
