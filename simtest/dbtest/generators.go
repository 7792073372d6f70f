package dbtest

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"simulacrum/db/server"
	"simulacrum/db/version"
	"simulacrum/simtest/spec"
)

// Topologies returns a generator of clusters of three to nine nodes in one to three regions, of which
// the first is us-east. It shrinks towards three nodes in one region.
func Topologies() *rapid.Generator[Topology] {
	var all []Topology
	for _, shape := range [][3]int{{1, 3, 1}, {3, 1, 1}, {2, 2, 1}, {1, 1, 5}, {1, 3, 2}, {3, 2, 1}, {3, 3, 1}} {
		all = append(all, Topology{Regions: slices.Clone(defaultRegions[:shape[0]]), Zones: shape[1], Nodes: shape[2]})
	}
	return rapid.SampledFrom(all)
}

// Knobs returns a generator of values for a few tunables of the database, which shrinks towards the
// defaults. Prefixes such as "txn." restrict their names. It panics if a prefix matches none.
func Knobs(prefixes ...string) *rapid.Generator[map[string]int64] {
	values := perturbedKnobs()
	if len(prefixes) > 0 {
		var matching []spec.KnobValue
		for _, prefix := range prefixes {
			some := slices.DeleteFunc(slices.Clone(values), func(k spec.KnobValue) bool { return !strings.HasPrefix(k.Name, prefix) })
			if len(some) == 0 {
				panic(fmt.Sprintf("dbtest: no knob that can be drawn starts with %q: see simulate -list", prefix))
			}
			matching = append(matching, some...)
		}
		values = matching
	}
	// rapid prefers small numbers. Multiplying by a prime spreads them over all knobs.
	const stride = 104729
	return rapid.Map(rapid.SliceOf(rapid.IntRange(0, len(values)-1)), func(drawn []int) map[string]int64 {
		knobs := map[string]int64{}
		for _, i := range drawn {
			k := values[i*stride%len(values)]
			knobs[k.Name] = k.Value.N
		}
		return knobs
	})
}

// perturbedKnobs returns the values that the first seeds of a sweep would draw. Unlike the limits of
// the knobs, these are known to leave the database usable.
func perturbedKnobs() (values []spec.KnobValue) {
	const seeds = 32
	s, err := Config{}.scenario()
	if err != nil {
		panic(err) // the default is valid
	}
	s.Knobs.Perturb = true
	for seed := range uint64(seeds) {
		r, err := s.Resolve(seed+1, server.Knobs(), server.Probes())
		if err != nil {
			panic(err)
		}
		for _, k := range r.Knobs {
			_, fixed := s.Knobs.Set[k.Name]
			if !fixed && k.Name != version.KnobName { // the data of Setup determines the version
				values = append(values, k)
			}
		}
	}
	return values
}
