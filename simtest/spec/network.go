package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/sim/network"
)

// RoundTrip is the range of round-trip times between two regions, or between two zones of one
// region, while no fault is active.
type RoundTrip struct {
	A, B     string // regions
	Min, Max time.Duration
	Assumed  bool // the distance is not known
}

// RoundTrips returns those between all regions, and between the zones of each region that has
// several, in the order of the topology. base is the system's own network configuration.
func (s *Scenario) RoundTrips(base network.Config) []RoundTrip {
	var list []RoundTrip
	cfg := s.distances(base)
	for i, a := range s.Topology.Regions {
		if len(a.Zones) > 1 {
			lo, hi, _ := cfg.RoundTrip(network.Location{Region: a.Name, Zone: a.Zones[0]}, network.Location{Region: a.Name, Zone: a.Zones[1]})
			list = append(list, RoundTrip{A: a.Name, B: a.Name, Min: lo, Max: hi})
		}
		for _, b := range s.Topology.Regions[i+1:] {
			lo, hi, known := cfg.RoundTrip(network.Location{Region: a.Name}, network.Location{Region: b.Name})
			list = append(list, RoundTrip{A: a.Name, B: b.Name, Min: lo, Max: hi, Assumed: !known && cfg.FarRTT == 0})
		}
	}
	return list
}

// NetworkConfig returns the system's own network configuration with the run's settings applied.
func (r *Resolved) NetworkConfig(base network.Config) network.Config {
	cfg := r.Scenario.distances(base)
	cfg.Decode = cfg.Decode || r.Decode
	return cfg
}

// distances returns base with the round trips of [network].
func (s *Scenario) distances(base network.Config) network.Config {
	n, cfg := s.Network, base
	cfg.FarRTT = cmp.Or(time.Duration(n.Regions), base.FarRTT)
	cfg.ZoneRTT = cmp.Or(time.Duration(n.Zones), base.ZoneRTT)
	cfg.RackRTT = cmp.Or(time.Duration(n.Racks), base.RackRTT)
	cfg.LocalRTT = cmp.Or(time.Duration(n.Local), base.LocalRTT)
	if n.RoundTrips != nil {
		cfg.Trips = nil
		for _, pair := range slices.Sorted(maps.Keys(n.RoundTrips)) {
			a, b, _ := strings.Cut(pair, "|")
			cfg.Trips = append(cfg.Trips, network.Trip{A: strings.TrimSpace(a), B: strings.TrimSpace(b), RTT: time.Duration(n.RoundTrips[pair])})
		}
		cfg.Trips = append(cfg.Trips, base.Trips...)
	}
	if s.isPinned() {
		return withStableRoutes(cfg)
	}
	return cfg
}

// KeepRegions removes all but the first n regions, and the round trips to them.
func (s *Scenario) KeepRegions(n int) {
	s.Topology.Regions = s.Topology.Regions[:n]
	if s.Network.RoundTrips == nil {
		return
	}
	places := s.Topology.locations()
	maps.DeleteFunc(s.Network.RoundTrips, func(pair string, _ Duration) bool {
		a, b, _ := strings.Cut(pair, "|")
		return !slices.Contains(places, strings.TrimSpace(a)) || !slices.Contains(places, strings.TrimSpace(b))
	})
	if len(s.Network.RoundTrips) == 0 {
		s.Network.RoundTrips = nil
	}
}

// lists reports whether [network.round-trips] has an entry for two locations.
func (n Network) lists(a, b string) bool {
	return n.RoundTrips != nil && slices.ContainsFunc(slices.Sorted(maps.Keys(n.RoundTrips)), func(pair string) bool {
		x, y, _ := strings.Cut(pair, "|")
		x, y = strings.TrimSpace(x), strings.TrimSpace(y)
		return x == a && y == b || x == b && y == a
	})
}

// isPinned reports whether the scenario is a recorded run.
func (s *Scenario) isPinned() bool { return s.Seed != 0 && len(s.Clocks.Offsets) > 0 }

// withStableRoutes ignores the table of cloud regions, which may change between releases. A
// recorded run lists the distances that it took from there.
func withStableRoutes(cfg network.Config) network.Config {
	if cfg.Routes == nil {
		cfg.Routes = network.DefaultRoutes()
	}
	return cfg
}

// pinnedNetwork returns [network] with the round trips that a recorded run would otherwise lose.
func (s *Scenario) pinnedNetwork(base network.Config) Network {
	n := s.Network
	if s.isPinned() {
		return n
	}
	now := s.distances(base)
	later := withStableRoutes(now)
	trips := map[string]Duration{}
	if n.RoundTrips != nil {
		maps.Copy(trips, n.RoundTrips)
	}
	for i, a := range s.Topology.Regions {
		for _, b := range s.Topology.Regions[i+1:] {
			at, to := network.Location{Region: a.Name}, network.Location{Region: b.Name}
			rtt, hi, _ := now.RoundTrip(at, to)
			if lo, most, _ := later.RoundTrip(at, to); lo != rtt || most != hi {
				trips[a.Name+"|"+b.Name] = Duration(rtt)
			}
		}
	}
	if len(trips) > 0 {
		n.RoundTrips = trips
	}
	return n
}

// maxRTT exceeds any round trip on earth.
const maxRTT = Duration(10 * time.Second)

func (s *Scenario) validateNetwork() (toml.Key, error) {
	n := s.Network
	for _, d := range []struct {
		key string
		rtt Duration
	}{{"between-regions", n.Regions}, {"between-zones", n.Zones}, {"between-racks", n.Racks}, {"within-zone", n.Local}} {
		if d.rtt < 0 || d.rtt > maxRTT {
			return toml.Key{"network", d.key}, fmt.Errorf("%s = %q: use a round-trip time of up to %s, or omit it", d.key, d.rtt, maxRTT)
		}
	}
	if n.RoundTrips == nil {
		return nil, nil
	}
	places := s.Topology.locations()
	seen := map[string]string{}
	for _, pair := range slices.Sorted(maps.Keys(n.RoundTrips)) {
		key := toml.Key{"network", "round-trips", pair}
		a, b, ok := strings.Cut(pair, "|")
		a, b = strings.TrimSpace(a), strings.TrimSpace(b)
		for _, p := range []string{a, b} {
			if ok && !slices.Contains(places, p) {
				return key, fmt.Errorf("%q: there is no %q in this topology: there are %s", pair, p, strings.Join(places, ", "))
			}
		}
		rtt := n.RoundTrips[pair]
		switch {
		case !ok:
			return key, fmt.Errorf("%q: name two regions, zones or racks, such as \"us-east|europe-west\" or \"us-east/a|us-east/b\"", pair)
		case strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/"):
			return key, fmt.Errorf("%q: one location contains the other: name two separate ones, or set between-zones or between-racks in [network]", pair)
		case rtt <= 0 || rtt > maxRTT:
			return key, fmt.Errorf("%q = %q: use a round-trip time of up to %s", pair, rtt, maxRTT)
		case seen[b+"|"+a] != "" || seen[a+"|"+b] != "":
			return key, fmt.Errorf("%q: its round trip is given twice, also as %q: remove one", pair, seen[b+"|"+a]+seen[a+"|"+b])
		}
		seen[a+"|"+b] = pair
	}
	return nil, nil
}
