package spec

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
)

// Limits of a scenario.
const (
	maxNodes   = 1_000
	maxClients = 10_000
	maxRaces   = 1_000
	// maxDuration rejects a mistyped unit. Faults and bursts are drawn for the whole duration up front.
	maxDuration = Duration(1000 * time.Hour)
	// minDisk holds the logs of a node with little data, and one compaction of it.
	minDisk Bytes = 1 << 20
)

// reservedInNames are the characters that separate places in plans and constraints.
const reservedInNames = " /,|=:"

// Validate returns the first key that is wrong, and an error with the remedy.
func (s *Scenario) Validate() (toml.Key, error) {
	checks := []func() (toml.Key, error){s.validateTimes, s.validateTopology, s.validateMachines, s.validateHardware, s.validateNetwork, s.validateFaults, s.validateSLO, s.validateRequire, s.validateKnown, s.validateVariation, s.validateForks, s.validateOriginalPlan, s.validateChoices, s.Origin.Validate}
	for _, check := range checks {
		if key, err := check(); err != nil {
			return key, err
		}
	}
	for _, section := range s.Sections {
		if key, err := section.Validate(s); err != nil {
			return key, err
		}
	}
	return nil, nil
}

func (s *Scenario) validateTimes() (toml.Key, error) {
	switch f := s.Faults; {
	case s.Name == "" || strings.Trim(s.Name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "":
		return toml.Key{"name"}, fmt.Errorf("name = %q: use lower-case letters, digits and dashes", s.Name)
	case s.Duration <= 0:
		return toml.Key{"duration"}, fmt.Errorf(`duration = %q: set how long clients work, such as "60s"`, s.Duration)
	case s.Duration > maxDuration:
		return toml.Key{"duration"}, fmt.Errorf("duration = %q: use at most %s, and more seeds for more coverage", s.Duration, maxDuration)
	case s.Settle <= 0:
		return toml.Key{"settle"}, fmt.Errorf(`settle = %q: set how long the final operations may take, such as "60s"`, s.Settle)
	case f.From < 0 || f.To < f.From || f.To > s.Duration:
		return toml.Key{"faults", "to"}, fmt.Errorf("faults from %s to %s: the window must lie within the duration, %s", f.From, f.To, s.Duration)
	case s.Checks.Liveness <= 0:
		return toml.Key{"checks", "liveness"}, fmt.Errorf(`liveness = %q: set how soon after healing requests must succeed, such as "20s"`, s.Checks.Liveness)
	}
	return nil, nil
}

func (s *Scenario) validateTopology() (toml.Key, error) {
	if len(s.Topology.Regions) == 0 {
		return toml.Key{"topology"}, errors.New("there is no region: add [[topology.region]] with name, zones, nodes and clients")
	}
	var names []string
	nodes, spares, clients := 0, 0, 0
	for i, r := range s.Topology.Regions {
		key, err := r.validate()
		if err == nil && slices.Contains(names, r.Name) {
			key, err = "name", fmt.Errorf("two regions are named %q: rename one", r.Name)
		}
		if err == nil && r.Disks > 1 && SectionOf[RangeCounter](s) == nil {
			key, err = "disks", errors.New("only the built-in database can use several disks per node: omit disks")
		}
		if err != nil {
			return toml.Key{"topology", "region", Element(i), key}, err
		}
		names = append(names, r.Name)
		nodes, spares, clients = nodes+r.Nodes*len(r.Zones), spares+r.Spares*len(r.Zones), clients+r.Clients
	}
	switch {
	case nodes == 0 || nodes+spares > maxNodes:
		return toml.Key{"topology"}, fmt.Errorf("there are %d nodes and %d spares: use 1 to %d in all", nodes, spares, maxNodes)
	case clients == 0 && !slices.ContainsFunc(s.Sections, needsNoClients):
		return toml.Key{"topology"}, errors.New("there are no clients: set clients in some region")
	}
	return nil, nil
}

func (r *Region) validate() (key string, err error) {
	switch {
	case r.Name == "" || strings.ContainsAny(r.Name, reservedInNames):
		return "name", fmt.Errorf("invalid region name %q: use a name without spaces or any of /,|=: in it", r.Name)
	case len(r.Zones) == 0:
		return "zones", fmt.Errorf(`region %s has no zones: set zones = ["a"]`, r.Name)
	case r.Nodes < 0 || r.Nodes > maxNodes || r.Clients < 0 || r.Clients > maxClients:
		return "nodes", fmt.Errorf("region %s has %d nodes per zone and %d clients: use 0 to %d, and 0 to %d", r.Name, r.Nodes, r.Clients, maxNodes, maxClients)
	case r.Racks < 0 || r.Racks > r.Nodes:
		return "racks", fmt.Errorf("region %s has %d racks per zone for %d nodes: use at most as many racks as nodes, or omit racks", r.Name, r.Racks, r.Nodes)
	case r.Disk != 0 && r.Disk < minDisk:
		return "disk", fmt.Errorf("the disks of region %s have %s: use at least %s, or omit disk for 1TiB", r.Name, r.Disk, minDisk)
	case r.Disks < 0 || r.Disks > nemesis.MaxDisks:
		return "disks", fmt.Errorf("region %s has %d disks per node: use 1 to %d", r.Name, r.Disks, nemesis.MaxDisks)
	case r.Spares < 0 || r.Spares > maxNodes:
		return "spares", fmt.Errorf("region %s has %d spare nodes per zone: use 0 to %d", r.Name, r.Spares, maxNodes)
	}
	for i, z := range r.Zones {
		if z == "" || strings.ContainsAny(z, reservedInNames) || slices.Contains(r.Zones[:i], z) {
			return "zones", fmt.Errorf("zone %q of region %s: use distinct names without spaces or any of /,|=: in them", z, r.Name)
		}
	}
	return "", nil
}

func (s *Scenario) validateMachines() (toml.Key, error) {
	_, known := diskProfile(s.Disk.Profile)
	switch c, nodes := s.Clocks, len(s.Places().All()); {
	case c.MaxOffset <= 0:
		return toml.Key{"clocks", "max-offset"}, fmt.Errorf(`max-offset = %q: set how far apart clocks may be, such as "500ms"`, c.MaxOffset)
	case len(c.Offsets) > 0 && len(c.Offsets) != nodes:
		return toml.Key{"clocks", "offsets"}, fmt.Errorf("%d offsets for %d nodes: give one for each node, or none to have them drawn", len(c.Offsets), nodes)
	case !known && s.Disk.Profile != "":
		return toml.Key{"disk", "profile"}, fmt.Errorf("unknown disk profile %q: use nvme, ssd or spinning", s.Disk.Profile)
	case !slices.Contains([]string{"", NamesStrict, NamesOrdered, NamesDrawn}, s.Disk.Names):
		return toml.Key{"disk", "names"}, fmt.Errorf("names = %q: use strict, ordered or drawn", s.Disk.Names)
	}
	return nil, nil
}

func (s *Scenario) validateFaults() (toml.Key, error) {
	f := s.Faults
	for _, name := range f.Families {
		if _, err := nemesis.ParseFamily(name); err != nil {
			return toml.Key{"faults", "families"}, err
		}
	}
	if _, err := f.parsedKinds(); err != nil {
		return toml.Key{"faults", "kinds"}, err
	}
	for _, name := range f.Always {
		if len(f.Families) > 0 && !slices.Contains(f.Families, name) {
			return toml.Key{"faults", "always"}, fmt.Errorf("always names %q, which is not among families: add it there, or remove it here", name)
		}
	}
	switch {
	case f.Strength < 1 || f.Strength > maxStrength:
		return toml.Key{"faults", "strength"}, fmt.Errorf("strength = %d: use 1 (few faults) to 5 (many)", f.Strength)
	case f.MinAvailable > Whole:
		return toml.Key{"faults", "min-available"}, fmt.Errorf(`min-available = %q: use at most "100%%"`, f.MinAvailable)
	case f.Expect != ExpectAvailable && f.Expect != ExpectSafe:
		return toml.Key{"faults", "expect"}, fmt.Errorf("expect = %q: use available (a quorum at all times) or safe", f.Expect)
	case f.Races < 0 || f.Races > maxRaces:
		return toml.Key{"faults", "races"}, fmt.Errorf("races = %d: use 0 to %d", f.Races, maxRaces)
	case f.Storm && f.Races == 0:
		return toml.Key{"faults", "storm"}, fmt.Errorf("storm = true has no races to repeat: add races = 2")
	case f.Races > 0 && (f.Expect == ExpectAvailable || f.To == f.From):
		return toml.Key{"faults", "races"}, errors.New(`races need a fault window, and can take a quorum away: set from and to, and expect = "safe"`)
	case f.MaxDown < 0 || f.MaxActive < 0:
		return toml.Key{"faults", "max-down"}, errors.New("max-down and max-active must not be negative: 0 means no limit")
	}
	places := s.Places()
	if slices.Contains(f.ParsedFamilies(), nemesis.Operations) && len(places.Operations) == 0 {
		return toml.Key{"faults", "families"}, errors.New("the system declares no operations: remove that family, or add [operations] to a scenario with [program]")
	}
	for i, line := range f.Plan {
		at := toml.Key{"faults", "plan", Element(i)}
		p, err := parsePlanLine(line, places)
		switch {
		case err != nil:
			return at, err
		case len(p.Faults) != 1:
			return at, fmt.Errorf("plan has %q: each string must be exactly one fault", line)
		case s.startsLate(p.Faults[0]):
			return at, fmt.Errorf(`the fault would start after the fault window, which ends at T+%s: start it earlier, or raise "to"`, f.To)
		}
	}
	return s.validateShape()
}

// parsePlanLine parses one line of a plan and checks it against a topology.
func parsePlanLine(line string, places nemesis.Topology) (*nemesis.Plan, error) {
	p, err := nemesis.ParsePlan(line)
	if bad, ok := errors.AsType[*nemesis.LineError](err); ok {
		return nil, bad.Err
	} else if err != nil {
		return nil, err
	}
	_, err = p.Check(places)
	return p, err
}

// ValidateExpect checks the plan against expect = "available". A Section calls it from Validate,
// since only the system knows which nodes form a quorum.
func (s *Scenario) ValidateExpect(model func() nemesis.Model) (toml.Key, error) {
	if s.Faults.Expect != ExpectAvailable {
		return nil, nil
	}
	key, m := toml.Key{"faults", "expect"}, model()
	switch b := s.Plan().Budget(m); {
	case b.Share(0, m.End) < int64(Whole):
		return key, fmt.Errorf("expect = \"available\", but the plan takes a quorum away: change the plan, or expect \"safe\"\n%s", b)
	case !b.ClocksWithin:
		return key, fmt.Errorf("expect = \"available\", but the plan moves clocks further apart than max-offset, so nodes may exit: change the plan, or expect \"safe\"\n%s", b)
	case s.Faults.Beyond:
		return key, errors.New(`expect = "available", but with beyond-max-offset nodes may exit: remove it, or expect "safe"`)
	}
	return nil, nil
}
