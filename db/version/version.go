package version

import (
	"fmt"
	"strconv"
	"strings"

	"simulacrum/sim/env"
)

// Version is a cluster version. Odd values are releases, and the even value before each is its fence.
// The values are stored.
type Version int

// The releases.
const (
	// V1 is the format of the first build with real nodes.
	V1 Version = 2*iota + 1
	// V2 has compact catalog records and a shorter header in Raft commands.
	V2

	// Oldest and Newest are the range that this build supports.
	Oldest = V1
	Newest = V2
)

// OfRelease returns the version of the release with a number, counted from 1.
func OfRelease(n int) Version { return Version(2*n - 1) }

// Release returns the number of the first release that supports v.
func (v Version) Release() int { return int(v)/2 + 1 }

// Next returns the first release after v.
func (v Version) Next() Version { return (v + 1) | 1 }

// Fence returns the version that precedes the release v. A fence changes no format. It only excludes
// the builds that do not support v.
func (v Version) Fence() Version { return v - 1 }

// IsFence reports whether v lies between two releases.
func (v Version) IsFence() bool { return v%2 == 0 }

const fenceSuffix = "-fence"

// String returns "1", "1-fence", "2" and so on.
func (v Version) String() string {
	if v.IsFence() {
		return strconv.Itoa(v.Release()-1) + fenceSuffix
	}
	return strconv.Itoa(v.Release())
}

// Parse is the inverse of String. It also accepts versions that this build does not support.
func Parse(text string) (Version, error) {
	number, fence := strings.CutSuffix(text, fenceSuffix)
	n, err := strconv.ParseUint(number, 10, 16)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("%q is not a cluster version", text)
	}
	if fence {
		return OfRelease(int(n) + 1).Fence(), nil
	}
	return OfRelease(int(n)), nil
}

// KnobName is the name of the knob that selects the release of a new cluster.
const KnobName = "cluster.version"

var knobInitial = env.Knob{Name: KnobName, Default: int64(Newest.Release()), Min: int64(Oldest.Release()), Max: int64(Newest.Release()),
	Doc: "the version of a new cluster; SET CLUSTER SETTING version raises it"}

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return []*env.Knob{&knobInitial} }

// Initial returns the version of a new cluster.
func Initial(p env.Process) Version { return OfRelease(int(p.Knob(&knobInitial))) }

// Gate holds the version that is active on one node. A nil Gate is at Newest.
type Gate struct{ active Version }

// Active returns the active version.
func (g *Gate) Active() Version {
	if g == nil {
		return Newest
	}
	return g.active
}

// IsActive reports whether writers may use the formats of v.
func (g *Gate) IsActive(v Version) bool { return g.Active() >= v }

// Advance activates v, unless a later version is active. The caller must have made v durable.
func (g *Gate) Advance(v Version) { g.active = max(g.active, v) }
