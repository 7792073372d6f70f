package table

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// The folders of the database's mutants, relative to the module's root.
const (
	rulesFolder    = "internal/tools/mutants/patches"
	PastBugsFolder = "internal/tools/mutants/bugs"
)

// Catch records that a sweep of a scenario has caught a mutant.
type Catch struct {
	Mutant, Scenario string
	File             string // the first file of the database that the mutant changes
	PastBug          bool
}

var (
	patchID    = regexp.MustCompile(`(?m)^id: *(\S+)`)
	patchCatch = regexp.MustCompile(`(?m)^caught-in: *(.*\S)`)
	patchFile  = regexp.MustCompile(`(?m)^\+\+\+ b/(db/\S+)`)
)

// ReadCatches returns the catches that the headers of a module's mutants record.
func ReadCatches(root string) (catches []Catch, err error) {
	for _, folder := range []string{rulesFolder, PastBugsFolder} {
		dir := filepath.Join(root, folder)
		names, err := fs.Glob(os.DirFS(dir), "*.patch")
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			text, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				return nil, err
			}
			id, caught, file := patchID.FindSubmatch(text), patchCatch.FindSubmatch(text), patchFile.FindSubmatch(text)
			if id == nil || caught == nil || file == nil {
				continue
			}
			for scenario := range strings.FieldsSeq(strings.ReplaceAll(string(caught[1]), ",", " ")) {
				catches = append(catches, Catch{string(id[1]), scenario, string(file[1]), folder == PastBugsFolder})
			}
		}
	}
	return catches, nil
}

// creditNear returns, by scenario, how much its catches recommend it for a file. The numbers were
// fitted by predicting each recorded catch from the others.
func creditNear(file string, catches []Catch) map[string]float64 {
	credit := map[string]float64{}
	for _, c := range catches {
		switch {
		case c.File == file:
			credit[c.Scenario] += 6
		case path.Dir(c.File) == path.Dir(file):
			credit[c.Scenario] += 3
		default:
			credit[c.Scenario] += 0.3
		}
	}
	return credit
}
