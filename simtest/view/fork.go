package view

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

// maxFutures limits the forks of one server.
const maxFutures = 200

// forkQuery describes how a future differs from its parent.
type forkQuery struct {
	At     time.Duration `json:"at"`
	Seed   uint64        `json:"seed"`   // for the randomness after At; 0: unchanged
	Add    string        `json:"add"`    // a fault; it starts just after At unless it has a trigger
	Remove []int         `json:"remove"` // indexes of faults
}

// future is the stored run, which has ID 0, or a fork.
type future struct {
	ID      int    `json:"id"`
	Parent  int    `json:"parent"`
	Change  string `json:"change"`
	Exit    int    `json:"exit"`
	Outcome string `json:"outcome"`
	Reason  string `json:"reason"`
	Trace   string `json:"trace"`
	Command string `json:"command"`
	// File is the name of a fork's scenario in the folder of forks.
	File string `json:"file,omitempty"`
	// Diverges is the time of the first event that differs from the parent, or nil if none does.
	Diverges *sim.Time `json:"diverges"`
	// Fails is the time of the first violation, or nil if none has a known time.
	Fails *sim.Time `json:"fails"`
	End   sim.Time  `json:"end"`

	request run.Request
}

// newFuture summarizes a finished run. timeOf returns the time of one of its events.
func newFuture(q run.Request, r *run.Result, timeOf func(event uint64) sim.Time) future {
	f := future{request: q, Exit: r.Exit, Outcome: r.Outcome, Reason: output.OneLine(r.Internal), Trace: r.Trace, Command: q.Again(), End: sim.Time(r.Virtual)}
	for _, v := range r.Verdicts {
		if v.Exit() == r.Exit && r.Exit != run.ExitOK {
			f.Reason = cmp.Or(f.Reason, v.Check+": "+output.OneLine(v.Summary))
		}
		isLocatedViolation := v.Verdict == run.WordViolation && v.Event > 0 && !v.Unlocated
		if isLocatedViolation && (f.Fails == nil || timeOf(v.Event) < *f.Fails) {
			f.Fails = new(timeOf(v.Event))
		}
	}
	return f
}

// forkScenario returns the scenario of a fork, and a description of its changes.
func (rec *recording) forkScenario(q forkQuery) (s *spec.Scenario, changes []string, err error) {
	s = rec.outcome.Pin(rec.outcome.Setup.Network)
	if q.At < 0 || sim.Time(q.At) > rec.outcome.End {
		return nil, nil, badRequest("cannot fork at %s: the run ends at %s", sim.Time(q.At), rec.outcome.End)
	}
	if i := slices.IndexFunc(q.Remove, func(i int) bool { return i < 0 || i >= len(s.Faults.Plan) }); i >= 0 {
		return nil, nil, badRequest("there is no fault %d: the plan has %d", q.Remove[i], len(s.Faults.Plan))
	}
	if len(q.Remove) > 0 {
		changes = append(changes, "without "+describeFaults(s.Plan(), q.Remove))
		shrink.RemoveFaults(s, q.Remove...)
	}
	if line := strings.TrimSpace(q.Add); line != "" {
		if !strings.HasPrefix(line, "at ") {
			line = fmt.Sprintf("at T+%v %s", q.At.Truncate(time.Microsecond)+time.Microsecond, line)
		}
		f, err := nemesis.Parse(line)
		if err != nil {
			return nil, nil, badRequest("%v", err)
		}
		end := s.Faults.To
		s.Faults.KeepOriginal()
		if err := s.SetPlan(s.Plan().String() + f.String()); err != nil {
			return nil, nil, badRequest("%v", err.(*spec.Error).Err)
		}
		if changes = append(changes, "with "+describeFault(f)); s.Faults.To > end {
			changes = append(changes, fmt.Sprintf("the fault window extended from T+%s to T+%s", end, s.Faults.To))
		}
	}
	if q.Seed != 0 {
		s.Faults.AddFork(spec.Fork{At: q.At, Seed: q.Seed})
		changes = append(changes, fmt.Sprintf("seed %d from %s", q.Seed, sim.Time(q.At)))
	}
	if len(changes) == 0 {
		return nil, nil, badRequest("the fork changes nothing: choose a seed, or add or remove a fault")
	}
	return s, changes, nil
}

// describeFault returns a fault with its time last, so that it can follow "with" or "without".
func describeFault(f nemesis.Fault) string {
	if f.At.Probe != "" {
		return "the fault " + f.String()
	}
	words := strings.SplitN(f.String(), " ", 3)
	return words[2] + " at " + words[1]
}

