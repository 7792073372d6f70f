package main

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"simulacrum/internal/tools/coverage/table"
)

// markerSource is added to each package with new functions. After its first call, a marker costs
// one read. Coverage counters would be written by all threads, in all functions of the package.
const markerSource = `%s

import (
	markeros "os"
	markeratomic "sync/atomic"
)

var executedMarkers [%d]markeratomic.Bool

func removeUnexecutedMarker(i int, name string) {
	if executedMarkers[i].Load() {
		return
	}
	executedMarkers[i].Store(true)
	if command, err := markeros.Executable(); err == nil {
		markeros.Remove(command + ".unexecuted/" + name)
	}
}
`

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// addedFunctions returns the functions of db whose names their package did not have at a revision.
func addedFunctions(revision string) (added []*table.Function, err error) {
	oldFiles, oldErr := changedFiles(revision, "--no-renames", "--diff-filter=MD")
	newFiles, newErr := changedFiles(revision, "--no-renames", "--diff-filter=MA")
	untracked, err := untrackedFiles()
	if err := cmp.Or(oldErr, newErr, err); err != nil {
		return nil, err
	}
	existed := map[string]bool{}
	key := func(f *table.Function) string { return path.Dir(f.File) + " " + f.Name }
	for _, file := range oldFiles {
		text, readErr := table.Output(".", "git", "show", revision+":./"+file)
		functions, err := table.ParseFunctions(file, text)
		if err := cmp.Or(readErr, err); err != nil {
			return nil, err
		}
		for _, f := range functions {
			existed[key(f)] = true
		}
	}
	for _, file := range append(newFiles, untracked...) {
		text, readErr := os.ReadFile(file)
		functions, err := table.ParseFunctions(file, text)
		if err := cmp.Or(readErr, err); err != nil {
			return nil, err
		}
		for _, f := range functions {
			if f.Body > 0 && !existed[key(f)] && !onlyOnRealNodes(f) {
				added = append(added, f)
			}
		}
	}
	return added, nil
}

// buildWithMarkers builds simulate into -out, beside a folder with one file for each added function.
// That build removes a function's file when it executes the function. Without added functions,
// nothing is built.
func (c *command) buildWithMarkers() error {
	added, err := addedFunctions(c.added)
	if err != nil {
		return err
	}
	markers := table.Binary(c.out) + ".unexecuted"
	if err := os.RemoveAll(markers); err != nil {
		return err
	}
	if err := os.MkdirAll(markers, 0o777); err != nil {
		return err
	}
	fmt.Fprintf(c.stdout, "functions added to db since %s: %d\n", c.added, len(added))
	if len(added) == 0 {
		return nil
	}
	texts := map[string][]byte{}
	// Inserting from the end keeps the offsets of earlier functions valid.
	for i, f := range slices.Backward(added) {
		if texts[f.File] == nil {
			texts[f.File], err = os.ReadFile(f.File)
			if err != nil {
				return err
			}
			texts[path.Join(path.Dir(f.File), "unexecutedmarkers.go")] = fmt.Appendf(nil, markerSource, packageClause.Find(texts[f.File]), len(added))
		}
		name := fmt.Sprintf("%06d", i)
		texts[f.File] = slices.Insert(texts[f.File], f.Body, fmt.Appendf(nil, "removeUnexecutedMarker(%d, %q);", i, name)...)
		if err := os.WriteFile(filepath.Join(markers, name), fmt.Appendf(nil, "%s:%d: %s\n", f.File, f.Line, f.Name), 0o666); err != nil {
			return err
		}
	}
	return c.buildWithOverlay(func(dir string) (map[string]string, error) {
		replace := map[string]string{}
		return replace, writeOverlay(texts, dir, replace)
	})
}
