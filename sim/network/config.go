package network

import (
	"strings"
	"time"
)

// Location is where an endpoint stands.
type Location struct {
	Region, Zone string
	Rack         string // "" where there are none
}

// Config is what all links have in common. Zero fields mean the defaults.
type Config struct {
	// Decode has every message encoded into a frame, parsed, checked and decoded,
	// so that the receiver gets a copy. Without it, it gets the same memory.
	Decode bool
	// Trips are round trips between certain places. They go before all else.
	Trips []Trip
	// Routes gives the round trip between regions; the first that fits counts.
	// Default: what lies between the regions of large clouds, and DefaultRoutes.
	Routes []Route
	// FarRTT is the round trip between regions of which nothing else is known. Default:
	// 150 ms.
	FarRTT time.Duration
	// ZoneRTT is the round trip between the zones of a region, RackRTT between the racks
	// of a zone. Default: 1 to 1.4 ms and 0.1 ms; nodes that share a rack, or a zone
	// without racks, are 0.1 ms apart.
	ZoneRTT, RackRTT time.Duration
	// LocalRTT replaces the 0.1 ms within a rack, or within a zone without racks.
	LocalRTT time.Duration
	// Bandwidth is of each directed link within a region, WideBandwidth between
	// regions, in bytes a second. Defaults: 1.25 GB/s and 125 MB/s.
	Bandwidth, WideBandwidth int64
	// RegionBandwidth replaces Bandwidth within the regions that it names. It also limits their
	// links to other regions.
	RegionBandwidth map[string]int64
	// RTO is the shortest retransmission time-out. Default: 200 ms.
	RTO time.Duration
	// SynRTO is the time until a lost dial is tried again; it doubles. Default: 1 s.
	SynRTO time.Duration
	// DialTimeout is when a dial without answer fails. Default: 5 s.
	DialTimeout time.Duration
	// Timeout is when a connection breaks that gets no acknowledgement. Default:
	// 15 s.
	Timeout time.Duration
	// Window is how many bytes of one direction of a connection may be on their way
	// or unread; a single larger message may. Default: 4 MiB.
	Window int64

	ownRoutes bool // Routes are the caller's
}

// Trip is the round trip between two places, either way: regions, zones or racks by
// their whole names, such as us-east, us-east/a or us-east/a/1.
type Trip struct {
	A, B string
	RTT  time.Duration
}

// fits reports that the ways from a to b lead over the trip: its ends hold one each.
func (t *Trip) fits(a, b Location) bool {
	return a.in(t.A) && b.in(t.B) || a.in(t.B) && b.in(t.A)
}

// in reports that a region, zone or rack holds the location.
func (l Location) in(place string) bool {
	return place == l.Region || place == l.Region+"/"+l.Zone || l.Rack != "" && place == l.Region+"/"+l.Zone+"/"+l.Rack
}

// Route is the round trip between two regions, either way. Names are prefixes:
// "us-east" fits us-east1 as well.
type Route struct {
	A, B     string
	Min, Max time.Duration // each link draws its base once, between half of these
}

// DefaultRoutes are round trips as cloud providers publish them.
func DefaultRoutes() []Route {
	ms := func(a, b string, lo, hi int) Route {
		return Route{A: a, B: b, Min: time.Duration(lo) * time.Millisecond, Max: time.Duration(hi) * time.Millisecond}
	}
	return []Route{
		ms("us-east", "us-west", 63, 66),
		ms("us-east", "us-east", 10, 14),
		ms("us-west", "us-west", 18, 25),
		ms("us-east", "europe", 64, 87),
		ms("us-west", "europe", 132, 146),
		ms("us-east", "asia", 155, 164),
		ms("us-west", "asia", 90, 143),
		ms("us-east", "australia", 198, 214),
		ms("us-west", "australia", 156, 186),
		ms("europe", "europe", 13, 13),
		ms("europe", "asia", 222, 243),
		ms("europe", "australia", 250, 274),
		ms("asia", "australia", 113, 115),
		ms("asia", "asia", 30, 40),
	}
}

