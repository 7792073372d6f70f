package spec

import (
	"fmt"
	"maps"
	"slices"

	"simulacrum/nemesis"
)

// Obligation is something that the user wrote, and that a run must carry out or judge before it can
// be ok. Obligations follow from the scenario alone, so a mode that forgets a feature still owes
// its evidence: see harness.Outcome.Record.
type Obligation struct {
	// Kind is a noun, such as "fault", "invariant" or "script".
	Kind string
	// Name identifies it among those of its kind, in the user's own words.
	Name string
}

// ObligationLister is implemented by a Section whose keys create obligations.
type ObligationLister interface {
	// Obligations returns those of a valid scenario whose draws have been made.
	Obligations(s *Scenario) []Obligation
}

// Obligations returns the written faults, objectives and requirements of a valid scenario, and the
// obligations of its sections. A fault that a mode removes from the resolved plan is still among them.
func (s *Scenario) Obligations() (all []Obligation) {
	for _, f := range s.Plan().Faults {
		if !f.Drawn {
			all = append(all, FaultObligation(f))
		}
	}
	all = append(all, s.SLO.obligations()...)
	for _, name := range slices.Sorted(maps.Keys(s.Require)) {
		all = append(all, Requirement(name))
	}
	for _, section := range s.Sections {
		if lister, ok := section.(ObligationLister); ok {
			all = append(all, lister.Obligations(s)...)
		}
	}
	return all
}

// FaultObligation returns the obligation of a written fault.
func FaultObligation(f nemesis.Fault) Obligation { return Obligation{Kind: "fault", Name: f.String()} }

// Requirement returns the obligation of an entry of [require].
func Requirement(name string) Obligation { return Obligation{Kind: "requirement", Name: name} }

func (slo *SLO) obligations() (all []Obligation) {
	if slo == nil {
		return nil
	}
	if slo.Availability != nil {
		all = append(all, slo.AvailabilityObligation())
	}
	if slo.LongestOutage != nil {
		all = append(all, slo.OutageObligation())
	}
	for _, objective := range slo.Latency {
		all = append(all, objective.Obligation())
	}
	return all
}

const objectiveKind = "objective"

// AvailabilityObligation returns the obligation of Availability, which must be set.
func (slo *SLO) AvailabilityObligation() Obligation {
	return Obligation{objectiveKind, "availability " + slo.Availability.String()}
}

// OutageObligation returns the obligation of LongestOutage, which must be set.
func (slo *SLO) OutageObligation() Obligation {
	return Obligation{objectiveKind, "longest-outage " + slo.LongestOutage.String()}
}

// Obligation returns the obligation of the objective.
func (o LatencyObjective) Obligation() Obligation {
	name := fmt.Sprintf("%s within %s", o.Share, o.Within)
	if o.Operation != "" {
		name += " for " + o.Operation
	}
	if o.Region != "" {
		name += " in " + o.Region
	}
	if o.From != 0 {
		name += " from T+" + o.From.String()
	}
	if o.To != 0 {
		name += " to T+" + o.To.String()
	}
	return Obligation{objectiveKind, name}
}
