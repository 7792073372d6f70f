package house

import (
	"fmt"
	"path"
	"strings"

	"simulacrum/internal/source"
)

// part is a set of folders that may import each other. The first one gives the part its name.
type part []string

// folderLayers orders the module, from the bottom up. A package may import its own part and the
// layers below it. The parts of one layer are independent of each other. A package belongs to the
// longest listed folder that contains it.
//
// Go lets only the packages below x import x/internal. A helper with importers in several top
// folders therefore stays in the root's internal, and is listed here if it imports anything.
var folderLayers = [][]part{
	{{"internal"}},
	{{"sim", "internal/socket"}, {"checker", "internal/guarantee", "internal/plant", "internal/proof"}},
	{{"db"}, {"nemesis", "internal/availability"}, {"internal/excuse"}},
	{{"simtest", "internal/app/faultspec"}, {"workloads", "internal/postgres"}, {"internal/app/rowtext"}},
	{
		{"cluster"},
		{"internal/node"},
		// These packages serve both the simulated database and a real PostgreSQL.
		{"internal/app/alwaysjudge", "internal/app/inject", "internal/app/race", "internal/app/racesearch", "internal/app/sqlscan", "internal/app/txnlog", "scenarios/outside"},
	},
	{{"scenarios"}},
	// These packages start the database for outside clients.
	{{"internal/app", "simtest/live", "simtest/dbtest"}},
	{{"cmd"}, {"examples"}, {"internal/tools"}},
}

// place is the position of a part in folderLayers.
type place struct{ layer, part int }

// unlisted is the place of a package in a new top folder.
var unlisted = place{-1, -1}

func (p place) name() string { return folderLayers[p.layer][p.part][0] }

// placeOf returns the place of a package, given its path within the module.
func placeOf(rel string) place {
	// A package named testdata only embeds files, so it is at the bottom wherever the files are.
	if path.Base(rel) == "testdata" {
		return place{}
	}
	found, longest := unlisted, 0
	for i, layer := range folderLayers {
		for j, folders := range layer {
			for _, folder := range folders {
				if source.In(rel, folder) && len(folder) > longest {
					found, longest = place{i, j}, len(folder)
				}
			}
		}
	}
	return found
}

// folderProblem checks one import of the package rel against folderLayers.
func folderProblem(rel, name string) []string {
	const where = "folderLayers of internal/tools/house/layers.go"
	imported, isOurs := strings.CutPrefix(name, "./")
	if !isOurs {
		return nil
	}
	from, to := placeOf(rel), placeOf(imported)
	var why string
	switch {
	case from == unlisted || to == unlisted:
		return []string{fmt.Sprintf("%s imports %s: one of them is in no layer; use a folder that is in %s", rel, name, where)}
	case from == to || to.layer < from.layer:
		return nil
	case to.layer == from.layer:
		why = fmt.Sprintf("%s and %s are independent", from.name(), to.name())
	default:
		why = fmt.Sprintf("%s is above %s", to.name(), from.name())
	}
	return []string{fmt.Sprintf("%s imports %s: %s in %s; use an argument or a small interface that a higher layer supplies", rel, name, why, where)}
}
