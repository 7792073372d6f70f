package scenarios

import (
	"bytes"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/workloads"
)

// domiciled looks for rows on the disks of all nodes, those that are down among them: each says in its text which region it may not leave.
func (x *run) domiciled() []checker.Verdict {
	if x.workload.Name() != "domiciling" {
		return nil
	}
	v := checker.Verdict{Check: "domiciling", Valid: checker.OK}
	home, abroad := 0, 0
	var regions, exposed, unreadable []string
	for _, p := range x.Topology.Nodes {
		if !slices.Contains(regions, p.Region) {
			regions = append(regions, p.Region)
		}
	}
	for i, n := range x.cluster.Nodes() {
		at := x.Topology.Nodes[i].Region
		files, err := n.Files()
		if err != nil {
			unreadable = append(unreadable, fmt.Sprintf("the disk of %s cannot be decrypted: %v", n.Name(), err))
		}
		for _, f := range files {
			if f.Encrypted && bytes.Contains(f.Stored, []byte(workloads.Domicile)) {
				exposed = append(exposed, fmt.Sprintf("%s of %s has rows in plain text.", f.Path, n.Name()))
			}
			for _, r := range regions {
				found := bytes.Count(f.Content, []byte(workloads.Domicile+r))
				if r == at {
					home += found
				} else if found > 0 {
					abroad += found
					v.Details = append(v.Details, fmt.Sprintf("%s of %s, in %s, has %d rows of %s.", f.Path, x.Topology.Nodes[i].Name, at, found, r))
				}
			}
		}
	}
	v.Counts = []checker.Count{{Name: "on disks at home", N: int64(home)}, {Name: "elsewhere", N: int64(abroad)}}
	switch {
	case abroad > 0:
		v.Valid, v.Summary = checker.Violation, fmt.Sprintf("rows were found outside their regions, %d times: %s", abroad, v.Details[0])
	case len(exposed) > 0:
		v.Valid, v.Summary, v.Details = checker.Violation, "encryption at rest is on, but "+exposed[0], exposed
	case len(unreadable) > 0:
		v.Valid, v.Summary, v.Details = checker.Unknown, unreadable[0], unreadable
	case home == 0:
		v.Valid, v.Summary = checker.Vacuous, "there are no rows on any disk"
	default:
		v.Summary = fmt.Sprintf("all %d occurrences of rows on disk are in their own region", home)
	}
	return []checker.Verdict{v}
}
