// Package gotest is the subcommand simulate test, which runs ordinary Go tests as guest programs.
package gotest

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/program/build"
	"simulacrum/simtest/run"
)

// Main is the subcommand.
func Main(c *output.Console, args []string) int {
	o, err := parse(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(c.Out, usage)
		f := (&options{}).flagSet()
		f.SetOutput(c.Out)
		f.PrintDefaults()
		return c.Done(nil)
	}
	if err != nil {
		return c.End(0, &run.UsageError{What: err.Error(), Remedy: "see simulate test -help"})
	}
	packages, err := o.expand()
	if err != nil {
		return c.End(0, &run.UsageError{What: err.Error()})
	}
	scratch, err := os.MkdirTemp("", "simulate-test-")
	if err != nil {
		return c.End(0, err)
	}
	defer os.RemoveAll(scratch)
	t := &tester{options: o, console: c}
	for i, pkg := range packages {
		if err := t.test(pkg, filepath.Join(scratch, fmt.Sprint(i, ".wasm"))); err != nil {
			return c.End(0, err)
		}
		if o.failFast && (len(t.commands) > 0 || t.buildFailed) {
			break
		}
	}
	if err := t.writeProfile(); err != nil {
		return c.End(0, &run.UsageError{What: "-coverprofile: " + err.Error()})
	}
	return c.Exit(t.end())
}

// expand replaces patterns by the packages that they match.
func (o *options) expand() (packages []string, err error) {
	for _, pattern := range o.packages {
		matches := []string{pattern}
		if !strings.Contains(pattern, "@") {
			if matches, err = build.Packages(pattern, o.tags); err != nil {
				return nil, err
			}
		} else if strings.Contains(pattern, "...") {
			return nil, fmt.Errorf("%s: a version goes with one package; for a pattern, run the command in a copy of the module", pattern)
		}
		for _, m := range matches {
			if !slices.Contains(packages, m) {
				packages = append(packages, m)
			}
		}
	}
	return packages, nil
}

// tester runs packages one after another, and collects the exit code.
type tester struct {
	*options
	console     *output.Console
	exit        int
	tested      bool     // some test has run
	buildFailed bool     // some package does not compile
	commands    []string // that repeat the failures
	coverage    coverage // of all packages
}

// test builds and runs one package, and prints its result as go test does.
func (t *tester) test(pkg, module string) error {
	p := newPrinter(t.options, t.console, pkg)
	p.module = module
	dir, err := t.build(pkg, module)
	if err == nil {
		err = t.sweep(p, module, dir)
	}
	if errors.Is(err, build.ErrNoTests) {
		p.printf("?   \t%s\t[no test files]\n", pkg)
	} else if err != nil {
		t.buildFailed = true
		fmt.Fprintln(t.console.Err, "simulate:", err)
		p.result(run.ExitUsage, " [build failed]")
	}
	return p.flush()
}

// build compiles the tests of a package into the file module, and returns the package's folder.
func (t *tester) build(pkg, module string) (dir string, err error) {
	importPath, _, _ := strings.Cut(pkg, "@")
	return build.Program{
		Package: pkg, Tags: t.tags, Race: t.race, Output: module, Log: t.console.Err,
		Cover: t.cover, CoverPackages: cmp.Or(t.coverPackages, importPath),
	}.BuildTests()
}

// printf prints text that belongs to no package.
func (t *tester) printf(format string, args ...any) {
	if !t.json && !t.test2json {
		fmt.Fprintf(t.console.Out, format, args...)
	}
}

// end prints the commands that repeat the failures, and returns the account of all packages.
func (t *tester) end() (a run.Account) {
	switch {
	case len(t.commands) > 0:
		t.printf("FAIL\n%s\n", strings.Join(t.commands, "\n"))
		a.Add(t.exit)
	case t.buildFailed:
		a.Refused = true
	case t.tested:
		a.Add(t.exit)
	default:
		t.printf("no test ran\n")
	}
	return a
}
