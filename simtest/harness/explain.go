package harness

import (
	"cmp"
	"fmt"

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
			v.Event = o.eventOf(v)
		}
	}
	return err
}

// eventOf returns the event in which a violation first became visible: the answer that completes
// its example, or that of the first request after the violation began.
func (o *Outcome) eventOf(v *checker.Verdict) (event uint64) {
	ops := v.Ops
	if len(v.Figures) > 0 {
		ops = v.Figures[0].Ops
	}
	for _, id := range ops {
		if id >= 0 && id < len(o.Moments) {
			event = max(event, o.Moments[id].Answer)
		}
	}
	for i := 0; event == 0 && v.Since > 0 && i < len(o.History.Ops); i++ {
		if op := &o.History.Ops[i]; op.Call >= v.Since && op.ID < len(o.Moments) {
			event = cmp.Or(o.Moments[op.ID].Answer, o.Moments[op.ID].Call)
		}
	}
	return cmp.Or(event, o.StoppedAt, o.Events)
}

// Repeat executes the run again with other options, and returns it finished and closed. prepare, if
// not nil, is called before the first event. Repeat returns an error if the trace differs from that
// of the outcome as far as it goes.
func (o *Outcome) Repeat(opt Options, prepare func(*Run)) (*Run, error) {
	opt.OnLog = nil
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
