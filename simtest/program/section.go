package program

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/sim/disk"
	"simulacrum/simtest"
	"simulacrum/simtest/spec"
)

// section is what guest programs add to a scenario file, with [program] or with [[program]].
type section[P Program | []Program] struct {
	Recovery spec.Duration `toml:"recovery,omitzero"` // another name for liveness in [checks]
	Program  P             `toml:"program"`
	Client   Requests      `toml:"client,omitempty"`
	Checks   Checks        `toml:"checks"`
}

// programSection is either kind of section.
type programSection interface {
	system(sc *spec.Scenario, folder string) (*simtest.System, error)
	programs() (all []*Program, isList bool)
	requests() *Requests
}

// defaults returns the scenario whose values apply to the keys that the text of a file omits.
func defaults(name, text string) *spec.Scenario {
	s := (&simtest.System{Name: name}).Scenario()
	if spec.IsList(text, "program") {
		s.Sections = append(s.Sections, &section[[]Program]{})
	} else {
		s.Sections = append(s.Sections, &section[Program]{})
	}
	s.Sections = append(s.Sections, &operatorSection{})
	return s
}

func (c *section[P]) requests() *Requests { return &c.Client }

// programs returns the section's programs, and reports whether they are a list.
func (c *section[P]) programs() (all []*Program, isList bool) {
	if one, ok := any(&c.Program).(*Program); ok {
		return []*Program{one}, false
	}
	return pointersTo(any(c.Program).([]Program)), true
}

func pointersTo(list []Program) (all []*Program) {
	for i := range list {
		all = append(all, &list[i])
	}
	return all
}

// Complete implements spec.Section.
func (c *section[P]) Complete(s *spec.Scenario, given spec.Given) {
	c.Client.complete(s, given)
	if given("recovery") && !given("checks", "liveness") {
		s.Checks.Liveness, c.Recovery = c.Recovery, 0
	}
	if given("topology") {
		return
	}
	region := &s.Topology.Regions[0]
	if c.NeedsNoClients() && !given("client") {
		region.Clients = 0
	}
	if all, isList := c.programs(); isList {
		fitRegion(region, nodeCount(all))
	}
}

// NeedsNoClients implements spec.Clientless.
func (c *section[P]) NeedsNoClients() bool { return isZero(c.Client, c.Checks) }

// WarnOfUnusedKeys implements spec.Section.
func (c *section[P]) WarnOfUnusedKeys(s *spec.Scenario, given spec.Given) {
	if given("system") && spec.SystemName(s.String()) != s.Name {
		s.Warn("system has no effect in a scenario with [program]")
	}
	c.Client.warnOfUnusedKeys(s)
	all, _ := c.programs()
	for _, p := range all {
		if p.Ready != "" && p.readyProtocol(c.Client.Protocol) == "" {
			s.Warn(`ready = %q has no effect: set ports, and write a request such as "GET /health" or set protocol in [client]`, p.Ready)
		}
	}
}

// isZero reports whether a scenario says nothing about clients and their history.
func isZero(client Requests, checks Checks) bool {
	return reflect.ValueOf(client).IsZero() && checks == Checks{}
}

// AssignNodes implements spec.Section. Validate reports programs that do not fit.
func (c *section[P]) AssignNodes(t *nemesis.Topology) {
	all, isList := c.programs()
	if isList {
		_ = assign(all, t.Nodes)
		return
	}
	for _, nodes := range [][]nemesis.Place{t.Nodes, t.Spares} {
		for i := range nodes {
			nodes[i].Versions = all[0].versionCount()
		}
	}
}

var (
	programName = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)
	// reservedName matches the names that machines and the instances of programs have.
	reservedName = regexp.MustCompile(`^([nc][0-9]+|localhost|.*-[0-9]+)$`)
)

// Validate implements spec.Section.
func (c *section[P]) Validate(s *spec.Scenario) (toml.Key, error) {
	if c.Recovery != 0 {
		return toml.Key{"recovery"}, errors.New("recovery is another name for liveness in [checks]: keep one of the two")
	}
	if _, err := c.Checks.judge(); err != nil {
		return toml.Key{"checks"}, fmt.Errorf("[checks]: %w", err)
	}
	all, isList := c.programs()
	if isList {
		return validateList(all, s.Places())
	}
	err := all[0].check()
	if p := all[0]; err == nil && (p.Name != "" || p.Count != 0 || len(p.In) > 0) {
		err = errors.New("name, count and in are for several programs: write [[program]]")
	}
	if err != nil {
		return toml.Key{"program"}, fmt.Errorf("[program]: %w", err)
	}
	return nil, nil
}