func (c Config) withDefaults() Config {
	c.ownRoutes = c.ownRoutes || c.Routes != nil
	if c.Routes == nil {
		c.Routes = DefaultRoutes()
	}
	setDefault(&c.FarRTT, 150*time.Millisecond)
	setDefault(&c.Bandwidth, 1_250_000_000)
	setDefault(&c.WideBandwidth, 125_000_000)
	setDefault(&c.RTO, 200*time.Millisecond)
	setDefault(&c.SynRTO, time.Second)
	setDefault(&c.DialTimeout, 5*time.Second)
	setDefault(&c.Timeout, 15*time.Second)
	setDefault(&c.Window, 4<<20)
	return c
}

func setDefault[T comparable](v *T, d T) {
	var zero T
	if *v == zero {
		*v = d
	}
}

// distance is what a pair of locations makes of a link: the bounds between which
// its one-way base is drawn, and the scale of its jitter.
type distance struct {
	min, max, jitter time.Duration
	wide             bool
}

// jitterNear bounds the jitter of links within a region.
const jitterNear = 300 * time.Microsecond

func (c *Config) distance(a, b Location) distance {
	wide := a.Region != b.Region
	if rtt, ok := c.tripBetween(a, b); ok {
		jitter := min(rtt/4, jitterNear)
		if wide {
			jitter = jitterFar(rtt)
		}
		return distance{min: rtt / 2, max: rtt / 2, jitter: jitter, wide: wide}
	}
	switch {
	case a.Region == b.Region && a.Zone == b.Zone:
		return distance{min: 50 * time.Microsecond, max: 50 * time.Microsecond, jitter: 20 * time.Microsecond}
	case !wide:
		return distance{min: 500 * time.Microsecond, max: 700 * time.Microsecond, jitter: jitterNear}
	}
	lo, hi, _ := c.between(a.Region, b.Region)
	return distance{min: lo / 2, max: hi / 2, jitter: jitterFar(lo), wide: true}
}

func jitterFar(rtt time.Duration) time.Duration { return max(rtt/40, 100*time.Microsecond) }

// tripBetween is the round trip that the configuration sets for two places. The most
// exact counts: between racks, then zones, then regions.
func (c *Config) tripBetween(a, b Location) (rtt time.Duration, ok bool) {
	depth := -1
	for i := range c.Trips {
		t := &c.Trips[i]
		if d := strings.Count(t.A+t.B, "/"); d > depth && t.fits(a, b) {
			rtt, ok, depth = t.RTT, true, d
		}
	}
	switch {
	case ok || a.Region != b.Region:
	case a.Zone != b.Zone:
		return c.ZoneRTT, c.ZoneRTT > 0
	case a.Rack != b.Rack:
		return c.RackRTT, c.RackRTT > 0
	default:
		return c.LocalRTT, c.LocalRTT > 0
	}
	return rtt, ok
}

// between is the round trip between two regions, and whether anything is known of it.
// Routes, which know parts of continents, come first, unless the two are regions of
// clouds for which they are far off: Mumbai is not as near to Tokyo as most of Asia.
// What names only hint at, as eu-west does, comes last.
func (c *Config) between(a, b string) (lo, hi time.Duration, known bool) {
	exact := c.cloudTrip(a, b, false)
	for _, r := range c.Routes {
		if r.fits(a, b) || r.fits(b, a) {
			if exact > 0 && (exact < r.Min*2/3 || exact > r.Max*3/2) {
				return exact, exact, true
			}
			return r.Min, r.Max, true
		}
	}
	if rtt := max(exact, c.cloudTrip(a, b, true)); rtt > 0 {
		return rtt, rtt, true
	}
	return c.FarRTT, c.FarRTT, false
}

// cloudTrip is the round trip between two regions of clouds, 0 if one is none.
func (c *Config) cloudTrip(a, b string, short bool) time.Duration {
	x, ok := cloudNamed(a, short)
	y, both := cloudNamed(b, short)
	if !ok || !both || c.ownRoutes {
		return 0
	}
	return cloudRTT(x, y)
}

// RoundTrip is between what bounds the round trip of two places lies while no fault is
// in force, jitter aside. known is false if FarRTT is assumed.
func (c Config) RoundTrip(a, b Location) (lo, hi time.Duration, known bool) {
	c = c.withDefaults()
	d := c.distance(a, b)
	known = true
	if _, set := c.tripBetween(a, b); !set && a.Region != b.Region {
		_, _, known = c.between(a.Region, b.Region)
	}
	return 2 * d.min, 2 * d.max, known
}

func (r *Route) fits(a, b string) bool {
	return strings.HasPrefix(a, r.A) && strings.HasPrefix(b, r.B)
}
