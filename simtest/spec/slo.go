package spec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/BurntSushi/toml"
)

// SLO holds service level objectives. They are judged from Warmup, or from the end of the system's
// start-up if that is later, to the scenario's duration: for all clients, and for those of each region.
type SLO struct {
	Warmup        Duration           `toml:"warmup,omitzero" effect:"limit"`
	Availability  *Percent           `toml:"availability,omitempty"` // least share of the time outside of outages
	LongestOutage *Duration          `toml:"longest-outage,omitempty"`
	Latency       []LatencyObjective `toml:"latency,omitempty"`
}

// LatencyObjective requires that a share of the requests is answered within a time.
type LatencyObjective struct {
	Share     Percent  `toml:"share"`
	Within    Duration `toml:"within"`
	Operation string   `toml:"operation,omitempty"` // "": all kinds
	Region    string   `toml:"region,omitempty"`    // of the clients; "": all, and each region
	// From and To restrict the objective to the requests that begin in this period.
	From Duration `toml:"from,omitzero"`
	To   Duration `toml:"to,omitzero"` // 0: the end of the run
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
		if key, err := o.validate(s); err != nil {
			return toml.Key{"slo", "latency", Element(i), key}, err
		}
	}
	return nil, nil
}

func (o LatencyObjective) validate(s *Scenario) (key string, err error) {
	hasClients := func(r Region) bool { return r.Name == o.Region && r.Clients > 0 }
	switch {
	case o.Share == 0 || o.Share > Whole:
		return "share", fmt.Errorf(`share = %q: set the share of requests that must be fast enough, such as "99.9%%"`, o.Share)
	case o.Within <= 0:
		return "within", fmt.Errorf(`within = %q: set how soon requests must be answered, such as "500ms"`, o.Within)
	case o.Region != "" && !slices.ContainsFunc(s.Topology.Regions, hasClients):
		return "region", fmt.Errorf("region = %q: name a region that has clients, or omit it", o.Region)
	case o.To != 0 && (o.To <= s.SLO.Warmup || o.To > s.Duration):
		return "to", fmt.Errorf("to = %q: use a time after the warm-up and up to the duration, %s, or omit it", o.To, s.Duration)
	case o.From != 0 && (o.From < s.SLO.Warmup || o.From >= cmp.Or(o.To, s.Duration)):
		return "from", fmt.Errorf("from = %q: use a time from the warm-up, %s, to less than %s, or omit it", o.From, s.SLO.Warmup, cmp.Or(o.To, s.Duration))
	}
	return "", nil
}
