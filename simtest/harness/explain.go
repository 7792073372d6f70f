package harness

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"simulacrum/checker"
	"simulacrum/sim"
)

// Explain sets the Event of each violation: the event in which the state first became wrong, as far
// as that is known. It returns an error if it executed the run again and got another trace.
func (o *Outcome) Explain() error {
	var err error
	if o.Reporter != nil {
		err = o.Reporter.Explain(o)
	}
	for i := range o.Verdicts {
		if v := &o.Verdicts[i]; v.Valid == checker.Violation && v.Event == 0 {
			if slices.Contains(o.livenessChecks(), v.Check) && len(v.Ops) == 0 {
				if op := o.stalledOperation(v); op != nil {
					v.WrongOps = []int{op.ID}
				}
			}
			if v.Event = o.EventOf(v); v.Event == 0 {
				v.Event, o.unlocated = cmp.Or(o.StoppedAt, o.Events), append(o.unlocated, v.Check)
			}
		}
	}
	return err
}

func (o *Outcome) livenessChecks() []string {
	if o.Setup == nil { // the caller has built the outcome
		return nil
	}
	return o.Setup.LivenessChecks
}

// ExampleOps returns the ids of the operations in a violation's first example.
func ExampleOps(v *checker.Verdict) []int {
	if len(v.Figures) > 0 {
		return v.Figures[0].Ops
	}
	return v.Ops
}

var eventCitation = regexp.MustCompile(`\(event (\d+)\)`)

// CitedEvent returns the earlier event that a violation contradicts, which its summary cites as
// "(event 123)". It returns 0 if there is none.
func CitedEvent(v *checker.Verdict) (event uint64) {
	if m := eventCitation.FindStringSubmatch(v.Summary); m != nil {
		event, _ = strconv.ParseUint(m[1], 10, 64)
	}
	return event
}

// EventOf returns the event in which a violation first became visible to a client: the wrong
// response, the one that completes its example, or that of the first request after the violation
// began. An operation without a response is represented by its call. EventOf returns 0 if the
// verdict names neither operations nor a time.
func (o *Outcome) EventOf(v *checker.Verdict) uint64 {
	var answer, call uint64
	ops := v.WrongOps
	if len(ops) == 0 {
		ops = ExampleOps(v)
	}
	for _, id := range ops {
		if id >= 0 && id < len(o.Moments) {
			answer, call = max(answer, o.Moments[id].Answer), max(call, o.Moments[id].Call)
		}
	}
	for i := 0; answer == 0 && v.Since > 0 && i < len(o.History.Ops); i++ {
		if op := &o.History.Ops[i]; op.Call >= v.Since && op.ID < len(o.Moments) {
			answer = cmp.Or(o.Moments[op.ID].Answer, o.Moments[op.ID].Call)
		}
	}
	return cmp.Or(answer, call)
}

// Repeat executes the run again with other options, and returns it finished and closed. prepare, if
// not nil, is called before the first event. Repeat returns an error if the trace differs from that
// of the outcome as far as it goes.
func (o *Outcome) Repeat(opt Options, prepare func(*Run)) (*Run, error) {
	opt.OnLog = nil
	return o.repeat(opt, prepare)
}

// repeat is Repeat with the OnLog of the options.
func (o *Outcome) repeat(opt Options, prepare func(*Run)) (*Run, error) {
	opt.BreakAt = 0
	r, err := Start(o.Setup, opt)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if prepare != nil {
		prepare(r)
	}
	r.Work()
	r.Finish()
	for i, sum := range r.Sim.Checkpoints() {
		if i >= len(o.Checkpoints) || sum != o.Checkpoints[i] {
			return nil, fmt.Errorf("the run diverged when it was repeated, before event %d", uint64(i+1)*sim.CheckpointEvery())
		}
	}
	return r, nil
}
