package run

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/watchdog"
)

// Request says which run to make.
type Request struct {
	Scenario string // name or file
	Seed     uint64
	Duration time.Duration // of virtual time; 0: what the scenario says
	Until    time.Duration // stop at this virtual time, without final checks; 0: run to the end
	Plan     string        // file of a recorded fault plan; "": drawn from the seed
	Fork     *Fork         // nil: one seed all along
	Record   *Window       // events to keep; nil: none
	Story    string        // the operation or the key whose timeline is wanted, or ""
	Why      uint64        // event whose chain of causes is wanted; 0: none
	Start    bool          // the cause of event 0 is wanted, which is the beginning of the run
	Out      string        // folder for the run's files; "": none are written
	Into     string        // the -out that was given, for the commands in reports; "": none was
	Program  string        // how this program is called, for the same; "": simulate
	Failures bool          // write files only when the run fails
	Log      io.Writer     // told what happens as it happens; nil: nothing is told

	// AsWritten ignores the scenario's [vary].
	AsWritten bool
	// Real runs the nodes as processes of the operating system, in real time.
	Real bool
	// From is the commit whose database is the old build of an upgrade; "": the scenario's.
	From string
	// Reference is the URL of a PostgreSQL server that the run's SQL results are compared with;
	// "": none.
	Reference string
	// Inspect is the node whose storage is described when the run ends or stops; "": none.
	Inspect string
	// Copy is NODE or NODE:PATH, whose files are copied into Out when the run ends or stops; "": none.
	Copy string
	// Spans lists the operations whose spans are written into Out, such as "7,20-25"; "": none.
	Spans string
	// Stacks asks for the stacks of all goroutines of guest programs at Until.
	Stacks bool
	// Break is the event at which an attached debugger stops; 0: none.
	Break uint64
	// Sample asks for the diagram of one operation in the report of a passing run, which executes the
	// start of the run a second time.
	Sample bool
	// Brief omits the parts of a report for which the run is executed again: the diagram, the waits of a
	// hang, and the aims in [origin].
	Brief bool
	// Measure asks for Result.Measurements; nil: the run is not measured.
	Measure *measure.Options
	// Features asks for Result.Features.
	Features bool
	// Lineage, if not nil, replaces the run of Seed by one that a search has derived.
	Lineage *Lineage
	// ShrinkJobs is the number of concurrent runs in Runner.Shrink. Above 1, its argument same is
	// called concurrently.
	ShrinkJobs int
	// FailsAt is the time at which the violation that Runner.Shrink must keep became evident, or 0.
	FailsAt time.Duration
	// Known are the findings that reports and shrinkers pass over, besides those that the scenario names.
	Known Known
	// Waive adds to the waivers of the scenario.
	Waive checker.Waivers
	// Watchdog is given the run's simulation to watch. Once sets it.
	Watchdog *watchdog.Watchdog
}

// Fork re-derives all randomness from another seed at one event.
type Fork struct{ Event, Seed uint64 }

// Window is a range of events, From <= number < To.
type Window struct{ From, To uint64 }

// Varies reports whether the scenario's [vary] applies. It does not to a measured run, whose figures
// are meant for the topology in the file.
func (q Request) Varies() bool { return !q.AsWritten && q.Measure == nil }

// Again is the line that makes the request's run again, where it was made.
func (q Request) Again() string { return q.Command(cmp.Or(q.Program, "simulate")) }

// Command is the same for a program of another name.
func (q Request) Command(program string) string {
	if l := q.Lineage; l != nil { // only its stored scenario describes the run
		q = Request{Scenario: filepath.Join(q.Out, PinnedFile), Seed: l.Seed, Reference: q.Reference, Into: q.Into, Known: q.Known}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s -scenario %s -seed %d", program, Quote(q.Scenario), q.Seed)
	if q.Duration > 0 {
		fmt.Fprintf(&b, " -duration %v", q.Duration)
	}
	if !q.Varies() {
		b.WriteString(" -as-written")
	}
	if q.Real {
		b.WriteString(" -real")
	}
	if q.From != "" {
		fmt.Fprintf(&b, " -from %s", Quote(q.From))
	}
	if q.Stacks {
		fmt.Fprintf(&b, " -stacks %v", q.Until)
	} else if q.Until > 0 {
		fmt.Fprintf(&b, " -until %v", q.Until)
	}
	if q.Plan != "" {
		fmt.Fprintf(&b, " -plan %s", Quote(q.Plan))
	}
	if q.Fork != nil {
		fmt.Fprintf(&b, " -fork %d:%d", q.Fork.Event, q.Fork.Seed)
	}
	if q.Reference != "" {
		fmt.Fprintf(&b, " -reference %s", Quote(q.Reference))
	}
	b.WriteString(q.Known.Flags() + q.Waive.Flag())
	if q.Into != "" {
		fmt.Fprintf(&b, " -out %s", Quote(q.Into))
	}
	return b.String()
}

// View returns the command that opens the run's folder in the browser. It repeats the flags that a
// folder does not record. It returns "" for a real run, which cannot be played again.
func (q Request) View() string {
	if q.Real {
		return ""
	}
	line := cmp.Or(q.Program, "simulate") + " view"
	if q.Fork != nil {
		line += fmt.Sprintf(" -fork %d:%d", q.Fork.Event, q.Fork.Seed)
	}
	if q.Until > 0 {
		line += fmt.Sprintf(" -until %v", q.Until)
	}
	if q.Reference != "" {
		line += " -reference " + Quote(q.Reference)
	}
	return line + " " + Quote(q.Out)
}

// OnFolder returns the command line that gives the run's folder to the subcommand shrink or explain.
func (q Request) OnFolder(subcommand string) string {
	line := cmp.Or(q.Program, "simulate") + " " + subcommand + q.Known.Flags()
	if q.Reference != "" {
		line += " -reference " + Quote(q.Reference)
	}
	return line + " " + Quote(q.Out)
}

// Quote makes a file's name one word for a shell.
func Quote(s string) string {
	if strings.ContainsAny(s, " \t'\"\\$&;()<>|*?[]#~`!{}") {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	return s
}