// describeFaults returns the text of a single fault, or else the number of faults and their common kind.
func describeFaults(plan *nemesis.Plan, indexes []int) string {
	first := plan.Faults[indexes[0]]
	switch {
	case len(indexes) == 1:
		return describeFault(first.Unmarked())
	case slices.ContainsFunc(indexes, func(i int) bool { return plan.Faults[i].Kind != first.Kind }):
		return checker.Plural(len(indexes), "fault")
	}
	return checker.Plural(len(indexes), first.Kind.String()+" fault")
}

// fork stores the scenario of a fork, executes it from that file, and adds it to the futures.
func (s *server) fork(_ context.Context, parent *session, q forkQuery) (future, error) {
	if len(s.allFutures()) > maxFutures {
		return future{}, badRequest("there are %d forks already: start the viewer again", maxFutures)
	}
	scenario, changes, err := parent.rec.forkScenario(q)
	if err != nil {
		return future{}, err
	}
	request := parent.rec.request
	if request.Scenario, err = s.store(scenario); err != nil {
		return future{}, err
	}
	setup, _, err := s.Runner.Prepare(request)
	if err != nil {
		return future{}, err
	}
	s.pending.Add(1)
	defer s.pending.Add(-1)
	s.processors <- struct{}{}
	defer func() { <-s.processors }()
	f, err := parent.rec.executeFork(request, setup) // it continues if the page is loaded again
	if err != nil {
		return f, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f.ID, f.Parent, f.Change, f.File = len(s.futures), parent.id, strings.Join(changes, ", and "), filepath.Base(request.Scenario)
	s.futures = append(s.futures, f)
	fmt.Fprintf(s.Console.Out, "\nfork %d, %s: %s\n  trace %s\n  %s\n", f.ID, f.Change, s.Console.Paint(f.Exit, f.Outcome), f.Trace, f.Command)
	list, _ := json.Marshal(s.futures) // it has only numbers and strings
	return f, os.WriteFile(filepath.Join(s.forkFolder, forksFile), list, 0o666)
}

// forksFile lists the futures, in the folder of forks.
const forksFile = "forks.json"

// loadForks adds the forks of an earlier viewer. It omits them if the stored run now has another trace, since
// their verdicts would be those of other code.
func (s *server) loadForks() {
	var stored []future
	text, _ := os.ReadFile(filepath.Join(s.forkFolder, forksFile)) // there is none at first
	if json.Unmarshal(text, &stored) != nil || len(stored) == 0 || stored[0].Trace != s.futures[0].Trace {
		return
	}
	for _, f := range stored[1:min(len(stored), maxFutures)] {
		f.ID, f.request = len(s.futures), s.futures[0].request
		f.request.Scenario = filepath.Join(s.forkFolder, filepath.Base(f.File))
		s.futures = append(s.futures, f)
	}
}

// store writes a scenario into the folder of forks. The file is named after its content, so that
// commands printed earlier stay valid.
func (s *server) store(scenario *spec.Scenario) (file string, err error) {
	text := scenario.String()
	file = filepath.Join(s.forkFolder, fmt.Sprintf("%.4x.toml", sha256.Sum256([]byte(text))))
	s.mu.Lock()
	defer s.mu.Unlock()
	if stored, _ := os.ReadFile(file); string(stored) == text { // another request may be reading it
		return file, nil
	}
	return file, cmp.Or(os.MkdirAll(s.forkFolder, 0o777), os.WriteFile(file, []byte(text), 0o666))
}

// executeFork executes and judges a run, and finds where it diverges from the recording.
func (rec *recording) executeFork(q run.Request, setup *harness.Setup) (future, error) {
	r, err := harness.Start(setup, optionsOf(q))
	if err != nil {
		return future{}, err
	}
	defer r.Close()
	var diverges *sim.Time
	times := []sim.Time{0} // by event
	r.AfterEvent = func() bool {
		if uint64(len(times)) <= r.Sim.Events() {
			if times = append(times, r.Sim.Now()); diverges == nil && !rec.matches(r.Sim) {
				diverges = new(min(r.Sim.Now(), rec.timeOf(r.Sim.Events())))
			}
		}
		return false
	}
	r.Work()
	r.Finish()
	f := newFuture(q, harness.Conclude(q, r.Judge(), 0), func(event uint64) sim.Time { return times[min(int(event), len(times)-1)] })
	f.Diverges = diverges
	return f, nil
}
