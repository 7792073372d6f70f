package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"simulacrum/internal/host/source"
	"simulacrum/internal/host/status"
)

type options struct {
	base        string
	all, dryRun bool
}

// errFailed means that vet or a test has failed, and has printed why.
var errFailed = errors.New("FAIL")

func main() {
	var o options
	flag.StringVar(&o.base, "base", "HEAD", "the `commit` to compare the working tree with")
	flag.BoolVar(&o.all, "all", false, "vet all importers, run their short tests, and check the rules of the whole module")
	flag.BoolVar(&o.dryRun, "n", false, "print the commands without running them")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "quick: unexpected argument %q: the change selects the packages\n", flag.Arg(0))
		os.Exit(2)
	}
	status.Enable()
	root, err := source.Root()
	if err == nil {
		err = o.run(root, status.Writer(os.Stdout))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "quick:", err)
		if errors.Is(err, errFailed) {
			os.Exit(1)
		}
		os.Exit(2)
	}
}

// run checks the change of the module at root. It stops after the first command that fails.
func (o options) run(root string, out io.Writer) error {
	files, err := changedFiles(root, o.base)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		fmt.Fprintf(out, "Nothing differs from %s, so nothing was tested. To include commits: make quick BASE=%[1]s~\n", o.base)
		return nil
	}
	m, err := loadModule(root)
	if err != nil {
		return err
	}
	p := newPlan(m, files, o.all)
	vetted := p.packages(full)
	if o.all {
		vetted = append(vetted, p.packages(short)...)
	}
	var linted []string
	if p.levels[house] != full {
		linted = p.packages(full)
	}
	// The changed packages come first, since they are the most likely to fail.
	for _, step := range []struct {
		command  string
		packages []string
	}{
		{"test -vet=off", p.packages(full)},
		{"test -vet=off -short", p.packages(short)},
		{"vet", vetted},
		{"test -vet=off ./" + house + " -count=1 -run=TestHouse -args", linted},
	} {
		if err := o.runGo(root, step.command, step.packages, out); err != nil {
			return err
		}
	}
	printLeftOut(out, p)
	return nil
}

// runGo prints and runs a go command, unless it has no packages.
func (o options) runGo(root, command string, packages []string, out io.Writer) error {
	if len(packages) == 0 {
		return nil
	}
	fmt.Fprintln(out, "go", command, strings.Join(packages, " "))
	if o.dryRun {
		return nil
	}
	defer status.Begin("go " + command).End()
	cmd := exec.Command("go", append(strings.Fields(command), packages...)...)
	cmd.Dir = root
	cmd.Stdout = out
	cmd.Stderr = out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%w: go %s: %w", errFailed, command, err)
	}
	return nil
}

func printLeftOut(out io.Writer, p *plan) {
	fmt.Fprintln(out, "\nLeft out:")
	if indirect := p.packages(leftOut); len(indirect) > 0 {
		fmt.Fprintf(out, "- indirect importers (make quick ALL=1): %s\n", strings.Join(indirect, " "))
	}
	if len(p.packages(short)) > 0 {
		fmt.Fprintln(out, "- the slow tests of the packages after -short (make test)")
	}
	if p.levels[house] != full {
		fmt.Fprintln(out, "- the checks of documents, stored formats and other packages (make vet)")
	}
	fmt.Fprintf(out, "- %d of %d packages, which neither import nor name a changed file\n", len(p.packages(unaffected)), len(p.module))
	fmt.Fprintln(out, "- tests that skip without PostgreSQL, Chromium or a public suite; mutants and sweeps (make ci)")
}
