package program

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

// allowedFailures are the failures that a scenario declares to be expected.
type allowedFailures struct {
	statuses []int
	exitLine *regexp.Regexp // nil: any last line
	panics   *regexp.Regexp // nil: none
	races    *regexp.Regexp // nil: none
	leaks    *regexp.Regexp // nil: none
}

// allowsExit reports whether a program may exit with a status after this last line of output.
func (a allowedFailures) allowsExit(status int, line string) bool {
	return slices.Contains(a.statuses, status) && (a.exitLine == nil || a.exitLine.MatchString(line))
}

// parseAllowedFailures returns the failures that a program's keys allow.
func parseAllowedFailures(spec *Program) (a allowedFailures, err error) {
	for _, status := range spec.AllowExit {
		if status < 1 || status > 255 {
			return a, fmt.Errorf("allow-exit has %d: list exit statuses from 1 to 255", status)
		}
	}
	a.statuses = spec.AllowExit
	if spec.AllowExitAfter != "" {
		if len(a.statuses) == 0 {
			return a, fmt.Errorf("allow-exit-after = %q limits allow-exit, which is empty: add allow-exit = [1]", spec.AllowExitAfter)
		}
		if a.exitLine, err = regexp.Compile(spec.AllowExitAfter); err != nil {
			return a, fmt.Errorf("allow-exit-after: %w", err)
		}
	}
	if spec.AllowPanic != "" {
		if a.panics, err = regexp.Compile(spec.AllowPanic); err != nil {
			return a, fmt.Errorf("allow-panic: %w", err)
		}
	}
	if spec.AllowLeak != "" {
		if a.leaks, err = regexp.Compile(spec.AllowLeak); err != nil {
			return a, fmt.Errorf("allow-leak: %w", err)
		}
	}
	if spec.AllowRace != "" {
		if a.races, err = regexp.Compile(spec.AllowRace); err != nil {
			return a, fmt.Errorf("allow-race: %w", err)
		}
	}
	return a, nil
}

// tailSize is the amount of recent output that is searched for the reason of an exit.
const tailSize = 64 << 10

var (
	// handlerPanic matches what net/http logs when it recovers from the panic of a handler.
	handlerPanic = regexp.MustCompile(`(?s)http2?: panic serving \S+: (.*?)\n(goroutine \d+ .*)`)
	// networkError matches the texts of the errors that a fault of a peer or a link causes.
	networkError = regexp.MustCompile(`(?i)connection (refused|reset|timed out)|broken pipe|unreachable|no route to host|i/o timeout|deadline exceeded`)
	// endOfFile matches an error that either a closed connection or a truncated file causes.
	endOfFile = regexp.MustCompile(`(?i)\bEOF\b`)
	// diskError matches the texts of the errors that a disk fault causes.
	diskError = regexp.MustCompile(`(?i)no space left on device|input/output error|i/o error`)
	// runtimeDefect matches the failures that Go's runtime raises. No program stops that way on purpose.
	runtimeDefect = regexp.MustCompile(`^(fatal error: |panic: (runtime error: |interface conversion: |assignment to entry in nil map|.* (closed|nil) channel))`)
	// numeral matches the times, addresses and IDs by which the same message differs between runs.
	numeral = regexp.MustCompile(`\b[a-f]*\d[\da-fxTZ]*([.:/-]\d[\dTZ]*)*`)
)

// failureDetector reports the panics and failure exits of one incarnation as findings.
type failureDetector struct {
	env     env.Env
	allowed allowedFailures
	limits  limitTracker
	tail    []byte
	start   *nodeStart    // nil for a client
	began   time.Duration // by Mono
	// A broken handler panics on every request, so only the first panic is reported.
	handlerPanicked bool
	crashing        bool // the runtime has begun to print a panic or a fatal error
}

// beginsCrash reports whether a write begins the report of a panic or a fatal error. The runtime writes
// these prefixes by themselves.
func beginsCrash(text []byte) bool {
	return string(text) == "panic: " || string(text) == "fatal error: "
}

// observe takes one write of the program to standard output or standard error, and reports or
// excuses the panic of a handler.
func (d *failureDetector) observe(text []byte) {
	d.tail = append(d.tail, text...)
	if len(d.tail) > 2*tailSize {
		d.tail = append(d.tail[:0], d.tail[len(d.tail)-tailSize:]...)
	}
	d.crashing = d.crashing || beginsCrash(text)
	if d.handlerPanicked || !bytes.Contains(text, []byte(": panic serving ")) {
		return
	}
	m := handlerPanic.FindSubmatch(text)
	if m == nil || d.panicAllowed(string(m[1])) {
		return
	}
	summary := "an HTTP handler panicked: " + string(m[1])
	if d.diskRotted() {
		d.excuse(byBitRot, summary)
		return
	}
	d.handlerPanicked = true
	d.report(summary, string(m[2]))
}

// The reasons for which a failure is excused.
const (
	byBitRot       = "by bit rot"
	byDiskError    = "by an earlier disk error"
	byNetworkError = "as a network error"
	byEarlyStart   = "as a start before its peers were ready (wait-for prevents that)"
)

// diskReactionTime is how long after a disk error any panic counts as the program's reaction. It is
// well above the longest pause of a goroutine.
const diskReactionTime = time.Second

