package gotest

import (
	"bytes"
	"fmt"
	"go/version"
	"io"
	"os"
	"os/exec"
	"strings"

	"simulacrum/internal/host/buildinfo"
	"simulacrum/internal/host/status"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/program"
	"simulacrum/simtest/program/build"
	"simulacrum/simtest/run"
)

// framingMarker begins the lines that test2json interprets.
const framingMarker = "\x16"

// printer prints the results of one package in the format that the options select.
type printer struct {
	*options
	console *output.Console
	pkg     string
	module  string // the file of the compiled tests
	text    io.Writer
	printed map[string]bool // findings that later seeds do not repeat

	// With -test2json, the output of one seed and the text after it wait for flush. Tools expect
	// one result for each test.
	shown     []byte
	shownExit int
	buffer    bytes.Buffer
}

func newPrinter(o *options, c *output.Console, pkg string) *printer {
	p := &printer{options: o, console: c, pkg: pkg, text: status.Writer(c.Out), printed: map[string]bool{}}
	if o.json {
		p.text = io.Discard
	} else if o.test2json {
		p.text = &p.buffer
	}
	return p
}

func (p *printer) printf(format string, args ...any) { fmt.Fprintf(p.text, format, args...) }

// progress returns the status line of the package after that many seeds.
func (p *printer) progress(done int) string {
	return fmt.Sprintf("testing %s: %d of %d seeds done", p.pkg, done, p.seeds.Last-p.seeds.First+1)
}

// isNew reports whether it is called with this key for the first time.
func (p *printer) isNew(key string) bool {
	seen := p.printed[key]
	p.printed[key] = true
	return !seen
}

// seed prints the output of a seed, its notes, the checks that it did not pass, and how to compare a
// failure with Linux.
func (p *printer) seed(r *program.TestRun, exit int) {
	switch {
	case p.json:
		p.seedAsJSON(r, exit)
		return
	case p.test2json:
		if run.Gravest(p.shownExit, exit) == exit {
			p.shown, p.shownExit = r.Output, exit
		}
	case p.verbose && p.seeds.First != p.seeds.Last:
		p.printf("=== SEED  %d\n%s", r.Seed, r.Output)
	case p.verbose, p.list != "", exit != run.ExitOK && p.isNew(run.Outcomes[exit]):
		p.printf("%s", r.Output)
	}
	if r.Internal != "" {
		p.printf("internal error: %s\n", r.Internal)
	} else if !r.Exited {
		p.printf("the tests did not end within %v of virtual time\n%s\n", p.limit(), r.Stacks)
	}
	for _, note := range r.TestNotes {
		if p.isNew(note.Key) {
			p.printf("note: seed %d: %s\n", r.Seed, indent(note.Text))
		}
	}
	for _, v := range r.Verdicts {
		if v.Exit() != run.ExitOK && p.isNew(v.Check+v.Verdict) {
			p.verdict(v)
		}
	}
	if command := p.natively(p.pkg, r.ToCompare); len(r.ToCompare) > 0 && p.isNew(command) {
		p.printf("the portable code of %s may be the cause; compare with the code for Linux:\n    %s\n", strings.Join(r.Portable, ", "), command)
	}
}

// maxPrintedSwitches is how many goroutine switches follow a failure.
const maxPrintedSwitches = 16

// schedule prints the machine of a failing seed, and the switches that led to the failure.
func (p *printer) schedule(r *program.TestRun) {
	p.printf("machine: %v\n", r.Machine)
	if r.Paused {
		p.printf("this seed pauses goroutines, as a loaded machine does; use -pauses=false for tests that assume an idle one\n")
	}
	if len(r.Switches) > 0 {
		p.printf("last goroutine switches, oldest first:\n")
	}
	for _, s := range r.Switches[max(0, len(r.Switches)-maxPrintedSwitches):] {
		p.printf("    %v\n", s)
	}
}

// skipped prints the notes on the tests that no seed has run.
func (p *printer) skipped(s *skips) {
	if p.list != "" {
		return
	}
	for _, note := range s.notes(p.env) {
		p.printf("note: %s\n", note)
	}
}

// verdict prints a check with all of its details, since tests have no report that would hold them.
func (p *printer) verdict(v run.Verdict) {
	word := "FAIL"
	if v.Exit() == run.ExitUnknown {
		word = "UNKNOWN"
	}
	p.printf("--- %s: %s: %s\n", word, v.Check, v.Summary)
	if v.Check == "data-races" { // the output of the tests has the stacks
		return
	}
	for _, detail := range v.Details {
		if detail = strings.TrimSpace(strings.TrimPrefix(detail, v.Summary)); detail != "" {
			p.printf("    %s\n", indent(detail))
		}
	}
}

func indent(text string) string { return strings.ReplaceAll(text, "\n", "\n    ") }

// seedAsJSON prints the result of a seed as one line.
func (p *printer) seedAsJSON(r *program.TestRun, exit int) {
	r.Exit, r.Outcome, r.Scenario = exit, run.Outcomes[exit], p.pkg
	var notes, skipped, switches []string
	for _, test := range r.Skipped {
		skipped = append(skipped, test.Name)
	}
	if exit != run.ExitOK {
		for _, s := range r.Switches {
			switches = append(switches, s.String())
		}
	}
	for _, note := range r.TestNotes {
		notes = append(notes, note.Text)
	}
	_ = output.JSON(status.Writer(p.console.Out), struct { // a closed pipe ends the process
		*run.Result
		Output   string   `json:"output"`
		Leaks    []string `json:"leaks,omitempty"`
		Skipped  []string `json:"skipped_tests,omitempty"`
		Switches []string `json:"last_switches,omitempty"`
	}{r.Result, string(r.Output), notes, skipped, switches}, "")
}

// result prints the package's last line, in which rest follows its name.
func (p *printer) result(exit int, rest string) {
	word, padding := "FAIL", ""
	switch {
	case exit == run.ExitOK:
		word, padding = "ok", "  "
	case p.test2json: // overrides the PASS of a binary that has failed a check
		word = framingMarker + word
	case exit == run.ExitUnknown:
		word = "unknown"
	}
	if !p.test2json {
		word = p.console.Paint(exit, word)
	} else if pass := framingMarker + "PASS\n"; exit == run.ExitOK && !bytes.Contains(p.shown, []byte(pass)) {
		p.printf("%s", pass) // -list, or a TestMain that runs nothing
	}
	p.printf("%s%s\t%s%s\n", word, padding, p.pkg, rest)
}

// flush converts the package's text with Go's test2json, if that format is selected.
func (p *printer) flush() error {
	if !p.test2json {
		return nil
	}
	importPath, _, _ := strings.Cut(p.pkg, "@")
	c := exec.Command("go", "tool", "test2json", "-t", "-p", importPath)
	c.Env = append(os.Environ(), toolchainSetting(buildinfo.GuestToolchain(p.module), build.GoVersion())...)
	c.Stdin, c.Stdout, c.Stderr = io.MultiReader(bytes.NewReader(p.shown), &p.buffer), p.console.Out, p.console.Err
	if err := c.Run(); err != nil {
		return fmt.Errorf("go tool test2json: %w", err)
	}
	return nil
}

// toolchainSetting returns the environment in which the go command has a test2json that is at least
// as new as the guest. New releases of package testing print markers that older ones do not know.
func toolchainSetting(guest, installed string) []string {
	if version.Compare(version.Lang(guest), version.Lang(installed)) > 0 {
		return []string{"GOTOOLCHAIN=" + guest}
	}
	return nil
}
