package program

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/sim/disk"
	"simulacrum/simtest"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// File is a scenario with [program] as a Go value. Only Program.Module or Program.Package is needed.
// A file that Load reads may have every key of package spec as well.
type File struct {
	Name     string   `toml:"name,omitempty"` // "": the file's
	Doc      string   `toml:"doc,omitempty"`
	Duration string   `toml:"duration,omitempty"` // for how long clients work; "": 30s
	Recovery string   `toml:"recovery,omitempty"` // how long after all faults each key must be served again; "": 5s
	Program  Program  `toml:"program"`
	Client   Requests `toml:"client,omitempty"`
	Topology Topology `toml:"topology,omitempty"`
	Faults   Faults   `toml:"faults,omitempty"`
	Checks   Checks   `toml:"checks,omitempty"`
}

// Topology is where machines stand. None: one region of three zones, with a node in each and four clients.
type Topology struct {
	Region []Region `toml:"region,omitempty"`
}

// Region is a place with some zones.
type Region struct {
	Name    string   `toml:"name"`
	Zones   []string `toml:"zones,omitempty"`  // their names; none: one zone
	Nodes   int      `toml:"nodes,omitzero"`   // in each zone
	Clients int      `toml:"clients,omitzero"` // in all of the region
}

// Faults are what each seed draws, and what happens for each.
type Faults struct {
	Families []string `toml:"families,omitempty"` // nil: all that machines can have
	Strength int      `toml:"strength,omitzero"`  // 1 to 5; 0: 3
	MaxDown  int      `toml:"max-down,omitzero"`  // nodes that may be broken at one time; 0: all
	Plan     []string `toml:"plan,omitempty"`
}

// Program is what a machine runs.
type Program struct {
	// Module is a file that simulate build made. Package, instead, is what to build before the first run: ./cmd/server, or
	// go.etcd.io/etcd/v3/contrib/raftexample@v3.7.3.
	Module  string `toml:"module,omitempty"`
	Package string `toml:"package,omitempty"`
	Tags    string `toml:"tags,omitempty"`
	// Args are its arguments, without its name, and Env its environment, as NAME=VALUE. In both {name}, {address} and {number} are the
	// node's own, and {nodes TEXT} is TEXT for each node, with commas between, where NAME, ADDRESS and NUMBER stand for that node;
	// {peers TEXT} leaves the node itself out.
	Args []string `toml:"args,omitempty"`
	Env  []string `toml:"env,omitempty"`
	// Files are there when it starts for the first time, by absolute name; {name} and the others may stand in them as well.
	Files map[string]string `toml:"files,omitempty"`
	// Ports are those at which clients find it, the most usual first.
	Ports []uint16 `toml:"ports,omitempty"`
	// Ready is a request by which clients see that a node has started: "GET /health", answered with a status below 400. "": its ports accept
	// connections.
	Ready string `toml:"ready,omitempty"`
	// Patience is for how long, in real time, it may compute without any call; then the run is ended. "": 3m.
	Patience string `toml:"patience,omitempty"`
	// AllowExit lists failure statuses with which the program may exit. Any other is a violation,
	// unless a fault explains it.
	AllowExit []int `toml:"allow-exit,omitempty"`
	// AllowPanic is a regular expression for the messages of panics that are not violations.
	AllowPanic string `toml:"allow-panic,omitempty"`
	// AllowLeak is a regular expression for the stacks of goroutines that may be blocked for ever.
	AllowLeak string `toml:"allow-leak,omitempty"`
	// Grace is how long the program may take to exit after SIGTERM before it is killed; "": 5s.
	Grace string `toml:"grace,omitempty"`
	// Scheduler is the strategy for its goroutines: uniform, priority or starve; "": drawn.
	Scheduler string `toml:"scheduler,omitempty"`
	// NoPauses keeps the scheduler from stopping a goroutine for some virtual time.
	NoPauses bool `toml:"no-pauses,omitempty"`
	// Engine is "wazero" to have that run the program even where a faster engine can: see guest.CompilePortable. A run is the same in both.
	Engine string `toml:"engine,omitempty"`
}

// Limits of what a file may ask for.
const (
	maxFiles    = 1_000
	maxFileSize = 8 << 20
	maxArgs     = 10_000
)

// section is what guest programs add to a scenario file.
type section struct {
	Recovery spec.Duration `toml:"recovery,omitzero"` // another name for liveness in [checks]
	Program  Program       `toml:"program"`
	Client   Requests      `toml:"client,omitempty"`
	Checks   Checks        `toml:"checks"`
}

// Complete implements spec.Section.
func (c *section) Complete(s *spec.Scenario, given spec.Given) {
	if given("recovery") && !given("checks", "liveness") {
		s.Checks.Liveness, c.Recovery = c.Recovery, 0
	}
	if c.NeedsNoClients() && !given("client") && !given("topology") {
		for i := range s.Topology.Regions {
			s.Topology.Regions[i].Clients = 0
		}
	}
}

