package spec

import (
	"errors"
	"fmt"
	"slices"

	"github.com/BurntSushi/toml"
)

// SLO holds service level objectives, which are judged from Warmup to the scenario's duration.
type SLO struct {
	Warmup        Duration           `toml:"warmup,omitzero"`
	Availability  *Percent           `toml:"availability,omitempty"` // least share of the time outside of outages
	LongestOutage *Duration          `toml:"longest-outage,omitempty"`
	Latency       []LatencyObjective `toml:"latency,omitempty"`
}

// LatencyObjective requires that a share of the requests is answered within a time.
type LatencyObjective struct {
	Share     Percent  `toml:"share"`
	Within    Duration `toml:"within"`
	Operation string   `toml:"operation,omitempty"` // "": all kinds
	Region    string   `toml:"region,omitempty"`    // of the clients; "": all
}

func (s *Scenario) validateSLO() (toml.Key, error) {
	switch slo := s.SLO; {
	case slo == nil:
		return nil, nil
	case slo.Availability == nil && slo.LongestOutage == nil && len(slo.Latency) == 0:
		return toml.Key{"slo"}, errors.New("[slo] has no objective: set availability or longest-outage, or add [[slo.latency]]")
	case slo.Warmup < 0 || slo.Warmup >= s.Duration:
		return toml.Key{"slo", "warmup"}, fmt.Errorf("warmup = %q: use a time from 0s to less than the duration, %s", slo.Warmup, s.Duration)
	case slo.Availability != nil && (*slo.Availability == 0 || *slo.Availability > Whole):
		return toml.Key{"slo", "availability"}, fmt.Errorf(`availability = %q: use more than "0%%" and at most "100%%"`, *slo.Availability)
	case slo.LongestOutage != nil && *slo.LongestOutage < 0:
		return toml.Key{"slo", "longest-outage"}, fmt.Errorf(`longest-outage = %q: use "0s" to allow no outage`, *slo.LongestOutage)
	}
	for i, o := range s.SLO.Latency {
		if key, err := o.validate(s.Topology.Regions); err != nil {
			return toml.Key{"slo", "latency", Element(i), key}, err
		}
	}
	return nil, nil
}

func (o LatencyObjective) validate(regions []Region) (key string, err error) {
	hasClients := func(r Region) bool { return r.Name == o.Region && r.Clients > 0 }
	switch {
	case o.Share == 0 || o.Share > Whole:
		return "share", fmt.Errorf(`share = %q: set the share of requests that must be fast enough, such as "99.9%%"`, o.Share)
	case o.Within <= 0:
		return "within", fmt.Errorf(`within = %q: set how soon requests must be answered, such as "500ms"`, o.Within)
	case o.Region != "" && !slices.ContainsFunc(regions, hasClients):
		return "region", fmt.Errorf("region = %q: name a region that has clients, or omit it", o.Region)
	}
	return "", nil
}
