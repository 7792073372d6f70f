package program

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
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
	// Name, Count and In are for [[program]] only. Count nodes run the program; 0: one. They are
	// spread over the regions and zones that In lists, such as "east" and "west/a"; empty: all.
	Name  string   `toml:"name,omitempty"`
	Count int      `toml:"count,omitzero"`
	In    []string `toml:"in,omitempty"`
	// Module is a file that simulate build made. Package, instead, is what to build before the first run: ./cmd/server, or
	// go.etcd.io/etcd/v3/contrib/raftexample@v3.7.3.
	Module  string `toml:"module,omitempty"`
	Package string `toml:"package,omitempty"`
	Tags    string `toml:"tags,omitempty" effect:"program"`
	// Library is MODULE@VERSION. Package is built with that version of the module, which then counts as
	// the program's version.
	Library string `toml:"library,omitempty" effect:"program"`
	// Constants are constants and variables of any package that get other values: see build.Constant.
	Constants map[string]Values `toml:"constants,omitempty" effect:"program"`
	// Drawn holds the values of Constants in one run. The seed draws those that it omits.
	Drawn map[string]Value `toml:"drawn,omitempty" effect:"program"`
	// Versions hold the settings that only some versions of the program need.
	Versions []VersionSettings `toml:"versions,omitempty" effect:"program"`
	// Cover builds Package with coverage counters for the packages of its own module.
	Cover bool `toml:"cover,omitempty"`
	// Race builds Package, and the packages among Upgrades, with the race detector.
	Race bool `toml:"race,omitempty"`
	// AllowRace is a regular expression. A race is no violation if it matches a frame of either access.
	AllowRace string `toml:"allow-race,omitempty" effect:"event"`
	// Upgrades are its later versions, oldest first: packages, or modules if they end in .wasm.
	Upgrades []string `toml:"upgrades,omitempty" effect:"event"`
	// Args are its arguments, without its name, and Env its environment, as NAME=VALUE. In both {name}, {address} and {number} are the
	// node's own, and {nodes TEXT} is TEXT for each node, with commas between, where NAME, ADDRESS and NUMBER stand for that node;
	// {peers TEXT} leaves the node itself out. Both list the nodes of the same program, and {nodes:P TEXT} those of P.
	// {if-first-node TEXT}, {if-other-node TEXT}, {if-first-start TEXT} and {if-restart TEXT} are TEXT only there and then.
	Args []string `toml:"args,omitempty" effect:"program"`
	Env  []string `toml:"env,omitempty" effect:"program"`
	// JoinArgs follow Args on a spare. {members TEXT} lists the members at each start, including the node.
	JoinArgs []string `toml:"join-args,omitempty" effect:"event"`
	// Focus has prefixes of the names of the functions at which most seeds draw their faults.
	Focus []string `toml:"focus,omitempty" effect:"draw"`
	// Files are there when it starts for the first time, by absolute name; {name} and the others may stand in them as well.
	Files map[string]string `toml:"files,omitempty" effect:"program"`
	// Ports are those at which clients find it, the most usual first.
	Ports []uint16 `toml:"ports,omitempty"`
	// Ready is a request that a node answers without an error once it has started: "GET /health", or one in the
	// protocol of the clients. ReadyLog, instead, is a regular expression for a line that it then writes.
	// Without either, a node is ready when it listens on its ports.
	Ready    string `toml:"ready,omitempty"`
	ReadyLog string `toml:"ready-log,omitempty" effect:"event"`
	// WaitFor delays the first start of a node until others have been ready: the "first-node" or the
	// "previous-node" of its program, or all nodes of the [[program]] with that name.
	WaitFor string `toml:"wait-for,omitempty" effect:"event"`
	// Patience is for how long, in real time, it may compute without any call; then the run is ended. "": 3m.
	Patience string `toml:"patience,omitempty" effect:"limit"`
	// AllowExit lists failure statuses with which the program may exit. Any other is a violation,
	// unless a fault explains it.
	AllowExit []int `toml:"allow-exit,omitempty" effect:"event"`
	// AllowExitAfter limits AllowExit to the exits whose last line of output matches this regular expression.
	AllowExitAfter string `toml:"allow-exit-after,omitempty" effect:"event"`
	// AllowPanic is a regular expression for the messages of panics that are not violations.
	AllowPanic string `toml:"allow-panic,omitempty" effect:"event"`
	// AllowLeak is a regular expression for the stacks of goroutines that may be blocked for ever.
	AllowLeak string `toml:"allow-leak,omitempty" effect:"event"`
	// Grace is how long the program may take to exit after SIGTERM before it is killed; "": 5s.
	Grace string `toml:"grace,omitempty" effect:"limit"`
	// Scheduler is the strategy for its goroutines: uniform, priority or starve; "": drawn.
	Scheduler string `toml:"scheduler,omitempty" effect:"draw"`
	// NoPauses keeps the scheduler from stopping a goroutine for some virtual time.
	NoPauses bool `toml:"no-pauses,omitempty" effect:"draw"`
	// Engine is "wazero" to have that run the program even where a faster engine can: see guest.CompilePortable. A run is the same in both.
	Engine string `toml:"engine,omitempty" effect:"speed"`
}

