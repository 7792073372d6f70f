package output

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/status"
	"simulacrum/simtest/run"
)

// Console is where a command prints, and what it knows of its surroundings, so that
// tests can hold all of it.
type Console struct {
	Program  string    // how the command was called, for the commands that it prints
	In       io.Reader // standard input, for who asks for it
	Out, Err io.Writer
	Color    bool // results in colour
	Live     bool // Err shows a progress line that rewrites itself
	Details  bool // print a run in full, not its summary
	Now      func() time.Time
	GitHub   *GitHub // the job of GitHub Actions that this is; nil: none
	Tip      string  // a line to print below the summary of a run
}

// Standard returns the console of this process. If standard error is a terminal, builds show their
// progress there from now on.
func Standard() *Console {
	status.Enable()
	return &Console{
		Program: invokedAs(os.Args[0]), In: os.Stdin, Out: os.Stdout, Err: os.Stderr,
		Color: status.IsTerminal(os.Stdout) && os.Getenv("NO_COLOR") == "",
		Live:  status.IsTerminal(os.Stderr),
		Now:   time.Now, GitHub: inGitHub(),
	}
}

// invokedAs is what to type for this program again: what go run builds is gone
// afterwards.
func invokedAs(arg0 string) string {
	if !strings.Contains(filepath.ToSlash(arg0), "/go-build") {
		return run.Quote(arg0)
	}
	if _, err := os.Stat("cmd/simulate/main.go"); err != nil {
		return "go run " + modpath.Path + "/cmd/simulate" // from a module that requires this one
	}
	return "go run ./cmd/simulate"
}

// Verdict is one line that says how a run ended and, if it failed, by which check.
func (c *Console) Verdict(r *run.Result) string {
	line := fmt.Sprintf("%s, seed %d: %s", r.Scenario, r.Seed, c.Paint(r.Exit, r.Outcome))
	why := cmp.Or(r.Internal, r.Unwritten)
	for _, v := range r.Verdicts {
		if why == "" && r.Exit != run.ExitOK && r.Exit != run.ExitNotDeterministic && v.Exit() == r.Exit {
			why = strings.TrimSuffix(v.Check+": "+v.Summary, ": ")
		}
	}
	if why != "" {
		line += ": " + OneLine(why)
	}
	return line
}

// Name is the program's, for the commands that it prints.
func (c *Console) Name() string { return cmp.Or(c.Program, "simulate") }

// Exit prints the account's error, if it has one, and returns its exit code.
func (c *Console) Exit(a run.Account) int {
	code := a.Exit()
	switch {
	case a.Err == nil:
	case code == run.ExitUsage:
		fmt.Fprintln(c.Err, "simulate:", a.Err)
	default:
		fmt.Fprintln(c.Err, "simulate: internal error:", a.Err)
	}
	return code
}

// End is Exit for a command that has either an error or one result with the given code.
func (c *Console) End(code int, err error) int {
	a := run.Account{Err: err}
	a.Add(code)
	return c.Exit(a)
}

// Done is Exit for a command that judges nothing, such as one that prints its help.
func (c *Console) Done(err error) int {
	a := run.NoVerdict()
	a.Err = err
	return c.Exit(a)
}

// Paint puts text in the colour of an exit code, on a terminal.
func (c *Console) Paint(code int, text string) string {
	if !c.Color {
		return text
	}
	color := "31" // red
	switch code {
	case run.ExitOK:
		color = "32"
	case run.ExitUnknown, run.ExitVacuous:
		color = "33"
	}
	return "\x1b[" + color + "m" + text + "\x1b[0m"
}

// JSON prints a value for programs; indent is "" for one line.
func JSON(w io.Writer, v any, indent string) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", indent)
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

// Tell prints one run, for people or as JSON, and returns its exit code. twice says
// that it was made twice.
func (c *Console) Tell(q run.Request, r *run.Result, twice, asJSON bool) (int, error) {
	if c.GitHub != nil && r.Exit != run.ExitOK {
		c.GitHub.Error(c.Err, fmt.Sprintf("%s, seed %d", r.Scenario, r.Seed), c.Verdict(r)+"\n"+q.Again())
	}
	if asJSON {
		return r.Exit, JSON(c.Out, r, "  ")
	}
	return r.Exit, c.Run(q, r, twice)
}

// Warn prints warnings about the command's input.
func (c *Console) Warn(warnings ...string) {
	for _, warning := range warnings {
		fmt.Fprintf(c.Err, "%s: warning: %s\n", c.Name(), warning)
	}
}
