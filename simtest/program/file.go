package program

import (
	"bytes"
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/sim/disk"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
)

// File is a scenario with [program]. Only Program.Module or Program.Package is needed.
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

	folder string // names of files are relative to it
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
	// Engine is "wazero" to have that run the program even where a faster engine can: see guest.CompilePortable. A run is the same in both.
	Engine string `toml:"engine,omitempty"`
}

// Limits of what a file may ask for.
const (
	maxFiles    = 1_000
	maxFileSize = 8 << 20
	maxArgs     = 10_000
)

// Load reads a scenario's file: one with [program], or one that a run of such wrote.
func Load(name string) (*simtest.System, error) {
	text, err := nemesis.ReadText(name)
	if err != nil {
		return nil, &run.UsageError{What: err.Error()}
	}
	f := &File{}
	pinned := described{}
	_, err = toml.Decode(text, &pinned)
	if err != nil {
		return nil, mistake(name, err)
	}
	if pinned.System != "" { // of a run: what was drawn is for package simtest to read
		f.Name, f.Program, f.Client, f.Topology, f.Checks = pinned.System, pinned.Program, pinned.Client, pinned.Topology, pinned.Checks
	} else if meta, err := toml.Decode(text, f); err != nil {
		return nil, mistake(name, err)
	} else if extra := meta.Undecoded(); len(extra) > 0 {
		return nil, &run.UsageError{File: name, Line: lineOf(text, extra[0]), What: "unknown key " + extra[0].String(), Remedy: "docs/guests.md lists what there is"}
	}
	f.folder = filepath.Dir(name)
	if f.Name == "" {
		f.Name = run.Stem(name)
	}
	s, err := f.System()
	if err != nil {
		return nil, &run.UsageError{File: name, What: err.Error()}
	}
	if pinned.System == "" {
		s.File = name
	}
	return s, nil
}

func mistake(file string, err error) error {
	u := &run.UsageError{File: file, What: err.Error()}
	if p, ok := err.(toml.ParseError); ok {
		u.Line, u.What = p.Position.Line, p.Message
	}
	return u
}

// lineOf finds the line of a key, roughly: the first that begins with its last part. 0: none.
func lineOf(text string, key toml.Key) int {
	for i, line := range strings.Split(text, "\n") {
		if strings.HasPrefix(strings.Trim(line, "[ \t\"'"), key[len(key)-1]) {
			return i + 1
		}
	}
	return 0
}

// System is the system of a file: its nodes run the program.
func (f *File) System() (*simtest.System, error) {
	if err := f.Program.check(); err != nil {
		return nil, fmt.Errorf("[program]: %w", err)
	}
	own := *f
	p, err := newProcess(&own.Program, f.folder)
	if err != nil {
		return nil, err
	}
	s := &simtest.System{Name: f.Name, Doc: cmp.Or(f.Doc, "the program "+cmp.Or(f.Program.Package, f.Program.Module)), Node: p.run, Prepare: p.prepare, Disk: disk.Config{Ordered: true},
		Strength: f.Faults.Strength, MaxDown: f.Faults.MaxDown, Probes: probes()}
	if s.Check, err = f.Checks.judge(); err != nil {
		return nil, fmt.Errorf("[checks]: %w", err)
	}
	if s.Client, err = own.Client.client(p, f.folder, s); err != nil {
		return nil, fmt.Errorf("[client]: %w", err)
	}
	for _, t := range []struct {
		text string
		to   *time.Duration
	}{{f.Duration, &s.Duration}, {f.Recovery, &s.Recovery}} {
		if t.text == "" {
			continue
		}
		if *t.to, err = time.ParseDuration(t.text); err != nil || *t.to <= 0 {
			return nil, fmt.Errorf("the time %q: say one with its unit, such as 30s", t.text)
		}
	}
	for _, r := range f.Topology.Region {
		s.Regions = append(s.Regions, simtest.Region{Name: r.Name, Zones: len(r.Zones), Nodes: r.Nodes, Clients: r.Clients})
	}
	if f.Faults.Families != nil {
		s.Faults = []nemesis.Family{}
	}
	for _, name := range f.Faults.Families {
		family, err := nemesis.ParseFamily(name)
		if err != nil {
			return nil, err
		}
		s.Faults = append(s.Faults, family)
	}
	if s.Plan, err = nemesis.ParsePlan(strings.Join(f.Faults.Plan, "\n")); err != nil {
		return nil, fmt.Errorf("[faults]: %w", err)
	}
	s.Text, err = own.text()
	return s, err
}

// described is what a run's own scenario says of its program.
type described struct {
	System   string   `toml:"system,omitempty"`
	Program  Program  `toml:"program"`
	Client   Requests `toml:"client,omitempty"`
	Topology Topology `toml:"topology,omitempty"`
	Checks   Checks   `toml:"checks,omitempty"`
}

// text is what each run's own scenario holds of the file: all but what is drawn.
func (f *File) text() (string, error) {
	var b bytes.Buffer
	e := toml.NewEncoder(&b)
	e.Indent = ""
	err := e.Encode(described{Program: f.Program, Client: f.Client, Topology: f.Topology, Checks: f.Checks})
	return b.String(), err
}

func (p *Program) check() error {
	switch {
	case (p.Module == "") == (p.Package == ""):
		return fmt.Errorf(`say module = "server.wasm", which simulate build makes, or package = "./cmd/server"`)
	case len(p.Args)+len(p.Env) > maxArgs:
		return fmt.Errorf("%d arguments and variables: say at most %d", len(p.Args)+len(p.Env), maxArgs)
	case len(p.Files) > maxFiles:
		return fmt.Errorf("%d files: say at most %d", len(p.Files), maxFiles)
	case p.Engine != "" && p.Engine != portableEngine:
		return fmt.Errorf("engine %q: say %s, or leave it out", p.Engine, portableEngine)
	case slices.Contains(p.Ports, 0):
		return fmt.Errorf("port 0: say the one at which the program listens")
	}
	for _, v := range p.Env {
		if !strings.Contains(v, "=") {
			return fmt.Errorf("env has %q: say NAME=VALUE", v)
		}
	}
	for name, text := range p.Files {
		if !filepath.IsAbs(name) || len(text) > maxFileSize {
			return fmt.Errorf("the file %q: say an absolute name, and at most %d MB", name, maxFileSize>>20)
		}
	}
	return nil
}
