package scenarios

import (
	"maps"
	"slices"

	"simulacrum/db/rules"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// Stored runs name the knobs and probes of the build that made them, and must still open.
var (
	retiredKnobs  = [...]string{"lease.epoch", "lease.renew.percent"}
	retiredProbes = [...]env.Probe{
		"replica: epoch to be ended for a lease",
		"replica: epoch ended, before the lease",
		"replica: leader contests the epoch of a leaseholder that it does not hear",
		"replica: leadership given up by a node without an epoch",
		"store: woke ranges for a node that is back",
		rules.Prefix + "request in the stasis of an expiration-based lease",
		rules.Prefix + "lease start raised above a liveness record",
		rules.Prefix + "quiesced with an epoch-based lease",
		rules.Prefix + "store stalled",
		rules.Prefix + "epoch resigned",
		rules.Prefix + "short lease after a restart",
		rules.Prefix + "kind of lease changed",
	}
)

// dropRetiredKnobs removes the knobs that no longer exist from a scenario, with a warning for each.
func dropRetiredKnobs(s *spec.Scenario) {
	for _, name := range retiredKnobs {
		if _, isSet := s.Knobs.Set[name]; isSet || slices.Contains(s.Knobs.Only, name) {
			s.Knobs.Set = maps.Clone(s.Knobs.Set)
			delete(s.Knobs.Set, name)
			s.Warn("the knob %s no longer exists, and is ignored", name)
		}
		if i := slices.Index(s.Knobs.Only, name); i >= 0 {
			s.Knobs.Only = slices.Delete(slices.Clone(s.Knobs.Only), i, i+1)
			s.Knobs.Perturb = s.Knobs.Perturb && len(s.Knobs.Only) > 0
		}
	}
}
