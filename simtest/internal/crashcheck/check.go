package crashcheck

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/simtest/internal/crashfs"
	"simulacrum/simtest/internal/crashwire"
	"simulacrum/simtest/internal/guest"
)

const (
	defaultSchedules = 4
	defaultStates    = 1500

	// A process hangs if it needs hangFactor times the events of one without a crash, and minEvents more.
	// An event is a wait, a sync, or 100 µs of counted computation.
	hangFactor, minEvents = 10, 10_000
	// maxEvents limits the processes without a crash.
	maxEvents = 1_000_000
	// maxLoops is the number of processes that may reach the event limit. Each takes seconds, so one
	// more ends the search and the reduction.
	maxLoops  = 4
	maxCauses = 12
	maxNotes  = 10
)

// checker runs one call of package crash.
type checker struct {
	Target
	call   crashwire.Call
	rand   *rand.Rand
	series guest.Series
	linux  linuxSide

	initial    state
	runs       []*process // of the workload, without faults; all differ
	eventLimit uint64
	loops      int

	grown           []*process // the runs of larger workloads that get crashes
	grownEventLimit uint64
	sizes           workloadSizes
	edges           map[edge]int // how often each has got crashes
	code            *executedCode
	recordedBytes   int // by all processes
	recoveryFaults  faultTable

	tiers      []*tier
	tried      map[stateKey]bool
	equal      int // states that were skipped
	recoveries []*recovery
	keptBytes  int // of the recordings in recoveries
	causes     []*cause
	notes      []string
}

// Check runs a crash test.
func Check(t Target, call crashwire.Call) crashwire.Result {
	call.Schedules = cmp.Or(call.Schedules, defaultSchedules)
	call.States = cmp.Or(call.States, defaultStates)
	c := &checker{Target: t, call: call, rand: rand.New(rand.NewPCG(call.Seed, 0)), eventLimit: maxEvents, tried: map[stateKey]bool{}}
	c.edges = map[edge]int{}
	c.code = newExecutedCode()
	c.recoveryFaults = faultTable{}
	defer c.series.Close()
	defer c.linux.close()
	result := c.record()
	if result.Verdict == crashwire.Passed && call.Grows {
		result = c.grow()
	}
	if result.Verdict == crashwire.Passed {
		c.search()
		result = c.report()
	}
	result.Text += c.substitutesText()
	for _, omission := range t.Omissions {
		c.note("in the simulator, " + omission)
	}
	for _, note := range c.notes {
		result.Text += "\nnote: " + note
	}
	return result
}

func (c *checker) builtIn() bool { return c.call.Operations > 0 }

// weakest returns the file system with the fewest guarantees that the store must handle.
func (c *checker) weakest() crashfs.FileSystem {
	if c.call.OnlyExt4 {
		return crashfs.Ext4
	}
	return crashfs.POSIX
}

func (c *checker) note(text string) {
	if len(c.notes) >= maxNotes && !slices.Contains(c.notes, text) {
		text = "more notes are left out"
	}
	if !slices.Contains(c.notes, text) {
		c.notes = append(c.notes, text)
	}
}

func (c *checker) outOfTime() bool { return !c.Deadline.IsZero() && time.Now().After(c.Deadline) }

// exhausted reports whether no more states may be tried.
func (c *checker) exhausted() bool { return c.outOfTime() || c.loops > maxLoops && len(c.causes) > 0 }

func resultf(v crashwire.Verdict, format string, args ...any) crashwire.Result {
	return crashwire.Result{Verdict: v, Text: fmt.Sprintf(format, args...)}
}

// record runs each schedule and two restarts without a crash. It passes if crashes can be tested.
func (c *checker) record() crashwire.Result {
	setup := c.run(&process{
		request: crashwire.Request{Call: c.call.Key(), Role: crashwire.Setup, Seed: c.call.Seed},
		history: crashfs.NewHistory(crashfs.NewTree(crashwire.DataDir)),
	})
	if r := judgeUncrashed(setup); r.Verdict != crashwire.Passed {
		return c.recheckUncrashed(setup, r)
	}
	c.initial = setup.end()
	steps := make([]crashwire.Step, c.call.Operations)
	for i := range steps {
		steps[i].Number = i
	}
	var events uint64
	for range c.call.Schedules {
		work := c.work(c.rand.Uint64()>>32, steps)
		p := work
		for _, role := range []crashwire.Role{crashwire.Work, crashwire.Recover, crashwire.Verify} {
			if role != crashwire.Work {
				p = c.start(p.end(), role)
			}
			if r := judgeUncrashed(p); r.Verdict != crashwire.Passed {
				return c.recheckUncrashed(p, r)
			}
			events = max(events, p.events)
		}
		if !slices.ContainsFunc(c.runs, func(o *process) bool { return o.history.SameOps(work.history) }) {
			c.runs = append(c.runs, work)
			c.addEdges(work)
		}
	}
	c.eventLimit = hangFactor*events + minEvents
	return c.judgeSensitivity(c.runs[0])
}

