package experiment

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// parity records whether the scenarios of a comparison were run under the same conditions.
type parity struct {
	SameWorkload bool   `json:"same_workload"`
	SameFaults   bool   `json:"same_faults"`
	Summary      string `json:"summary"`
	// Differences are the keys whose values differ with the first seed.
	Differences []difference `json:"differences"`
}

// difference is a key of the pinned scenarios, with its value in each variant.
type difference struct {
	Key    string   `json:"key"`
	Values []string `json:"values"` // "" if the variant does not set the key
}

// side is the scenario of one variant with the draws of one seed.
type side struct {
	duration time.Duration
	warmup   time.Duration     // the time before any fault may start
	plan     []string          // the faults, planned and drawn
	keys     map[string]string // all values by their dotted keys
}

// The keys of a side that no scenario has. They summarize the list of regions.
const (
	clientsKey = "clients"
	nodesKey   = "nodes"
)

// describe returns the scenario of a request as a side.
func (c *Commands) describe(q run.Request) (*side, error) {
	d, err := run.Describe(c.Runner, q)
	if err != nil {
		return nil, err
	}
	var common spec.Scenario
	var all table
	if _, err := toml.Decode(d.Pinned, &common); err != nil {
		return nil, fmt.Errorf("decoding the pinned form of %s: %w", q.Scenario, err)
	}
	if _, err := toml.Decode(d.Pinned, &all); err != nil {
		return nil, fmt.Errorf("decoding the pinned form of %s: %w", q.Scenario, err)
	}
	s := &side{duration: time.Duration(common.Duration), warmup: time.Duration(common.Faults.From), plan: common.Faults.Plan, keys: map[string]string{}}
	plan, err := nemesis.ParsePlan(strings.Join(s.plan, "\n"))
	if err != nil {
		return nil, fmt.Errorf("parsing the pinned plan of %s: %w", q.Scenario, err)
	}
	for _, f := range plan.Faults {
		if f.At.Probe == "" {
			s.warmup = min(s.warmup, f.At.T)
		}
	}
	flatten(s.keys, nil, all)
	maps.DeleteFunc(s.keys, func(key, _ string) bool { return isIgnored(key) })
	if len(s.plan) > 0 { // the window says when faults heal
		s.keys["faults.from"], s.keys["faults.to"] = common.Faults.From.String(), common.Faults.To.String()
	}
	s.keys[clientsKey], s.keys[nodesKey] = describeRegions(common.Topology.Regions)
	return s, nil
}

// isIgnored reports whether a key of a pinned scenario is a mere label, only controls draws that
// have been made, or is summarized by other keys.
func isIgnored(key string) bool {
	return slices.Contains([]string{"name", "doc", "seed", "clocks.offsets", "topology.region"}, key) ||
		strings.HasPrefix(key, "faults.") && key != "faults.plan"
}

func isWorkloadKey(key string) bool {
	first, _, _ := strings.Cut(key, ".")
	return slices.Contains([]string{"workload", "client", "outside", "without", "duration", clientsKey}, first)
}

func describeRegions(regions []spec.Region) (clients, nodes string) {
	var clientList, nodeList []string
	for _, r := range regions {
		if r.Clients > 0 {
			clientList = append(clientList, fmt.Sprintf("%d in %s", r.Clients, r.Name))
		}
		text := fmt.Sprintf("%d in each of %s/{%s}", r.Nodes, r.Name, strings.Join(r.Zones, ","))
		if r.Racks > 0 {
			text += fmt.Sprintf(" racks=%d", r.Racks)
		}
		if r.Spares > 0 {
			text += fmt.Sprintf(" spares=%d", r.Spares)
		}
		if r.Disk > 0 {
			text += " disk=" + r.Disk.String()
		}
		if r.Nodes+r.Spares > 0 {
			nodeList = append(nodeList, text)
		}
	}
	return strings.Join(clientList, ", "), strings.Join(nodeList, ", ")
}

// checkWindow returns an error if the warm-up or a phase does not fit the side's duration.
func (s *side) checkWindow(o *measure.Options) error {
	if o.Warmup >= s.duration {
		return fmt.Errorf("the warm-up of %v leaves nothing of the duration, %v; set a shorter -warmup", o.Warmup, s.duration)
	}
	for _, p := range o.Phases {
		if p.To > s.duration {
			return fmt.Errorf("the phase %q ends at %v, after the duration, %v; end it earlier", p.Name, p.To, s.duration)
		}
	}
	return nil
}

// defaultWarmup returns the time before the first fault that any side may have. Scenarios start
// their fault window after their set-up. A window that starts late or never costs at most half the run.
func defaultWarmup(sides []*side) time.Duration {
	warmup := sides[0].warmup
	for _, s := range sides {
		warmup = min(warmup, s.warmup, s.duration/2)
	}
	return warmup
}

// checkParity compares the variants' scenarios for every seed, since faults may be drawn, and sets
// r.Parity. It returns the sides of the first seed.
func (c *Commands) checkParity(r *report, o *flags.Options) (first []*side, err error) {
	p := &parity{SameWorkload: true}
	otherFaults, anyFaults := 0, false
	for seed := o.First; seed <= o.Last; seed++ {
		sides := make([]*side, len(r.Variants))
		for i, v := range r.Variants {
			q := o.Request
			q.Scenario, q.Seed = v.Scenario, seed
			if sides[i], err = c.describe(q); err != nil {
				return nil, err
			}
			anyFaults = anyFaults || len(sides[i].plan) > 0
		}
		differences := differencesOf(sides)
		if seed == o.First {
			first, p.Differences = sides, differences
		}
		if slices.ContainsFunc(differences, func(d difference) bool { return isWorkloadKey(d.Key) }) {
			p.SameWorkload = false
		}
		if slices.ContainsFunc(differences, func(d difference) bool { return strings.HasPrefix(d.Key, "faults.") }) {
			otherFaults++
		}
	}
	p.SameFaults = otherFaults == 0
	p.summarize(otherFaults, int(o.Last-o.First+1), anyFaults)
	if p.SameFaults && anyFaults && slices.ContainsFunc(p.Differences, func(d difference) bool { return d.Key == nodesKey }) {
		r.Warnings = append(r.Warnings, "the plans are equal but the nodes differ, so a target such as n2 or region:us-east may stand for different machines")
	}
	r.Parity = p
	return first, nil
}

func (p *parity) summarize(otherFaults, seeds int, anyFaults bool) {
	workload, faults := "same workload", "same faults"
	if !p.SameWorkload {
		workload = "DIFFERENT workloads"
	}
	switch {
	case !anyFaults:
		faults = "no faults"
	case otherFaults > 0:
		faults = fmt.Sprintf("DIFFERENT faults with %d of %d seeds (-plan FILE gives all scenarios the same)", otherFaults, seeds)
	}
	p.Summary = workload + ", " + faults
}

// differencesOf returns the keys whose values differ: first those of the workload, then the others.
func differencesOf(sides []*side) []difference {
	keys := map[string]string{}
	for _, s := range sides {
		maps.Copy(keys, s.keys)
	}
	workload, others := []difference{}, []difference{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		d := difference{Key: key}
		for _, s := range sides {
			d.Values = append(d.Values, s.keys[key])
		}
		switch {
		case slices.Min(d.Values) == slices.Max(d.Values):
		case isWorkloadKey(key):
			workload = append(workload, d)
		default:
			others = append(others, d)
		}
	}
	return append(workload, others...)
}
