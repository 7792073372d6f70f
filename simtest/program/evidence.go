package program

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// The checks that doubts refer to.
const (
	panicsCheck     = "panics"
	goroutinesCheck = "goroutines"
	// exitCheck is the check by which simulate test stores a test binary that failed outside of its tests.
	exitCheck = "exit"
)

// addDoubt records a doubt, unless the run has one with that name.
func (m *monitor) addDoubt(d run.Doubt) {
	if !slices.ContainsFunc(m.doubts, func(other run.Doubt) bool { return other.Name == d.Name }) {
		m.doubts = append(m.doubts, d)
	}
}

// remark records a doubt, and its text as a remark.
func (m *monitor) remark(topic checker.Topic, d run.Doubt) {
	m.addDoubt(d)
	m.remarks.Add(topic, d.Text)
}

// noteUnknownReply records the first reply that the scenario does not explain.
func (m *monitor) noteUnknownReply(reply *unknownReplyError) {
	if m.unknownReply == "" {
		m.unknownReply = fmt.Sprintf("a request to %s was answered with %q, which may or may not mean that it took effect", map[bool]string{false: "write", true: "swap"}[reply.f == history.CAS], firstLine(reply.line))
		m.remarks.Add(checker.UnknownReply, m.unknownReply)
	}
}

// UnknownReply implements simtest.Monitor.
func (m *monitor) UnknownReply() string { return m.unknownReply }

// Doubts returns the doubts of the run. Package simtest calls it after Conclude.
func (m *monitor) Doubts() []run.Doubt { return m.doubts }

// programEvidence is what the processes of one program have done in a run.
type programEvidence struct {
	spec     *Program
	listened bool // on one of spec.Ports
	upgrades int  // the index of the latest version that has started
}

// recordStart records that a node starts a program, and returns the evidence of that program.
func (m *monitor) recordStart(e env.Env, p *Program) *programEvidence {
	if m.programs[p.Name] == nil {
		m.programs[p.Name] = &programEvidence{spec: p}
	}
	evidence := m.programs[p.Name]
	_, version := world.Role(e)
	evidence.upgrades = max(evidence.upgrades, version)
	return evidence
}

// bound implements guest.Config.Bound.
func (p *programEvidence) bound(port uint16) {
	p.listened = p.listened || slices.Contains(p.spec.Ports, port)
}

// ofStart returns the evidence that a program without clients has got through its start.
func (p *programEvidence) ofStart() run.Evidence {
	const never = "the program never listened on any of its ports"
	switch {
	case !p.listened && p.spec.Ready != "":
		return run.NotThisRun(never, "-stacks shows what it waits for")
	case !p.listened:
		return run.Evidence{Status: run.StatusPartlyMet, Text: never, Remedy: "remove ports if it is not a server"}
	case p.spec.Ready != "":
		return run.Evidence{Status: run.StatusPartlyMet, Text: "the program listened, but only clients send the request of ready", Remedy: "add [client], or remove ready"}
	}
	return run.Met("the program listened")
}

// ofUpgrades returns the evidence that the last version has run, which some run of a sweep must have.
// If the seeds draw faults, a small sweep can lack an upgrade by chance.
func (p *programEvidence) ofUpgrades(drawsFaults bool) run.Evidence {
	last := len(p.spec.Upgrades)
	if p.upgrades == last {
		return run.Met("a node ran the last version")
	}
	e := run.NotThisRun(fmt.Sprintf("no node ran version %d", last+1), "add an upgrade to the plan, or run more seeds with the family process")
	e.Rare = drawsFaults
	return e
}

// Conclude judges the processes that still run, and records the evidence, doubts and remarks of the
// programs. Package simtest calls it before Verdicts.
func (m *monitor) Conclude(o *harness.Outcome) {
	for _, machine := range sortedKeys(m.incarnations) {
		if in := m.incarnations[machine]; in.ending != nil {
			in.ending(in.control.Goroutines())
		}
	}
	for _, name := range sortedKeys(m.programs) {
		p, title := m.programs[name], cmp.Or(name, "program")
		if len(p.spec.Ports) > 0 && len(o.Scenario.Places().Clients) == 0 {
			o.Record(spec.Obligation{Kind: "start", Name: title}, p.ofStart())
			if !p.listened {
				m.addDoubt(run.Doubt{Name: title + " never listened", Text: p.ofStart().Text})
			}
		}
		if len(p.spec.Upgrades) > 0 {
			o.Record(spec.Obligation{Kind: "upgrades", Name: title}, p.ofUpgrades(len(o.Scenario.Faults.Families) > 0))
		}
	}
	if !o.Cut {
		m.recordStarts(o)
		m.warnOfUnusedNodes(o)
	}
	if m.unexplainedPanic != "" {
		o.Record(spec.Obligation{Kind: "check", Name: panicsCheck}, run.Evidence{Status: run.StatusUnknown,
			Text:   "an earlier disk error may or may not have caused this " + m.unexplainedPanic,
			Remedy: "if it did, log that error, or set allow-panic"})
	}
	o.Remarks.Merge(slices.Concat(m.remarks, m.assertions.remarks)...)
}
