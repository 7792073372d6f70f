package house

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"simulacrum/internal/host/source"
)

// folderOf returns the folder of the picture in ARCHITECTURE.md to which a package belongs, given its
// path within the module. That is a top-level folder, or a folder of the root's internal.
func folderOf(rel string) string {
	parts := strings.Split(rel, "/")
	// These two start the database, and so cannot be on the floor of simtest. The manual shows their paths.
	startsDatabase := source.In(rel, "simtest/dbtest") || source.In(rel, "simtest/live")
	if len(parts) > 1 && (parts[0] == "internal" || startsDatabase) {
		return path.Join(parts[:2]...)
	}
	return parts[0]
}

// folderGraph maps each folder of the picture to those that its arrows point to.
type folderGraph map[string][]string

var arrows = regexp.MustCompile(`(?m)^ +(\S+) --> (.+)$`)

// parsePicture reads the arrows of a Mermaid flowchart, such as "a --> b & c".
func parsePicture(page string) folderGraph {
	g := folderGraph{}
	for _, m := range arrows.FindAllStringSubmatch(page, -1) {
		g[m[1]] = append(g[m[1]], strings.Split(m[2], " & ")...)
	}
	return g
}

// below returns the folders to which a path of arrows leads from a folder.
func (g folderGraph) below(folder string) []string {
	found := slices.Clone(g[folder])
	for i := 0; i < len(found); i++ {
		for _, next := range g[found[i]] {
			if !slices.Contains(found, next) {
				found = append(found, next)
			}
		}
	}
	return found
}

// importProblems reports the imports of the package rel that follow no path of arrows.
func (g folderGraph) importProblems(rel string, imports []string) []string {
	var problems []string
	from := folderOf(rel)
	allowed := append(g.below(from), from)
	for _, imp := range imports {
		imported := source.Rel(imp)
		if to := folderOf(imported); imported != imp && !slices.Contains(allowed, to) {
			problems = append(problems, fmt.Sprintf("%s imports %s: no arrows lead from %s to %s in the picture of ARCHITECTURE.md; "+
				"use an argument or a small interface that a higher folder supplies", rel, imported, from, to))
		}
	}
	return problems
}

// pictureProblems reports cycles, and arrows for which there is no import. imported maps each folder to
// those that its packages import.
func (g folderGraph) pictureProblems(imported folderGraph) []string {
	var problems []string
	for _, from := range sortedKeys(g) {
		if slices.Contains(g.below(from), from) {
			problems = append(problems, fmt.Sprintf("the arrows from %s lead back to it: move the shared code to a lower folder", from))
		}
		for _, to := range g[from] {
			if !slices.Contains(imported[from], to) {
				problems = append(problems, fmt.Sprintf("%s does not import %s: remove the arrow", from, to))
			}
		}
	}
	return problems
}