// exited reports an exit that the scenario does not allow. If a fault explains it, it only warns.
func (d *failureDetector) exited(exit *guest.Exit) {
	reason, stack := runtimeFailure(string(d.tail))
	panicked, allowed := reason != "", d.panicAllowed(reason)
	if !panicked {
		reason = lastLine(string(d.tail))
		allowed = d.allowed.allowsExit(exit.Code, reason)
	}
	// A fault alone explains nothing: most broken invariants are detected during one. The
	// program must also name a network error as its reason.
	blamesNetwork := networkError.MatchString(reason) || exit.Connected && endOfFile.MatchString(reason)
	d.limits.preceding = exit.Substitute
	if d.start != nil && !allowed {
		d.start.lastExit, d.start.lastError = time.Duration(world.Simulation(d.env).Now()), firstLine(reason)
	}
	switch {
	case allowed, exit.DiskFailed && diskError.MatchString(reason):
	case d.diskRotted():
		d.excuse(byBitRot, reason)
	case exit.DiskFailed && panicked && d.env.Mono()-exit.DiskFailedAt > diskReactionTime:
		d.judgeLatePanic(reason, stack)
	case exit.DiskFailed:
		d.excuse(byDiskError, reason)
	case d.startedTooEarly(exit, reason, panicked, blamesNetwork):
		d.start.earlyExits++
		d.excuse(byEarlyStart, reason)
	case panicked:
		d.report(reason, stack)
	case blamesNetwork && world.FaultInjected(d.env):
		d.excuse(byNetworkError, reason)
	default:
		summary := fmt.Sprintf("the program exited with status %d", exit.Code)
		if reason != "" {
			summary += ": " + cmp.Or(errorBeforeUsage(string(d.tail)), reason)
		}
		remedy := fmt.Sprintf("set allow-exit = [%d]", exit.Code)
		if slices.Contains(d.allowed.statuses, exit.Code) {
			remedy = "extend allow-exit-after"
		}
		d.report(fmt.Sprintf("%s (if that is expected, %s)", summary, remedy), "")
	}
}

// A process that has started too early gives up within maxEarlyLife. A node may do so maxEarlyExits times.
const (
	maxEarlyLife  = 5 * time.Second
	maxEarlyExits = 5
)

// startedTooEarly reports whether a node may have given up only because its peers were not ready for it.
// A supervisor would restart it, so that is no bug unless it repeats.
func (d *failureDetector) startedTooEarly(exit *guest.Exit, reason string, panicked, blamesNetwork bool) bool {
	hasPeers := d.start != nil && len(world.Topology(d.env).Nodes) > 1
	isYoung := d.env.Mono()-d.began <= maxEarlyLife
	switch {
	case !hasPeers, !exit.Connected, !isYoung, d.start.earlyExits >= maxEarlyExits, runtimeDefect.MatchString(reason):
		return false
	case blamesNetwork: // after a fault, that has an excuse without a limit
		return !world.FaultInjected(d.env)
	}
	return !panicked && !d.start.everReady
}

// judgeLatePanic judges a panic that came well after the last disk error, and does not quote it.
func (d *failureDetector) judgeLatePanic(reason, stack string) {
	switch {
	case runtimeDefect.MatchString(reason):
		d.report(reason, stack)
	case diskError.Match(d.tail): // the program has logged the error, and may have been shutting down since
		d.excuse(byDiskError, reason)
	default:
		m := monitorOf(d.env)
		m.unexplainedPanic = cmp.Or(m.unexplainedPanic, firstLine(reason))
	}
}

// excuse warns of a failure that a fault may have caused, and records it as a doubt. It omits numbers,
// so that a sweep lists each message once.
func (d *failureDetector) excuse(why, message string) {
	message = cmp.Or(firstLine(numeral.ReplaceAllString(message, "#")), "an exit without output")
	monitorOf(d.env).remark(checker.Detail, run.Doubt{Name: "failure excused " + why, Check: panicsCheck,
		Text: fmt.Sprintf("the failure of a program was excused %s: %s", why, message)})
}

// panicAllowed reports whether allow-panic matches each panic in a message that was not recovered.
// The runtime prints several if a deferred function panics during a panic.
func (d *failureDetector) panicAllowed(message string) bool {
	if d.allowed.panics == nil {
		return false
	}
	for {
		first, rest, more := strings.Cut(message, "\n\tpanic: ")
		matches := d.allowed.panics.MatchString(first)
		if !more || !matches && !strings.HasSuffix(first, " [recovered]") {
			return matches
		}
		message = "panic: " + rest
	}
}

// diskRotted reports whether a fault has corrupted the node's files.
func (d *failureDetector) diskRotted() bool { return world.Damaged(d.env, d.env.Name()) }

// report records a violation, unless a limit of the simulator has caused the failure.
func (d *failureDetector) report(summary, stack string) {
	if !d.limits.explains(summary, stack) {
		world.ReportGuestFailure(d.env, summary, stack)
	}
}

// runtimeFailure returns the message with which Go's runtime ended a program, and the stack of
// the first goroutine. The message is empty if the program exited by itself.
func runtimeFailure(output string) (message, stack string) {
	text := "\n" + output
	at := max(strings.LastIndex(text, "\nfatal error: "), strings.LastIndex(text, "\npanic: "))
	if at < 0 {
		return "", ""
	}
	message, stack, found := strings.Cut(text[at:], "\ngoroutine ")
	if !found {
		return "", ""
	}
	message, _, _ = strings.Cut(message, "\nruntime stack:")
	stack, _, _ = strings.Cut(stack, "\n\n")
	return strings.TrimSpace(message), "goroutine " + stack
}

// usageStart matches the first line of a program's help.
var usageStart = regexp.MustCompile(`(?m)^[Uu]sage(:| of )`)

// errorBeforeUsage returns the line before the help that a program prints after a wrong argument, or "".
func errorBeforeUsage(output string) string {
	if at := usageStart.FindStringIndex(output); at != nil {
		return lastLine(output[:at[0]])
	}
	return ""
}

func lastLine(output string) string {
	output = strings.TrimSpace(output)
	return output[strings.LastIndexByte(output, '\n')+1:]
}
