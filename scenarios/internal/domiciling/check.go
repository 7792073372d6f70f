package domiciling

import (
	"bytes"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/nemesis"
	"simulacrum/workloads/driver"
)

// Check searches the disks of all nodes, including those that are down. places[i] is where nodes[i]
// is.
func Check(nodes []*cluster.Node, places []nemesis.Place) checker.Verdict {
	v := checker.Verdict{Check: "domiciling", Valid: checker.OK}
	home, abroad := 0, 0
	var regions, exposed, unreadable []string
	for _, p := range places {
		if !slices.Contains(regions, p.Region) {
			regions = append(regions, p.Region)
		}
	}
	for i, n := range nodes {
		at := places[i].Region
		files, err := n.Files()
		if err != nil {
			unreadable = append(unreadable, fmt.Sprintf("the disk of %s cannot be decrypted: %v", n.Name(), err))
		}
		for _, f := range files {
			if f.Encrypted && bytes.Contains(f.Stored, []byte(driver.Domicile)) {
				exposed = append(exposed, fmt.Sprintf("%s of %s has rows in plain text.", f.Path, n.Name()))
			}
			for _, r := range regions {
				found := bytes.Count(f.Content, []byte(driver.Domicile+r))
				if r == at {
					home += found
				} else if found > 0 {
					abroad += found
					v.Details = append(v.Details, fmt.Sprintf("%s of %s, in %s, has %d rows of %s.", f.Path, places[i].Name, at, found, r))
				}
			}
		}
	}
	v.Counts = []checker.Count{{Name: "on disks at home", N: int64(home)}, {Name: "elsewhere", N: int64(abroad)}}
	switch {
	case abroad > 0:
		v.Valid = checker.Violation
		v.Summary = fmt.Sprintf("rows were found outside their regions, %d times: %s", abroad, v.Details[0])
	case len(exposed) > 0:
		v.Valid = checker.Violation
		v.Summary = "encryption at rest is on, but " + exposed[0]
		v.Details = exposed
	case len(unreadable) > 0:
		v.Valid, v.Summary, v.Details = checker.Unknown, unreadable[0], unreadable
	case home == 0:
		v.Valid, v.Summary = checker.Vacuous, "there are no rows on any disk"
	default:
		v.Summary = fmt.Sprintf("all %d occurrences of rows on disk are in their own region", home)
	}
	return v
}