// validatePrograms checks each [[program]] and its name.
func validatePrograms(all []*Program) (toml.Key, error) {
	for i, p := range all {
		err := p.check()
		switch {
		case !programName.MatchString(p.Name) || reservedName.MatchString(p.Name):
			err = errors.New(`set a name such as "api", of lower-case letters, digits and dashes; it must not look like n1, c1 or api-1`)
		case slices.ContainsFunc(all[:i], func(o *Program) bool { return o.Name == p.Name }):
			err = errors.New("two programs have this name: rename one")
		case p.Count < 0:
			err = fmt.Errorf("count = %d: use 1 or more", p.Count)
		}
		if err != nil {
			return toml.Key{"program", spec.Element(i)}, fmt.Errorf("[[program]] %q: %w", p.Name, err)
		}
	}
	return nil, nil
}

func validateList(all []*Program, t nemesis.Topology) (toml.Key, error) {
	if key, err := validatePrograms(all); err != nil {
		return key, err
	}
	if len(t.Spares) > 0 {
		return toml.Key{"topology"}, errors.New("no [[program]] would run on a spare: remove spares, or write one [program] whose args have {if-other-node TEXT}")
	}
	if err := assign(all, t.Nodes); err != nil {
		return toml.Key{"topology"}, err
	}
	return nil, nil
}

// systemOf returns the system of a valid scenario, whose file names are relative to folder. It makes
// them absolute, so that the scenarios that runs write work from anywhere.
func systemOf(sc *spec.Scenario, folder string) (*simtest.System, error) {
	return spec.SectionOf[programSection](sc).system(sc, folder)
}

func (c *section[P]) system(sc *spec.Scenario, folder string) (*simtest.System, error) {
	programs, isList := c.programs()
	if isList {
		sc.Doc = cmp.Or(sc.Doc, fmt.Sprintf("a system of %d programs", len(programs)))
	} else {
		name := cmp.Or(programs[0].Package, programs[0].Module)
		if dir, err := filepath.Abs(filepath.Join(folder, name)); err == nil && strings.HasPrefix(name, ".") {
			name = filepath.Base(dir)
		}
		sc.Doc = cmp.Or(sc.Doc, "the program "+name)
	}
	hasClients := len(sc.Places().Clients) > 0 || !c.NeedsNoClients()
	s, err := newSystem(sc, programs, &c.Client, c.Checks, folder, hasClients, false)
	if err != nil {
		return nil, err
	}
	s.SetScenario(sc)
	s.Text = s.Scenario().String()
	return s, nil
}

// newSystem returns the system that runs the programs of sc, and refuses choices that it could not
// follow. It does not set the system's scenario.
func newSystem(sc *spec.Scenario, programs []*Program, client *Requests, checks Checks, folder string, hasClients, hasDatabase bool) (*simtest.System, error) {
	if err := checkChoices(sc, programs); err != nil {
		return nil, err
	}
	all, err := newParts(programs, folder)
	if err != nil {
		return nil, err
	}
	if err := all.checkPlaceholders(*client, hasDatabase); err != nil {
		return nil, err
	}
	if err := all.checkWaits(); err != nil {
		return nil, err
	}
	hasWaits := slices.ContainsFunc(programs, func(p *Program) bool { return p.WaitFor != "" })
	for _, p := range slices.Concat(all...) {
		p.protocol, p.isAwaited = client.Protocol, hasWaits
	}
	s := &simtest.System{
		Node: all.run, Stop: all.stop, Monitor: monitorIn, Prepare: all.prepare, PreparePatterns: all.preparePatterns,
		Disk: disk.Config{Ordered: true}, Probes: probes(),
		Inputs: func() ([]string, error) { return all.modules(client) },
	}
	drawer := partsDrawer{shared: all, hasChoices: sc.Vary.Choices != nil}
	s.PrepareRun, s.Configure = drawer.prepare, drawer.configure
	if s.Check, err = checks.judge(); err != nil {
		return nil, fmt.Errorf("[checks]: %w", err)
	}
	if operator := spec.SectionOf[*operatorSection](sc); operator != nil {
		if err := operator.addTo(s, folder); err != nil {
			return nil, err
		}
	}
	if hasClients {
		if s.Client, err = client.client(all, folder, s); err != nil {
			return nil, fmt.Errorf("[client]: %w", err)
		}
	}
	return s, nil
}
