package simtest

import (
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/pattern"
	"simulacrum/simtest/internal/timeline"
)

// describeStall adds the goroutines of the programs to a violation of liveness. If the check blames a
// node, the evidence is the damage to its data, or else an error that it repeats.
func (d *deployment) describeStall(o *harness.Outcome, v *checker.Verdict) {
	var nodes []string
	for _, node := range d.world.Topology().All() {
		nodes = append(nodes, node.Name)
	}
	named := slices.DeleteFunc(pattern.Names(v.Summary), func(name string) bool { return !slices.Contains(nodes, name) })
	blamed := ""
	if len(named) > 0 {
		blamed = named[0]
		v.Evidence = damageEvidence(o, named[:1], time.Duration(o.End))
		if v.Evidence == "" {
			v.Evidence = errorEvidence(blamed, nodes, d.world.Output, sim.Time(o.Healed))
		}
	}
	v.Details = append(v.Details, "what the goroutines wait for at the end of the run, the unusual ones first:\n"+unusualFirst(d.monitor.Stacks(), blamed))
}

// errorEvidence describes the last error that a node has repeated since the healing, and that no other
// node has ever written. It returns "" if there is none.
func errorEvidence(blamed string, nodes []string, output func(node string) []byte, healed sim.Time) string {
	var logs timeline.Logs
	for _, node := range nodes {
		for line := range strings.Lines(string(output(node))) {
			stamp, text, _ := strings.Cut(line, "  ")
			place, _ := pattern.CutPlace(stamp + ": ")
			if at := sim.Time(place.At); at >= healed || node != blamed {
				logs.Add(at, node, text)
			}
		}
	}
	line := logs.OwnRepeatedError(blamed)
	if line == nil {
		return ""
	}
	return "with the error " + pattern.OfError(line.Text)
}

// unusualFirst reorders the text of Monitor.Stacks. Most goroutines are idle workers that each node has, so
// it begins with the stacks that only one machine has, and among them with those of the blamed node.
func unusualFirst(stacks, blamed string) string {
	type group struct{ machine, header, frames string }
	var groups []group
	for line := range strings.Lines(stacks + "\n") {
		if last := len(groups) - 1; last >= 0 && strings.HasPrefix(line, " ") {
			groups[last].frames += line
		} else {
			machine, _, _ := strings.Cut(line, ":")
			groups = append(groups, group{machine: machine, header: line})
		}
	}
	machines := map[string]int{} // by frames; looked up only
	for _, g := range groups {
		machines[g.frames]++
	}
	rank := func(g group) int {
		switch {
		case machines[g.frames] > 1:
			return 2
		case g.machine == blamed:
			return 0
		}
		return 1
	}
	slices.SortStableFunc(groups, func(a, b group) int { return rank(a) - rank(b) })
	var b strings.Builder
	for _, g := range groups {
		b.WriteString(g.header + g.frames)
	}
	return strings.TrimSuffix(b.String(), "\n")
}
