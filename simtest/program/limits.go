package program

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/world"
)

const (
	limitsCheck = harness.LimitsCheck
	// maxListedLimits is how many distinct limits that verdict lists.
	maxListedLimits = 10
)

// limitReport collects what the programs of a run did not get from the simulator.
type limitReport struct {
	refused     []string           // requests that failed; a program may do without them
	omissions   []string           // see build.Omissions
	substitutes []guest.Substitute // that have run
	// suspects are the texts of the substitutes that can explain any violation.
	suspects []string
	// fatal describes the limit that has ended the run, and failure what it did to the program.
	fatal, failure string
}

// addOmissions records the Linux code that a program lacks.
func (r *limitReport) addOmissions(lines []string) {
	for _, line := range lines {
		if !slices.Contains(r.omissions, line) {
			r.omissions = append(r.omissions, line)
		}
	}
}

// addSubstitute records portable code that has run, once for each package.
func (r *limitReport) addSubstitute(s guest.Substitute) {
	if s.HandlesData() {
		r.suspects = withName(r.suspects, s.Text)
	}
	if !slices.ContainsFunc(r.substitutes, func(other guest.Substitute) bool { return other.Text == s.Text }) {
		r.substitutes = append(r.substitutes, s)
	}
}

// verdicts returns nothing if the programs ran as they would on Linux.
func (r *limitReport) verdicts() []checker.Verdict {
	v := checker.Verdict{Check: limitsCheck, Valid: checker.OK}
	lines := slices.Concat(r.refused, r.omissions)
	for _, s := range r.substitutes {
		lines = append(lines, s.Text)
		if s.Kind != guest.SubstituteComputes { // the details become the result's remarks
			v.Details = append(v.Details, s.Text)
		}
	}
	v.Summary = strings.Join(lines, "; ")
	if len(r.suspects) > 0 {
		v.Counts = []checker.Count{{Name: harness.SuspectPackages, N: int64(len(r.suspects))}}
	}
	if r.fatal != "" {
		v.Valid, v.Summary = checker.Unknown, r.fatal
	}
	if r.failure != "" {
		v.Details = []string{r.failure}
	}
	if v.Summary == "" {
		return nil
	}
	return []checker.Verdict{v}
}

// limitTracker follows the limits that one incarnation reaches.
type limitTracker struct {
	env       env.Env
	latest    [guest.LimitKernelFile + 1]*guest.Limit // by kind
	ran       substitutesRun
	preceding *guest.RecentSubstitute // see guest.Exit
}

// reached implements guest.Config.Limit. A program can be expected to handle a missing command or
// name, but not the end of its address space.
func (t *limitTracker) reached(l guest.Limit) {
	if l.Kind == guest.LimitMemory || int(l.Kind) >= len(t.latest) {
		t.halt(l, "")
		l.Kind = guest.LimitMemory
	}
	t.latest[l.Kind] = &l
	r, text := &monitorOf(t.env).limits, "a program did not get "+l.String()
	if len(r.refused) < maxListedLimits && !slices.Contains(r.refused, text) {
		r.refused = append(r.refused, text)
	}
}

// substituteRan implements guest.Config.Substitute.
func (t *limitTracker) substituteRan(s guest.Substitute) {
	t.ran = append(t.ran, s)
	monitorOf(t.env).limits.addSubstitute(s)
}

// explains reports whether a limit can have caused a failure of the program, and if so ends the run.
// The failure must quote the limit's error, or have passed through portable code.
func (t *limitTracker) explains(failure, stack string) bool {
	for _, l := range t.latest {
		if l != nil && (l.Kind == guest.LimitMemory || quotesLimit(failure, *l)) {
			t.halt(*l, failure)
			return true
		}
	}
	s, ok := t.ran.passedThrough(stack, t.preceding)
	if ok {
		t.halt(guest.Limit{Kind: guest.LimitLinuxCode, Detail: s.Text}, failure)
	}
	return ok
}

// substitutesRun are the functions of portable code that one process has run.
type substitutesRun []guest.Substitute

// initializerFrame matches a frame of a package's initializer in a stack that the runtime has printed.
var initializerFrame = regexp.MustCompile(`(?m)^\S+\.init(\.\d+)?\(`)

// passedThrough returns the portable code that a failure has passed through: a function on its stack,
// which may be "", or one that has just returned to the failing goroutine. That it merely ran means
// nothing, since each program with gRPC runs some.
func (all substitutesRun) passedThrough(stack string, preceding *guest.RecentSubstitute) (guest.Substitute, bool) {
	for _, s := range all {
		if s.Function != "" && strings.Contains(stack, "\n"+s.Function+"(") {
			return s, true
		}
	}
	// The main goroutine also runs the initializers, which are over by the time that main fails.
	if preceding == nil || preceding.InInitializer && !initializerFrame.MatchString(stack) {
		return guest.Substitute{}, false
	}
	return preceding.Substitute, true
}

// quotesLimit reports whether text contains the error that a guest receives at a limit: the name of
// the host or file, or the text of ENOSYS or exec.ErrNotFound.
func quotesLimit(text string, l guest.Limit) bool {
	switch l.Kind {
	case guest.LimitInternet:
		return strings.Contains(text, l.Detail)
	case guest.LimitKernelFile:
		// A logged stack names runtime/proc.go, which is not /proc.
		return strings.Contains(strings.ReplaceAll(text, l.Detail+".go", ""), l.Detail)
	}
	return strings.Contains(text, "function not implemented") || strings.Contains(text, "executable file not found")
}

// halt ends the run, since the rest of it would show only the consequences of the limit. Earlier
// violations stand. The program's own error comes first, since only it shows whether the limit is the cause.
func (t *limitTracker) halt(l guest.Limit, failure string) {
	if r := &monitorOf(t.env).limits; r.fatal == "" {
		r.fatal, r.failure = fmt.Sprintf("a limit of the simulator ended the run: the program on %s needs %s", t.env.Name(), l), failure
		if failure != "" {
			own, _, _ := strings.Cut(firstLine(failure), " (if that is expected")
			r.fatal = own + "; " + r.fatal
		}
	}
	world.Simulation(t.env).Halt()
}
