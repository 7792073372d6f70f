package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/process"
)

// comparison is the working tree beside an earlier commit.
type comparison struct {
	commit, scenarios, seeds, packages string

	baseTree string // the commit's files
	binary   string // simulate, built from the working tree
}

// measurement is one group of targets.
type measurement struct {
	name string
	run  func(*comparison) ([]target, error)
}

var measurements = []measurement{
	{"sweeps", (*comparison).measureSweeps},
	{"mutants", (*comparison).measureMutants},
	{"pump", (*comparison).measurePump},
	{"bulk", func(c *comparison) ([]target, error) { return measureBulk(c.binary) }},
	{"schema", func(c *comparison) ([]target, error) { return measureSchema(c.binary) }},
	{"fixture", func(c *comparison) ([]target, error) { return measureFixture(c.binary) }},
	{"etcd", func(c *comparison) ([]target, error) { return measureEtcd(c.binary) }},
	{"pgbench", func(c *comparison) ([]target, error) { return measurePgbench(c.binary) }},
	{"load", func(c *comparison) ([]target, error) { return measureLoad(c.binary) }},
	{"memory", (*comparison).measureMemory},
	{"tests", (*comparison).measureTests},
}

func main() {
	var names []string
	for _, m := range measurements {
		names = append(names, m.name)
	}
	c := &comparison{}
	flag.StringVar(&c.commit, "base", "1b4a5a4", "`commit` to compare the working tree with")
	flag.StringVar(&c.scenarios, "scenario", "all", "comma-separated `names`, or all for the scenarios of the base commit")
	flag.StringVar(&c.seeds, "seeds", "1-3", "the seeds `A-B` of each scenario")
	flag.StringVar(&c.packages, "packages", "", "`pattern` of the packages whose tests are timed (default: scenarios at the base commit, and all now)")
	only := flag.String("only", strings.Join(names, ","), "comma-separated `measurements` to make")
	flag.Parse()
	chosen := strings.Split(*only, ",")
	if flag.NArg() > 0 || slices.ContainsFunc(chosen, func(name string) bool { return !slices.Contains(names, name) }) {
		flag.Usage()
		os.Exit(2)
	}
	if err := process.RequireUnix("speed"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	if err := c.run(chosen); err != nil {
		fmt.Fprintln(os.Stderr, "speed:", err)
		os.Exit(1)
	}
}

// run makes the chosen measurements and prints their targets. After an error it prints those that
// it has, since they take long to measure.
func (c *comparison) run(chosen []string) error {
	dir, err := os.MkdirTemp("", "speed")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	c.baseTree, c.binary = filepath.Join(dir, "tree"), filepath.Join(dir, "now")
	if err := extract(c.commit, c.baseTree); err != nil {
		return err
	}
	if err := build(".", c.binary); err != nil {
		return err
	}
	var targets []target
	defer func() { printTargets(os.Stdout, targets) }()
	for _, m := range measurements {
		if !slices.Contains(chosen, m.name) {
			continue
		}
		fmt.Fprintln(os.Stderr, "speed: measuring", m.name)
		before := process.ChildrenTime()
		more, err := m.run(c)
		fmt.Fprintf(os.Stderr, "speed: %s took %.1f processor minutes\n", m.name, (process.ChildrenTime() - before).Minutes())
		if err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
		targets = append(targets, more...)
	}
	return nil
}

// baseBinary builds simulate from the base commit.
func (c *comparison) baseBinary() (string, error) {
	binary := filepath.Join(filepath.Dir(c.binary), "base")
	return binary, build(c.baseTree, binary)
}