// judgeUncrashed returns the verdict on a process that has met no crash or fault.
func judgeUncrashed(p *process) crashwire.Result {
	switch {
	case !p.started:
		return resultf(crashwire.Unknown, "in the simulator, the test does not reach this call. It must make the same calls under the same name in each run:\n%s", p.message)
	case len(p.untracked) > 0:
		return resultf(crashwire.Unknown, "crashes affect only the given folder, and these files were written outside of it: %s. Create them in the folder",
			strings.Join(p.untracked[:min(len(p.untracked), maxNotes)], ", "))
	case p.message != "" && p.limited:
		return resultf(crashwire.Unknown, "%s fails at a limit of the simulator: %s", p.stage(), p.message)
	case p.message != "" && p.request.Round == 0:
		return resultf(crashwire.Failed, "%s fails without any crash: %s", p.stage(), p.message)
	case p.message != "":
		return resultf(crashwire.Failed, "%s fails without any crash: %s\nA new process verifies the folder and works in it again, and a third one verifies it. They share no memory.",
			p.stage(), p.message)
	}
	return crashwire.Result{Verdict: crashwire.Passed}
}

// judgeSensitivity passes if a loss of the workload's data would fail the test.
func (c *checker) judgeSensitivity(work *process) crashwire.Result {
	acks := slices.DeleteFunc(c.crashPoints(work), func(s state) bool { return work.event(s.point-1).Kind != crashwire.Ack })
	rejects := func(tree *crashfs.Tree) bool {
		return slices.ContainsFunc(acks, func(s state) bool {
			return c.run(&process{from: s, request: s.nextRequest(crashwire.Verify), history: crashfs.NewHistory(tree)}).message != ""
		})
	}
	initial := c.initial.tree()
	switch {
	case len(acks) == 0:
		return resultf(crashwire.Vacuous, "nothing was acknowledged: call Process.Ack after each change that must survive")
	case !slices.ContainsFunc(c.crashPoints(work), func(s state) bool { return s.tree().Digest() != initial.Digest() }):
		return resultf(crashwire.Vacuous, "the workload leaves the folder as it was: keep the store's files in the given folder")
	case c.builtIn() || rejects(initial):
	case !rejects(crashfs.NewTree(crashwire.DataDir)):
		return resultf(crashwire.Vacuous, "verify accepts an empty folder after each acknowledgement: compare the store with Process.Acked, or with the data of Options.Setup")
	default:
		c.note("not tested: durability, since verify accepts the loss of all changes")
	}
	return crashwire.Result{Verdict: crashwire.Passed}
}

// failure is a state from which the store does not recover or continue.
type failure struct {
	outcome
	entry crashwire.Role // of the first process after the crash
}

// try runs the processes that follow a state. It returns the first of them, and their failure or nil.
func (c *checker) try(s state) (*process, *failure) {
	recovery, f := c.tryRole(s, crashwire.Recover)
	// A real restart works in the process that has repaired the files. The user's verify has closed
	// the store in between, which hides a wrong state in memory.
	if f == nil && !c.builtIn() && recovery.recoveryEnd() > recovery.first {
		if repaired := (state{by: recovery, point: recovery.recoveryEnd()}); repaired.tree().Digest() != s.tree().Digest() {
			_, f = c.tryRole(s, crashwire.Work)
		}
	}
	return recovery, f
}

// tryRole runs a process with a role after a state, and then one that verifies its work if it has not.
func (c *checker) tryRole(s state, role crashwire.Role) (*process, *failure) {
	if s.failsBeforeCrash() {
		return s.by, &failure{s.by.outcome, role}
	}
	first := c.start(s, role)
	last := first
	if first.message == "" && !first.restarted {
		last = c.start(first.end(), crashwire.Verify)
	}
	if last.message == "" {
		return first, nil
	}
	return first, &failure{last.outcome, role}
}

// visit tries a state of the search, unless an equal one was tried.
func (c *checker) visit(s state) {
	key := s.key()
	// A model may permit more after a power loss than after a kill, but never less.
	if c.tried[key] || c.tried[stateKey{key.files, key.journal, false, key.wrongData}] {
		c.equal++
		return
	}
	recovery, f := c.try(s)
	c.tried[key] = true
	switch {
	case f != nil:
		c.addFailure(s, f)
	case s.getsSecondCrashes():
		c.addRecovery(recovery)
	}
}