// Validate implements spec.Section.
func (c *section) Validate(*spec.Scenario) (toml.Key, error) {
	if c.Recovery != 0 {
		return toml.Key{"recovery"}, errors.New("recovery is another name for liveness in [checks]: keep one of the two")
	}
	if err := c.Program.check(); err != nil {
		return toml.Key{"program"}, fmt.Errorf("[program]: %w", err)
	}
	if _, err := c.Checks.judge(); err != nil {
		return toml.Key{"checks"}, fmt.Errorf("[checks]: %w", err)
	}
	return nil, nil
}

// NeedsNoClients implements spec.Clientless.
func (c *section) NeedsNoClients() bool {
	return reflect.ValueOf(c.Client).IsZero() && c.Checks == Checks{}
}

// defaults returns the scenario whose values apply to the keys that a file omits.
func defaults(name string) *spec.Scenario {
	s := (&simtest.System{Name: name}).Scenario()
	s.Sections = append(s.Sections, &section{})
	return s
}

// Load reads a scenario file with [program], which may be one that a run has written.
func Load(name string) (*simtest.System, error) {
	sc, err := spec.Load(name, defaults(run.Stem(name)))
	if err != nil {
		return nil, harness.UsageError(err)
	}
	s, err := systemOf(sc, filepath.Dir(name))
	if err != nil {
		return nil, &run.UsageError{File: name, What: err.Error()}
	}
	s.File = name
	return s, nil
}

// System returns the system whose nodes run the program.
func (f *File) System() (*simtest.System, error) {
	text, err := toml.Marshal(f)
	if err != nil {
		return nil, err
	}
	sc, err := spec.Parse(string(text), defaults("program"))
	if err != nil {
		return nil, errors.Unwrap(err) // the line is in no file
	}
	if f.Faults.Families != nil && len(f.Faults.Families) == 0 { // the encoder omits an empty list
		sc.Faults.Families = []string{}
	}
	return systemOf(sc, "")
}

// systemOf returns the system of a valid scenario, whose file names are relative to folder. It makes
// them absolute, so that the scenarios that runs write work from anywhere.
func systemOf(sc *spec.Scenario, folder string) (*simtest.System, error) {
	c := spec.SectionOf[*section](sc)
	sc.Doc = cmp.Or(sc.Doc, "the program "+cmp.Or(c.Program.Package, c.Program.Module))
	p, err := newProcess(&c.Program, folder)
	if err != nil {
		return nil, err
	}
	s := &simtest.System{
		Node: p.run, Stop: p.stop, Monitor: monitorIn,
		Prepare: p.prepare, Inputs: c.modules, Disk: disk.Config{Ordered: true}, Probes: probes(),
	}
	if s.Check, err = c.Checks.judge(); err != nil {
		return nil, fmt.Errorf("[checks]: %w", err)
	}
	if len(sc.Places().Clients) > 0 || !c.NeedsNoClients() {
		if s.Client, err = c.Client.client(p, folder, s); err != nil {
			return nil, fmt.Errorf("[client]: %w", err)
		}
	}
	s.SetScenario(sc)
	s.Text = s.Scenario().String()
	return s, nil
}

// modules returns the files of the compiled programs of nodes and clients.
func (c *section) modules() ([]string, error) {
	var files []string
	for _, p := range []Program{c.Program, {Module: c.Client.Module, Package: c.Client.Package, Tags: c.Client.Tags}} {
		if p.Package != "" {
			var err error
			if p.Module, err = place(&p); err != nil {
				return nil, err
			}
		}
		if p.Module != "" {
			files = append(files, p.Module)
		}
	}
	return files, nil
}

func (p *Program) check() error {
	switch {
	case (p.Module == "") == (p.Package == ""):
		return fmt.Errorf(`set module = "server.wasm", which simulate build makes, or package = "./cmd/server"`)
	case len(p.Args)+len(p.Env) > maxArgs:
		return fmt.Errorf("%d arguments and variables: use at most %d", len(p.Args)+len(p.Env), maxArgs)
	case len(p.Files) > maxFiles:
		return fmt.Errorf("%d files: use at most %d", len(p.Files), maxFiles)
	case p.Engine != "" && p.Engine != portableEngine:
		return fmt.Errorf("engine %q: use %s, or omit it", p.Engine, portableEngine)
	case slices.Contains(p.Ports, 0):
		return fmt.Errorf("port 0: use the port on which the program listens")
	}
	for _, v := range p.Env {
		if !strings.Contains(v, "=") {
			return fmt.Errorf("env has %q: use NAME=VALUE", v)
		}
	}
	for name, text := range p.Files {
		if !filepath.IsAbs(name) || len(text) > maxFileSize {
			return fmt.Errorf("the file %q: use an absolute path, and at most %d MB", name, maxFileSize>>20)
		}
	}
	return nil
}
