package harness

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/internal/host/buildinfo"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// design describes the run for the analysis of a sweep.
func (o *Outcome) design() *run.Design {
	d := &run.Design{Doc: strings.Join(strings.Fields(o.Scenario.Doc), " "), Regions: regionsOf(o.Topology)}
	if programs := guestNames(o.Scenario); len(programs) > 0 {
		d.System = "the Go program " + strings.Join(programs, " with ")
	}
	return d
}

// parameters returns the bounds that the run's checks have applied.
func (o *Outcome) parameters() *run.Parameters {
	p := &run.Parameters{}
	if !o.Setup.Real && len(o.Topology.Nodes) > 1 {
		p.MaxOffset = int64(o.MaxOffset)
	}
	for _, v := range o.Verdicts {
		isTimeout := slices.ContainsFunc(v.Anomalies, func(a checker.Anomaly) bool { return a.Kind == checker.TestTimeout })
		if v.Check == "liveness" && !isTimeout {
			p.Recovery = int64(o.Liveness)
		}
		for _, f := range v.Failovers {
			if bound := (run.FailoverBound{Kind: f.Kind, Bound: f.Bound}); !slices.Contains(p.Failovers, bound) {
				p.Failovers = append(p.Failovers, bound)
			}
		}
	}
	return p
}

// guestCommit returns the commit of the first guest program that is built from a local folder.
func (s *Setup) guestCommit() buildinfo.Commit {
	if guests := spec.SectionOf[spec.GuestLister](s.Scenario); guests != nil {
		for _, path := range guests.GuestPaths() {
			if info, err := os.Stat(*path); err == nil && info.IsDir() {
				return buildinfo.CommitOf(*path)
			}
		}
	}
	return buildinfo.Commit{}
}

// guestNames returns the scenario's guest programs. A local one is named without its folder, which
// differs between the machines of a sweep.
func guestNames(s *spec.Scenario) (names []string) {
	guests := spec.SectionOf[spec.GuestLister](s)
	if guests == nil {
		return nil
	}
	for _, path := range guests.GuestPaths() {
		name := *path
		if filepath.IsAbs(name) {
			name = filepath.Base(name)
		}
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func regionsOf(t nemesis.Topology) (regions []run.Region) {
	regionOf := func(p nemesis.Place) *run.Region {
		i := slices.IndexFunc(regions, func(r run.Region) bool { return r.Name == p.Region })
		if i < 0 {
			i = len(regions)
			regions = append(regions, run.Region{Name: p.Region})
		}
		return &regions[i]
	}
	for _, node := range t.Nodes {
		r := regionOf(node)
		i := slices.IndexFunc(r.Zones, func(z run.Zone) bool { return z.Name == node.Zone })
		if i < 0 {
			i = len(r.Zones)
			r.Zones = append(r.Zones, run.Zone{Name: node.Zone})
		}
		r.Zones[i].Nodes++
	}
	for _, client := range t.Clients {
		regionOf(client).Clients++
	}
	return regions
}

// guestBuild describes the build of the run's guest programs, or returns "" if it has none.
func (s *Setup) guestBuild() string {
	if len(guestNames(s.Scenario)) == 0 {
		return ""
	}
	return s.build().String()
}
