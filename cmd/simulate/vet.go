package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"simulacrum/internal/host/determinism"
	"simulacrum/internal/host/source"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

const vetUsage = `usage: simulate vet [PACKAGE...]

Finds the sources of nondeterminism in code that runs in the simulator: goroutines and channels, wall time
and host randomness, loops over maps whose outcome depends on the order, package-level state that changes. Packages are
those of the go command, such as ./... (default: the one in this folder); their tests are left out.

To exempt a line, add a comment with the reason: //determinism:ok REASON

exit codes: 0 nothing found, 2 usage, 3 something found
`

// vet runs the determinism analyzers over packages of the user's.
func vet(c *output.Console, args []string) int {
	f := flag.NewFlagSet("vet", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	asJSON := f.Bool("json", false, "print findings as JSON")
	if err := f.Parse(args); errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(c.Out, vetUsage)
		return c.Done(nil)
	} else if err != nil {
		return c.End(0, &run.UsageError{What: err.Error(), Remedy: "simulate vet -help tells what it takes"})
	}
	patterns := f.Args()
	if len(patterns) == 0 {
		patterns = []string{"."}
	}
	set, err := source.Load(".", patterns...)
	if err != nil {
		return c.End(0, &run.UsageError{What: err.Error(), Remedy: "name packages that compile, as for go build"})
	}
	here, _ := os.Getwd()
	type finding struct {
		File     string `json:"file"`
		Line     int    `json:"line"`
		Column   int    `json:"column"`
		Analyzer string `json:"analyzer"`
		Message  string `json:"message"`
	}
	if len(set.Packages) == 0 {
		return c.Done(&run.UsageError{What: "no package matches", Remedy: "name packages that compile, as for go build"})
	}
	var account run.Account
	for _, p := range set.Packages {
		found, err := determinism.Check(set.Fset, p)
		if err != nil {
			return c.End(0, err)
		}
		account.AddCheck(len(found) == 0)
		for _, f := range found {
			at := set.Fset.Position(f.Pos)
			if rel, err := filepath.Rel(here, at.Filename); err == nil {
				at.Filename = rel
			}
			if *asJSON {
				if err := output.JSON(c.Out, finding{at.Filename, at.Line, at.Column, f.Analyzer, f.Message}, ""); err != nil {
					return c.End(0, err)
				}
				continue
			}
			fmt.Fprintf(c.Out, "%s: %s: %s\n", at, f.Analyzer, f.Message)
		}
	}
	return c.Exit(account)
}
