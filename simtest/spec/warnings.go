package spec

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/sim/network"
)

// Warn adds a warning, unless the scenario has it already.
func (s *Scenario) Warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(s.Warnings, text) {
		s.Warnings = append(slices.Clip(s.Warnings), text)
	}
}

// WarnOfZero warns if a file sets a key to zero although zero selects the key's default.
func (s *Scenario) WarnOfZero(given Given, value int64, key ...string) {
	if value == 0 && given(key...) {
		s.Warn("%s is 0, which selects its default: set another value, or omit it", strings.Join(key, "."))
	}
}

// WarnOfUnusedFields adds the parser's warnings to a valid scenario that was built or edited in Go.
func (s *Scenario) WarnOfUnusedFields() {
	if d := SectionOf[Defaulter](s); d != nil {
		// A zero field cannot be distinguished from an omitted one.
		s.warnOfUnusedKeys(d.Defaults(), func(...string) bool { return false })
	}
}

// warnOfUnusedKeys warns of the values of a valid file that a run would ignore or replace. They are
// no errors, since earlier releases accepted them. A recorded run is exempt: it lists every key,
// also those of draws that have been made.
func (s *Scenario) warnOfUnusedKeys(defaults *Scenario, given Given) {
	if s.isPinned() {
		return
	}
	if s.Vary.Choices == nil { // an option may give a key its effect
		s.warnOfUnusedDraws(defaults, given)
		s.warnOfUnusedDistances()
	}
	for _, fork := range s.Faults.Forks {
		if Duration(fork.At) >= s.Duration {
			s.Warn("the fork at T+%v comes after the duration, %s", fork.At, s.Duration)
		}
	}
	s.WarnOfZero(given, int64(s.Network.Regions), "network", "between-regions")
	s.WarnOfZero(given, int64(s.Network.Zones), "network", "between-zones")
	s.WarnOfZero(given, int64(s.Network.Racks), "network", "between-racks")
	s.WarnOfZero(given, int64(s.Network.Local), "network", "within-zone")
	s.warnOfZeroHardware(given, s.Hardware, "hardware")
	for i, r := range s.Topology.Regions {
		s.WarnOfZero(given, int64(r.Disk), "topology", "region", Element(i), "disk")
		s.WarnOfZero(given, int64(r.Disks), "topology", "region", Element(i), "disks")
		s.warnOfZeroHardware(given, r.Hardware, "topology", "region", Element(i), "hardware")
	}
	for _, section := range s.Sections {
		section.WarnOfUnusedKeys(s, given)
	}
}

// warnOfUnusedDraws warns of keys that steer a draw which is never made.
func (s *Scenario) warnOfUnusedDraws(defaults *Scenario, given Given) {
	f, usual := s.Faults, defaults.Faults
	for _, key := range []struct {
		name    string
		changed bool
	}{
		{"strength", f.Strength != usual.Strength}, {"max-down", f.MaxDown != usual.MaxDown},
		{"shape", f.Shape != ""}, {"max-active", f.MaxActive != usual.MaxActive}, {"min-available", f.MinAvailable != usual.MinAvailable},
		{"beyond-max-offset", f.Beyond && !usual.Beyond}, {"probes", f.Probes && !usual.Probes}, {"strict-from", f.StrictFrom && !usual.StrictFrom},
	} {
		if key.changed && len(f.Families) == 0 {
			s.Warn("faults.%s has no effect: it applies only to drawn faults, and families is empty", key.name)
		}
	}
	switch {
	case len(f.Families) == 0:
	case f.From == f.To:
		s.Warn("no faults are drawn from the families: the fault window starts and ends at T+%s", f.To)
	case f.Expect == ExpectAvailable && f.Probes && given("faults", "probes"):
		s.Warn(`faults.probes has no effect: with expect = "available", no faults are drawn at probes`)
	}
	if len(s.Knobs.Only) > 0 && !s.Knobs.Perturb {
		s.Warn("knobs.only has no effect without perturb = true")
	}
	if len(s.Clocks.Offsets) > 0 && s.Clocks.Spread != defaults.Clocks.Spread {
		s.Warn("clocks.spread has no effect, since offsets lists the clocks")
	}
	if nodes := s.Topology.nodes(); s.Vary.MinNodes > nodes {
		s.Warn("vary.min-nodes = %d adds no nodes: the topology has %d", s.Vary.MinNodes, nodes)
	}
	if clients := s.Topology.Clients(); s.Vary.MinClients > clients {
		s.Warn("vary.min-clients = %d adds no clients: the topology has %d", s.Vary.MinClients, clients)
	}
}

// warnOfUnusedDistances warns of round trips between places that the topology does not have.
func (s *Scenario) warnOfUnusedDistances() {
	regions := s.Topology.Regions
	if s.Network.Regions != 0 {
		// Only a pair of regions without a known distance takes the value.
		omitted := *s
		omitted.Network.Regions = 0
		if !slices.ContainsFunc(omitted.RoundTrips(network.Config{}), func(t RoundTrip) bool { return t.Assumed }) {
			s.Warn("network.between-regions has no effect: no two regions lack a known round trip; [network.round-trips] replaces known ones")
		}
	}
	if s.Network.Zones != 0 && !slices.ContainsFunc(regions, func(r Region) bool { return len(r.Zones) > 1 }) {
		s.Warn("network.between-zones has no effect: no region has several zones")
	}
	if s.Network.Racks != 0 && !slices.ContainsFunc(regions, func(r Region) bool { return r.Racks > 0 }) {
		s.Warn("network.between-racks has no effect: no region has racks")
	}
}

func (s *Scenario) warnOfZeroHardware(given Given, h *Hardware, table ...string) {
	if h == nil {
		return
	}
	key := func(name string) []string { return append(slices.Clip(table), name) }
	s.WarnOfZero(given, int64(h.Cores), key("cores")...)
	s.WarnOfZero(given, int64(h.Memory), key("memory")...)
	s.WarnOfZero(given, int64(h.Bandwidth), key("bandwidth")...)
	s.WarnOfZero(given, int64(h.Speed), key("speed")...)
	s.WarnOfZero(given, int64(h.Sync), key("sync")...)
}