// Limits of what a file may ask for.
const (
	maxFiles    = 1_000
	maxFileSize = 8 << 20
	maxArgs     = 10_000
	maxUpgrades = 20
)

// Load reads a scenario file with [program], which may be one that a run has written.
func Load(name string) (*simtest.System, error) { return loadVersion(name, "") }

// loadVersion is Load with the version that -from gives, unless that is "".
func loadVersion(name, version string) (*simtest.System, error) {
	text, err := nemesis.ReadText(name)
	if err != nil {
		return nil, harness.UsageError(err)
	}
	sc, err := spec.Parse(text, defaults(run.Stem(name), text))
	if err != nil {
		return nil, harness.UsageError(spec.InFile(name, err))
	}
	if version != "" {
		if err := selectVersion(sc, version); err != nil {
			return nil, &run.UsageError{File: name, What: fmt.Sprintf("-from %s: %v", version, err)}
		}
	}
	s, err := systemOf(sc, filepath.Dir(name))
	if err != nil {
		return nil, &run.UsageError{File: name, What: err.Error()}
	}
	s.File = name
	prepare := s.PrepareRun
	s.PrepareRun = func(setup *harness.Setup) error {
		setup.TwoBuilds = version != "" // the harness refuses a -from that no system has applied
		return prepare(setup)
	}
	return s, nil
}

// System returns the system whose nodes run the program.
func (f *File) System() (*simtest.System, error) {
	text, err := toml.Marshal(f)
	if err != nil {
		return nil, err
	}
	sc, err := spec.Parse(string(text), defaults("program", string(text)))
	if err != nil {
		return nil, errors.Unwrap(err) // the line is in no file
	}
	if f.Faults.Families != nil && len(f.Faults.Families) == 0 { // the encoder omits an empty list
		sc.Faults.Families = []string{}
	}
	return systemOf(sc, "")
}

func (p *Program) check() error {
	switch {
	case (p.Module == "") == (p.Package == ""):
		return fmt.Errorf(`set module = "server.wasm", which simulate build makes, or package = "./cmd/server"`)
	case p.Cover && p.Package == "":
		return errors.New("cover applies to a package: remove it, and make the module with simulate build -cover")
	case p.Race && p.Package == "":
		return errors.New("race applies to a package: remove it, and make the module with simulate build -race")
	case len(p.Args)+len(p.JoinArgs)+len(p.Env) > maxArgs:
		return fmt.Errorf("%d arguments and variables: use at most %d", len(p.Args)+len(p.JoinArgs)+len(p.Env), maxArgs)
	case len(p.Upgrades) > maxUpgrades || slices.Contains(p.Upgrades, ""):
		return fmt.Errorf("upgrades: list at most %d packages or modules", maxUpgrades)
	case len(p.Files) > maxFiles:
		return fmt.Errorf("%d files: use at most %d", len(p.Files), maxFiles)
	case p.Engine != "" && p.Engine != portableEngine:
		return fmt.Errorf("engine %q: use %s, or omit it", p.Engine, portableEngine)
	case slices.Contains(p.Ports, 0):
		return fmt.Errorf("port 0: use the port on which the program listens")
	}
	for _, v := range p.withVersionSettings().Env {
		if !strings.Contains(v, "=") {
			return fmt.Errorf("env has %q: use NAME=VALUE", v)
		}
	}
	for name, text := range p.Files {
		if !filepath.IsAbs(name) || len(text) > maxFileSize {
			return fmt.Errorf("the file %q: use an absolute path, and at most %d MB", name, maxFileSize>>20)
		}
	}
	if err := p.checkReadiness(); err != nil {
		return err
	}
	if err := p.checkVersions(); err != nil {
		return err
	}
	return p.checkConstants()
}
