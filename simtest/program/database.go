package program

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"sync"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// databaseName is the key that adds the database to a scenario. It is also the host name of the
// database's nodes, and the name of their program in plans.
const databaseName = "database"

// maxApplicationMachines limits the sum of the counts of the programs beside the database.
const maxApplicationMachines = 200

// application is what programs add to a scenario of the database. The topology describes the
// database's nodes and the clients, and each instance of a program gets a further machine.
type application struct {
	Database bool      `toml:"database"`
	Program  []Program `toml:"program"`
	Client   Requests  `toml:"client,omitempty"`
	Checks   Checks    `toml:"checks"`

	system  *simtest.System // set once the file has been read
	hasFrom bool            // the file says when faults begin
}

var (
	_ harness.Application = (*application)(nil)
	_ shrink.Section      = (*application)(nil)
)

func (a *application) programs() []*Program { return pointersTo(a.Program) }

// Complete implements spec.Section.
func (a *application) Complete(s *spec.Scenario, given spec.Given) {
	a.Client.complete(s, given)
	a.hasFrom = given("faults", "from")
}

// applicationMachine matches the names of the programs' machines.
var applicationMachine = regexp.MustCompile(`^a[0-9]+$`)

// Validate implements spec.Section.
func (a *application) Validate(s *spec.Scenario) (toml.Key, error) {
	if !a.Database {
		return toml.Key{databaseName}, errors.New("database = false: omit the key for a scenario without the database")
	}
	if _, err := a.Checks.judge(); err != nil {
		return toml.Key{"checks"}, fmt.Errorf("[checks]: %w", err)
	}
	all := a.programs()
	if key, err := validatePrograms(all); err != nil {
		return key, err
	}
	for i, p := range all {
		if p.Name == databaseName || applicationMachine.MatchString(p.Name) {
			return toml.Key{"program", spec.Element(i)}, fmt.Errorf("[[program]] %q: the database or a machine has this name: rename the program", p.Name)
		}
	}
	if n := nodeCount(all); n > maxApplicationMachines {
		return toml.Key{"program"}, fmt.Errorf("the counts of the programs add up to more than %d: use fewer", maxApplicationMachines)
	}
	_, err := addMachines(all, s.Places())
	return toml.Key{"program"}, err
}

// AssignNodes implements spec.Section. Validate reports programs that have no place.
func (a *application) AssignNodes(t *nemesis.Topology) {
	for _, nodes := range [][]nemesis.Place{t.Nodes, t.Spares} {
		for i := range nodes {
			nodes[i].Program = databaseName
		}
	}
	t.Applications, _ = addMachines(a.programs(), *t)
}

// addMachines returns a machine for each instance of the programs, in the zones that have nodes or
// clients. Each goes to the region, and then to the zone, in which its program has the fewest. The
// machines are returned with an error too, so that a plan that names them is not blamed for it.
func addMachines(all []*Program, t nemesis.Topology) (machines []nemesis.Place, err error) {
	zones := slices.Concat(t.Nodes, t.Clients)
	for _, p := range all {
		spread := newSpreader(p)
		if wrong := p.checkPlaces(zones); wrong != nil {
			err, spread.in = wrong, nil
		}
		for range min(max(p.Count, 1), maxApplicationMachines) {
			if zone := spread.next(zones, func(*nemesis.Place) bool { return true }); zone != nil {
				name := fmt.Sprint("a", len(machines)+1)
				machines = append(machines, nemesis.Place{Name: name, Region: zone.Region, Zone: zone.Zone, Program: p.Name, Versions: p.versionCount()})
			}
		}
	}
	return machines, err
}

// Shrink implements shrink.Section. It restores constants, and halves the count of each program.
func (a *application) Shrink(try func(change func(*spec.Scenario)) bool) {
	shrinkConstants(a.programs(), try)
	for i, p := range a.Program {
		for count := p.Count / 2; count > 0; count /= 2 {
			if !try(func(s *spec.Scenario) { spec.SectionOf[*application](s).Program[i].Count = count }) {
				break
			}
		}
	}
}

// Probes implements harness.Application.
func (a *application) Probes() []env.Probe { return a.system.Probes }

// Prepare implements harness.Application.
func (a *application) Prepare(s *harness.Setup) error { return a.system.PrepareApplication(s) }

// Deploy implements harness.Application.
func (a *application) Deploy(r *harness.Run, b *world.Backend) harness.ApplicationDeployment {
	return a.system.DeployApplication(r, b)
}

// databaseLibrary holds the one scenario of a file with programs and the database. It implements
// harness.Library.
type databaseLibrary struct {
	run.Runner // of the database
	scenario   *spec.Scenario
	system     harness.System
}

// Load implements harness.Library.
func (l databaseLibrary) Load(string) (*spec.Scenario, harness.System, error) {
	return l.scenario.Clone(), l.system, nil
}

// loadWithDatabase returns the runner of a scenario file with programs and the database.
func loadWithDatabase(database run.Runner, file, text string) (run.Runner, error) {
	loader, ok := database.(harness.BackendLoader)
	switch {
	case !ok:
		return nil, &run.UsageError{File: file, What: "this command has no database", Remedy: "run the scenario with simulate"}
	case !spec.IsList(text, "program"):
		return nil, &run.UsageError{File: file, What: "programs beside the database need names", Remedy: `write [[program]] with name = "api"`}
	}
	sc, system, err := loader.LoadBackend(file, &application{})
	if err != nil {
		return nil, harness.UsageError(err)
	}
	a := spec.SectionOf[*application](sc)
	hasClients := !isZero(a.Client, a.Checks)
	if a.system, err = newSystem(sc, a.programs(), &a.Client, a.Checks, filepath.Dir(file), hasClients, true); err != nil {
		return nil, &run.UsageError{File: file, What: err.Error()}
	}
	a.system.File = file
	library := databaseLibrary{database, sc, system}
	runner := harness.Runner{Library: library}
	if a.hasFrom || len(sc.Faults.Families) == 0 {
		return runner, nil
	}
	return startupRunner{runner, library, &sync.Map{}}, nil
}

// WarnOfUnusedKeys implements spec.Section.
func (a *application) WarnOfUnusedKeys(s *spec.Scenario, _ spec.Given) { a.Client.warnOfUnusedKeys(s) }
